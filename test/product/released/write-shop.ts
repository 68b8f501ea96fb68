/**
 * The part of `npm run fixtures` that uses shop-app.ts: a server and a mirrored database. Both have
 * changed after the mirror stopped, so its schema has unread notes, and its feed is behind.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { mirror, mirrorSql, mirrorStatus } from '@oxbow/sdk/mirror';
import pg from 'pg';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { dumpOf } from './dump.js';
import { packFolder } from './packed-folder.js';
import { startNode } from './servers.js';
import { copiesOf, SHOP_SERVER, signIn } from './shop.js';
import { SHOP_MIRROR } from './shop-app.js';

/** `folder` is for temporary files. */
export async function writeShop(folder: string, into: string): Promise<void> {
  const postgres = await PostgresServer.start();
  const pool = new pg.Pool({ connectionString: postgres.url });
  try {
    await pool.query(`
      create table products (id int primary key, shop text, name text not null);
      create table orders (id text primary key, product int not null, space text);
      insert into products values (1, 'north', 'nail'), (2, 'north', 'saw'), (3, 'south', 'glue');`);
    await pool.query(mirrorSql(SHOP_MIRROR));
    const node = await startNode(join(folder, 'shop', 'node'), {}, undefined, SHOP_SERVER);
    const replica = await signIn(node.urls);
    const north = await replica.open('shop/north');
    for (const id of ['copied', 'cancelled']) await north.mutate.order({ id, product: 1 }).until('decided');

    const stop = new AbortController();
    const running = mirror(replica, pool, { ...SHOP_MIRROR, signal: stop.signal });
    const isCopied = async (): Promise<boolean> =>
      (await copiesOf(replica, pool)).length === 5 && (await mirrorStatus(pool, SHOP_MIRROR.name)).comparedAt !== null;
    while (!(await isCopied())) await sleep(50);
    stop.abort();
    await running;

    await pool.query(`
      update products set name = 'long nail' where id = 1;
      update products set shop = 'south' where id = 2;
      delete from products where id = 3;
      insert into products values (4, 'north', 'file');`);
    north.mutate.cancel('cancelled');
    await north.mutate.order({ id: 'late', product: 4 }).until('decided');
    for (const one of [replica, node]) await one.close({ discard: true });
    writeFileSync(join(folder, 'shop', 'dump.sql'), dumpOf(postgres.url));
    packFolder(join(folder, 'shop'), join(into, 'shop.gz'));
  } finally {
    await pool.end();
    await postgres.close();
  }
}
