/** The app of the benchmark of calls, and what its server needs. */
import { defineApp, mutation, reject, table } from '@oxbow/sdk/internal';
import * as z from 'zod';

export const options = { calls: true };

export const app = defineApp({
  name: 'shop', version: 1,
  tables: { item: table<{ id: string; stock: number; name: string }>()({ key: 'id' }) },
  mutations: {
    fill: mutation({
      args: z.object({ from: z.number(), count: z.number() }),
      apply: (tx, { from, count }) => {
        for (let i = from; i < from + count; i++) tx.item.put({ id: `a${i}`, stock: 1_000, name: tx.id() }, { overwrite: true });
      },
    }),
    pick: mutation({
      description: 'Takes an article out of stock.',
      args: z.object({ id: z.string(), count: z.number().int().positive() }),
      check: (tx, { id, count }) => (tx.item.get(id)?.stock ?? 0) >= count || reject('too-few'),
      apply: (tx, { id, count }) => void tx.item.update(id, { stock: (tx.item.get(id)?.stock ?? 0) - count }),
    }),
  },
});
