import { expect, it } from 'vitest';
import type { Outlook } from '../../session/session.js';
import type { Booking } from '../../shapes.js';
import { Clock } from '../../time/clock.js';
import { formOf, submissionOf, type BookingForm, type Draft } from './form.js';
import { blockerIn, saveForm } from './save-form.js';

const clock = new Clock('Europe/Berlin', 'en-GB');
const start = Date.parse('2026-05-04T07:00Z');
const slot = { room: 'blue', start, end: start + 3_600_000 };
const draft: Draft = { bookingId: 'b', title: 'Sync', notes: 'Bring maps', slot, wishes: [] };

/** Saves a form with these values, and returns the calls to the calendar. */
function asked(
  typed: Partial<BookingForm>, opened: Draft = draft, together: readonly Booking[] = [], by = clock,
): unknown[] {
  const asks: unknown[] = [];
  const ask = (name: string) => (...args: unknown[]): Outlook => {
    asks.push([name, ...args]);
    return { kind: 'applied', reason: undefined };
  };
  const calendar = {
    me: 'ann', beginMove: (ids: readonly string[]) => ids.join(''), book: ask('book'), bookSeries: ask('bookSeries'), move: ask('move'), edit: ask('edit'), retry: ask('retry'),
    invite: ask('invite'), uninvite: ask('uninvite'), series: () => together, seriesRow: () => undefined, moveSeries: ask('moveSeries'),
    accept: (id: string) => void asks.push(['accept', id]),
  };
  const form = { ...formOf(opened, by), ...typed };
  const submission = submissionOf(form, by);
  if (typeof submission === 'string') throw new Error(submission);
  saveForm(calendar, { open: { draft: opened, form }, submission, newId: 'new', together, clock: by });
  return asks;
}

it('saving a form writes only what the user has changed', () => {
  const later = { ...formOf(draft, clock).slot, from: '14:00', to: '15:00' };
  const moved = { room: 'blue', start: start + 5 * 3_600_000, end: start + 6 * 3_600_000, orElse: [] };
  expect(asked({})).toEqual([]);
  expect(asked({ title: 'Planning' })).toEqual([['edit', { id: 'b', title: 'Planning' }]]);
  expect(asked({ notes: '' })).toEqual([['edit', { id: 'b', notes: '' }]]);
  expect(asked({ slot: later })).toEqual([['move', { id: 'b', ...moved }]]);
});

it('people who leave a meeting do so before it moves, and new ones join afterwards', () => {
  const later = { ...formOf(draft, clock).slot, from: '14:00', to: '15:00' };
  const meeting = { ...draft, invited: ['bo', 'cal'] };
  expect(asked({ slot: later, invited: ['cal', 'dee'] }, meeting))
    .toMatchObject([['uninvite', 'b', ['bo']], ['move', { id: 'b' }], ['invite', 'b', ['dee']]]);
});

it('a meeting that repeats is booked date by date, because somebody may be busy on one of them', () => {
  const fresh: Draft = { title: 'Sync', notes: 'Bring maps', slot, wishes: [] };
  const common = { notes: 'Bring maps', people: ['ann', 'bo'], seriesId: 'new' };
  expect(asked({ repeat: { every: 'day', times: '2', until: '' }, invited: ['bo'] }, fresh))
    .toMatchObject([['book', { ...common, id: 'new' }], ['book', { ...common, id: 'new-2' }]]);
});

it('trying again removes the notice, and makes a new booking if the old one is gone', () => {
  const again = { ...draft, settles: 'n1', again: 'move' } as const;
  expect(asked({}, again)).toEqual([['retry', 'n1', { id: 'b', ...slot, orElse: [] }]]);
  const gone: Draft = { settles: 'n1', again: 'move', title: 'Sync', notes: '', slot, wishes: [] };
  const booked = { id: 'new', by: 'ann', title: 'Sync', ...slot };
  expect(asked({}, gone)).toMatchObject([['accept', 'n1'], ['book', booked]]);
});

it('trying again changes the booking if it exists by now', () => {
  const there = { ...draft, settles: 'n1', again: 'book' } as const;
  const later = { ...formOf(draft, clock).slot, from: '14:00', to: '15:00' };
  expect(asked({ title: 'Planning', slot: later }, there)).toMatchObject([
    ['accept', 'n1'], ['move', { id: 'b' }], ['edit', { id: 'b', title: 'Planning' }],
  ]);
});

it('a booking that repeats is saved as one series, whose first date has the given id', () => {
  const fresh: Draft = { title: 'Sync', notes: 'Bring maps', slot, wishes: [] };
  const common = { by: 'ann', title: 'Sync', seriesId: 'new', room: 'blue' };
  expect(asked({ repeat: { every: 'day', times: '2', until: '' } }, fresh)).toMatchObject([['bookSeries', {
    notes: 'Bring maps',
    bookings: [{ ...common, id: 'new', start }, { ...common, id: 'new-2', start: start + 24 * 3_600_000 }],
  }]]);
});

const day = 24 * 3_600_000;
const onDay = (id: string, index: number): Booking => {
  const from = start + index * day;
  return { id, title: id, notes: id, by: 'ann', createdAt: 0, room: 'blue', start: from, end: from + 3_600_000 };
};
const dates = [onDay('a', -1), onDay('b', 0), onDay('c', 1)];

it('a change for several dates is made for each, beginning with those that make room for others', () => {
  expect(asked({ title: 'Planning' }, draft, dates))
    .toEqual(dates.map(({ id }) => ['edit', { id, title: 'Planning' }]));
  const on = (date: string) => ({ slot: { ...formOf(draft, clock).slot, date } });
  const moves = (date: string) => asked(on(date), draft, dates);
  expect(moves('2026-05-05')).toMatchObject([
    ['move', { id: 'c', start: start + 2 * day, moveId: 'abc' }], ['move', { id: 'b' }], ['move', { id: 'a', start }],
  ]);
  expect(moves('2026-05-03')).toMatchObject([['move', { id: 'a' }], ['move', { id: 'b' }], ['move', { id: 'c' }]]);
  // The alternatives move with each date.
  const wishes = [{ key: 'w', room: 'green', date: '2026-05-04', from: '10:00' }];
  expect(asked({ ...on('2026-05-05'), wishes }, draft, dates.slice(2))).toMatchObject([
    ['move', { id: 'c', orElse: [{ room: 'green', start: start + day + 3_600_000 }] }],
  ]);
});

it('a series is blocked only if none of its dates can move, and its own dates do not block each other', () => {
  const blocker = (date: string, others: readonly number[]) => {
    const form = { ...formOf(draft, clock), slot: { ...formOf(draft, clock).slot, date } };
    const submission = submissionOf(form, clock);
    if (typeof submission === 'string') throw new Error(submission);
    const there = [...dates, ...others.map((index) => onDay(`x${index}`, index))];
    const between = (from: number, to: number) => there.filter((each) => each.start < to && from < each.end);
    return blockerIn({ open: { draft, form }, submission, together: dates, clock }, between)?.id;
  };
  expect([blocker('2026-05-07', [2, 3, 4]), blocker('2026-05-07', [2, 3])]).toEqual(['x4', undefined]);
  expect(blocker('2026-05-05', [2])).toBeUndefined();
});

it('if only the day of a series is changed from another time zone, each date keeps its hour', () => {
  // Between the two days the clocks change in New York, but not in Berlin.
  const away = new Clock('America/New_York', 'en-GB');
  const [monday, week] = [Date.parse('2027-03-08T08:00Z'), 7 * day];
  const series = [monday, monday + week].map((from, index) => ({ ...onDay(`${index}`, 0), start: from, end: from + 3_600_000 }));
  const opened = { ...draft, bookingId: '0', zone: 'Europe/Berlin', slot: { ...slot, start: monday, end: monday + 3_600_000 } };
  const next = { slot: { ...formOf(opened, away).slot, date: '2027-03-16' } };
  expect(asked(next, opened, series, away)).toMatchObject([
    ['move', { id: '1', start: monday + 8 * day + week }], ['move', { id: '0', start: monday + 8 * day }],
  ]);
});
