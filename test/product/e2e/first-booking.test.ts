/** The shortest way through the calendar in a real browser, for `npm test`. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { chromiumFor, launchBrowser } from './browser.js';
import { buildCalendarPage } from './calendar-page.js';
import { Person } from './calendar-person.js';
import { newPinnedContext } from './pinned-date.js';
import { freePort, PageServer, SyncServer } from './processes.js';

const chromium = chromiumFor('a first booking in the calendar');

/** A Wednesday that is still to come on the pinned date. */
const day = '2026-12-09';

test.runIf(chromium !== undefined)('a booking that was made offline reaches a colleague', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'oxbow-first-booking-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  await buildCalendarPage(join(folder, 'page'));
  const pages = await PageServer.start(join(folder, 'page'));
  onTestFinished(() => pages.stop());
  const server = new SyncServer({ port: await freePort(), data: join(folder, 'data') });
  await server.start();
  onTestFinished(() => server.kill());
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close());
  const url = `${pages.url}?space=team&server=${encodeURIComponent(server.url)}`;
  const arrive = async (name: string) =>
    Person.arrive(await newPinnedContext(browser, { viewport: { width: 1280, height: 900 } }), name, { url, day });

  const ann = await arrive('ann');
  await ann.addStarterRooms();
  await ann.inSync();
  await ann.goOffline();
  await ann.book({ title: 'Review', room: 'Harbour', from: '10:00', to: '11:00' });
  await ann.seesBooking('Review', 'tentative');
  await ann.goOnline();
  await ann.seesBooking('Review', 'committed');

  const bob = await arrive('bob');
  await bob.lookAtTheDay();
  expect(await bob.seesBooking('Review', 'committed')).toMatchObject({ room: 'room-harbour' });
  expect([...ann.errors, ...bob.errors]).toEqual([]);
});
