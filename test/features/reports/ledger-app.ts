/** Accounts between which money moves, with a report over them. Each account is a space. */
import { report } from '@oxbow/sdk/backend';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';

export const app = defineApp({
  name: 'ledger',
  version: 1,
  tables: { purse: table<{ readonly id: string; readonly euros: number }>()({ key: 'id' }) },
  mutations: {
    open: mutation({ args: unchecked<number>(), apply: (tx, euros) => tx.purse.put({ id: 'money', euros }, { overwrite: true }) }),
    give: mutation({
      args: unchecked<{ readonly to: string; readonly euros: number }>(),
      spaces: ({ to }) => [to],
      apply: (tx, { to, euros }) => {
        for (const [{ purse }, by] of [[tx, -euros], [tx.in(to), euros]] as const) {
          purse.put({ id: 'money', euros: (purse.get('money')?.euros ?? 0) + by });
        }
      },
    }),
  },
  reports: {
    money: report({
      map: (tx, _args, emit, { space }) => {
        const euros = tx.purse.get('money')?.euros ?? 0;
        emit('all', euros);
        emit(space, euros);
      },
      reduce: (a, b) => a + b,
    }),
  },
});

export default app;
