import { describe, expect, test } from 'vitest';
import { quickHash } from '../../protocol/wire/replaced-rows.js';
import type { ReplicaId } from '../../protocol/index.js';
import { defineApp, execute, keyText, mutation, table, Tables, unchecked } from '../index.js';
import type { MutationOptions, Tx } from '../index.js';

const tables = { note: table<{ id: string; text: string }>()({ key: 'id' }) };
type Writing = Tx<typeof tables>;
type Rules = Omit<MutationOptions<typeof tables, ReturnType<typeof unchecked<null>>>, 'args'>;

const NEW = { id: 'a', text: 'new' };
const put = (tx: Writing): void => tx.note.put(NEW);

function run(rules: Rules) {
  const app = defineApp({
    name: 'notes', version: 1, tables,
    constraints: { note: (_tx, { before }) => before?.text !== 'locked' },
    mutations: { save: mutation<typeof tables>()({ args: unchecked<null>(), ...rules }) },
  });
  const rows = new Tables(app);
  rows.apply([{ table: 'note', key: keyText('a'), row: { id: 'a', text: 'old' } }]);
  // reason: any text can be a replica id.
  const update = { id: { replica: 'ann' as ReplicaId, seq: 1 }, name: 'save', version: 1, args: null, at: 0 };
  return execute(app, rows, { update, user: null, side: 'server', dev: false, findsBlindPuts: true });
}

describe('a put', () => {
  test.for<[string, Rules]>([
    ['alone', { apply: put }],
    ['after `has`', { check: (tx) => tx.note.has('a'), apply: put }],
    ['after a count', { check: (tx) => tx.note.scan().count() > 0, apply: put }],
    ['after `authorize` has read the row', { apply: put, server: { authorize: (tx) => !!tx.note.get('a') } }],
    ['after `check` has read the row', { check: (tx) => !!tx.note.get('a'), apply: put }],
    ['after `server.check` has scanned it', { apply: put, server: { check: (tx) => tx.note.all().length > 0 } }],
    ['in `merge` after a dropped `apply` has read it', { apply: (tx) => tx.note.insert(tx.note.get('a') ?? NEW), merge: put }],
    ['after `update`', { apply: (tx) => void [tx.note.update('a', { text: '' }), put(tx)] }],
    ['after `delete`', { apply: (tx) => void [tx.note.delete('a'), put(tx)] }],
    ['before `get` and a second put', { apply: (tx) => void [put(tx), tx.note.get('a'), put(tx)] }],
    ['in `merge`', { check: () => false, apply: () => undefined, merge: put }],
  ])('is blind %s', ([, rules]) => {
    expect(run(rules).blindPuts).toMatchObject([{ table: 'note', row: NEW }]);
  });

  test.for<[string, Rules]>([
    ['with `overwrite`', { apply: (tx) => tx.note.put(NEW, { overwrite: true }) }],
    ['after `get`', { apply: (tx) => void [tx.note.get('a'), put(tx)] }],
    ['after a scan', { apply: (tx) => void [tx.note.all(), put(tx)] }],
    ['before `delete`', { apply: (tx) => void [put(tx), tx.note.delete('a')] }],
    ['in `server.after`', { apply: () => undefined, server: { after: put } }],
  ])('is not blind %s', ([, rules]) => {
    expect(run(rules)).toMatchObject({ outcome: { kind: 'applied' }, blindPuts: undefined });
  });

  test('is told from many others whose rows were read', () => {
    const { blindPuts = [] } = run({
      apply: (tx) => {
        for (let n = 0; n < 40; n++) {
          if (n % 10 !== 0) tx.note.get(`${n}`);
          tx.note.put({ id: `${n}`, text: '' });
        }
      },
    });
    expect(blindPuts.map(({ row }) => row?.['id'])).toEqual(['0', '10', '20', '30']);
  });

  test('refuses an unknown option', () => {
    const options = { overwrite: undefined, override: true };
    expect(run({ apply: (tx) => tx.note.put(NEW, options) }).outcome)
      .toMatchObject({ code: 'mutation-failed', detail: { code: 'bad-argument' } });
  });
});

describe('the hash of a replaced row', () => {
  test('ignores the order of fields, and undefined ones', () => {
    expect(quickHash({ a: 1, b: [2], c: undefined })).toBe(quickHash({ b: [2], a: 1 }));
  });

  test('tells similar values apart', () => {
    const values = [
      1, '1', [1], [[1]], [], {}, null, 'null', { a: 1, b: 2 }, { a: 2, b: 1 }, [1, 2], [2, 1], ['ab', ''], ['a', 'b'],
      new Date(5), new Date(6), new Map([[3, 4]]), new Map([[4, 3]]), new Set([7]),
      ...Array.from({ length: 5_000 }, (_, n) => ({ x: n % 100, y: Math.floor(n / 100) })),
    ];
    expect(new Set(values.map((value) => quickHash(value))).size).toBe(values.length);
  });

  test('stays what stored updates have', () => {
    expect(quickHash({ id: 'a', at: new Date(5), tags: ['x', 1, null] })).toBe(-1_850_411_896);
  });
});
