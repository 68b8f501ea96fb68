import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { defineApp, each, keyText, runQuery, table, Tables } from '../index.js';
import { begin, tablesOf, type Item } from '../testing/item-app.js';

const ITEMS: readonly Item[] = [
  { id: 1 },
  { id: 2, room: 'blue' },
  { id: 3, room: 'blue', start: 5 },
  { id: 4, room: 'red' },
  { id: 5, room: 'red', start: 5 },
];
const bySlot = (items = ITEMS) => begin(tablesOf(items)).tx.item.index('bySlot');
const idsIn = (rows: Iterable<{ readonly id: number }>) => Array.from(rows, ({ id }) => id);

describe('an upper bound', () => {
  it('leaves out the rows without a value in the compared field', () => {
    expect(idsIn(bySlot().before(['red']))).toEqual([2, 3]);
    expect(idsIn(bySlot().get('red').before(['red', 9]))).toEqual([5]);
    expect(idsIn(bySlot().between(['red'], ['red', 9]))).toEqual([5]);
  });

  it('includes them if a lower bound names null, in whichever order the bounds are given', () => {
    expect(idsIn(bySlot().from([null]).before(['red']))).toEqual([1, 2, 3]);
    expect(idsIn(bySlot().before(['red']).from([null]))).toEqual([1, 2, 3]);
    expect(idsIn(bySlot().between(['red', null], ['red', 9]))).toEqual([4, 5]);
  });

  it("pages through them if it is a cursor that ends with a row's key", () => {
    expect(idsIn(bySlot().before(['red', 5, 5]).reverse())).toEqual([4, 3, 2, 1]);
  });

  it('finds a row of a multi-entry index whose first entry is left out', () => {
    const note = table<{ id: number; tags: string[]; due?: number }>()({
      key: 'id', indexes: { byTag: [each('tags'), 'due'] },
    });
    const app = defineApp({ name: 'test', version: 1, tables: { note }, mutations: {} });
    const rows = new Tables(app);
    const notes = [{ id: 1, tags: ['a', 'b'] }, { id: 2, tags: ['b'] }];
    rows.apply(notes.map((row) => ({ table: 'note', key: keyText(row.id), row })));
    const { result } = runQuery(app, rows, (tx) => tx.note.index('byTag').before(['b', 9]).reverse().all());
    expect(idsIn(result)).toEqual([1]);
  });

  it('selects and counts the rows for which SQL would find the comparison true', async () => {
    const room = fc.constantFrom('blue', 'green', 'red');
    const item = fc.record({ id: fc.nat(20), room, start: fc.nat(3) }, { requiredKeys: ['id'] });
    const items = fc.uniqueArray(item, { selector: ({ id }) => id });
    await fc.assert(fc.property(items, fc.nat(), room, fc.nat(4), (all, split, highRoom, highStart) => {
      const stored = all.slice(0, split % (all.length + 1));
      const { tx } = begin(tablesOf(stored));
      all.slice(stored.length).forEach((row) => tx.item.put(row));
      const expected = all.filter(({ room: own, start }) =>
        own !== undefined && (own < highRoom || (own === highRoom && start !== undefined && start < highStart)));
      const range = tx.item.index('bySlot').before([highRoom, highStart]);
      expect(new Set(idsIn(range))).toEqual(new Set(idsIn(expected)));
      expect(idsIn(range.reverse())).toEqual(idsIn(range).reverse());
      expect(range.count()).toBe(expected.length);
    }), { numRuns: runs(300) });
  });
});

it('looking up undefined throws, instead of finding the rows without a value', () => {
  expect(() => bySlot().get(undefined as never)).toThrow(expect.objectContaining({ code: 'bad-key' }));
  expect(idsIn(bySlot().get(null))).toEqual([1]);
});
