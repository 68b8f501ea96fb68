import { expect, it } from 'vitest';
import { Clock, HOUR_MS } from '../../time/clock.js';
import { sixWeeks } from '../../time/month.js';
import type { BoardBooking } from './board.js';
import { byDay, dayByKey, fitting, inSight, timeOnDay } from './month.js';

const clock = new Clock('Europe/Berlin', 'en-GB');
const at = (date: string, time = '12:00'): number => clock.instantsOfInputs(date, time)?.[0] ?? NaN;

function booked(id: string, start: number, hours: number): BoardBooking {
  return {
    booking: { id, room: id, start, end: start + hours * HOUR_MS, title: id, by: 'ada', notes: '', createdAt: 0 },
    room: { id, name: id, colour: '#123456', capacity: 4 },
    byName: 'Ada', guests: [], mine: true, stage: 'committed', wish: undefined,
  };
}

it('a booking is shown on each day that it touches, with its start or its end', () => {
  const days = sixWeeks(at('2027-06-16'), clock);
  // `before` begins on the day before the six weeks.
  const bookings = [
    booked('late', at('2027-06-16', '22:00'), 4), booked('early', at('2027-06-16', '09:00'), 1),
    booked('before', at('2027-05-30', '23:00'), 2), booked('midnight', at('2027-06-18', '22:00'), 2),
    booked('whole', at('2027-06-20', '00:00'), 24),
  ];
  const shown = byDay(days, bookings).flatMap((each, n) => {
    const day = days[n];
    return day === undefined ? [] : each.map((one) =>
      `${day.date} ${one.booking.id} ${timeOnDay(one, day, clock)}`.trim());
  });
  expect(shown).toEqual([
    '2027-05-31 before – 01:00', '2027-06-16 early 09:00', '2027-06-16 late 22:00',
    '2027-06-17 late – 02:00', '2027-06-18 midnight 22:00', '2027-06-20 whole',
  ]);
});

it('the last line counts further bookings only if not all of them fit', () => {
  expect([[3, 3], [4, 3], [4, 1], [4, 0], [0, 3]].map(([count = 0, lines = 0]) => fitting(count, lines)))
    .toEqual([3, 2, 0, 0, 0]);
});

it('the booking that was moved last is visible even on a full day', () => {
  const bookings = ['a', 'b', 'c', 'd'].map((id, hour) => booked(id, hour * HOUR_MS, 1));
  const ids = (count: number, id?: string): string =>
    inSight(bookings, count, id).map(({ booking }) => booking.id).join('');
  expect([ids(2), ids(2, 'b'), ids(2, 'd'), ids(0, 'd')]).toEqual(['ab', 'ab', 'ad', '']);
});

it('arrow keys, Home, End, Page Up and Page Down lead through days, weeks and months', () => {
  const go = (key: string, ctrlKey = false): string | undefined => {
    const pressed = { key, ctrlKey, altKey: false, metaKey: false, shiftKey: false };
    const day = dayByKey(pressed, at('2027-03-31'), clock);
    return day === undefined ? undefined : clock.dateInput(day);
  };
  expect(['ArrowLeft', 'ArrowRight', 'ArrowUp', 'ArrowDown'].map((key) => go(key)))
    .toEqual(['2027-03-30', '2027-04-01', '2027-03-24', '2027-04-07']);
  expect(['Home', 'End', 'PageUp', 'PageDown', 'a'].map((key) => go(key)))
    .toEqual(['2027-03-29', '2027-04-04', '2027-02-28', '2027-04-30', undefined]);
  expect(['Home', 'End', 'ArrowLeft'].map((key) => go(key, true)))
    .toEqual(['2027-03-01', '2027-03-31', undefined]);
});
