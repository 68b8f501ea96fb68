/**
 * Today's code opens the databases that released builds left in IndexedDB, in a real Chromium, with
 * and without `tabs()`.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bundleForPage, chromiumFor, launchBrowser, servePage, type PageServer } from '../e2e/browser.js';
import { buildsWith } from './accounts-scene.js';
import { isInThisRun } from './builds.js';
import { COMMITS, committedRows, conflictsOf, storedContents } from './expected.js';
import { unpackFolder } from './packed-folder.js';
import type { ReleasedPage, StoredSite } from './released.page.js';
import { startNode } from './servers.js';

declare const releasedPage: ReleasedPage;

const chromium = chromiumFor('stores of released builds');

describe.runIf(chromium !== undefined).each(buildsWith('browser.json').filter(isInThisRun))('in Chromium, the data that build %s stored:', (build) => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-'));
  let browser: Browser;
  let pages: PageServer;
  beforeAll(async () => {
    pages = await servePage(await bundleForPage(new URL('released.page.ts', import.meta.url)));
    browser = await launchBrowser(chromium ?? '');
  });
  afterAll(async () => {
    await browser?.close();
    await pages?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  test.each([
    { name: 'ann', before: [], dump: 'browser.json', withTabs: false },
    { name: 'bob', before: ['ann'], dump: 'browser-tabs.json', withTabs: true },
  ])('the store of $dump opens whole, and its updates are committed', async ({ name, before, dump, withTabs }) => {
    unpackFolder(join(import.meta.dirname, build, 'node.gz'), join(folder, name));
    const node = await startNode(join(folder, name));
    const profile = await browser.newContext();
    const tab = await profile.newPage();
    await tab.goto(pages.url);
    await tab.waitForFunction(() => typeof releasedPage === 'object');
    // reason: `write.ts` has written the file in this form.
    const site = JSON.parse(readFileSync(join(import.meta.dirname, build, dump), 'utf8')) as StoredSite;
    await tab.evaluate((stored) => releasedPage.fill(stored), site);
    const { urls } = node;
    await tab.evaluate((options) => releasedPage.open(options), { name, urls, withTabs, offline: true });
    expect(await tab.evaluate(() => releasedPage.contents())).toMatchObject(storedContents(name, before));

    await tab.evaluate(() => releasedPage.goOnline());
    await expect.poll(async () => {
      const { team, home } = await tab.evaluate(() => releasedPage.contents());
      return [...team.pending, ...home.pending];
    }, { timeout: 20_000 }).toEqual([]);
    expect((await tab.evaluate(() => releasedPage.contents())).team).toMatchObject({
      csn: 3 * COMMITS + 3,
      committed: committedRows(['ann', 'bob', 'cem'].filter((other) => other !== name), [name]),
      conflicts: conflictsOf(name, before.length * COMMITS),
    });
    await profile.close();
    await node.close();
  });
});
