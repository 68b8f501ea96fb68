/** Peers of the last release beside those of today. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as sdk from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { expect, onTestFinished, test } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { Wires } from '../../features/groups/wires.js';
import { app } from './app.js';
import { Author } from './author.js';
import { releasedProgram, releasedSdk } from './builds.js';
import { startNode } from './servers.js';

const WAIT = { timeout: 60_000, interval: 20 };
const today = { ...sdk, peers, app };

test('a peer of the last release exchanges and confirms updates, and takes part in a snapshot', async () => {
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
  const released = await releasedSdk<typeof today>();
  const [ann, bob] = [await open(today, 'ann'), await open(released, 'bob')];
  await ann.peers.connect(await bob.peers.answer(await ann.peers.invite()));
  await node.close();

  const receipt = ann.book(9);
  const bobsReceipt = bob.book(10);
  await expect.poll(() => [ann.count(), bob.count()], WAIT).toEqual([2, 2]);
  await Promise.all([receipt.until('shared'), bobsReceipt.until('shared')]);
  for (const device of [ann, bob]) {
    const { devices, missing } = await device.peers.snapshot({ timeoutMs: 30_000 });
    expect(devices.map(({ user }) => user).sort()).toEqual(['ann', 'bob']);
    expect(missing).toEqual([]);
  }

  ann.book(11);
  bob.book(12);
  await expect.poll(() => [ann.count(), bob.count()], WAIT).toEqual([4, 4]);
  expect(reports.filter((code) => code.includes('message'))).toEqual([]);
}, 240_000);

test('a signed update with `context.seen` passes through a peer and a server of the last release', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-peers-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const keysFile = join(folder, 'peers.json');
  addPeersKey(keysFile);
  const nodes = await Nodes.start({
    folder, ...releasedProgram(folder, 'app'),
    count: 1, isAlone: true, flags: ['--peers', keysFile],
  });
  onTestFinished(() => nodes.stop());
  const wires = new Wires();
  const sendersOfSeen = new Set<string>();
  wires.tap = (from, _to, text) => {
    if (text.includes('\\"seen\\":[{')) sendersOfSeen.add(from);
    return text;
  };
  const open = async (build: typeof today, user: string) => {
    const keys = build.keysFile(join(folder, `${user}.keys`));
    const replica = await build.openReplica({
      app: build.app, storage: build.file(join(folder, user)),
      sync: [
        build.server(nodes.urls, { token: `dev:${user}` }),
        build.peers({ keys, connection: () => wires.connection(user) }),
      ],
    });
    onTestFinished(() => replica.close());
    const team = await replica.open('team');
    const author = await Author.open(user, replica);
    await expect.poll(() => replica.peers.isCertified, WAIT).toBe(true);
    return {
      replica,
      book: (hour: number) => author.book(team, { id: user, hour }),
      ids: (view: 'tentative' | 'committed') => team.query((tx) => tx.booking.all().map(({ id }) => id), { view }),
    };
  };
  type Device = Awaited<ReturnType<typeof open>>;
  const connect = async ({ replica: a }: Device, { replica: b }: Device) =>
    a.peers.connect(await b.peers.answer(await a.peers.invite()));
  const ann = await open(today, 'ann');
  const bob = await open(today, 'bob');
  const reader = await open(today, 'reader');
  const carrier = await open(await releasedSdk(), 'carrier');
  await nodes.signal(0, 'SIGTERM');
  await connect(ann, bob);
  ann.book(9);
  await expect.poll(() => bob.ids('tentative'), WAIT).toEqual(['ann']);
  bob.book(10);
  await expect.poll(() => ann.ids('tentative'), WAIT).toEqual(['ann', 'bob']);
  await connect(bob, carrier);
  await expect.poll(() => carrier.ids('tentative'), WAIT).toEqual(['ann', 'bob']);
  await Promise.all([ann, bob].map(({ replica }) => replica.close({ discard: true })));

  await connect(carrier, reader);
  await expect.poll(() => reader.ids('tentative'), WAIT).toEqual(['ann', 'bob']);
  expect(sendersOfSeen).toContain('carrier');

  await reader.replica.close({ discard: true });
  nodes.spawn(0);
  await expect.poll(() => carrier.ids('committed'), WAIT).toEqual(['ann', 'bob']);
}, 240_000);
