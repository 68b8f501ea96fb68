/** Writers and devices go on while backends are killed and frozen, and both servers restart. */
import type { ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { mirrorSql, mirrorStatus } from '@oxbow/sdk/mirror';
import pg from 'pg';
import { test } from 'vitest';
import { query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { randomFor } from '../../chance.js';
import { optionsFor, TABLES } from './app.js';
import { linesInDatabase, linesInOxbow, Site } from './site.js';

const SHOPS = 40;
const PRODUCTS = 300;
/** On a busy machine, a shorter lease ends again and again before its holder has done any work. */
const LEASE_MS = 6_000;
const PATIENT = { timeout: 120_000, interval: 200 };
const spaces = Array.from({ length: SHOPS }, (_, shop) => `shop/${shop}`);

/** Each transaction keeps a product's price equal to its stock, and both in one shop. */
const both = (change: (table: string, column: string) => string): string[] =>
  [change('products', 'cents'), change('stock', 'count')];

test.concurrent.for([
  { engine: 'embedded', transactions: 10_000, openMs: 60_000 },
  { engine: 'partitions', transactions: 1_000, openMs: 0 },
  { engine: 'same-database', transactions: 1_000, openMs: 0 },
] as const)('both sides end equal after $transactions transactions and all faults, and no query sees half of one: $engine', { timeout: 480_000 }, async (
  { engine, transactions, openMs }, { expect, onTestFinished },
) => {
  const site = await Site.start({ engine, postgres: { settings: { max_prepared_transactions: 1 } } });
  onTestFinished(() => site.close());
  const { postgres, nodes } = site;
  const pool = site.pool();
  await pool.query(TABLES + both((table) =>
    `insert into ${table} (id, shop) select i, i % ${SHOPS} from generate_series(0, ${PRODUCTS}) i;`).join(''));
  await pool.query(mirrorSql(optionsFor('shop')));
  // A prepared transaction stays open across the restarts. No writer has the product 0.
  await query(postgres.url, `begin; ${both((table, column) => `update ${table} set ${column} = 77 where id = 0;`).join('')}
    prepare transaction 'long'`);
  const minute = sleep(openMs);

  const device = await site.connect('ann', { 'shop/*': 'rw' });
  const shops = await Promise.all(spaces.map((name) => device.open(name)));
  const halves: string[] = [];
  let views = 0;
  for (const shop of shops) {
    const live = shop.live((tx) => [
      tx.product.all().map(({ id, cents }) => `${id}=${cents}`).join(),
      tx.stock.all().map(({ id, count }) => `${id}=${count}`).join(),
    ]);
    live.subscribe(() => {
      const [products, stock] = live.get();
      views += 1;
      if (products !== stock) halves.push(`${shop.id}: ${products} and ${stock}`);
    });
    live.get();
  }

  let printed = '';
  const backends: ChildProcess[] = [];
  const startBackend = async (): Promise<ChildProcess> => {
    const child = await site.startBackend({ LEASE_MS: String(LEASE_MS) }, (text) => (printed += text));
    backends.push(child);
    return child;
  };

  let [done, orders, isCalm] = [0, 0, false];
  const write = async (name: string): Promise<void> => {
    const random = randomFor(name);
    const any = (count: number): number => random.uint32() % count;
    let client: pg.Client | undefined;
    while (done < transactions || !isCalm) {
      const [id, value, shop] = [1 + any(PRODUCTS), any(1_000_000), any(10) === 0 ? 'null' : any(SHOPS)];
      const statements = both(random.pick([
        (table: string, column: string) => `update ${table} set ${column} = ${value} where id = ${id}`,
        (table: string, column: string) => `update ${table} set ${column} = ${value}, shop = ${shop} where id = ${id}`,
        (table: string) => `delete from ${table} where id = ${id}`,
        (table: string) => `insert into ${table} (id, shop) values (${id}, ${shop}) on conflict do nothing`,
      ]));
      try {
        if (client === undefined) await (client = new pg.Client(postgres.url).on('error', () => undefined)).connect();
        await client.query(`begin; select pg_advisory_xact_lock(52, ${id}); ${statements.join(';')}`);
        // Later transactions of the other writers commit first.
        await sleep(any(20) === 0 ? any(100) : transactions > 1_000 ? 0 : 20);
        await client.query(any(10) === 0 ? 'rollback' : 'commit');
        done += 1;
      } catch (error) {
        // Only a restart of the database may fail a writer.
        if (error instanceof pg.DatabaseError && !error.code?.startsWith('57P')) throw error;
        await client?.end();
        client = undefined;
        await sleep(50);
      }
    }
    await client?.end();
  };
  const order = async (): Promise<void> => {
    const random = randomFor('orders');
    const receipts = [];
    while (done < transactions || !isCalm) {
      const shop = random.pick(shops);
      const id = `${shop.id}-${random.uint32() % 10}`;
      receipts.push(random.uint32() % 4 === 0 ? shop.mutate.cancel(id) : shop.mutate.order({ id, product: 1, amount: ++orders }));
      await sleep(60);
    }
    await Promise.all(receipts.map((receipt) => receipt.until('decided')));
  };

  /** Waits until a new write has crossed in each direction. */
  let probes = 0;
  const flows = async (): Promise<void> => {
    const id = PRODUCTS + ++probes;
    await query(postgres.url, both((table) => `insert into ${table} (id, shop) values (${id}, 0);`).join(''));
    shops[0]?.mutate.order({ id: `probe ${id}`, product: id, amount: 1 });
    await expect.poll(async () => [
      shops[0]?.query((tx) => tx.product.has(id)),
      (await query(postgres.url, 'select from orders where product = $1', [id])).length,
    ], PATIENT).toEqual([true, 1]);
  };
  const disturb = async (): Promise<void> => {
    const killed = await startBackend();
    await flows();
    const frozen = await startBackend();
    killed.kill('SIGKILL');
    await flows();
    const last = await startBackend();
    frozen.kill('SIGSTOP');
    await flows();
    frozen.kill('SIGCONT');
    await postgres.crash();
    await postgres.start();
    await flows();
    await nodes.signal(0, 'SIGKILL');
    nodes.spawn(0);
    await flows();
    last.kill('SIGKILL');
    await flows();
  };
  await Promise.all([...['a', 'b', 'c'].map(write), order(), disturb().finally(() => (isCalm = true))]);

  await minute;
  expect(shops[0]?.query((tx) => tx.product.get(0)?.cents)).toBe(1);
  await query(postgres.url, "commit prepared 'long'");
  await expect.poll(async () => {
    const [here, there] = await Promise.all([linesInOxbow(device, spaces), linesInDatabase(pool, 'shop')]);
    return [here.filter((line) => !there.includes(line)), there.filter((line) => !here.includes(line))];
  }, PATIENT).toEqual([[], []]);
  expect(shops[0]?.query((tx) => tx.product.get(0)?.cents)).toBe(77);
  await expect.poll(() => mirrorStatus(pool, 'shop'), PATIENT).toMatchObject({ waitingNotes: 0, failures: [] });
  expect(halves).toEqual([]);
  expect(views).toBeGreaterThan(SHOPS);
  expect(backends.map(({ exitCode }) => exitCode), printed).toEqual([null, null, null]);
});
