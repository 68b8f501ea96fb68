/** Compares our hash table of rows with a `Map`. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RowTable } from './row-table.js';
import { TentativeRow } from './version.js';

const KEYS = 300;
const row = (key: string): TentativeRow => new TentativeRow(key, undefined, null);

test('the hash table finds rows until they are deleted, and lists them in the order of insertion', async () => {
  const key = fc.oneof(fc.nat(KEYS).map((n) => `row-${n}`), fc.string({ maxLength: 3 }));
  await fc.assert(fc.property(fc.array(fc.tuple(key, fc.nat(2)), { maxLength: 2_000 }), (steps) => {
    const table = new RowTable();
    const rows = new Map<string, TentativeRow>();
    for (const [name, kind] of steps) {
      const there = rows.get(name);
      expect(table.get(name)).toBe(there);
      if (there === undefined) {
        const added = row(name);
        rows.set(name, added);
        table.add(added);
      } else if (kind > 0) {
        rows.delete(name);
        table.delete(there);
      }
    }
    expect(table.size).toBe(rows.size);
    expect(table.values()).toEqual([...rows.values()]);
  }));
});

test('the hash table keeps its other rows while rows are added and deleted 100,000 times', () => {
  const table = new RowTable();
  const stays = row('stays');
  table.add(stays);
  for (let i = 0; i < 100_000; i++) {
    const passing = row(`row-${i % KEYS}`);
    table.add(passing);
    table.delete(passing);
  }
  expect(table.get('stays')).toBe(stays);
  expect(table.get('row-1')).toBeUndefined();
  expect(table.values()).toEqual([stays]);
});
