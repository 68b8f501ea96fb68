/** The calendar and the starter, as they come, behind a Squid that removes WebSockets. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BrowserContext, Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { INSTALL_MS, root, Workbench } from '../install/programs.js';
import { accept, add, found, invite, opened, production, signUp, visit } from '../install/starter-page.js';
import { startSquid } from '../../shared/stage/squid.js';
import { chromiumFor } from './browser.js';
import { buildCalendarPage } from './calendar-page.js';
import { Person } from './calendar-person.js';
import { newPinnedContext } from './pinned-date.js';
import { freePort, PageServer, SyncServer } from './processes.js';

const chromium = chromiumFor('apps behind Squid');
/** A client tests a socket at least once a minute. */
const PATIENT = { timeout: 120_000, interval: 200 };

function newBench(): Workbench {
  const bench = new Workbench();
  onTestFinished(() => bench.close());
  return bench;
}

/** Counts the pages that a server has welcomed on a socket. */
function welcomedOnSockets(contexts: readonly BrowserContext[]): () => number {
  const welcomed = new Set<Page>();
  for (const context of contexts) {
    context.on('page', (page) => page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => {
      if (String(payload).includes('"welcome"')) welcomed.add(page);
    })));
  }
  return () => welcomed.size;
}

test.runIf(chromium)('two devices of the calendar sync a booking, and use WebSockets again once the proxy allows them', async () => {
  const { folder } = newBench();
  const squid = await startSquid();
  await buildCalendarPage(join(folder, 'page'));
  const pages = await PageServer.start(join(folder, 'page'));
  onTestFinished(() => pages.stop());
  const origin = await squid.publish(() => Number(new URL(pages.url).port));
  const port = await freePort();
  const server = new SyncServer({ port, data: join(folder, 'data'), flags: ['--origin', origin] });
  onTestFinished(() => server.kill());
  await server.start();
  const sync = `${(await squid.publish(() => port)).replace('https', 'wss')}/sync`;
  const place = { url: `${origin}/?space=team&server=${encodeURIComponent(sync)}`, day: '2026-12-09' };
  const overHttp = async () => /^oxbow_links_over_http (\d+)/m.exec(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text())?.[1];

  const browser = await squid.browser(chromium ?? '');
  const newContext = () => newPinnedContext(browser, { viewport: { width: 1280, height: 900 } });
  const contexts = [await newContext(), await newContext()] as const;
  const onSockets = welcomedOnSockets(contexts);
  const ann = await Person.arrive(contexts[0], 'ann', place);
  await ann.addStarterRooms();
  await ann.inSync();
  const bob = await Person.arrive(contexts[1], 'bob', place);
  await bob.lookAtTheDay();
  await ann.book({ title: 'Staff meeting', room: 'Harbour', from: '10:00', to: '11:00' });
  await bob.seesBooking('Staff meeting', 'committed');
  await expect.poll(overHttp, PATIENT).toBe('2');
  expect(onSockets()).toBe(0);

  squid.allowWebSockets();
  await expect.poll(async () => [onSockets(), await overHttp()], PATIENT).toEqual([2, '0']);
  await bob.book({ title: 'Choir', room: 'Harbour', from: '12:00', to: '13:00' });
  await ann.seesBooking('Choir', 'committed');
  expect([...ann.errors, ...bob.errors]).toEqual([]);
}, 600_000);

test.runIf(chromium)('the starter uploads a photo, which a colleague downloads', async () => {
  const squid = await startSquid();
  const bench = newBench();
  const app = { bench, browser: await squid.browser(chromium ?? ''), folder: join(bench.folder, 'app'), manager: 'npm' };
  await bench.run(root, 'npm', 'run', 'create', app.folder);
  await bench.run(app.folder, 'npm', 'run', 'build');
  const ORIGIN = await squid.publish(() => Number(new URL(server.origin).port));
  const server = await production(app, { ORIGIN });
  await server.start();

  const ann = await signUp(await visit(app.browser, ORIGIN), 'Ann');
  const polled = ann.waitForRequest(/\/sync\?poll=/);
  await found(ann, 'Summer party');
  await polled;
  await add(ann, 'Book the hall');
  const photo = { name: 'hall.png', mimeType: 'image/png', buffer: await ann.screenshot() };
  await (await opened(ann, 'Book the hall')).getByLabel('Attachment').setInputFiles(photo);
  await ann.getByRole('link', { name: photo.name }).waitFor();
  const ben = await accept(app.browser, await invite(ann), 'Ben');
  const link = (await opened(ben, 'Book the hall')).getByRole('link', { name: photo.name });
  const [download] = await Promise.all([ben.waitForEvent('download'), link.click()]);
  expect(readFileSync(await download.path()).equals(photo.buffer)).toBe(true);
}, INSTALL_MS);
