import { memory, openReplica } from '@oxbow/sdk/node';
import { describe, expect, it, onTestFinished } from 'vitest';
import { calendar } from '../app.js';
import { searchBookings, type SearchResult } from './search.js';
import type { Team } from './reading.js';
import type { Booking } from '../shapes.js';

const HOUR = 3_600_000;
const now = Date.UTC(2026, 5, 1, 12);
const booking = (id: string, title: string, hours: number, more: Partial<Booking> = {}): Booking => ({
  id, title, room: 'blue', start: now + hours * HOUR, end: now + (hours + 1) * HOUR, by: 'ada', notes: '', createdAt: 0, ...more,
});

async function openTeam(): Promise<Team> {
  const replica = await openReplica({ app: calendar, storage: memory(), user: 'ada' });
  onTestFinished(() => replica.close({ discard: true }));
  const team = await replica.open('team');
  const colour = '#123456';
  team.mutate.addRoom({ id: 'blue', name: 'Blaue Ecke', colour, capacity: 4 });
  team.mutate.addRoom({ id: 'hall', name: 'Hall', colour, capacity: 40 });
  team.mutate.addRoom({ id: 'loft', name: 'Loft', colour, capacity: 2 });
  team.mutate.addPerson({ id: 'ada', name: 'Ada', colour });
  team.mutate.addPerson({ id: 'zoe', name: 'Zoë', colour });
  team.mutate.bookSeries({
    notes: '',
    bookings: [
      booking('past', 'Review', -48),
      booking('longAgo', 'Review', -96, { room: 'loft' }),
      booking('later', 'Review of plans', 72, { room: 'hall', by: 'zoe', notes: 'Bring the café menu' }),
      booking('soon', 'Planning', 2),
      booking('running', 'Design review', -0.5),
    ],
  });
  return team;
}

function search(team: Team, query: string, max = 10): SearchResult {
  return [...searchBookings(team, query, { now, max })].at(-1) ?? { found: [], more: 0 };
}

const idsIn = ({ found }: SearchResult): string[] => found.map((one) => one.booking.id);

describe('the search', () => {
  it('shows future bookings first, the next one at the top, and then past ones, the latest first', async () => {
    const team = await openTeam();
    expect(idsIn(search(team, 'review'))).toEqual(['running', 'later', 'past', 'longAgo']);
  });

  it('finds words of the title, room, person and notes in any order, with or without accents', async () => {
    const team = await openTeam();
    const ids = (query: string): string[] => idsIn(search(team, query));
    expect(ids('plan')).toEqual(['soon', 'later']);
    expect(ids('hall')).toEqual(['later']);
    expect(ids('zoe')).toEqual(['later']);
    expect(ids('ZOË cafe rev')).toEqual(['later']);
    expect(ids('zoe blaue')).toEqual([]);
  });

  it('finds a meeting by the name of a guest, however a sharp s is spelled', async () => {
    const team = await openTeam();
    team.mutate.addPerson({ id: 'rene', name: 'René Groß', colour: '#123456' });
    team.mutate.invite({ id: 'soon', by: 'ada', people: ['rene'] });
    for (const query of ['groß', 'rene gross', 'GROẞ']) {
      expect(idsIn(search(team, query))).toEqual(['soon']);
    }
  });

  it('leaves out bookings whose room was removed', async () => {
    const team = await openTeam();
    team.mutate.removeRoom({ id: 'loft' });
    expect(idsIn(search(team, 'review'))).toEqual(['running', 'later', 'past']);
  });

  it('finds nothing for an empty search, and says how many more bookings match', async () => {
    const team = await openTeam();
    expect(search(team, '  ')).toEqual({ found: [], more: 0 });
    expect(search(team, 'review', 3)).toMatchObject({ more: 1 });
  });

  it('goes through years of bookings in steps, the nearest first, and counts each once', async () => {
    const team = await openTeam();
    // Three bookings start at each time, so some pages end between two of them.
    for (const room of ['blue', 'hall', 'loft']) {
      const bookings = Array.from({ length: 800 }, (_, n) => booking(`${room} ${n}`, 'Sync', 100 * (n - 400) + 10, { room }));
      team.mutate.bookSeries({ notes: '', bookings });
    }
    team.mutate.bookSeries({ notes: '', bookings: [booking('first', 'Opening', -50_000)] });
    const steps = [...searchBookings(team, 'sync', { now, max: 3 })];
    expect(steps.length).toBeGreaterThan(4);
    expect(steps.map(idsIn)).toEqual(steps.map(() => ['blue 400', 'hall 400', 'loft 400']));
    expect(steps.at(-1)?.more).toBe(2_397);
    expect(idsIn(search(team, 'opening'))).toEqual(['first']);
  });
});
