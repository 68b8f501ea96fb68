import { describe, expect, it } from 'vitest';
import type { Booking } from '../shapes.js';
import { thereOf } from '../testing/there.js';
import { todoOf, type Todo } from './again.js';
import { planBookings } from './plan.js';
import { readCalendar } from './read.js';

const rooms = [
  { id: 'blue', name: 'Blue', colour: '#0000ff', capacity: 4 },
  { id: 'green', name: 'Green', colour: '#00ff00', capacity: 4 },
];
const window = { from: 0, to: Date.UTC(2100, 0) };
const [day, HOUR] = [Date.UTC(2026, 4, 4), 3_600_000];
const utc = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\.000/g, '');

interface Written {
  readonly uid?: string;
  readonly start: number;
  readonly hours?: number;
  readonly more?: readonly string[];
}

function file(...events: readonly Written[]) {
  const lines = events.flatMap(({ uid = 'u', start, hours = 1, more = [] }) => [
    'BEGIN:VEVENT', ...(uid === '' ? [] : [`UID:${uid}`]), `DTSTART:${utc(start)}`, `DTEND:${utc(start + hours * HOUR)}`, ...more,
    'END:VEVENT',
  ]);
  const text = ['BEGIN:VCALENDAR', ...lines, 'END:VCALENDAR'].join('\n');
  const { events: read, calledOff } = readCalendar(text, { window, localZone: 'UTC' });
  const planned = (some: typeof read) =>
    planBookings(some, { rooms, fallbackRoom: 'blue', by: 'ada', localZone: 'UTC' });
  return { plan: planned(read), calledOff: planned(calledOff) };
}

const plan = (...events: readonly Written[]) => file(...events).plan;

/** The bookings after a first import at `day`. */
const imported = (first: ReturnType<typeof plan>): Booking[] =>
  first.map(({ booking: { orElse: _, ...booking } }) => ({ ...booking, createdAt: day }));

const again = (
  there: readonly Booking[], next: ReturnType<typeof plan>, isWhole = true, calledOff = next.slice(0, 0),
): Todo =>
  todoOf(next, thereOf(there), { whole: isWhole ? window : undefined, calledOff });

const UNCHANGED = { fresh: [], moves: [], ends: [], edits: [], gone: [], differing: [], cancelledHere: [] };
const since = [`LAST-MODIFIED:${utc(day + HOUR)}`];

describe('importing a file again', () => {
  it('does not touch bookings that were moved here or belong to somebody else', () => {
    const there = imported(plan({ start: day }));
    const moved = there.map((each) => ({ ...each, start: day + HOUR, end: day + 2 * HOUR }));
    expect(again(moved, plan({ start: day })))
      .toMatchObject({ ...UNCHANGED, known: 0, differing: [{ booking: moved[0], inFile: { start: day } }] });
    const others = there.map((each) => ({ ...each, by: 'grace' }));
    expect(again(others, plan({ start: day + HOUR, more: since })).moves).toEqual([]);
  });

  it('names a colleague’s booking that the file has moved, dropped or cancelled', () => {
    const daily = ['RRULE:FREQ=DAILY;COUNT=2'];
    const hers = imported(plan({ start: day, more: daily })).map((each) => ({ ...each, by: 'grace' }));
    expect(again(hers, plan({ start: day, more: daily }))).toEqual({ ...UNCHANGED, known: 2 });

    const inGreen = again(hers, plan({ start: day, more: [...daily, ...since, 'LOCATION:Green'] }));
    const moved = hers.map((booking) => ({ booking, inFile: { room: 'green' } }));
    expect(inGreen).toMatchObject({ ...UNCHANGED, known: 0, differing: moved });

    const shorter = again(hers, plan({ start: day, more: ['RRULE:FREQ=DAILY;COUNT=1', ...since] }));
    expect(shorter).toEqual({ ...UNCHANGED, known: 1, differing: [{ booking: hers[1], inFile: undefined }] });

    const { calledOff } = file({ start: day, more: [...daily, 'STATUS:CANCELLED'] });
    const cancelled = hers.map((booking) => ({ booking, inFile: undefined }));
    expect(again(hers, [], true, calledOff)).toEqual({ ...UNCHANGED, known: 0, differing: cancelled });
  });

  it('moves the booking of an event that has moved in the file, and books nothing twice', () => {
    const there = imported(plan({ start: day })).map((each) => ({ ...each, room: 'green' }));
    const [{ id = '' } = {}] = there;
    const later = { start: day + HOUR, end: day + 2 * HOUR };
    expect(again(there, plan({ start: day + HOUR, more: since })))
      .toMatchObject({ fresh: [], moves: [{ id, room: 'green', ...later }], gone: [], known: 0 });
    expect(again(there, plan({ start: day + HOUR, more: [...since, 'LOCATION:Blue'] })).moves)
      .toMatchObject([{ id, room: 'blue', ...later }]);
  });

  it('moves an event that is shorter than a booking may be, and keeps the minimum length', () => {
    const short = { start: day, hours: 1 / 60 };
    const there = imported(plan(short));
    expect(again(there, plan(short))).toMatchObject({ fresh: [], moves: [], known: 1 });
    const [move] = again(there, plan({ ...short, start: day + HOUR, more: since })).moves;
    expect(move).toMatchObject({ start: day + HOUR, end: day + HOUR + 5 * 60_000 });
  });

  it('finds the booking of an occurrence that was moved, by its original time in the series', () => {
    const series = { start: day, more: ['RRULE:FREQ=DAILY;COUNT=3'] };
    const there = imported(plan(series));
    const replaced = `RECURRENCE-ID:${utc(day + 24 * HOUR)}`;
    const todo = again(there, plan(series, { start: day + 30 * HOUR, more: [replaced, ...since] }));
    expect(todo).toMatchObject({ fresh: [], known: 2, moves: [{ id: there[1]?.id, start: day + 30 * HOUR }] });
  });

  it('moves a whole series if its hour has changed, and each date stays on its day', () => {
    const rule = 'RRULE:FREQ=DAILY;COUNT=4';
    const there = imported(plan({ start: day, more: [rule] }));
    const left = there.filter((_, index) => index !== 2);
    const todo = again(left, plan({ start: day + 2 * HOUR, more: [rule, ...since] }));
    expect(todo.fresh.map(({ start }) => start)).toEqual([day + 50 * HOUR]);
    expect(new Map(todo.moves.map(({ id, start }) => [id, start])))
      .toEqual(new Map(left.map(({ id, start }) => [id, start + 2 * HOUR])));
  });

  it('moves the days of a long event in an order in which no day blocks the next one', () => {
    const there = imported(plan({ start: day, hours: 72 }));
    const ids = there.map(({ id }) => id);
    const to = (days: number) => again(there, plan({ start: day + days * 24 * HOUR, hours: 72, more: since }));
    expect(to(1).moves.map(({ id }) => id)).toEqual(ids.toReversed());
    expect(to(-1).moves.map(({ id }) => id)).toEqual(ids);
  });

  it('finds bookings that an earlier version imported under ids that contained the time', () => {
    const there = imported(plan({ start: day, hours: 48 }));
    const before = there.map((each, index) => ({ ...each, id: plan({ start: day, hours: 48 })[index]?.formerId ?? '' }));
    expect(again(before, plan({ start: day, hours: 48 }))).toEqual({ ...UNCHANGED, known: 2 });
  });

  it('moves a series whose day of the week has changed', () => {
    const there = imported(plan({ start: day, more: ['RRULE:FREQ=WEEKLY;COUNT=3'] }));
    const next = plan({ start: day + 50 * HOUR, more: ['RRULE:FREQ=WEEKLY;COUNT=3', ...since] });
    expect(again(there, next)).toMatchObject({ fresh: [], gone: [], known: 0 });
    expect(new Map(again(there, next).moves.map(({ id, start }) => [id, start])))
      .toEqual(new Map(there.map(({ id, start }) => [id, start + 50 * HOUR])));
  });

  it('cancels a date that the series has dropped, unless the file is older or partly unreadable', () => {
    const there = imported(plan({ start: day, more: ['RRULE:FREQ=DAILY;COUNT=4'] }));
    const left = `EXDATE:${utc(day + 48 * HOUR)}`;
    const next = plan({ start: day, more: ['RRULE:FREQ=DAILY;COUNT=4', left, ...since] });
    expect(again(there, next)).toEqual({ ...UNCHANGED, gone: [there[2]?.id], known: 3 });
    expect(again(there, next, false).gone).toEqual([]);
    expect(again(there, plan({ start: day, more: ['RRULE:FREQ=DAILY;COUNT=4', left] })).gone).toEqual([]);
    expect(again(there.map((each) => ({ ...each, by: 'grace' })), next).gone).toEqual([]);
  });

  it('cancels the user’s own event, occurrence or series if the file marks it as cancelled', () => {
    const OFF = 'STATUS:CANCELLED';
    const series = { uid: 's', start: day, more: ['RRULE:FREQ=DAILY;COUNT=3'] };
    const there = imported(plan({ start: day + 5 * HOUR }, series));
    const ids = there.map(({ id }) => id);
    const goneBy = (standing: readonly Booking[], ...events: readonly Written[]): readonly string[] => {
      const next = file(...events);
      return again(standing, next.plan, false, next.calledOff).gone;
    };
    expect(goneBy(there, { start: day + 5 * HOUR, more: [OFF] })).toEqual([ids[0]]);
    expect(goneBy(there, { ...series, more: [...series.more, OFF] })).toEqual(ids.slice(1));
    const second = utc(day + 24 * HOUR);
    expect(goneBy(there, series, { uid: 's', start: day + 24 * HOUR, more: [OFF, `RECURRENCE-ID:${second}`] }))
      .toEqual([ids[2]]);
    const others = there.map((each) => ({ ...each, by: 'grace' }));
    expect(goneBy(others, { start: day + 5 * HOUR, more: [OFF] })).toEqual([]);
    const newer = imported(plan({ start: day, more: since }));
    expect(goneBy(newer, { start: day, more: [OFF, `LAST-MODIFIED:${utc(day)}`] })).toEqual([]);
  });

  it('follows an invitation by mail that changes or cancels one date of a series that it does not contain', () => {
    const there = imported(plan({ start: day, more: ['RRULE:FREQ=DAILY;COUNT=3'] }));
    for (const [index, date] of there.entries()) {
      const at = `RECURRENCE-ID:${utc(date.start)}`;
      const moved = again(there, plan({ start: date.start + 3 * HOUR, more: [at, ...since] }), false);
      expect(moved).toMatchObject({ fresh: [], gone: [], moves: [{ id: date.id, start: date.start + 3 * HOUR }] });
      const off = file({ start: date.start, more: [at, 'STATUS:CANCELLED'] });
      expect(again(there, off.plan, false, off.calledOff).gone, `${index}`).toEqual([date.id]);
    }
  });

  it('follows each change of the file once, and keeps later changes that were made here', () => {
    const first = imported(plan({ start: day }));
    const other = plan({ start: day + HOUR });
    // The first file does not say when it was changed. The second one was changed before the first
    // import.
    for (const next of [other, plan({ start: day + HOUR, more: [`LAST-MODIFIED:${utc(day - HOUR)}`] })]) {
      const { moves } = again(first, next);
      expect(moves).toMatchObject([{ start: day + HOUR }]);
      const followed = first.map((each) => ({ ...each, ...moves[0] }));
      expect(again(followed, next).moves).toEqual([]);
      const movedHere = followed.map((each) => ({ ...each, start: day + 5 * HOUR, end: day + 6 * HOUR }));
      expect(again(movedHere, next)).toMatchObject({ ...UNCHANGED, differing: [{ booking: movedHere[0] }] });
    }
    const newer = imported(plan({ start: day + HOUR, more: since }));
    expect(again(newer, plan({ start: day, more: [`LAST-MODIFIED:${utc(day)}`] })).moves).toEqual([]);
  });

  it('follows a new title or new notes, and keeps what was written here', () => {
    const words = (title: string, notes: string, ...more: string[]) =>
      plan({ start: day, more: [`SUMMARY:${title}`, `DESCRIPTION:${notes}`, ...more] });
    const there = imported(words('Sync', 'Bring maps'));
    const [{ id = '' } = {}] = there;
    expect(again(there, words('Planning', 'Bring maps')))
      .toMatchObject({ fresh: [], moves: [], edits: [{ id, title: 'Planning' }], known: 0 });
    const renamed = there.map((each) => ({ ...each, title: 'Retro' }));
    expect(again(renamed, words('Sync', 'Bring maps')).edits).toEqual([]);
    const [edit] = again(renamed, words('Sync', 'Bring pens')).edits;
    expect(edit).toMatchObject({ id, notes: 'Bring pens' });
    expect(edit).not.toHaveProperty('title');
    expect(again(there.map((each) => ({ ...each, by: 'grace' })), words('Planning', '')).edits).toEqual([]);
    const newer = imported(words('Sync', '', ...since));
    expect(again(newer, words('Planning', '', `LAST-MODIFIED:${utc(day)}`)).edits).toEqual([]);
  });

  it('does not mistake an event without a uid for another one', () => {
    const event = (title: string, at: number, ...more: string[]) =>
      ({ uid: '', start: day + at * HOUR, more: [`SUMMARY:${title}`, ...more] });
    const standup = event('Standup', 0, 'RRULE:FREQ=WEEKLY;COUNT=3');
    const there = imported(plan(standup, event('Lunch', 4)));
    const todo = again(there, plan(standup, event('Dinner', 10)));
    expect(todo).toMatchObject({ moves: [], edits: [], gone: [], known: 3, fresh: [{ title: 'Dinner' }] });
  });

  it('moves a booking out of the way before another one takes its place', () => {
    const event = (uid: string, at: number, room: string) =>
      ({ uid, start: day + at * HOUR, more: [`LOCATION:${room}`] });
    const there = imported(plan(event('a', 0, 'Blue'), event('b', 1, 'Blue')));
    const { moves } = again(there, plan(event('a', 1, 'Blue'), event('b', 1, 'Green')));
    expect(moves.map(({ room }) => room)).toEqual(['green', 'blue']);
  });
});
