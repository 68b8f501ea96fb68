import { expect, it } from 'vitest';
import { bookingAt, settle, useTeams } from '../testing/team.js';
import type { Session } from './session.js';

const newTeam = useTeams();
const idsOf = ({ team }: Session): string[] => team.query((tx) => tx.booking.all().map(({ id }) => id));

it('a step that takes a while is undone as a whole, and before earlier steps', async () => {
  const { ann } = await newTeam();
  ann.steps.group({ words: 'Planning booked' }, () => ann.book(bookingAt('planning', 8, ann.me)));
  const end = ann.steps.begin({ words: 'team.ics imported' });
  ann.book(bookingAt('first', 9, ann.me));
  await settle(ann);
  ann.book(bookingAt('second', 10, ann.me));
  end();
  expect([ann.undo()?.words, idsOf(ann)]).toEqual(['team.ics imported', ['planning']]);
  expect([ann.undo()?.words, idsOf(ann)]).toEqual(['Planning booked', []]);
  expect([ann.undo(), ann.rooms().length]).toEqual([undefined, 4]);
  expect([ann.redo()?.words, idsOf(ann)]).toEqual(['Planning booked', ['planning']]);
});

it('if a step cannot be undone, the user is told so, and no earlier step is undone instead', async () => {
  const { ann } = await newTeam();
  ann.steps.group({ words: 'One booked' }, () => ann.book(bookingAt('one', 8, ann.me)));
  ann.steps.group({ words: 'Two booked', stuck: 'It stays.' }, () => ann.book(bookingAt('two', 9, ann.me)));
  expect(ann.undo()).toMatchObject({ words: 'Two booked', refused: 'It stays.' });
  expect([idsOf(ann), ann.redo()]).toEqual([['one', 'two'], undefined]);
  expect(ann.undo()?.words).toBe('One booked');
});

it('an import of more than a thousand bookings is undone as a whole', async () => {
  const { ann } = await newTeam();
  const rooms = ann.rooms();
  ann.steps.group({ words: 'team.ics imported' }, () => {
    ann.editRoom({ id: 'room-kiln', capacity: 5 });
    for (let hour = 0; hour < 1_100; hour++) ann.book(bookingAt(`b${hour}`, hour, ann.me));
  });
  await settle(ann);
  expect(ann.undo()).toMatchObject({ refused: undefined });
  expect([idsOf(ann), ann.rooms()]).toEqual([[], rooms]);
});

it('a refused update is skipped, and its notice disappears with the rest of the step', async () => {
  const { ann, ben } = await newTeam();
  ben.book(bookingAt('taken', 9, ben.me));
  await settle(ben, ann);
  const book = (id: string, hour: number) => ann.book(bookingAt(id, hour, ann.me));
  ann.steps.group({ words: 'Review booked' }, () => book('review', 8));
  ann.steps.group({ words: 'Clash booked' }, () => book('clash', 9));
  ann.steps.group({ words: 'team.ics imported' }, () => [book('one', 10), book('two', 9)]);
  await settle(ann);
  expect(ann.undo()).toMatchObject({ words: 'team.ics imported', refused: undefined });
  expect(ann.team.conflicts.map(({ args }) => Object(args).id)).toEqual(['clash']);
  expect(ann.undo()).toMatchObject({ words: 'Review booked', refused: undefined });
  expect([ann.undo(), idsOf(ann)]).toEqual([undefined, ['taken']]);
});
