/** Real browsers in a group without a server take snapshots, and the inspector draws them. */
import type { BrowserContext, Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { allowConnections, bundleForPage, chromiumFor, launchConnectable } from './browser.js';
import { SceneServer } from './engines/scene-server.js';
import type { SnapshotPage } from './peers-snapshot.page.js';

declare const trip: SnapshotPage;

const chromium = chromiumFor('the snapshot of peers');
const PATIENCE = { timeout: 90_000 };

it.runIf(chromium !== undefined)('any tab learns who has what, and the inspector draws the group', async () => {
  const pages = await SceneServer.start(await bundleForPage(new URL('peers-snapshot.page.ts', import.meta.url)));
  onTestFinished(() => pages.close());
  const browser = await launchConnectable(chromium ?? '');
  onTestFinished(() => browser.close());
  const newTab = async (given?: BrowserContext): Promise<Page> => {
    const context = given ?? await browser.newContext();
    await allowConnections(context);
    const tab = await context.newPage();
    await tab.goto(pages.url);
    await tab.waitForFunction(() => 'trip' in globalThis, undefined, PATIENCE);
    await tab.evaluate(() => trip.open());
    return tab;
  };
  const ann = await newTab();
  await ann.evaluate(() => trip.group.found({ user: 'ann' }));
  await ann.evaluate(() => trip.write('team', 'committed'));
  const join = async (user: string): Promise<Page> => {
    const tab = await newTab();
    const invitation = await ann.evaluate((name) => trip.group.invite({ user: name, spaces: { '*': 'rw' } }), user);
    const answer = await tab.evaluate((text) => trip.group.join(text), invitation);
    await ann.evaluate((text) => trip.group.admit(text), answer);
    await tab.evaluate(() => trip.write('team', 'committed'));
    return tab;
  };
  const [bob, cleo] = [await join('bob'), await join('cleo')];
  const invitation = await bob.evaluate(() => trip.replica.peers.invite());
  const answer = await cleo.evaluate((text) => trip.replica.peers.answer(text), invitation);
  await bob.evaluate((text) => trip.replica.peers.connect(text), answer);

  await ann.evaluate(() => trip.group.nameDeputy('cleo'));

  // This tab has no space open, and no connection of its own.
  const second = await newTab(bob.context());
  await expect.poll(() => second.evaluate(() => trip.only()), PATIENCE).toEqual({ ann: 0, bob: 0, cleo: 0 });

  await bob.evaluate(() => trip.inspect());
  const panel = bob.locator('[data-oxbow-inspector]');
  await panel.getByRole('tab', { name: 'Peers' }).click();
  const summary = () => panel.getByRole('status').filter({ visible: true }).textContent();
  const drawn = () => panel.getByRole('img').getAttribute('aria-label');
  await expect.poll(summary, PATIENCE).toBe('Devices reached: 3. Primary: ann. Deputy: cleo.');
  await expect.poll(drawn, PATIENCE).toContain('Devices: 3. Links: 3.');
  await expect.poll(() => panel.locator('g.primary title').textContent(), PATIENCE).toBe('ann');

  await ann.evaluate(() => trip.replica.close({ discard: true }));
  await second.evaluate(() => trip.write('team', 'shared'));
  await expect.poll(() => second.evaluate(() => trip.only()), PATIENCE).toEqual({ bob: 0, cleo: 0 });
  await expect.poll(summary, PATIENCE).toBe('Devices reached: 2. Primary: ann (not reached). Deputy: cleo.');

  await cleo.evaluate(() => trip.replica.close({ discard: true }));
  await expect.poll(() => second.evaluate(() => trip.only()), PATIENCE).toEqual({ bob: 1 });
  await expect.poll(() => panel.locator('g.only .alone').textContent(), PATIENCE).toBe('1 only there');
  await expect.poll(drawn, PATIENCE).toContain('Devices: 1. Links: 0.');
  expect(await second.evaluate(() => trip.write('other', 'local').then(() => trip.write('team', 'local')).then(() => trip.only())))
    .toEqual({ bob: 3 });

  // After a start, the spaces with waiting updates count although the app has opened none.
  await second.evaluate(() => trip.write('other', 'saved'));
  await second.close();
  await bob.reload();
  await bob.waitForFunction(() => 'trip' in globalThis, undefined, PATIENCE);
  expect(await bob.evaluate(() => trip.open().then(() => trip.only()))).toEqual({ bob: 4 });
}, 300_000);
