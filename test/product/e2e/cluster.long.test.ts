/**
 * Two people use the calendar, each connected to another node of a cluster of three, while the
 * leader is killed without warning several times. Nobody sees an error, and no booking is lost or
 * doubled.
 */
import { describe, expect, it } from 'vitest';
import { chromiumFor } from './browser.js';
import { calendarCluster } from './calendar-cluster.js';

const chromium = chromiumFor('the calendar on a cluster');
/** How many times the leader is killed. */
const KILLS = 3;

describe.runIf(chromium !== undefined)('the calendar on a cluster', () => {
  const { arrive, leader } = calendarCluster(chromium);

  it('users see no error when the leader is killed three times in a row', async () => {
    const ann = await arrive('ann');
    await ann.addStarterRooms();
    await ann.inSync();
    const bob = await arrive('bob');
    await bob.lookAtTheDay();
    await bob.inSync();
    for (let round = 0; round < KILLS; round++) {
      const hour = String(8 + 2 * round).padStart(2, '0');
      const killed = await leader();
      await ann.book({ title: `Ann before ${hour}`, room: 'Harbour', from: `${hour}:00`, to: `${hour}:45` });
      // Take Bob offline, so that he does not see Ann's booking. Otherwise the form would tell him
      // that the room is taken.
      await bob.goOffline();
      await killed.kill();
      const slot = { room: 'Kiln', from: `${hour}:00`, to: `${hour}:45` };
      await ann.book({ title: `Ann after ${hour}`, ...slot });
      await bob.book({ title: `Bob after ${hour}`, ...slot });
      await bob.goOnline();
      await ann.seesBooking(`Ann before ${hour}`, 'committed');
      await ann.inSync();
      await bob.inSync();
      await killed.start();
    }
    await ann.seesTheSameAs(bob);
    const seen = await ann.sees();
    expect(seen.every(({ stage }) => stage === 'committed')).toBe(true);
    const titles = seen.map(({ title }) => title);
    expect(new Set(titles).size).toBe(titles.length);
    // Both asked for the same room. One got it, and the other was told.
    expect(titles).toHaveLength(2 * KILLS);
    const told = [...(await ann.isTold(titles.filter(isBobs).length)), ...(await bob.isTold(KILLS - titles.filter(isBobs).length))];
    expect(told.every(({ kind }) => kind === 'refused')).toBe(true);
    expect([...ann.errors, ...bob.errors]).toEqual([]);
  });
});

const isBobs = (title: string): boolean => title.startsWith('Bob');
