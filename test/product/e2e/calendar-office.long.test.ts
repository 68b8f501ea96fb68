/**
 * A program in the office keeps the calendar in sync while the server is away, also for pages that
 * are loaded anew. The browser is a real one, and all servers run in their own processes.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { allowConnections, chromiumFor, launchConnectable } from './browser.js';
import { buildCalendarPage } from './calendar-page.js';
import { Person } from './calendar-person.js';
import { newPinnedContext } from './pinned-date.js';
import { freePort, Office, PageServer, SyncServer } from './processes.js';

const chromium = chromiumFor('a calendar that goes on in the office');
const DAY = '2027-06-16';

describe.runIf(chromium !== undefined)('people in an office', () => {
  let folder: string;
  let pages: PageServer;
  let server: SyncServer;
  let office: Office;
  let browser: Browser;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'oxbow-office-'));
    const outDir = join(folder, 'page');
    await buildCalendarPage(outDir);
    const peers = join(folder, 'peers.json');
    addPeersKey(peers);
    server = new SyncServer({
      port: await freePort(), data: join(folder, 'data'), flags: ['--peers', peers],
    });
    await server.start();
    office = new Office({ server: server.url, port: await freePort(), data: join(folder, 'office') });
    await office.start();
    pages = await PageServer.start(outDir, '--server', server.url);
    browser = await launchConnectable(chromium ?? '');
  });
  afterAll(async () => {
    await browser?.close();
    await pages?.stop();
    await office?.kill();
    await server?.kill();
    await rm(folder, { recursive: true, force: true });
  });

  async function arrive(name: string): Promise<Person> {
    const context = await newPinnedContext(browser, { viewport: { width: 1280, height: 900 } });
    await allowConnections(context);
    return Person.arrive(context, name, { url: `${pages.url}?space=team-42`, day: DAY });
  }

  it('go on without server and internet, also after a page was loaded anew', async () => {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    for (const person of [ann, bob]) {
      await person.inSync();
      await person.at('nearby-switch').click();
      await person.page.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
    }
    await ann.isConnectedWith('bob', 'office');

    await server.kill();
    await pages.stop();
    await ann.book({ title: 'Review', room: 'Harbour', from: '10:00', to: '11:00' });
    await bob.book({ title: 'Interview', room: 'Harbour', from: '12:00', to: '13:00' });
    await bob.seesBooking('Review', 'tentative');
    await ann.seesBooking('Interview', 'tentative');

    await bob.page.reload();
    await bob.lookAtTheDay();
    await bob.isConnectedWith('ann', 'office');
    await bob.book({ title: 'Lunch', room: 'Harbour', from: '14:00', to: '15:00' });
    await ann.seesBooking('Lunch', 'tentative');

    await server.start();
    for (const person of [ann, bob]) {
      for (const title of ['Review', 'Interview', 'Lunch']) await person.seesBooking(title, 'committed');
      await person.inSync();
      expect(await person.sees()).toHaveLength(3);
      expect(person.errors).toEqual([]);
    }
  });
});
