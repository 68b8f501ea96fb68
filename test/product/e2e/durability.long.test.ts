/**
 * A replica in a real Chromium whose storage fails. The disk is full, the browser or the user
 * deletes the data, a file is damaged, or the browser's process is killed.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, BrowserContext, CDPSession, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { createServer, silentLogger, type OxbowServer } from '../../../packages/server/src/index.js';
import { randomFor } from '../../chance.js';
import { bundleForPage, chromiumFor, launchBrowser, launchProfile, servePage } from './browser.js';
import type { PageServer } from './browser.js';
import type { DurabilityPage } from './durability.page.js';
import { notes } from './notes-app.js';

declare const durability: DurabilityPage;

const random = randomFor('durability');
const randomText = (length: number): string =>
  Array.from({ length }, () => random.int(0, 36).toString(36)).join('');

const chromium = chromiumFor('a replica whose browser storage fails');

describe.runIf(chromium !== undefined)('a replica in a browser', () => {
  let browser: Browser;
  let pages: PageServer;
  let folder: string;
  let profile: BrowserContext;
  let server: OxbowServer | undefined;

  beforeAll(async () => {
    pages = await servePage(await bundleForPage(new URL('durability.page.ts', import.meta.url)));
    browser = await launchBrowser(chromium ?? '');
  });
  afterAll(async () => {
    await browser?.close();
    await pages?.close();
  });
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'oxbow-durable-'));
    profile = await browser.newContext();
  });
  afterEach(async () => {
    await profile.close();
    await server?.close();
    server = undefined;
    rmSync(folder, { recursive: true, force: true });
  });

  async function newTab(of: BrowserContext = profile): Promise<Page> {
    const tab = await of.newPage();
    await arrive(tab);
    return tab;
  }

  async function arrive(tab: Page): Promise<void> {
    await tab.goto(pages.url);
    await tab.waitForFunction(() => typeof durability === 'object');
  }

  async function startServer(port = 0): Promise<string> {
    server = createServer({
      app: notes, data: join(folder, 'server'), auth: { devAuth: true }, logger: silentLogger, port,
    });
    const { url } = await server.listen();
    return url;
  }

  const origin = (): string => new URL(pages.url).origin;

  /**
   * Opens a tab whose storage has room for a few small updates, but not for a big one. The limit is
   * set before the first write, because Chromium remembers the free space for half a minute.
   */
  async function crampedTab(): Promise<{ tab: Page; devtools: CDPSession }> {
    const tab = await newTab();
    const devtools = await profile.newCDPSession(tab);
    await devtools.send('Storage.overrideQuotaForOrigin', { origin: origin(), quotaSize: 200_000 });
    return { tab, devtools };
  }

  async function expectAfterReload(tab: Page, counts: readonly string[]): Promise<void> {
    await arrive(tab);
    await tab.evaluate(() => durability.open('notes'));
    expect(await tab.evaluate(() => durability.counts())).toEqual(counts);
    expect(await tab.evaluate(() => durability.reports())).toEqual([]);
  }

  test('reports a full disk, loses nothing, and saves everything when there is room again', async () => {
    const { tab, devtools } = await crampedTab();
    await tab.evaluate(() => durability.open('notes'));
    await tab.evaluate(() => durability.write(['a'], 'saved'));
    // Use random text, because Chromium compresses what it stores.
    await tab.evaluate((text) => durability.write(['b'], 'local', text), randomText(400_000));
    await tab.waitForFunction(() => durability.storage().status === 'failing');
    expect(await tab.evaluate(() => durability.storage())).toMatchObject({ code: 'store-full' });
    expect(await tab.evaluate(() => durability.stalled())).toBe('store-full');
    expect(await tab.evaluate(() => durability.unsaved())).toBe(1);
    expect(await tab.evaluate(() => durability.counts())).toEqual(['a:1', 'b:1']);
    await devtools.send('Storage.overrideQuotaForOrigin', { origin: origin() });
    await tab.waitForFunction(() => durability.unsaved() === 0);
    expect(await tab.evaluate(() => durability.storage())).toMatchObject({ status: 'ok' });
    expect(await tab.evaluate(() => durability.reports())).toEqual(['store-full']);
    await expectAfterReload(tab, ['a:1', 'b:1']);
  });

  test('writes everything again when another page deletes its database', async () => {
    const tab = await newTab();
    await tab.evaluate(() => durability.open('notes'));
    await tab.evaluate(() => durability.write(['a', 'b'], 'saved'));
    const other = await newTab();
    await other.evaluate(() => new Promise<void>((resolve, reject) => {
      const deleting = indexedDB.deleteDatabase('oxbow/notes');
      deleting.onsuccess = () => resolve();
      deleting.onerror = () => reject(new Error('not deleted'));
    }));
    await tab.waitForFunction(() => durability.reports().length > 0);
    expect(await tab.evaluate(() => durability.reports())).toContain('store-lost');
    await tab.evaluate(() => durability.write(['c'], 'saved'));
    expect(await tab.evaluate(() => durability.storage())).toMatchObject({ kind: 'indexeddb', status: 'ok' });
    await expectAfterReload(tab, ['a:1', 'b:1', 'c:1']);
  });

  test('writes everything again after the site’s data was cleared, and commits it once', async () => {
    const url = await startServer();
    const tab = await newTab();
    await tab.evaluate((to) => durability.open('notes', { server: to }), url);
    await tab.evaluate(() => durability.write(['a'], 'committed'));
    await server?.close();
    await tab.evaluate(() => durability.write(['b'], 'saved'));
    const devtools = await profile.newCDPSession(tab);
    await devtools.send('Storage.clearDataForOrigin', { origin: origin(), storageTypes: 'all' });
    await tab.waitForFunction(() => durability.reports().includes('store-lost'));
    await tab.evaluate(() => durability.write(['c'], 'saved'));
    await arrive(tab);
    const again = await startServer(Number(new URL(url).port));
    await tab.evaluate((to) => durability.open('notes', { server: to }), again);
    await tab.waitForFunction(() => durability.counts('committed').length === 3);
    expect(await tab.evaluate(() => durability.counts('committed'))).toEqual(['a:1', 'b:1', 'c:1']);
    expect(await tab.evaluate(() => durability.storage())).toMatchObject({ status: 'ok' });
  });

  test('is open in one tab at a time, also after the site’s data was cleared', async () => {
    const tab = await newTab();
    await tab.evaluate(() => durability.open('notes'));
    const devtools = await profile.newCDPSession(tab);
    await devtools.send('Storage.clearDataForOrigin', { origin: origin(), storageTypes: 'all' });
    await tab.waitForFunction(() => durability.reports().includes('store-lost'));
    const other = await newTab();
    const opened = other.evaluate(() => durability.open('notes'));
    await expect.poll(() => other.evaluate(async () => (await navigator.locks.query()).pending?.length)).toBe(1);
    await tab.evaluate(() => durability.write(['a'], 'saved'));
    await tab.evaluate(() => durability.close());
    await opened;
    expect(await other.evaluate(() => durability.counts())).toEqual(['a:1']);
  });

  test('reports which spaces lost unsynced updates when its database was evicted', async () => {
    const tab = await newTab();
    await tab.evaluate(() => durability.open('notes'));
    await tab.evaluate(() => durability.write(['a'], 'saved'));
    await tab.evaluate(() => durability.close());
    await tab.evaluate(() => new Promise<void>((resolve) => {
      indexedDB.deleteDatabase('oxbow/notes').onsuccess = () => resolve();
    }));
    await arrive(tab);
    await tab.evaluate(() => durability.open('notes'));
    expect(await tab.evaluate(() => durability.reports())).toEqual(['store-evicted']);
    expect(await tab.evaluate(() => durability.storage())).toMatchObject({ evicted: { unsynced: ['team'] } });
  });

  test('has all saved updates after the process of its tab has crashed', async () => {
    const tab = await newTab();
    await tab.evaluate(() => durability.open('notes'));
    await tab.evaluate(() => durability.write(['a', 'b'], 'saved'));
    const devtools = await profile.newCDPSession(tab);
    const crashed = tab.waitForEvent('crash');
    void devtools.send('Page.crash').catch(() => undefined);
    await crashed;
    await expectAfterReload(await newTab(), ['a:1', 'b:1']);
  });

  test('exports its updates to a file that another browser imports, and each update is committed once', async () => {
    const old = await newTab();
    await old.evaluate(() => durability.open('notes'));
    await old.evaluate(() => durability.write(['a', 'b'], 'saved'));
    const file = await old.evaluate(() => durability.exportUnsynced());
    const url = await startServer();
    const other = await browser.newContext();
    const fresh = await newTab(other);
    await fresh.evaluate((to) => durability.open('notes', { server: to }), url);
    expect(await fresh.evaluate((text) => durability.importUnsynced(text), file)).toEqual({ team: 2 });
    await fresh.evaluate(() => durability.write(['a'], 'committed'));
    // The user goes on writing in the first browser, too. Its old updates must not be applied a
    // second time.
    await old.evaluate(() => durability.write(['c'], 'saved'));
    await arrive(old);
    await old.evaluate((to) => durability.open('notes', { server: to }), url);
    await old.waitForFunction(() => durability.counts('committed').length === 3);
    await fresh.waitForFunction(() => durability.counts('committed').length === 3);
    for (const tab of [old, fresh]) {
      expect(await tab.evaluate(() => durability.counts('committed'))).toEqual(['a:2', 'b:1', 'c:1']);
      expect(await tab.evaluate(() => durability.pending())).toBe(0);
      expect(await tab.evaluate(() => durability.reports())).toEqual([]);
    }
    await other.close();
  });

  test('asks the browser to keep the store, and shows the answer', async () => {
    const tab = await newTab();
    await tab.evaluate(() => durability.open('notes'));
    const answer = await tab.evaluate(() => durability.keep());
    expect(await tab.evaluate(() => durability.storage())).toMatchObject({ persisted: answer });
    expect(await tab.evaluate(() => durability.storage().quotaBytes)).toBeGreaterThan(0);
  });

  test('warns before the user leaves the page only while something is unsaved', async () => {
    const { tab, devtools } = await crampedTab();
    await tab.evaluate(() => durability.open('notes', { warn: true }));
    await tab.evaluate(() => durability.write(['a'], 'saved'));
    // Browsers show this warning only if the user has clicked or typed in the page.
    await tab.mouse.click(5, 5);
    await tab.evaluate((text) => durability.write(['b'], 'local', text), randomText(400_000));
    await tab.waitForFunction(() => durability.unsaved() > 0);
    const asked = tab.waitForEvent('dialog');
    void tab.reload().catch(() => undefined);
    const dialog = await asked;
    expect(dialog.type()).toBe('beforeunload');
    await dialog.dismiss();
    await devtools.send('Storage.overrideQuotaForOrigin', { origin: origin() });
    await tab.waitForFunction(() => durability.unsaved() === 0);
    let wasAsked = false;
    tab.on('dialog', (next) => {
      wasAsked = true;
      void next.accept();
    });
    await expectAfterReload(tab, ['a:1', 'b:1']);
    expect(wasAsked).toBe(false);
  });

  test('reports that LevelDB has lost the file of a big update, keeps the other updates, and never uses the lost update’s number again', async () => {
    const place = join(folder, 'profile');
    const first = await launchProfile(chromium ?? '', place, { backend: 'LevelDB' });
    const writer = await newTab(first);
    await writer.evaluate(() => durability.open('notes'));
    await writer.evaluate(() => durability.write(['a'], 'saved'));
    await writer.evaluate((text) => durability.write(['b'], 'saved', text), randomText(500_000));
    await writer.evaluate(() => durability.write(['c'], 'saved'));
    await first.close();
    const files = readdirSync(place, { recursive: true, encoding: 'utf8', withFileTypes: true })
      .filter((file) => file.isFile() && file.parentPath.includes('.indexeddb.blob'));
    expect(files).not.toHaveLength(0);
    for (const file of files) rmSync(join(file.parentPath, file.name));
    const url = await startServer();
    const second = await launchProfile(chromium ?? '', place, { backend: 'LevelDB' });
    const reader = await newTab(second);
    await reader.evaluate((to) => durability.open('notes', { server: to }), url);
    expect(await reader.evaluate(() => durability.reports())).toEqual(['store-damaged']);
    expect(await reader.evaluate(() => durability.damage())).toBe('store-damaged');
    await reader.evaluate(() => durability.write(['d'], 'committed'));
    expect(await reader.evaluate(() => durability.counts('committed'))).toEqual(['a:1', 'c:1', 'd:1']);
    await second.close();
  });

  describe('shared by several tabs', () => {
    /** Opens two tabs. The first one writes to the store for both. */
    async function twoTabs(server?: string): Promise<readonly [Page, Page]> {
      const one = await newTab();
      const two = await newTab();
      for (const tab of [one, two]) await openBeside(tab, server);
      return [one, two];
    }
    const openBeside = (tab: Page, server?: string): Promise<void> =>
      tab.evaluate((to) =>
        durability.open('notes', { tabs: true, ...(to !== undefined && { server: to }) }), server);
    const shows = (tab: Page, counts: string[], view: 'tentative' | 'committed' = 'tentative') =>
      expect.poll(() => tab.evaluate((of) => durability.counts(of), view))
        .toEqual(counts);

    test('reports a full disk in each tab, loses nothing, and saves everything when there is room again', async () => {
      const { tab: one, devtools } = await crampedTab();
      const two = await newTab();
      for (const tab of [one, two]) await openBeside(tab);
      await two.evaluate(() => durability.write(['a'], 'saved'));
      await two.evaluate((text) => durability.write(['b'], 'local', text), randomText(400_000));
      for (const tab of [one, two]) {
        await tab.waitForFunction(() => durability.storage().status === 'failing');
        expect(await tab.evaluate(() => durability.storage())).toMatchObject({ code: 'store-full' });
        await tab.waitForFunction(() => durability.stalled() === 'store-full');
        await shows(tab, ['a:1', 'b:1']);
      }
      await two.waitForFunction(() => durability.unsaved() === 1);
      await devtools.send('Storage.overrideQuotaForOrigin', { origin: origin() });
      for (const tab of [one, two]) {
        await tab.waitForFunction(() => durability.unsaved() === 0);
        await tab.waitForFunction(() => durability.storage().status === 'ok');
      }
      await one.close();
      await arrive(two);
      await openBeside(two);
      await shows(two, ['a:1', 'b:1']);
    });

    test('writes the updates of all tabs again when its database is deleted', async () => {
      const [one, two] = await twoTabs();
      await one.evaluate(() => durability.write(['a'], 'saved'));
      await two.evaluate(() => durability.write(['b'], 'saved'));
      const other = await newTab();
      await other.evaluate(() => new Promise<void>((resolve, reject) => {
        const deleting = indexedDB.deleteDatabase('oxbow/notes');
        deleting.onsuccess = () => resolve();
        deleting.onerror = () => reject(new Error('not deleted'));
      }));
      await one.waitForFunction(() => durability.reports().includes('store-lost'));
      await two.evaluate(() => durability.write(['c'], 'saved'));
      await one.evaluate(() => durability.write(['d'], 'saved'));
      for (const tab of [one, two]) await shows(tab, ['a:1', 'b:1', 'c:1', 'd:1']);
      for (const tab of [one, two]) await tab.close();
      await openBeside(other);
      await shows(other, ['a:1', 'b:1', 'c:1', 'd:1']);
    });

    test('writes everything again after the site’s data was cleared, and commits it once', async () => {
      const url = await startServer();
      const [one, two] = await twoTabs(url);
      await two.evaluate(() => durability.write(['a'], 'committed'));
      await server?.close();
      await one.evaluate(() => durability.write(['b'], 'saved'));
      await two.evaluate(() => durability.write(['c'], 'saved'));
      const devtools = await profile.newCDPSession(two);
      await devtools.send('Storage.clearDataForOrigin', { origin: origin(), storageTypes: 'all' });
      await one.waitForFunction(() => durability.reports().includes('store-lost'));
      await two.evaluate(() => durability.write(['d'], 'saved'));
      const again = await startServer(Number(new URL(url).port));
      for (const tab of [one, two]) await shows(tab, ['a:1', 'b:1', 'c:1', 'd:1'], 'committed');
      await one.close();
      await arrive(two);
      await openBeside(two, again);
      await shows(two, ['a:1', 'b:1', 'c:1', 'd:1'], 'committed');
      expect(await two.evaluate(() => durability.pending())).toBe(0);
    });
  });
});
