/**
 * Tests our IndexedDB store in real browsers. Every kind of store must follow the same rules
 * (`storageLaws`). They are checked here in each browser engine, or briefly in the first.
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { storageLaws, newerStoreLaw } from '../../../packages/sdk/src/drivers/laws/storage-laws.js';
import { isAtLength } from '../../chance.js';
import { BACKENDS, backendsIn } from './backends.js';
import { bundleForPage, chromiumFor, launchBrowser, launchProfile, servePage } from './browser.js';
import type { PageServer } from './browser.js';
import { STORING_ENGINES } from './engines/engines.js';
import type { Profile, Tab } from './engines/tab.js';
import type { StoragePage } from './storage-laws.page.js';

declare const storagePage: StoragePage;

const chromium = chromiumFor('the laws of storage in real IndexedDB');
let server: PageServer;

beforeAll(async () => {
  server = await servePage(await bundleForPage(new URL('storage-laws.page.ts', import.meta.url)));
});
afterAll(async () => {
  await server?.close();
});

for (const engine of isAtLength ? STORING_ENGINES : STORING_ENGINES.slice(0, 1)) describe.runIf(engine.isHere)(`IndexedDB of ${engine.name}`, () => {
  let folder: string;
  let profile: Profile;
  let tab: Tab;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'oxbow-laws-'));
    profile = await engine.launch(folder);
    tab = await profile.open(server.url);
  });
  afterAll(async () => {
    await profile?.close();
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  });

  for (const { name } of [...storageLaws, newerStoreLaw]) {
    test(`follows the rule: ${name}`, async () => {
      expect(await tab.evaluate((law) => storagePage.runLaw(law), name)).toBe('');
    });
  }

  test('was tested with every rule that the page has', async () => {
    const names = await tab.evaluate(() => storagePage.lawNames());
    expect(names).toEqual([...storageLaws, newerStoreLaw].map((law) => law.name));
  });

  test('is open in one tab at a time, and a waiting tab gets it when the first one is closed', async () => {
    const [first, second] = [await profile.open(server.url), await profile.open(server.url)];
    expect(await first.evaluate(() => storagePage.open('tabs', false))).toBe('opened');
    expect(await first.evaluate(() => storagePage.write('a', '1'))).toBe('written');
    expect(await second.evaluate(() => storagePage.open('tabs', false))).toBe('store-in-use');
    const waiting = second.evaluate(() => storagePage.open('tabs', true));
    await first.close();
    expect(await waiting).toBe('opened');
    expect(await second.evaluate(() => storagePage.read())).toEqual([['a', '1']]);
    await second.close();
  });
});

describe.runIf(chromium !== undefined)('the IndexedDB store in Chromium', () => {
  const program = chromium ?? '';
  let browser: Browser;
  let profile: BrowserContext;

  beforeAll(async () => {
    browser = await launchBrowser(program);
    profile = await browser.newContext();
  });
  afterAll(async () => {
    await browser?.close();
  });

  async function newTab(of: BrowserContext = profile): Promise<Page> {
    const tab = await of.newPage();
    await tab.goto(server.url);
    await tab.waitForFunction(() => typeof storagePage === 'object');
    return tab;
  }

  test('is open in one tab at a time, also without Web Locks', async () => {
    const old = await browser.newContext();
    await old.addInitScript(() => Reflect.deleteProperty(Navigator.prototype, 'locks'));
    const tabs = [await newTab(old), await newTab(old), await newTab(old)];
    const open = (waits: boolean) => (tab: Page) =>
      tab.evaluate((waitForLock) => storagePage.open('old', waitForLock), waits);
    const ends = await Promise.all(tabs.map(open(false)));
    expect([...ends].sort()).toEqual(['opened', 'store-in-use', 'store-in-use']);
    const others = tabs.filter((_, at) => ends[at] !== 'opened');
    const waiting = Promise.race(others.map(open(true)));
    await tabs[ends.indexOf('opened')]?.close();
    expect(await waiting).toBe('opened');
    await old.close();
  });

  test('keeps its records over a reload, and the old page does not block it', async () => {
    const tab = await newTab();
    await tab.evaluate(() => storagePage.open('reloaded', false));
    expect(await tab.evaluate(() => storagePage.write('a', '1'))).toBe('written');
    await tab.reload();
    await tab.waitForFunction(() => typeof storagePage === 'object');
    expect(await tab.evaluate(() => storagePage.open('reloaded', true))).toBe('opened');
    expect(await tab.evaluate(() => storagePage.read())).toEqual([['a', '1']]);
    await tab.close();
  });

  test('is reported as lost, not as empty, when the user clears the site’s data', async () => {
    const tab = await newTab();
    await tab.evaluate(() => storagePage.open('cleared', false));
    expect(await tab.evaluate(() => storagePage.write('a', '1'))).toBe('written');
    const devtools = await profile.newCDPSession(tab);
    await devtools.send('Storage.clearDataForOrigin', {
      origin: new URL(server.url).origin, storageTypes: 'indexeddb',
    });
    expect(await tab.evaluate(() => storagePage.write('b', '2'))).toBe('store-lost');
    await tab.close();
  });

  test.for(BACKENDS)('is kept in %s if the tests ask for that', async (backend) => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-profile-'));
    const stored = await launchProfile(program, folder, { backend });
    const tab = await newTab(stored);
    await tab.evaluate(() => storagePage.open('kept', false));
    expect(await tab.evaluate(() => storagePage.write('a', '1'))).toBe('written');
    await stored.close();
    expect(backendsIn(folder)).toEqual([backend]);
    rmSync(folder, { recursive: true });
  });

  test('returns an empty value when LevelDB has lost the file of a big value, and keeps the other values', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-profile-'));
    // Chromium compresses values. This one is still so large then that it gets a file of its own.
    const big = 'x'.repeat(4 << 20);
    const first = await launchProfile(program, folder, { backend: 'LevelDB' });
    const writer = await newTab(first);
    await writer.evaluate(() => storagePage.open('big', false));
    for (const [key, value] of [['a', 'small'], ['b', big], ['c', 'small']] as const) {
      expect(await writer.evaluate((args) => storagePage.write(...args), [key, value] as const)).toBe('written');
    }
    await first.close();
    const files = readdirSync(folder, { recursive: true, encoding: 'utf8', withFileTypes: true })
      .filter((file) => file.isFile() && file.parentPath.includes('.indexeddb.blob'));
    expect(files).toHaveLength(1);
    for (const file of files) rmSync(join(file.parentPath, file.name));
    const second = await launchProfile(program, folder, { backend: 'LevelDB' });
    const reader = await newTab(second);
    expect(await reader.evaluate(() => storagePage.open('big', false))).toBe('opened');
    const pairs = await reader.evaluate(() => storagePage.read());
    expect(pairs.map(([key, text]) => [key, text.length])).toEqual([['a', 5], ['b', 0], ['c', 5]]);
    await second.close();
    rmSync(folder, { recursive: true });
  });
});
