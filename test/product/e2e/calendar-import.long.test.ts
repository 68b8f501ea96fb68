/** The dialog that imports calendar files: what it asks and reports before anything is booked. */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { chromiumFor } from './browser.js';
import { example } from './calendar-page.js';
import type { Person } from './calendar-person.js';
import { calendarWorld } from './calendar-world.js';

const chromium = chromiumFor('the import of calendar files');

describe.runIf(chromium !== undefined)('the import of calendar files', () => {
  const { first, arrive } = calendarWorld(chromium);

  async function choose(who: Person, name: string): Promise<void> {
    await who.at('import').click();
    await who.at('import-room').selectOption('room-harbour');
    await who.at('import-file').setInputFiles(join(example, `src/ics/fixtures/cases/${name}`));
    await who.at('import-count').waitFor();
  }

  it('asks for an unknown time zone, and books the event only after the answer', async () => {
    const ann = await first('ann', { timezoneId: 'Europe/Berlin' });
    await choose(ann, 'zone-unknown.ics');
    const question = ann.at('import-zone');
    await expect.poll(() => question.textContent()).toContain('Which time zone is “Team time”?');
    expect(await question.locator('li').textContent()).toMatch(/^9 in an unknown zoneTue.* 12 Jan.*, 09:00$/);
    expect(await ann.at('import-problem').textContent()).toContain('This event is left out');
    expect(await ann.at('import-start').isDisabled()).toBe(true);

    await ann.at('import-zone-choice').selectOption('Asia/Tokyo');
    expect(await ann.at('import-problem').count()).toBe(0);
    await ann.at('import-start').click();
    await expect.poll(() => ann.at('import-done').textContent()).toContain('1 booking added');
    await ann.page.keyboard.press('Escape');
    await ann.at('go-to-date').fill('2027-01-12');
    const { start } = await ann.seesBooking('9 in an unknown zone', 'committed');
    expect(new Date(start).toISOString()).toBe('2027-01-12T00:00:00.000Z');
    expect(ann.errors).toEqual([]);
  });

  it('asks which of two rooms a location means, and names a colleague’s booking that it cannot move', async () => {
    async function chooseReview(who: Person, hour: number): Promise<void> {
      const text = `BEGIN:VEVENT\nUID:a\nSUMMARY:Review\nLOCATION:Harbour | Kiln\nDTSTART:20270616T${hour}0000\nDURATION:PT1H\nEND:VEVENT`;
      await who.at('import').click();
      await who.at('import-file').setInputFiles({ name: 'review.ics', mimeType: 'text/calendar', buffer: Buffer.from(text) });
      await who.at('import-count').waitFor();
    }
    const ann = await first('ann');
    await chooseReview(ann, 10);
    expect(await ann.at('import-start').isDisabled()).toBe(true);
    await ann.at('import-location-choice').selectOption('room-kiln');
    expect(await ann.at('import-start').textContent()).toBe('Import 1 booking');
    await ann.at('import-start').click();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    expect(await bob.seesBooking('Review', 'committed')).toMatchObject({ room: 'room-kiln' });

    await chooseReview(bob, 14);
    expect(await bob.at('import-differing').textContent()).toMatch(/Review stays in Kiln, .*10:00.*The file has it in .*14:00.*It belongs to ann/);
    expect(await bob.at('import-start').textContent()).toBe('Import');
    expect(await bob.barriers()).toEqual([]);

    await ann.page.keyboard.press('Escape');
    await chooseReview(ann, 14);
    expect(await ann.at('import-start').textContent()).toBe('Update 1 booking');
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });

  it('lists a date that was cancelled here, and books it again only with a tick', async () => {
    const ann = await first('ann');
    async function chooseCourse(): Promise<void> {
      const text = 'BEGIN:VEVENT\nUID:a\nSUMMARY:Course\nLOCATION:Kiln\nDTSTART:20270616T100000\nDURATION:PT1H\nRRULE:FREQ=WEEKLY;COUNT=3\nEND:VEVENT';
      await ann.at('import').click();
      await ann.at('import-file').setInputFiles({ name: 'course.ics', mimeType: 'text/calendar', buffer: Buffer.from(text) });
      await ann.at('import-count').waitFor();
    }
    async function importIt(report: string): Promise<void> {
      await ann.at('import-start').click();
      await expect.poll(() => ann.at('import-done').textContent()).toContain(report);
      await ann.page.keyboard.press('Escape');
    }
    await chooseCourse();
    await importIt('3 bookings added');
    await ann.press('Course', 'Delete');
    await ann.at('confirm-cancel').click();

    await chooseCourse();
    expect(await ann.at('import-cancelled-here').textContent()).toMatch(/^1 event was cancelled in this calendar\.CourseWed,? 16 Jun/);
    expect(await ann.barriers()).toEqual([]);
    await importIt('Nothing was added.2 events were imported before.1 event stays cancelled.');
    await chooseCourse();
    await ann.at('import-restore').check();
    await importIt('1 booking added');
    await ann.seesBooking('Course', 'committed');
    expect(ann.errors).toEqual([]);
  });

  it('says why a ZIP file, an answer to an invitation and events with one uid are not booked', async () => {
    const ann = await first('ann', { timezoneId: 'Europe/Berlin' });
    const told = [
      ['export-of-google.zip', 'This is a ZIP file. Unpack it', true],
      ['proposal-of-another-time.ics', 'it is an answer to an invitation', true],
      ['different-events-with-one-uid.ics', '"Course A" is left out', false],
    ] as const;
    for (const [name, words, isEmpty] of told) {
      await choose(ann, name);
      expect(await ann.at('import-problem').first().textContent()).toContain(words);
      expect(await ann.at('import-start').isDisabled()).toBe(isEmpty);
      await ann.page.keyboard.press('Escape');
    }
    expect(ann.errors).toEqual([]);
  });
});
