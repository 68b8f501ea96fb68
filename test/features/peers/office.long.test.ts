/**
 * A program in the office stays at a fixed address. While a real server is away, others connect
 * with it by themselves, also after they were started again.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { file, nodePeers, openReplica, server, type Storage } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { expect, it, onTestFinished } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { notes } from '../../product/e2e/notes-app.js';
import { freePort } from '../../product/e2e/processes.js';

/** An attempt to connect may take 15 seconds, and on a busy machine the first one may fail. */
const PATIENCE = { timeout: 60_000 };

it('programs find each other again through the office, although the server is away', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-office-'));
  const keys = join(folder, 'peers.json');
  addPeersKey(keys);
  const node = createServer({
    app: notes, data: join(folder, 'data'), port: 0, auth: { devAuth: true },
    logger: { log: () => undefined }, peers: { file: keys },
  });
  const { url } = await node.listen();
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const port = await freePort();

  const reports: unknown[] = [];
  const open = async (user: string, storage: Storage = file(join(folder, user))) => {
    const isOffice = user === 'office';
    const replica = await openReplica({
      app: notes, storage, user,
      onReport: ({ code, cause }) => { if (isOffice && code === 'peer-failed') reports.push(cause); },
      sync: [
        server(url, { token: `dev:${user}` }),
        nodePeers(join(folder, `${user}-keys`), { host: '127.0.0.1', ...(isOffice && { port }) }),
      ],
    });
    onTestFinished(() => replica.close({ discard: true }));
    return { replica, team: await replica.open('team') };
  };

  let office = await open('office');
  let ann = await open('ann');
  const bob = await open('bob');
  await ann.team.mutate.write({ id: 'a', text: 'by Ann' }).until('decided');
  for (const { team } of [office, bob]) {
    await expect.poll(() => team.query((tx) => tx.note.get('a')), PATIENCE).toBeDefined();
  }

  await node.close();
  await ann.replica.close({ discard: true });
  ann = await open('ann');
  await Promise.all([ann, bob].map(({ replica }) => replica.peers.prepare()));
  bob.team.mutate.write({ id: 'b', text: 'by Bob' });
  await expect.poll(() => ann.team.query((tx) => tx.note.get('b')), PATIENCE).toBeDefined();

  // The office brings both together again after it was away, too.
  await office.replica.close({ discard: true });
  await expect.poll(() => ann.replica.peers.list.some(({ user }) => user === 'office'), PATIENCE).toBe(false);
  // Its disk is slow, so that the others call before the replica has opened.
  const disk = file(join(folder, 'office'));
  office = await open('office', { open: (done) => { setTimeout(() => disk.open(done), 6_000); } });
  await expect.poll(() => office.replica.peers.list.map(({ user }) => user).sort(), PATIENCE)
    .toEqual(['ann', 'bob']);
  expect(office.team.query((tx) => tx.note.get('b'))).toEqual({ id: 'b', text: 'by Bob' });
  expect(reports).toEqual([]);
});
