/** People write an agenda together, and see what the others do, in real browsers. */
import { describe, expect, it } from 'vitest';
import { chromiumFor } from './browser.js';
import { calendarWorld } from './calendar-world.js';

const chromium = chromiumFor('the agenda');
const PATIENCE = { timeout: 30_000 };
const PHONE = { viewport: { width: 390, height: 600 } };

describe.runIf(chromium !== undefined)('people who share a calendar', () => {
  const world = calendarWorld(chromium);

  it('write an agenda together, and are told about words that lost their place or were refused', async () => {
    const ann = await world.first('Ann');
    const ben = await world.arrive('Ben');
    await ben.lookAtTheDay();
    await ann.knows('Ben');
    await ann.book({ title: 'Launch', room: 'Harbour', from: '10:00', to: '11:00', invited: ['Ben'] });
    await ann.seesBooking('Launch', 'committed');
    const hasEditor = () => ann.page.evaluate(() =>
      performance.getEntriesByType('resource').some(({ name }) => name.includes('AgendaEditor')));
    expect(await hasEditor()).toBe(false);
    await ann.openAgenda('Launch');
    expect(await hasEditor()).toBe(true);
    await ann.page.keyboard.type('# Goals\nDates.\nTests.');
    await ben.openAgenda('Launch');
    await ben.readsAgenda('h3 Goals', 'p Dates.', 'p Tests.');
    await ben.page.keyboard.press('Control+End');
    await expect.poll(() => ann.page.locator('.oxbow-cursor').allTextContents(), PATIENCE).toEqual(['Ben']);

    for (const person of [ann, ben]) await person.goOffline();
    await ben.at('agenda-text').press('Control+End');
    await ben.page.keyboard.type('We need testers.', { delay: 80 });
    await ben.waiting(1);
    await ben.page.reload();
    await ann.at('agenda-text').press('Control+End');
    for (let left = '\nTests.'.length; left > 0; left--) await ann.page.keyboard.press('Backspace');
    await ann.goOnline();
    await ann.inSync();
    await ben.goOnline();
    await ann.readsAgenda('h3 Goals', 'p Dates.', 'p We need testers.');
    await ben.inSync();
    expect((await ben.isTold(2))[1]).toMatchObject({
      headline: 'Your words have moved in the agenda of “Launch”',
      text: 'Ann deleted the passage you were editing. Your words are still in the agenda.',
    });
    expect(await ben.at('notice-words').innerText()).toBe('We need testers.');
    await ben.at('notice-agenda').click();
    await ben.readsAgenda('h3 Goals', 'p Dates.', 'p We need testers.');
    expect(await ben.barriers()).toEqual([]);
    await ben.at('notice-dismiss').click();

    await ben.goOffline();
    await ben.at('agenda-text').press('Control+End');
    await ben.page.keyboard.type('\nBudget.');
    await ann.press('Launch', 'Enter');
    await ann.at('cancel-booking').press('Enter');
    await ann.inSync();
    expect(await ann.at('agenda-text').getAttribute('contenteditable')).toBe('false');
    await ben.goOnline();
    // His invitation counts as a notice, too, until he learns of the cancellation.
    await expect.poll(() => ben.isTold(2)).toMatchObject([
      { headline: 'Ann has cancelled “Launch”' }, { headline: 'Your words are not in the agenda of “Launch”' },
    ]);
    await ann.page.getByLabel('Close the agenda').press('Control+z');
    await ben.at('notice-repeat').click();
    await ann.readsAgenda('h3 Goals', 'p Dates.', 'p We need testers.', 'p Budget.');

    await ann.at('open-search').click();
    await ann.at('search-field').fill('budget');
    await expect.poll(() => ann.at('found').allInnerTexts()).toEqual([expect.stringContaining('Launch')]);
    expect([...ann.errors, ...ben.errors]).toEqual([]);
  }, 120_000);

  it('see the booking that another one drags, and the board scrolls to their own one that has moved', async () => {
    const ann = await world.first('Ann');
    await ann.book({ title: 'Planning', room: 'Orchard', from: '10:00', to: '11:00' });
    const { start } = await ann.seesBooking('Planning', 'committed');
    await ann.page.setViewportSize(PHONE.viewport);
    const ben = await world.arrive('Ben');
    await ben.lookAtTheDay();
    await ben.seesBooking('Planning', 'committed');
    const { x = 0, y = 0 } = await ben.at('booking').boundingBox() ?? {};
    await ben.page.mouse.move(x + 30, y + 10);
    await expect.poll(() => ann.at('pointer').allTextContents(), PATIENCE).toEqual(['Ben']);
    await ben.page.mouse.down();
    await ben.page.mouse.move(x + 30, y + 10 + 8 * 60, { steps: 8 });
    const later = String(start + 8 * 3_600_000);
    await expect.poll(() => ann.at('dragged').getAttribute('data-start'), PATIENCE).toBe(later);
    await ben.page.mouse.up();
    await ann.at('dragged').waitFor({ state: 'detached' });
    const isInSight = () => ann.at('booking').evaluate((card) => {
      const { top, left } = card.getBoundingClientRect();
      return [card.getAttribute('data-start'), top > 0 && top < innerHeight && left < innerWidth];
    });
    await expect.poll(isInSight, PATIENCE).toEqual([later, true]);
    expect([...ann.errors, ...ben.errors]).toEqual([]);
  });

  it('find sample bookings in the calendar of a new server, unless the address names a space', async () => {
    const dana = await world.arrive('Dana', {}, '?space=team-42');
    await dana.at('no-rooms').waitFor();
    await dana.page.addInitScript(`new MutationObserver(() => {
      window.hasLookedEmpty ||= document.body?.textContent.includes('No rooms yet');
    }).observe(document, { subtree: true, childList: true, characterData: true })`);
    await dana.page.goto(new URL('/', dana.page.url()).href);
    await expect.poll(() => dana.at('booking').count(), PATIENCE).toBe(20);
    expect(await dana.page.evaluate('window.hasLookedEmpty')).toBe(false);
    expect([await dana.at('space').innerText(), dana.errors]).toEqual(['Riverside Studio', []]);
  });
});
