/**
 * Two people use the calendar in a real Chromium, with real IndexedDB and sockets. The server runs
 * in its own process and is killed without warning.
 */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, BrowserContext } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { chromiumFor, launchBrowser } from './browser.js';
import { buildCalendarPage, example } from './calendar-page.js';
import { Person, type Seen } from './calendar-person.js';
import { newPinnedContext, pinnedNow } from './pinned-date.js';
import { freePort, PageServer, SyncServer } from './processes.js';

const chromium = chromiumFor('the shared calendar');

/** A Wednesday that is still to come on the pinned date. */
const day = '2026-12-09';
const at = (time: string): number => new Date(`${day}T${time}`).getTime();

/** Returns the bookings that overlap another one in the same room. There must be none. */
function doubleBooked(seen: readonly Seen[]): Seen[] {
  return seen.filter((a) =>
    seen.some((b) => b.id !== a.id && b.room === a.room && a.start < b.end && b.start < a.end),
  );
}

describe.runIf(chromium !== undefined)('the shared calendar', () => {
  let folder: string;
  let pages: PageServer;
  let ownPages: PageServer | undefined;
  let browser: Browser;
  let server: SyncServer;
  let contexts: BrowserContext[];
  let spaces = 0;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'oxbow-calendar-'));
    const outDir = join(folder, 'page');
    await buildCalendarPage(outDir);
    pages = await PageServer.start(outDir);
    browser = await launchBrowser(chromium ?? '');
  });

  afterAll(async () => {
    await browser?.close();
    await pages?.stop();
    await rm(folder, { recursive: true, force: true });
  });

  beforeEach(async () => {
    spaces += 1;
    contexts = [];
    server = new SyncServer({ port: await freePort(), data: join(folder, `data-${spaces}`) });
    await server.start();
  });

  afterEach(async () => {
    for (const context of contexts) await context.close();
    await ownPages?.stop();
    await server.kill();
  });

  const url = (): string =>
    `${pages.url}?space=team-${spaces}&server=${encodeURIComponent(server.url)}`;

  async function arrive(name: string): Promise<Person> {
    const context = await newPinnedContext(browser, { viewport: { width: 1280, height: 900 } });
    contexts.push(context);
    return Person.arrive(context, name, { url: url(), day });
  }

  /**
   * Opens a new calendar with rooms as Ann, and lets Bob open the same calendar. Both look at the
   * same day.
   */
  async function annAndBob(): Promise<[Person, Person]> {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    await ann.inSync();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await bob.inSync();
    return [ann, bob];
  }

  async function bothSeeTheSame(ann: Person, bob: Person): Promise<Seen[]> {
    await ann.inSync();
    await bob.inSync();
    await expect
      .poll(async () => JSON.stringify(await ann.sees()) === JSON.stringify(await bob.sees()), {
        timeout: 30_000,
        message: 'both screens show the same',
      })
      .toBe(true);
    const seen = await ann.sees();
    expect(seen.filter((s) => s.stage !== 'committed')).toEqual([]);
    expect(doubleBooked(seen)).toEqual([]);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
    return seen;
  }

  const ten = { room: 'Harbour', from: '10:00', to: '11:00' } as const;

  it('two people book the same hour offline: one gets it, the other gets their alternative and is told', async () => {
    const [ann, bob] = await annAndBob();
    await ann.goOffline();
    await bob.goOffline();
    await ann.book({ title: 'Ann’s review', ...ten });
    await bob.book({
      title: 'Bob’s interview',
      ...ten,
      orElse: [{ room: 'Orchard', from: '10:00' }],
    });
    expect(await ann.seesBooking('Ann’s review', 'tentative')).toMatchObject({
      room: 'room-harbour',
    });
    expect(await bob.seesBooking('Bob’s interview', 'tentative')).toMatchObject({
      room: 'room-harbour',
    });
    expect((await bob.sees()).map((s) => s.title)).toEqual(['Bob’s interview']);

    await ann.goOnline();
    await ann.seesBooking('Ann’s review', 'committed');
    await bob.goOnline();
    await bob.seesBooking('Bob’s interview', 'committed');
    expect(
      (await bothSeeTheSame(ann, bob)).map(({ title, room, start }) => ({ title, room, start })),
    ).toEqual([
      { title: 'Ann’s review', room: 'room-harbour', start: at('10:00') },
      { title: 'Bob’s interview', room: 'room-orchard', start: at('10:00') },
    ]);
    expect(await ann.isTold(0)).toEqual([]);
    const [told] = await bob.isTold(1);
    expect(told).toMatchObject({ kind: 'moved' });
    expect(told?.headline).toContain('“Bob’s interview” moved to Orchard');
  });

  it('a refused booking without an alternative names the other booking, and can be made at the next free time', async () => {
    const [ann, bob] = await annAndBob();
    await bob.goOffline();
    await bob.book({ title: 'Bob’s interview', ...ten });
    await ann.book({ title: 'Ann’s review', ...ten });
    await ann.seesBooking('Ann’s review', 'committed');
    await bob.goOnline();
    const [told] = await bob.isTold(1);
    expect(told).toMatchObject({ kind: 'refused', headline: '“Bob’s interview” was not booked' });
    expect(told?.text).toContain('Harbour is taken by “Ann’s review” (ann)');
    expect((await bothSeeTheSame(ann, bob)).map((s) => s.title)).toEqual(['Ann’s review']);

    // The list is stored, so a notice stays until the user dismisses it, even after a reload.
    await bob.page.reload();
    await bob.isTold(1);
    await bob.at('notice-retry').click();
    await bob.at('save-booking').click();
    await bob.isTold(0);
    await bob.lookAtTheDay();
    await bob.seesBooking('Bob’s interview', 'committed');
    expect(await bothSeeTheSame(ann, bob)).toHaveLength(2);
  });

  it('the server is killed twice during an exchange, and every booking is still decided exactly once', async () => {
    const [ann, bob] = await annAndBob();
    await ann.goOffline();
    await bob.goOffline();
    const hours = ['08:00', '09:00', '10:00', '11:00'] as const;
    const both = async (from: string): Promise<void> => {
      const slot = { room: 'Harbour', from, to: `${from.slice(0, 2)}:45` };
      await ann.book({ title: `Ann ${from}`, ...slot });
      await bob.book({ title: `Bob ${from}`, ...slot, orElse: [{ room: 'Kiln', from }] });
    };
    for (const from of hours) await both(from);
    await ann.waiting(hours.length);

    // The server is killed first when the exchange has just begun, and again when some bookings are
    // committed and others are still being sent.
    await Promise.all([ann.goOnline(), bob.goOnline()]);
    await server.kill();
    await server.start();
    await Promise.any([
      ann.seesBooking('Ann 08:00', 'committed'),
      bob.seesBooking('Bob 08:00', 'committed'),
    ]);
    await both('12:00');
    await server.kill();
    await both('13:00');
    await server.start();

    const seen = await bothSeeTheSame(ann, bob);
    const asked = hours.length + 2;
    const titles = seen.map((s) => s.title);
    expect(new Set(titles).size).toBe(titles.length);
    expect(titles.filter((title) => title.startsWith('Bob'))).toHaveLength(asked);
    const refused = await ann.isTold(2 * asked - seen.length);
    expect(refused.every((t) => t.kind === 'refused')).toBe(true);
    const moved = await bob.isTold(seen.filter((s) => s.room === 'room-kiln').length);
    expect(moved.every((t) => t.kind === 'moved')).toBe(true);
    expect(moved).toHaveLength(asked - refused.length);
  });

  it('bookings survive a reload while the server is down, and later each is committed exactly once', async () => {
    const [ann, bob] = await annAndBob();
    await server.kill();
    await ann.book({ title: 'Kept', ...ten });
    await ann.book({ title: 'Kept too', room: 'Kiln', from: '10:00', to: '11:00' });
    await ann.seesBooking('Kept', 'tentative');
    await ann.waiting(2);
    await ann.page.reload();
    await ann.lookAtTheDay();
    await ann.seesBooking('Kept', 'tentative');
    await ann.seesBooking('Kept too', 'tentative');
    await ann.waiting(2);

    await server.start();
    await ann.seesBooking('Kept', 'committed');
    await ann.page.reload();
    await ann.lookAtTheDay();
    const seen = await bothSeeTheSame(ann, bob);
    expect(seen.map((s) => s.title)).toEqual(['Kept', 'Kept too']);
    expect(await ann.isTold(0)).toEqual([]);
  });

  it('a booking is dragged, moved by keyboard, edited and cancelled, and the other person sees it', async () => {
    const [ann, bob] = await annAndBob();
    await ann.book({ title: 'Draft', ...ten });
    await bob.seesBooking('Draft', 'committed');
    await ann.drag('Draft', { hours: 3 });
    await expect.poll(async () => (await bob.sees())[0]?.start).toBe(at('13:00'));
    await ann.press('Draft', 'Alt+ArrowDown');
    await ann.press('Draft', 'Alt+ArrowRight');
    await expect
      .poll(async () => (await bob.sees())[0])
      .toMatchObject({
        room: 'room-kiln',
        start: at('13:15'),
        end: at('14:15'),
      });
    await bob.edit('Draft');
    await bob.at('field-title').fill('Final');
    await bob.at('save-booking').click();
    await ann.seesBooking('Final', 'committed');
    await ann.press('Final', 'Enter');
    await ann.at('cancel-booking').click();
    await expect.poll(() => bob.sees()).toEqual([]);
    expect(await bothSeeTheSame(ann, bob)).toEqual([]);
  });

  it('the focus stays on a booking that the keyboard moves or opens', async () => {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    await ann.book({ title: 'Draft', ...ten });
    await ann.seesBooking('Draft', 'committed');
    const focused = (): Promise<string | undefined> =>
      ann.page.evaluate(() =>
        document.activeElement?.getAttribute('data-title') ?? undefined,
      );
    const isAt = async (start: number): Promise<void> => {
      await expect.poll(async () => (await ann.sees())[0]).toMatchObject({ start, stage: 'committed' });
      await expect.poll(focused).toBe('Draft');
    };
    await ann.press('Draft', 'Alt+ArrowDown');
    await isAt(at('10:15'));
    await ann.page.keyboard.press('Alt+ArrowDown');
    await isAt(at('10:30'));
    await ann.page.keyboard.press('Enter');
    await ann.at('edit-booking').press('Enter');
    await expect
      .poll(() => ann.page.evaluate(() => document.activeElement?.getAttribute('data-testid')))
      .toBe('field-title');
    await ann.page.keyboard.press('Escape');
    await isAt(at('10:30'));
    expect(ann.errors).toEqual([]);
  });

  it('the page can be reloaded while no server answers, and keeps the waiting booking', async () => {
    ownPages = await PageServer.start(join(folder, 'page'));
    const context = await newPinnedContext(browser, { viewport: { width: 1280, height: 900 } });
    contexts.push(context);
    const address = `${ownPages.url}?space=team-${spaces}&server=${encodeURIComponent(server.url)}`;
    const ann = await Person.arrive(context, 'ann', { url: address, day });
    await ann.addStarterRooms();
    await ann.inSync();
    await ann.page.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
    await ownPages.stop();
    await server.kill();
    await ann.book({ title: 'Kept', ...ten });
    await ann.page.reload();
    await ann.lookAtTheDay();
    await ann.seesBooking('Kept', 'tentative');
    await server.start();
    await ann.seesBooking('Kept', 'committed');
    expect(ann.errors).toEqual([]);
  });

  it('a person who chose to work offline stays offline after a reload, in every tab', async () => {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    await ann.inSync();
    await ann.goOffline();
    await ann.book({ title: 'Kept here', ...ten });
    await ann.page.reload();
    await ann.lookAtTheDay();
    await ann.waiting(1);
    const other = new Person('ann', await ann.page.context().newPage(), day);
    await other.page.goto(url());
    await other.at('space').waitFor();
    for (const tab of [ann, other]) {
      await expect.poll(() => tab.at('sync-status').getAttribute('data-link')).toBe('offline');
    }
    expect((await ann.seesBooking('Kept here', 'tentative')).stage).toBe('tentative');
    await other.goOnline();
    await ann.seesBooking('Kept here', 'committed');
    await ann.page.reload();
    await ann.inSync();
  });

  it('a new booking made by keyboard is visible and has the focus', async () => {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    await ann.at('new-booking').press('Enter');
    await ann.at('field-title').fill('Late');
    await ann.at('field-from').fill('22:00');
    await ann.at('field-to').fill('23:00');
    await ann.at('field-title').press('Enter');
    const card = ann.page.locator('[data-testid=booking][data-title="Late"]');
    await expect.poll(() => card.evaluate((each) => each === document.activeElement)).toBe(true);
    const board = await ann.at('board').boundingBox();
    // The commit replaces the card, and the old one has no box.
    await expect.poll(async () => {
      const box = await card.boundingBox();
      return box === null ? Infinity : box.y + box.height;
    }).toBeLessThanOrEqual((board?.y ?? 0) + (board?.height ?? 0));
    await ann.page.keyboard.press('Alt+ArrowUp');
    await expect.poll(async () => (await ann.sees())[0]?.start).toBe(Date.parse(`${day}T21:45`));

    await ann.page.setViewportSize({ width: 360, height: 740 });
    await ann.at('menu').press('Enter');
    await ann.at('zone').waitFor({ state: 'visible' });
    await ann.page.keyboard.press('Escape');
    await ann.at('zone').waitFor({ state: 'hidden' });
    expect(ann.errors).toEqual([]);
  });

  it('the calendar works in two tabs, and the second goes on when the first is closed', async () => {
    const ann = await arrive('ann');
    const second = await ann.page.context().newPage();
    await second.goto(url());
    await ann.addStarterRooms();
    await second.getByTestId('board').waitFor();
    await expect.poll(() => second.locator('.rooms li').count()).toBe(4);
    await ann.inSync();
    await ann.page.close();
    await second.reload();
    await second.getByTestId('board').waitFor();
    await expect.poll(() => second.locator('.rooms li').count()).toBe(4);
  });

  it('an import reports the broken lines of a file, and books each event only once', async () => {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    const file = join(example, 'src/ics/fixtures/broken.ics');
    const nothing = 'Nothing was added.2 events were imported before';
    for (const report of ['2 bookings added', nothing]) {
      await ann.at('import').click();
      await ann.at('import-room').selectOption('room-harbour');
      await ann.at('import-file').setInputFiles(file);
      await expect.poll(() => ann.at('import-problem').count()).toBe(11);
      await ann.at('import-start').click();
      await ann.at('import-done').waitFor();
      expect(await ann.at('import-done').textContent()).toContain(report);
      await ann.page.keyboard.press('Escape');
    }
    await ann.inSync();
    // The same events with other ids. Each finds its room taken, but only the server can decide
    // that.
    await ann.goOffline();
    const others = (await readFile(file, 'utf8')).replaceAll('UID:', 'UID:other-');
    await ann.at('import').click();
    await ann.at('import-room').selectOption('room-harbour');
    await ann.at('import-file')
      .setInputFiles({ name: 'others.ics', mimeType: 'text/calendar', buffer: Buffer.from(others) });
    await ann.at('import-start').click();
    await expect.poll(() => ann.at('import-done').textContent())
      .toMatch(/2 changes will probably be refused\. For example: \w+ is taken by .*\. You will be notified if the server refuses any\./);
    expect(await ann.isTold(0)).toEqual([]);
  });

  it('importing a changed series again cancels the dates that the file no longer has', async () => {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    const utc = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\.\d+/g, '');
    const [first, HOUR] = [Math.ceil(pinnedNow() / 86_400_000) * 86_400_000, 3_600_000];
    const bring = async (...lines: readonly string[]): Promise<string | null> => {
      const event = [
        'BEGIN:VEVENT', 'UID:standup', 'SUMMARY:Stand-up', `DTSTART:${utc(first)}`,
        `DTEND:${utc(first + HOUR)}`, 'RRULE:FREQ=DAILY;COUNT=3', ...lines, 'END:VEVENT',
      ];
      const text = ['BEGIN:VCALENDAR', 'VERSION:2.0', ...event, 'END:VCALENDAR'].join('\r\n');
      await ann.at('import').click();
      await ann.at('import-room').selectOption('room-harbour');
      await ann.at('import-file')
        .setInputFiles({ name: 'series.ics', mimeType: 'text/calendar', buffer: Buffer.from(text) });
      await ann.at('import-start').click();
      await ann.at('import-done').waitFor();
      const report = await ann.at('import-done').textContent();
      await ann.page.keyboard.press('Escape');
      return report;
    };
    expect(await bring()).toContain('3 bookings added');
    const left = [`EXDATE:${utc(first + 24 * HOUR)}`, `LAST-MODIFIED:${utc(pinnedNow() + HOUR)}`];
    expect(await bring(...left)).toContain('1 booking removed: cancelled or no longer in the file.');
    await ann.inSync();
    expect(await bring(...left)).toContain('2 events were imported before');
  });
});
