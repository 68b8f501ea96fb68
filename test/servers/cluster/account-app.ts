/**
 * An app with accounts and lists, for tests of updates over several spaces. Each account is a
 * space. Gifts move money from one account to others, so the sum of all money never changes.
 */
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';
import { append, spacesOf, type AppendArgs, type Found, type List } from '../../shared/checkers/list-workload.js';

interface Purse {
  readonly id: string;
  readonly euros: number;
}

/** The money of each account at first. */
export const FIRST_EUROS = 100;

export const eurosIn = (tx: { readonly purse: { get(id: string): Purse | undefined } }): number =>
  tx.purse.get('money')?.euros ?? FIRST_EUROS;

export const app = defineApp({
  name: 'accounts',
  version: 1,
  tables: {
    purse: table<Purse>()({ key: 'id' }),
    list: table<List>()({ key: 'id' }),
    found: table<Found>()({ key: 'id' }),
  },
  mutations: {
    give: mutation({
      args: unchecked<{ readonly to: readonly string[]; readonly euros: number }>(),
      spaces: ({ to }) => to,
      check: (tx, { to, euros }) => eurosIn(tx) >= euros * to.length || reject('too-poor'),
      apply: (tx, { to, euros }) => {
        tx.purse.put({ id: 'money', euros: eurosIn(tx) - euros * to.length });
        for (const space of to) {
          const other = tx.in(space);
          other.purse.put({ id: 'money', euros: eurosIn(other) + euros });
        }
      },
    }),
    append: mutation({ args: unchecked<AppendArgs>(), spaces: spacesOf, apply: (tx, args) => append(tx, args) }),
  },
});

export default app;
