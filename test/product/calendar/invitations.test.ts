/** Runs the calendar's mutations that write to personal calendars, as the server does. */
import {
  execute, OtherSpaces, Tables, type ArgsOf, type MutationName, type Outcome, type ReplicaId,
  type SpaceId,
} from '@oxbow/sdk/internal';
import { beforeEach, describe, expect, it } from 'vitest';
import { calendar } from '../../../packages/examples/calendar/src/app.js';
import { calendarOf } from '../../../packages/examples/calendar/src/calendar-of.js';
import type { BookInput } from '../../../packages/examples/calendar/src/shapes.js';
import { STARTER_ROOMS } from '../../../packages/examples/calendar/src/starter.js';

const HOUR = 3_600_000;
const DAY = Date.UTC(2026, 4, 4);
// reason: tests name their own replicas and spaces.
const replica = 'test' as ReplicaId;
const HOME = 'team' as SpaceId;

/** The rows of all spaces, as a server has them: the calendar of the team and the personal ones. */
let spaces: Map<string, Tables>;
let seq = 0;
const tablesOf = (space: string): Tables => {
  const known = spaces.get(space) ?? new Tables(calendar);
  spaces.set(space, known);
  return known;
};

function run<N extends MutationName<typeof calendar>>(
  name: N, args: ArgsOf<typeof calendar, N>, user = 'ada', home = HOME,
): Outcome {
  const version = calendar.definitions.get(name)?.version ?? 1;
  const update = { id: { replica, seq: ++seq }, name, version, args, at: DAY };
  const { outcome, effects, parts } = execute(calendar, tablesOf(home), {
    update, user, side: 'server', dev: true, space: home,
    others: new OtherSpaces({ home, rowsOf: tablesOf }),
  });
  tablesOf(home).apply(effects);
  for (const [space, part] of parts ?? []) tablesOf(space).apply(part.effects);
  return outcome;
}

const meetingsOf = (person: string): unknown[] =>
  [...tablesOf(calendarOf(person)).rows('engagement')].map(([id, row]) =>
    [id, (Number(row['start']) - DAY) / HOUR]);

const booking = (id: string, hour: number, by: string): BookInput => ({
  id, room: 'room-harbour', start: DAY + hour * HOUR, end: DAY + (hour + 1) * HOUR,
  title: id, by, notes: '',
});
const meeting = (id: string, hour: number, by: string, ...guests: string[]): BookInput =>
  ({ ...booking(id, hour, by), people: [by, ...guests] });

beforeEach(() => {
  spaces = new Map();
  for (const room of STARTER_ROOMS.slice(0, 2)) run('addRoom', room);
});

describe('an invitation', () => {
  const inviterOf = (person: string): unknown =>
    tablesOf(calendarOf(person)).row('engagement', 'plan')?.['invitedBy'];
  // reason: tests name their own spaces.
  const read = (person: string, user = person): Outcome =>
    run('dismissInvitation', { id: 'plan' }, user, calendarOf(person) as SpaceId);

  it('names who has invited, in the calendars of the new guests only', () => {
    run('book', meeting('plan', 10, 'ada', 'bo'));
    run('invite', { id: 'plan', by: 'ada', people: ['cid', 'dee'] }, 'dee');
    expect(['ada', 'bo', 'cid', 'dee'].map(inviterOf)).toEqual([undefined, 'ada', 'dee', undefined]);
  });

  it('stays read or unread when the meeting changes', () => {
    run('book', meeting('plan', 10, 'ada', 'bo', 'cid'));
    read('bo');
    run('edit', { id: 'plan', title: 'Budget', people: ['ada', 'bo', 'cid'] });
    expect(['bo', 'cid'].map(inviterOf)).toEqual([undefined, 'ada']);
    expect(meetingsOf('bo')).toEqual([['plan', 10]]);
  });

  it('can be marked as read only by the guest', () => {
    run('book', meeting('plan', 10, 'ada', 'bo'));
    read('bo', 'ada');
    expect(inviterOf('bo')).toBe('ada');
  });
});

describe('a meeting', () => {
  it('has its title and its room in the personal calendar of each person, also after it was renamed', () => {
    run('book', meeting('plan', 10, 'ada', 'bo'));
    const rename = { id: 'plan', title: 'Budget' };
    expect(run('edit', rename)).toMatchObject({ code: 'changed-since' });
    expect(run('edit', { ...rename, people: ['ada', 'bo'] })).toEqual({ kind: 'applied' });
    expect(tablesOf(calendarOf('bo')).row('engagement', 'plan'))
      .toMatchObject({ title: 'Budget', place: STARTER_ROOMS[0]?.name });
  });

  it('is in the personal calendars of all its people', () => {
    expect(run('book', meeting('plan', 10, 'ada', 'bo', 'प्रिया'))).toEqual({ kind: 'applied' });
    for (const person of ['ada', 'bo', 'प्रिया']) expect(meetingsOf(person)).toEqual([['plan', 10]]);
  });

  it('is refused if one of its people has another meeting at that time, and the answer names that person', () => {
    run('book', meeting('plan', 10, 'ada', 'bo'));
    const other = { ...meeting('lunch', 10, 'cid', 'bo'), room: 'room-orchard' };
    expect(run('book', other, 'cid'))
      .toEqual({ kind: 'rejected', code: 'people-busy', detail: { people: ['bo'] } });
    expect(meetingsOf('cid')).toEqual([]);
    const later = { start: DAY + 11 * HOUR, end: DAY + 12 * HOUR };
    expect(run('book', { ...other, orElse: [later] }, 'cid')).toEqual({ kind: 'alternative', index: 0 });
    expect(meetingsOf('cid')).toEqual([['lunch', 11]]);
  });

  it('is moved and cancelled in all personal calendars at once', () => {
    const people: [string, string] = ['ada', 'bo'];
    run('book', meeting('plan', 10, ...people));
    const to = { id: 'plan', start: DAY + 14 * HOUR, end: DAY + 15 * HOUR, people };
    expect(run('move', to)).toEqual({ kind: 'applied' });
    expect([meetingsOf('ada'), meetingsOf('bo')]).toEqual([[['plan', 14]], [['plan', 14]]]);
    expect(run('cancel', { id: 'plan', people })).toEqual({ kind: 'applied' });
    expect([meetingsOf('ada'), meetingsOf('bo')]).toEqual([[], []]);
  });

  it('cannot be changed by an update that does not name all its people', () => {
    run('book', meeting('plan', 10, 'ada', 'bo'));
    const start = DAY + 14 * HOUR;
    expect(run('move', { id: 'plan', start, end: start + HOUR })).toMatchObject({ code: 'changed-since' });
    expect(run('cancel', { id: 'plan' })).toMatchObject({ code: 'changed-since' });
    expect(run('cancelSeries', { ids: ['plan'] })).toMatchObject({ code: 'changed-since' });
    expect(meetingsOf('bo')).toEqual([['plan', 10]]);
  });
});

describe('a booking without guests', () => {
  const busy = { kind: 'rejected', code: 'people-busy', detail: { people: ['bo'] } };
  const focus = { ...booking('focus', 10, 'bo'), room: 'room-orchard' };
  const people = ['ada', 'bo'];

  it('keeps others from booking, moving or inviting its owner into that time', () => {
    run('book', focus, 'bo');
    expect(run('book', meeting('plan', 10, 'ada', 'bo'))).toEqual(busy);
    for (const hour of [9, 11]) expect(run('book', meeting(`at ${hour}`, hour, 'ada', 'bo'))).toEqual({ kind: 'applied' });
    expect(run('move', { id: 'at 9', start: focus.start, end: focus.end, people })).toEqual(busy);
    run('book', booking('plan', 10, 'ada'));
    expect(run('invite', { id: 'plan', by: 'ada', people: ['bo'] })).toEqual(busy);
  });

  it('lets its owner hold a meeting in a second room', () => {
    run('book', focus, 'bo');
    expect(run('book', meeting('plan', 10, 'bo', 'ada'), 'bo')).toEqual({ kind: 'applied' });
  });

  it('that a guest makes during a meeting does not keep the meeting from changing its room or guests', () => {
    for (const room of STARTER_ROOMS) run('addRoom', room);
    expect([
      run('book', meeting('plan', 10, 'ada', 'bo')),
      run('book', focus, 'bo'),
      run('move', { id: 'plan', room: 'room-kiln', people }),
      run('invite', { id: 'plan', by: 'ada', people: ['cid'] }),
    ]).toEqual(Array(4).fill({ kind: 'applied' }));
  });
});

describe('the people of a booking', () => {
  const guests = (...people: string[]) => ({ id: 'plan', by: 'ada', people });
  const others = (): unknown => tablesOf(HOME).row('booking', 'plan')?.['people'];

  it('can be invited later, and removed again', () => {
    run('book', booking('plan', 10, 'ada'));
    expect(meetingsOf('ada')).toEqual([]);
    expect(run('invite', guests('bo', 'cid'))).toEqual({ kind: 'applied' });
    expect(others()).toEqual(['ada', 'bo', 'cid']);
    for (const person of ['ada', 'bo', 'cid']) expect(meetingsOf(person)).toEqual([['plan', 10]]);
    expect(run('uninvite', guests('bo'), 'cid')).toEqual({ kind: 'applied' });
    expect([others(), meetingsOf('bo')]).toEqual([['ada', 'cid'], []]);
    expect(run('uninvite', guests('cid'))).toEqual({ kind: 'applied' });
    expect([others(), meetingsOf('ada'), meetingsOf('cid')]).toEqual([undefined, [], []]);
  });

  it('stay the same if one of the invited people is busy', () => {
    run('book', { ...meeting('lunch', 10, 'cid', 'dee'), room: 'room-orchard' }, 'cid');
    run('book', meeting('plan', 10, 'ada', 'bo'));
    expect(run('invite', guests('eve', 'dee')))
      .toEqual({ kind: 'rejected', code: 'people-busy', detail: { people: ['dee'] } });
    expect([others(), meetingsOf('eve')]).toEqual([['ada', 'bo'], []]);
  });

  it('are at most thirty', () => {
    const many = (first: number, count: number) =>
      Array.from({ length: count }, (_, index) => `guest-${first + index}`);
    run('book', meeting('plan', 10, 'ada', ...many(0, 20)));
    expect(run('invite', guests(...many(20, 10)))).toMatchObject({ code: 'too-many-people' });
    expect(run('invite', guests(...many(20, 9)))).toEqual({ kind: 'applied' });
  });

  it('may include somebody who has left when a move names them, and the move still works', () => {
    run('book', meeting('plan', 10, 'ada', 'bo', 'cid'));
    run('uninvite', guests('cid'));
    const to = { id: 'plan', start: DAY + 14 * HOUR, end: DAY + 15 * HOUR };
    expect(run('move', { ...to, people: ['ada', 'bo', 'cid'] })).toEqual({ kind: 'applied' });
    expect([others(), meetingsOf('bo'), meetingsOf('cid')]).toEqual([['ada', 'bo'], [['plan', 14]], []]);
  });
});

it('every name of a person gives a valid name for the space of the personal calendar', () => {
  const long = 'प्रिया'.repeat(7).slice(0, 40);
  const names = ['Ada Lovelace', "O'Neill", long, `${long.slice(0, 39)}क`].map(calendarOf);
  for (const name of names) expect(name).toMatch(/^[!-~]{1,128}$/);
  expect(new Set(names).size).toBe(names.length);
});
