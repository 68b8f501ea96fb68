import { expect, it } from 'vitest';
import { boardTime } from '../../time/board-time.js';
import { Clock, HOUR_MS } from '../../time/clock.js';
import type { Span } from '../../zone.js';
import type { BoardBooking } from './board.js';
import { eventOf } from './card.js';
import { columnsOf, mostAtOnce } from './columns.js';

it('bookings that follow each other without a gap need no space side by side', () => {
  const slots = [[1, 3], [3, 5], [2, 4], [4, 6], [9, 10]] as const;
  expect(mostAtOnce(slots.map(([start, end]) => ({ start, end })))).toBe(2);
  expect(mostAtOnce([])).toBe(0);
});

/** The columns of a week in which four bookings take place at once. */
function shown(zone: string, span: Span) {
  const clock = new Clock(zone, 'en-GB');
  const from = clock.weekStart(span.start);
  const options = { view: 'week', date: from, from, to: clock.addDays(from, 7), now: from } as const;
  const bookings = ['a', 'b', 'c', 'd'].map((id): BoardBooking => ({
    booking: { id, room: id, ...span, title: id, by: 'ada', notes: '', createdAt: 0 },
    room: { id, name: id, colour: '#123456', capacity: 4 },
    byName: 'Ada', guests: [], mine: false, stage: 'committed', wish: undefined,
  }));
  const time = boardTime(clock, options);
  const columns = columnsOf({ view: 'week', narrow: false, rooms: [], bookings, time, clock });
  return {
    widths: columns.match(/\d+px/g),
    areWholeDays: bookings.every((booking) => eventOf(booking, time).allDay),
  };
}

it('only a day with many bookings at once gets a wider column', () => {
  const start = Date.parse('2027-06-16T08:00Z');
  const { widths } = shown('Europe/Berlin', { start, end: start + HOUR_MS });
  expect(widths).toEqual(['88px', '88px', '240px', '88px', '88px', '88px', '88px']);
});

it.each([
  ['Europe/Berlin', '2026-10-24T22:00Z', 25],
  ['Africa/Cairo', '2027-04-28T22:00Z', 24],
  ['Africa/Cairo', '2027-04-29T22:00Z', 23],
])('whole days have a row of their own and widen no column: %s, %s', (zone, from, hours) => {
  const start = Date.parse(from);
  const { widths, areWholeDays } = shown(zone, { start, end: start + hours * HOUR_MS });
  expect([areWholeDays, new Set(widths)]).toEqual([true, new Set(['88px'])]);
  expect(shown(zone, { start, end: start + (hours - 1) * HOUR_MS }).areWholeDays).toBe(false);
});
