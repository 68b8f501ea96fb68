/** Files in the IndexedDB of each browser engine, with tabs and a real server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findBrowsers } from '../../../scripts/browsers.mjs';
import { bytesFrom, randomFor } from '../../chance.js';
import { album as app } from '../../features/files/album-app.js';
import { bundleForPage } from './browser.js';
import { SCENE_MS, STORING_ENGINES } from './engines/engines.js';
import { launchFirefox } from './engines/firefox.js';
import { SceneServer } from './engines/scene-server.js';
import type { Profile, Tab } from './engines/tab.js';
import type { FilesPage } from './files.page.js';

const random = randomFor('files');

declare const album: FilesPage;

const MIB = 2 ** 20;
/** The room of all sites in Firefox. One site may use all of it. */
const FIREFOX_KIB = 10 * 1024;

const folder = mkdtempSync(join(tmpdir(), 'oxbow-files-'));
const node = createServer({
  app, data: join(folder, 'server'), port: 0, auth: { devAuth: true }, logger: { log: () => undefined },
});
const videoBytes = bytesFrom(random, 16 * MIB + 1);
let [url, video] = ['', ''];
let pages: SceneServer;

beforeAll(async () => {
  pages = await SceneServer.start(await bundleForPage(new URL('files.page.ts', import.meta.url)));
  ({ url } = await node.listen());
  const replica = await openReplica({ app, storage: memory(), sync: [server(url, { token: 'dev:eve' })] });
  const videos = files(await replica.open('team'));
  await videos.stored(video = await videos.add(videoBytes));
  await replica.close({ discard: true });
});
afterAll(async () => {
  await node.close();
  await pages?.close();
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
});

for (const engine of STORING_ENGINES) describe.runIf(engine.isHere)(`files in ${engine.name}`, () => {
  let profile: Profile;
  let tab: Tab;

  beforeAll(async () => {
    const place = mkdtempSync(join(folder, 'profile-'));
    profile = await (engine.name === 'Firefox'
      ? launchFirefox(findBrowsers().Firefox ?? '', place, { 'dom.quotaManager.temporaryStorage.fixedLimit': FIREFOX_KIB })
      : engine.launch(place));
    tab = await profile.open(pages.url);
  }, SCENE_MS);
  afterAll(() => profile?.close());

  async function open(user: string, offline: boolean, where = tab): Promise<void> {
    await where.reload();
    await where.evaluate((args) => album.open(...args), [user, url, offline] as const);
    await where.until(() => album.must().replica.health.files);
  }

  test('a file that a second tab has added offline is sent after a reload, and another user has it offline', async () => {
    const second = await profile.open(pages.url);
    await open('ann', true);
    await open('ann', true, second);
    const { id, digest } = await second.evaluate((size) => album.add(size), 2 * MIB + 1);
    await tab.until(() => album.must().replica.health.files?.unsynced === 1 && album.wouldWarn());
    expect(await tab.evaluate((of) => album.digest(of), id)).toBe(digest);
    await second.close();
    await open('ann', false);
    await tab.evaluate((of) => album.must().photos.stored(of), id);
    await tab.until(() => !album.wouldWarn());
    expect(await tab.evaluate(() => album.signOut('ann'))).toEqual([]);

    await open('bob', false);
    expect(await tab.evaluate((of) => album.digest(of), id)).toBe(digest);
    await open('bob', true);
    expect(await tab.evaluate((of) => album.digest(of), id)).toBe(digest);
    expect(await tab.evaluate(() => album.reports)).toEqual([]);
    await tab.evaluate(() => album.signOut('bob'));
  }, SCENE_MS);

  test('a large file has an address of the server, and an SVG has one that is no image', async () => {
    await open('cat', false);
    const seen = await tab.evaluate(async (id) => {
      const { photos } = album.must();
      const { url: address } = await photos.url(id, { type: 'video/mp4', timeoutMs: 30_000 });
      const part = await fetch(address, { headers: { range: 'bytes=1048575-1048577' } });
      const svg = await photos.add(new Blob(['<svg xmlns="http://www.w3.org/2000/svg"/>']));
      const local = await fetch((await photos.url(svg, { type: 'image/svg+xml' })).url);
      return {
        bytes: [...new Uint8Array(await part.arrayBuffer())], hereBytes: photos.state(id).hereBytes,
        types: [part, local].map(({ headers }) => headers.get('content-type')),
      };
    }, video);
    expect(seen).toEqual({
      bytes: [...videoBytes.subarray(MIB - 1, MIB + 2)], hereBytes: 0,
      types: ['video/mp4', 'application/octet-stream'],
    });
    await tab.evaluate(() => album.signOut('cat'));
  }, SCENE_MS);

  // Firefox does not cache a page that has a Web Lock.
  if (engine.name !== 'Firefox') test('a page that comes back from the back/forward cache still has its files, and sends new ones', async () => {
    await open('gus', false);
    const before = await tab.evaluate(() => album.add(10));
    await tab.evaluate((id) => album.must().photos.stored(id), before.id);
    await tab.until(() => !album.wouldWarn());
    await tab.leave(() => { location.href = '/elsewhere'; });
    await tab.leave(() => history.back());
    await tab.until((id) => album.must().photos.state(id).hereBytes === 10, before.id);
    const { id } = await tab.evaluate(() => album.add(10));
    await tab.evaluate((of) => album.must().photos.stored(of), id);
    await tab.evaluate(() => album.signOut('gus'));
  }, SCENE_MS);

  test('the loss of an unsent file with the databases is reported, and files can be added again', async () => {
    await open('dan', true);
    await tab.evaluate(() => album.add(10));
    await tab.until(() => localStorage.getItem('oxbow/dan')?.includes('files'));
    await tab.evaluate(() => {
      for (const name of ['oxbow/dan files', 'oxbow/dan']) indexedDB.deleteDatabase(name);
    });
    await tab.until(() => ['store-evicted', 'file-damaged'].every((code) => album.reports.includes(code)));
    expect(await tab.evaluate(() => album.must().replica.health.storage.evicted)).toEqual({ unsynced: ['team'] });
    const { id, digest } = await tab.evaluate(() => album.add(10));
    expect(await tab.evaluate((of) => album.digest(of), id)).toBe(digest);
    expect(await tab.evaluate(() => album.must().replica.health.files)).toMatchObject({ unsynced: 1, hereBytes: 10 });
    await tab.evaluate(() => album.signOut('dan'));
  }, SCENE_MS);

  if (engine.name === 'Firefox') test('a file beyond the quota gives store-full, and leaves the room for others', async () => {
    await open('fay', true);
    const code = await tab.evaluate((size) => album.add(size).catch((error: { code: string }) => error.code), 12 * MIB);
    expect(code).toBe('store-full');
    const { id, digest } = await tab.evaluate((size) => album.add(size), 2 * MIB);
    expect(await tab.evaluate((of) => album.digest(of), id)).toBe(digest);
  }, SCENE_MS);
});
