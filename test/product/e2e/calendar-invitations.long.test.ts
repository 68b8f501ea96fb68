/**
 * People invite each other to meetings, online and offline. A meeting must be in the calendars of
 * all its people or in none.
 */
import { describe, expect, it, vi } from 'vitest';
import { chromiumFor } from './browser.js';
import { calendarWorld } from './calendar-world.js';

// Each test opens three pages, which takes minutes while the machine is busy.
vi.setConfig({ testTimeout: 300_000 });

const chromium = chromiumFor('invitations');
const ten = { from: '10:00', to: '11:00', invited: ['cal'] } as const;

describe.runIf(chromium !== undefined)('invitations', () => {
  const { first, arrive } = calendarWorld(chromium);

  it('of one person to two meetings at the same hour: one meeting is made, and the author of the other is told why', async () => {
    const ann = await first('ann');
    const bob = await arrive('bob');
    const cal = await arrive('cal');
    await bob.lookAtTheDay();
    await cal.lookAtTheDay();
    await ann.knows('cal');
    await bob.knows('cal');
    await bob.goOffline();
    await bob.book({ title: 'Review', room: 'Orchard', anyRoom: true, ...ten });
    await bob.seesBooking('Review', 'tentative');
    await bob.meets('Review');
    await ann.book({ title: 'Planning', room: 'Harbour', ...ten });
    await cal.seesBooking('Planning', 'committed');
    await bob.goOnline();
    const [told] = await bob.isTold(1);
    expect(told).toMatchObject({
      headline: '“Review” was not booked',
      text: expect.stringMatching(/^cal has another meeting at that time: .*16 Jun.*11:00\.$/),
    });
    await ann.meets('Planning');
    await cal.meets('Planning');
    await bob.meets();
    expect(await cal.isTold(1))
      .toMatchObject([{ kind: 'invited', headline: 'ann has invited you to “Planning”' }]);
    expect(await cal.at('booking').getAttribute('title')).toContain('ann with cal');
    await cal.at('notice-dismiss').click();
    await cal.isTold(0);
    for (const person of [ann, bob, cal]) {
      await person.inSync();
      await person.seesBooking('Planning', 'committed');
      expect((await person.sees()).map(({ title }) => title)).toEqual(['Planning']);
      expect(person.errors).toEqual([]);
    }
  });

  it('can be changed later and undone', async () => {
    // Use people whom no other test has invited, so that their own calendars are empty.
    const dee = await first('dee');
    const eli = await arrive('eli');
    const fay = await arrive('fay');
    for (const person of [eli, fay]) await person.lookAtTheDay();
    await dee.knows('eli', 'fay');
    await dee.book({ title: 'Planning', room: 'Harbour', from: '10:00', to: '11:00' });
    await dee.seesBooking('Planning', 'committed');
    await dee.meets('Planning');
    await dee.reinvite('Planning', { eli: true });
    await eli.meets('Planning');
    await dee.reinvite('Planning', { eli: false, fay: true });
    await fay.meets('Planning');
    await eli.meets();
    await dee.page.keyboard.press('Control+z');
    await eli.meets('Planning');
    await fay.meets();
  });
});
