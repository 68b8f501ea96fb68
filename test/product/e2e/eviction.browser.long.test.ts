/**
 * When disk space runs out, Firefox deletes everything that a site has stored, in IndexedDB and in
 * `localStorage`. In this test, Firefox has little space, and another site fills it. The replica
 * must then report that updates are lost.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findBrowsers } from '../../../scripts/browsers.mjs';
import { bundleForPage } from './browser.js';
import type { DurabilityPage } from './durability.page.js';
import { launchFirefox } from './engines/firefox.js';
import { SceneServer } from './engines/scene-server.js';
import { poll, type Profile } from './engines/tab.js';

declare const durability: DurabilityPage;

/**
 * The space for all sites together, in KiB. Firefox lets a single site use 10 MiB, so a second site
 * takes it from the first.
 */
const ROOM_KIB = 10 * 1024;

const { Firefox: program } = findBrowsers();

describe.runIf(program !== undefined)('a store that Firefox has evicted', () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-evicted-'));
  let pages: SceneServer;
  let profile: Profile;

  beforeAll(async () => {
    pages = await SceneServer.start(await bundleForPage(new URL('durability.page.ts', import.meta.url)));
    profile = await launchFirefox(program ?? '', folder, {
      'dom.quotaManager.temporaryStorage.fixedLimit': ROOM_KIB,
    });
  });
  afterAll(async () => {
    await profile?.close();
    await pages?.close();
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  });

  /** Another site writes as much as Firefox allows, until Firefox has deleted our database. */
  async function evict(): Promise<void> {
    const greedy = await profile.open(pages.url.replace('127.0.0.1', 'localhost'));
    await poll(async () => {
      await greedy.evaluate(async () => {
        const database = await new Promise<IDBDatabase>((resolve) => {
          const opening = indexedDB.open('greedy', 1);
          opening.onupgradeneeded = () => opening.result.createObjectStore('bytes', { autoIncrement: true });
          opening.onsuccess = () => resolve(opening.result);
        });
        let isFull = false;
        while (!isFull) {
          const bytes = new Uint8Array(1 << 18);
          for (let at = 0; at < bytes.length; at += 1 << 16) crypto.getRandomValues(bytes.subarray(at, at + (1 << 16)));
          isFull = await new Promise<boolean>((resolve) => {
            const writing = database.transaction('bytes', 'readwrite');
            writing.objectStore('bytes').add(bytes);
            writing.oncomplete = () => resolve(false);
            writing.onabort = () => resolve(true);
          });
        }
        database.close();
      });
      const visit = await profile.open(pages.url);
      const left = await visit.evaluate(async () => (await indexedDB.databases()).length + localStorage.length);
      await visit.close();
      return left === 0;
    }, () => 'Firefox has evicted nothing.');
    await greedy.close();
  }

  test('the replica reports which spaces have lost unsynced updates', async () => {
    const tab = await profile.open(pages.url);
    await tab.evaluate(() => durability.open('notes'));
    await tab.evaluate(() => durability.write(['a'], 'saved'));
    await tab.close();
    await evict();
    const next = await profile.open(pages.url);
    await next.evaluate(() => durability.open('notes'));
    expect(await next.evaluate(() => durability.reports())).toEqual(['store-evicted']);
    expect(await next.evaluate(() => durability.storage())).toMatchObject({ evicted: { unsynced: ['team'] } });
  });
});
