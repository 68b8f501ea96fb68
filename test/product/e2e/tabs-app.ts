/**
 * A small app for tests with several tabs. It stores a list of all words that were added, and how
 * often each was added. So it is visible if an update was lost or applied twice.
 */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';

export const tabsApp = defineApp({
  name: 'tabs',
  version: 1,
  tables: {
    word: table<{ readonly id: string; readonly times: number }>()({ key: 'id' }),
  },
  mutations: {
    add: mutation({
      args: unchecked<{ readonly id: string }>(),
      apply: (tx, { id }) => tx.word.put({ id, times: (tx.word.get(id)?.times ?? 0) + 1 }),
    }),
  },
});
