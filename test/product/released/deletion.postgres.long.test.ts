/** Version 0.10 doesn't know format 9 of the log, in which today's server deletes a space. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { Nodes, type NodesOptions } from '../../servers/cluster/nodes.js';
import { board } from './board-app.js';
import { oxbow } from './servers.js';

const BUILD = join(import.meta.dirname, '54f7f68c');
const RELEASED = { command: join(BUILD, 'server.mjs') };

/** Writes a card, and returns the IDs of all cards in the space. */
async function addCard(nodes: Nodes, id: string): Promise<string[]> {
  const replica = await openReplica({ app: board, storage: memory(), sync: [server(nodes.urls, { token: 'dev:ann' })] });
  try {
    await replica.open('news');
    const outbox = await replica.open('outbox');
    await replica.sync();
    await outbox.mutate.send({ id, title: id, list: 'news' }).until('committed');
    return await (await replica.open('news')).read((tx) => tx.card.all().map((card) => card.id));
  } finally {
    await replica.close();
  }
}

/** Today's server deletes a space and takes a backup. It is still running afterwards. */
async function afterDeletion(options: Partial<NodesOptions>) {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-deletion-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const app = join(folder, 'app.mjs');
  writeFileSync(app, `export { board as default } from '${pathToFileURL(join(BUILD, 'client.mjs')).href}';\n`);
  const adminToken = ['--admin-token-file', join(folder, 'admin-token')] as const;
  writeFileSync(adminToken[1], randomUUID());
  const nodes = await Nodes.start({ folder, app, count: 1, isAlone: true, flags: adminToken, ...options });
  onTestFinished(() => nodes.stop());
  const door = ['--url', nodes.url(0), ...adminToken];
  const backup = join(folder, 'after.backup');
  await addCard(nodes, 'deleted');
  await oxbow('space', 'delete', 'news', '--yes', ...door);
  await addCard(nodes, 'kept');
  await oxbow('backup', '--to', backup, ...door);
  return { nodes, backup, released: { ...RELEASED, app } };
}

test('version 0.10 restores a backup from after a deletion', async () => {
  const { nodes, backup, released } = await afterDeletion({});
  await nodes.signal(0, 'SIGTERM');

  rmSync(nodes.data(0), { recursive: true });
  await promisify(execFile)(process.execPath, [released.command, 'restore', '--from', backup, '--data', nodes.data(0)]);
  nodes.spawn(0, released);
  await nodes.ready();

  expect(await addCard(nodes, 'new')).toEqual(['kept', 'new']);
}, 120_000);

test('version 0.10 goes on in a database in which a space was deleted', async () => {
  const postgres = await SharedPostgres.join();
  onTestFinished(() => postgres.close());
  const { nodes, released } = await afterDeletion({ engine: postgres.url });

  await nodes.signal(0, 'SIGTERM');
  nodes.spawn(0, released);
  await nodes.ready();

  expect(await addCard(nodes, 'new')).toEqual(['kept', 'new']);
}, 120_000);
