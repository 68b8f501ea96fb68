/** The causes of conflicts, when many updates are refused together. */
import { expect, test } from 'vitest';
import { defineApp, each, mutation, table, unchecked } from '../../model/index.js';
import { obstaclesMax } from '../../protocol/data/limits.js';
import type { Outcome, Row } from '../../protocol/index.js';
import { committed, foreign, OneSpace } from '../testing/one-space.js';

interface Item { readonly id: string; readonly tags: readonly string[] }
const REFUSED: Outcome = { kind: 'rejected', code: 'closed' };

/** `add` reads the items with the tag `reads`. `looks` counts how often a row is indexed. */
function shop() {
  const tags = each('tags');
  const work = { looks: 0 };
  const entries = (row: Row) => {
    work.looks += 1;
    return tags.entries(row);
  };
  const one = new OneSpace(defineApp({
    name: 'shop', version: 1,
    tables: { item: table<Item>()({ key: 'id', indexes: { byTag: [{ ...tags, entries }] } }) },
    mutations: {
      add: mutation({
        args: unchecked<Item & { readonly reads: string }>(),
        check: (tx, { reads }) => tx.item.index('byTag').get(reads).count() < 100,
        apply: (tx, item) => tx.item.put({ id: item.id, tags: item.tags }),
      }),
    },
  }));
  const add = (id: string, tag: string, reads: string) => one.mutate('add', { id, tags: [tag], reads });
  const refusals = (after: number) =>
    one.ownUpdates().map((update, i) => committed(after + i + 1, update, { outcome: REFUSED }));
  return { one, work, add, refusals };
}

const byBob = (csn: number, id: string, tag: string) =>
  committed(csn, foreign(['bob', csn, csn], ['add', {}], csn - 1), {
    user: 'bob', effects: [{ table: 'item', key: id, row: { id, tags: [tag] } }],
  });

test('the work for refused updates grows with their number, not with its square', () => {
  const looksFor = (count: number): number => {
    const { one, work, add, refusals } = shop();
    const numbers = Array.from({ length: count }, (_, i) => i + 1);
    for (const n of numbers) add(`own${n}`, `own${n}`, `own${n}`);
    work.looks = 0;
    one.commit(...numbers.map((n) => byBob(n, `bob${n}`, `bob${n}`)), ...refusals(count));
    expect(one.space.conflicts()).toHaveLength(count);
    return work.looks;
  };
  expect(looksFor(200)).toBeLessThan(5 * looksFor(50));
});

test.each([1, 2, 5])('conflicts name the same causes if %i outcomes arrive together', (size) => {
  const { one, add, refusals } = shop();
  add('a', 'red', 'none');
  add('b', 'blue', 'red');
  add('a', 'green', 'grey');
  add('c', 'black', 'blue');
  add('d', 'white', 'none');
  one.commit(byBob(1, 'x', 'grey'), byBob(2, 'x', 'pink'), byBob(3, 'd', 'pink'));
  const all = refusals(3);
  for (let from = 0; from < all.length; from += size) one.commit(...all.slice(from, from + size));
  const causes = one.space.conflicts().map(({ refused, obstacles }) =>
    [refused.map(({ seq }) => seq), obstacles.map(({ csn }) => csn)]);
  expect(causes).toEqual([[[], []], [[1], []], [[1], [1, 2]], [[2], []], [[], [3]]]);
});

test('a conflict with many causes names the oldest ones', () => {
  const { one, add, refusals } = shop();
  for (let i = 40; i > 0; i--) add(`item${i}`, 'red', 'red');
  one.commit(...refusals(0));
  expect(one.space.conflicts().at(-1)?.refused.map(({ seq }) => seq))
    .toEqual(Array.from({ length: obstaclesMax }, (_, i) => i + 1));
});
