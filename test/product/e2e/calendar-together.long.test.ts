/**
 * Two people change the same booking, often while one of them is offline. Neither may lose their
 * changes without being told.
 */
import type { Locator } from 'playwright-core';
import { describe, expect, it } from 'vitest';
import { chromiumFor } from './browser.js';
import { days, type Person } from './calendar-person.js';
import { calendarWorld } from './calendar-world.js';

const chromium = chromiumFor('two people who change the same booking');
const nine = { room: 'Harbour', from: '09:00', to: '10:00' } as const;

async function edges(of: Locator): Promise<{ top: number; bottom: number }> {
  const { y, height } = await of.boundingBox() ?? { y: NaN, height: NaN };
  return { top: y, bottom: y + height };
}

describe.runIf(chromium !== undefined)('two people who change the same booking', () => {
  const { first, arrive } = calendarWorld(chromium);

  /**
   * Opens a new calendar as Ann, books an hour from nine to ten, and lets Bob open the same
   * calendar.
   */
  async function annAndBob(): Promise<[Person, Person]> {
    const ann = await first('ann');
    await ann.book({ title: 'Sync', ...nine });
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await bob.seesBooking('Sync', 'committed');
    return [ann, bob];
  }

  /** Opens the booking's form, and returns the times and notes that it shows. */
  async function reads(who: Person, title: string): Promise<string[]> {
    await who.edit(title);
    const fields = ['field-from', 'field-to', 'field-notes'];
    const values = await Promise.all(fields.map((field) => who.at(field).inputValue()));
    await who.page.keyboard.press('Escape');
    return values;
  }

  it('a click on a colleague’s booking shows its details, in which stray keys change nothing', async () => {
    const [ann, bob] = await annAndBob();
    const details = bob.at('booking-details');
    await bob.at('booking').click();
    expect(await details.textContent()).toMatch(/^Sync.*09:00.*Harbour.*Booked by ann/);
    expect(await bob.barriers()).toEqual([]);
    await bob.page.keyboard.type('x\n');
    for (const keys of [['e', 'x', 'Enter'], ['Delete', 'Enter', 'Escape']]) {
      await bob.page.locator('.card:focus').waitFor();
      for (const key of keys) {
        await bob.page.keyboard.press(key);
        if (key === keys[0]) await bob.page.locator('dialog[open]').waitFor();
      }
    }
    await bob.page.locator('dialog').waitFor({ state: 'detached' });
    expect(await bob.sees()).toMatchObject([{ title: 'Sync', stage: 'committed' }]);
    // The owner's Delete needs no question, and closes the details that others have open.
    await bob.press('Sync', 'Enter');
    await details.waitFor();
    await ann.press('Sync', 'Delete');
    await details.waitFor({ state: 'detached' });
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('a private booking shows its words only to its organiser, also in the search and after a refusal', async () => {
    const [ann, bob] = await annAndBob();
    await ann.goOffline();
    await ann.book({ title: 'Dismissal', room: 'Kiln', from: '11:00', to: '12:00', isPrivate: true });
    await bob.book({ title: 'Lunch', room: 'Kiln', from: '11:00', to: '12:00' });
    await bob.inSync();
    await ann.goOnline();
    expect(await ann.isTold(1)).toMatchObject([{ headline: '“Dismissal” was not booked' }]);
    await ann.at('notice-retry').click();
    expect(await ann.at('field-private').isChecked()).toBe(true);
    expect(await ann.barriers()).toEqual([]);
    await ann.at('save-booking').click();
    await ann.seesBooking('Dismissal', 'committed');
    await ann.meets('Sync', 'Dismissal');
    await ann.at('open-search').click();
    await ann.at('search-field').fill('dismissal');
    await ann.at('found').waitFor();

    await bob.seesBooking('Private', 'committed');
    await bob.press('Private', 'Enter');
    await bob.at('is-private').waitFor();
    expect(await bob.at('open-agenda').count()).toBe(0);
    await bob.at('edit-booking').click();
    expect(await bob.at('field-title').isDisabled()).toBe(true);
    expect(await bob.stored()).toContain('Sync');
    expect(await bob.stored()).not.toContain('Dismissal');
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('a series is handed over to a colleague, who gets one notice', async () => {
    const [ann, bob] = await annAndBob();
    await ann.book({ title: 'Stand-up', room: 'Kiln', from: '11:00', to: '12:00', repeats: 'day' });
    await ann.seesBooking('Stand-up', 'committed');
    await ann.knows('bob');
    await ann.press('Stand-up', 'Enter');
    await ann.at('change-organiser').click();
    await ann.at('field-organiser').selectOption('bob');
    expect(await ann.barriers()).toEqual([]);
    await ann.at('save-organiser').click();
    await expect.poll(() => bob.isTold(1)).toMatchObject([{ headline: 'ann has handed “Stand-up” over to you on 10 dates' }]);
    // The notice is in Bob's personal calendar, which the later tests share.
    await bob.at('notice-dismiss').first().click();
    await bob.isTold(0);
    await bob.inSync();
    await bob.meets('Stand-up');
    await ann.meets('Sync');
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('a person who has booked a room cannot be invited for that time', async () => {
    const [ann, bob] = await annAndBob();
    await ann.meets('Sync');
    await bob.at('new-booking').click();
    await bob.at('field-title').fill('Review');
    expect(await bob.at('busy').textContent()).toBe('busy until 10:00');
    await bob.at('field-invite').check();
    await bob.at('save-booking').click();
    expect(await bob.at('booking-dialog').getByRole('alert').textContent())
      .toContain('ann has another meeting: “Sync”, until 10:00');
  });

  it('saving a form changes only what was typed in it, and keeps the changes of others', async () => {
    const [ann, bob] = await annAndBob();
    await ann.edit('Sync');
    await ann.at('field-title').fill('Planning');
    await bob.edit('Sync');
    await bob.at('field-from').fill('14:00');
    await bob.at('field-to').fill('15:00');
    await bob.at('field-notes').fill('Bring maps');
    await bob.at('save-booking').click();
    await expect.poll(() => ann.at('field-from').inputValue()).toBe('14:00');
    await ann.at('save-booking').click();
    await bob.seesBooking('Planning', 'committed');
    expect(await reads(bob, 'Planning')).toEqual(['14:00', '15:00', 'Bring maps']);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('a person who types their name in other letter case on another device is recognized', async () => {
    const laptop = await first('Ada Lovelace');
    await laptop.book({ title: 'Sync', ...nine });
    await laptop.inSync();
    const telephone = await arrive('ada  lovelace ');
    const people = telephone.at('people').locator('li');
    await expect.poll(() => people.allTextContents()).toEqual(['ALAda Lovelacenot you?']);
    await telephone.lookAtTheDay();
    await telephone.seesBooking('Sync', 'committed');
    expect(await telephone.at('booking').getAttribute('data-mine')).toBe('true');
    expect(telephone.errors).toEqual([]);
  });

  it('a person who signs out is told which changes were not sent yet, and finds them after signing in again', async () => {
    const ann = await first('ann');
    await ann.inSync();
    await ann.goOffline();
    await ann.book({ title: 'Sync', ...nine });
    await ann.at('not-you').click();
    await expect.poll(() => ann.at('leave-dialog').textContent()).toContain('1 change by ann');
    expect(await ann.barriers()).toEqual([]);
    await ann.at('leave').click();
    await ann.at('name').fill('ann');
    await ann.at('enter').click();
    await ann.waiting(1);
    await ann.goOnline();
    await ann.inSync();
    await ann.at('not-you').click();
    await ann.at('welcome').waitFor();
    expect(ann.errors).toEqual([]);
  });

  it('cancelling another person’s booking needs a confirmation, and its owner is told and can book it again', async () => {
    const [ann, bob] = await annAndBob();
    await bob.press('Sync', 'Enter');
    await bob.at('cancel-booking').click();
    await bob.page.keyboard.press('Enter');
    await bob.at('cancel-booking').click();
    await bob.at('confirm-cancel').click();
    const [told] = await ann.isTold(1);
    expect(told).toMatchObject({ kind: 'cancelled', headline: 'bob has cancelled “Sync”' });
    expect(told?.text).toContain('Harbour');
    expect(await ann.barriers()).toEqual([]);
    await ann.at('notice-repeat').click();
    await bob.seesBooking('Sync', 'committed');
    await ann.isTold(0);
    expect(await bob.isTold(0)).toEqual([]);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('the owner of a booking that another person moves is told, and can move it back', async () => {
    const [ann, bob] = await annAndBob();
    await bob.press('Sync', 'Alt+ArrowDown');
    const [told] = await ann.isTold(1);
    expect(told?.headline).toMatch(/^bob moved “Sync” to Harbour, .*09:15/);
    expect(told?.text).toMatch(/^It was in Harbour, .*09:00/);
    await bob.page.keyboard.press('Control+z');
    await ann.isTold(0);
    await bob.page.keyboard.press('Control+y');
    await ann.isTold(1);
    await ann.at('notice-repeat').click();
    await ann.isTold(0);
    await expect.poll(async () => (await bob.sees())[0]?.start).toBe(Date.parse('2027-06-16T09:00'));
    expect(await bob.isTold(0)).toEqual([]);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('an owner who books a cancelled booking again in the open form gets no notice of the cancellation', async () => {
    const [ann, bob] = await annAndBob();
    await ann.edit('Sync');
    await ann.at('field-notes').fill('Bring maps');
    await bob.press('Sync', 'Enter');
    await bob.at('cancel-booking').click();
    await bob.at('confirm-cancel').click();
    await expect.poll(() => ann.at('booking-dialog').textContent()).toContain('has cancelled this booking');
    await ann.at('save-booking').click();
    await bob.seesBooking('Sync', 'committed');
    expect(await ann.isTold(0)).toEqual([]);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('if another person books a cancelled booking again, its owner still gets a notice of the cancellation', async () => {
    const [ann, bob] = await annAndBob();
    const cleo = await arrive('cleo');
    await cleo.lookAtTheDay();
    await bob.edit('Sync');
    await bob.at('field-notes').fill('Bring maps');
    await cleo.press('Sync', 'Enter');
    await cleo.at('cancel-booking').click();
    await cleo.at('confirm-cancel').click();
    await expect.poll(() => bob.at('booking-dialog').textContent()).toContain('has cancelled this booking');
    await bob.at('save-booking').click();
    await cleo.seesBooking('Sync', 'committed');
    await ann.isTold(1);
    expect(await bob.isTold(0)).toEqual([]);
    expect([...ann.errors, ...bob.errors, ...cleo.errors]).toEqual([]);
  });

  it('a booking that was moved in steps is refused with one notice, and can be booked at its last place', async () => {
    const [ann, bob] = await annAndBob();
    await bob.goOffline();
    for (const from of ['09:15', '09:30', '09:45']) {
      await bob.press('Sync', 'Alt+ArrowDown');
      const start = Date.parse(`2027-06-16T${from}`);
      await expect.poll(async () => (await bob.sees())[0]?.start).toBe(start);
    }
    await ann.press('Sync', 'Enter');
    await ann.at('cancel-booking').click();
    await ann.inSync();
    await bob.goOnline();
    await bob.inSync();
    const [told] = await bob.isTold(1);
    expect(told?.headline).toBe('“Sync” was not moved');
    await bob.at('notice-retry').click();
    expect(await bob.at('field-from').inputValue()).toBe('09:45');
    expect(await bob.at('field-room').first().inputValue()).toBe('room-harbour');
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('a person who moves a booking offline while another person cancels it gets one notice, and can book it again', async () => {
    const [ann, bob] = await annAndBob();
    await ann.goOffline();
    await ann.press('Sync', 'Alt+ArrowDown');
    await bob.press('Sync', 'Enter');
    await bob.at('cancel-booking').click();
    await bob.at('confirm-cancel').click();
    await bob.inSync();
    await ann.goOnline();
    await ann.inSync();
    const [told] = await ann.isTold(1);
    expect(told).toMatchObject({ headline: '“Sync” was not moved', text: 'bob has cancelled “Sync”.' });
    await ann.at('notice-retry').click();
    await ann.at('save-booking').click();
    await bob.seesBooking('Sync', 'committed');
    expect(await bob.sees()).toHaveLength(1);
    expect(await ann.isTold(0)).toEqual([]);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('a person who booked a room that was removed is told so, and offered another room', async () => {
    const [ann, bob] = await annAndBob();
    await bob.goOffline();
    await bob.book({ title: 'Late', room: 'Kiln', from: '14:00', to: '15:00' });
    await ann.at('edit-room-kiln').click();
    await ann.at('remove-room').click();
    await ann.inSync();
    await bob.goOnline();
    const [told] = await bob.isTold(1);
    expect(told).toMatchObject({ headline: '“Late” was not booked', text: 'That room no longer exists.' });
    await bob.at('notice-retry').click();
    await bob.at('save-booking').click();
    expect((await ann.seesBooking('Late', 'committed')).room).toBe('room-assembly');
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('if the room is taken on some dates of a series, each of these dates can be booked at another time', async () => {
    const [ann, bob] = await annAndBob();
    const repeat = async (who: Person, title: string, times: string): Promise<void> => {
      await who.at('new-booking').click();
      await who.at('field-title').fill(title);
      await who.at('field-from').fill('11:00');
      await who.at('field-to').fill('12:00');
      await who.at('field-notes').fill('Bring maps');
      await who.at('field-repeat').selectOption('week');
      await who.at('field-times').fill(times);
      await who.at('save-booking').click();
    };
    await bob.goOffline();
    await repeat(bob, 'Bob’s', '6');
    await repeat(ann, 'Ann’s', '5');
    await ann.inSync();
    await bob.goOnline();
    expect(await bob.isTold(1)).toMatchObject([{
      headline: '“Bob’s” was not booked on 5 dates', text: days('Wed 16 Jun; Wed 23 Jun; Wed 30 Jun and 2 more.'),
    }]);
    const dates = bob.at('notice-dates');
    await dates.locator('summary').click();
    await dates.getByTestId('notice-retry').first().click();
    expect(await bob.at('field-notes').inputValue()).toBe('Bring maps');
    await bob.at('save-booking').click();
    await bob.seesBooking('Bob’s', 'committed');
    await expect.poll(() => dates.getByTestId('notice-retry').count()).toBe(4);
    expect(await bob.barriers()).toEqual([]);
    await bob.at('notice-dismiss').click();
    expect(await bob.isTold(0)).toEqual([]);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('an open form says that its room has been removed, and cannot be saved with it', async () => {
    const [ann, bob] = await annAndBob();
    await bob.at('new-booking').click();
    await bob.at('field-title').fill('Late');
    await bob.at('field-room').selectOption('room-kiln');
    await ann.at('edit-room-kiln').click();
    await ann.at('remove-room').click();
    const chosen = bob.at('field-room').locator('option:checked');
    await expect.poll(() => chosen.textContent()).toBe('This room has been removed');
    expect(await bob.at('availability').count()).toBe(0);
    await bob.at('save-booking').click();
    await expect.poll(() => bob.at('booking-dialog').locator('[role=alert]').textContent())
      .toBe('A room has been removed. Choose another one.');
    await bob.at('field-room').selectOption('room-orchard');
    await bob.at('save-booking').click();
    expect((await ann.seesBooking('Late', 'committed')).room).toBe('room-orchard');
  });

  it('the messages at the bottom of the page do not cover each other', async () => {
    const [ann, bob] = await annAndBob();
    const title = 'An interview with somebody whose name is rather long';
    await ann.book({ title, room: 'Kiln', from: '14:00', to: '15:00' });
    for (const each of [title, 'Sync']) {
      await bob.seesBooking(each, 'committed');
      await bob.press(each, 'Enter');
      await bob.at('cancel-booking').click();
      await bob.at('confirm-cancel').click();
    }
    await ann.at('toast').nth(1).waitFor();
    await ann.page.keyboard.press('Control+z');
    await expect.poll(() => ann.at('word').textContent()).toContain(title);
    await ann.at('board-empty').waitFor();
    const word = await edges(ann.page.locator('.word'));
    const toasts = await edges(ann.at('toasts'));
    const empty = await edges(ann.at('board-empty'));
    expect(toasts.bottom).toBeLessThanOrEqual(word.top);
    expect(empty.bottom).toBeLessThanOrEqual(toasts.top);
  });

  it('notices fade out by themselves, but stay in the list until they are dismissed', async () => {
    const [ann, bob] = await annAndBob();
    const titles = ['Sync', 'One', 'Two', 'Three'];
    for (const [index, title] of titles.entries()) {
      const [from, to] = [`${9 + 2 * index}:00`, `${10 + 2 * index}:00`];
      if (index > 0) await ann.book({ title, room: 'Harbour', from, to });
      await bob.seesBooking(title, 'committed');
      await bob.press(title, 'Alt+ArrowDown');
    }
    await ann.at('toast').first().waitFor();
    await expect.poll(() => ann.at('toast').count()).toBe(0);
    await ann.isTold(4);
    await ann.at('dismiss-all').press('Enter');
    await ann.isTold(0);
    await ann.page.keyboard.press('Escape');
    await ann.at('notices').waitFor({ state: 'detached' });
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });
});
