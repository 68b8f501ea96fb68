/**
 * The team's own workload runs on two databases in lockstep, of which one is mirrored. A statement
 * that fails without the mirror ends its transaction in both. Every other one must succeed in both.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { mirrorSql } from '@oxbow/sdk/mirror';
import pg from 'pg';
import { test, type TestContext } from 'vitest';
import { isLeftOut } from '../../../scripts/programs.mjs';
import { randomFor, runs } from '../../chance.js';
import type { Random } from '../../shared/sim/world/random.js';
import { TABLES } from './app.js';
import { preparing } from './prepare.js';
import { differences, RENTALS, rentalsOf } from './rentals.js';
import { Site } from './site.js';

const STEPS = 500 + runs(1_000);
const LEVELS = ['read committed', 'repeatable read', 'serializable'];
/**
 * Which serializable transactions fail must not depend on plans, or on where the rows lie in their
 * files.
 */
const SETTINGS = {
  default_transaction_isolation: 'serializable', autovacuum: 'off', enable_seqscan: 'off',
  max_pred_locks_per_page: 1_000, max_pred_locks_per_relation: 1_000, max_pred_locks_per_transaction: 1_000,
};

function statementFrom(random: Random): string {
  const any = (count: number): number => 1 + random.uint32() % count;
  const [store, item, rental, payment, value] = [any(3), any(16), any(36), any(70), any(1_000)];
  return random.pick([
    `select sum(value) from inventory where store_id = ${store}`,
    `select from rental where rental_id = ${rental}`,
    'select count(*) from orders',
    `update store set value = ${value} where store_id = ${store}`,
    `update rental set value = ${value} where rental_id = ${rental}`,
    `update payment set value = ${value} where payment_id = ${payment}`,
    `update inventory set store_id = ${any(6) === 1 ? 'null' : store} where inventory_id = ${item}`,
    `update inventory set inventory_id = ${any(16)} where inventory_id = ${item}`,
    `update rental set inventory_id = ${item} where rental_id = ${rental}`,
    `update payment set rental_id = ${rental} where payment_id = ${payment}`,
    `update payment set payment_id = payment_id + 1000 where payment_id = ${payment}`,
    `insert into inventory values (${item}, ${store}) on conflict do nothing`,
    `insert into rental select ${rental}, inventory_id from inventory where inventory_id = ${item} on conflict do nothing`,
    `insert into payment select ${payment}, rental_id from rental where rental_id = ${rental} on conflict do nothing`,
    random.pick([`delete from inventory where inventory_id = ${item}`, `delete from rental where rental_id = ${rental}`]),
  ]);
}

function migrationFrom(random: Random, step: number): string {
  const table = random.pick(['store', 'inventory', 'rental', 'payment', 'orders']);
  return random.pick([
    `alter table ${table} add extra_${step} float8 default random()`,
    `alter table ${table} add extra_${step} text`,
    `alter table rental alter value type ${random.pick(['int', 'smallint'])}; alter table inventory alter value type int using value + 1`,
    `lock payment; select pg_sleep(0.3); lock inventory`,
    `vacuum full ${table}`,
    'create table if not exists payment_1 partition of payment for values from (1000) to (2000)',
    'drop table if exists payment_1',
    'create temp table saved on commit drop as table payment; truncate payment; insert into payment table saved',
  ]);
}

async function run(context: TestContext, version: 18 | undefined): Promise<void> {
  const { expect, onTestFinished } = context;
  const site = await Site.start({ postgres: { version, settings: SETTINGS } });
  onTestFinished(() => site.close());
  const { name, url, pool, start, shop, device, equal, idle, status, reports } =
    await preparing(() => site)(context, RENTALS, (usual) => ({ read: rentalsOf(usual.name) }));
  const plainUrl = await site.postgres.createDatabase();
  await site.pool(plainUrl).query(TABLES + RENTALS);
  const connect = async (config: pg.ClientConfig): Promise<pg.Client> => {
    const client = new pg.Client(config);
    onTestFinished(() => client.end());
    await client.connect();
    return client;
  };
  // In lockstep, a session that waits for another one would wait for ever.
  const sessions = await Promise.all(LEVELS.map(async () => ({
    isOpen: false, plain: await connect({ connectionString: plainUrl, lock_timeout: 10 }),
    mirrored: await connect({ connectionString: url, lock_timeout: 60_000 }),
  })));
  const counts = { commits: 0, migrations: 0, installations: 0 };
  const both = async (session: typeof sessions[number], text: string): Promise<boolean> => {
    const succeeds = await session.plain.query(text).then(() => true, (error: unknown) => {
      if (!(error instanceof pg.DatabaseError) || !/^(23|40001|55P03)/.test(error.code ?? '')) throw error;
      return false;
    });
    if (succeeds) await expect(session.mirrored.query(text), text).resolves.toBeDefined();
    else await Promise.all([session.plain, session.mirrored].map((client) => client.query('rollback')));
    session.isOpen = succeeds && text !== 'commit' && (session.isOpen || text.startsWith('begin'));
    return succeeds;
  };
  const commitAll = async (): Promise<void> => {
    for (const session of sessions) if (session.isOpen) await both(session, 'commit');
  };

  let stop = start();
  let installing: Promise<void> | undefined;
  /** Another text of `space` replaces the triggers while the sessions go on. */
  const install = async (): Promise<void> => {
    const read = Object.fromEntries(Object.entries(rentalsOf(name)).map(([table, one]) =>
      [table, { ...one, space: `${one.space} + 0 * ${counts.installations >> 1}` }]));
    const isInstalled = await pool.query(mirrorSql({ name, read })).then(() => true, (error: unknown) => {
      expect(String(error)).toMatch(/a long transaction uses/);
      return false;
    });
    if (!isInstalled) return;
    counts.installations += 1;
    await stop();
    stop = start({ read });
  };

  const random = randomFor('workload');
  for (let step = 0; step < STEPS; step++) {
    const [session, dice] = [random.pick(sessions), random.uint32() % 100];
    if (step % 100 === 50) {
      await commitAll();
      await installing;
      installing = install();
    } else if (dice < 3) {
      await commitAll();
      counts.migrations += Number(await both(session, migrationFrom(random, step)));
    } else if (dice < 10) {
      const id = `o${random.uint32() % 8}`;
      void (dice < 5 ? shop.mutate.cancel(id) : shop.mutate.order({ id, product: 1, amount: step }));
    } else if (!session.isOpen) await both(session, `begin isolation level ${random.pick(LEVELS)}`);
    else if (dice < 40) counts.commits += Number(await both(session, 'commit'));
    else await both(session, statementFrom(random));
    await sleep(random.uint32() % 10);
    // A later comparison would hide a write that the triggers have missed, so compare on the way.
    if (step % 100 !== 99) continue;
    await commitAll();
    await installing;
    await expect.poll(() => differences(device, pool, name)).toEqual([[], []]);
  }
  await commitAll();
  await installing;
  await expect.poll(() => differences(device, pool, name)).toEqual([[], []]);
  await equal();
  await idle();
  await expect.poll(status).toMatchObject({ failures: [], oldestCommitMs: 0 });
  expect(reports.filter(({ message }) => !/taken over|lease|must run again|Another transaction|lock timeout/.test(message))).toEqual([]);
  expect(counts.commits).toBeGreaterThan(STEPS / 20);
  expect(Math.min(counts.migrations, counts.installations)).toBeGreaterThan(2);
}

const TITLE = 'each transaction that commits without the mirror commits beside it, and both sides end equal';
test.concurrent(`${TITLE}, on the installed PostgreSQL`, (context) => run(context, undefined));
test.skipIf(isLeftOut('postgres-18')).concurrent(`${TITLE}, on PostgreSQL 18`, (context) => run(context, 18));
