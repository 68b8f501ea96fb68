/** Nodes on a database without S3, and the commands that take `--engine`. */
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { bundledApp } from '../cluster/bundled-app.js';
import { Nodes } from '../cluster/nodes.js';
import { app } from '../../features/spaces/cards-app.js';

const oxbow = async (...args: string[]) =>
  (await promisify(execFile)(process.execPath, ['packages/server/bin/oxbow.js', ...args])).stdout;

async function open(url: string) {
  const replica = await openReplica({ app, storage: memory(), sync: [server(url, { token: 'dev:ann' })] });
  onTestFinished(() => replica.close({ discard: true }));
  return replica.open('team');
}

test('files in the database are served by each node, move to a folder by a backup, and are erased', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const database = await SharedPostgres.join();
  onTestFinished(() => database.close());
  const path = (name: string) => join(folder, name);
  writeFileSync(path('token'), 't'.repeat(32));
  const admin = ['--admin-token-file', path('token')];
  const module = await bundledApp(folder, 'cards-server');
  const start = async (engine: string, count: number, ...flags: string[]) => {
    const nodes = await Nodes.start({ folder, app: module, engine, count, flags: [...admin, ...flags] });
    onTestFinished(() => nodes.stop());
    return nodes;
  };
  const chunksIn = async (url: string) => (await query(url, 'select 1 from oxbow.chunk')).length;
  const nodes = await start(database.url, 2);
  const [space, bytes] = [await open(nodes.url(0)), randomBytes(2_500_000)];
  const id = await files(space).add(bytes);
  await space.mutate.put({ id: 'photo', title: id }).until('decided');
  await files(space).stored(id);
  const isServedBy = async (url: string) =>
    bytes.equals(Buffer.from(await (await files(await open(url)).blob(id, { timeoutMs: 60_000 })).arrayBuffer()));
  expect(await isServedBy(nodes.url(1))).toBe(true);

  const engine = ['--engine', database.url];
  expect(await oxbow('space', 'list', ...engine)).toContain('team');
  expect(await oxbow('space', 'export', 'team', ...engine)).toContain(id);
  await oxbow('backup', ...engine, '--to', path('all.backup'), '--files', path('saved'));
  const restore = async (...more: string[]) => {
    const url = await database.createDatabase();
    await oxbow('restore', '--from', path('all.backup'), '--files', path('saved'), '--engine', url, ...more);
    return url;
  };
  const [same, other] = [await restore(), await restore('--files-store', path('own'))];
  expect(await isServedBy((await start(same, 1)).url(0))).toBe(true);
  expect(await isServedBy((await start(other, 1, '--files', path('own'))).url(0))).toBe(true);
  expect([await chunksIn(database.url), await chunksIn(same), await chunksIn(other)]).toEqual([4, 4, 0]);

  await oxbow('space', 'delete', 'team', '--yes', ...engine, ...admin);
  expect(await chunksIn(database.url)).toBe(0);
});
