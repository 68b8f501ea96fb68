import { defineApp } from '@oxbow/sdk';
import { expect, test } from 'vitest';
import { testServer } from '../app-tests/index.js';
import { oxbow } from '../cli/dev/vite.js';
import { createServer } from './create-server.js';

const app = defineApp({ name: 'test', version: 1, tables: {}, mutations: {} });
const secret = 's'.repeat(32);
const serverWith = (more: object) => createServer({ app, data: 'unused', auth: { secret }, ...more });

test.each([
  [{ origin: ['https://app.example'] }, /^createServer has no option `origin`.* is `origins`/],
  [{ audience: 'shop' }, /It belongs under `auth`/],
  [{ auth: { secret, audiance: 'shop' } }, /^`auth` of createServer has no option `audiance`.* is `audience`/],
  [{ cluster: { node: 'a', nodes: 'a=h:1', quorumRead: true } }, /is `quorumReads`/],
  [{ cluster: { node: 'a', nodes: { a: { peer: 'h:1', labels: { zones: 'x' } } } } }, /`labels` of the node 'a'.* is `zone`/],
  [{ files: { s3: { url: 's3://b', regoin: 'x' } } }, /^`s3` of `files` of createServer .* is `region`/],
  [{ limits: { maxSpaces: 5 } }, /no option `maxSpaces`.* is `spacesMax`/],
])('createServer refuses an unknown option (%#)', (more, message) => {
  expect(() => serverWith(more)).toThrow(
    expect.objectContaining({ code: 'config-invalid', message: expect.stringMatching(message) }),
  );
});

test('createServer accepts an unknown option that is undefined', () => {
  expect(() => serverWith({ origin: undefined, auth: { secret, other: undefined } })).not.toThrow();
});

test('the Vite plugin and the test server refuse an unknown option', async () => {
  const misspelled: object = { limit: {} };
  expect(() => oxbow({ app: 'app.ts', ...misspelled })).toThrow(/^oxbow has no option `limit`.* is `limits`/);
  await expect(testServer({ app, rights: () => ({}), ...misspelled })).rejects.toThrow(/^testServer has no option `limit`/);
});
