/** The app of the benchmarks of presence, locks, jobs and the feed. */
import { coordination, enqueue } from '@oxbow/sdk/backend';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';

export const TEXT = 'x1y2z3w4'.repeat(25);

export interface Cursor {
  readonly x: number;
  readonly y: number;
  /** When it was there, by `performance.now()`. */
  readonly at: number;
}

export default defineApp({
  name: 'backends',
  version: 1,
  presence: unchecked<Cursor>(),
  tables: { ...coordination.tables, note: table<{ id: 'note'; text: string }>()({ key: 'id' }) },
  mutations: {
    ...coordination.mutations,
    note: mutation({
      args: unchecked<{ text: string; copies: readonly string[] }>(),
      spaces: ({ copies }) => copies,
      apply: (tx, { text, copies }, { space }) => {
        for (const name of [space, ...copies]) tx.in(name).note.put({ id: 'note', text }, { overwrite: true });
      },
    }),
    fill: mutation({
      args: unchecked<{ count: number }>(),
      apply: () => undefined,
      server: {
        after: (tx, { count }) => {
          for (let i = 0; i < count; i++) enqueue(tx, 'mail', { text: TEXT });
        },
      },
    }),
  },
});
