import { describe, expect, it } from 'vitest';
import type { Booking } from '../shapes.js';
import { thereOf } from '../testing/there.js';
import { importingOf, roomQuestionsOf } from './importing.js';
import { matchOf } from './location.js';
import { readCalendar } from './read.js';

const rooms = ['Harbour', 'Harbour-2', 'Kiln', 'Loft (East)', 'C++']
  .map((name) => ({ id: name, name, colour: '#0000ff', capacity: 4 }));

it.each([
  ['harbour-2', 'Harbour-2'],
  ['Harbour; Microsoft Teams Meeting', 'Harbour'],
  ['Harbour - second floor', 'Harbour'],
  ['Teams, Loft\u00a0(East)', 'Loft (East)'],
  ['HQ-2-C++ (4) [Screen]', 'C++'],
])('the location %j names the room %s', (location, name) => {
  expect(matchOf(location, rooms)).toMatchObject({ kind: 'sure', room: { name } });
});

it.each([
  ['Microsoft Teams Meeting; Harbour-2', ['Harbour', 'Harbour-2']],
  ['Harbour, Kiln', ['Harbour', 'Kiln']],
  ['Harbour-1-Kiln (4)', ['Harbour', 'Kiln']],
  ['Harbour-3', ['Harbour']],
])('the location %j needs a question', (location, names) => {
  expect(matchOf(location, rooms)).toMatchObject({ kind: 'unsure', rooms: names.map((name) => ({ name })) });
});

it('two rooms with one name need a question', () => {
  const twins = rooms.map((room) => ({ ...room, name: 'Kiln' }));
  expect(matchOf('Kiln', twins).kind).toBe('unsure');
});

describe('an event whose location fits two rooms', () => {
  const location = 'Teams | Harbour-2';
  const window = { from: 0, to: Date.UTC(2100, 0) };
  const text = `BEGIN:VEVENT\nUID:a\nDTSTART:20260504T080000Z\nDURATION:PT1H\nLOCATION:${location}\nEND:VEVENT`;
  const read = readCalendar(text, { window, localZone: 'UTC' });

  function importing(answer: string, standing?: Booking) {
    const there = thereOf(standing ? [standing] : []);
    const chosenRooms = new Map([[location, answer]]);
    return importingOf(read, { rooms, chosenRooms, fallbackRoom: 'Kiln', by: 'ada', localZone: 'UTC', whole: window, there });
  }

  function bookedIn(room: string): Booking {
    const { orElse: _, ...booking } = importing(room).todo.fresh[0] ?? expect.unreachable();
    return { ...booking, createdAt: 0 };
  }

  it('is booked only after the answer, and never in the room for unknown locations', () => {
    expect(roomQuestionsOf(read.events, rooms)).toMatchObject([{ location, rooms: rooms.slice(0, 2) }]);
    expect(importing('')).toMatchObject({ count: 0, roomless: 1, todo: { fresh: [] } });
    expect(importing('Harbour-2').todo.fresh).toMatchObject([{ room: 'Harbour-2' }]);
  });

  it('keeps its room in a later import, unless the user gives another answer', () => {
    expect(importing('', bookedIn('Harbour-2')).todo).toMatchObject({ moves: [], differing: [], known: 1 });
    expect(importing('Harbour-2', bookedIn('Harbour')).todo.moves).toMatchObject([{ room: 'Harbour-2' }]);
  });
});
