/** Tabs of a real browser and a program in the office pass files while the server is away. */
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { memory, nodePeers, openReplica, server } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { expect, it, onTestFinished } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { bytesFrom, randomFor } from '../../chance.js';
import { album as app } from '../../features/files/album-app.js';
import { allowConnections, bundleForPage, chromiumFor, launchConnectable } from './browser.js';
import { SceneServer } from './engines/scene-server.js';
import type { FilesPage } from './files.page.js';
import { freePort } from './processes.js';

const random = randomFor('files peers');

declare const album: FilesPage;

const chromium = chromiumFor('files between a browser and the office');
const PATIENCE = { timeout: 60_000 };
const SIZE = 1_200_000;

const digestOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest().join();

it.runIf(chromium !== undefined)('a second tab gives a photo to the office, and gets one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-files-peers-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const keys = join(folder, 'peers.json');
  addPeersKey(keys);
  const node = createServer({
    app, data: join(folder, 'data'), port: 0, auth: { devAuth: true },
    logger: { log: () => undefined }, peers: { file: keys },
  });
  onTestFinished(() => node.close());
  const { url } = await node.listen();
  const near = nodePeers(join(folder, 'keys'), { host: '127.0.0.1', port: await freePort() });
  const office = await openReplica({
    app, storage: memory(), sync: [server(url, { token: 'dev:office' }), near],
    onReport: () => undefined,
  });
  onTestFinished(() => office.close({ discard: true }));
  const team = await office.open('team');
  const photos = files(team);
  photos.keep((tx) => tx.page.all().map(({ photo }) => photo));
  await team.mutate.put({ id: 'first' }).until('decided');

  const script = await bundleForPage(new URL('files.page.ts', import.meta.url));
  const pages = await SceneServer.start(script);
  onTestFinished(() => pages.close());
  const browser = await launchConnectable(chromium ?? '');
  onTestFinished(() => browser.close());
  const context = await browser.newContext();
  await allowConnections(context);
  const newTab = async () => {
    const tab = await context.newPage();
    await tab.goto(pages.url);
    await tab.waitForFunction(() => 'album' in globalThis);
    await tab.evaluate((to) => album.open('ann', to, false, true), url);
    await tab.waitForFunction(() => album.must().replica.peers.isCertified, undefined, PATIENCE);
    return tab;
  };
  const [leaderTab, second] = [await newTab(), await newTab()];
  await leaderTab.evaluate(() => album.must().replica.peers.prepare());
  await expect.poll(() => office.peers.list.length, PATIENCE).toBe(1);
  await node.close();

  const { id, digest } = await second.evaluate((size) => album.add(size), SIZE);
  await second.evaluate((of) => album.name(of), id);
  await expect.poll(() => photos.state(id).hereBytes, PATIENCE).toBe(SIZE);
  expect(digestOf(new Uint8Array(await (await photos.blob(id)).arrayBuffer()))).toBe(digest);

  const bytes = bytesFrom(random, SIZE);
  const photo = await photos.add(bytes);
  team.mutate.put({ id: 'by the office', photo });
  expect(await second.evaluate((of) => album.digest(of), photo)).toBe(digestOf(bytes));
}, 180_000);
