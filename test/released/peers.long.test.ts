/** A peer of version 0.2 beside one of today. It knows neither snapshots nor the stage `shared`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as sdk from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { expect, onTestFinished, test } from 'vitest';
import { addPeersKey } from '../../packages/server/src/drivers/peers/peers-file.js';
import { Wires } from '../groups/wires.js';
import { app } from './app.js';
import { Author } from './author.js';
import { startNode } from './servers.js';

const WAIT = { timeout: 60_000, interval: 20 };
const today = { ...sdk, peers, app };

test('a peer of version 0.2 keeps its link through confirmations and a snapshot', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-peers-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'peers.json');
  addPeersKey(file);
  const node = await startNode(join(folder, 'node'), {}, { file });
  onTestFinished(() => node.close());
  const wires = new Wires();
  const reports: string[] = [];
  const open = async (build: typeof today, user: string) => {
    const keys = build.keysFile(join(folder, `${user}.keys`));
    const replica = await build.openReplica({
      app: build.app, storage: build.file(join(folder, user)), onReport: ({ code }) => reports.push(code),
      sync: [
        build.server(node.urls, { token: `dev:${user}` }),
        build.peers({ keys, connection: () => wires.connection(user) }),
      ],
    });
    onTestFinished(() => replica.close());
    const [team, author] = [await replica.open('team'), await Author.open(user, replica)];
    await expect.poll(() => replica.peers.isCertified, WAIT).toBe(true);
    const book = (hour: number) => author.book(team, { id: `${user}-${hour}`, hour });
    return { peers: replica.peers, book, count: () => team.query((tx) => tx.booking.all().length) };
  };
  // reason: the module has the SDK of that build, and the app.
  const released = await import(join(import.meta.dirname, '4166b556/client.mjs')) as typeof today;
  const [ann, bob] = [await open(today, 'ann'), await open(released, 'bob')];
  await ann.peers.connect(await bob.peers.answer(await ann.peers.invite()));
  await node.close();

  const receipt = ann.book(9);
  bob.book(10);
  await expect.poll(() => [ann.count(), bob.count()], WAIT).toEqual([2, 2]);
  const { devices, missing } = await ann.peers.snapshot({ timeoutMs: 30_000 });
  expect([devices, missing]).toMatchObject([[{ user: 'ann', onlyCount: 2 }], [{ user: 'bob', why: 'outdated' }]]);

  ann.book(11);
  bob.book(12);
  await expect.poll(() => [ann.count(), bob.count()], WAIT).toEqual([4, 4]);
  expect([receipt.stage, reports.filter((code) => code.includes('message'))]).toEqual(['saved', []]);
}, 240_000);
