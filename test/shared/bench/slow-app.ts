/** The app of the benchmarks with a mutation that takes long to run, as complicated rules do. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import type { Item } from './bench-app.js';

/** They take a few milliseconds. */
const STEPS = 1_000_000;

export default defineApp({
  name: 'bench',
  version: 1,
  tables: { item: table<Item>()({ key: 'id' }) },
  mutations: {
    put: mutation({
      args: unchecked<Item>(),
      apply: (tx, { id, v }) => {
        let sum = v.length;
        for (let i = 0; i < STEPS; i++) sum = (sum * 31 + i) | 0;
        tx.item.put({ id, v: sum === 0 ? '' : v }, { overwrite: true });
      },
    }),
  },
});
