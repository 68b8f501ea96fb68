/**
 * How users move about on the calendar's board, by mouse, finger and keyboard. Everything that a
 * user has asked for must be visible.
 */
import type { BrowserContextOptions, Locator } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { chromiumFor } from './browser.js';
import type { Person } from './calendar-person.js';
import { calendarWorld } from './calendar-world.js';

const chromium = chromiumFor('the calendar board');
const nine = { room: 'Harbour', from: '09:00', to: '10:00' } as const;

describe.runIf(chromium !== undefined)('the calendar board', () => {
  const world = calendarWorld(chromium);

  const ann = (options?: BrowserContextOptions): Promise<Person> => world.first('ann', options);
  const titleIs = (who: Person, text: string) =>
    expect.poll(() => who.page.locator('h1').textContent()).toContain(text);
  /** Sets the page's clock to this time, and opens the calendar by a link that names no days. */
  async function openAt(who: Person, time: string): Promise<void> {
    await who.page.clock.setFixedTime(new Date(time));
    await who.page.goto(who.page.url().replace(/&view=.*/, ''));
  }
  const focused = (who: Person): Promise<string | null> =>
    who.page.evaluate(() => document.activeElement?.getAttribute('data-testid') ?? null);

  it('goes to a typed date when it is complete, not at every digit', async () => {
    const who = await ann();
    const { keyboard } = who.page;
    await keyboard.press('g');
    await keyboard.type('02152027');
    await titleIs(who, '16 June 2027');
    await keyboard.press('Enter');
    await titleIs(who, '15 February 2027');
    await keyboard.press('g');
    await keyboard.type('03012027');
    await keyboard.press('Escape');
    await keyboard.press('j');
    await titleIs(who, '16 February 2027');
    // A year such as 0027 is a typing error. The board stays where it is.
    await keyboard.press('g');
    await keyboard.type('03010027');
    await keyboard.press('Enter');
    await keyboard.press('k');
    await titleIs(who, '15 February 2027');
    expect(who.errors).toEqual([]);
  });

  it('keeps keyboard shortcuts working after a click on a room, and keeps the focus when the day changes', async () => {
    const who = await ann();
    await who.at('room-room-kiln').click();
    await who.page.keyboard.press('w');
    await expect.poll(() => who.at('board').getAttribute('data-view')).toBe('week');
    await who.book({ title: 'Sync', ...nine });
    await who.seesBooking('Sync', 'committed');
    await expect.poll(() => focused(who)).toBe('booking');
    await who.page.keyboard.press('j');
    await expect.poll(() => who.sees()).toEqual([]);
    await expect.poll(() => focused(who)).toBe('board');
    await who.page.keyboard.press('k');
    await who.seesBooking('Sync', 'committed');
    await who.page.keyboard.press('ArrowDown');
    await expect.poll(() => focused(who)).toBe('booking');
    expect(who.errors).toEqual([]);
  });

  it('shows on a phone which week it is, and scrolls to today', async () => {
    const who = await ann({ viewport: { width: 360, height: 740 }, hasTouch: true });
    await openAt(who, '2026-12-18T12:00');
    await who.at('view-week').click();
    const heading = who.page.locator('h1');
    await expect.poll(() => heading.textContent()).toMatch(/14.*20 Dec/);
    expect(await heading.evaluate((h1) => h1.scrollWidth <= h1.clientWidth)).toBe(true);
    const main = who.page.locator('.ec-main');
    await main.evaluate((each) => each.scrollTo({ left: 0 }));
    await who.at('today').click();
    await expect.poll(async () => {
      const box = await who.page.locator('.ec-col-head.ec-today').boundingBox();
      return box !== null && box.x >= 0 && box.x + box.width <= 361;
    }).toBe(true);
    // Other weeks are shown from their first day.
    await who.at('next').click();
    await expect.poll(() => heading.textContent()).toMatch(/21.*27 Dec/);
    await who.at('next').click();
    await expect.poll(() => heading.textContent()).toBe('28 Dec – 3 Jan');
    await expect.poll(async () => (await who.page.locator('.ec-col-head').first().boundingBox())?.x)
      .toBeGreaterThanOrEqual(0);
    expect(who.errors).toEqual([]);
  });

  it('shows the present day when a phone wakes up the next morning', async () => {
    const who = await ann({ viewport: { width: 360, height: 740 }, hasTouch: true });
    await openAt(who, '2026-12-18T22:00');
    await titleIs(who, 'Fri 18 Dec');
    const wake = async (time: string): Promise<void> => {
      await who.page.clock.setFixedTime(new Date(time));
      await who.page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
    };
    await wake('2026-12-21T07:00');
    await titleIs(who, 'Mon 21 Dec');
    // A user who looks at another day wants to see that day, so the board does not jump to today.
    await who.at('next').click();
    await wake('2026-12-23T07:00');
    await who.at('view-week').click();
    await who.at('view-day').click();
    await titleIs(who, 'Tue 22 Dec');
    expect(who.errors).toEqual([]);
  });

  it('scrolls to today when a week is wider than the window', async () => {
    const who = await ann({ viewport: { width: 820, height: 1180 } });
    await openAt(who, '2026-12-20T12:00');
    await expect.poll(async () => {
      const box = await who.page.locator('.ec-col-head.ec-today').boundingBox();
      return (box?.x ?? NaN) + (box?.width ?? NaN) <= 821;
    }).toBe(true);
  });

  it('proposes a free room for a new booking', async () => {
    const who = await ann();
    await who.book({ title: 'All hands', room: 'Assembly', from: '09:00', to: '10:00' });
    await who.seesBooking('All hands', 'committed');
    await who.at('new-booking').click();
    await expect.poll(() => who.at('availability').textContent()).toContain('Free');
    expect(await who.at('field-room').inputValue()).toBe('room-harbour');
  });

  it('offers alternatives only when the booking gets a new time or room', async () => {
    const who = await ann();
    await who.book({ title: 'Sync', ...nine });
    await who.edit('Sync');
    await who.at('field-title').waitFor();
    expect(await who.at('add-time-wish').count()).toBe(0);
    await who.at('field-from').fill('11:00');
    await who.at('add-time-wish').click();
    expect(await who.at('wish').count()).toBe(1);
  });

  it('shows mistakes in the form, keeps it open, and removes the message once the mistake is corrected', async () => {
    const who = await ann();
    await who.book({ title: 'Sync', ...nine });
    await who.at('new-booking').click();
    const problem = who.at('booking-dialog').locator('[role=alert]');
    await who.at('save-booking').click();
    expect(await problem.textContent()).toBe('Give the booking a title.');
    await who.at('field-title').fill('Review');
    expect(await problem.textContent()).toBe('');
    await who.at('field-room').selectOption('room-harbour');
    await who.at('any-room').uncheck();
    await who.at('save-booking').click();
    expect(await problem.textContent())
      .toBe('Taken: “Sync”, ann, until 10:00. Choose another time or room.');
    expect(await who.at('field-title').inputValue()).toBe('Review');
  });

  it('renames a room on a phone and undoes it, and a tap never hits a hidden checkbox', async () => {
    const who = await ann({ viewport: { width: 360, height: 740 }, isMobile: true, hasTouch: true });
    await who.at('menu').tap();
    await who.page.getByTitle('24 seats').tap();
    expect(await who.page.locator('.rooms :checked').count()).toBe(3);
    await who.at('edit-room-harbour').tap();
    await who.at('room-name').fill('Harbor');
    await who.at('save-room').tap();
    const heads = who.page.locator('.ec-col-head');
    await expect.poll(() => heads.first().textContent()).toContain('Harbor');
    await expect.poll(() => who.at('word').textContent()).toContain('“Harbor” changed.');
    await who.at('undo').tap();
    await expect.poll(() => heads.first().textContent()).toContain('Harbour');
    await who.inSync();
    expect(who.errors).toEqual([]);
  });

  it('does not call hidden rooms free', async () => {
    const who = await ann();
    await who.book({ title: 'Sync', ...nine });
    await who.seesBooking('Sync', 'committed');
    await who.at('room-room-harbour').click();
    await expect.poll(() => who.at('board-empty').textContent()).toContain('in the rooms that are shown');
    // Users choose the visible rooms only once, so the choice must survive a reload.
    await who.page.reload();
    await who.lookAtTheDay();
    expect(await who.at('room-room-harbour').isChecked()).toBe(false);
    await who.at('room-room-harbour').click();
    await who.seesBooking('Sync', 'committed');
  });

  it('does not scroll when a visible booking is saved', async () => {
    const who = await ann();
    await who.book({ title: 'Sync', ...nine });
    const main = who.page.locator('.ec-main');
    await main.evaluate((each) => each.scrollTo({ top: 500 }));
    await who.edit('Sync');
    await who.at('field-title').fill('Planning');
    await who.at('save-booking').click();
    await expect.poll(() => focused(who)).toBe('booking');
    expect(await main.evaluate((each) => each.scrollTop)).toBe(500);
  });

  it('does not move when the connection is lost', async () => {
    const who = await ann();
    const top = async () => (await who.at('board').boundingBox())?.y;
    const before = await top();
    await who.goOffline();
    await who.at('offline-banner').waitFor();
    expect(await top()).toBe(before);
  });

  it('shows on a card when a night booking ends, breaks long words, and writes Hebrew from right to left', async () => {
    const who = await ann();
    await who.at('view-week').click();
    await who.book({ title: 'פגישת צוות', room: 'Kiln', from: '21:00', to: '02:00' });
    await expect.poll(() => who.page.locator('.card-time').first().textContent())
      .toBe('21:00 – Thu 02:00');
    const titles = who.page.locator('.card-title');
    // The card is replaced when the booking is committed, so try until the new card is there.
    await expect.poll(() => titles.first().evaluate((each) => getComputedStyle(each).direction)).toBe('rtl');
    const long = 'Donaudampfschifffahrtsgesellschaft';
    await who.book({ title: long, room: 'Kiln', from: '09:00', to: '11:00' });
    await who.seesBooking(long, 'committed');
    const isWhole = (each: Element): boolean => each.scrollWidth <= each.clientWidth;
    await expect.poll(() => titles.filter({ hasText: long }).evaluate(isWhole)).toBe(true);
  });

  it('names the time, room and owner of overlapping bookings, and fits four rooms on a phone', async () => {
    const who = await ann();
    for (const room of ['Harbour', 'Kiln', 'Orchard']) await who.book({ ...nine, title: 'Sync', room });
    await who.at('view-week').click();
    // Lines that do not fit are still in the page, but lie outside their card.
    const readable = () => who.at('booking').evaluateAll((cards) => cards.map((card) =>
      [...card.querySelectorAll('span')].filter((line) => {
        const [box, all] = [line.getBoundingClientRect(), card.getBoundingClientRect()];
        return box.width > 0 && box.right <= Math.min(all.right, innerWidth) && box.bottom <= all.bottom;
      }).map((line) => line.textContent).join(' ')).sort());
    await expect.poll(readable).toEqual(['Sync 09:00 Harbour you', 'Sync 09:00 Kiln you', 'Sync 09:00 Orchard you']);
    await who.at('view-day').click();
    await who.page.setViewportSize({ width: 360, height: 740 });
    await expect.poll(() => who.page.locator('.ec-main').evaluate((main) => main.scrollWidth - main.clientWidth)).toBe(0);
    await expect.poll(readable).toEqual(Array(3).fill('Sync 09:00 you'));
  });

  it('gives a week an address that opens it for somebody in another time zone', async () => {
    const who = await ann({ permissions: ['clipboard-read', 'clipboard-write'] });
    for (const key of ['w', 'p']) await who.page.keyboard.press(key);
    await expect.poll(() => who.page.url()).toMatch(/&view=week&date=2027-06-09$/);
    const bob = await world.arrive('bob', { timezoneId: 'Pacific/Honolulu' }, new URL(who.page.url()).search);
    await expect.poll(() => bob.page.locator('h1').textContent()).toMatch(/^7\D+13 June 2027$/);
    // The address of the present week has no date, but a copied link must still show it next week.
    await who.at('today').click();
    await expect.poll(() => who.page.url()).toMatch(/&view=week$/);
    await who.at('copy-link').click();
    await expect.poll(() => who.page.evaluate(() => navigator.clipboard.readText())).toMatch(/&view=week&date=2026-12-01$/);
  });

  it('keeps the title of a long booking visible while the user scrolls', async () => {
    const who = await ann();
    await who.at('view-week').click();
    await who.book({ title: 'Offsite', room: 'Kiln', from: '00:00', to: '23:45' });
    await who.book({ title: 'Sync', ...nine });
    await who.seesBooking('Sync', 'committed');
    const main = who.page.locator('.ec-main');
    const card = who.page.locator('[data-title=Offsite] .card-title');
    for (const [width, titleMax] of [[1280, 96], [900, 56]] as const) {
      await who.page.setViewportSize({ width, height: 900 });
      await expect.poll(async () => (await card.boundingBox())?.width).toBeLessThan(titleMax);
      await main.evaluate((each) => each.scrollTo({ top: 500 }));
      const head = await who.page.locator('.ec-col-head').first().boundingBox();
      await expect.poll(async () => (await card.boundingBox())?.y)
        .toBeGreaterThanOrEqual((head?.y ?? NaN) + (head?.height ?? NaN));
    }
  });

  it('begins the week on Sunday where that is usual, and uses one calendar for days and heading', async () => {
    const heads = (who: Person) => who.page.locator('.ec-col-head').allTextContents();
    const american = await ann({ locale: 'en-US' });
    await american.at('view-week').click();
    await titleIs(american, 'June 13 – 19, 2027');
    await expect.poll(async () => (await heads(american)).map((text) => text.trim()))
      .toEqual(['Sun 13', 'Mon 14', 'Tue 15', 'Wed 16', 'Thu 17', 'Fri 18', 'Sat 19']);
    const persian = await ann({ locale: 'fa-IR' });
    await persian.at('view-week').click();
    await expect.poll(async () => (await heads(persian))[0]).toContain('۲۲');
    await titleIs(persian, '۲۲');
  });

  it('shows each day under its right name after the time zone has changed', async () => {
    const who = await ann();
    const device = await who.page.context().newCDPSession(who.page);
    const flyTo = (timezoneId: string) => device.send('Emulation.setTimezoneOverride', { timezoneId });
    await flyTo('America/New_York');
    await who.page.reload();
    await who.at('view-week').click();
    await who.at('go-to-date').fill('2027-06-16');
    const heads = async () => (await who.page.locator('.ec-col-head').allTextContents()).map((text) => text.trim());
    await expect.poll(async () => (await heads())[0]).toBe('Mon 14');
    await flyTo('Asia/Kolkata');
    await who.page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
    await expect.poll(() => who.at('board').getAttribute('data-zone')).toBe('Asia/Kolkata');
    await who.at('next').click();
    await expect.poll(async () => (await heads())[0]).toBe('Mon 21');
  });

  it('closes the list of notices with the back button of a phone, and stays open itself', async () => {
    const who = await ann({ viewport: { width: 360, height: 740 }, hasTouch: true });
    await who.at('bell').click();
    await who.at('notices').waitFor();
    // A phone's back button must close the list even if nothing has the focus. The browser treats
    // the key Escape in the same way.
    await who.page.locator(':focus').blur();
    await who.page.keyboard.press('Escape');
    await who.at('notices').waitFor({ state: 'detached' });
    expect(who.errors).toEqual([]);
  });

  it('keeps its size on a tablet when the list of notices opens', async () => {
    const who = await ann({ viewport: { width: 820, height: 1180 }, hasTouch: true });
    const before = await who.at('board').boundingBox();
    await who.at('bell').click();
    await who.at('notices').waitFor();
    expect(await who.at('board').boundingBox()).toEqual(before);
  });

  it('leaves most of the height to the hours when a phone is turned sideways', async () => {
    const who = await ann({ viewport: { width: 844, height: 390 }, hasTouch: true });
    await who.at('menu').waitFor();
    expect((await who.at('board').boundingBox())?.height).toBeGreaterThan(320);
  });

  it('shows the “Book” button and its error message on a short phone screen', async () => {
    const who = await ann({ viewport: { width: 390, height: 664 }, isMobile: true, hasTouch: true });
    await who.page.locator('.fab').tap();
    const isInSight = async (each: Locator): Promise<boolean> => {
      const box = await each.boundingBox();
      return box !== null && box.y + box.height <= 664;
    };
    await expect.poll(() => isInSight(who.at('save-booking'))).toBe(true);
    const problem = who.page.getByText('Give the booking a title.');
    // Tap until it has an effect: right after the form has opened, the browser takes a tap for the
    // second half of a double tap.
    await expect.poll(async () => {
      await who.at('save-booking').tap();
      return problem.count();
    }).toBe(1);
    expect(await isInSight(problem)).toBe(true);
  });

  it('keeps all buttons usable on a phone after a date was chosen', async () => {
    const who = await ann({ viewport: { width: 320, height: 640 }, hasTouch: true });
    await who.at('go-to-date').fill('2027-06-17');
    await titleIs(who, '17 Jun');
    await who.at('view-week').click();
    await expect.poll(() => who.at('board').getAttribute('data-view')).toBe('week');
    // The heading must fit into one line.
    expect((await who.page.locator('h1').boundingBox())?.height).toBeLessThan(32);
  });

  it('does not cover the text about an alternative with buttons on a phone', async () => {
    const viewport = { width: 375, height: 740 };
    const who = await ann({ viewport, isMobile: true, hasTouch: true });
    await who.page.locator('.fab').tap();
    await who.at('add-time-wish').tap();
    const edge = (text: Element): number => {
      const range = document.createRange();
      range.selectNodeContents(text);
      return range.getBoundingClientRect().right;
    };
    for (const width of [375, 320]) {
      await who.page.setViewportSize({ width, height: 740 });
      const text = who.at('wish').getByTestId('availability');
      const said = await text.boundingBox();
      const buttons = await who.page.locator('.wish-buttons').boundingBox();
      const isAbove = (said?.y ?? NaN) + (said?.height ?? NaN) <= (buttons?.y ?? NaN);
      expect(isAbove || await text.evaluate(edge) <= (buttons?.x ?? NaN)).toBe(true);
    }
  });

  it('keeps the import buttons visible when a file has a very long title', async () => {
    const who = await ann();
    const lines = ['BEGIN:VCALENDAR', 'BEGIN:VEVENT', 'UID:a', `SUMMARY:${'long'.repeat(60)}`,
      'DTSTART:20270616T080000Z', 'DURATION:PT1H', 'END:VEVENT', 'END:VCALENDAR'];
    await who.at('import').click();
    await who.at('import-file').setInputFiles({
      name: 'long.ics', mimeType: 'text/calendar', buffer: Buffer.from(lines.join('\r\n')),
    });
    await who.at('import-count').waitFor();
    const isWhole = (each: Element): boolean => each.scrollWidth <= each.clientWidth;
    expect(await who.at('import-dialog').evaluate(isWhole)).toBe(true);
  });

  it('prints every hour of the week, without buttons', async () => {
    const who = await ann();
    await who.at('view-week').click();
    await who.book({ title: 'Night shift', room: 'Kiln', from: '22:00', to: '23:30' });
    await who.seesBooking('Night shift', 'committed');
    await who.page.setViewportSize({ width: 718, height: 1046 });
    await who.page.emulateMedia({ media: 'print' });
    const card = await who.page.locator('.card[data-title="Night shift"]').boundingBox();
    expect((card?.y ?? NaN) + (card?.height ?? NaN)).toBeLessThan(980);
    const page = who.page.locator('html');
    expect(await page.evaluate((html) => html.scrollHeight <= html.clientHeight)).toBe(true);
    expect(await who.page.locator('button:visible').count()).toBe(0);
  });

  it('keeps Sunday visible beside the list of notices', async () => {
    const who = await ann();
    await who.at('view-week').click();
    await who.at('bell').click();
    const sunday = await who.page.locator('.ec-col-head').last().boundingBox();
    const list = await who.at('notices').boundingBox();
    expect((sunday?.x ?? NaN) + (sunday?.width ?? NaN)).toBeLessThanOrEqual(list?.x ?? NaN);
  });

  it('follows a booking that the keyboard moves to another week or day', async () => {
    const who = await ann();
    await who.at('view-week').click();
    await who.book({ title: 'Sync', room: 'Harbour', from: '23:30', to: '23:45' });
    await who.seesBooking('Sync', 'committed');
    const press = async (key: string, start: string): Promise<void> => {
      await who.page.keyboard.press(key);
      await expect.poll(async () => (await who.sees())[0]?.start).toBe(Date.parse(start));
      await expect.poll(() => focused(who)).toBe('booking');
    };
    await expect.poll(() => focused(who)).toBe('booking');
    for (const day of [17, 18, 19, 20, 21]) await press('Alt+ArrowRight', `2027-06-${day}T23:30`);
    await titleIs(who, '21 – 27 June 2027');
    await press('Alt+ArrowLeft', '2027-06-20T23:30');
    await titleIs(who, '14 – 20 June 2027');
    await who.page.keyboard.press('d');
    await titleIs(who, '20 June 2027');
    await expect.poll(() => focused(who)).toBe('booking');
    await press('Alt+ArrowDown', '2027-06-20T23:45');
    await press('Alt+ArrowDown', '2027-06-21T00:00');
    await titleIs(who, '21 June 2027');
    expect(who.errors).toEqual([]);
  });

  it('moves a booking by keyboard past the next booking in the room, but does not lengthen it into the next one', async () => {
    const who = await ann();
    await who.book({ title: 'Review', room: 'Harbour', from: '10:15', to: '11:15' });
    await who.book({ title: 'Sync', ...nine });
    await who.seesBooking('Sync', 'committed');
    const press = async (key: string, start: string, end: string): Promise<void> => {
      await who.press('Sync', key);
      const times = { start: Date.parse(`2027-06-16T${start}`), end: Date.parse(`2027-06-16T${end}`) };
      await expect.poll(async () => (await who.sees()).find(({ title }) => title === 'Sync'))
        .toMatchObject({ ...times, stage: 'committed' });
    };
    await press('Alt+Shift+ArrowDown', '09:00', '10:15');
    await press('Alt+Shift+ArrowDown', '09:00', '10:15');
    await press('Alt+ArrowDown', '11:15', '12:30');
    await press('Alt+ArrowUp', '09:00', '10:15');
    await who.isTold(0);
  });

  it('books once after a double click on “Book”, and opens nothing behind the form', async () => {
    const who = await ann();
    await who.at('new-booking').click();
    await who.at('field-title').fill('Sync');
    await who.at('save-booking').dblclick();
    await who.seesBooking('Sync', 'committed');
    await expect.poll(() => focused(who)).toBe('booking');
    expect(await who.at('booking-dialog').count()).toBe(0);
    expect(await who.sees()).toHaveLength(1);
    expect(who.errors).toEqual([]);
  });

  it('opens the form after a double click or a tap, without pressing anything in the form', async () => {
    const who = await ann({ hasTouch: true });
    await who.book({ title: 'Sync', room: 'Harbour', from: '10:00', to: '11:00' });
    await who.seesBooking('Sync', 'committed');
    await who.page.setViewportSize({ width: 390, height: 844 });
    const board = who.at('board');
    await expect.poll(async () => (await board.boundingBox())?.width).toBe(390);
    // Wait until the board has its new layout.
    await who.page.waitForTimeout(1_000);
    const area = await board.boundingBox();
    if (area === null) throw new Error('There is no board.');
    // Tap at many heights. At one of them, a button of the new form appears just below the finger.
    // The same tap must not press it.
    for (let y = area.y + 60; y < area.y + area.height - 160; y += 70) {
      await who.page.touchscreen.tap(area.x + area.width - 60, y);
      await who.at('booking-dialog').waitFor();
      await who.page.waitForTimeout(400);
      expect(await who.at('wish').count()).toBe(0);
      await who.page.keyboard.press('Escape');
      await who.at('booking-dialog').waitFor({ state: 'detached' });
    }
    const card = who.page.locator('[data-booking-id]', { hasText: 'Sync' }).first();
    await card.scrollIntoViewIfNeeded();
    await card.dblclick();
    await who.page.locator('dialog').waitFor();
    await who.page.waitForTimeout(400);
    expect(await who.page.locator('dialog').count()).toBe(1);
    expect(await who.sees()).toHaveLength(1);
    expect(who.errors).toEqual([]);
  });

  it('goes from the details of one booking to another with one click, and to the form with a double click', async () => {
    const who = await ann();
    await who.book({ title: 'Sync', ...nine });
    await who.book({ title: 'Review', ...nine, room: 'Assembly' });
    await who.seesBooking('Review', 'committed');
    const card = (title: string) => who.page.locator(`.card[data-title=${title}]`);
    for (const title of ['Sync', 'Review']) {
      await card(title).click({ force: true });
      await who.at('booking-details').getByRole('heading', { name: title }).waitFor();
    }
    await who.at('board').click({ force: true, position: { x: 100, y: 700 } });
    await who.page.locator('dialog').waitFor({ state: 'detached' });
    await card('Sync').dblclick({ delay: 50 });
    expect(await who.at('field-title').inputValue()).toBe('Sync');
    expect(who.errors).toEqual([]);
  });

  it('returns to earlier views with the browser’s back and forward buttons', async () => {
    const who = await ann();
    let now = Date.parse('2027-06-01T12:00');
    /** Waits ten seconds and then clicks. A view that was shown for so long counts as visited. */
    const click = async (testId: string): Promise<void> => {
      await who.page.clock.setFixedTime(now += 10_000);
      await who.at(testId).click();
    };
    await click('view-week');
    await titleIs(who, '14 – 20 June 2027');
    await click('next');
    // A view that is left at once does not count as visited.
    await who.at('next').click();
    await titleIs(who, '28 June – 4 July 2027');
    await who.page.goBack();
    await titleIs(who, '14 – 20 June 2027');
    await who.page.goBack();
    await titleIs(who, '16 June 2027');
    await who.page.goForward();
    await titleIs(who, '14 – 20 June 2027');
    await who.page.goForward();
    await titleIs(who, '28 June – 4 July 2027');
    // “Back” closes the form and leaves the calendar as it was.
    await who.at('new-booking').click();
    await who.page.goBack();
    await who.at('booking-dialog').waitFor({ state: 'detached' });
    await titleIs(who, '28 June – 4 July 2027');
    await who.page.goBack();
    await titleIs(who, '14 – 20 June 2027');
    expect(who.errors).toEqual([]);
  });

  it('closes the list of waiting changes after a click beside it, and books nothing', async () => {
    const who = await ann();
    const list = who.page.locator('.popover');
    await who.at('sync-status').click();
    await list.locator('h2').click();
    await list.waitFor();
    await who.page.mouse.click(600, 600);
    await list.waitFor({ state: 'hidden' });
    await who.page.waitForTimeout(200);
    expect(await who.at('booking-dialog').count()).toBe(0);
    await who.page.mouse.click(600, 600);
    await who.at('booking-dialog').waitFor();
    expect(who.errors).toEqual([]);
  });

  it('updates the clock at the side every minute', async () => {
    const who = await ann();
    await who.page.clock.install({ time: new Date('2027-06-16T12:00:20') });
    await who.page.goto(who.page.url());
    await expect.poll(() => who.at('zone-now').textContent()).toContain('12:00');
    await who.page.clock.fastForward(40_000);
    await expect.poll(() => who.at('zone-now').textContent()).toContain('12:01');
  });

  it('shows a button that opens the calendar again when a view cannot be shown', async () => {
    const who = await ann();
    // Let the stored form contain a date that does not exist.
    await who.at('new-booking').click();
    await who.at('field-title').fill('Sync');
    await who.page.evaluate((key) => {
      sessionStorage[key] = sessionStorage[key].replace(/"start":\d+/, '"start":-9e15');
    }, 'oxbow-calendar.form');
    await who.page.reload();
    await who.at('open-anew').click();
    await who.at('board').waitFor();
  });

  it('shows the last day or week again after a reload, and the present one after a link without a date', async () => {
    const who = await ann();
    await who.page.reload();
    await titleIs(who, 'Wednesday, 16 June 2027');
    await who.at('view-week').click();
    await who.page.reload();
    await titleIs(who, '14 – 20 June 2027');
    // The user looked at the present week. A month later the page shows the week that is the
    // present one then.
    await who.at('today').click();
    await who.page.clock.setFixedTime(new Date('2027-01-13T12:00'));
    await who.page.reload();
    await titleIs(who, '11 – 17 January 2027');
    await who.at('next').click();
    await titleIs(who, '18 – 24 January 2027');
    await openAt(who, '2027-01-13T12:00');
    await titleIs(who, '11 – 17 January 2027');
    expect(who.errors).toEqual([]);
  });
});
