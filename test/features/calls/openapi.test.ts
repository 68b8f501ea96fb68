/** The OpenAPI document, checked against its specification and by a client that is made from it. */
import { join } from 'node:path';
import { createClient } from '@hey-api/openapi-ts';
import { defineApp, mutation } from '@oxbow/sdk/internal';
import { Validator } from '@seriousme/openapi-schema-validator';
import { afterAll, beforeAll, expect, it } from 'vitest';
import * as z from 'zod';
import { offersOf } from '../../../packages/server/src/calls/offers.js';
import { openApiOf } from '../../../packages/server/src/calls/openapi.js';
import { Shop, tokenOf } from './shop.js';

const shop = new Shop();
let ann = '';
let document: Record<string, unknown> = {};
beforeAll(async () => {
  await shop.start();
  ann = await tokenOf('ann');
  const response = await fetch(`${shop.http}/sync/openapi.json`, { headers: { authorization: `Bearer ${ann}` } });
  document = await response.json() as typeof document;
});
afterAll(() => shop.close());

it('the document is valid OpenAPI 3.1, and each of its references leads somewhere', async () => {
  const validator = new Validator();
  expect(await validator.validate(structuredClone(document))).toEqual({ valid: true });
  expect(validator.version).toBe('3.1');
  const { schemas } = document['components'] as { schemas: object };
  const references = [...JSON.stringify(document).matchAll(/"\$ref":"(.*?)"/g)].map(([, target]) => target);
  expect(new Set(references)).toEqual(new Set(Object.keys(schemas).map((name) => `#/components/schemas/${name}`)));
});

it('the document has the offered mutations with their versions, and no others', () => {
  const paths = document['paths'] as Record<string, unknown>;
  expect(paths).not.toHaveProperty(['/sync/call/hidden']);
  expect(paths['/sync/call/note']).toHaveProperty(
    ['post', 'requestBody', 'content', 'application/json', 'schema', 'properties', 'version', 'default'], 2);
});

it('a schema that the app has named is one component, and arguments that may be missing are optional', async () => {
  const Address = z.object({ since: z.instanceof(Date) }).meta({ id: 'Address' });
  const taking = (args: z.ZodType) => mutation({ description: 'Takes it.', args, apply: () => undefined });
  const mutations = { a: taking(Address), b: taking(z.object({ to: Address }).optional()), c: taking(z.string().meta({ id: 'Problem' })) };
  const app = defineApp({ name: 'post', version: 1, tables: {}, mutations });
  const own = openApiOf(app, offersOf(app));
  expect(await new Validator().validate(structuredClone(own))).toEqual({ valid: true });
  expect(own['components']).toMatchObject({
    schemas: {
      Address: { properties: { since: { format: 'date-time' } } }, Problem: { type: 'object' },
      aArgs: { type: 'object' }, bArgs: { properties: { to: { $ref: '#/components/schemas/Address' } } },
    },
  });
  const required = (name: string) => ['paths', `/sync/call/${name}`, 'post', 'requestBody', 'content', 'application/json', 'schema', 'required'];
  expect(own).toHaveProperty(required('a'), ['space', 'args']);
  expect(own).toHaveProperty(required('b'), ['space']);
});

type Operation = (options: object) => Promise<{ readonly data?: unknown; readonly error?: unknown }>;

it('a generated client calls a mutation, repeats it, and gets a rejection with its code', async () => {
  const output = join(shop.data, 'client');
  await createClient({ input: document, output, logs: { level: 'silent', file: false } });
  const { pick, total } = await import(join(output, 'sdk.gen.ts')) as Record<'pick' | 'total', Operation>;
  const space = await shop.withNails(3);
  const pickTwo = (key: string) => pick({
    baseUrl: shop.http, auth: ann, headers: { 'Idempotency-Key': key }, body: { space, args: { id: 'nail', count: 2 } },
  });
  expect((await pickTwo('a')).data).toMatchObject({ outcome: { kind: 'applied' }, rows: [{ row: { stock: 1 } }] });
  expect((await pickTwo('a')).data).toMatchObject({ repeated: true });
  expect((await pickTwo('b')).error).toEqual({ outcome: { kind: 'rejected', code: 'too-few', detail: { stock: 1 } } });
  expect((await total({ baseUrl: shop.http, auth: ann, body: { spaces: [space] } })).data).toEqual({ value: 1 });
});
