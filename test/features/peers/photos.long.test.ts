/** Files over real WebRTC links, while a real server is away. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import {
  file, keysFile, memory, nodePeers, openReplica, server, tabs,
  type OpenOptions, type Storage,
} from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { createServer } from '@oxbow/server';
import { expect, it, onTestFinished } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { NodeWebRtc } from '../../../packages/sdk/src/features/peers/drivers/node-webrtc.js';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { bytesFrom, randomFor } from '../../chance.js';
import { freePort } from '../../product/e2e/processes.js';
import { album as app, type Album } from '../files/album-app.js';

const random = randomFor('photos');

/** An attempt to connect may take 15 seconds, and on a busy machine the first one may fail. */
const PATIENCE = { timeout: 60_000 };
const host = '127.0.0.1';

it('a photo reaches a second tab through the office, and the server although its author never returns', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-photos-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const keys = join(folder, 'peers.json');
  addPeersKey(keys);
  const serverPort = await freePort();
  const newServer = () => createServer({
    app, data: join(folder, 'data'), port: serverPort, auth: { devAuth: true },
    logger: { log: () => undefined }, peers: { file: keys },
  });
  let node = newServer();
  onTestFinished(() => node.close());
  const { url } = await node.listen();

  const reports: string[] = [];
  const start = async (user: string, storage: Storage, ...more: NonNullable<OpenOptions<Album>['sync']>) => {
    const replica = await openReplica({
      app, storage, user, sync: [server(url, { token: `dev:${user}` }), ...more],
      onReport: ({ code }) => { if (code.startsWith('file') || code === 'invariant') reports.push(code); },
    });
    onTestFinished(() => replica.close({ discard: true }));
    return replica;
  };
  const open = async (...args: Parameters<typeof start>) => {
    const replica = await start(...args);
    const team = await replica.open('team');
    return { replica, team, photos: files(team) };
  };
  const port = await freePort();
  const officeParts = () =>
    ['office', file(join(folder, 'office')), nodePeers(join(folder, 'office-keys'), { host, port })] as const;
  const office = await open(...officeParts());
  office.photos.keep((tx) => tx.page.all().map(({ photo }) => photo));
  await expect.poll(() => office.replica.peers.isCertified, PATIENCE).toBe(true);
  const ann = await open('ann', memory(), nodePeers(join(folder, 'ann-keys'), { host }));
  const [storage, browser, webRtc] = [memory(), new MemoryTabs(), await NodeWebRtc.load({ host, iceServers: [] })];
  const tab = () => open(
    'bob', storage, tabs({ driver: browser.tab((task) => void setTimeout(task)) }),
    peers({ connection: () => webRtc.connection(), keys: keysFile(join(folder, 'bob.json')) }),
  );
  const [leaderTab, second] = [await tab(), await tab()];
  await ann.team.mutate.put({ id: 'first' }).until('decided');
  for (const { team, replica } of [office, leaderTab]) {
    await expect.poll(() => team.query((tx) => tx.page.has('first')) && replica.peers.isCertified, PATIENCE).toBe(true);
  }

  await node.close();
  await Promise.all([ann, leaderTab].map(({ replica }) => replica.peers.prepare()));
  const [bytes, small] = [bytesFrom(random, 2_500_000), bytesFrom(random, 1_000)];
  const [photo, kept] = [await ann.photos.add(bytes), await ann.photos.add(small)];
  ann.team.mutate.put({ id: 'photo', photo });
  ann.team.mutate.put({ id: 'kept', photo: kept });
  const hereAt = ({ photos }: typeof office): number => photos.state(photo).hereBytes + photos.state(kept).hereBytes;
  await expect.poll(() => hereAt(office), PATIENCE).toBe(2_501_000);
  await ann.replica.close({ discard: true });

  await expect.poll(() => second.team.query((tx) => tx.page.has('kept')), PATIENCE).toBe(true);
  const blob = await second.photos.blob(photo, { timeoutMs: PATIENCE.timeout });
  expect(bytes.equals(new Uint8Array(await blob.arrayBuffer()))).toBe(true);
  second.photos.keep((tx) => [tx.page.get('kept')?.photo]);
  await expect.poll(() => [hereAt(leaderTab), hereAt(second)], PATIENCE).toEqual([2_501_000, 2_501_000]);
  for (const { replica } of [second, leaderTab, office]) await replica.close({ discard: true });

  // The office starts again, and its program does not even open the space.
  node = newServer();
  await node.listen();
  await start(...officeParts());
  const cal = await open('cal', memory());
  await expect.poll(() => [photo, kept].map((id) => cal.photos.state(id).server), PATIENCE).toEqual(['stored', 'stored']);
  expect(bytes.equals(new Uint8Array(await (await cal.photos.blob(photo)).arrayBuffer()))).toBe(true);
  expect(reports).toEqual([]);
}, 180_000);
