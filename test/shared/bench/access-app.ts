/** The app of the benchmarks, with a rule that looks up one row for each update. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import { app, type Item } from './bench-app.js';

export default defineApp({
  name: app.name,
  version: app.version,
  tables: { ...app.tables, banned: table<{ id: string }>()({ key: 'id' }) },
  mutations: {
    put: mutation({
      args: unchecked<Item>(),
      apply: (tx, a) => tx.item.put({ id: a.id, v: a.v }, { overwrite: true }),
    }),
  },
  // A list of banned users costs as much as one of members, and nobody has to fill it first.
  access: { tables: ['banned'], from: () => 'banned', right: (tx, user) => (tx.banned.has(user) ? undefined : 'rw') },
});
