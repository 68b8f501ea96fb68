import { expect, it } from 'vitest';
import { Clock, HOUR_MS } from '../time/clock.js';
import { actDayAfter, weekOf } from './week.js';

it.each([
  ['a Monday', '2027-03-22', '2027-03-23', '2027-03-22', '2027-03-26'],
  ['a Thursday', '2027-03-25', '2027-03-26', '2027-03-22', '2027-03-26'],
  ['a Friday', '2027-03-26', '2027-03-29', '2027-03-29', '2027-04-02'],
  ['a Sunday on which the clocks change', '2027-03-28', '2027-03-29', '2027-03-29', '2027-04-02'],
])('on %s, the acts take place on the next working day, in a filled week', (_, today, acts, monday, friday) => {
  const clock = new Clock('Europe/Berlin');
  const day = actDayAfter((clock.dayOfInput(today) ?? 0) + HOUR_MS, clock);
  expect(clock.dateInput(day)).toBe(acts);
  const week = weekOf({ day, clock });
  const days = [...new Set(week.map(({ start }) => clock.dateInput(start)))];
  expect([days.length, days[0], days.at(-1)]).toEqual([5, monday, friday]);
  expect(new Set(week.map(({ id }) => id)).size).toBe(week.length);
});
