/**
 * A large space folds its commits (folds.ts), which raises its layout beyond what 0.11 reads. In a
 * real Chromium, a profile and a tab of that release meet the first fold, and so does a kill.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { memory, openReplica, server, type Replica, type Space } from '@oxbow/sdk/node';
import type { BrowserContext, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Backend } from '../e2e/backends.js';
import { bundleForPage, chromiumFor, launchProfile, servePage, type PageServer } from '../e2e/browser.js';
import { Scene, WAIT } from './accounts-scene.js';
import { app } from './app.js';
import { pathIn } from './builds.js';
import type { PageSdk } from './sdk.page.js';
import { startNode } from './servers.js';

declare const oxbow: PageSdk;
declare const replica: Replica<typeof app>;
declare const team: Space<typeof app>;
declare const reports: string[];

const RELEASE_WITHOUT_FOLDS = '3917d552';
/** Each of these bookings fills a page. */
const LARGE_BOOKINGS = 40;
const RETITLES = 150;

const wish = (id: string, room = id, title = '') =>
  ({ id, room, hour: 9, title, day: new Date(0), guests: new Set<string>(), orElse: [] });

const chromium = chromiumFor('the folds of a large space');

describe.runIf(chromium !== undefined)('in Chromium, a large space', () => {
  let pages: PageServer;
  let scripts: Record<'old' | 'new', string>;
  beforeAll(async () => {
    scripts = {
      old: readFileSync(pathIn(RELEASE_WITHOUT_FOLDS, 'page.js'), 'utf8'),
      new: await bundleForPage(new URL('sdk.page.ts', import.meta.url)),
    };
    pages = await servePage('');
  });
  afterAll(() => pages?.close());

  /** Opens the space offline. */
  async function openTab(profile: BrowserContext, age: 'old' | 'new', urls: readonly string[]): Promise<Page> {
    const page = await profile.newPage();
    await page.goto(pages.url);
    await page.addScriptTag({ content: scripts[age], type: 'module' });
    await page.waitForFunction(() => typeof oxbow === 'object');
    await page.evaluate(async (addresses) => {
      const codes: string[] = [];
      const opened = await oxbow.openReplica({
        app: oxbow.app, storage: oxbow.indexedDb('rooms'), fallbackToMemory: false, offline: true, user: 'ann',
        sync: [oxbow.server(addresses, { token: 'dev:ann' }), oxbow.tabs()],
        onReport: ({ code }) => codes.push(code),
      });
      Object.assign(globalThis, { replica: opened, team: await opened.open('team'), reports: codes });
    }, urls);
    return page;
  }

  const book = (tab: Page, id: string, room = id) => tab.evaluate(async (names) => {
    await team.mutate.book({ ...names, hour: 9, title: '', day: new Date(0), guests: new Set(), orElse: [] }).until('saved');
  }, { id, room });

  const sync = (tab: Page) => tab.evaluate(async () => {
    replica.goOnline();
    await team.read(() => undefined, { timeoutMs: 60_000 });
    while (team.pending().length > 0) await new Promise((resolve) => setTimeout(resolve, 20));
    replica.goOffline();
  });

  const contents = (tab: Page) => tab.evaluate(() => ({
    bookings: team.query((tx) => tx.booking.all().length),
    retitled: team.query((tx) => tx.booking.get('small')?.edits),
    pending: team.pending().length,
    conflicts: team.conflicts.length,
    reports,
  }));

  /** The keys of the space's records, and the layout that its main record names. */
  const stored = (tab: Page) => tab.evaluate(async () => {
    const answer = <T>(request: IDBRequest<T>) => new Promise<T>((resolve) => { request.onsuccess = () => resolve(request.result); });
    const database = await answer(indexedDB.open('oxbow/rooms'));
    const names = ['meta', 'updates', 'entries', 'pages'];
    const transaction = database.transaction(names);
    const ofSpace = IDBKeyRange.bound('team\0', 'team\x01');
    const head = answer(transaction.objectStore('meta').get('team\0head'));
    const keys = await Promise.all(names.map((name) => answer(transaction.objectStore(name).getAllKeys(ofSpace))));
    database.close();
    return { keys, layout: Number(/"layout":(\d+)/.exec(await head)?.[1]) };
  });

  /** 0.11 stores the space, enough later commits for a fold, a conflict and a pending update. */
  async function usedProfile(backend: Backend) {
    const scene = new Scene();
    const { urls } = await scene.running(startNode(join(scene.folder, 'node')));
    const bob = await openReplica({ app, storage: memory(), sync: [server(urls, { token: 'dev:bob' })] });
    scene.atEnd(() => bob.close({ discard: true }));
    const { mutate } = await bob.open('team');
    for (let n = 0; n < LARGE_BOOKINGS; n++) await mutate.book(wish(`large ${n}`, `hall ${n}`, 'x'.repeat(300_000))).until('committed');
    await mutate.book(wish('small')).until('committed');

    const launch = () => scene.running(launchProfile(chromium ?? '', join(scene.folder, 'profile'), { backend }));
    const profile = await launch();
    const old = await openTab(profile, 'old', urls);
    await sync(old);
    await book(old, 'too late', 'attic');
    await mutate.book(wish('attic')).until('committed');
    await Promise.all(Array.from({ length: RETITLES }, (_, n) => mutate.retitle({ id: 'small', title: `${n}` }).until('committed')));
    await sync(old);
    await book(old, 'pending');
    const whole = { bookings: LARGE_BOOKINGS + 3, retitled: RETITLES, pending: 1, conflicts: 1, reports: [] };
    expect(await contents(old)).toEqual(whole);
    await old.evaluate(() => replica.close({ discard: true }));
    await old.close();
    return { urls, profile, launch, whole };
  }

  test('that 0.11 has stored opens whole and is folded, and a tab of 0.11 then follows, but cannot lead or delete', async () => {
    const { urls, profile, whole } = await usedProfile('SQLite');
    const leader = await openTab(profile, 'new', urls);
    expect(await contents(leader)).toEqual(whole);
    await expect.poll(async () => (await stored(leader)).layout, WAIT).toBe(4);

    const old = await openTab(profile, 'old', urls);
    expect(await contents(old)).toEqual(whole);
    await book(old, 'beside');
    const before = await stored(old);
    await leader.close();
    await expect.poll(() => old.evaluate(() => reports), WAIT).toEqual(['store-newer']);
    expect(await stored(old)).toEqual(before);

    const reloaded = await openTab(profile, 'new', urls);
    await old.close();
    const after = { ...whole, bookings: whole.bookings + 1 };
    expect(await contents(reloaded)).toEqual({ ...after, pending: 2 });
    const second = await openTab(profile, 'new', urls);
    expect(await contents(second)).toEqual({ ...after, pending: 2 });
    await sync(reloaded);
    expect(await contents(reloaded)).toEqual({ ...after, pending: 0 });
  });

  test.each([
    ['SQLite', 'before'], ['SQLite', 'after'], ['LevelDB', 'after'],
  ] as const)('loses nothing on %s if the browser is killed just %s it is asked to commit a fold', async (backend, moment) => {
    const { urls, profile, launch, whole } = await usedProfile(backend);
    // The page stands still during this request, so that the kill meets the transaction.
    await profile.addInitScript((when) => {
      const { commit } = IDBTransaction.prototype;
      IDBTransaction.prototype.commit = function held() {
        if (this.mode === 'readonly' || !this.objectStoreNames.contains('pages')) return commit.call(this);
        if (when === 'after') commit.call(this);
        const request = new XMLHttpRequest();
        request.open('GET', '/folding', false);
        request.send();
      };
    }, moment);
    let isFolding = false;
    await profile.route('**/folding', () => { isFolding = true; });
    const tab = await openTab(profile, 'new', urls);
    const devtools = await tab.context().browser()?.newBrowserCDPSession();
    const { processInfo = [] } = await devtools?.send('SystemInfo.getProcessInfo') ?? {};
    const killed = profile.waitForEvent('close');
    await expect.poll(() => isFolding, WAIT).toBe(true);
    for (const { id, type } of processInfo) if (type === 'browser') process.kill(id, 'SIGKILL');
    await killed;

    const again = await launch();
    const restarted = await openTab(again, 'new', urls);
    expect(await contents(restarted)).toEqual(whole);
    await expect.poll(async () => (await stored(restarted)).layout, WAIT).toBe(4);
    await restarted.close();
    const last = await openTab(again, 'new', urls);
    await sync(last);
    expect(await contents(last)).toEqual({ ...whole, pending: 0 });
  });
});
