import { expect, it } from 'vitest';
import type { Booking } from '../shapes.js';
import { thereOf } from '../testing/there.js';
import { importingOf } from './importing.js';
import { readCalendar } from './read.js';

const rooms = [{ id: 'blue', name: 'Blue', colour: '#0000ff', capacity: 4 }];
const window = { from: 0, to: Date.UTC(2100, 0) };

function file(title = 'Sync') {
  const event = (uid: string, ...more: readonly string[]) =>
    ['BEGIN:VEVENT', `UID:${uid}`, `SUMMARY:${title}`, 'DURATION:PT1H', ...more, 'END:VEVENT'];
  const lines = [
    ...event('a', 'DTSTART:20260504T080000Z', 'LOCATION:Blue'),
    ...event('b', 'DTSTART:20260505T080000Z', 'RRULE:FREQ=DAILY;COUNT=3'),
    ...event('c', 'DTSTART;VALUE=DATE:20260504'),
  ];
  const text = ['BEGIN:VCALENDAR', ...lines, 'END:VCALENDAR'].join('\n');
  return readCalendar(text, { window, localZone: 'UTC' });
}

function importing(fallbackRoom: string | undefined, there: readonly Booking[] = [], read = file()) {
  return importingOf(read, {
    rooms, fallbackRoom, by: 'ada', localZone: 'UTC', whole: window,
    there: thereOf(there),
  });
}

it('events without a place are booked only if the user has chosen a room for them', () => {
  expect(importing('blue')).toMatchObject({ count: 4, roomless: 0 });
  const { todo, ...promised } = importing(undefined);
  expect(promised).toEqual({ count: 1, roomless: 3 });
  expect(todo.fresh.map(({ room }) => room)).toEqual(['blue']);
});

it('a booking in a room that the user chose is updated later without choosing the room again', () => {
  const there = importing('blue').todo.fresh
    .map(({ orElse: _, ...booking }): Booking => ({ ...booking, createdAt: 0 }));
  expect(importing(undefined, there)).toMatchObject({
    count: 4, roomless: 0, todo: { fresh: [], gone: [], known: 4 },
  });
});

it('a mail that moves one date and says no title leaves the title of its booking as it is', () => {
  const there = importing('blue').todo.fresh
    .map(({ orElse: _, ...booking }): Booking => ({ ...booking, createdAt: 0 }));
  const mail = 'BEGIN:VEVENT\nUID:b\nRECURRENCE-ID:20260506T080000Z\nDTSTART:20260506T120000Z\nDURATION:PT1H\nEND:VEVENT';
  expect(importing('blue', there, readCalendar(mail, { window, localZone: 'UTC' })).todo)
    .toMatchObject({ fresh: [], edits: [], gone: [], moves: [{ start: Date.UTC(2026, 4, 6, 12) }] });
});
