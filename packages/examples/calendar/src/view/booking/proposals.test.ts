import { describe, expect, it } from 'vitest';
import type { Booking } from '../../shapes.js';
import { Clock, HOUR_MS } from '../../time/clock.js';
import { wishText } from './form.js';
import { following, proposal, type Listed } from './proposals.js';

const clock = new Clock('UTC', 'en-GB');
const at = (day: number, hour: number): number => Date.UTC(2026, 4, day, hour);
const first = { room: 'blue', start: at(4, 10), end: at(4, 11) };
const rooms = ['blue', 'green'].map((id) => ({ id, name: id, colour: '#000000', capacity: 4 }));
const known = (...taken: readonly Booking[]): Listed['known'] => ({
  rooms, now: at(1, 0),
  bookingsBetween: (from, to) => taken.filter(({ start, end }) => start < to && end > from),
});
const list = (...taken: readonly Booking[]): Listed => ({ wishes: [], self: undefined, known: known(...taken) });

describe('suggested alternatives', () => {
  const wishes = (['room', 'time'] as const).map((kind) =>
    ({ ...wishText(proposal(kind, first, list(), clock), kind, clock), kind }));

  it('follow the first choice to another day, unless the user has chosen them', () => {
    expect(wishes).toMatchObject([{ room: 'green', date: '2026-05-04', from: '10:00' }, { room: 'blue' }]);
    const moved = { ...first, start: at(5, 14), end: at(5, 15) };
    const [other, later] = following(moved, { ...list(), wishes }, clock);
    expect(other).toMatchObject({ key: 'room', room: 'green', date: '2026-05-05', from: '14:00' });
    expect(later).toMatchObject({ key: 'time', room: 'blue', date: '2026-05-05' });
    const own = wishes.map(({ kind: _, ...wish }) => wish);
    expect(following(moved, { ...list(), wishes: own }, clock)).toEqual(own);
  });

  it('to a whole day are the next whole days, without weekends', () => {
    const friday = { room: 'blue', start: at(8, 0), end: at(9, 0) };
    expect(proposal('time', friday, list(), clock)).toEqual({ room: 'blue', start: at(11, 0), end: at(12, 0) });
  });

  it('to a whole day are whole days, however many hours they have', () => {
    const berlin = new Clock('Europe/Berlin', 'en-GB');
    const sunday = { room: 'blue', start: Date.parse('2027-03-27T23:00Z'), end: Date.parse('2027-03-28T22:00Z') };
    const monday = { room: 'blue', start: sunday.end, end: Date.parse('2027-03-29T22:00Z') };
    expect(proposal('time', sunday, list(), berlin)).toEqual(monday);
    const begun = { ...list(), known: { ...known(), now: monday.start + HOUR_MS } };
    expect(proposal('time', sunday, begun, berlin).start).toBe(monday.end);
  });

  it('are never listed twice', () => {
    const twice = [...wishes, ...wishes].map((wish, index) => ({ ...wish, key: String(index) }));
    const places = following({ ...first, start: first.start + HOUR_MS, end: first.end + HOUR_MS },
      { ...list(), wishes: twice }, clock).map(({ room, date, from }) => `${room} ${date} ${from}`);
    expect(new Set(places).size).toBe(4);
  });
});
