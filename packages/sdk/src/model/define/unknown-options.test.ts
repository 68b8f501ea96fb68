import { describe, expect, it } from 'vitest';
import { defineApp } from './app.js';
import { mutation } from './mutation.js';
import { query } from './query.js';
import { report } from './report.js';
import { table } from './table.js';

const item = table<{ id: string; mail: string }>()({ key: 'id', indexes: { byMail: ['mail'] } });
const apply = (): void => undefined;

// A spread hides a surplus property from the compiler, as plain JavaScript does.
const appWith = (more: object) =>
  defineApp({ name: 'test', version: 1, tables: { item }, mutations: {}, ...more });
const mutationWith = (more: object) => appWith({ mutations: { add: mutation({ apply, ...more }) } });
const tableWith = (more: object) => table<{ id: string }>()({ key: 'id', ...more });
const queryWith = (more: object) => query({ run: () => 1, ...more });
const reportWith = (more: object) => report({ map: apply, reduce: (a, b) => a + b, ...more });

describe('a definition', () => {
  it.each([
    [appWith, { constraint: {} }, /^defineApp has no option `constraint`.* is `constraints`\.$/],
    [appWith, { files: { maxBytes: 5 } }, /^`files` of defineApp has no option `maxBytes`.* is `bytesMax`/],
    [appWith, { shape: {} }, /no option `shape`.* is `(?!shapes)/],
    [appWith, { toString: apply }, /no option `toString`/],
    [tableWith, { uniqe: ['byMail'] }, /^table has no option `uniqe`.* is `unique`/],
    [tableWith, { migrations: {} }, /is `migrate`/],
    [mutationWith, { authorize: apply }, /^mutation 'add' has no option `authorize`. It belongs under `server`/],
    [mutationWith, { after: null }, /It belongs under `server`/],
    [mutationWith, { server: { authorise: apply } }, /^`server` of mutation 'add' has no option `authorise`.* is `authorize`/],
    [queryWith, { authorize: apply }, /^query has no option `authorize`. It belongs under `server`/],
    [queryWith, { server: { check: apply } }, /^`server` of query has no option `check`/],
    [reportWith, { arguments: {} }, /^report has no option `arguments`.* is `args`/],
  ])('is refused for an unknown option, with the right name or place (%#)', (define, more, message) => {
    expect(() => define(more)).toThrow(
      expect.objectContaining({ code: 'bad-app', message: expect.stringMatching(message) }),
    );
  });

  it('may have any option whose value is undefined', () => {
    const app = mutationWith({ authorize: undefined, server: { other: undefined } });
    expect([...app.definitions.keys()]).toEqual(['add']);
    expect(queryWith({ server: { authorize: undefined } })).toBeTypeOf('function');
  });

  it('may spread another app or table', () => {
    const first = appWith({ files: {}, constraints: { item: () => true } });
    const next = appWith({ ...first, version: 2, tables: { item: tableWith(item) } });
    expect(next.version).toBe(2);
    expect(next.shapes.get('item')?.indexes).toEqual([{ name: 'byMail', fields: ['mail'] }]);
  });
});
