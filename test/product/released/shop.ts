/** What tests and `npm run fixtures` share for the data of shop-app.ts. */
import * as mirror from '@oxbow/sdk/mirror';
import * as sdk from '@oxbow/sdk/node';
import type pg from 'pg';
import { shop } from './shop-app.js';

/** The parts of today's SDK that the `client.mjs` of a released build has, too. */
export const today = { ...sdk, ...mirror, shop };

export type Shop = sdk.Replica<typeof shop>;

const SHOPS = ['shop/north', 'shop/south'];

export const SHOP_SERVER = {
  app: shop,
  auth: { authorize: (user = '') => ({ user, spaces: { 'shop/*': 'rw', 'feeds/mirror-shop': 'all' } as const }) },
};

export const signIn = (urls: readonly string[], of = today): Promise<Shop> =>
  of.openReplica({ app: of.shop, storage: of.memory(), sync: [of.server(urls, { token: 'backend' })] });

/** The products that the devices get, and the orders that the database has. */
export async function copiesOf(replica: Shop, pool: pg.Pool): Promise<string[]> {
  const products = await replica.read(SHOPS, (tx) =>
    SHOPS.flatMap((space) => tx.in(space).product.all().map(({ id, name }) => `${space} ${id} ${name}`)), { timeoutMs: 60_000 });
  const orders = await pool.query<{ line: string }>("select concat_ws(' ', space, id, product) as line from orders order by id");
  return [...products, ...orders.rows.map(({ line }) => line)];
}
