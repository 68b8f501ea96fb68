import { expect, it } from 'vitest';
import { datesOf, DATES_MAX, shifted, type Repeat } from './repeat.js';

const HOUR = 3_600_000;

function dates(first: string, repeat: Partial<Repeat>): string[] {
  const start = Date.parse(first);
  const asked = { every: 'week', times: '', until: '', ...repeat } as const;
  return datesOf({ room: 'blue', start, end: start + HOUR }, asked, 'Europe/Berlin')
    .map((slot) => new Date(slot.start).toISOString().slice(0, 16));
}

it('a booking repeats at the same local time, for a number of times or until a day', () => {
  const mondays = ['2026-03-23T08:00', '2026-03-30T07:00', '2026-04-06T07:00'];
  expect(dates('2026-03-23T08:00Z', { times: '3' })).toEqual(mondays);
  expect(dates('2026-03-23T08:00Z', { until: '2026-04-06' })).toEqual(mondays);
  expect(dates('2026-03-23T08:00Z', {})).toEqual([]);
});

it('a booking repeats every second week across a change of the clocks, up to and including its end date', () => {
  expect(dates('2026-03-23T08:00Z', { every: 'fortnight', until: '2026-04-20' }))
    .toEqual(['2026-03-23T08:00', '2026-04-06T07:00', '2026-04-20T07:00']);
});

it('a booking on weekdays skips weekends, and a monthly one skips months without its day', () => {
  expect(dates('2026-05-07T07:00Z', { every: 'weekday', times: '3' }).map((date) => date.slice(8, 10)))
    .toEqual(['07', '08', '11']);
  expect(dates('2026-01-31T08:00Z', { every: 'month', times: '3' }).map((date) => date.slice(5, 10)))
    .toEqual(['01-31', '03-31', '05-31']);
});

it('a series begins on the first day that matches its rule', () => {
  const days = (repeat: Partial<Repeat>): string[] =>
    dates('2026-05-09T07:00Z', { every: 'weekday', ...repeat }).map((date) => date.slice(8, 10));
  expect(days({ times: '3' })).toEqual(['11', '12', '13']);
  expect(days({ until: '2026-05-11' })).toEqual(['11']);
  for (const until of ['2026-05-08', '2026-05-10']) expect(days({ until })).toEqual([]);
});

it('a series always ends, whatever the user types', () => {
  expect(dates('2026-01-01T08:00Z', { every: 'day', times: '1000000' })).toHaveLength(DATES_MAX);
  expect(dates('2026-01-01T08:00Z', { every: 'day', until: '9999-12-31' })).toHaveLength(DATES_MAX);
  for (const times of ['0', '-1', '1.5', 'x']) expect(dates('2026-01-01T08:00Z', { times })).toEqual([]);
});

const berlin = (start: string, end: string, room = 'blue') =>
  ({ room, start: Date.parse(`${start}Z`), end: Date.parse(`${end}Z`) });

it('a whole day stays a whole day on each date, however many hours it has', () => {
  const first = berlin('2026-03-27T23:00', '2026-03-28T23:00');
  const hours = datesOf(first, { every: 'day', times: '3', until: '' }, 'Europe/Berlin')
    .map(({ start, end }) => (end - start) / HOUR);
  expect(hours).toEqual([24, 23, 24]);
});

it('moving a series keeps its dates at the same local hour and length', () => {
  const was = berlin('2026-03-23T08:00', '2026-03-23T09:00');
  const like = (to: typeof was, date: typeof was) => shifted(date, { was, to, zone: 'Europe/Berlin' });
  const summer = berlin('2026-03-30T07:00', '2026-03-30T08:00');
  expect(like(berlin('2026-03-24T09:00', '2026-03-24T10:30'), summer))
    .toEqual(berlin('2026-03-31T08:00', '2026-03-31T09:30'));
  const wholeDay = berlin('2026-03-22T23:00', '2026-03-23T23:00');
  expect(like(wholeDay, berlin('2026-03-29T07:00', '2026-03-29T08:00')))
    .toEqual(berlin('2026-03-28T23:00', '2026-03-29T22:00'));
});

it('a date that was moved to another room or hour stays there if only the other part changes', () => {
  const was = berlin('2026-05-04T07:00', '2026-05-04T08:00');
  const own = berlin('2026-05-11T12:00', '2026-05-11T14:00', 'green');
  const like = (to: typeof was) => shifted(own, { was, to, zone: 'Europe/Berlin' });
  expect(like({ ...was, room: 'red' })).toEqual({ ...own, room: 'red' });
  expect(like(berlin('2026-05-05T07:00', '2026-05-05T08:00')))
    .toEqual(berlin('2026-05-12T12:00', '2026-05-12T14:00', 'green'));
  expect(like(berlin('2026-05-04T08:00', '2026-05-04T09:00')))
    .toEqual(berlin('2026-05-11T08:00', '2026-05-11T09:00', 'green'));
});

it('a monthly booking can keep its weekday, counted from the start or the end of the month', () => {
  const days = (first: string, every: Repeat['every']) => dates(first, { every, times: '3' }).map((date) => date.slice(5));
  expect(days('2026-03-02T08:00Z', 'nthWeekday')).toEqual(['03-02T08:00', '04-06T07:00', '05-04T07:00']);
  expect(days('2026-04-24T07:00Z', 'nthWeekday')).toEqual(['04-24T07:00', '05-22T07:00', '06-26T07:00']);
  expect(days('2026-04-24T07:00Z', 'lastWeekday')).toEqual(['04-24T07:00', '05-29T07:00', '06-26T07:00']);
});

it('an extended series goes on in its rhythm after its last date', () => {
  expect(dates('2026-04-06T07:00Z', { every: 'fortnight', times: '2', isExtension: true }))
    .toEqual(['2026-04-20T07:00', '2026-05-04T07:00']);
});
