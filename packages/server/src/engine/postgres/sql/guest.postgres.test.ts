/** A node beside other programs, operators' timeouts and a second primary, in a real PostgreSQL. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import type { SpaceId } from '@oxbow/sdk/internal';
import { chunkStoreLaws, folderOf, promised } from '../../../files/testing/chunk-store-laws.js';
import type { Look, Written } from '../database.js';
import { ask, commitOf, EMPTY, rowOf } from '../laws/trial.js';
import { PostgresServer, query } from '../testing/postgres-server.js';
import { joined, metaOf, open, overdueWrite, PASSWORD, refusal, SPACE, write } from '../testing/sql-nodes.js';
import { checkUp } from './checkup.js';
import { ChunkTable } from './chunk-table.js';
import { Connection } from './connection.js';
import { readDatabaseUrl } from './url.js';

let server: PostgresServer;
beforeAll(async () => { server = await PostgresServer.start({ password: PASSWORD }); });
afterAll(() => server.close());

let schemas = 0;
const fresh = (url = server.url): string => `${url}?schema=s${++schemas}`;

/** Runs `text` in a transaction, which keeps its locks until the test ends. Returns its process. */
async function holding(text: string): Promise<{ pid: number; end: () => Promise<unknown> }> {
  const connection = await Connection.open(readDatabaseUrl(server.url, {}));
  onTestFinished(() => connection.close());
  const [{ pid = 0 } = {}] = await connection.query<{ pid: number }>('select pg_backend_pid() as pid');
  await connection.query(`begin; ${text}`);
  return { pid, end: () => connection.query('commit') };
}

test('a batch names the space whose row is locked, and the one whose trigger waits', async () => {
  const node = await joined(fresh());
  const s = node.url.schema;
  const spaces = [SPACE, 'hooked', 'free'] as SpaceId[];
  await write(node, 0);
  await query(server.url, `
    create table ${s}_outbox (space text);
    create function ${s}_fill() returns trigger language plpgsql as 'begin insert into ${s}_outbox values (new.space); return null; end';
    create trigger fill after insert on ${s}.row for each row when (new.space = 'hooked') execute function ${s}_fill()`);
  const lock = await holding(`select from ${s}.row for update; lock table ${s}_outbox`);
  const rows = spaces.map((space) => rowOf(space, 'k', '["k",{"a":1}]'));
  const fencing = { term: 'term', batch: 1, loans: [], timeline: undefined, highestUs: 1 };
  expect(await ask<Written>((done) => node.write(fencing, { ...EMPTY, rows }, done)))
    .toEqual({ kind: 'locked', spaces: [SPACE, 'hooked'] });
  await lock.end();
  expect(await ask<readonly string[]>((done) => node.locked(rows, done))).toEqual([]);
  expect(await query(server.url, `select space from ${s}.row union all select space from ${s}_outbox`)).toEqual([{ space: SPACE }]);
});

test('statements that were given up do not pile up behind a locked table, and the doctor names its holder', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const node = await joined(fresh(), 300);
  const lock = await holding(`lock table ${node.url.schema}.row`);
  for (let attempt = 0; attempt < 4; attempt++) expect(await overdueWrite(server, node, 300)).toMatch(/^passing/);
  await expect.poll(async () => (await server.admin("select from pg_stat_activity where wait_event_type = 'Lock'")).length).toBe(1);
  expect(await checkUp(node.url, new AbortController().signal, true))
    .toMatchObject({ activity: { blockers: [{ pid: lock.pid, user: 'oxbow' }], standbys: 0, awaitsStandby: false } });
});

test("a batch and an erasure outlast the operator's statement_timeout", async () => {
  const node = await joined(`${fresh()}&options=-c%20statement_timeout%3D1000`);
  const s = node.url.schema;
  await query(server.url, `
    create function ${s}_slow() returns trigger language plpgsql as 'begin perform pg_sleep(1.1); return null; end';
    create trigger slow after insert or delete on ${s}.row for each row execute function ${s}_slow()`);
  expect(await write(node, 0)).toBe('written');
  const erasure = { space: SPACE, what: 'space', deleted: { csn: 2, at: 1 } } as const;
  expect(await write(node, 1, { commits: [commitOf(SPACE, 2, 2)], rows: [], erasure })).toBe('written');
});

test('a node neither reads from another primary than that of its term, nor writes to it', async () => {
  const url = fresh();
  await joined(url);
  const standby = await server.startStandby();
  await standby.catchUpWith(server);
  await standby.promote();
  let target = server.url;
  const proxy = createServer((near) => {
    const far = connect(Number(new URL(target).port), '127.0.0.1');
    near.on('error', () => far.destroy()).on('close', () => far.destroy());
    near.pipe(far.on('error', () => near.destroy())).pipe(near);
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void proxy.close());
  await once(proxy, 'listening');
  const port = String((proxy.address() as { port: number }).port);
  const node = await open(Object.assign(new URL(url), { port }).href);
  await metaOf(node);
  expect(await write(node, 0)).toBe('written');

  target = standby.url;
  const look = () => new Promise<Look>((resolve, reject) =>
    node.look((answer) => (answer.kind === 'done' ? resolve(answer.value) : reject(answer.error))));
  expect(await refusal(look())).toMatch(/^passing database-away: .*another primary/);
  expect(await write(node, 0)).toBe('fenced');
  await metaOf(node);
  expect((await look()).members).toMatchObject([{ term: 'term', batch: 0 }]);
});

test('a node waits if a proxy refuses the login with an internal error', async () => {
  const fields = Buffer.from("SERROR\0CXX000\0MCouldn't connect to compute node\0\0");
  const head = Buffer.from('E....');
  head.writeInt32BE(fields.length + 4, 1);
  const proxy = createServer((socket) => socket.once('data', () => socket.end(Buffer.concat([head, fields])))).listen(0, '127.0.0.1');
  onTestFinished(() => void proxy.close());
  await once(proxy, 'listening');
  const { port } = proxy.address() as { port: number };
  expect(await refusal(open(`postgres://oxbow@127.0.0.1:${port}/a?sslmode=disable`))).toMatch(/^passing database-away: .*compute node/);
});

describe('files in the database', () => {
  const table = async (bytesMax = Infinity): Promise<ChunkTable> => {
    const node = await open(fresh());
    return new ChunkTable(node.files, node.url.schema, bytesMax);
  };
  chunkStoreLaws(table);

  test('are refused beyond their size, until some are deleted', async () => {
    const store = promised(await table(3_000));
    await store.put(folderOf('a'), 0, new Uint8Array(2_000));
    await expect(store.put(folderOf('b'), 0, new Uint8Array(2_000))).rejects.toMatchObject({ code: 'files-disk-full' });
    await store.deleteFolder(folderOf('a'));
    await store.put(folderOf('b'), 0, new Uint8Array(2_000));
  });
});
