/** The app of the benchmarks of locks and jobs. */
import { coordination, enqueue } from '@oxbow/sdk/backend';
import { defineApp, mutation, unchecked } from '@oxbow/sdk/model';

export const TEXT = 'x1y2z3w4'.repeat(25);

export default defineApp({
  name: 'backends',
  version: 1,
  tables: coordination.tables,
  mutations: {
    ...coordination.mutations,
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
