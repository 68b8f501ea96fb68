import { expect, it } from 'vitest';
import { Clock } from '../../time/clock.js';
import { gathered, type ListedNotice } from './gathered.js';
import type { Notice } from '../../session/notices.js';

const [start, DAY] = [Date.parse('2026-05-04T07:00Z'), 86_400_000];
const today = { clock: new Clock('Europe/Berlin', 'en-GB'), now: start };

function listed(id: string, day: number, notice: Partial<Notice>): ListedNotice {
  const from = start + day * DAY;
  const slot = { room: 'blue', start: from, end: from + 3_600_000 };
  return {
    id,
    notice: {
      kind: 'refused', headline: '“Sync” was not booked', text: `Day ${day}`, bookingId: id,
      wanted: slot, slot, again: 'book', isUndone: false,
      got: undefined, title: 'Sync', notes: '', seriesId: undefined, ...notice,
    },
  };
}

it('a refused series gives one notice, with its dates in order', () => {
  const of = (id: string, day: number) => listed(id, day, { seriesId: 's' });
  const alone = listed('x', 0, {});
  const told = gathered([of('d', 3), alone, of('c', 2), of('a', 0), of('b', 1)], today);
  expect(told.map(({ notice }) => notice.headline))
    .toEqual(['“Sync” was not booked on 4 dates', '“Sync” was not booked']);
  expect(told[0]?.notice.text).toBe('Mon 4 May; Tue 5 May; Wed 6 May and 1 more.');
  expect(told[0]?.ids).toEqual(['d', 'c', 'a', 'b']);
  expect(told[0]?.dates?.map(({ id }) => id)).toEqual(['a', 'b', 'c', 'd']);
});

it('a refused series names its reason if all dates have the same', () => {
  const of = (id: string, day: number) => listed(id, day, { seriesId: 's', text: 'That room no longer exists.' });
  expect(gathered([of('b', 1), of('a', 0)], today)[0]?.notice.text).toBe('Mon 4 May; Tue 5 May. That room no longer exists.');
});

it('a date of another year is shown with its year', () => {
  const dates = [listed('b', 365, { seriesId: 's' }), listed('a', 0, { seriesId: 's' })];
  expect(gathered(dates, today)[0]?.notice.text).toMatch(/^Mon 4 May; Tue,? 4 May 2027\.$/);
});

it('dates that were booked together are answered together', () => {
  const of = (id: string, day: number) => ({ ...listed(id, day, { seriesId: 's' }), ids: ['all'] });
  expect(gathered([of('b', 1), of('a', 0)], today)[0]?.ids).toEqual(['all']);
});

it('if somebody moves a series, the common notice counts the dates and names no new place', () => {
  const moved = (id: string, day: number) => listed(id, day, {
    seriesId: 's', kind: 'moved', what: 'Bo moved “Sync”', headline: `Bo moved “Sync” to ${day}`,
    isUndone: day === 0,
  });
  const [told, ...others] = gathered([moved('b', 1), moved('a', 0)], today);
  expect(others).toEqual([]);
  expect(told?.notice).toMatchObject({ headline: 'Bo moved “Sync” on 2 dates', isUndone: true });
});

it('a single date of a series has a notice that names it, and cancelled and refused dates stay apart', () => {
  const list = [
    listed('a', 0, { seriesId: 's' }),
    listed('b', 1, { seriesId: 's', kind: 'cancelled', again: undefined }),
  ];
  expect(gathered(list, today).map(({ id, notice }) => `${id} ${notice.headline}`.replace(',', '')))
    .toEqual(['a “Sync” was not booked on Mon 4 May', 'b “Sync” was not booked on Tue 5 May']);
});

it('if somebody cancels a booking that the user has just moved, there is one notice about both', () => {
  const cancelled = listed('c', 0, {
    bookingId: 'b', kind: 'cancelled', again: undefined, headline: 'Bo has cancelled “Sync”',
  });
  const moved = listed('m', 1, { bookingId: 'b', again: 'move', headline: '“Sync” was not moved' });
  const [told, ...others] = gathered([cancelled, moved], today);
  expect(others).toEqual([]);
  expect(told).toMatchObject({
    id: 'm', ids: ['m', 'c'], notice: { text: 'Bo has cancelled “Sync”.', wanted: moved.notice.wanted },
  });
});
