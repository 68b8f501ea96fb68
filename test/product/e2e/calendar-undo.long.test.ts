/**
 * Undo in the calendar, by the button beside the last message and by keyboard. Users can undo
 * several steps, also offline. If a step cannot be undone, the page says why.
 */
import { join } from 'node:path';
import type { BrowserContextOptions } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { chromiumFor } from './browser.js';
import { example } from './calendar-page.js';
import type { Person } from './calendar-person.js';
import { calendarWorld } from './calendar-world.js';

const chromium = chromiumFor('undo in the calendar');
const ten = { room: 'Harbour', from: '10:00', to: '11:00' } as const;

describe.runIf(chromium !== undefined)('undo in the calendar', () => {
  const world = calendarWorld(chromium);
  const { arrive } = world;

  async function first(options: BrowserContextOptions = {}): Promise<Person> {
    const ann = await world.first('ann', options);
    await ann.inSync();
    return ann;
  }
  const says = (who: Person, text: string) =>
    expect.poll(() => who.at('word').textContent()).toBe(text);
  /** The title of each booking and the hour at which it begins. */
  const shown = async (who: Person): Promise<string[]> =>
    (await who.sees()).map(({ title, start }) => `${title} ${new Date(start).getHours()}`);
  const shows = (who: Person, expected: readonly string[]) =>
    expect.poll(() => shown(who)).toEqual(expected);
  async function cancel(who: Person, title: string): Promise<void> {
    await who.press(title, 'Enter');
    await who.at('cancel-booking').click();
  }

  it('the undo button undoes the last step and repeats it, and others see both', async () => {
    const ann = await first();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await ann.book({ title: 'Planning', ...ten });
    await says(ann, '“Planning” booked.');
    // The board gives the focus to a new booking. Wait for that, or it takes the focus away later.
    await ann.seesBooking('Planning', 'committed');
    await ann.page.locator('.card:focus').waitFor();
    const button = ann.page.getByRole('button', { name: 'Undo: “Planning” booked.' });
    // The message stays as long as its button has the focus.
    await button.focus();
    await bob.seesBooking('Planning', 'committed');
    await ann.page.keyboard.press('Enter');
    await says(ann, 'Undone: “Planning” booked.');
    await shows(bob, []);
    // The button keeps the focus, so the same key undoes and repeats.
    await ann.page.keyboard.press('Enter');
    await says(ann, 'Redone: “Planning” booked.');
    await bob.seesBooking('Planning', 'committed');
    expect(await ann.isTold(0)).toEqual([]);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('the message about a change stops speaking of being offline when the user is online', async () => {
    const ann = await first();
    await ann.goOffline();
    await ann.book({ title: 'Planning', ...ten });
    // The message stays as long as the focus is in it.
    await ann.at('undo').focus();
    await says(ann, '“Planning” booked. It becomes final when you are online.');
    await ann.page.keyboard.press('o');
    await says(ann, '“Planning” booked.');
  });

  it('the undo key goes back step by step, also offline, and the server gets the result', async () => {
    const ann = await first();
    await ann.book({ title: 'Planning', ...ten });
    await ann.seesBooking('Planning', 'committed');
    await ann.goOffline();
    await ann.book({ title: 'Review', ...ten, from: '14:00', to: '15:00' });
    await ann.press('Planning', 'Alt+ArrowDown');
    await expect.poll(() => ann.at('word').textContent())
      .toMatch(/^“Planning” moved to .*10:15.*11:15\. It becomes final when you are online\.$/);
    for (let i = 0; i < 3; i++) await ann.press('Planning', 'Alt+ArrowDown');
    await shows(ann, ['Planning 11', 'Review 14']);
    await cancel(ann, 'Planning');
    await says(ann, '“Planning” cancelled. It becomes final when you are online.');
    await shows(ann, ['Review 14']);
    await ann.page.keyboard.press('Control+z');
    await says(ann, 'Undone: “Planning” cancelled.');
    await shows(ann, ['Planning 11', 'Review 14']);
    for (let i = 0; i < 4; i++) await ann.page.keyboard.press('Control+z');
    await shows(ann, ['Planning 10', 'Review 14']);
    await ann.page.keyboard.press('Control+z');
    await says(ann, 'Undone: “Review” booked.');
    await shows(ann, ['Planning 10']);
    await ann.page.keyboard.press('Control+Shift+z');
    await says(ann, 'Redone: “Review” booked.');
    for (let i = 0; i < 2; i++) await ann.page.keyboard.press('Control+z');
    await says(ann, 'Undone: “Planning” booked.');
    await ann.page.keyboard.press('Control+z');
    await says(ann, 'Nothing to undo.');
    await ann.page.keyboard.press('Control+y');
    await ann.goOnline();
    await ann.inSync();
    await shows(ann, ['Planning 10']);
    expect(await ann.isTold(0)).toEqual([]);
    expect(ann.errors).toEqual([]);
  });

  it('a form that was closed by Escape can be opened again with everything typed in it', async () => {
    const ann = await first();
    await ann.at('new-booking').click();
    await ann.page.keyboard.press('Escape');
    await ann.at('booking-dialog').waitFor({ state: 'detached' });
    expect(await ann.at('reopen').count()).toBe(0);
    await ann.at('new-booking').click();
    await ann.at('field-title').fill('Planning');
    await ann.at('field-notes').fill('Bring maps');
    await ann.page.keyboard.press('Escape');
    await ann.at('reopen').click();
    expect(await ann.at('field-notes').inputValue()).toBe('Bring maps');
    await ann.at('save-booking').click();
    await ann.seesBooking('Planning', 'committed');
    expect(ann.errors).toEqual([]);
  });

  it('the page says why a step cannot be undone', async () => {
    const ann = await first();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await bob.book({ title: 'Bob’s', ...ten });
    await ann.seesBooking('Bob’s', 'committed');
    await cancel(ann, 'Bob’s');
    await ann.at('confirm-cancel').click();
    await says(ann, '“Bob’s” cancelled. Only bob can book it again.');
    expect(await ann.at('undo').count()).toBe(0);
    await ann.page.keyboard.press('Control+z');
    await says(ann, 'Not undone: “Bob’s” cancelled. Only bob can book it again.');
    // Ann moves a booking, and Bob takes the place that it had.
    await ann.book({ title: 'Ann’s', ...ten });
    for (let i = 0; i < 4; i++) await ann.press('Ann’s', 'Alt+ArrowDown');
    await ann.seesBooking('Ann’s', 'committed');
    await shows(bob, ['Ann’s 11']);
    await bob.book({ title: 'Bob’s again', ...ten });
    await ann.seesBooking('Bob’s again', 'committed');
    await ann.goOffline();
    await ann.page.keyboard.press('Control+z');
    await expect.poll(() => ann.at('word').textContent())
      .toMatch(/^Not undone: “Ann’s” moved to .*\. Harbour is taken by “Bob’s again” \(bob\)/);
    await ann.goOnline();
    const [told] = await ann.isTold(1);
    expect(told?.headline).toBe('“Ann’s” was not moved');
    await shows(bob, ['Bob’s again 10', 'Ann’s 11']);
    expect(ann.errors).toEqual([]);
  });

  it('an import, a new room and a removed room are undone like any other step', async () => {
    const ann = await first();
    await ann.book({ title: 'Planning', ...ten });
    await ann.at('import').click();
    await ann.at('import-file').setInputFiles(join(example, 'src/ics/fixtures/google.ics'));
    await ann.at('import-room').selectOption('room-harbour');
    await ann.at('import-start').click();
    await ann.at('import-undo').click();
    await says(ann, 'Undone: “google.ics” imported.');
    await ann.at('add-room').click();
    await ann.at('room-name').fill('Attic');
    await ann.at('save-room').click();
    await says(ann, '“Attic” added.');
    await ann.page.keyboard.press('Control+z');
    await says(ann, 'Undone: “Attic” added.');
    await ann.at('edit-room-harbour').click();
    await ann.at('remove-room').click();
    await expect.poll(() => ann.at('room-dialog').textContent()).toContain('still has 1 future booking.');
    await ann.page.keyboard.press('Escape');
    await ann.at('edit-room-kiln').click();
    await ann.at('remove-room').click();
    await says(ann, '“Kiln” removed.');
    await ann.at('room-room-kiln').waitFor({ state: 'detached' });
    await ann.page.keyboard.press('Control+z');
    await ann.at('room-room-kiln').waitFor();
    await shows(ann, ['Planning 10']);
    await ann.page.keyboard.press('Control+z');
    await says(ann, 'Undone: “Planning” booked.');
    expect(ann.errors).toEqual([]);
  });

  it('all later dates of a series are cancelled at once, and undo brings them back', async () => {
    const ann = await first();
    await ann.at('go-to-date').fill('2027-06-15');
    await ann.at('new-booking').click();
    await ann.at('field-title').fill('Stand-up');
    await ann.at('field-repeat').selectOption('weekday');
    await ann.at('field-times').fill('4');
    await expect.poll(() => ann.at('dates').textContent())
      .toMatch(/^4 dates from Tue,? 15 Jun 2027 until Fri,? 18 Jun 2027$/);
    await ann.at('save-booking').click();
    await says(ann, '“Stand-up” booked on 4 dates.');
    await ann.at('view-week').click();
    await expect.poll(async () => (await ann.sees()).length).toBe(4);
    await ann.page.locator('[data-testid=booking]').nth(1).press('Enter');
    await ann.at('cancel-booking').click();
    expect(await ann.at('booking-details').textContent())
      .toMatch(/\(2 more until Fri,? 18 Jun 2027\)\./);
    await ann.at('cancel-following').click();
    await says(ann, '“Stand-up” cancelled on 3 dates.');
    await expect.poll(async () => (await ann.sees()).length).toBe(1);
    await ann.page.keyboard.press('Control+z');
    await expect.poll(async () => (await ann.sees()).length).toBe(4);
    await ann.inSync();
    expect(await ann.isTold(0)).toEqual([]);
    expect(ann.errors).toEqual([]);
  });

  it.each([
    ['wide', 'light', { viewport: { width: 1280, height: 900 } }],
    ['wide', 'dark', { viewport: { width: 1280, height: 900 }, colorScheme: 'dark' }],
    ['narrow', 'light', { viewport: { width: 390, height: 800 }, hasTouch: true }],
    ['narrow', 'dark', { viewport: { width: 390, height: 800 }, hasTouch: true, colorScheme: 'dark' }],
  ] as const)('the message and its undo button are accessible: %s, %s', async (width, light, options) => {
    const { viewport, ...others } = options;
    const ann = await first(others);
    await ann.book({ title: 'Planning', ...ten });
    await says(ann, '“Planning” booked.');
    await ann.at('undo').hover();
    await ann.page.setViewportSize(viewport);
    const shots = process.env['OXBOW_SHOTS'];
    if (shots !== undefined) await ann.page.screenshot({ path: join(shots, `undo-${width}-${light}.png`) });
    expect(await ann.barriers()).toEqual([]);
    const box = await ann.at('undo').boundingBox();
    expect(box === null ? 0 : box.x + box.width).toBeLessThanOrEqual(viewport.width);
  });
});
