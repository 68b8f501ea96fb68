/**
 * An app with lists that only grow, for tests of a cluster. Each read returns all values that were
 * ever appended. So it is always visible if an append was lost or applied twice.
 */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';

export interface List {
  readonly id: string;
  readonly values: readonly string[];
}

export const app = defineApp({
  name: 'lists',
  version: 1,
  tables: { list: table<List>()({ key: 'id' }) },
  mutations: {
    append: mutation({
      args: unchecked<{ id: string; value: string }>(),
      apply: (tx, { id, value }) => {
        tx.list.put({ id, values: [...(tx.list.get(id)?.values ?? []), value] });
      },
    }),
  },
});

export default app;
