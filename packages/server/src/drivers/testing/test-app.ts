/**
 * The app for the server's own tests. It has one table. One of its mutations writes a row, another
 * one may be refused, and one gives money to another space. Two are wrong on purpose.
 */
import { connect } from 'node:net';
import { defineApp, mutation, reject, table, unchecked, type ReadTx } from '@oxbow/sdk/internal';

export interface Item {
  readonly id: string;
  readonly text: string;
}

const fail = (): never => {
  throw new Error('too late');
};
const leftovers = {
  microtask: () => queueMicrotask(fail),
  timer: () => void setTimeout(fail, 0),
  connection: () => void connect(1, '127.0.0.1'),
  request: () => void fetch('http://127.0.0.1:1'),
};

const tables = { item: table<Item>()({ key: 'id' }) };

/** The money that each space has at first. */
export const FIRST_MONEY = 100;
export const moneyIn = (tx: ReadTx<typeof tables>): number =>
  Number(tx.item.get('money')?.text ?? FIRST_MONEY);

export const app = defineApp({
  name: 'test',
  version: 1,
  tables,
  mutations: {
    put: mutation({
      args: unchecked<Item>(),
      apply: (tx, item) => tx.item.put(item, { overwrite: true }),
    }),
    add: mutation({
      args: unchecked<Item>(),
      check: (tx, item) => !tx.item.has(item.id),
      apply: (tx, item) => tx.item.put(item, { overwrite: true }),
      merge: (_tx, item) => reject('taken', { id: item.id }),
    }),
    give: mutation({
      args: unchecked<{ readonly to: string; readonly amount: number }>(),
      spaces: ({ to }) => [to],
      check: (tx, { amount }) => moneyIn(tx) >= amount || reject('too-poor'),
      apply: (tx, { to, amount }) => {
        const other = tx.in(to);
        tx.item.put({ id: 'money', text: String(moneyIn(tx) - amount) });
        other.item.put({ id: 'money', text: String(moneyIn(other) + amount) });
      },
    }),
    /**
     * Wrong on purpose: nothing waits for the promises, so they write after the transaction has
     * ended.
     */
    putLater: mutation({
      args: unchecked<readonly Item[]>(),
      apply: (tx, items) => items.forEach(async (item) => {
        await undefined;
        tx.item.put(item, { overwrite: true });
      }),
    }),
    /** Wrong on purpose: it starts something that fails after the transaction has ended. */
    leave: mutation({
      args: unchecked<keyof typeof leftovers>(),
      apply: (_tx, what) => leftovers[what](),
    }),
  },
});

export default app;
