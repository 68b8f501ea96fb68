/** Runs the calendar's mutations and their inverses directly on tables, as the server does. */
import {
  execute, inverseOf, parseArgs, Tables, type ArgsOf, type Effect, type MutationName, type Outcome,
  type ReplicaId,
} from '@oxbow/sdk/internal';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { runs } from '../../chance.js';
import { calendar } from '../../../packages/examples/calendar/src/app.js';
import {
  LENGTH_MAX_MS, TIME_MAX, type Booking, type BookInput, type BookSeriesInput,
} from '../../../packages/examples/calendar/src/shapes.js';
import { personOf, STARTER_ROOMS } from '../../../packages/examples/calendar/src/starter.js';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = Date.UTC(2026, 4, 4);
// reason: test data may use any text as an id.
const replica = 'test' as ReplicaId;
const versionOf = (name: string): number => calendar.definitions.get(name)?.version ?? 1;

class Calendar {
  readonly tables = new Tables(calendar);
  now = DAY;
  #seq = 0;

  run<N extends MutationName<typeof calendar>>(
    name: N,
    args: ArgsOf<typeof calendar, N>,
    user = 'ada',
    side: 'client' | 'server' = 'server',
  ): Outcome {
    const update = { id: { replica, seq: ++this.#seq }, name, version: versionOf(name), args, at: this.now };
    const { outcome, effects } = execute(calendar, this.tables, { update, user, side, dev: true });
    this.tables.apply(effects);
    return outcome;
  }

  bookings(): Booking[] {
    // reason: only the mutations above write here, and the table's schema checks what they write.
    return [...this.tables.rows('booking')].map(([, row]) => row as unknown as Booking);
  }
}

let team: Calendar;
beforeEach(() => {
  team = new Calendar();
  for (const room of STARTER_ROOMS.slice(0, 3)) team.run('addRoom', room);
});

const [harbour, orchard, kiln] = ['room-harbour', 'room-orchard', 'room-kiln'] as const;
const at = (room: string, from: number, to: number) => ({
  room,
  start: DAY + from * HOUR,
  end: DAY + to * HOUR,
});
const wish = (
  id: string,
  slot: ReturnType<typeof at>,
  orElse: BookInput['orElse'] = [],
): BookInput => ({ id, ...slot, title: id, by: 'ada', notes: '', orElse });

describe('the revision', () => {
  it('rises for both bookings if they swap places', () => {
    team.run('book', wish('a', at(harbour, 10, 11)));
    team.run('book', wish('b', at(harbour, 11, 12)));
    team.run('beginMove', { moveId: 'm', ids: ['a', 'b'] });
    team.run('move', { id: 'a', ...at(harbour, 11, 12), moveId: 'm' });
    expect(team.bookings().map(({ revision }) => revision)).toEqual([1, 1]);
  });

  it('of a cancelled booking is deleted by a cancellation that is over 30 days later', () => {
    for (const [id, day] of [['a', 0], ['b', 29], ['c', 31]] as const) {
      team.now = DAY + day * 24 * HOUR;
      team.run('book', wish(id, at(harbour, 10, 11)));
      team.run('cancel', { id });
    }
    expect([...team.tables.rows('formerRevision')].map(([, row]) => row['id'])).toEqual(['b', 'c']);
  });
});

describe('booking', () => {
  it('a free room can be booked, and one booking may begin when another ends', () => {
    expect(team.run('book', wish('a', at(harbour, 10, 11)))).toEqual({ kind: 'applied' });
    expect(team.run('book', wish('b', at(harbour, 11, 12)))).toEqual({ kind: 'applied' });
    expect(team.run('book', wish('c', at(harbour, 9, 10)))).toEqual({ kind: 'applied' });
    expect(team.bookings()).toHaveLength(3);
    expect(team.bookings()[0]).toEqual({
      id: 'a',
      ...at(harbour, 10, 11),
      title: 'a',
      by: 'ada',
      notes: '',
      createdAt: DAY,
    });
  });

  it('a taken room is refused, and the answer names the booking that stands in the way', () => {
    team.run('book', wish('a', at(harbour, 10, 11)));
    expect(team.run('book', wish('b', at(harbour, 10.5, 12)))).toEqual({
      kind: 'rejected',
      code: 'room-taken',
      detail: { id: 'a', title: 'a', by: 'ada', ...at(harbour, 10, 11) },
    });
  });

  it('a booking of the maximum length still blocks its last hour', () => {
    const length = LENGTH_MAX_MS / HOUR;
    team.run('book', wish('long', at(harbour, 0, length)));
    expect(team.run('book', wish('b', at(harbour, length - 0.25, length)))).toMatchObject({
      code: 'room-taken',
    });
    expect(team.run('book', wish('c', at(harbour, length, length + 1)))).toEqual({
      kind: 'applied',
    });
  });

  it('the first alternative that fits is booked: another room, another time, or both', () => {
    team.run('book', wish('a', at(harbour, 10, 11)));
    team.run('book', wish('b', at(orchard, 10, 11)));
    const orElse = [
      { room: orchard },
      { start: DAY + 10.5 * HOUR, end: DAY + 11.5 * HOUR },
      at(kiln, 14, 15),
      { room: kiln },
    ];
    expect(team.run('book', wish('c', at(harbour, 10, 11), orElse))).toEqual({
      kind: 'alternative',
      index: 2,
    });
    expect(team.bookings().find((b) => b.id === 'c')).toMatchObject(at(kiln, 14, 15));
  });

  it('if no alternative fits, the answer says what blocked the first choice', () => {
    team.run('book', wish('a', at(harbour, 10, 11)));
    team.run('book', wish('b', at(orchard, 10, 11)));
    const outcome = team.run(
      'book',
      wish('c', at(harbour, 10, 11), [{ room: orchard }, { room: 'nowhere' }]),
    );
    expect(outcome).toMatchObject({ code: 'room-taken', detail: { id: 'a' } });
  });

  it('a room that does not exist cannot be booked', () => {
    expect(team.run('book', wish('a', at('nowhere', 10, 11)))).toMatchObject({
      code: 'room-unknown',
    });
  });

  it('the same id is booked only once', () => {
    team.run('book', wish('a', at(harbour, 10, 11)));
    expect(team.run('book', wish('a', at(harbour, 15, 16)))).toMatchObject({
      code: 'booking-exists',
    });
  });

  it('nobody can book in the name of somebody else', () => {
    expect(team.run('book', wish('a', at(harbour, 10, 11)), 'mallory')).toMatchObject({
      code: 'forbidden',
    });
    expect(
      team.run('addPerson', { id: 'ada', name: 'Ada', colour: '#123456' }, 'mallory'),
    ).toMatchObject({ code: 'forbidden' });
  });

  it('arguments that make no sense are refused', () => {
    const ok = wish('a', at(harbour, 10, 11));
    const bad: unknown[] = [
      { ...ok, end: ok.start },
      { ...ok, end: ok.start + 4 * MINUTE },
      { ...ok, start: ok.start + 1, end: ok.end + 1 },
      { ...ok, end: ok.start + LENGTH_MAX_MS + 1 },
      { ...ok, start: Number.NaN },
      { ...ok, start: -1 },
      { ...ok, start: TIME_MAX - HOUR, end: TIME_MAX + HOUR },
      { ...ok, start: 1.5 },
      { ...ok, title: '  ' },
      { ...ok, title: 'x'.repeat(201) },
      { ...ok, orElse: [{ start: ok.end }] },
      { ...ok, orElse: Array.from({ length: 13 }, () => ({ room: kiln })) },
      { ...ok, room: undefined },
      { ...ok, notes: 7 },
      null,
      'book',
      [],
    ];
    for (const args of bad)
      expect(parseArgs(calendar, 'book', versionOf('book'), args)).toMatchObject({ kind: 'invalid' });
    for (const good of [ok, { ...ok, end: ok.start + 5 * MINUTE }])
      expect(parseArgs(calendar, 'book', versionOf('book'), good)).toMatchObject({ kind: 'ready' });
  });
});

describe('changing bookings', () => {
  beforeEach(() => {
    team.run('book', wish('a', at(harbour, 10, 11)));
    team.run('book', wish('b', at(harbour, 12, 13)));
  });

  it('a booking may overlap its own old time when it moves, but not another booking', () => {
    expect(team.run('move', { id: 'a', ...at(harbour, 10.5, 11.5) })).toEqual({ kind: 'applied' });
    expect(team.run('move', { id: 'a', ...at(harbour, 11, 12.5) })).toMatchObject({
      code: 'room-taken',
    });
    expect(team.bookings()[0]).toMatchObject({ ...at(harbour, 10.5, 11.5), title: 'a' });
  });

  it('stored bookings that overlap can be edited, moved apart and cancelled, but not overlap anew', () => {
    const [row] = team.tables.rows('booking');
    const [key, a] = row ?? ['', {}];
    team.tables.apply(['c', 'd'].map((id) => ({ table: 'booking', key: key.replace('a', id), row: { ...a, id } })));
    expect(team.bookings().map(({ id }) => id).sort()).toEqual(['a', 'b', 'c', 'd']);

    expect(team.run('edit', { id: 'c', title: 'Review' })).toEqual({ kind: 'applied' });
    expect(team.run('move', { id: 'c', ...at(harbour, 10.5, 11.5) })).toMatchObject({ code: 'room-taken' });
    expect(team.run('move', { id: 'c', room: kiln })).toEqual({ kind: 'applied' });
    expect(team.run('cancel', { id: 'd' })).toEqual({ kind: 'applied' });
    expect(team.bookings().map(({ id }) => id).sort()).toEqual(['a', 'b', 'c']);
  });

  it('a move can have alternatives, too', () => {
    const move = { id: 'a', ...at(harbour, 12, 13), orElse: [{ room: kiln }] };
    expect(team.run('move', move)).toEqual({ kind: 'alternative', index: 0 });
    expect(team.bookings()[0]).toMatchObject(at(kiln, 12, 13));
  });

  it('a move that changes only the room keeps the time that somebody else has set', () => {
    const { room, ...later } = at(kiln, 15, 16);
    team.run('move', { id: 'a', ...later }, 'grace');
    expect(team.run('move', { id: 'a', room })).toEqual({ kind: 'applied' });
    expect(team.bookings()[0]).toMatchObject(at(kiln, 15, 16));
    team.run('move', { id: 'b', room: kiln }, 'grace');
    expect(team.run('move', { id: 'b', ...later, orElse: [{ room: orchard }] }))
      .toEqual({ kind: 'alternative', index: 0 });
    expect(team.bookings()[1]).toMatchObject(at(orchard, 15, 16));
    expect(team.run('move', { id: 'b', room })).toMatchObject({ code: 'room-taken', detail: { id: 'a' } });
    expect(parseArgs(calendar, 'move', versionOf('move'), { id: 'a', start: later.start })).toMatchObject({ kind: 'invalid' });
  });

  describe('moving a whole series', () => {
    const days = [0, 1, 2, 3, 4];
    const on = (day: number, from: number) => at(kiln, day * 24 + from, day * 24 + from + 1);
    const moveAll = (to: (day: number) => ReturnType<typeof at>, user: string) => {
      team.run('beginMove', { moveId: user, ids: days.map((day) => `s${day}`) }, user);
      return days.map((day) =>
        team.run('move', { id: `s${day}`, ...to(day), moveId: user }, user).kind);
    };
    const places = () => team.bookings().filter(({ id }) => id.startsWith('s'))
      .map(({ id, start }) => `${id} ${(start - DAY) / HOUR}`);
    beforeEach(() => days.forEach((day) => void team.run('book', wish(`s${day}`, on(day, 9)))));

    it('if two users move the series at once, each date is where the last move has put it', () => {
      moveAll((day) => on(day + 1, 9), 'ada');
      moveAll((day) => on(day, 9.5), 'grace');
      expect(places()).toEqual(['s0 9.5', 's1 33.5', 's2 57.5', 's3 81.5', 's4 105.5']);
      moveAll((day) => on(day - 1, 9), 'ada');
      expect(places()).toEqual(['s0 -15', 's1 9', 's2 33', 's3 57', 's4 81']);
    });

    it('if the new place of one date is taken, the other dates still move, and that date ends in one of their old places', () => {
      team.run('book', wish('x', on(5, 9)));
      expect(moveAll((day) => on(day + 1, 9), 'ada').filter((kind) => kind === 'rejected')).toHaveLength(1);
      expect(places()).toEqual(['s0 33', 's1 57', 's2 81', 's3 105', 's4 9']);
    });

    it('a date swaps places only with dates of the same move, and never to get an alternative', () => {
      expect(team.run('move', { id: 's0', ...on(1, 9) })).toMatchObject({ code: 'room-taken' });
      team.run('beginMove', { moveId: 'm', ids: ['s0', 's1'] });
      const move = (to: object) => team.run('move', { id: 's0', moveId: 'm', ...to });
      expect(move(on(2, 9))).toMatchObject({ code: 'room-taken' });
      expect(move({ ...on(2, 9), orElse: [on(1, 9)] })).toMatchObject({ code: 'room-taken' });
      expect(move(on(1, 9))).toEqual({ kind: 'applied' });
    });
  });

  it('an edit changes the title and the notes, and nothing else', () => {
    expect(team.run('edit', { id: 'a', title: 'Better', notes: 'n' }, 'grace')).toEqual({
      kind: 'applied',
    });
    expect(team.bookings()[0]).toMatchObject({
      title: 'Better',
      notes: 'n',
      by: 'ada',
      ...at(harbour, 10, 11),
    });
  });

  it('an edit of one field keeps what somebody else has written in the other', () => {
    team.run('edit', { id: 'a', title: 'Planning' }, 'ada');
    team.run('edit', { id: 'a', notes: 'Bring maps' }, 'grace');
    expect(team.bookings()[0]).toMatchObject({ title: 'Planning', notes: 'Bring maps' });
  });

  it('the time of the last change is stored, also if the change was made in another calendar before an import', () => {
    const changes = () => team.bookings().map(({ changedAt }) => changedAt);
    const changedAt = DAY - HOUR;
    team.run('move', { id: 'a', room: kiln });
    team.run('edit', { id: 'b', title: 'Better' });
    expect(changes()).toEqual([DAY, DAY]);
    const { start, end } = at(kiln, 15, 16);
    team.run('move', { id: 'a', start, end, inFile: { start, end, changedAt } });
    team.run('edit', { id: 'b', title: 'Best', inFile: { changedAt } });
    expect(changes()).toEqual([changedAt, changedAt]);
  });

  it('a cancelled booking frees its room and can no longer be moved or edited', () => {
    expect(team.run('cancel', { id: 'a' })).toEqual({ kind: 'applied' });
    expect(team.run('cancel', { id: 'a' })).toEqual({ kind: 'applied' });
    expect(team.run('move', { id: 'a', ...at(kiln, 1, 2) })).toMatchObject({
      code: 'booking-gone',
    });
    expect(team.run('edit', { id: 'a', title: 'x', notes: '' })).toMatchObject({
      code: 'booking-gone',
    });
    expect(team.run('book', wish('c', at(harbour, 10, 11)))).toEqual({ kind: 'applied' });
  });
});

describe('the note about a cancelled booking', () => {
  const told = () => [...team.tables.rows('cancelled')].map(([, row]) => row);
  beforeEach(() => void team.run('book', wish('a', at(harbour, 10, 11))));

  it('tells the owner what was cancelled and by whom, until the owner has read it', () => {
    team.run('cancel', { id: 'a' }, 'grace');
    expect(told()).toMatchObject([{ title: 'a', by: 'ada', cancelledBy: 'grace', ...at(harbour, 10, 11) }]);
    team.run('dismissCancelled', { id: 'a' }, 'grace');
    expect(told()).toHaveLength(1);
    team.run('dismissCancelled', { id: 'a' });
    expect(told()).toEqual([]);
  });

  it('does not exist if the owner has cancelled the booking, and disappears if it is booked again', () => {
    team.run('cancel', { id: 'a' });
    expect(told()).toEqual([]);
    team.run('book', wish('a', at(harbour, 10, 11)));
    team.run('cancel', { id: 'a' }, 'grace');
    team.run('book', wish('a', at(harbour, 10, 11)));
    expect(told()).toEqual([]);
  });

  it('stays until the owner has read it, because nobody else can book under its id', () => {
    const own = { ...wish('a', at(harbour, 10, 11)), by: 'grace' };
    const other = { ...own, id: 'b', ...at(harbour, 12, 13) };
    const refused = { kind: 'rejected', code: 'cancelled-unread' };
    team.run('cancel', { id: 'a' }, 'grace');
    expect(team.run('book', own, 'grace')).toMatchObject(refused);
    expect(team.run('bookSeries', { notes: '', bookings: [own] }, 'grace')).toMatchObject(refused);
    expect(team.run('bookSeries', { notes: '', bookings: [own, other] }, 'grace')).toEqual({ kind: 'merged' });
    expect(team.bookings().map(({ id }) => id)).toEqual(['b']);
    expect(told()).toMatchObject([{ by: 'ada' }]);
    team.run('dismissCancelled', { id: 'a' });
    expect(team.run('book', own, 'grace')).toEqual({ kind: 'applied' });
  });
});

describe('the note about a moved booking', () => {
  const told = () => [...team.tables.rows('moved')].map(([, row]) => row);
  const move = (to: ReturnType<typeof at>, user?: string) => team.run('move', { id: 'a', ...to }, user);
  beforeEach(() => void team.run('book', wish('a', at(harbour, 10, 11))));

  it('tells the owner where the booking was before others moved it, however often they did', () => {
    move(at(kiln, 10, 11), 'grace');
    move(at(kiln, 12, 13), 'alan');
    expect(told())
      .toEqual([{ id: 'a', by: 'ada', ...at(harbour, 10, 11), movedBy: 'alan', movedAt: DAY }]);
  });

  it('disappears once the booking is back, moved by its owner or cancelled', () => {
    const ends = [
      () => move(at(harbour, 10, 11), 'alan'),
      () => move(at(kiln, 14, 15)),
      () => team.run('cancel', { id: 'a' }),
    ];
    for (const end of ends) {
      move(at(kiln, 10, 11), 'grace');
      expect(told()).toHaveLength(1);
      end();
      expect(told()).toEqual([]);
    }
  });

  it('is written if the booking moved to an alternative, but not if the move was refused', () => {
    team.run('book', wish('b', at(kiln, 10, 11)));
    move(at(kiln, 10, 11), 'grace');
    expect(told()).toEqual([]);
    team.run('move', { id: 'a', ...at(kiln, 10, 11), orElse: [{ room: orchard }] }, 'grace');
    expect(told()).toMatchObject([{ id: 'a', ...at(harbour, 10, 11) }]);
  });

  it('stays until the owner has read about the last move', () => {
    move(at(kiln, 10, 11), 'grace');
    team.run('dismissMoved', { id: 'a', movedAt: DAY }, 'grace');
    team.run('dismissMoved', { id: 'a', movedAt: DAY - 1 });
    expect(told()).toHaveLength(1);
    team.run('dismissMoved', { id: 'a', movedAt: DAY });
    expect(told()).toEqual([]);
  });
});

describe('rooms and people', () => {
  it('a name with other capital letters belongs to the same person', () => {
    for (const name of ['Ada Lovelace', 'ada lovelace', 'Ada'])
      team.run('addPerson', personOf(name), name);
    expect([...team.tables.rows('person')].map(([key]) => key)).toEqual(['Ada', 'Ada Lovelace']);
  });

  it('an edit changes only the named parts of a room, and only if the room exists', () => {
    team.run('editRoom', { id: 'room-harbour', name: 'Harbor' });
    team.run('editRoom', { id: 'room-harbour', capacity: 7 });
    expect([...team.tables.rows('room')].map(([, row]) => row))
      .toContainEqual({ ...STARTER_ROOMS[0], name: 'Harbor', capacity: 7 });
    expect(team.run('editRoom', { id: 'shed', name: 'Shed' })).toMatchObject({ kind: 'rejected' });
  });

  it('a room can be removed only if it has no future bookings', () => {
    const rooms = () => [...team.tables.rows('room')].map(([key]) => key);
    team.run('book', wish('past', at(harbour, -2, -1)));
    team.run('book', wish('present', at(harbour, -1, 1)));
    team.run('book', wish('next', at(harbour, 10, 11)));
    team.run('book', wish('elsewhere', at(kiln, 10, 11)));
    expect(team.run('removeRoom', { id: harbour }))
      .toEqual({ kind: 'rejected', code: 'room-booked', detail: { count: 2 } });
    for (const id of ['present', 'next']) team.run('cancel', { id });
    expect(team.run('removeRoom', { id: harbour })).toEqual({ kind: 'applied' });
    expect(rooms()).toHaveLength(2);
    expect(team.run('book', wish('late', at(harbour, 10, 11)))).toMatchObject({ code: 'room-unknown' });
    expect(team.bookings().map(({ id }) => id)).toEqual(['elsewhere', 'past']);
  });

  it('if two users add the starter rooms, there is one set, which keeps the first user’s changes', () => {
    for (const room of STARTER_ROOMS) team.run('addRoom', { ...room, name: `${room.name}!` });
    expect([...team.tables.rows('room')].map(([, row]) => row['name'])).toEqual([
      'Assembly!',
      'Harbour',
      'Kiln',
      'Orchard',
    ]);
  });
});

type Step = {
  name: 'book' | 'move' | 'moveRoom' | 'moveTimes' | 'moveAsOne' | 'cancel';
  id: string;
  room: string;
  from: number;
  quarters: number;
  or: number[];
};

const steps: fc.Arbitrary<Step[]> = fc.array(
  fc.record({
    name: fc.constantFrom('book', 'book', 'move', 'moveRoom', 'moveTimes', 'moveAsOne', 'cancel'),
    id: fc.constantFrom(...'abcdefghij'),
    room: fc.constantFrom(harbour, orchard, kiln),
    from: fc.nat(200),
    quarters: fc.integer({ min: 1, max: 100 }),
    or: fc.array(fc.nat(200), { maxLength: 3 }),
  }),
  { maxLength: 60 },
);

function runStep(onto: Calendar, { name, id, room, from, quarters, or }: Step): void {
  const slot = at(room, from / 4, (from + quarters) / 4);
  const orElse = or.map((q, i) => ({
    ...at(STARTER_ROOMS[i % 3]?.id ?? room, q / 4, (q + quarters) / 4),
  }));
  if (name === 'book') onto.run('book', wish(id, slot, orElse));
  else if (name === 'move') onto.run('move', { id, ...slot, orElse });
  else if (name === 'moveRoom') onto.run('move', { id, room, orElse });
  else if (name === 'moveTimes') onto.run('move', { id, start: slot.start, end: slot.end, orElse });
  else if (name === 'moveAsOne') {
    onto.run('beginMove', { moveId: 'm', ids: [...'abcdefghij'] });
    onto.run('move', { id, ...slot, orElse, moveId: 'm' });
  } else onto.run('cancel', { id });
}

function doubleBooked(bookings: readonly Booking[]): [Booking, Booking] | undefined {
  for (const a of bookings) {
    const b = bookings.find(
      (o) => o.id < a.id && o.room === a.room && o.start < a.end && a.start < o.end,
    );
    if (b !== undefined) return [a, b];
  }
  return undefined;
}

describe('the promise of the calendar', () => {
  it('no sequence of bookings, moves and cancellations books a room twice', async () => {
    await fc.assert(
      fc.property(steps, (sequence) => {
        const mine = new Calendar();
        for (const room of STARTER_ROOMS.slice(0, 3)) mine.run('addRoom', room);
        for (const step of sequence) {
          runStep(mine, step);
          expect(doubleBooked(mine.bookings())).toBeUndefined();
        }
      }),
      { numRuns: runs(300) },
    );
  });

  it('the rows that the updates have written are enough to rebuild the calendar', async () => {
    await fc.assert(
      fc.property(steps, (sequence) => {
        const mine = new Calendar();
        const copy = new Tables(calendar);
        const log: Effect[][] = [];
        const apply = mine.tables.apply.bind(mine.tables);
        mine.tables.apply = (effects) => {
          log.push([...effects]);
          apply(effects);
        };
        for (const room of STARTER_ROOMS.slice(0, 3)) mine.run('addRoom', room);
        for (const step of sequence) runStep(mine, step);
        for (const effects of log) copy.apply(effects);
        expect([...copy.rows('booking')]).toEqual([...mine.tables.rows('booking')]);
      }),
      { numRuns: runs(50) },
    );
  });
});

describe('undoing', () => {
  /** The arguments that undo the update, computed from the rows before it. */
  function inverse(name: 'book' | 'move' | 'edit' | 'cancel' | 'cancelSeries', args: object) {
    const before = new Tables(calendar);
    before.apply(team.bookings().map((row) => ({ table: 'booking', key: row.id, row })));
    const parsed = parseArgs(calendar, name, versionOf(name), args);
    const update = { id: { replica, seq: 99 }, name, version: versionOf(name), args, at: DAY };
    const { effects, outcome } =
      execute(calendar, team.tables, { update, user: 'ada', side: 'client', dev: true });
    const were = effects.map(({ table, key }) => before.row(table, key));
    return inverseOf(calendar, { parsed, outcome, effects, before: were });
  }

  it('cancels a booking, reverses a move or an edit, and books a cancelled booking again', () => {
    team.run('book', wish('a', at(harbour, 10, 11)));
    const booked = wish('a', at(harbour, 10, 11));
    expect(inverse('book', wish('b', at(harbour, 12, 13))))
      .toEqual({ name: 'cancel', args: { id: 'b', unlessChanged: true, isWithdrawn: true } });
    expect(inverse('move', { id: 'a', ...at(kiln, 14, 15), orElse: [] }))
      .toMatchObject({ name: 'move', args: { id: 'a', ...at(harbour, 10, 11), orElse: [] } });
    expect(inverse('edit', { id: 'a', title: 'other', notes: 'x' }))
      .toMatchObject({ name: 'edit', args: { id: 'a', title: 'a', notes: '' } });
    expect(inverse('edit', { id: 'a', notes: 'x' }))
      .toEqual({ name: 'edit', args: { id: 'a', notes: '', expected: { notes: 'x' } } });
    expect(inverse('cancel', { id: 'a' }))
      .toEqual({ name: 'book', args: booked });
    expect(inverse('cancel', { id: 'none' })).toBeUndefined();
  });

  it('gives a booking the minimum length if it was shorter, as earlier versions allowed', () => {
    const { start } = at(harbour, 10, 11);
    const back = { start, end: start + 5 * MINUTE };
    team.run('book', wish('a', at(harbour, 10, 11)));
    const [row] = team.bookings().map((booked) => ({ ...booked, start: start + 1, end: start + 2 }));
    team.tables.apply([{ table: 'booking', key: 'a', row: row ?? null }]);
    expect(inverse('move', { id: 'a', ...at(kiln, 14, 15), orElse: [] })).toMatchObject({ args: back });
    expect(inverse('cancelSeries', { ids: ['a'] })).toMatchObject({ args: { bookings: [back] } });
    expect(inverse('cancel', { id: 'a' })).toMatchObject({ args: back });
  });

  it('also works with updates of version 1, whose times are rounded to the nearest valid ones', () => {
    const { start } = at(harbour, 10, 11);
    const former = { room: harbour, start: start + 1, end: start + 2 };
    const present = { room: harbour, start, end: start + 5 * MINUTE };
    const isReady = (name: string, args: object, lifted: object): void =>
      expect(parseArgs(calendar, name, 1, args)).toMatchObject({ kind: 'ready', args: lifted });
    isReady('book', wish('a', former, [{ room: kiln }]), { ...present, orElse: [{ room: kiln }] });
    isReady('bookSeries', { notes: '', bookings: [wish('a', former)] }, { bookings: [present] });
    isReady('move', { id: 'a', ...former, expected: [former] }, { ...present, expected: [present] });
    const roomOnly = { id: 'a', room: kiln, orElse: [{ room: orchard }], expected: [{ room: harbour }] };
    isReady('move', roomOnly, roomOnly);
    team.run('book', wish('a', at(harbour, 10, 11)));
    const [row] = team.bookings().map((booked) => ({ ...booked, ...former }));
    team.tables.apply([{ table: 'booking', key: 'a', row: row ?? null }]);
    expect(team.run('move', { id: 'a', room: kiln, expected: [present] })).toEqual({ kind: 'applied' });
  });

  it('is refused if somebody else has changed the booking since, and says who', () => {
    team.run('book', wish('a', at(harbour, 10, 11)));
    const asked = { id: 'a', ...at(kiln, 10, 11), orElse: [at(kiln, 12, 13)] };
    const [unmove, unname] = [inverse('move', asked), inverse('edit', { id: 'a', title: 'Planning' })];
    const takeBack = (back: typeof unmove) => {
      if (back?.name !== 'move' && back?.name !== 'edit') throw new Error('Nothing to take back.');
      // reason: an inverse is the name of a mutation with arguments that fit this mutation.
      return team.run(back.name, back.args as { id: string } & ReturnType<typeof at>);
    };
    const refused = { kind: 'rejected', code: 'changed-since', detail: { by: 'grace' } };
    team.run('move', asked);
    team.run('edit', { id: 'a', title: 'Planning' });
    team.run('edit', { id: 'a', notes: 'Bring maps' }, 'grace');
    expect(takeBack(unname)).toEqual({ kind: 'applied' });
    team.run('edit', { id: 'a', title: 'Review' }, 'grace');
    expect(takeBack(unname)).toEqual(refused);
    // This place was the alternative of the first user, but it was another user who has moved the
    // booking there.
    team.run('move', { id: 'a', ...at(kiln, 12, 13) }, 'grace');
    expect(takeBack(unmove)).toEqual(refused);
    team.run('move', { id: 'a', ...at(kiln, 12, 13) });
    expect(takeBack(unmove)).toEqual({ kind: 'applied' });
    expect(team.bookings()).toMatchObject([{ title: 'Review', notes: 'Bring maps', ...at(harbour, 10, 11) }]);
  });

  it('reverses only what a move has changed, whatever others changed before', () => {
    const later = { start: DAY + 15 * HOUR, end: DAY + 16 * HOUR };
    team.run('book', wish('a', at(harbour, 10, 11)));
    const back = inverse('move', { id: 'a', room: kiln });
    expect(back).toEqual({
      name: 'move', args: { id: 'a', room: harbour, orElse: [], expected: [{ room: kiln }] },
    });
    expect(inverse('move', { id: 'a', room: kiln, orElse: [later] })).toMatchObject({ args: at(harbour, 10, 11) });
    team.run('move', { id: 'a', ...later }, 'grace');
    team.run('move', { id: 'a', room: kiln });
    // reason: an inverse is the name of a mutation with arguments that fit this mutation.
    expect(team.run('move', back?.args as { id: string })).toEqual({ kind: 'applied' });
    expect(team.bookings()).toMatchObject([at(harbour, 15, 16)]);
  });

  it('does not cancel a booking that somebody else has changed', () => {
    const back = { id: 'a', unlessChanged: true } as const;
    const refused = { kind: 'rejected', code: 'changed-since', detail: { by: 'grace' } };
    team.run('book', wish('a', at(harbour, 10, 11)));
    team.run('edit', { id: 'a', notes: 'Bring maps' });
    team.run('move', { id: 'a', ...at(kiln, 12, 13) }, 'grace');
    expect(team.run('cancel', back)).toEqual(refused);
    expect(team.run('cancelSeries', { ids: ['none', 'a'], unlessChanged: true })).toEqual(refused);
    team.run('move', { id: 'a', ...at(kiln, 14, 15) });
    expect(team.run('cancel', back)).toEqual({ kind: 'applied' });
    // Somebody has cancelled the booking already, so the undo has nothing left to do.
    expect(team.run('cancel', back)).toEqual({ kind: 'applied' });
  });

  it('cancels a whole series, and books it again where the rooms are still free', () => {
    const days = ['a', 'b', 'c'].map((id, day) => ({ ...wish(id, at(harbour, day * 24, day * 24 + 1)), seriesId: 's' }));
    const booked = team.run('bookSeries', { notes: 'Bring maps', bookings: days.map(({ orElse: _, notes: __, ...each }) => each) });
    expect(booked).toEqual({ kind: 'applied' });
    expect(team.bookings()).toMatchObject(days.map(({ id }) => ({ id, notes: 'Bring maps', seriesId: 's' })));
    const back = inverse('cancelSeries', { ids: ['b', 'c'] });
    team.run('cancelSeries', { ids: ['b', 'c'] });
    expect(team.bookings().map(({ id }) => id)).toEqual(['a']);
    team.run('book', wish('x', at(harbour, 24, 25)));
    expect(back?.name).toBe('bookSeries');
    // reason: an inverse is the name of a mutation with arguments that fit this mutation.
    const args = back?.args as BookSeriesInput;
    expect(team.run('bookSeries', args, 'grace')).toMatchObject({ code: 'forbidden' });
    expect(team.run('bookSeries', args)).toEqual({ kind: 'merged' });
    expect(team.bookings().map(({ id }) => id)).toEqual(['a', 'c', 'x']);
    expect(team.run('bookSeries', args)).toMatchObject({ kind: 'rejected', code: 'room-taken' });
  });

  it('two dates of a series are never booked at the same time', () => {
    const meeting = [wish('a', at(harbour, 1, 3)), wish('b', at(harbour, 2, 4))];
    team.run('bookSeries', { notes: '', bookings: meeting });
    expect(team.bookings().map(({ id }) => id)).toEqual(['a']);
  });

  it('gives a room its old name only if nobody has renamed it again', () => {
    const back = { id: harbour, name: 'Harbour', expected: { name: 'Harbor' } };
    expect(team.run('editRoom', back)).toMatchObject({ code: 'changed-since' });
    team.run('editRoom', { id: harbour, name: 'Harbor' });
    expect(team.run('editRoom', back)).toEqual({ kind: 'applied' });
  });
});
