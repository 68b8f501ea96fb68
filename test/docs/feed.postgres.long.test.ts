/** Runs the recipe of docs/feed.md as it is printed there, in processes of its own. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/model';
import { transformSync } from 'esbuild';
import { SignJWT } from 'jose';
import { expect, onTestFinished, test } from 'vitest';
import { PostgresServer } from '../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { randomFor } from '../chance.js';
import { Nodes } from '../cluster/nodes.js';
import { sql } from '../postgres/tables.js';

const root = fileURLToPath(new URL('../../', import.meta.url));
const FILE = /```ts\n\/\/ (\w+)\.ts\n([\s\S]*?)```/g;
const SECRET = 'a-secret-that-signs-the-tokens-of-this-test';
const PATIENT = { timeout: 40_000, interval: 100 };

interface Note {
  readonly id: string;
  readonly text: string;
}

/** What a client needs of the recipe's app. */
const app = defineApp({
  name: 'notes', version: 1, tables: { note: table<Note>()({ key: 'id' }) },
  mutations: {
    write: mutation({ args: unchecked<Note>(), apply: (tx, row) => tx.note.put(row) }),
    remove: mutation({ args: unchecked<{ id: string }>(), apply: (tx, { id }) => tx.note.delete(id) }),
  },
});

const tokenFor = (spaces: object): Promise<string> => new SignJWT({ spaces }).setProtectedHeader({ alg: 'HS256' })
  .setSubject('backend').setExpirationTime('1h').sign(Buffer.from(SECRET));

test('the table of the recipe is equal to the spaces after kills, a freeze, a deleted space and a restore', async () => {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const cwd = mkdtempSync(join(root, '.tmp', 'feed-'));
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
  writeFileSync(join(cwd, 'package.json'), '{"type":"module"}');
  for (const [, name, code = ''] of readFileSync(join(root, 'docs/feed.md'), 'utf8').matchAll(FILE)) {
    writeFileSync(join(cwd, `${name}.js`), transformSync(code, { loader: 'ts' }).code);
  }
  const secret = join(cwd, 'secret');
  writeFileSync(secret, SECRET, { mode: 0o600 });
  const database = await PostgresServer.start();
  onTestFinished(() => database.close());
  const nodes = await Nodes.start({
    folder: cwd, app: join(cwd, 'app.js'), count: 1, isAlone: true,
    auth: ['--jwt-secret-file', secret], flags: ['--admin-token-file', secret],
  });
  onTestFinished(() => nodes.stop());
  const oxbow = (...args: string[]) => promisify(execFile)(process.execPath, ['packages/server/bin/oxbow.js', ...args], { cwd: root });
  const door = ['--url', nodes.http(0, ''), '--admin-token-file', secret];

  const env = {
    DATABASE_URL: database.url, OXBOW_URL: nodes.url(0),
    OXBOW_TOKEN: await tokenFor({ 'team/*': 'r', 'feeds/search': 'all' }),
  };
  const startBackend = (): ChildProcess => {
    const child = spawn(process.execPath, ['search.js'], { cwd, env, stdio: 'ignore' });
    onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  };

  const token = await tokenFor({ '*': 'rw' });
  const connect = async () => {
    const replica = await openReplica({ app, storage: memory(), onReport: () => undefined, sync: [server(nodes.url(0), { token })] });
    onTestFinished(() => replica.close());
    return replica;
  };
  const ids = Array.from({ length: 5 }, () => randomUUID());
  const teams = Array.from({ length: 12 }, (_, team) => `team/${team}`);
  /** Changes each of the spaces. */
  const random = randomFor('notes');
  const write = async (spaces: readonly string[]): Promise<void> => {
    const writer = await connect();
    await Promise.all(spaces.map(async (name) => {
      const { mutate } = await writer.open(name);
      const anyId = (): string => random.pick(ids);
      mutate.remove({ id: anyId() });
      await mutate.write({ id: anyId(), text: `leaking pipes'); -- ${randomUUID()}` }).until('committed');
    }));
    await writer.close();
  };
  const inTable = async (): Promise<string[]> => (await sql<{ line: string }>(
    database.url, "select space || ' ' || id || ' ' || text as line from note")).map(({ line }) => line).sort();
  const mustBecomeEqual = async (): Promise<string[]> => {
    const reader = await connect();
    const { names } = await reader.spaces('team/*', { timeoutMs: PATIENT.timeout });
    const lines = await reader.read(names, (tx) =>
      names.flatMap((name) => tx.in(name).note.all().map(({ id, text }) => `${name} ${id} ${text}`)), { timeoutMs: PATIENT.timeout });
    await reader.close();
    await expect.poll(inTable, PATIENT).toEqual(lines.sort());
    return lines;
  };

  await write([...teams, 'home/ann']);
  const killed = startBackend();
  await mustBecomeEqual();
  const frozen = startBackend();
  await write(teams);
  killed.kill('SIGKILL');
  await write(teams);
  await mustBecomeEqual();

  startBackend();
  await write(teams);
  frozen.kill('SIGSTOP');
  await write(teams);
  await nodes.signal(0, 'SIGKILL');
  nodes.spawn(0);
  await write(teams);
  await mustBecomeEqual();
  frozen.kill('SIGCONT');

  await oxbow('space', 'delete', 'team/0', '--yes', ...door);
  const backedUp = await mustBecomeEqual();
  expect(backedUp.filter((line) => line.startsWith('team/0 '))).toEqual([]);
  const backup = join(cwd, 'notes.backup');
  await oxbow('backup', '--to', backup, ...door);
  await write([...teams.slice(1), 'team/lost']);
  await mustBecomeEqual();

  await nodes.signal(0, 'SIGKILL');
  rmSync(nodes.data(0), { recursive: true });
  await oxbow('restore', '--from', backup, '--data', nodes.data(0));
  nodes.spawn(0);
  expect(await mustBecomeEqual()).toEqual(backedUp);
  await write(teams.slice(1));
  const all = await mustBecomeEqual();
  const found = await sql(database.url, "select from note where to_tsvector('english', text) @@ websearch_to_tsquery('english', $1)", ['leak pipe']);
  expect(found).toHaveLength(all.length);
}, 180_000);
