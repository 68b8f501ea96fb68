/**
 * The releases of an app with which released builds have written data since version 0.8. Never
 * change them, because that data must still fit.
 */
import { defineApp, mutation, table } from '@oxbow/sdk';
import { z } from 'zod';

const Titled = z.object({ id: z.string(), title: z.string() });
const Part = z.object({ name: z.string() });
const Item = Titled.extend({ price: z.number(), parts: z.array(Part) });
const Shelved = Item.extend({
  shelf: z.string().optional(),
  parts: z.array(Part.extend({ count: z.number().optional() })),
});

type Item = z.infer<typeof Shelved>;

function release(version: number, schema: z.ZodType<Item, Item>, eurosMax = Infinity) {
  const inCents = (item: Item): Item => {
    if (item.price > eurosMax) throw new Error('The price is too high.');
    return { ...item, price: item.price * 100 };
  };
  return defineApp({
    name: 'depot',
    version,
    tables: { item: table({ schema, key: 'id', migrate: version > 1 ? { 2: inCents } : {} }) },
    mutations: {
      stock: mutation({ args: schema, apply: (tx, item) => tx.item.put(item) }),
      rename: mutation({ args: Titled, apply: (tx, { id, title }) => tx.item.update(id, { title }) }),
    },
  });
}

export const depots = {
  inEuros: release(1, Item),
  /** Its step fails for a price above 1,000 euros. */
  faulty: release(2, Item, 1_000),
  /** It adds optional fields to the faulty release. */
  shelved: release(3, Shelved, 1_000),
  corrected: release(3, Shelved),
};

export default depots.faulty;
