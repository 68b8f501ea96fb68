/**
 * One seeded workload on two databases. One has the mirror, and the other gets each update of a
 * device as plain SQL. The team must see the same results, errors, `lastval()` and rows in both,
 * through restarts, releases, restores of either side, and a stray backend on a second database.
 *
 * Only these differences are intended:
 *
 * 1. The edits that a row gets before the mirror has caught up may arrive as one. So between two
 *    such moments, an order is cancelled only once or reopened by its first edit, and the team
 *    edits a column of the devices only before they do.
 * 2. If a constraint refuses an update, the mirror writes the part that fits. The rows are compared
 *    again when the team has removed the cause and asked for a repair.
 * 3. The mirror reports what has happened to it, and that it waits for a lock.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { mirrorSql } from '@oxbow/sdk/mirror';
import type { OxbowError } from '@oxbow/sdk/node';
import pg from 'pg';
import type { TestContext } from 'vitest';
import { Random } from '../../../shared/sim/world/random.js';
import { auditFaults } from './audit.js';
import { after, PlainBackend } from './plain-backend.js';
import { nextRelease } from './releases.js';
import { GRANTS, OPTIONS, schemaFrom, SPACES, type Write } from './schema.js';
import {
  BILLING, CLEARING, migrationOf, statementAtAnyTime, statementOnCopies, statementOnOrder, updatesFrom,
} from './steps.js';
import { Tickets } from './tickets.js';
import { openWorld } from './world.js';

const BURSTS = 3;
const PATIENCE_MS = 90_000;
const CONFIRM = "update mirror_twin.failure set code = 'confirmed' where code = $1";

/** Returns the differences. */
export async function runTwin(seed: number, version: 18 | undefined, context: TestContext): Promise<string[]> {
  const random = new Random(seed);
  const schema = schemaFrom(random);
  const [differences, trace] = [new Array<string>(), [schema]];
  const world = await openWorld(random, schema, version, context);
  const { stage, owners, teams, status } = world;
  const plain = new PlainBackend(owners);
  let { device, shops } = await world.openDevice();
  await world.start();

  /** What the devices have, and what they had when the mirror last caught up. */
  let [rows, copied] = [plain.written, plain.written];
  /** The reports that the steps so far explain. */
  const expected = [/Another transaction holds/];
  let [count, revision, hasDiverged] = [0, 0, false];

  /** Waits until `look` finds no difference. */
  async function settle(look: () => Promise<string[]>): Promise<void> {
    const end = performance.now() + PATIENCE_MS;
    for (let pauseMs = 40; !hasDiverged; pauseMs = Math.min(500, pauseMs * 1.4)) {
      const found = await look();
      if (found.length === 0) return;
      hasDiverged = performance.now() > end;
      if (hasDiverged) differences.push(...found, JSON.stringify(await status()));
      await sleep(pauseMs);
    }
  }

  async function both(sessions: typeof owners, text: string): Promise<void> {
    if (hasDiverged) return;
    trace.push(text);
    const [without, beside] = await Promise.all([sessions.plain, sessions.mirrored].map(async (session) =>
      `${await outcomeOf(session, text)}, lastval ${await outcomeOf(session, 'select lastval()')}`));
    if (without !== beside) differences.push(`${text} gives ${beside} instead of ${without}`);
  }

  function send(writes: readonly Write[]): Promise<unknown> | undefined {
    const [home, ...others] = new Set(writes.flatMap(({ from, to }) => [from ?? [], to ?? []].flat()));
    return shops.find(({ id }) => id === home)?.mutate.write({ writes, others }).until('decided');
  }

  function revised(write: Write): Write {
    const { table, id, row } = write;
    if (row === undefined) return write;
    const [was = 0, is = 0] = [copied, rows].map((some) => some.get(id)?.row.cancelled);
    const flips = table === 'orders' && was === is && random.chance(0.25)
      && (is === 0 || rows.get(id) === copied.get(id));
    return { ...write, row: { ...row, revision: ++revision, cancelled: flips ? 1 - Number(is) : is } };
  }

  /** The device makes its updates whether or not a database will take them. */
  async function act(isStepwise: boolean): Promise<unknown[]> {
    const receipts: unknown[] = [];
    for (const drawn of updatesFrom(random, SPACES, [...rows.values()], String(++count))) {
      const writes = drawn.map(revised);
      receipts.push(send(writes));
      const mirrored = writes.filter(({ table }) => table !== 'drafts');
      if (mirrored.length === 0) continue;
      trace.push(JSON.stringify(writes));
      rows = after(rows, mirrored);
      if (!await plain.write(rows)) break;
      if (isStepwise) await agree();
    }
    return receipts;
  }

  async function touchOrder(): Promise<void> {
    const present = await linesOf(owners.mirrored, 'select id from orders');
    const id = random.pick(['none', ...copied.keys()].filter((one) => one === 'none' || rows.get(one)?.table === 'orders'));
    const text = statementOnOrder(random, id, rows.get(id) === copied.get(id));
    if (present.includes(id) && plain.written === rows) await both(teams, text);
  }

  const beatsArrive = () => settle(async () => {
    const arrived = await linesOf(owners.mirrored, `select id from beats where count = ${count}`);
    return SPACES.filter((space) => !arrived.includes(space)).map((space) => `${space} is stuck`);
  });

  const statusHas = (code: string, least = 1) => settle(async () =>
    ((await status()).failures.filter((one) => one.code === code).length >= least ? [] : [`the status lacks ${code}`]));

  async function devicesDiffer(): Promise<string[]> {
    const here = shops.flatMap((shop, at) => shop.query((tx) => (['products', 'prices'] as const)
      .flatMap((table) => tx[table].all().map((row) => `${at} ${table} ${row.id} ${row.name}`))));
    return compared('the device', here, await linesOf(owners.mirrored, `
      select concat_ws(' ', shop, 'products', id, name) from products where shop is not null union all
      select concat_ws(' ', shop, 'prices', p.id, p.name) from prices p join products on products.id = product
      where shop is not null`));
  }

  async function agree(hasAsked = false): Promise<void> {
    const all = ['products', 'prices', 'customers', 'orders', 'invoices']
      .map((table) => `select '${table} ' || to_jsonb(t)::text from ${table} t`).join(' union all ');
    const lines = await linesOf(owners.plain, all);
    await settle(async () => [
      ...compared('the mirrored database', await linesOf(owners.mirrored, all), lines),
      ...(await status()).failures.map(({ message }) => `the status has: ${message}`),
    ]);
    if (!hasDiverged) differences.push(...await auditFaults(owners.mirrored, copied, rows, hasAsked));
    copied = rows;
  }

  async function beat(): Promise<void> {
    count += 1;
    await Promise.all(SPACES.map(async (id) => send([{ table: 'beats', id, to: id, row: { id, count } }])));
    await beatsArrive();
  }

  async function catchUp(): Promise<void> {
    await beat();
    if (plain.written === rows) await agree();
    else {
      await statusHas('mirror-row-refused');
      await repair();
    }
    await settle(devicesDiffer);
    trace.push('caught up');
  }

  async function repair(): Promise<void> {
    if (hasDiverged) return;
    expected.push(/^mirror-row-refused/);
    // The part that fitted may have deleted an invoice already, so the counts of rows can differ.
    await Promise.all([owners.plain, owners.mirrored].map((session) => session.query(CLEARING)));
    trace.push(CLEARING);
    if (!await plain.write(rows, 'all')) differences.push('the plain database refuses the repair');
    await owners.mirrored.query('update beats set count = 0; update mirror_twin.state set requests = requests + 1');
    await beatsArrive();
    await settle(async () => ((await status()).oldestCommitMs > 0 ? ['the repair does not end'] : []));
    await agree(true);
  }

  /** The app refuses a bigint, so devices must keep their products until the team goes back. */
  async function widenKey(): Promise<void> {
    await settle(devicesDiffer);
    expected.push(/^mirror-row-invalid/);
    await both(owners, 'alter table products alter id type bigint');
    const { length } = await linesOf(owners.mirrored, 'select id from products where shop is not null');
    await settle(async () => {
      const { failures, waitingNotes, uncomparedSpaces } = await status();
      const isReported = failures.filter(({ table }) => table === 'products').length === length;
      return isReported && waitingNotes + uncomparedSpaces === 0 ? [] : ['the wider key is not reported'];
    });
    await device.read(SPACES, () => undefined, { timeoutMs: PATIENCE_MS });
    differences.push(...(await devicesDiffer()).map((line) => `with a wider key, ${line}`));
    await both(owners, 'alter table products alter id type int');
  }

  async function burst(): Promise<void> {
    const how = random.pick(['online', 'online', 'stepwise', 'offline', 'offline', 'stopped']);
    trace.push(how);
    if (how === 'stopped') await world.stop();
    if (how === 'offline') device.goOffline();
    const receipts: unknown[] = [];
    for (let left = random.int(3, 8); left > 0 && plain.written === rows; left--) {
      receipts.push(...await act(how === 'stepwise'));
      if (how === 'online' && random.chance(0.5)) await Promise.all(receipts);
      if (random.chance(0.2)) await both(teams, statementAtAnyTime(random));
      if (random.chance(0.4)) await touchOrder();
      if (random.chance(0.04)) await restartPostgres();
    }
    device.goOnline();
    await Promise.all(receipts);
    await world.start();
    await catchUp();
  }

  async function releases(): Promise<void> {
    const tickets = new Tickets(random, owners, send, trace);
    const audit = async (): Promise<void> => {
      await beat();
      await settle(() => tickets.missing());
      differences.push(...await tickets.dismissReports());
      await settle(async () => compared(
        'the status', (await status()).failures.map(({ code, space, key }) => (code === 'mirror-rows-kept' ? space : key)),
        [...await tickets.keepingSpaces(), ...tickets.unmigrated]));
      differences.push(...await tickets.faults());
    };
    expected.push(/^mirror-rows-kept.*'tickets'/, /^mirror-rows-differ: ((tickets|issues) lacks|After a release, (tickets|issues))/);
    await tickets.add(16);
    await audit();
    for (let left = 2; left > 0 && !hasDiverged; left--) {
      await tickets.editAsTeam();
      await world.stop();
      await tickets.editOnDevices();
      await tickets.starOnDevices();
      const { release, sql } = nextRelease(random, tickets.release);
      if (release.isFaulty) expected.push(/^bad-migration|its migration has failed/);
      const trims = random.pick(['never', 'never', 'before', 'after']);
      trace.push(`a release, with commits trimmed ${trims}: ${JSON.stringify(release)}`);
      const trim = async (): Promise<void> => {
        for (const space of SPACES) await stage.forgetHistory(space);
        tickets.trimmed();
      };
      await device.close({ discard: true });
      if (trims === 'before') await trim();
      await world.deploy(release);
      await both(owners, sql);
      tickets.migrate(release);
      ({ device, shops } = await world.openDevice());
      await device.read(SPACES, () => undefined, { timeoutMs: PATIENCE_MS });
      if (trims === 'after') await trim();
      await tickets.editOnDevices();
      await world.start();
      await audit();
    }
    const stopSecond = random.chance(0.5) ? await world.startBackend('mirrored', world.reports) : undefined;
    tickets.confirmed();
    await owners.mirrored.query(CONFIRM, ['mirror-rows-kept']);
    await audit();
    await stopSecond?.();
    await catchUp();
  }

  async function restartPostgres(): Promise<void> {
    trace.push('PostgreSQL restarts');
    expected.push(/ECONN|EPIPE|onnection|database system is|database has restarted/);
    await world.restartPostgres();
  }

  async function burstThatOxbowLoses(recovers: boolean): Promise<void> {
    const [backup, before] = [await stage.backUp(), rows];
    await burst();
    const [isEarly, isStopped] = [recovers && random.chance(0.4), random.chance(0.5)];
    trace.push(`Oxbow is restored: ${JSON.stringify({ recovers, isEarly, isStopped })}`);
    expected.push(/^(mirror-rows-kept|lock-lost|not-connected|list-unavailable|updates-rolled-back)|has taken over/);
    if (isStopped) await world.stop();
    device.goOffline();
    await stage.restore(backup, ...recovers ? ['--recover'] : []);
    await world.start();
    if (!isEarly) await statusHas('mirror-rows-kept', SPACES.length);
    differences.push(...await auditFaults(owners.mirrored, rows, rows, false));
    device.goOnline();
    if (recovers) return catchUp();
    rows = before;
    await both(owners, CLEARING);
    await owners.mirrored.query(CONFIRM, ['mirror-rows-kept']);
    await beat();
    await repair();
  }

  async function burstThatTheDatabaseLoses(): Promise<void> {
    const before = rows;
    await world.backUpDatabases();
    await burst();
    trace.push('the database is restored');
    expected.push(/^mirror-other-database/);
    await world.restoreDatabases();
    plain.written = copied = before;
    await plain.write(rows);
    await statusHas('mirror-other-database');
    await owners.mirrored.query(CONFIRM, ['mirror-other-database']);
    await catchUp();
  }

  /** The stray backend is the only one for a while, as during a deploy. */
  async function burstBesideSecondDatabase(): Promise<void> {
    const isCopy = random.chance(0.6);
    trace.push(`a backend starts on ${isCopy ? 'a copy' : 'a new database'}`);
    await world.copyDatabases([[isCopy ? 'mirrored' : 'template0', 'second']]);
    const second = await world.connect('second');
    await second.query(`${isCopy ? '' : schema + mirrorSql(OPTIONS) + GRANTS.mirror} update products set name = 'stray'`);
    await world.stop();
    const reports: OxbowError[] = [];
    const stopStray = await world.startBackend('second', reports);
    await settle(async () => [
      ...await devicesDiffer(),
      ...reports.some(({ code }) => code === 'mirror-other-database') ? [] : ['the stray backend says nothing'],
    ]);
    await world.start();
    await burst();
    await stopStray();
  }

  await burst();
  const releaseStep = random.int(1, BURSTS);
  for (let step = 1; step < BURSTS && !hasDiverged; step++) {
    for (const text of [BILLING, statementOnCopies(random), statementOnCopies(random)]) await both(teams, text);
    const table = random.pick(['products', 'prices', 'customers', 'orders', 'orders']);
    if (random.chance(0.3)) await both(owners, migrationOf(random, table, step));
    else if (random.chance(0.12)) await widenKey();
    await settle(devicesDiffer);
    if (step === releaseStep) await releases();
    await (random.chance(0.5) ? burst : random.pick([
      () => burstThatOxbowLoses(true), () => burstThatOxbowLoses(false),
      burstThatTheDatabaseLoses, burstBesideSecondDatabase,
    ]))();
  }
  await (releaseStep === BURSTS && !hasDiverged ? releases : catchUp)();

  const reported = new Set(world.reports.map(({ code, message }) => `${code}: ${message}`));
  differences.push(...[...reported].filter((line) => !expected.some((pattern) => pattern.test(line))));
  return differences.length === 0 ? [] : [...differences, `The steps were: ${trace.join('\n')}`];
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
