/** Uploads in a cluster that comes back from a stop without one of its nodes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { defineApp, memory, mutation, openReplica, server, table, unchecked } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';
import { privatePorts } from '../../../packages/server/src/cli/processes/private-ports.js';

interface Note {
  readonly id: string;
  readonly file?: string;
}

const app = defineApp({
  name: 'notes', version: 1, files: {},
  tables: { note: table<Note>()({ key: 'id' }) },
  mutations: { put: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }) },
});

test('the first upload of a cluster is stored while one of three nodes has not come back', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-node-down-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const ports = await privatePorts(3);
  const nodes = Object.fromEntries(['a', 'b', 'c'].map((name, at) => [name, { peer: `127.0.0.1:${ports[at]}` }]));

  async function start(names: readonly string[]) {
    const running = names.map((node) => createServer({
      app, data: join(folder, node), port: 0, auth: { devAuth: true }, logger: { log: () => undefined },
      cluster: { node, nodes, secret: 'the secret of a cluster in this test' },
    }));
    const stopNodes = async (): Promise<void> => void await Promise.all(running.map((node) => node.close()));
    onTestFinished(stopNodes);
    const urls = (await Promise.all(running.map((node) => node.listen()))).map(({ url }) => url);
    const replica = await openReplica({
      app, user: 'ann', storage: memory(), sync: [server(urls, { token: 'dev:ann' })], onReport: () => undefined,
    });
    onTestFinished(() => replica.close({ discard: true }));
    return { replica, stopNodes, team: await replica.open('team') };
  }

  const before = await start(['a', 'b', 'c']);
  await before.team.mutate.put({ id: 'first' }).until('decided');
  await before.replica.close({ discard: true });
  await before.stopNodes();

  const { team } = await start(['a', 'b']);
  const attachments = files(team);
  const file = await attachments.add(Uint8Array.of(1, 2, 3));
  await team.mutate.put({ id: 'photo', file }).until('decided');
  await expect.poll(() => attachments.state(file).server, { timeout: 40_000 }).toBe('stored');
}, 90_000);
