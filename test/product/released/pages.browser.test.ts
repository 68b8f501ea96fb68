/** In a real Chromium, pages of the last release keep syncing, alone and beside today's tabs. */
import { readFileSync } from 'node:fs';
import type { Replica, Space } from '@oxbow/sdk';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { bundleForPage, chromiumFor, launchBrowser, servePage, type PageServer } from '../e2e/browser.js';
import { Scene, WAIT } from './accounts-scene.js';
import type { app } from './app.js';
import { LAST_RELEASE, pathIn, releasedProgram } from './builds.js';
import type { PageSdk } from './sdk.page.js';
import { startNode } from './servers.js';

declare const oxbow: PageSdk;
declare const replica: Replica<typeof app>;
declare const team: Space<typeof app>;

type Age = 'old' | 'new';

interface Tab {
  readonly page: Page;
  /** Only the leader among the tabs of a profile connects to the server. */
  hasConnected(): boolean;
  /** Books a room that is named after the ID, and returns the outcome at that stage. */
  book(id: string, stage?: 'saved' | 'committed'): Promise<string>;
  shows(view: 'tentative' | 'committed', ids: readonly string[]): Promise<void>;
}

const chromium = chromiumFor('pages of the last release');

describe.runIf(chromium !== undefined)('in Chromium,', () => {
  let browser: Browser;
  let pages: PageServer;
  let scripts: Record<Age, string>;
  beforeAll(async () => {
    scripts = {
      old: readFileSync(pathIn(LAST_RELEASE, 'page.js'), 'utf8'),
      new: await bundleForPage(new URL('sdk.page.ts', import.meta.url)),
    };
    pages = await servePage('');
    browser = await launchBrowser(chromium ?? '');
  });
  afterAll(async () => {
    await browser?.close();
    await pages?.close();
  });

  async function openTab(profile: BrowserContext, age: Age, urls: readonly string[]): Promise<Tab> {
    const page = await profile.newPage();
    let hasConnected = false;
    page.on('websocket', () => (hasConnected = true));
    await page.goto(pages.url);
    await page.addScriptTag({ content: scripts[age], type: 'module' });
    await page.waitForFunction(() => typeof oxbow === 'object');
    await page.evaluate(async (addresses) => {
      const opened = await oxbow.openReplica({
        app: oxbow.app, storage: oxbow.indexedDb('rooms'), fallbackToMemory: false,
        sync: [oxbow.server(addresses, { token: 'dev:ann' }), oxbow.tabs()],
      });
      Object.assign(globalThis, { replica: opened, team: await opened.open('team') });
    }, urls);
    return {
      page,
      hasConnected: () => hasConnected,
      book: (id, stage = 'committed') => page.evaluate(async ([room, until]) => {
        const receipt = team.mutate.book({ id: room, room, hour: 9, title: '', day: new Date(0), guests: new Set(), orElse: [] });
        await receipt.until(until);
        return receipt.outcome.kind;
      }, [id, stage] as const),
      shows: (view, ids) => expect.poll(() => page.evaluate((options) =>
        team.query((tx) => tx.booking.all().map(({ id }) => id), options), { view }), WAIT).toEqual(ids.toSorted()),
    };
  }

  test('an open page of the last release keeps syncing when its server is updated', async () => {
    const scene = new Scene();
    const nodes = await Nodes.start({ folder: scene.folder, ...releasedProgram(scene.folder, 'app'), count: 1, isAlone: true });
    scene.atEnd(() => nodes.stop());
    const old = await openTab(await scene.running(browser.newContext()), 'old', nodes.urls);
    expect(await old.book('before')).toBe('applied');

    await nodes.signal(0, 'SIGTERM');
    await old.book('meanwhile', 'saved');
    nodes.spawn(0, { command: 'packages/server/bin/oxbow.js', app: await bundledApp(scene.folder, 'booking-app') });
    await nodes.ready();

    expect(await old.book('after')).toBe('applied');
    const colleague = await openTab(await scene.running(browser.newContext()), 'new', nodes.urls);
    expect(await colleague.book('colleague')).toBe('applied');
    for (const tab of [old, colleague]) await tab.shows('committed', ['before', 'meanwhile', 'after', 'colleague']);
  });

  test.each([['old', 'new'], ['new', 'old']] as const)('the %s tab leads, and the %s one follows and then takes over', async (first, second) => {
    const scene = new Scene();
    const { urls } = await scene.running(startNode(scene.folder));
    const profile = await scene.running(browser.newContext());
    const leader = await openTab(profile, first, urls);
    expect(await leader.book('leader')).toBe('applied');
    const follower = await openTab(profile, second, urls);
    expect(await follower.book('follower')).toBe('applied');
    for (const tab of [leader, follower]) await tab.shows('committed', ['leader', 'follower']);
    expect([leader.hasConnected(), follower.hasConnected()]).toEqual([true, false]);

    // Without the server, the tabs can only hear of these updates from each other.
    await leader.page.evaluate(() => replica.goOffline());
    await leader.book('leader offline', 'saved');
    await follower.book('follower offline', 'saved');
    const all = ['leader', 'follower', 'leader offline', 'follower offline'];
    for (const tab of [leader, follower]) await tab.shows('tentative', all);
    await follower.shows('committed', ['leader', 'follower']);

    await leader.page.close();
    await follower.page.evaluate(() => replica.goOnline());
    expect(await follower.book('successor')).toBe('applied');
    await follower.shows('committed', [...all, 'successor']);
    expect(follower.hasConnected()).toBe(true);
  });
});
