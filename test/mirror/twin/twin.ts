/**
 * One seeded workload on two databases. One has the mirror, and the other gets each update of a
 * device as plain SQL. The team must see the same results, errors, `lastval()` and rows in both.
 *
 * Only these differences are intended:
 *
 * 1. Several edits may arrive as one. So a row may get fewer updates, and one that is deleted
 *    before the mirror has caught up may never be inserted.
 * 2. The mirror may report a copy that a cascade of the team has changed, and products whose key
 *    no longer fits the app.
 * 3. The mirror may report that it waits for a lock.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { mirror, mirrorSql, mirrorStatus } from '@oxbow/sdk/mirror';
import { memory, openReplica, server, type OxbowError } from '@oxbow/sdk/node';
import pg from 'pg';
import { Random } from '../../sim/world/random.js';
import { app, grantsOf, optionsOf, schemaFrom, type Write } from './schema.js';
import {
  BILLING, migrationOf, plainSqlOf, statementAtAnyTime, statementOnCopies, updatesFrom, type Placed,
} from './steps.js';

/** The URLs of an Oxbow server and of two databases. Each seed uses schemas of its own there. */
export interface Places {
  readonly server: string;
  readonly plain: string;
  readonly mirrored: string;
}

const BURSTS = 4;
const PATIENCE_MS = 90_000;

/** Returns the differences. `atEnd` takes functions to call afterwards, the last one first. */
export async function runTwin(
  seed: number, places: Places, atEnd: (end: () => Promise<void>) => void,
): Promise<string[]> {
  const [random, name] = [new Random(seed), `twin_${seed}`];
  const [options, grants, schema] = [optionsOf(name), grantsOf(name), schemaFrom(random)];
  const spaces = [0, 1, 2].map((shop) => `${name}/${shop}`);
  const [differences, trace] = [new Array<string>(), [schema]];

  const configOf = (url: string, username: string): pg.ClientConfig => ({
    connectionString: Object.assign(new URL(url), { username }).href, options: `-c search_path=${name}`,
  });
  const connect = async (url: string, role: string): Promise<pg.Client> => {
    const client = new pg.Client(configOf(url, role));
    await client.connect();
    atEnd(() => client.end());
    return client;
  };
  const sessionsOf = async (role: string) =>
    [await connect(places.plain, role), await connect(places.mirrored, role)] as const;
  const [owners, teams] = [await sessionsOf('oxbow'), await sessionsOf(random.pick(['oxbow', 'team']))];
  const [plain, mirrored] = owners;
  for (const owner of owners) {
    await owner.query(`create schema ${name}; ${schema} ${grants.team}`);
    atEnd(async () => void await owner.query(`drop schema if exists ${name}, mirror_${name} cascade`));
  }
  await mirrored.query(mirrorSql(options) + grants.mirror);
  const pool = new pg.Pool(configOf(places.mirrored, random.pick(['oxbow', 'mirror'])));
  atEnd(() => pool.end());

  const reports: OxbowError[] = [];
  const signIn = async (user: string) => {
    const sync = [server(places.server, { token: user })];
    const replica = await openReplica(
      { app, sync, storage: memory(), dev: false, onReport: (error) => reports.push(error) });
    atEnd(() => replica.close());
    return replica;
  };
  const [backend, device] = [await signIn(`${name}-backend`), await signIn(name)];
  const shops = await Promise.all(spaces.map((space) => device.open(space)));
  const start = (): (() => Promise<void>) => {
    const end = new AbortController();
    const running = mirror(backend, pool, { ...options, signal: end.signal });
    return () => (end.abort(), running);
  };
  let stop = start();
  atEnd(() => stop());

  const status = () => mirrorStatus(mirrored, name);
  const rows = new Map<string, Placed>();
  /** The IDs of the rows for which the first and the second intended difference hold. */
  const [shortLived, cascaded] = [new Set<string>(), new Set<string>()];
  let [count, bornSince, wasWidened, hasDiverged] = [0, 0, false, false];

  /** Waits until `look` finds no difference. */
  async function settle(look: () => Promise<string[]>): Promise<void> {
    const end = performance.now() + PATIENCE_MS;
    for (let pauseMs = 40; !hasDiverged; pauseMs = Math.min(2_000, pauseMs * 1.4)) {
      const found = await look();
      if (found.length === 0) return;
      hasDiverged = performance.now() > end;
      if (hasDiverged) differences.push(...found);
      await sleep(pauseMs);
    }
  }

  async function both(sessions: readonly pg.Client[], text: string): Promise<void> {
    if (hasDiverged) return;
    trace.push(text);
    const [without, beside] = await Promise.all(sessions.map(async (session) =>
      `${await outcomeOf(session, text)}, lastval ${await outcomeOf(session, 'select lastval()')}`));
    if (without !== beside) differences.push(`${text} gives ${beside} instead of ${without}`);
  }

  function send(writes: readonly Write[]): Promise<unknown> | undefined {
    const [home, ...others] = new Set(writes.flatMap(({ from, to }) => [from ?? [], to ?? []].flat()));
    return shops.find(({ id }) => id === home)?.mutate.write({ writes, others }).until('committed');
  }

  /** The plain database stands for the app's rules, so a device makes no update that it refuses. */
  async function act(): Promise<unknown[]> {
    const receipts: unknown[] = [];
    for (const writes of updatesFrom(random, spaces, [...rows.values()], String(++count))) {
      const copied = writes.filter(({ table }) => table !== 'drafts');
      if (copied.length > 0 && !await isAccepted(plain, copied)) break;
      if (copied.length > 0) trace.push(JSON.stringify(writes));
      for (const { table, id, to, row } of copied) {
        if (to !== undefined && row !== undefined) rows.set(id, { table, space: to, row });
        else if (rows.delete(id) && Number(id.slice(1)) > bornSince) shortLived.add(id);
      }
      receipts.push(send(writes));
    }
    return receipts;
  }

  const beatsArrive = () => settle(async () => {
    const copied = await linesOf(mirrored, `select id from beats where count = ${count}`);
    return spaces.filter((space) => !copied.includes(space)).map((space) => `${space} is stuck`);
  });

  async function devicesDiffer(): Promise<string[]> {
    const here = shops.flatMap((shop, at) => shop.query((tx) => (['products', 'prices'] as const)
      .flatMap((table) => tx[table].all().map((row) => `${at} ${table} ${row.id} ${row.name}`))));
    return compared('the device', here, await linesOf(mirrored, `
      select concat_ws(' ', shop, 'products', id, name) from products where shop is not null union all
      select concat_ws(' ', shop, 'prices', p.id, p.name) from prices p join products on products.id = product
      where shop is not null`));
  }

  async function catchUp(): Promise<void> {
    count += 1;
    await Promise.all(spaces.map(async (id) => send([{ table: 'beats', id, to: id, row: { id, count } }])));
    await beatsArrive();
    const all = ['products', 'prices', 'customers', 'orders', 'invoices']
      .map((table) => `select '${table} ' || to_jsonb(t)::text from ${table} t`).join(' union all ');
    const expected = await linesOf(plain, all);
    await settle(async () => compared('the mirrored database', await linesOf(mirrored, all), expected));
    await settle(devicesDiffer);
    bornSince = count;
    trace.push('caught up');
  }

  async function workOnCopies(): Promise<void> {
    const links = "select concat_ws(' ', id, customer, product) from orders union all select concat_ws(' ', id, favourite) from customers";
    const before = await linesOf(plain, links);
    for (const text of [BILLING, statementOnCopies(random), statementOnCopies(random)]) {
      await both(teams, text);
    }
    const after = await linesOf(plain, links);
    for (const line of before) if (!after.includes(line)) cascaded.add(line.replace(/ .*/, ''));
  }

  /** The app refuses a bigint, so devices must keep their products until the team goes back. */
  async function widenKey(): Promise<void> {
    await settle(devicesDiffer);
    wasWidened = true;
    await both(owners, 'alter table products alter id type bigint');
    const { length } = await linesOf(mirrored, 'select id from products where shop is not null');
    await settle(async () => {
      const { failures, waitingNotes, uncomparedSpaces } = await status();
      const isReported = failures.filter(({ table }) => table === 'products').length === length;
      return isReported && waitingNotes + uncomparedSpaces === 0 ? [] : ['the wider key is not reported'];
    });
    await device.read(spaces, () => undefined, { timeoutMs: PATIENCE_MS });
    differences.push(...(await devicesDiffer()).map((line) => `with a wider key, ${line}`));
    await both(owners, 'alter table products alter id type int');
  }

  async function migrate(step: number): Promise<void> {
    const table = random.pick(['products', 'prices', 'customers', 'orders', 'orders']);
    // Otherwise the repair that follows the migration meets the next updates.
    const awaitsRepair = table === 'orders' && random.chance(0.5);
    await both(owners, migrationOf(random, table, step));
    if (!awaitsRepair) return;
    await mirrored.query(`update beats set count = 0; alter table beats add extra_${step} int`);
    await beatsArrive();
  }

  for (let burst = 0; burst < BURSTS && !hasDiverged; burst++) {
    const how = random.pick(['online', 'online', 'offline', 'offline', 'stopped']);
    trace.push(how);
    if (how === 'stopped') await stop();
    if (how === 'offline') device.goOffline();
    const receipts: unknown[] = [];
    for (let left = random.int(3, 8); left > 0; left--) {
      receipts.push(...await act());
      if (how === 'online' && random.chance(0.5)) await Promise.all(receipts);
      if (random.chance(0.2)) await both(teams, statementAtAnyTime(random));
    }
    device.goOnline();
    await Promise.all(receipts);
    if (how === 'stopped') stop = start();
    await catchUp();
    await workOnCopies();
    if (random.chance(0.3)) await migrate(burst);
    else if (random.chance(0.12) && !hasDiverged) await widenKey();
  }
  await catchUp();

  const failures = async () => (await status()).failures
    .filter(({ key }) => !cascaded.has(key)).map(({ message }) => `the status has: ${message}`);
  await settle(failures);
  const isIntended = ({ code, message }: OxbowError): boolean =>
    (code === 'mirror-row-invalid' && wasWidened) || /Another transaction holds/.test(message)
    || (code === 'mirror-row-refused' && cascaded.has(/the row "(\w+)"/.exec(message)?.[1] ?? ''));
  differences.push(
    ...await auditDifferences(plain, mirrored, shortLived),
    ...new Set(reports.filter((error) => !isIntended(error)).map(({ code, message }) => `${code}: ${message}`)));
  return differences.length === 0 ? [] : [...differences, `The steps were: ${trace.join('\n')}`];
}

async function auditDifferences(
  plain: pg.Client, mirrored: pg.Client, shortLived: ReadonlySet<string>,
): Promise<string[]> {
  const all = "select operation || ' ' || id from audit";
  const [expected, found] = [await linesOf(plain, all), await linesOf(mirrored, all)];
  return [...new Set([...expected, ...found])].flatMap((line) => {
    const timesIn = (lines: readonly string[]): number => lines.filter((one) => one === line).length;
    const [wanted, times, [operation, id = '']] = [timesIn(expected), timesIn(found), line.split(' ')];
    const isRight = operation === 'UPDATE' || shortLived.has(id) ? times <= wanted : times === wanted;
    return isRight ? [] : `the trigger has seen ${line} ${times} times instead of ${wanted}`;
  });
}

/** Commits the writes, unless a constraint refuses one, or a cascade has taken its row. */
async function isAccepted(db: pg.Client, writes: readonly Write[]): Promise<boolean> {
  await db.query('begin');
  try {
    let isFound = true;
    for (const write of writes) isFound &&= (await db.query(...plainSqlOf(write))).rowCount === 1;
    await db.query(isFound ? 'commit' : 'rollback');
    return isFound;
  } catch (error) {
    if (!(error instanceof pg.DatabaseError) || error.code?.startsWith('23') !== true) throw error;
    await db.query('rollback');
    return false;
  }
}

const outcomeOf = (db: pg.Client, text: string): Promise<string> => db.query(text).then(
  (results) => JSON.stringify([results].flat().map(({ rowCount, rows }) => [rowCount, rows])),
  (error: unknown) => {
    if (!(error instanceof pg.DatabaseError) || error.code === '42601') throw error;
    return `${error.code} ${error.message}`;
  });

const linesOf = async (db: pg.Client, text: string): Promise<string[]> =>
  (await db.query({ text, rowMode: 'array' })).rows.map(String);

const compared = (who: string, found: readonly string[], expected: readonly string[]): string[] => [
  ...expected.filter((line) => !found.includes(line)).map((line) => `${who} lacks ${line}`),
  ...found.filter((line) => !expected.includes(line)).map((line) => `only ${who} has ${line}`),
];
