/**
 * An app is upgraded to version 2 in a real Chromium. Version 2 must open everything that version 1
 * has stored in IndexedDB, including updates that were never sent. Clients and servers of both
 * versions must work together.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { createServer, silentLogger, type OxbowServer } from '../../../packages/server/src/index.js';
import { bundleForPage, chromiumFor, launchBrowser, servePage } from './browser.js';
import type { PageServer } from './browser.js';
import { apps, type Version } from './upgrade-app.js';
import type { Opening, UpgradesPage } from './upgrades.page.js';

declare const upgrades: UpgradesPage;

const chromium = chromiumFor('an app that was upgraded to version 2');

describe.runIf(chromium !== undefined)('an app that was upgraded to version 2', () => {
  let browser: Browser;
  let pages: PageServer;
  let folder: string;
  let profile: BrowserContext;
  let server: OxbowServer | undefined;
  let url: string;

  beforeAll(async () => {
    pages = await servePage(await bundleForPage(new URL('upgrades.page.ts', import.meta.url)));
    browser = await launchBrowser(chromium ?? '');
  });
  afterAll(async () => {
    await browser?.close();
    await pages?.close();
  });
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'oxbow-upgrades-'));
    profile = await browser.newContext();
    url = '';
  });
  afterEach(async () => {
    await profile.close();
    await server?.close();
    server = undefined;
    rmSync(folder, { recursive: true, force: true });
  });

  /**
   * Starts a server with this version of the app. It replaces the last server, and has the same
   * data and address.
   */
  async function serve(version: Version, keptEntriesMax = 4_096): Promise<void> {
    await server?.close();
    server = createServer({
      app: apps[version], data: join(folder, 'server'), auth: { devAuth: true },
      logger: silentLogger, port: url === '' ? 0 : Number(new URL(url).port),
      limits: { keptEntriesMax },
    });
    ({ url } = await server.listen());
  }
  async function stop(): Promise<void> {
    await server?.close();
    server = undefined;
  }
  async function blankTab(of: BrowserContext = profile): Promise<Page> {
    const tab = await of.newPage();
    await tab.goto(pages.url);
    await tab.waitForFunction(() => typeof upgrades === 'object');
    return tab;
  }
  async function openTab(version: Version, more: Partial<Opening> = {}, of = profile): Promise<Page> {
    const tab = await blankTab(of);
    const opening = { version, server: url, ...more };
    await tab.evaluate((how) => upgrades.open(how), opening);
    return tab;
  }
  /** Closes the page and opens it again with that version. */
  async function reopened(tab: Page, version: Version): Promise<Page> {
    await tab.close();
    return openTab(version);
  }
  const mutate = (tab: Page, name: string, args: object, stage: 'saved' | 'committed' = 'saved') =>
    tab.evaluate(([what, how, until]) => upgrades.mutate(what, how, until), [name, args, stage] as const);
  const rows = (tab: Page, view: 'tentative' | 'committed' = 'tentative') =>
    tab.evaluate((of) => upgrades.rows(of), view);
  const pending = (tab: Page) => tab.evaluate(() => upgrades.pending());
  /** For tabs that were open while the server was stopped. After five seconds they report that. */
  const reportsBesidesOutage = async (tab: Page): Promise<string[]> =>
    (await tab.evaluate(() => upgrades.reports())).filter((code) => code !== 'not-connected');
  const quiet = (tab: Page) => tab.waitForFunction(() => upgrades.pending().length === 0);
  const shows = (tab: Page, expected: readonly string[]) =>
    tab.waitForFunction((all) => JSON.stringify(upgrades.rows('committed')) === all, JSON.stringify(expected));

  /**
   * Prepares what version 1 leaves behind: the server has two tasks, and this browser has three
   * updates that it has not sent.
   */
  async function leftByVersion1(): Promise<Page> {
    await serve(1);
    const tab = await openTab(1);
    await mutate(tab, 'add', { id: 'a', title: 'one' }, 'committed');
    await mutate(tab, 'add', { id: 'b', title: 'two' }, 'committed');
    await stop();
    await mutate(tab, 'finish', { id: 'a', done: true });
    await mutate(tab, 'rename', { id: 'b', title: 'second' });
    await mutate(tab, 'add', { id: 'c', title: 'three' });
    return tab;
  }
  const MIGRATED = [
    'a: one, done, migrated 1, edited 0',
    'b: second, open, migrated 1, edited 1',
    'c: three, open, migrated 1, edited 0',
  ];

  test('shows the rows and pending updates of version 1 in their new form, and commits each update once', async () => {
    let tab = await reopened(await leftByVersion1(), 2);
    expect(await rows(tab)).toEqual(MIGRATED);
    expect(await rows(tab, 'committed')).toEqual([
      'a: one, open, migrated 1, edited 0', 'b: two, open, migrated 1, edited 0',
    ]);
    expect(await tab.evaluate(() => upgrades.inState('done'))).toEqual(['a']);
    expect(await pending(tab)).toEqual(['finish', 'rename', 'add']);
    await mutate(tab, 'finish', { id: 'c', state: 'done' });
    await mutate(tab, 'remove', { id: 'b' });
    tab = await reopened(tab, 2);
    const all = [MIGRATED[0] ?? '', 'c: three, done, migrated 1, edited 0'];
    expect(await rows(tab)).toEqual(all);
    await serve(2);
    await quiet(tab);
    await shows(tab, all);
    expect(await rows(tab)).toEqual(all);
    expect(await tab.evaluate(() => upgrades.conflicts())).toEqual([]);
    expect(await reportsBesidesOutage(tab)).toEqual([]);
    const other = await browser.newContext();
    await shows(await openTab(2, { user: 'bob' }, other), all);
    await other.close();
  });

  test('has a server that accepts updates from clients of version 1', async () => {
    let tab = await leftByVersion1();
    await serve(2);
    await quiet(tab);
    await shows(tab, MIGRATED);
    await expect.poll(() => reportsBesidesOutage(tab)).toEqual(['app-outdated']);
    // This page runs version 1 and sends `done`. The server converts that to `state`, which version
    // 2 stores.
    expect(await mutate(tab, 'finish', { id: 'b', done: true }, 'committed')).toBe('applied');
    tab = await reopened(tab, 2);
    await shows(tab, [MIGRATED[0], 'b: second, done, migrated 1, edited 1', MIGRATED[2]].map(String));
    expect(await tab.evaluate(() => upgrades.conflicts())).toEqual([]);
  });

  test('has clients that wait while the server still runs version 1, and lose nothing', async () => {
    let tab = await reopened(await leftByVersion1(), 2);
    await serve(1);
    await mutate(tab, 'finish', { id: 'b', state: 'done' });
    await tab.waitForFunction(() => upgrades.refusals().includes('app-newer'));
    await tab.waitForFunction(() => upgrades.stalled() === 'app-newer');
    tab = await reopened(tab, 2);
    expect(await pending(tab)).toEqual(['finish', 'rename', 'add', 'finish']);
    // Open the page with version 1 again. It cannot run the newest update, which must wait. The
    // updates before it are still shown.
    tab = await reopened(tab, 1);
    await tab.waitForFunction(() => upgrades.stalled() === 'update-newer');
    expect(await pending(tab)).toContain('finish');
    await serve(2);
    await quiet(tab);
    tab = await reopened(tab, 2);
    await shows(tab, [MIGRATED[0], 'b: second, done, migrated 1, edited 1', MIGRATED[2]].map(String));
    expect(await tab.evaluate(() => upgrades.conflicts())).toEqual([]);
  });

  test('accepts a client that was offline for longer than the server keeps its log', async () => {
    const tab = await leftByVersion1();
    await tab.close();
    await serve(1, 4);
    const other = await browser.newContext();
    let busy = await openTab(1, { user: 'bob' }, other);
    for (let i = 10; i < 30; i++) {
      await mutate(busy, 'add', { id: `m${i}`, title: 'meanwhile' }, 'committed');
    }
    await mutate(busy, 'rename', { id: 'a', title: 'first' }, 'committed');
    await busy.close();
    await serve(2, 4);
    busy = await openTab(2, { user: 'bob' }, other);
    await mutate(busy, 'remove', { id: 'm10' }, 'committed');
    const back = await openTab(2);
    await quiet(back);
    const months = Array.from({ length: 19 }, (_, i) => `m${i + 11}: meanwhile, open, migrated 1, edited 0`);
    const all = ['a: first, done, migrated 1, edited 1', ...MIGRATED.slice(1), ...months];
    await shows(back, all);
    await shows(busy, all);
    expect(await back.evaluate(() => upgrades.conflicts())).toEqual([]);
    expect(await back.evaluate(() => upgrades.reports())).toEqual([]);
    await other.close();
  });

  test('works in two tabs with different versions, and each update is committed once', async () => {
    await serve(1);
    const one = await openTab(1, { shared: true });
    await mutate(one, 'add', { id: 'a', title: 'one' }, 'committed');
    await stop();
    // The first tab runs version 1 and writes to the store for both tabs. The second tab runs
    // version 2, and gives its updates to the first one.
    const two = await openTab(2, { shared: true });
    await mutate(two, 'finish', { id: 'a', state: 'done' });
    await mutate(one, 'rename', { id: 'a', title: 'first' });
    await expect.poll(() => rows(two)).toEqual(['a: first, done, migrated 1, edited 1']);
    await one.close();
    await mutate(two, 'add', { id: 'b', title: 'two' });
    await serve(2);
    await quiet(two);
    const all = ['a: first, done, migrated 1, edited 1', 'b: two, open, migrated 1, edited 0'];
    await shows(two, all);
    const late = await openTab(1, { shared: true });
    await mutate(late, 'finish', { id: 'b', done: true }, 'committed');
    await shows(two, [all[0] ?? '', 'b: two, done, migrated 1, edited 0']);
  });
});
