/** The month view: what it shows, and how to get from it to a day, a booking or a new booking. */
import { join } from 'node:path';
import type { BrowserContextOptions, Locator } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { chromiumFor } from './browser.js';
import type { Person } from './calendar-person.js';
import { calendarWorld } from './calendar-world.js';

const chromium = chromiumFor('the month view');

describe.runIf(chromium !== undefined)('the month view', () => {
  const world = calendarWorld(chromium);

  const ann = (options?: BrowserContextOptions): Promise<Person> => world.first('ann', options);
  const titleIs = (who: Person, text: string) =>
    expect.poll(() => who.page.locator('h1').textContent()).toBe(text);
  const day = (who: Person, date: string) =>
    who.page.locator(`[data-testid=month-day][data-date="${date}"]`);
  const focusedDay = (who: Person): Promise<string | null> =>
    who.page.evaluate(() => document.activeElement?.getAttribute('data-date') ?? null);
  const focusedTitle = (who: Person) =>
    expect.poll(() => who.page.evaluate(() => document.activeElement?.getAttribute('data-title')));

  it('shows six weeks with the bookings of the visible rooms, also after a reload', async () => {
    const who = await ann();
    await who.book({ title: 'Sync', room: 'Harbour', from: '09:00', to: '10:00' });
    await who.book({ title: 'Night shift', room: 'Kiln', from: '22:00', to: '02:00' });
    await who.inSync();
    await who.page.keyboard.press('m');
    await titleIs(who, 'June 2027');
    expect(await who.at('month-day').count()).toBe(42);
    await who.page.reload();
    await titleIs(who, 'June 2027');
    const names = (): Promise<string[]> => who.at('booking').allTextContents();
    await expect.poll(names).toEqual(['09:00Sync', '22:00Night shift', '– 02:00Night shift']);
    expect(await day(who, '2027-06-16').getAttribute('aria-label'))
      .toBe('Wednesday, 16 June 2027, 2 bookings');
    await who.at('room-room-kiln').click();
    await expect.poll(names).toEqual(['09:00Sync']);
    await who.at('next').click();
    await titleIs(who, 'July 2027');
    await who.page.goBack();
    await titleIs(who, 'June 2027');
    expect(await who.barriers()).toEqual([]);
    expect(who.errors).toEqual([]);
  });

  it('opens a day, a booking and the form for a new booking by mouse', async () => {
    const who = await ann();
    await who.at('view-month').click();
    await day(who, '2027-06-24').click();
    await expect.poll(() => who.at('field-date').inputValue()).toBe('2027-06-24');
    await who.at('field-title').fill('Review');
    await who.at('save-booking').click();
    await who.seesBooking('Review', 'committed');
    await titleIs(who, 'June 2027');
    await who.at('booking').click();
    await expect.poll(() => who.at('booking-details').locator('h2').textContent()).toBe('Review');
    await who.page.keyboard.press('Escape');
    await who.page.getByRole('button', { name: 'Open Thursday, 24 June 2027' }).click();
    await titleIs(who, 'Thursday, 24 June 2027');
    await who.seesBooking('Review', 'committed');
    expect(who.errors).toEqual([]);
  });

  it('moves through days and months by keyboard, and opens bookings and the form for a new one', async () => {
    const who = await ann();
    await who.book({ title: 'Sync', room: 'Harbour', from: '09:00', to: '10:00' });
    await who.seesBooking('Sync', 'committed');
    await who.at('view-month').click();
    await day(who, '2027-06-16').focus();
    const press = async (key: string, date: string): Promise<void> => {
      await who.page.keyboard.press(key);
      await expect.poll(() => focusedDay(who)).toBe(date);
    };
    await press('ArrowDown', '2027-06-23');
    await press('End', '2027-06-27');
    await press('PageDown', '2027-07-27');
    await titleIs(who, 'July 2027');
    await press('Control+Home', '2027-07-01');
    await press('ArrowLeft', '2027-06-30');
    await titleIs(who, 'June 2027');
    await who.page.keyboard.press('Enter');
    await expect.poll(() => who.at('field-date').inputValue()).toBe('2027-06-30');
    await who.page.keyboard.press('Escape');
    await expect.poll(() => focusedDay(who)).toBe('2027-06-30');
    await press('ArrowUp', '2027-06-23');
    await press('ArrowUp', '2027-06-16');
    await who.page.keyboard.press('Tab');
    await who.page.keyboard.press('Tab');
    await who.page.keyboard.press('Enter');
    await expect.poll(() => who.at('booking-details').locator('h2').textContent()).toBe('Sync');
    expect(who.errors).toEqual([]);
  });

  const shots = process.env['OXBOW_SHOTS'];
  async function shoot(who: Person, name: string): Promise<void> {
    if (shots !== undefined) await who.page.screenshot({ path: join(shots, `month-${name}.png`) });
  }
  async function middleOf(what: Locator): Promise<{ x: number; y: number }> {
    const { x, y, width, height } = await what.boundingBox() ?? { x: NaN, y: NaN, width: 0, height: 0 };
    return { x: x + width / 2, y: y + height / 2 };
  }
  const starts = (who: Person, ...expected: readonly string[]) => expect.poll(async () =>
    (await who.sees()).map(({ title, start }) => `${title} ${new Date(start).toISOString().slice(5, 16)}`))
    .toEqual(expected);
  /** Opens a new calendar as Ann, makes one booking, and shows the month. */
  async function annWithSync(): Promise<Person> {
    const who = await ann();
    await who.book({ title: 'Sync', room: 'Harbour', from: '09:00', to: '10:00' });
    await who.at('view-month').click();
    await who.seesBooking('Sync', 'committed');
    return who;
  }
  /** Begins to drag the only booking, and moves it over that day. Does not drop it. */
  async function pull(who: Person, date: string): Promise<void> {
    const [from, to] = [await middleOf(who.at('booking')), await middleOf(day(who, date))];
    await who.page.mouse.move(from.x, from.y);
    await who.page.mouse.down();
    await who.page.mouse.move(to.x, to.y, { steps: 5 });
    await who.page.locator('.month-held').waitFor();
  }

  it('moves a booking to another day by mouse and by keyboard, at the same time of day', async () => {
    const who = await annWithSync();
    await pull(who, '2027-06-24');
    await shoot(who, 'drag');
    await who.page.keyboard.press('Escape');
    await who.page.mouse.up();
    await starts(who, 'Sync 06-16T09:00');
    await pull(who, '2027-06-24');
    await who.page.mouse.up();
    await starts(who, 'Sync 06-24T09:00');
    await who.page.keyboard.press('Enter');
    await who.at('booking-details').waitFor();
    await who.page.keyboard.press('Escape');
    // If a booking is dropped where the drag began, this must not count as a click that opens the
    // booking.
    const back = await middleOf(who.at('booking'));
    await pull(who, '2027-06-25');
    await who.page.mouse.move(back.x, back.y);
    await who.page.mouse.up();
    for (const key of ['ArrowRight', 'ArrowDown']) {
      await who.at('booking').focus();
      await who.page.keyboard.press(`Alt+${key}`);
    }
    await starts(who, 'Sync 07-02T09:00');
    await titleIs(who, 'July 2027');
    await focusedTitle(who).toBe('Sync');
    await who.page.keyboard.press('Control+z');
    await titleIs(who, 'June 2027');
    await focusedTitle(who).toBe('Sync');
    await starts(who, 'Sync 06-25T09:00');
    expect(await who.page.locator('dialog').count()).toBe(0);
    expect(who.errors).toEqual([]);
  });

  it('moves the focus along with a booking that the keyboard moves', async () => {
    const who = await annWithSync();
    await who.press('Sync', 'Alt+ArrowDown');
    await starts(who, 'Sync 06-23T09:00');
    await who.page.keyboard.press('ArrowRight');
    await expect.poll(() => focusedDay(who)).toBe('2027-06-24');
    expect(who.errors).toEqual([]);
  });

  it('keeps the focus on a booking that undo moves to another day', async () => {
    const who = await annWithSync();
    await who.press('Sync', 'Alt+ArrowDown');
    await starts(who, 'Sync 06-23T09:00');
    await focusedTitle(who).toBe('Sync');
    await who.page.keyboard.press('Control+z');
    await starts(who, 'Sync 06-16T09:00');
    await focusedTitle(who).toBe('Sync');
    expect(who.errors).toEqual([]);
  });

  it('keeps what another person changes in a booking while it is being dragged', async () => {
    const who = await ann();
    const bob = await world.arrive('bob');
    await bob.lookAtTheDay();
    await who.book({ title: 'Sync', room: 'Harbour', from: '09:00', to: '10:00' });
    await who.at('view-month').click();
    await who.seesBooking('Sync', 'committed');
    await bob.seesBooking('Sync', 'committed');
    await pull(who, '2027-06-24');
    await bob.press('Sync', 'Alt+ArrowDown');
    await bob.at('view-week').click();
    await bob.press('Sync', 'Alt+ArrowRight');
    await expect.poll(() => who.page.locator('.month-held').textContent()).toBe('09:15Sync');
    await starts(who, 'Sync 06-17T09:15', 'Sync 06-24T09:15');
    await who.page.mouse.up();
    await starts(who, 'Sync 06-24T09:15');
    expect([...who.errors, ...bob.errors]).toEqual([]);
  });

  it('moves a booking to another day by a long touch, on a phone from the list below the month', async () => {
    for (const viewport of [{ width: 1024, height: 768 }, { width: 390, height: 800 }]) {
      const who = await ann({ hasTouch: true, colorScheme: 'dark' });
      await who.book({ title: 'Sync', room: 'Harbour', from: '09:00', to: '10:00' });
      await who.page.setViewportSize(viewport);
      await who.at('view-month').click();
      await who.seesBooking('Sync', 'committed');
      const device = await who.page.context().newCDPSession(who.page);
      const touch = (type: 'touchStart' | 'touchMove' | 'touchEnd', ...touchPoints: { x: number; y: number }[]) =>
        device.send('Input.dispatchTouchEvent', { type, touchPoints });
      await touch('touchStart', await middleOf(who.at('booking')));
      await who.page.locator('.month-held').waitFor();
      await touch('touchMove', await middleOf(day(who, '2027-06-24')));
      await who.page.locator('.month-day:has([data-date="2027-06-24"]) .month-held').waitFor();
      await shoot(who, `touch-${viewport.width}`);
      await touch('touchEnd');
      await starts(who, 'Sync 06-24T09:00');
      await who.page.keyboard.press('Control+z');
      await starts(who, 'Sync 06-16T09:00');
      expect(who.errors).toEqual([]);
    }
  });

  it('counts the bookings that do not fit, and the search still finds them', async () => {
    const who = await ann({ viewport: { width: 1280, height: 650 } });
    for (const hour of ['09', '10', '11', '12'])
      await who.book({ title: `At ${hour}`, room: 'Harbour', from: `${hour}:00`, to: `${hour}:30` });
    await who.at('view-month').click();
    await expect.poll(() => who.at('more').textContent()).toBe('+3 more');
    await who.page.setViewportSize({ width: 1280, height: 1000 });
    await expect.poll(() => who.at('booking').count()).toBe(4);
    await who.page.setViewportSize({ width: 1280, height: 650 });
    await expect.poll(() => who.at('booking').count()).toBe(1);
    await who.page.keyboard.press('/');
    await who.at('search-field').fill('12');
    await who.at('found').click();
    await titleIs(who, 'Wednesday, 16 June 2027');
    await who.page.goBack();
    await who.at('more').click();
    await titleIs(who, 'Wednesday, 16 June 2027');
    expect(who.errors).toEqual([]);
  });

  it('shows dots and the list of one day on a phone, and titles on paper', async () => {
    const who = await ann({ viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true });
    await who.at('view-month').tap();
    await day(who, '2027-06-24').tap();
    const list = who.at('day-list');
    await expect.poll(() => list.textContent()).toContain('Nothing is booked on this day.');
    await who.page.locator('.fab').tap();
    await who.at('field-title').fill('Review');
    await expect.poll(() => who.at('field-date').inputValue()).toBe('2027-06-24');
    await expect.poll(async () => {
      // Tap until it has an effect: right after the form has opened, the browser takes a tap for
      // the second half of a double tap.
      if (await who.at('save-booking').isVisible()) await who.at('save-booking').tap();
      return list.getByTestId('booking').textContent();
    }).toBe('09:00Review');
    expect(await who.barriers()).toEqual([]);
    await who.page.emulateMedia({ media: 'print' });
    await list.waitFor({ state: 'detached' });
    expect(await who.at('booking').textContent()).toBe('09:00Review');
    await who.page.emulateMedia({ media: 'screen' });
    await list.getByTestId('open-day').tap();
    await titleIs(who, 'Thu 24 Jun');
    expect(who.errors).toEqual([]);
  });
});
