/** The app for the benchmark of updates over several spaces. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';

interface Item {
  readonly id: string;
  readonly v: string;
}

export const app = defineApp({
  name: 'bench',
  version: 1,
  tables: { item: table<Item>()({ key: 'id' }) },
  mutations: {
    put: mutation({
      args: unchecked<Item & { readonly others: readonly string[] }>(),
      spaces: ({ others }) => others,
      apply: (tx, { id, v, others }) => {
        tx.item.put({ id, v }, { overwrite: true });
        for (const space of others) tx.in(space).item.put({ id, v }, { overwrite: true });
      },
    }),
    /** Reads each row before it writes it, as a payment does. */
    change: mutation({
      args: unchecked<Item & { readonly others: readonly string[] }>(),
      spaces: ({ others }) => others,
      apply: (tx, { id, v, others }) => {
        for (const { item } of [tx, ...others.map((space) => tx.in(space))]) {
          item.put({ id, v: item.get(id)?.v === v ? `${v}.` : v });
        }
      },
    }),
  },
});

export default app;
