/**
 * The second app with which released builds have written data. It has a mutation over several
 * spaces, which build a0870e5 does not know. Never change it, because that data must still fit.
 */
import { defineApp, mutation, reject, table, unchecked, type Tx } from '@oxbow/sdk';

export interface Account {
  readonly id: 'money';
  readonly euros: number;
  /** One note for each update. They show a wrong order, and an update that was done twice. */
  readonly notes: readonly string[];
}

const tables = { account: table<Account>()({ key: 'id' }) };

export function credit(tx: Pick<Tx<typeof tables>, 'account'>, euros: number, note: string): void {
  const before = tx.account.get('money') ?? { euros: 0, notes: [] };
  tx.account.put({ id: 'money', euros: before.euros + euros, notes: [...before.notes, note] });
}

export const accounts = defineApp({
  name: 'accounts',
  version: 1,
  tables,
  mutations: {
    earn: mutation({
      args: unchecked<{ readonly euros: number; readonly note: string }>(),
      apply: (tx, { euros, note }) => credit(tx, euros, note),
    }),
    pay: mutation({
      args: unchecked<{ readonly to: string; readonly euros: number; readonly note: string }>(),
      spaces: ({ to }) => [to],
      check: (tx, { euros }) => (tx.account.get('money')?.euros ?? 0) >= euros || reject('too-poor'),
      apply: (tx, { to, euros, note }) => {
        credit(tx, -euros, note);
        credit(tx.in(to), euros, note);
      },
    }),
  },
});

export default accounts;
