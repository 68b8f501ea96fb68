/**
 * Users reload a page, or leave it and return with the back button. The browser may have kept the
 * page unchanged meanwhile, in its back/forward cache, while another page of the site went on
 * writing. No update may be lost or applied twice. The tests run in each browser engine.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { createServer, type OxbowServer } from '../../../packages/server/src/index.js';
import { silentLogger } from '../../../packages/server/src/drivers/process/log.js';
import { bundleForPage } from './browser.js';
import { STORING_ENGINES } from './engines/engines.js';
import { SceneServer } from './engines/scene-server.js';
import type { Profile, Tab } from './engines/tab.js';
import { tabsApp } from './tabs-app.js';
import type { TabsPage } from './tabs.page.js';

declare const tabsPage: TabsPage;

const folder = mkdtempSync(join(tmpdir(), 'oxbow-left-'));
let pages: SceneServer;
let server: OxbowServer;
let url: string;
let scenes = 0;

beforeAll(async () => {
  pages = await SceneServer.start(await bundleForPage(new URL('tabs.page.ts', import.meta.url)));
});
afterAll(async () => {
  await pages?.close();
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
});

for (const engine of STORING_ENGINES) describe.runIf(engine.isHere)(`in ${engine.name}`, () => {
  let profile: Profile;

  beforeEach(async () => {
    scenes += 1;
    server = createServer({
      app: tabsApp, data: join(folder, `data-${scenes}`), port: 0, auth: { devAuth: true }, logger: silentLogger,
    });
    ({ url } = await server.listen());
    profile = await engine.launch(join(folder, `profile-${scenes}`));
  });
  afterEach(async () => {
    await profile?.close();
    await server?.close();
  });

  const start = (tab: Tab, isAlone: boolean): Promise<string> =>
    tab.evaluate(([at, alone]) => tabsPage.open(at, 'left', alone), [url, isAlone] as const);
  const save = async (tab: Tab, id: string): Promise<void> => {
    await tab.evaluate((word) => tabsPage.add(word), id);
    await tab.until((word) => ['saved', 'committed'].includes(tabsPage.stage(word)), id);
  };
  const settled = (tab: Tab): Promise<void> => tab.until(() => tabsPage.pending().length === 0);

  for (const isAlone of [false, true]) describe(isAlone ? 'without tabs()' : 'with tabs()', () => {
    test('a page that was reloaded still has its offline updates, and sends each of them once', async () => {
      const tab = await profile.open(`${pages.url}a`);
      await start(tab, isAlone);
      await tab.evaluate(() => tabsPage.offline());
      await save(tab, 'before');
      await tab.reload();
      await start(tab, isAlone);
      expect(await tab.evaluate(() => tabsPage.words())).toEqual(['before*1']);
      await save(tab, 'after');
      await settled(tab);
      expect(await tab.evaluate(() => tabsPage.words())).toEqual(['after*1', 'before*1']);
    });

    test('a page that the user comes back to neither loses nor repeats what was saved meanwhile', async () => {
      const tab = await profile.open(`${pages.url}a`);
      await start(tab, isAlone);
      await tab.evaluate(() => tabsPage.offline());
      await save(tab, 'first');
      await tab.leave(() => { location.href = '/b'; });
      await start(tab, isAlone);
      await tab.evaluate(() => tabsPage.offline());
      await save(tab, 'second');
      await tab.leave(() => history.back());
      // Firefox does not keep a page that has a Web Lock, but loads it again.
      const isKept = engine.name !== 'Firefox';
      expect(await tab.evaluate(() => tabsPage.isOpen())).toBe(isKept);
      if (!isKept) await start(tab, isAlone);
      await save(tab, 'third');
      await tab.evaluate(() => tabsPage.online());
      await settled(tab);
      await tab.until(() => tabsPage.words().length === 3);
      expect(await tab.evaluate(() => tabsPage.words())).toEqual(['first*1', 'second*1', 'third*1']);
      expect(await tab.evaluate(() => tabsPage.storage())).toBe('ok');
      await tab.reload();
      await start(tab, isAlone);
      expect(await tab.evaluate(() => tabsPage.words())).toEqual(['first*1', 'second*1', 'third*1']);
    });
  });

  test('a page that waits for the store gets it when the user leaves the page that has it', async () => {
    const [first, second] = [await profile.open(`${pages.url}a`), await profile.open(`${pages.url}b`)];
    await start(first, true);
    await save(first, 'first');
    const waiting = start(second, true);
    await second.until(async () => ((await navigator.locks.query()).pending ?? []).length > 0);
    await first.leave(() => { location.href = '/c'; });
    await waiting;
    expect(await second.evaluate(() => tabsPage.words())).toEqual(['first*1']);
  });
});
