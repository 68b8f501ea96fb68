/**
 * The releases of an app with which released builds have written data since version 0.9. Never
 * change them, because that data must still fit.
 */
import { defineApp, mutation, table } from '@oxbow/sdk';
import { z } from 'zod';

const Item = z.object({ id: z.string(), title: z.string(), price: z.number() });

type Item = z.infer<typeof Item>;

function release(version: number, { failsIfFree = false } = {}) {
  const inCents = (item: Item): Item => {
    if (failsIfFree && item.price === 0) throw new Error('The item has no price.');
    return { ...item, price: item.price * 100 };
  };
  return defineApp({
    name: 'kiosk',
    version,
    tables: { item: table({ schema: Item, key: 'id', migrate: version > 1 ? { 2: inCents } : {} }) },
    mutations: {
      stock: mutation({ args: Item, apply: (tx, item) => tx.item.put(item) }),
      rename: mutation({ args: Item.omit({ price: true }), apply: (tx, { id, title }) => tx.item.update(id, { title }) }),
      reprice: mutation({ args: Item.omit({ title: true }), apply: (tx, { id, price }) => tx.item.update(id, { price }) }),
      remove: mutation({
        args: z.string(),
        apply: (tx, id) => tx.item.delete(id),
        inverse(id, { before }) {
          const item = before.item.get(id);
          return item && { name: 'stock', args: item };
        },
      }),
    },
  });
}

export const kiosks = {
  inEuros: release(1),
  faulty: release(2, { failsIfFree: true }),
  corrected: release(2),
};

export default kiosks.corrected;
