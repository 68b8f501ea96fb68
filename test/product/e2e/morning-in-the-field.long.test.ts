/**
 * A crew closes the app in the office, and opens it in the field. Each member has a browser of
 * their own, which really ends in between, and pairs with the dialog from the guide.
 */
import { join } from 'node:path';
import { chromium, type Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { transferBehindEntries } from '../../../packages/sdk/src/protocol/data/limits.js';
import { allowConnections, chromiumFor, CONNECTABLE_FLAGS } from './browser.js';
import { FakeCamera } from './fake-camera.js';
import { closeWhenConnected, PATIENCE, serveGuide, shown } from './pairing/guide.js';

const program = chromiumFor('a crew that starts without a server');

const write = (page: Page, space: string, id: string, stage: 'saved' | 'committed'): Promise<void> =>
  page.evaluate((a) => window.crew.write(a.space, a.id, a.stage), { space, id, stage });

async function seeOnce(pages: Page[], space: string, view: 'tentative' | 'committed', ids: string[]): Promise<void> {
  const counts = Object.fromEntries(ids.map((id) => [id, 1]));
  const look = (page: Page) => page.evaluate(async (a) => ({
    counts: await window.crew.counts(a.space, a.view),
    withheld: window.crew.replica.peers.list.flatMap(({ why }) => why ?? []),
  }), { space, view });
  await expect.poll(() => Promise.all(pages.map(look)), PATIENCE).toEqual(pages.map(() => ({ counts, withheld: [] })));
}

async function scan(reader: Page, other: Page, kind: 'invitation' | 'answer'): Promise<void> {
  await shown(other, kind);
  const camera = await FakeCamera.of(reader);
  await camera.sees(await other.locator('#code').screenshot());
  await reader.click('#scan');
  await expect.poll(() => camera.tracks(), PATIENCE).toEqual(['ended']);
}

it.runIf(program !== undefined)('three browsers that were closed at different times share all work without a server, and it commits once', async () => {
  const guide = await serveGuide();
  const problems: string[] = [];
  const downloaded = new Set<string>();
  const start = async (user: string, link?: string): Promise<Page> => {
    const browser = await chromium.launchPersistentContext(join(guide.folder, user), {
      executablePath: program ?? '', args: CONNECTABLE_FLAGS,
    });
    onTestFinished(() => browser.close());
    browser.on('weberror', (thrown) => problems.push(thrown.error().message));
    browser.on('request', (request) => {
      if (new URL(request.url()).hostname !== '127.0.0.1') problems.push(request.url());
    });
    browser.on('page', (page) => page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => {
      if (payload.includes('"transferred"')) downloaded.add(user);
    })));
    await allowConnections(browser);
    return guide.open(browser, user, link);
  };

  // Ann misses Bob's last note, and both miss that of Dan, who stays behind. Cleo joins last.
  const server = await guide.startServer();
  let [ann, bob] = [await start('ann'), await start('bob')];
  // After so many commits, a new device downloads the rows instead of the commits.
  const plans = Array.from({ length: transferBehindEntries }, (_, i) => `plan-${i}`);
  await ann.evaluate((ids) => Promise.all(ids.map((id) => window.crew.write('team', id, 'committed'))), plans);
  await ann.context().close();
  await write(bob, 'team', 'tools', 'committed');
  await bob.context().close();
  const dan = await start('dan');
  await write(dan, 'team', 'route', 'committed');
  await dan.context().close();
  const fromOffice = [...plans, 'tools', 'route'];
  let cleo = await start('cleo');
  await seeOnce([cleo], 'team', 'committed', fromOffice);
  await cleo.context().close();
  expect.soft([...downloaded]).toContain('cleo');
  await server.close();

  [ann, cleo] = [await start('ann'), await start('cleo')];
  await seeOnce([ann], 'team', 'tentative', plans);
  await write(ann, 'team', 'ann', 'saved');
  await write(cleo, 'team', 'cleo', 'saved');
  for (const page of [ann, cleo]) await page.click('#pair');
  await scan(cleo, ann, 'invitation');
  await scan(ann, cleo, 'answer');
  await closeWhenConnected(ann, cleo);
  await seeOnce([ann, cleo], 'team', 'tentative', [...fromOffice, 'ann', 'cleo']);

  // Bob's camera app opens the link, and he reaches Cleo only through Ann.
  await ann.click('#pair');
  bob = await start('bob', await shown(ann, 'invitation'));
  await ann.fill('#paste', await shown(bob, 'answer'));
  await closeWhenConnected(ann, bob);
  expect(bob.url()).not.toContain('#near');
  await write(bob, 'team', 'bob', 'saved');
  const crew = { ann, bob, cleo };
  const [names, pages] = [Object.keys(crew), Object.values(crew)];
  for (const [name, page] of Object.entries(crew)) await write(page, 'site-7', name, 'saved');
  await seeOnce(pages, 'team', 'tentative', [...fromOffice, ...names]);
  await seeOnce(pages, 'site-7', 'tentative', names);
  await seeOnce(pages, 'site-7', 'committed', []);

  await guide.startServer();
  pages.push(await start('dan'));
  for (const view of ['committed', 'tentative'] as const) {
    await seeOnce(pages, 'team', view, [...fromOffice, ...names]);
    await seeOnce(pages, 'site-7', view, names);
  }
  for (const page of pages) problems.push(...await page.evaluate(() => window.crew.reports));
  // A long outage is reported, as it should be.
  expect(problems.filter((code) => code !== 'not-connected')).toEqual([]);
}, 600_000);
