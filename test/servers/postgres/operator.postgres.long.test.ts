/**
 * Follows docs/operate/postgres.md with the real command, on one server with two processes. The SQL
 * of the page runs as it is printed there.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { RawClient } from '../../../packages/server/src/drivers/testing/raw-client.js';
import { TestAuthority } from '../../../packages/server/src/drivers/testing/test-certificates.js';
import { freePort, PostgresServer, query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';

const ROOT = join(import.meta.dirname, '../../..');
const PASSWORD = 'the-password-of-this-database';
const APP = `import * as z from 'zod';
  import { defineApp, mutation, table } from '@oxbow/sdk/internal';
  const Booking = z.object({ id: z.string(), room: z.string() });
  export default defineApp({
    name: 'calendar', version: 1, tables: { booking: table({ schema: Booking, key: 'id' }) },
    mutations: { book: mutation({ args: Booking, apply: (tx, booking) => tx.booking.put(booking) }) },
  });`;
const SQL = ['docs/operate/postgres.md', 'docs/reference/postgres.md']
  .flatMap((page) => [...readFileSync(join(ROOT, page), 'utf8').matchAll(/```sql\n(.*?)```/gs)]);
const printed = (start: string): string => SQL.find(([, sql]) => sql?.startsWith(start))?.[1] ?? `missing ${start}`;

const folder = mkdtempSync(join(tmpdir(), 'oxbow-operator-'));
const file = (name: string): string => join(folder, name);
let postgres: PostgresServer;
let server: ChildProcess;
let port = 0;
let engine: string[] = [];
let node: string[] = [];

const start = (args: readonly string[], stdio: 'pipe' | 'ignore'): ChildProcess => spawn(
  process.execPath, [join(ROOT, 'packages/server/bin/oxbow.js'), ...args], { cwd: file('empty'), stdio });

async function oxbow(...args: string[]): Promise<{ code: number | null; out: string; err: string }> {
  const child = start(args, 'pipe');
  const [out = '', err = ''] = await Promise.all([
    ...[child.stdout, child.stderr].map((stream) => stream === null ? '' : text(stream)), once(child, 'close').then(() => ''),
  ]);
  expect(out + err).not.toContain(PASSWORD);
  return { code: child.exitCode, out, err };
}

/** Returns the history in which the booking was made. */
async function book(space: string, id: string): Promise<string> {
  const ann = await RawClient.connect({ url: `ws://127.0.0.1:${port}/sync`, replica: `ann-${id}`, token: 'dev:ann', app: 'calendar' });
  try {
    const { summary } = await ann.open(space);
    await ann.commit(space, 'book', { id, room: 'blue' });
    return summary.history;
  } finally {
    ann.close();
  }
}

const status = async (): Promise<string> => (await oxbow('cluster', 'status', ...node)).out;
const SHARED = /^a +(self|up) +writes +512 .*\na-2 +(self|up) +writes +512 /m;

beforeAll(async () => {
  [postgres, port] = await Promise.all([PostgresServer.start({ password: PASSWORD }), freePort()]);
  const authority = new TestAuthority();
  const files = { password: `${PASSWORD}\n`, token: 't'.repeat(32), ca: authority.ca, ...authority.issue('a', ['a', 'a-2']) };
  for (const [name, contents] of Object.entries(files)) writeFileSync(file(name), contents);
  mkdirSync(file('empty'));
  await build({
    stdin: { contents: APP, resolveDir: ROOT }, outfile: file('app.mjs'),
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  engine = ['--engine', postgres.url.replace(`:${PASSWORD}`, ''), '--engine-password-file', file('password')];
  node = ['--url', `http://127.0.0.1:${port}`, '--admin-token-file', file('token')];
  server = start([
    'serve', '--app', file('app.mjs'), '--dev-auth', '--port', String(port), '--admin-token-file', file('token'),
    ...engine, '--processes', '2', '--node', 'a',
    '--cluster-tls-ca', file('ca'), '--cluster-tls-cert', file('cert'), '--cluster-tls-key', file('key'),
  ], 'ignore');
});
afterAll(async () => {
  if (server.kill()) await once(server, 'exit');
  await postgres.close();
  rmSync(folder, { recursive: true, force: true });
});

test('the processes of a server are nodes that share the partitions, and link with certificates', async () => {
  await expect.poll(status, { timeout: 60_000, interval: 500 }).toMatch(SHARED);
  expect(await oxbow('cluster', 'doctor', ...node)).toMatchObject({ code: 0, out: expect.stringContaining('2 nodes run') as string });
});

test('the printed views, the grants, the query and the outbox of the docs work', async () => {
  const { out } = await oxbow('engine', 'views', '--app', file('app.mjs'));
  await postgres.admin('create role analyst');
  for (const sql of [out, printed('grant usage')]) await query(postgres.url, sql);
  // The administrator owns the outbox, and the role of the nodes has no right on it.
  await postgres.admin(printed('create table public.outbox'), postgres.url);
  await book('team', '1');
  expect(await oxbow('engine', 'views', '--app', file('app.mjs'), ...engine, '--apply', '--drop-first')).toMatchObject({ code: 0 });
  expect(await postgres.admin(`set role analyst; ${printed('select space')}`, postgres.url))
    .toEqual([{ space: 'team', room: 'blue', count: '1' }]);
  expect(await postgres.admin('select space, value from outbox', postgres.url)).toEqual([{ space: 'team', value: '["1",{"id":"1","room":"blue"}]' }]);
});

test('deleting a space empties its view, and says what Oxbow cannot scrub', async () => {
  await book('private', '2');
  expect(await oxbow('space', 'delete', 'private', '--yes', ...node))
    .toMatchObject({ code: 0, err: expect.stringContaining('cannot scrub its files, its write-ahead log, its standbys') as string });
  expect(await query(postgres.url, `select id from calendar.booking where space = 'private'`)).toEqual([]);
});

test('running nodes follow a new history, which needs --yes and an existing schema', async () => {
  const before = await book('team', '3');
  expect(await oxbow('engine', 'new-history', ...engine)).toMatchObject({ code: 1 });
  expect((await oxbow('engine', 'new-history', ...engine, '--yes', '--engine-schema', 'typo')).err).toContain('database-schema-missing');
  const [, history = 'none'] = /is now (\w+)/.exec((await oxbow('engine', 'new-history', ...engine, '--yes')).out) ?? [];
  await expect.poll(status, { interval: 500 }).toMatch(new RegExp(`History ${history}[^]*${SHARED.source}`, 'm'));
  expect(await book('team', '4')).not.toBe(before);
});

test('the check passes on PostgreSQL, and leaves no schema behind', async () => {
  const { code, out } = await oxbow('engine', 'check', postgres.url);
  expect([code, out]).toEqual([0, expect.stringMatching(/All \d\d checks hold/)]);
  expect(await query(postgres.url, `select 1 from pg_namespace where nspname like 'oxbow\\_check%'`)).toEqual([]);
});

test('a stopped server has left the database, and has written no file', async () => {
  server.kill();
  expect(await once(server, 'exit')).toEqual([0, null]);
  expect(await query(postgres.url, 'select id from oxbow.fence')).toEqual([]);
  expect(readdirSync(file('empty'))).toEqual([]);
});
