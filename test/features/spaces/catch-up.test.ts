/** A till that reconnects with many sales, all of which depend on what another till has sold. */
import { defineApp, mutation, table } from '@oxbow/sdk';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { Stage } from '../../shared/stage/stage.js';

const SALES = 200;
const counter = table<{ id: string; last: number }>()({ key: 'id' });
const note = table<{ id: string; text: string }>()({ key: 'id' });

/** The texts are long, so that the commits of the other till need about 20 messages. */
const tillApp = (onRun = (): void => undefined) => defineApp({
  name: 'till',
  version: 1,
  tables: { counter, note },
  mutations: {
    fill: mutation({ args: z.string(), apply: (tx, id) => tx.note.insert({ id, text: 'x'.repeat(500_000) }) }),
    sell: mutation({
      args: z.object({ id: z.string(), places: z.array(z.string()) }),
      spaces: ({ places }) => places,
      apply(tx, { id, places }) {
        onRun();
        tx.note.insert({ id, text: 'x'.repeat(6_000) });
        for (const { counter: counters } of [tx, ...places.map((place) => tx.in(place))]) {
          counters.put({ id: 'sales', last: (counters.get('sales')?.last ?? 0) + 1 });
        }
      },
    }),
  },
});

test.each([
  ['one space', []],
  ['two spaces', ['stock']],
])('sales in %s run again only a few times, and the page shows each of them whole', async (_where, places) => {
  const stage = await Stage.start(tillApp());
  let runs = 0;
  const ann = await stage.device('ann');
  const ben = await stage.device('ben', { app: tillApp(() => { runs += 1; }) });
  await ann.open('stock');
  const anns = await ann.open('shop');
  const bens = await ben.open('shop');
  const stock = await ben.open('stock');
  // With so much in the shop, the server sends the missed commits rather than all rows.
  for (let id = 0; id < 8; id++) await anns.mutate.fill(`fill-${id}`).until('committed');
  await bens.read(() => undefined);
  ben.goOffline();
  const sell = (shop: typeof anns, till: string) =>
    Array.from({ length: SALES }, (_, id) => shop.mutate.sell({ id: `${till}-${id}`, places }));
  const pending = sell(bens, 'ben');
  await sell(anns, 'ann').at(-1)?.until('committed');

  const salesIn = (space: typeof bens) => space.live((tx) => tx.counter.get('sales')?.last ?? 0);
  const shown: [inShop: number, inStock: number][] = [];
  const inShop = salesIn(bens);
  const inStock = salesIn(places.length > 0 ? stock : bens);
  inShop.subscribe(() => shown.push([inShop.get(), inStock.get()]));
  runs = 0;
  ben.goOnline();
  await pending.at(-1)?.until('committed');

  expect(runs / SALES).toBeLessThanOrEqual(8);
  expect(shown.filter(([shop, other]) => shop !== other)).toEqual([]);
  expect(shown.at(-1)).toEqual([2 * SALES, 2 * SALES]);
});
