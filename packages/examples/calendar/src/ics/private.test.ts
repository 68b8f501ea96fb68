import { expect, it } from 'vitest';
import type { Booking } from '../shapes.js';
import { thereOf } from '../testing/there.js';
import { importingOf } from './importing.js';
import { readCalendar } from './read.js';

const rooms = ['Blue', 'Green'].map((name) => ({ id: name, name, colour: '#0000ff', capacity: 4 }));
const window = { from: 0, to: Date.UTC(2100, 0) };
const WORDS = ['SUMMARY:Dismissal', 'DESCRIPTION:Severance'];
const MONDAY = ['UID:a', 'DTSTART:20260504T080000Z'];
const SERIES = [...MONDAY, 'RRULE:FREQ=DAILY;COUNT=2'];
const TUESDAY = ['UID:a', 'RECURRENCE-ID:20260505T080000Z', 'DTSTART:20260505T100000Z'];

function todoOf(events: readonly (readonly string[])[], there: readonly Booking[] = []) {
  const lines = events.flatMap((event) => ['BEGIN:VEVENT', 'DURATION:PT1H', ...event, 'END:VEVENT']);
  const read = readCalendar(['BEGIN:VCALENDAR', ...lines, 'END:VCALENDAR'].join('\r\n'), { window, localZone: 'UTC' });
  return importingOf(read, { rooms, fallbackRoom: 'Blue', by: 'ada', localZone: 'UTC', whole: window, there: thereOf(there) }).todo;
}

const booked = (...events: (readonly string[])[]): Booking[] =>
  todoOf(events).fresh.map(({ orElse: _, ...booking }) => ({ ...booking, createdAt: 0 }));

it.each([
  'CLASS:PRIVATE', 'class:confidential', 'CLASS;X-A=b: Private ', 'CLASS:X-SECRET', 'CLASS;broken="x:PRIVATE',
  'CLASS:PRIVATE\r\nCLASS:PUBLIC', 'X-CALENDARSERVER-ACCESS:RESTRICTED',
])('an event with %j is booked exactly as if it had other words', (mark) => {
  const bookings = booked([...MONDAY, ...WORDS, mark]);
  expect(bookings).toMatchObject([{ title: 'Private', notes: '', isPrivate: true }]);
  expect(bookings).toEqual(booked([...MONDAY, 'SUMMARY:Lunch', mark]));
});

it.each(['CLASS:PUBLIC', 'CLASS: public', 'CLASS:'])('an event with %j keeps its words', (mark) => {
  expect(booked([...MONDAY, ...WORDS, mark])).toMatchObject([{ title: 'Dismissal', notes: 'Severance' }]);
});

it('a mark on a series or on one of its dates hides the words of both', () => {
  const hidden = Array(2).fill({ title: 'Private', notes: '' });
  expect(booked([...SERIES, ...WORDS, 'CLASS:PRIVATE'], [...TUESDAY, ...WORDS])).toMatchObject(hidden);
  expect(booked([...SERIES, ...WORDS], [...TUESDAY, 'CLASS:PRIVATE'])).toMatchObject(hidden);
});

it('private events without a uid stay apart, although they have the same title and time', () => {
  const inRoom = (room: string) => ['DTSTART:20260504T080000Z', `LOCATION:${room}`, ...WORDS, 'CLASS:PRIVATE'];
  expect(booked(inRoom('Blue'), inRoom('Green')).map(({ room }) => room)).toEqual(['Blue', 'Green']);
});

it('a newer file takes the words from a booking that has become private', () => {
  const { edits } = todoOf([[...MONDAY, ...WORDS, 'CLASS:PRIVATE']], booked([...MONDAY, ...WORDS]));
  expect(edits).toMatchObject([{ title: 'Private', notes: '', isPrivate: true }]);
});

it('a newer file gives no words to a booking that is private in this calendar', () => {
  const hidden = booked([...MONDAY, 'SUMMARY:Lunch']).map((booking) => ({ ...booking, title: 'Private', isPrivate: true }));
  expect(todoOf([[...MONDAY, ...WORDS]], hidden).edits).toEqual([]);
});

it('a file with only one changed date of a private series moves that date, and reveals nothing', () => {
  const todo = todoOf([[...TUESDAY, ...WORDS]], booked([...SERIES, ...WORDS, 'CLASS:PRIVATE']));
  expect(todo).toMatchObject({ fresh: [], edits: [], moves: [{ start: Date.parse('2026-05-05T10:00Z') }] });
  expect(JSON.stringify(todo)).not.toMatch(/Dismissal|Severance/);
});
