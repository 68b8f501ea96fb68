/** Drags on the calendar's board that are cancelled, and drags that go beyond the end of a day. */
import type { BrowserContextOptions } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { chromiumFor } from './browser.js';
import type { Person } from './calendar-person.js';
import { calendarWorld } from './calendar-world.js';

const chromium = chromiumFor('drags on the board');

interface Point {
  readonly x: number;
  readonly y: number;
}

describe.runIf(chromium !== undefined)('drags on the board', () => {
  const world = calendarWorld(chromium);

  /** Opens a new calendar as Ann, with one booking from nine to ten. */
  async function ann(options: BrowserContextOptions = {}): Promise<Person> {
    const person = await world.first('ann', options);
    await person.book({ title: 'Sync', room: 'Harbour', from: '09:00', to: '10:00' });
    await person.seesBooking('Sync', 'committed');
    return person;
  }
  /**
   * Returns the middle of the booking's card and a point on its lower edge. Dragging the edge
   * changes the end of the booking. First waits until the card stands still: after a booking was
   * made, the board scrolls to it, and a row for whole days may push the hours down.
   */
  async function card(who: Person): Promise<{ middle: Point; edge: Point }> {
    const read = () => who.page.locator('.ec-event:has([data-title=Sync])').boundingBox();
    let box = await read();
    for (let still = 0; still < 3; still++) {
      await who.page.waitForTimeout(50);
      const now = await read();
      if (now?.y !== box?.y || now?.x !== box?.x) still = -1;
      box = now;
    }
    if (box === null) throw new Error('The booking is not to be seen.');
    const x = box.x + box.width / 2;
    return { middle: { x, y: box.y + box.height / 2 }, edge: { x, y: box.y + box.height - 3 } };
  }
  const preview = (who: Person) => who.page.locator('.ec-preview');
  async function pull(who: Person, from: Point, to: Point): Promise<void> {
    await who.page.mouse.move(from.x, from.y);
    await who.page.mouse.down();
    await who.page.mouse.move(to.x, to.y, { steps: 8 });
    await preview(who).first().waitFor();
    // The board follows the mouse only once in each frame, so wait for two frames.
    await who.page.evaluate(() => new Promise((done) => {
      requestAnimationFrame(() => requestAnimationFrame(done));
    }));
  }
  async function nothingHasCome(who: Person, end: number): Promise<void> {
    await expect.poll(() => preview(who).count()).toBe(0);
    // If the drag had changed something or opened a form, that would be visible by then.
    await who.page.waitForTimeout(200);
    expect(await who.page.locator('dialog').count()).toBe(0);
    expect(await who.sees()).toMatchObject([{ title: 'Sync', end }]);
    expect(await who.at('word').textContent()).not.toContain('moved');
    expect(who.errors).toEqual([]);
  }
  const ten = Date.parse('2027-06-16T10:00');

  it('if the system cancels a touch, no booking is made or changed', async () => {
    const who = await ann({ hasTouch: true });
    const device = await who.page.context().newCDPSession(who.page);
    const touch = (type: 'touchStart' | 'touchMove' | 'touchCancel', ...touchPoints: Point[]) =>
      device.send('Input.dispatchTouchEvent', { type, touchPoints });
    const { middle } = await card(who);
    const free = { x: middle.x, y: middle.y + 150 };
    for (const from of [middle, free]) {
      await touch('touchStart', from);
      await who.page.waitForTimeout(500);
      await touch('touchMove', { x: from.x, y: from.y + 60 });
      await preview(who).waitFor();
      await touch('touchCancel');
      await nothingHasCome(who, ten);
    }
  });

  it('Escape cancels moving, resizing and drawing a booking', async () => {
    const who = await ann();
    const { middle, edge } = await card(who);
    const free = { x: middle.x, y: middle.y + 150 };
    for (const from of [middle, edge, free]) {
      await pull(who, from, { x: from.x, y: from.y + 70 });
      await who.page.keyboard.press('Escape');
      await expect.poll(() => preview(who).count()).toBe(0);
      await who.page.mouse.up();
      await nothingHasCome(who, ten);
    }
    // Drag back to the starting point. Releasing the mouse there must not count as a click.
    await pull(who, middle, { x: middle.x, y: middle.y + 40 });
    await who.page.mouse.move(middle.x, middle.y);
    await who.page.keyboard.press('Escape');
    await who.page.mouse.up();
    await nothingHasCome(who, ten);
  });

  it('a booking of a whole day is shown above the hours, and can be dragged and opened there', async () => {
    const who = await ann();
    await who.at('view-week').click();
    await who.book({ title: 'Fair', room: 'Kiln', from: '00:00', to: '00:00' });
    await who.seesBooking('Fair', 'committed');
    const row = who.page.locator('.ec-all-day');
    const box = await row.locator('.card-title', { hasText: 'Fair' }).boundingBox();
    const width = (await who.page.locator('.ec-col-head').last().boundingBox())?.width ?? NaN;
    const from = { x: (box?.x ?? NaN) + 9, y: (box?.y ?? NaN) + 5 };
    await pull(who, from, { x: from.x + width, y: from.y });
    await who.page.mouse.up();
    const fair = async () => (await who.sees()).find(({ title }) => title === 'Fair');
    const [start, end] = [Date.parse('2027-06-17T00:00'), Date.parse('2027-06-18T00:00')];
    await expect.poll(fair).toMatchObject({ start, end });
    await who.page.mouse.click(from.x, from.y);
    await who.at('booking-dialog').waitFor();
    expect(await who.at('field-date').inputValue()).toBe('2027-06-16');
    expect(await who.at('field-all-day').isChecked()).toBe(true);
    expect(who.errors).toEqual([]);
  });

  it('a booking that is dropped above the hours becomes a booking for the whole day', async () => {
    const who = await ann();
    await who.book({ title: 'Fair', room: 'Kiln', from: '00:00', to: '00:00' });
    await who.seesBooking('Fair', 'committed');
    const row = await who.page.locator('.ec-all-day').boundingBox();
    const { middle } = await card(who);
    await pull(who, middle, { x: middle.x, y: (row?.y ?? NaN) + 8 });
    await who.page.mouse.up();
    const day = { start: Date.parse('2027-06-16T00:00'), end: Date.parse('2027-06-17T00:00') };
    await expect.poll(async () => (await who.sees()).find(({ title }) => title === 'Sync'))
      .toMatchObject({ room: 'room-harbour', ...day });
    expect(who.errors).toEqual([]);
  });

  it('a booking cannot be drawn or resized into the next day', async () => {
    const who = await ann();
    await who.at('view-week').click();
    await who.seesBooking('Sync', 'committed');
    const { middle, edge } = await card(who);
    const column = await who.page.locator('.ec-col-head').last().boundingBox();
    const next = column?.width ?? NaN;
    for (const from of [edge, { x: middle.x, y: middle.y + 150 }]) {
      await pull(who, from, { x: from.x + next, y: from.y + 100 });
      await who.page.locator('.ec-not-allowed').waitFor();
      await who.page.mouse.up();
      await nothingHasCome(who, ten);
    }
    await who.press('Sync', 'Alt+Shift+ArrowDown');
    await expect.poll(async () => (await who.sees())[0]?.end).toBe(ten + 15 * 60_000);
  });
});
