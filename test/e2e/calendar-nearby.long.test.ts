/**
 * People whose devices are connected directly use the calendar while the server is away. The
 * browser is a real one, and the server runs in its own process.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, BrowserContext } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { addPeersKey } from '../../packages/server/src/drivers/peers/peers-file.js';
import { allowConnections, chromiumFor, launchConnectable } from './browser.js';
import { buildCalendarPage } from './calendar-page.js';
import { Person } from './calendar-person.js';
import { freePort, PageServer, SyncServer } from './processes.js';

const chromium = chromiumFor('connections between devices');
const DAY = '2027-06-16';

describe.runIf(chromium !== undefined)('people who are connected directly', () => {
  let folder: string;
  let pages: PageServer;
  let server: SyncServer;
  let browser: Browser;
  const contexts: BrowserContext[] = [];

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'oxbow-nearby-'));
    const outDir = join(folder, 'page');
    await buildCalendarPage(outDir);
    const peers = join(folder, 'peers.json');
    await writeFile(peers, JSON.stringify({ vouchers: ['bob'] }));
    addPeersKey(peers);
    server = new SyncServer({
      port: await freePort(), data: join(folder, 'data'), flags: ['--peers', peers],
    });
    await server.start();
    pages = await PageServer.start(outDir, '--server', server.url);
    browser = await launchConnectable(chromium ?? '');
  });
  afterEach(async () => {
    for (const context of contexts.splice(0)) await context.close();
  });
  afterAll(async () => {
    await browser?.close();
    await pages?.stop();
    await server?.kill();
    await rm(folder, { recursive: true, force: true });
  });

  async function arrive(name: string): Promise<Person> {
    const context = await browser.newContext({ viewport: { width: 1280, height: 900 } });
    contexts.push(context);
    await allowConnections(context);
    return Person.arrive(context, name, { url: `${pages.url}?space=team`, day: DAY });
  }

  /** The camera of `reader` opens the link in the code of `shower`. Returns that new tab. */
  async function scan(shower: Person, reader: Person): Promise<Person> {
    await shower.at('nearby-connect').click();
    const link = await shower.at('nearby-code').getAttribute('data-link');
    const opened = new Person(reader.name, await reader.page.context().newPage(), DAY);
    await opened.page.goto(link ?? '');
    await expect.poll(() => opened.at('nearby-shown').innerText()).toMatch(/^a /);
    // The first device has no camera, so its user copies the text.
    await shower.at('nearby-entered').fill(await opened.at('nearby-shown').innerText());
    await shower.at('nearby-next').click();
    return opened;
  }

  it('see each other’s bookings while the server is away, and all are committed when it returns', async () => {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    await ann.inSync();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await bob.inSync();
    for (const person of [ann, bob]) await person.at('nearby-switch').click();
    await ann.isConnectedWith('bob');
    await bob.isConnectedWith('ann');

    // Ann's other tab shows it, although it has no connections of its own.
    const tab = new Person('ann', await ann.page.context().newPage(), DAY);
    await tab.page.goto(`${pages.url}?space=team`);
    await tab.isConnectedWith('bob');
    expect(tab.errors).toEqual([]);

    await server.kill();
    await ann.book({ title: 'Review', room: 'Harbour', from: '10:00', to: '11:00' });
    await bob.book({ title: 'Interview', room: 'Harbour', from: '12:00', to: '13:00' });
    await bob.seesBooking('Review', 'tentative');
    await ann.seesBooking('Interview', 'tentative');

    await server.start();
    for (const person of [ann, bob]) {
      await person.seesBooking('Review', 'committed');
      await person.seesBooking('Interview', 'committed');
      await person.inSync();
      expect(await person.sees()).toHaveLength(2);
      expect(person.errors).toEqual([]);
    }
  });

  it('connect by a scanned code, and one brings the bookings of both', async () => {
    const [ann, bob] = [await arrive('ann'), await arrive('bob')];
    for (const person of [ann, bob]) {
      await person.lookAtTheDay();
      await person.inSync();
      await person.isAccepted();
    }
    await server.kill();
    await ann.book({ title: 'Lunch', room: 'Orchard', from: '12:00', to: '13:00' });
    const opened = await scan(ann, bob);
    for (const person of [ann, opened]) {
      await person.at('nearby-met').waitFor();
      await person.at('nearby-next').click();
    }
    await bob.seesBooking('Lunch', 'tentative');
    // Ann never meets the server again.
    await ann.page.close();
    await server.start();
    await bob.seesBooking('Lunch', 'committed');
  });

  it('take the bookings of a device that has never reached the server, and bring them there', async () => {
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await bob.inSync();
    await bob.isAccepted();
    await server.kill();
    const cleo = await arrive('cleo');
    await cleo.addStarterRooms();
    await cleo.book({ title: 'Survey', room: 'Kiln', from: '09:00', to: '10:00' });

    const opened = await scan(cleo, bob);
    const reaches = (person: Person, stage: string): Promise<void> =>
      expect.poll(() => person.at('hand-over').getAttribute('data-stage')).toBe(stage);
    await reaches(cleo, 'offer');
    await cleo.at('hand-over-next').click();
    await reaches(opened, 'asked');
    expect(await opened.at('hand-over-next').innerText()).toBe('Yes, it belongs to cleo');
    await opened.at('hand-over-next').click();
    await reaches(cleo, 'done');
    await reaches(opened, 'taken');
    await bob.seesBooking('Survey', 'tentative');

    // The server rejects a booking unless it comes from the user whom it names as its owner.
    const context = cleo.page.context();
    await cleo.page.close();
    await server.start();
    await bob.seesBooking('Survey', 'committed');

    const back = new Person('cleo', await context.newPage(), DAY);
    await back.page.goto(`${pages.url}?space=team`);
    await back.lookAtTheDay();
    await back.seesBooking('Survey', 'committed');
    await back.inSync();
    expect((await back.sees()).filter(({ title }) => title === 'Survey')).toHaveLength(1);
    expect([...bob.errors, ...opened.errors, ...back.errors]).toEqual([]);
  });
});
