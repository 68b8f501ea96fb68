/**
 * Starts a server, the calendar's page and a browser for one test file, and opens the calendar for
 * the people in its tests.
 */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, BrowserContext, BrowserContextOptions } from 'playwright-core';
import { afterAll, afterEach, beforeAll } from 'vitest';
import { launchBrowser } from './browser.js';
import { buildCalendarPage } from './calendar-page.js';
import { Person } from './calendar-person.js';
import { newPinnedContext } from './pinned-date.js';
import { freePort, PageServer, SyncServer } from './processes.js';

/** The day on which the tests take place: a Wednesday. */
const DAY = '2027-06-16';

export interface CalendarWorld {
  /**
   * Opens a new calendar and adds the starter rooms. People who arrive later come to the same
   * calendar.
   */
  first(name: string, options?: BrowserContextOptions): Promise<Person>;
  /**
   * Opens the calendar in a browser profile of the person's own, which is closed after the test.
   */
  arrive(name: string, options?: BrowserContextOptions, query?: string): Promise<Person>;
}

/** Call this inside `describe`. `chromium` is the path of a Chromium. */
export function calendarWorld(chromium: string | undefined): CalendarWorld {
  let folder: string;
  let pages: PageServer;
  let server: SyncServer;
  let browser: Browser;
  const contexts: BrowserContext[] = [];
  let spaces = 0;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'oxbow-calendar-'));
    const outDir = join(folder, 'page');
    await buildCalendarPage(outDir);
    server = new SyncServer({ port: await freePort(), data: join(folder, 'data') });
    await server.start();
    pages = await PageServer.start(outDir, '--server', server.url);
    browser = await launchBrowser(chromium ?? '');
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

  async function arrive(
    name: string, options: BrowserContextOptions = {}, query = `?space=team-${spaces}`,
  ): Promise<Person> {
    const context = await newPinnedContext(browser, {
      viewport: { width: 1280, height: 900 }, locale: 'en-GB', serviceWorkers: 'block', ...options,
    });
    contexts.push(context);
    return Person.arrive(context, name, { url: pages.url + query, day: DAY });
  }

  async function first(name: string, options?: BrowserContextOptions): Promise<Person> {
    spaces += 1;
    const person = await arrive(name, options);
    await person.addStarterRooms();
    return person;
  }

  return { first, arrive };
}
