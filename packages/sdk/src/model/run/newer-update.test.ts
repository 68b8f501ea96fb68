import { expect, test } from 'vitest';
import * as z from 'zod';
import { defineApp, mutation, unchecked } from '../internal.js';
import type { AnySchema } from '../values/schema.js';
import { canRunFaithfully } from './newer-update.js';

const Job = z.object({ title: z.string().trim(), parts: z.array(z.object({})).default([]) });

test.each<[string, boolean, AnySchema, object]>([
  ['whose arguments the schema only cleans', true, Job, { args: { title: ' Roof ' } }],
  ['with unchecked arguments', true, unchecked(), {}],
  ['of an unknown mutation', false, Job, { name: 'remove' }],
  ['of a newer version of its mutation', false, Job, { version: 2 }],
  ['with an argument that is refused', false, Job, { args: { title: null } }],
  ['with an argument that is stripped', false, Job, { args: { title: '', parts: [{ count: 1 }] } }],
  ['whose schema accepts any key', false, Job.loose(), {}],
])('an older app can run an update %s: %s', (_, isFaithful, args, update) => {
  const mutations = { add: mutation({ args, apply: () => undefined }) };
  const app = defineApp({ name: 'jobs', version: 1, tables: {}, mutations });
  expect(canRunFaithfully(app, { name: 'add', version: 1, args: { title: '' }, ...update })).toBe(isFaithful);
});
