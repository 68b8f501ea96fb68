/** An app in which an update that is done twice, or in another name, changes the result. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';

interface Tally {
  readonly id: 'all';
  readonly total: number;
  readonly by: readonly (string | null)[];
}

export const app = defineApp({
  name: 'tally',
  version: 1,
  tables: { tally: table<Tally>()({ key: 'id' }) },
  mutations: {
    add: mutation({
      args: unchecked<{ by: number; also: readonly string[] }>(),
      spaces: ({ also }) => also,
      apply: (tx, { by, also }, { space }) => {
        for (const name of new Set([space, ...also])) {
          const { tally } = tx.in(name);
          const { total = 0, by: users = [] } = tally.get('all') ?? {};
          tally.put({ id: 'all', total: total + by, by: [...new Set([...users, tx.user])] });
        }
      },
    }),
  },
});

export default app;
