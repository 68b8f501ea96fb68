/** A rebase must judge the edits of a pending row as the server will. */
import { expect, test } from 'vitest';
import { defineApp, mutation, table, unchecked } from '../../model/index.js';
import { OneSpace, putBy } from '../testing/one-space.js';

const tables = { item: table<{ id: string; shelf: string; rank: number }>()({ key: 'id' }) };
const app = defineApp({
  name: 'counting', version: 1, tables,
  mutations: {
    count: mutation<typeof tables>()({
      args: unchecked<{ unless: string }>(),
      check: (tx, { unless }) => !tx.item.has(unless),
      apply(tx) {
        const counter = tx.item.get('counter');
        if (counter === undefined) tx.item.insert({ id: 'counter', shelf: '', rank: 1 });
        else tx.item.update('counter', { rank: counter.rank + 1 });
      },
    }),
  },
});

test('later edits count on the pending update that has inserted their row in place of a rejected one', () => {
  const one = new OneSpace(app);
  const outcomes = () => one.space.pending().map(({ outcome }) => (outcome.kind === 'rejected' ? outcome.code : outcome.kind));
  for (const unless of ['a', 'b', 'c', 'd']) one.mutate('count', { unless });

  one.commit(putBy([1, 'ben', 1], { id: 'a', shelf: '', rank: 0 }));
  expect(outcomes()).toEqual(['check-failed', 'applied', 'applied', 'applied']);

  one.commit(putBy([2, 'ben', 2], { id: 'b', shelf: '', rank: 0 }));
  expect(outcomes()).toEqual(['check-failed', 'check-failed', 'applied', 'applied']);

  one.commit(putBy([3, 'ben', 3], { id: 'counter', shelf: '', rank: 9 }));
  expect(outcomes()).toEqual(['check-failed', 'check-failed', 'row-not-inserted', 'row-not-inserted']);
});
