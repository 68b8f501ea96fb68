/**
 * Several tabs of one browser profile share a replica, with the browser's real locks, channels,
 * IndexedDB and sockets. The most important tests run in each browser engine, the others only in
 * Chromium.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { createServer, type OxbowServer } from '../../../packages/server/src/index.js';
import { silentLogger } from '../../../packages/server/src/drivers/process/log.js';
import { bundleForPage } from './browser.js';
import { SCENE_MS, STORING_ENGINES } from './engines/engines.js';
import { SceneServer } from './engines/scene-server.js';
import type { Profile, Tab } from './engines/tab.js';
import { tabsApp } from './tabs-app.js';
import type { TabsPage } from './tabs.page.js';

declare const tabsPage: TabsPage;

const folder = mkdtempSync(join(tmpdir(), 'oxbow-tabs-'));
let pages: SceneServer;
let server: OxbowServer;
let url: string;
let stores = 0;

beforeAll(async () => {
  pages = await SceneServer.start(await bundleForPage(new URL('tabs.page.ts', import.meta.url)));
  server = createServer({ app: tabsApp, data: join(folder, 'data'), port: 0, auth: { devAuth: true }, logger: silentLogger });
  ({ url } = await server.listen());
});
afterAll(async () => {
  await pages?.close();
  await server?.close();
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
});

for (const engine of STORING_ENGINES) describe.runIf(engine.isHere)(`tabs of one profile in ${engine.name}`, { timeout: SCENE_MS }, () => {
  let profile: Profile;

  beforeEach(async () => {
    stores += 1;
    profile = await engine.launch(join(folder, `profile-${stores}`));
  });
  afterEach(async () => {
    await profile?.close();
  });

  async function openTab(): Promise<Tab> {
    const tab = await profile.open(pages.url);
    await tab.evaluate(([at, store]) => tabsPage.open(at, store), [url, `tabs-${stores}`] as const);
    return tab;
  }
  const add = (tab: Tab, id: string): Promise<string> => tab.evaluate((word) => tabsPage.add(word), id);
  const committed = (tab: Tab, id: string): Promise<void> =>
    tab.until((word) => tabsPage.stage(word) === 'committed', id);
  const shows = (tab: Tab, mine: readonly string[]): Promise<void> =>
    tab.until((words) => {
      const shown = tabsPage.words();
      return words.every((word) => shown.includes(`${word}*1`)) && tabsPage.pending().length === 0;
    }, mine);
  /** Checks that the tab shows each of these words, and that each was added exactly once. */
  async function mustBeOnce(tab: Tab, words: readonly string[]): Promise<void> {
    const shown = await tab.evaluate(() => tabsPage.words());
    expect(words.filter((word) => !shown.includes(`${word}*1`))).toEqual([]);
  }
  const name = (word: string): string => `${word}-${stores}`;

  test('each tab writes at once and shows what the others write, and a new tab shows all of it', async () => {
    const [one, two] = [await openTab(), await openTab()];
    expect(await add(one, name('a'))).toBe('local');
    expect(await add(two, name('b'))).toBe('local');
    await committed(one, name('a'));
    await committed(two, name('b'));
    const three = await openTab();
    for (const tab of [one, two, three]) await shows(tab, [name('a'), name('b')]);
    const locks = await three.evaluate(() => tabsPage.locks());
    expect(locks.filter((lock) => lock.endsWith(':lead'))).toHaveLength(1);
    expect(locks.filter((lock) => lock.includes(':seat:'))).toHaveLength(3);
  });

  test('if the tab that writes to the disk closes, and the next one crashes, the last tab goes on: nothing is lost or done twice', async () => {
    const [one, two, three] = [await openTab(), await openTab(), await openTab()];
    await add(one, name('a'));
    await add(two, name('b'));
    await add(three, name('c'));
    await one.evaluate(() => tabsPage.close());
    await one.close();
    await add(two, name('d'));
    await committed(two, name('d'));
    // The second tab now writes to the disk and talks to the server, because it has been open
    // longest.
    await add(three, name('e'));
    await two.crash();
    await add(three, name('f'));
    await committed(three, name('f'));
    await shows(three, ['a', 'b', 'c', 'd', 'e', 'f'].map(name));
    const four = await openTab();
    await shows(four, ['a', 'b', 'c', 'd', 'e', 'f'].map(name));
    await mustBeOnce(four, ['a', 'b', 'c', 'd', 'e', 'f'].map(name));
  });

  test('a tab that goes offline takes the others offline, and their updates are sent when one goes online', async () => {
    const [one, two] = [await openTab(), await openTab()];
    await two.evaluate(() => tabsPage.offline());
    await one.until(() => tabsPage.isOffline());
    await add(one, name('a'));
    await add(two, name('b'));
    await two.until((word) => tabsPage.stage(word) === 'saved', name('b'));
    await one.until(() => tabsPage.pending().length === 2);
    expect(await one.evaluate(() => tabsPage.pending())).toEqual(['saved', 'saved']);
    await one.evaluate(() => tabsPage.online());
    await committed(two, name('b'));
    for (const tab of [one, two]) await shows(tab, [name('a'), name('b')]);
  });

  test('after the site\'s data was cleared, open tabs and new ones share one replica', async () => {
    const [one, two] = [await openTab(), await openTab()];
    await pages.clearSiteData(one);
    // A tab that opened at once could take the number of one that has not noticed the loss yet.
    const numberLocks = async () => (await one.evaluate(() => tabsPage.locks())).filter((lock) => lock.includes(':seat:'));
    await expect.poll(numberLocks).toHaveLength(2);
    const three = await openTab();
    const tabs = [one, two, three];
    const words = ['a', 'b', 'c', 'd', 'e', 'f'].map(name);
    for (const [at, word] of words.entries()) {
      const tab = tabs[at % 3] ?? one;
      await add(tab, word);
      await committed(tab, word);
    }
    for (const tab of tabs) await shows(tab, words);
    const locks = await three.evaluate(() => tabsPage.locks());
    expect(locks.filter((lock) => lock.endsWith(':lead'))).toHaveLength(1);
    expect(locks.filter((lock) => lock.includes(':seat:'))).toHaveLength(3);
  });

  test('the first tab that signs out deletes what the profile has stored, for all tabs', async () => {
    const [one, two, three] = [await openTab(), await openTab(), await openTab()];
    await one.evaluate(() => tabsPage.offline());
    await two.until(() => tabsPage.isOffline());
    await add(two, name('a'));
    await two.until((word) => tabsPage.stage(word) === 'saved', name('a'));
    const ends: string[] = [];
    for (const tab of [one, three, two]) {
      ends.push(await tab.evaluate((store) => tabsPage.signOut(store), `tabs-${stores}`));
    }
    expect(ends).toEqual(['done', 'done', 'done']);
    const next = await openTab();
    expect(await next.evaluate(() => tabsPage.pending())).toEqual([]);
    expect(await next.evaluate(() => tabsPage.words())).not.toContain(`${name('a')}*1`);
  });

  // The tests below do not work in every engine yet:
  //
  // - WebKitGTK does not say whether it will keep a store.
  // - In Firefox, a page still handles events after `freeze()`. In WebKit, `freeze()` never
  //   returns.
  if (!engine.name.startsWith('Chromium')) return;

  test('any tab can export the unsynced updates of all tabs, and ask the browser to keep the store', async () => {
    const [one, two] = [await openTab(), await openTab()];
    await two.evaluate(() => tabsPage.offline());
    await one.until(() => tabsPage.isOffline());
    await add(two, name('a'));
    await one.evaluate((word) => tabsPage.addElsewhere('elsewhere', word), name('b'));
    const file = await two.evaluate(() => tabsPage.exported());
    expect([file.includes(name('a')), file.includes(name('b'))]).toEqual([true, true]);
    const kept = await two.evaluate(() => tabsPage.keep());
    expect(await two.evaluate(() => tabsPage.persisted())).toBe(kept);
  });

  test('if the tab that writes to the disk is frozen, another tab takes over, and the frozen tab loses nothing when it continues', async () => {
    const [one, two] = [await openTab(), await openTab()];
    await add(one, name('a'));
    await committed(one, name('a'));
    await shows(two, [name('a')]);
    await pages.freeze(one);
    expect(await add(two, name('b'))).toBe('local');
    await committed(two, name('b'));
    pages.thaw();
    await add(one, name('c'));
    await committed(one, name('c'));
    await add(two, name('d'));
    await committed(two, name('d'));
    for (const tab of [one, two]) await shows(tab, ['a', 'b', 'c', 'd'].map(name));
    await mustBeOnce(one, ['a', 'b', 'c', 'd'].map(name));
  });

  test('a tab that was frozen while the site\'s data was cleared goes on in memory, and no tab\'s work is lost', async () => {
    const one = await openTab();
    await add(one, name('a'));
    await committed(one, name('a'));
    const elsewhere = await profile.open(pages.url);
    await pages.freeze(one);
    await pages.clearSiteData(elsewhere);
    const two = await openTab();
    await add(two, name('b'));
    await committed(two, name('b'));
    pages.thaw();
    await one.until(() => tabsPage.storage() === 'memory');
    const words = ['a', 'b', 'c', 'd', 'e', 'f'].map(name);
    for (const [at, word] of words.slice(2).entries()) await add(at % 2 === 0 ? one : two, word);
    for (const tab of [one, two]) await shows(tab, words);
    await two.close();
    await shows(await openTab(), words);
  });
});
