/**
 * Users change a series of repeated bookings at once. The tests check which dates are changed, what
 * happens to dates on which the room is taken, and how to undo the change. They also check bookings
 * of whole days.
 */
import { join } from 'node:path';
import type { BrowserContextOptions } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { chromiumFor } from './browser.js';
import { days, type Person } from './calendar-person.js';
import { calendarWorld } from './calendar-world.js';

const chromium = chromiumFor('series in the calendar');

describe.runIf(chromium !== undefined)('series in the calendar', () => {
  const { first, arrive } = calendarWorld(chromium);

  /** Books an hour on each weekday in the room Assembly. */
  async function repeats(who: Person, booking: { title: string; times: string; from: string }) {
    await who.at('new-booking').click();
    await who.at('field-title').fill(booking.title);
    await who.at('field-room').first().selectOption('room-assembly');
    await who.at('field-from').fill(booking.from);
    await who.at('field-repeat').selectOption('weekday');
    await who.at('field-times').fill(booking.times);
    await who.at('save-booking').click();
  }

  /** Opens a new calendar as Ann, with the series “Stand-up” from Monday to Friday at nine. */
  async function annWithSeries(options: BrowserContextOptions = {}): Promise<Person> {
    const ann = await first('ann', options);
    await ann.at('go-to-date').fill('2027-06-14');
    await repeats(ann, { title: 'Stand-up', times: '5', from: '09:00' });
    await ann.at('view-week').click();
    await ann.inSync();
    return ann;
  }
  const says = (who: Person, text: string) =>
    expect.poll(() => who.at('word').textContent()).toBe(text);
  /** Waits until the board shows these bookings, such as “Mon 9 Stand-up”. */
  const shows = (who: Person, expected: readonly string[]) => expect.poll(async () =>
    (await who.sees()).toSorted((a, b) => a.start - b.start).map(({ title, start }) => {
      const at = new Date(start);
      return `${at.toLocaleDateString('en-GB', { weekday: 'short' })} ${at.getHours()} ${title}`;
    })).toEqual(expected);
  const shots = process.env['OXBOW_SHOTS'];
  async function shoot(who: Person, name: string): Promise<void> {
    if (shots !== undefined) await who.page.screenshot({ path: join(shots, `series-${name}.png`) });
  }
  const open = (who: Person, index: number) =>
    who.page.locator('[data-testid=booking][data-title="Stand-up"]').nth(index).press('e');

  it('a change can apply to one date, to the later dates or to all future dates, and can be undone', async () => {
    const ann = await annWithSeries();
    await open(ann, 1);
    await ann.at('field-title').fill('Daily');
    await ann.at('save-booking').click();
    expect(await ann.at('booking-dialog').textContent()).toContain('This booking repeats.');
    await ann.page.keyboard.press('Enter');
    await ann.at('change-one').waitFor({ state: 'detached' });
    await ann.at('save-booking').click();
    await ann.at('change-one').click();
    await shows(ann, ['Mon 9 Stand-up', 'Tue 9 Daily', 'Wed 9 Stand-up', 'Thu 9 Stand-up', 'Fri 9 Stand-up']);
    await open(ann, 1);
    await ann.at('field-from').fill('14:00');
    await ann.at('save-booking').click();
    await ann.at('change-following').click();
    await says(ann, '“Stand-up” changed on 3 dates.');
    const halved = ['Mon 9 Stand-up', 'Tue 9 Daily', 'Wed 14 Stand-up', 'Thu 14 Stand-up', 'Fri 14 Stand-up'];
    await shows(ann, halved);
    // Move this date to the next day, where the series has a date already.
    await open(ann, 1);
    await ann.at('field-date').fill('2027-06-17');
    await ann.at('field-title').fill('Sync');
    await ann.at('save-booking').click();
    await ann.at('change-coming').click();
    await says(ann, '“Sync” changed on 5 dates.');
    await shows(ann, ['Tue 9 Sync', 'Wed 9 Sync', 'Thu 14 Sync', 'Fri 14 Sync', 'Sat 14 Sync']);
    await ann.page.keyboard.press('Control+z');
    await says(ann, 'Undone: “Sync” changed on 5 dates.');
    await shows(ann, halved);
    await ann.inSync();
    expect(await ann.isTold(0)).toEqual([]);
    expect(ann.errors).toEqual([]);
  });

  it('dates whose room is taken stay where they are, are reported in one notice, and can be moved one by one', async () => {
    const ann = await annWithSeries();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await ann.goOffline();
    await repeats(bob, { title: 'Bob’s', times: '2', from: '14:00' });
    await bob.inSync();
    await open(ann, 0);
    await ann.at('field-from').fill('14:00');
    await ann.at('save-booking').click();
    await ann.at('change-following').click();
    await ann.goOnline();
    await ann.inSync();
    expect(await ann.isTold(1)).toMatchObject([{
      headline: '“Stand-up” was not moved on 2 dates', text: days('Wed 16 Jun; Thu 17 Jun.'),
    }]);
    const dates = ann.at('notice-dates');
    await dates.locator('summary').click();
    expect(await dates.locator('li').first().textContent())
      .toMatch(/Wed,? 16 Jun, 09:00–10:00: Assembly is taken by “Bob’s” \(bob\)/);
    await shoot(ann, 'told');
    await dates.getByTestId('notice-retry').first().click();
    await ann.at('field-room').first().selectOption('room-kiln');
    await ann.at('save-booking').click();
    expect(await ann.isTold(1)).toMatchObject([{ headline: expect.stringMatching(/^“Stand-up” was not moved on \w+,? \d+ Jun/) }]);
    await shows(ann, [
      'Mon 14 Stand-up', 'Tue 14 Stand-up', 'Wed 14 Bob’s', 'Wed 14 Stand-up',
      'Thu 9 Stand-up', 'Thu 14 Bob’s', 'Fri 14 Stand-up',
    ]);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('the form stays open if no date can move, and says which booking is in the way', async () => {
    const ann = await annWithSeries();
    await open(ann, 3);
    await ann.at('field-date').fill('2027-06-14');
    await ann.at('save-booking').click();
    await ann.at('change-following').click();
    expect(await ann.at('booking-dialog').locator('[role=alert]').textContent())
      .toBe('Taken: “Stand-up”, ann, until 10:00 on Mon 14 Jun. Choose another time or room.');
    expect(ann.errors).toEqual([]);
  });

  it('the owner of a series that a colleague moves gets one notice, and can move it back', async () => {
    const ann = await annWithSeries();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await open(bob, 0);
    await bob.at('field-room').selectOption('room-kiln');
    await bob.at('save-booking').click();
    await bob.at('change-following').click();
    // Each date is an update of its own, so the notice may grow.
    await expect.poll(() => ann.isTold(1)).toMatchObject([{
      headline: 'bob moved “Stand-up” on 3 dates', text: days('Wed 16 Jun; Thu 17 Jun; Fri 18 Jun.'),
    }]);
    await ann.at('notice-repeat').first().click();
    await ann.isTold(0);
    await expect.poll(async () => new Set((await ann.sees()).map(({ room }) => room)))
      .toEqual(new Set(['room-assembly']));
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('an exported series is still a series in the calendar that imports it', async () => {
    const ann = await annWithSeries();
    const [file] = await Promise.all([ann.page.waitForEvent('download'), ann.at('export').click()]);
    const bob = await first('bob');
    await bob.at('import').click();
    await bob.at('import-file').setInputFiles(await file.path());
    await bob.at('import-start').click();
    await expect.poll(() => bob.at('import-done').textContent()).toContain('5 bookings added.');
    await shoot(bob, 'imported');
    await bob.page.keyboard.press('Escape');
    await bob.at('view-week').click();
    const week = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri'];
    await shows(bob, week.map((day) => `${day} 9 Stand-up`));
    await open(bob, 0);
    await bob.at('field-title').fill('Daily');
    await bob.at('save-booking').click();
    await bob.at('change-following').click();
    await shows(bob, week.map((day) => `${day} 9 Daily`));
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('a booking repeats every second week until an end date, and Delete asks which dates to cancel', async () => {
    const ann = await first('ann');
    await ann.page.keyboard.press('c');
    await ann.at('field-title').fill('Retro');
    await ann.at('field-repeat').selectOption('Every second week');
    await ann.at('field-ends').selectOption('On a date');
    expect(await ann.at('field-until').inputValue()).toBe('2027-10-20');
    await ann.at('field-until').fill('2027-07-14');
    await ann.page.reload();
    await ann.at('save-booking').click();
    await says(ann, '“Retro” booked on 3 dates.');
    await ann.seesBooking('Retro', 'committed');
    await ann.press('Retro', 'Delete');
    await ann.at('cancel-following').click();
    await says(ann, '“Retro” cancelled on 3 dates.');
    expect(ann.errors).toEqual([]);
  });

  it('an extension goes on after the last date, even if that was cancelled', async () => {
    const ann = await annWithSeries();
    const dates = ann.page.locator('[data-testid=booking][data-title="Stand-up"]');
    await dates.last().press('Delete');
    await expect.poll(() => dates.count()).toBe(4);
    await dates.first().click();
    await ann.at('extend-series').click();
    await ann.at('field-times').fill('2');
    expect(await ann.at('extend-dialog').textContent()).toMatch(/ends on Fri,? 18 Jun( 2027)?, not counting moves and cancellations\./);
    expect(await ann.at('dates').textContent()).toMatch(/^2 dates from Mon,? 21 Jun( 2027)? until Tue,? 22 Jun( 2027)?$/);
    await shoot(ann, 'extend');
    await ann.at('save-extension').click();
    await says(ann, '“Stand-up” extended by 2 dates.');
    await shows(ann, ['Mon', 'Tue', 'Wed', 'Thu'].map((day) => `${day} 9 Stand-up`));
    expect(ann.errors).toEqual([]);
  });

  it('a series that is handed over from its middle still repeats until its last date', async () => {
    const ann = await annWithSeries();
    await (await arrive('bob')).inSync();
    const dates = ann.page.locator('[data-testid=booking][data-title="Stand-up"]');
    await dates.nth(2).click();
    await ann.at('change-organiser').click();
    await ann.at('field-organiser').selectOption('bob');
    await shoot(ann, 'hand-over');
    await ann.at('save-organiser').click();
    await dates.first().click();
    expect(await ann.at('booking-details').textContent()).toMatch(/Repeats until Fri,? 18 Jun/);
    await ann.at('cancel-booking').click();
    expect(await ann.at('booking-details').textContent())
      .toMatch(/4 more until Fri,? 18 Jun( 2027)?\)\. The dates that have another organiser will stay\./);
    await shoot(ann, 'handed-over');
    await ann.at('cancel-following').click();
    await shows(ann, ['Wed', 'Thu', 'Fri'].map((day) => `${day} 9 Stand-up`));
    expect(ann.errors).toEqual([]);
  });

  it('the form stays open if a date can’t become private because of its agenda, and names that date', async () => {
    const ann = await annWithSeries();
    await open(ann, 2);
    await ann.at('open-agenda').click();
    await ann.at('agenda-text').pressSequentially('Budget');
    await ann.inSync();
    await open(ann, 0);
    await ann.at('field-private').check();
    await ann.at('save-booking').click();
    await ann.at('change-following').click();
    expect(await ann.at('booking-dialog').locator('[role=alert]').textContent())
      .toMatch(/^The team can read the agenda of Wed,? 16 Jun( 2027)?\. Delete that text to make these dates private\.$/);
    await shoot(ann, 'private');
    await shows(ann, ['Mon', 'Tue', 'Wed', 'Thu', 'Fri'].map((day) => `${day} 9 Stand-up`));
    await ann.page.setViewportSize({ width: 390, height: 800 });
    await shoot(ann, 'private-narrow');
    expect(ann.errors).toEqual([]);
  });

  it('a checkbox books the whole day', async () => {
    const ann = await annWithSeries();
    await ann.at('new-booking').click();
    await ann.at('field-title').fill('Offsite');
    await ann.at('field-date').fill('2027-06-19');
    await ann.at('field-all-day').check();
    expect(await ann.at('field-from').count()).toBe(0);
    await ann.at('save-booking').click();
    const { start, end } = await ann.seesBooking('Offsite', 'committed');
    expect([new Date(start).getHours(), end - start]).toEqual([0, 24 * 3_600_000]);
    await shoot(ann, 'whole-day');
    await ann.edit('Offsite');
    expect(await ann.at('field-all-day').isChecked()).toBe(true);
    expect(ann.errors).toEqual([]);
  });

  it.each([
    ['wide', 'light', { viewport: { width: 1280, height: 900 } }],
    ['wide', 'dark', { viewport: { width: 1280, height: 900 }, colorScheme: 'dark' }],
    ['narrow', 'light', { viewport: { width: 390, height: 800 }, hasTouch: true }],
    ['narrow', 'dark', { viewport: { width: 390, height: 800 }, hasTouch: true, colorScheme: 'dark' }],
  ] as const)('the question about the dates and the checkbox for whole days are accessible: %s, %s', async (width, light, options) => {
    const { viewport, ...others } = options;
    const ann = await annWithSeries(others);
    await open(ann, 1);
    await ann.page.setViewportSize(viewport);
    await ann.at('field-all-day').check();
    await ann.at('save-booking').click();
    await ann.at('change-coming').waitFor();
    await shoot(ann, `${width}-${light}`);
    expect(await ann.barriers()).toEqual([]);
    for (const choice of ['change-one', 'change-following', 'change-coming']) {
      const box = await ann.at(choice).boundingBox();
      expect(box === null ? Infinity : box.x + box.width).toBeLessThanOrEqual(viewport.width);
    }
  });
});
