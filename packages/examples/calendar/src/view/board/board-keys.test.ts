// @vitest-environment happy-dom
import type { KeyboardEvent } from 'react';
import { expect, it } from 'vitest';
import type { Slot } from '../../shapes.js';
import { Clock } from '../../time/clock.js';
import { movedByKey } from './board-keys.js';

const HOUR = 3_600_000;
const room = { id: 'blue', name: 'Blue', colour: '#123456', capacity: 4 };
const booking = {
  id: 'a', room: 'blue', start: 9 * HOUR, end: 10 * HOUR, title: 'Walk', by: 'ada', notes: '', createdAt: 0,
};

const utc = { view: 'day', clock: new Clock('UTC', 'en-GB'), booking } as const;

/** The place to which Alt with this key moves the booking. One step is a quarter of an hour. */
function moved(
  key: string, isFree: (slot: Slot) => boolean, { shiftKey = false, on = utc }: Moving = {},
): Slot | undefined {
  document.body.innerHTML = '<div class="ec-event"><i data-booking-id="a"></i></div>';
  const target = document.querySelector('.ec-event');
  // reason: the code reads only these fields of the event.
  const event = { altKey: true, shiftKey, key, target } as unknown as KeyboardEvent<HTMLElement>;
  const shown = {
    booking: on.booking, room, byName: 'Ada', guests: [], mine: true, stage: 'committed',
    wish: undefined,
  } as const;
  return movedByKey(event, { ...on, rooms: [room], bookings: [shown], isFree })?.[1];
}

interface Moving {
  readonly shiftKey?: boolean;
  readonly on?: { view: 'day' | 'week' | 'month'; clock: Clock; booking: typeof booking };
}

it('a booking moved by keys skips taken times, and an end moved by keys stops at them', () => {
  const free = ({ start, end }: Slot): boolean => start >= 11 * HOUR || end <= 10 * HOUR;
  expect(moved('ArrowDown', free)).toEqual({ room: 'blue', start: 11 * HOUR, end: 12 * HOUR });
  expect(moved('ArrowDown', free, { shiftKey: true })).toBeUndefined();
  expect(moved('ArrowUp', free)).toMatchObject({ start: 8.75 * HOUR });
  expect(moved('ArrowRight', free)).toBeUndefined();
  expect(moved('ArrowDown', () => false)).toBeUndefined();
});

it('a whole day stays a whole day, even one of 23 hours, and does not move by hours', () => {
  const [saturday, sunday, monday] =
    [Date.parse('2027-03-26T23:00Z'), Date.parse('2027-03-27T23:00Z'), Date.parse('2027-03-28T22:00Z')];
  const clock = new Clock('Europe/Berlin', 'en-GB');
  const on = { view: 'week', clock, booking: { ...booking, start: saturday, end: sunday } } as const;
  expect(moved('ArrowRight', () => true, { on })).toEqual({ room: 'blue', start: sunday, end: monday });
  expect(moved('ArrowDown', () => true, { on })).toBeUndefined();
  expect(moved('ArrowDown', () => true, { on, shiftKey: true })).toBeUndefined();
});

it('a booking that was a whole day in its own zone stays one when seen from another zone', () => {
  const days = (...texts: string[]): number[] => texts.map((text) => Date.parse(text));
  const [friday = 0, saturday = 0] = days('2027-03-11T23:00Z', '2027-03-12T23:00Z');
  const clock = new Clock('America/New_York', 'en-GB');
  const on = { view: 'week', clock, booking: { ...booking, start: friday, end: saturday, zone: 'Europe/Berlin' } } as const;
  // The clocks change on the 14th in New York and on the 28th in Berlin.
  const [start, end] = days('2027-03-18T23:00Z', '2027-03-19T23:00Z');
  expect(moved('ArrowDown', () => true, { on: { ...on, view: 'month' } })).toEqual({ room: 'blue', start, end });
  expect(moved('ArrowDown', () => true, { on })).toBeUndefined();
});

it('in a month, a booking moves to another day or week and keeps its local time', () => {
  const clock = new Clock('Europe/Berlin', 'en-GB');
  const start = Date.parse('2027-03-27T09:00+01:00');
  const on = { view: 'month', clock, booking: { ...booking, start, end: start + HOUR } } as const;
  const starts = ['ArrowRight', 'ArrowDown', 'ArrowLeft', 'ArrowUp'].map((key) => moved(key, () => true, { on })?.start);
  expect(starts).toEqual(
    ['2027-03-28T09:00+02:00', '2027-04-03T09:00+02:00', '2027-03-26T09:00+01:00', '2027-03-20T09:00+01:00'].map((text) => Date.parse(text)),
  );
});
