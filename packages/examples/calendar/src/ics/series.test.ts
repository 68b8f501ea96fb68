import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { datesOf } from '../repeat.js';
import { Every, type Booking } from '../shapes.js';
import { thereOf } from '../testing/there.js';
import { todoOf, type Todo } from './again.js';
import { planBookings } from './plan.js';
import { readCalendar } from './read.js';
import { writeCalendar } from './write.js';

const [HOUR, DAY] = [3_600_000, 86_400_000];
const rooms = [{ id: 'blue', name: 'Blue', colour: '#0000ff', capacity: 4 }];
const window = { from: Date.parse('2026-05-01'), to: Date.parse('2027-05-01') };

/** Books a series that begins at a time in 2026. */
function series(every: Every, from: string, { times = 5, hours = 1, zone = 'Europe/Berlin' } = {}): Booking[] {
  const start = Date.parse(`2026-${from}Z`);
  const dates = datesOf({ room: 'blue', start, end: start + hours * HOUR }, { every, times: `${times}`, until: '' }, zone);
  const common = { title: 'Sync', notes: '', by: 'ada', createdAt: 0, zone, seriesId: 's' };
  return dates.map((slot, index) => ({ ...common, ...slot, id: index === 0 ? 's' : `s-${index + 1}` }));
}

const later = (booking: Booking, ms: number): Booking =>
  ({ ...booking, start: booking.start + ms, end: booking.end + ms });

const written = (bookings: readonly Booking[], location = 'Blue', writtenAt = 0): string =>
  writeCalendar({ name: 'Team', writtenAt }, bookings.map((each) => ({ ...each, location })));

/**
 * Reads the file in another time zone, for a window that begins a month or more after many of the
 * dates.
 */
function readBack(text: string) {
  const localZone = 'America/New_York';
  const { events, problems } = readCalendar(text, { window, localZone });
  expect(problems).toEqual([]);
  return planBookings(events, { rooms, fallbackRoom: 'blue', by: 'ada', localZone });
}

const importing = (text: string, there: readonly Booking[]): Todo =>
  todoOf(readBack(text), thereOf(there), { whole: window, calledOff: [] });

const ALL_KNOWN = { fresh: [], moves: [], ends: [], edits: [], gone: [], known: 5, differing: [], cancelledHere: [] };

const placesOf = (bookings: readonly Pick<Booking, 'id' | 'start' | 'end' | 'title' | 'seriesId'>[]) =>
  new Map(bookings.map(({ id, start, end, title, seriesId }) => [id, { start, end, title, seriesId }]));

const comesBack = (bookings: readonly Booking[]): void =>
  expect(placesOf(readBack(written(bookings)).map(({ booking }) => booking))).toEqual(placesOf(bookings));

it('a series is written as one event that stays at nine in its zone when the clocks change', () => {
  const text = written(series('week', '03-16T08:00'));
  expect(text.match(/BEGIN:VEVENT/g)).toHaveLength(1);
  expect(text).toContain('DTSTART;TZID=Europe/Berlin:20260316T090000\r\n');
  expect(text).toContain('RRULE:FREQ=WEEKLY;COUNT=5\r\n');
  comesBack(series('week', '03-16T08:00'));
});

it('a series is written with its cancelled dates and with the changed ones', () => {
  const [first, , third, fourth, ...rest] = series('week', '03-16T08:00', { times: 8 });
  if (!first || !third || !fourth) throw new Error('too few');
  const left = [first, { ...third, title: 'Retro' }, later(fourth, DAY + HOUR), ...rest];
  const text = written(left);
  expect(text).toContain('RRULE:FREQ=WEEKLY;COUNT=8\r\n');
  expect(text).toContain('EXDATE;TZID=Europe/Berlin:20260323T090000\r\n');
  expect(text).toContain('DTSTART;TZID=Europe/Berlin:20260407T100000\r\n');
  expect(text.match(/RECURRENCE-ID;TZID=Europe\/Berlin:\w+/g)).toEqual([
    'RECURRENCE-ID;TZID=Europe/Berlin:20260330T090000', 'RECURRENCE-ID;TZID=Europe/Berlin:20260406T090000',
  ]);
  comesBack(left);
});

it('a private series is marked as private, and a private date doesn’t hide the words of the others', () => {
  const dates = series('week', '05-04T08:00', { times: 3 });
  const hidden = (date: Booking): Booking => ({ ...date, title: 'Private', isPrivate: true });
  const privacyOf = (bookings: readonly Booking[]) => readBack(written(bookings))
    .map(({ booking: { id, title, isPrivate = false } }) => `${id} ${title} ${isPrivate}`).sort();
  expect(written(dates)).not.toContain('CLASS');
  expect(written(dates.map(hidden))).toContain('\r\nCLASS:PRIVATE\r\n');
  expect(privacyOf(dates.map(hidden))).toEqual(['s Private true', 's-2 Private true', 's-3 Private true']);
  const mixed = dates.map((date) => (date.id === 's-2' ? hidden(date) : date));
  expect(privacyOf(mixed)).toEqual(['s Sync false', 's-2 Private true', 's-3 Sync false']);
  expect(importing(written(mixed, 'Blue', HOUR), mixed)).toEqual({ ...ALL_KNOWN, known: 3 });
});

it('a series of whole days is written without times, and is a set of bookings again when it is imported', () => {
  const days = series('day', '10-23T22:00', { hours: 24 });
  expect(written(days)).toContain('VALUE=DATE:20261024\r\n');
  comesBack(days);
  expect(readBack(written(days, 'Elsewhere'))).toHaveLength(5);
});

it('a series can be read back unchanged, whatever was done to its dates', async () => {
  const change = fc.record({ at: fc.nat(20), minutes: fc.integer({ min: -20_000, max: 20_000 }) });
  const any = fc.record({
    every: fc.constantFrom(...Every.options),
    hasRow: fc.boolean(),
    quarter: fc.nat(365 * 96),
    times: fc.integer({ min: 1, max: 20 }),
    hours: fc.constantFrom(1, 8, 24),
    zone: fc.constantFrom('Europe/Berlin', 'America/Havana', 'Pacific/Apia'),
    moved: fc.array(change, { maxLength: 4 }),
    cancelled: fc.nat(20),
  });
  await fc.assert(fc.property(any, ({ every, hasRow, quarter, moved, cancelled, ...options }) => {
    const from = new Date(Date.UTC(2026, 0) + quarter * HOUR / 4).toISOString().slice(5, 16);
    const booked = series(every, from, options);
    const row = { id: 's', every, last: booked.at(-1)?.start ?? 0, lastId: 's', count: booked.length };
    const dates = booked
      .map((date) => (hasRow ? { ...date, series: row, due: date.start } : date))
      .map((date, index) => later(date, (moved.find(({ at }) => at === index)?.minutes ?? 0) * 60_000))
      .filter((_, index) => index === 0 || index !== cancelled);
    comesBack(dates.toSorted((a, b) => a.start - b.start));
  }), { numRuns: runs(150) });
});

it('a series is recognised even if another calendar has removed the property that only our exports have', () => {
  for (const by of ['ada', 'grace']) {
    const there = series('week', '05-04T08:00').map((each) => ({ ...each, by }));
    const todo = importing(written(there).replace(/X-OXBOW-IDS.*\r\n/g, ''), there);
    expect(todo).toEqual(ALL_KNOWN);
  }
});

it('a series is recognised after its first date was moved behind the other dates', () => {
  const [first, ...others] = series('week', '05-04T08:00');
  if (first === undefined) throw new Error('too few');
  const there = [...others, later(first, 36 * DAY)];
  const text = written(there).replace(/X-OXBOW-IDS.*\r\n/g, 'LAST-MODIFIED:20260501T000000Z\r\n');
  expect(importing(text, there)).toEqual(ALL_KNOWN);
});

it('a series keeps its rule if one date was moved far away, even by centuries', () => {
  for (const [every, times, days] of [['week', 5, 35], ['day', 10, 30], ['day', 366, 364_000]] as const) {
    const dates = series(every, '03-16T08:00', { times });
    const text = written(dates.map((each, index) => later(each, index === times - 1 ? days * DAY : 0)));
    expect(text).toMatch(every === 'day' ? /RRULE:FREQ=DAILY;/ : /RRULE:FREQ=WEEKLY;/);
    expect(text.match(/BEGIN:VEVENT/g)).toHaveLength(2);
  }
});

it('a series without an end is read for one year', () => {
  const text = written(series('week', '05-04T08:00')).replace(';COUNT=5', '');
  expect(readBack(text)).toHaveLength(52);
});

it('two calendars that import each other’s files follow the latest change, and an older file changes nothing', () => {
  const changed = (bookings: readonly Booking[], title: string, changedAt: number): Booking[] =>
    bookings.map((each) => ({ ...later(each, HOUR), title, changedAt }));
  const here = series('week', '05-04T08:00').map((each) => ({ ...each, createdAt: HOUR }));
  const first = written(here, 'Blue', 2 * HOUR);
  const there = importing(first, [])
    .fresh.map(({ orElse: _, ...each }): Booking => ({ ...each, createdAt: 3 * HOUR }));
  const fewer = written(here.toSpliced(2, 1), 'Blue', 4 * HOUR);
  expect(importing(fewer, there)).toMatchObject({ gone: ['s-3'], known: 4 });
  const daily = changed(there, 'Daily', 5 * HOUR);
  const second = written(daily, 'Blue', 6 * HOUR);
  const { moves, edits } = importing(second, here);
  expect([moves.length, edits.length]).toEqual([5, 5]);
  const followed = changed(here, 'Daily', 5 * HOUR)
    .map((each, index) => ({ ...each, ...moves[index] }));
  const nothing = { fresh: [], moves: [], edits: [], gone: [], known: 0, differing: { length: 5 } };
  expect(importing(first, followed)).toMatchObject(nothing);
  expect(importing(second, changed(daily, 'Retro', 7 * HOUR))).toMatchObject(nothing);
});
