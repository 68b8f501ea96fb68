/** Moves data between LMDB and a real PostgreSQL. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test } from 'vitest';
import { memory, openReplica, type Replica } from '@oxbow/sdk';
import { server } from '@oxbow/sdk/node';
import { freePort } from '../../../../../../test/shared/bench/free-ports.js';
import { backupData, restoreData, withStoppedStore } from '../../../backup/backup-data.js';
import { backupBytes, saveBackup } from '../../../backup/backup-file.js';
import { pastWanted, type PastWanted } from '../../../backup/past-state.js';
import { detailsOf, readSpace, rowLines } from '../../../backup/space-figures.js';
import { backupCommand, restoreCommand } from '../../../cli/backup.js';
import { silentLogger } from '../../../drivers/process/log.js';
import { app, FIRST_MONEY } from '../../../drivers/testing/test-app.js';
import { createServer } from '../../../host/create-server.js';
import type { OxbowServer } from '../../../host/server-options.js';
import { apply, close, entry, gone, put, space, decoded, type DecodedSpace } from '../../../space/testing/store-calls.js';
import { openLmdbStore } from '../../../store/lmdb/state-file.js';
import { SqlDatabase } from '../sql/sql-database.js';
import { readDatabaseUrl, type DatabaseUrl } from '../sql/url.js';
import { query } from '../testing/postgres-server.js';
import { SharedPostgres } from '../testing/shared-postgres.js';
import { DatabaseData } from './database-data.js';
import { restoreDatabase } from './restore.js';

const TAKEN_AT = '2026-01-02T03:04:05.006Z';
const TOKEN = 'a-token-of-more-than-thirty-two-characters';
const WAIT = { timeout: 20_000, interval: 20 };
const RELEASED = join(import.meta.dirname, '../../../../../../test/product/released');

let postgres: SharedPostgres;
let folder = '';
let url: DatabaseUrl;
let count = 0;
let open: { close(): Promise<void> }[] = [];

beforeAll(async () => {
  postgres = await SharedPostgres.join();
});
afterAll(() => postgres.close());
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'oxbow-moving-'));
  url = readDatabaseUrl({ url: postgres.url, schema: `it's "${++count}"` });
});
afterEach(async () => {
  for (const one of open.toReversed()) await one.close();
  open = [];
  fs.rmSync(folder, { recursive: true, force: true });
});

const fresh = (name: string): string => join(folder, `${++count}-${name}`);
const sql = (text: string) => query(postgres.url, text.replaceAll('$s', `"${url.schema.replaceAll('"', '""')}"`));

async function backUpDatabase(past?: PastWanted): Promise<string> {
  const whole = await new DatabaseData(url).backup(past);
  return (await saveBackup(backupBytes(whole.snapshot, { takenAt: TAKEN_AT }), fresh('database.gz'), '')).path;
}

/** Restores a backup into LMDB, and reads these spaces there. */
async function spacesIn(file: string, names: readonly string[]): Promise<(DecodedSpace | undefined)[]> {
  const data = fresh('data');
  await restoreData(file, data);
  return withStoppedStore(data, ({ store }) => Promise.all(names.map((name) =>
    new Promise<DecodedSpace | undefined>((resolve, reject) => {
      store.load(space(name), (stored, error) => (error === undefined ? resolve(decoded(stored)) : reject(error)));
    }))));
}

async function start(place: { data: string } | 'database', port = 0, keptEntriesMax = 4): Promise<OxbowServer> {
  const started = createServer({
    app, port, logger: silentLogger, auth: { devAuth: true }, adminToken: TOKEN,
    limits: { historyMs: 3_600_000, keptEntriesMax },
    ...(place === 'database' ? { engine: { url: postgres.url, schema: url.schema } } : place),
  });
  open.push(started);
  await started.listen();
  return started;
}

async function replicaOf({ address }: OxbowServer): Promise<Replica<typeof app>> {
  const replica = await openReplica({
    app, storage: memory(), onReport: () => undefined,
    sync: [server(`ws://127.0.0.1:${address?.port ?? 0}/sync`, { token: 'dev:ann' })],
  });
  open.push({ close: () => replica.close({ discard: true }) });
  return replica;
}

const ask = ({ address }: OxbowServer, path: string, method = 'GET'): Promise<Response> =>
  fetch(`http://127.0.0.1:${address?.port ?? 0}${path}`, { method, headers: { authorization: `Bearer ${TOKEN}` } });

async function backUpServer(running: OxbowServer): Promise<string> {
  const response = await ask(running, '/cluster/backup');
  if (!response.ok || response.body === null) throw new Error(await response.text());
  return (await saveBackup(response.body, fresh('server.backup'), '')).path;
}

const ODD = ['a\u0000b', 'lone \ud800', '😀 ü', "'; drop table row; --", '\\u0000'];
const NAMES = ['Zebra', 'a"b\'c', 'a_b', 'deleted', 'large', 'many'];

/** A stopped server with what a database finds difficult. Returns its backup. */
async function oddBackup(): Promise<string> {
  const data = fresh('odd');
  const store = openLmdbStore({ path: join(data, 'state'), applyDelayMs: 0, keptEntriesMax: 3 });
  let slot = 0;
  const commit = (name: string, csn: number, effects: Parameters<typeof entry>[1]): Promise<void> =>
    apply(store, ++slot, [{ space: space(name), entries: [{ ...entry(csn, effects), timestampUs: 4e15 + slot }] }]);
  const keys = ['a', 'B', 'é', '😀', 'a\u0001\u0001', 'x'.repeat(1_024), 'x'.repeat(4_000), `${'x'.repeat(3_999)}y`];
  for (const name of ['a_b', 'deleted', 'Zebra', 'a"b\'c']) {
    for (const [at, text] of ODD.entries()) {
      const rows = keys.map((key) => put(key, { text, when: new Date(at) }, ['item', 'Item', 'item2'][at % 3]));
      await commit(name, at + 1, { effects: rows, replica: ['r1', 'R2', 'r-3'][at % 3] ?? '', user: text });
    }
    await commit(name, ODD.length + 1, { effects: [gone('a')], replica: 'r9' });
  }
  await apply(store, ++slot, [{ space: space('deleted'), entries: [], erasure: { space: space('deleted'), what: 'space', at: 9_000 } }]);
  await commit('many', 1, { effects: Array.from({ length: 2_500 }, (_, n) => put(`k${n}`, { n })) });
  for (let csn = 1; csn <= 5; csn++) await commit('large', csn, { effects: [put(`k${csn}`, { text: 'y'.repeat(400_000) })] });
  await close(store);
  return (await backupData(data, fresh('odd.backup'), TAKEN_AT)).path;
}

test('a backup goes from LMDB into the database and back, with equal rows, ledgers and commits', async () => {
  const file = await oddBackup();
  const { highestUs } = await restoreDatabase(file, url);
  expect(highestUs).toBeGreaterThan(4e15);
  expect(await sql('select min(us)::text as us from $s.partition')).toEqual([{ us: String(highestUs) }]);
  const before = await spacesIn(file, NAMES);
  expect(before).not.toContain(undefined);
  expect(await spacesIn(await backUpDatabase(), NAMES)).toEqual(before);

  const data = new DatabaseData(url);
  expect((await data.listSpaces()).map((figures) => figures.space)).toEqual(NAMES.filter((name) => name !== 'deleted'));
  expect(await data.readSpace(space('deleted'), 'rows')).toBeUndefined();
  expect(await data.readSpace(space('unknown'), 'details')).toBeUndefined();
  const [zebra] = before;
  if (zebra === undefined) throw new Error('no space');
  const textOf = async (part: 'rows' | 'details'): Promise<string> =>
    // reason: a database gives its lines as texts.
    [...await data.readSpace(space('Zebra'), part) as Iterable<string>].join('');
  expect(await textOf('rows')).toBe([...rowLines(zebra)].join(''));
  expect(JSON.parse(await textOf('details')))
    .toEqual({ ...detailsOf(space('Zebra'), zebra), keptBytes: expect.any(Number) as number });
});

test.each(['a0870e5/node.backup', '4166b556/node.backup', '4166b556/accounts.backup', 'c37881b0/accounts.backup'])(
  'the released backup %s goes into the database and back', async (name) => {
    const file = join(RELEASED, name);
    await restoreDatabase(file, url);
    const names = (await sql('select space from $s.space')).map((row) => String(row['space']));
    expect(names).not.toEqual([]);
    const [before, after] = [await spacesIn(file, names), await spacesIn(await backUpDatabase(), names)];
    expect(after).toEqual(before);
  });

test('nodes refuse what an interrupted restore leaves, and a second restore replaces it', async () => {
  const file = join(RELEASED, '4166b556/accounts.backup');
  const whole = fs.readFileSync(file);
  const slow = new PassThrough();
  slow.write(whole.subarray(0, -100));
  const first = restoreDatabase({ name: 'slow', bytes: slow }, url);
  const locks = "select 1 from pg_locks join pg_class c on c.oid = relation where relname = 'meta' and mode = 'ExclusiveLock'";
  await expect.poll(() => sql(locks), WAIT).toHaveLength(1);
  await expect(SqlDatabase.open(url)).rejects.toMatchObject({ code: 'database-schema-unfinished' });
  await expect(restoreDatabase(file, url)).rejects.toMatchObject({ code: 'data-in-use' });
  slow.end();
  await expect(first).rejects.toMatchObject({ code: 'bad-snapshot' });
  await expect(SqlDatabase.open(url)).rejects.toMatchObject({ code: 'database-schema-unfinished' });
  await expect(new DatabaseData(url).backup()).rejects.toMatchObject({ code: 'database-schema-unfinished' });
  expect(await sql('select * from $s.row')).toEqual([]);

  const { spaces, cluster } = await restoreDatabase(file, url);
  expect(await sql('select * from $s.space')).toHaveLength(spaces);
  expect(await sql('select history from $s.meta')).not.toEqual([{ history: cluster }]);
  await expect(restoreDatabase(file, url)).rejects.toMatchObject({ code: 'data-not-empty' });
});

test('a restore leaves the tables of others alone', async () => {
  await sql('create schema $s; create table $s.row as select 1 as mine');
  await expect(restoreDatabase(join(RELEASED, 'a0870e5/node.backup'), url))
    .rejects.toMatchObject({ code: 'database-schema-foreign' });
  expect(await sql('select * from $s.row')).toEqual([{ mine: 1 }]);
});

test('waiting updates are done exactly once after a move into the database, and after a move out of it', async () => {
  const data = fresh('first');
  let source = ['--data', data];
  const port = await freePort();
  // The log is trimmed, but keeps the device's last commit. Without that one, the server couldn't
  // tell the move from a restore that has lost rows, and would reject the edits.
  const keptEntriesMax = 8;
  let running = await start({ data }, port, keptEntriesMax);
  const replica = await replicaOf(running);
  const home = await replica.open('home');
  const long = '語'.repeat(390);
  await home.mutate.put({ id: long, text: 'first' }).until('decided');
  let given = 0;
  for (const place of ['database', { data: fresh('second') }] as const) {
    for (let round = 0; round < 6; round++, given++) await home.mutate.give({ to: 'other', amount: 1 }).until('decided');
    replica.goOffline();
    const waiting = [home.mutate.give({ to: 'other', amount: 10 }), home.mutate.put({ id: long, text: `${given}` })];
    // The server gets these updates before the move, from a file. Their author does not learn of
    // it.
    const imported = await (await replicaOf(running)).importUnsynced(await replica.exportUnsynced(), { signedOnly: false });
    for (const receipt of Object.values(imported).flat()) await receipt.until('decided');
    waiting.push(home.mutate.give({ to: 'other', amount: 20 }), home.mutate.put({ id: long, text: 'last' }));
    given += 30;
    await running.close();
    const file = fresh('move.backup.gz');
    await backupCommand().parseAsync(['--to', file, ...source], { from: 'user' });
    source = place === 'database' ? ['--engine', postgres.url, '--engine-schema', url.schema] : ['--data', place.data];
    await restoreCommand().parseAsync(['--from', file, ...source], { from: 'user' });
    running = await start(place, port, keptEntriesMax);
    replica.goOnline();
    for (const receipt of waiting) expect(await receipt.until('committed')).toEqual({ kind: 'applied' });
    expect(home.conflicts).toEqual([]);
    const [own, other] = await spacesIn(await backUpServer(running), ['home', 'other']);
    expect(own?.rows.filter(({ table }) => table === 'item').map(({ row }) => row['text']))
      .toEqual([`${FIRST_MONEY - given}`, 'last']);
    expect(other?.rows.find(({ key }) => key === 'money')?.row['text']).toBe(`${FIRST_MONEY + given}`);
  }
});

test('a backup shows one moment, although commits and an erasure go on while it is read', async () => {
  const running = await start('database');
  const names = ['a', 'b', 'c'];
  const replica = await replicaOf(running);
  const accounts = await Promise.all(names.map((name) => replica.open(name)));
  const round = (): Promise<unknown> => Promise.all(accounts.map((account, at) =>
    account.mutate.give({ to: names[(at + 1) % names.length] ?? '', amount: at + 1 }).until('decided')));
  await round();
  const quiet = await spacesIn(await backUpDatabase(), names);
  const whole = await new DatabaseData(url).backup();
  for (let rounds = 0; rounds < 4; rounds++) await round();
  expect((await ask(running, '/cluster/space/forget-history?name=a', 'POST')).status).toBe(200);
  const { path } = await saveBackup(backupBytes(whole.snapshot, { takenAt: TAKEN_AT }), fresh('x.backup'), '');
  expect(await spacesIn(path, names)).toEqual(quiet);
});

test('a backup of the past has what the database had then, and no erased data', async () => {
  const running = await start('database', 0, 100);
  const replica = await replicaOf(running);
  const [home, secret] = [await replica.open('home'), await replica.open('secret')];
  await secret.mutate.put({ id: 'a', text: 'erased' }).until('decided');
  await home.mutate.put({ id: 'a', text: 'then' }).until('decided');
  await home.mutate.give({ to: 'other', amount: 1 }).until('decided');
  const names = ['home', 'other', 'later'];
  const then = await spacesIn(await backUpDatabase(), names);
  const atUs = then[0]?.entries.at(-1)?.timestampUs ?? 0;
  await home.mutate.put({ id: 'a', text: 'now' }).until('decided');
  await home.mutate.give({ to: 'later', amount: 2 }).until('decided');
  await ask(running, '/cluster/space/delete?name=secret', 'POST');

  const file = await backUpDatabase(pastWanted(atUs, 0));
  expect(await spacesIn(file, names)).toEqual(then);
  const data = fresh('past');
  await restoreData(file, data);
  expect(await withStoppedStore(data, ({ store }) => readSpace(store, space('secret')))).toBeUndefined();
  await expect(backUpDatabase(pastWanted(atUs, 0, space('secret')))).rejects.toMatchObject({ code: 'history-missing' });
  await expect(backUpDatabase(pastWanted(atUs - 60e6, 0))).rejects.toMatchObject({ code: 'history-missing' });
  await expect(backUpDatabase(pastWanted(atUs + 600e6, 0))).rejects.toMatchObject({ code: 'bad-moment' });
});

test('a node reads only a few snapshots at once, and frees their connections', async () => {
  await restoreDatabase(join(RELEASED, 'a0870e5/node.backup'), url);
  const data = new DatabaseData(url);
  const [first] = await Promise.all([data.backup(), data.backup(), data.backup(), data.backup()]);
  await expect(data.listSpaces()).rejects.toMatchObject({ code: 'store-busy' });
  first.snapshot.close();
  expect(await data.listSpaces()).not.toEqual([]);
  data.close();
  await expect.poll(() => sql("select 1 from pg_stat_activity where datname = current_database() and state = 'idle in transaction'"), WAIT).toEqual([]);
});
