import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import type { ReplicaId, Row, SpaceId } from '../../protocol/index.js';
import type { RowWrite } from '../define/definition.js';
import type { Constraints } from '../define/inference.js';
import { caseless, defineApp, each, execute, mutation, reject, table, Tables, unchecked } from '../index.js';
import type { AppDefinition, Execution, MutationOptions, Reader, Tx } from '../index.js';
import { FAILED_KEY, hashOfRow, MIGRATION_TABLE } from '../rows/failed-rows.js';
import { keyText } from '../values/key.js';
import { OtherSpaces } from './other-spaces.js';
import { TRANSACT } from './parse-args.js';
import { transactApp, work } from './transact.js';

const Booking = z.object({
  id: z.string(),
  room: z.string().nullish(),
  hour: z.number().nullish(),
  note: z.string().optional(),
  isPaid: z.boolean().optional(),
});
const tables = {
  room: table({ schema: z.object({ id: z.string().nullable() }), key: 'id' }),
  booking: table({
    schema: Booking,
    key: 'id',
    indexes: { bySlot: ['room', 'hour'] },
    unique: ['bySlot'],
    references: { room: 'room' },
  }),
  photo: table<{ room: string }>({ key: 'room', references: { room: 'room' } }),
  folder: table<{ id: string; parent: string }>({
    key: 'id', indexes: { byParent: ['parent'] }, references: { parent: 'folder' },
  }),
  note: table<Note>({ key: 'id' }),
};

type Note = { id: string; others?: number; drawn?: string; isPaid?: boolean };
type Rules = Constraints<typeof tables>;
type Act = MutationOptions<typeof tables, typeof Args>;
type Apply = Act['apply'];
type Rows = Readonly<Record<string, readonly Row[]>>;
const Args = unchecked<{ id?: string; room?: string; hour?: number }>();
// reason: both are valid names.
const [HOME, AWAY] = ['home', 'away'] as [SpaceId, SpaceId];

const blue = (id: string, hour: number | null, more = {}) => ({ id, room: 'blue', hour, ...more });
const ROWS = { room: [{ id: 'blue' }, { id: 'red' }], booking: [blue('nine', 9), blue('ten', 10)] };
const rejected = (code: string, detail?: unknown) => ({ kind: 'rejected', code, detail });
const NOT_UNIQUE = rejected('not-unique', expect.objectContaining({ table: 'booking', index: 'bySlot', fields: ['room', 'hour'] }));
const NO_ROOM = rejected('reference-missing', expect.objectContaining({ table: 'booking', field: 'room', fields: ['room'] }));
const APPLIED = { kind: 'applied' };
// reason: any text can be the ID of a replica.
const update = { id: { replica: 'r' as ReplicaId, seq: 1 }, name: 'act', version: 1, args: {}, at: 5 };
const CALL = { update, user: 'ann', side: 'server', dev: false, space: HOME } as const;

function appWith(definition: Act, constraints: Rules = {}) {
  const act = mutation<typeof tables>()({ args: Args, ...definition });
  return defineApp({ name: 'rooms', version: 1, tables, constraints, mutations: { act } });
}

function stored(app: AppDefinition, rows: Rows): Tables {
  const reader = new Tables(app);
  for (const [name, shape] of app.shapes) {
    reader.apply((rows[name] ?? []).map((row) => ({ table: name, key: keyText(row[shape.key]), row })));
  }
  return reader;
}

interface Options {
  readonly rows?: Rows;
  /** The rows of the space `away`. */
  readonly away?: Rows;
  readonly constraints?: Rules;
  readonly args?: object;
}

function run(given: Act | Apply, { rows = ROWS, away = {}, constraints, args = {} }: Options = {}) {
  const app = appWith(typeof given === 'function' ? { apply: given } : given, constraints);
  const others = new OtherSpaces({ home: HOME, rowsOf: () => stored(app, away) });
  return execute(app, stored(app, rows), { ...CALL, update: { ...update, args }, others });
}

const written = ({ effects }: Pick<Execution, 'effects'>) => effects.map(({ row }) => row);
const keysRead = ({ reads }: Execution) =>
  [...reads.keys].flatMap(([name, keys]) => [...keys].map((key) => `${name} ${key}`));

describe('unique', () => {
  test.each<[string, Apply]>([
    ['put', (tx) => tx.booking.put(blue('new', 9))],
    ['insert', (tx) => tx.booking.insert(blue('new', 9))],
    ['update', (tx) => tx.booking.update('ten', { hour: 9 })],
    ['two writes of one update', (tx) => ['a', 'b'].forEach((id) => tx.booking.put(blue(id, 3)))],
  ])('refuses a second row with the same values from %s', (_name, apply) => {
    expect(run(apply)).toMatchObject({ outcome: NOT_UNIQUE, effects: [] });
  });

  test('lets an update swap two values, or reuse that of a row which it deletes', () => {
    const swap = run((tx) => {
      tx.booking.update('nine', { hour: 10 });
      tx.booking.update('ten', { hour: 9 });
    });
    const replace = run((tx) => {
      tx.booking.put(blue('new', 9));
      tx.booking.delete('nine');
    });
    expect([swap.outcome, replace.outcome]).toEqual([APPLIED, APPLIED]);
  });

  test('exempts rows with null or no value in one of the fields', () => {
    const { outcome } = run((tx) => {
      tx.booking.put(blue('a', null));
      tx.booking.put(blue('b', null));
      tx.booking.put({ id: 'c', hour: 1 });
      tx.booking.put({ id: 'd', hour: 1 });
    });
    expect(outcome).toEqual(APPLIED);
  });

  test('does not tell the key of a row in another space, which the author may be unable to read', () => {
    const apply: Apply = (tx) => tx.in(AWAY).booking.update('ten', { hour: 9 });
    expect(run({ spaces: () => [AWAY], apply }, { away: ROWS }).outcome)
      .toEqual(rejected('not-unique', { table: 'booking', index: 'bySlot', fields: ['room', 'hour'] }));
  });

  test('compares values as the index does', () => {
    const rows = { ...ROWS, booking: [blue('zero', 0)] };
    expect(run((tx) => tx.booking.put(blue('new', -0)), { rows }).outcome).toEqual(NOT_UNIQUE);
  });
});

describe('references', () => {
  test('refuses a row that names a missing one, even by a text too long to be a key', () => {
    for (const room of ['green', 'x'.repeat(500)]) {
      expect(run((tx) => tx.booking.put({ id: 'new', room })).outcome).toEqual(NO_ROOM);
    }
  });

  test('refuses to delete a row that others name, and names their table', () => {
    expect(run((tx) => tx.room.delete('blue')).outcome)
      .toEqual(rejected('still-referenced', { table: 'booking', field: 'room', target: 'room', key: 'blue', fields: ['id'] }));
  });

  test('accepts the writes in any order', () => {
    const { outcome } = run((tx) => {
      tx.booking.put({ id: 'new', room: 'green' });
      tx.room.put({ id: 'green' });
      tx.room.delete('blue');
      tx.booking.delete('nine');
      tx.booking.update('ten', { room: 'red' });
    });
    expect(outcome).toEqual(APPLIED);
  });

  test('refuses a row whose parent the same update has added and deleted', () => {
    const { outcome } = run((tx) => {
      tx.room.put({ id: 'green' });
      tx.booking.put({ id: 'new', room: 'green' });
      tx.room.delete('green');
    });
    expect(outcome).toEqual(NO_ROOM);
  });

  test('needs no index on a field that is the key', () => {
    const rows = { ...ROWS, photo: [{ room: 'red' }] };
    const detail = { table: 'photo', field: 'room' };
    expect(run((tx) => tx.photo.put({ room: 'green' })).outcome)
      .toEqual(rejected('reference-missing', { ...detail, key: 'green', fields: ['room'] }));
    expect(run((tx) => tx.room.delete('red'), { rows }).outcome)
      .toEqual(rejected('still-referenced', { ...detail, target: 'room', key: 'red', fields: ['id'] }));
  });

  test('works within one table, where a row may name itself', () => {
    const rows = { folder: [{ id: 'top', parent: 'top' }, { id: 'low', parent: 'top' }] };
    const remove = (...ids: string[]) => run((tx) => ids.forEach((id) => tx.folder.delete(id)), { rows });
    expect(remove('top').outcome).toMatchObject({ code: 'still-referenced' });
    expect(remove('top', 'low').outcome).toEqual(APPLIED);
  });

  test('does not take null for a reference to the row with the key null', () => {
    const rows = { room: [{ id: null }], booking: [{ id: 'anywhere', room: null }] };
    expect(run((tx) => tx.room.delete(null), { rows }).outcome).toEqual(APPLIED);
  });
});

describe('rows that are older than a constraint', () => {
  const rows = {
    room: [{ id: 'blue' }],
    booking: [blue('one', 9), blue('twin', 9), { id: 'orphan', room: 'gone', hour: 9 }],
  };

  test.each<[string, Apply]>([
    ['edited', (tx) => ['twin', 'orphan'].forEach((id) => tx.booking.update(id, { note: 'x' }))],
    ['replaced', (tx) => tx.booking.put(blue('twin', 9, { note: 'x' }))],
    ['corrected', (tx) => tx.booking.update('twin', { hour: 10 })],
    ['deleted', (tx) => ['twin', 'orphan'].forEach((id) => tx.booking.delete(id))],
    ['left alone by a deletion of the row that they miss', (tx) => tx.room.delete('gone')],
  ])('can be %s', (_name, apply) => {
    expect(run(apply, { rows }).outcome).toEqual(APPLIED);
  });

  test('excuse no new row', () => {
    expect(run((tx) => tx.booking.put(blue('third', 9)), { rows }).outcome).toEqual(NOT_UNIQUE);
    expect(run((tx) => tx.booking.put({ id: 'new', room: 'gone' }), { rows }).outcome).toEqual(NO_ROOM);
  });
});

describe('a function in constraints', () => {
  test('is asked about each row, with a tx that shows all writes', () => {
    const asked: unknown[] = [];
    const booking: Rules['booking'] = (tx, { before, after }, context) =>
      asked.push([before?.hour, after?.hour, tx.booking.all().length, tx.user, context]) > 0;
    run((tx) => {
      tx.booking.update('nine', { hour: 8 });
      tx.booking.delete('ten');
      tx.booking.delete('never-there');
      tx.booking.put(blue('a', 1));
      tx.booking.put(blue('b', 2));
    }, { constraints: { booking } });
    const rest = [3, 'ann', { space: 'home', mutation: 'act' }];
    expect(asked).toEqual([
      [9, 8, ...rest], [10, undefined, ...rest], [undefined, 1, ...rest], [undefined, 2, ...rest],
    ]);
  });

  test.each<[string, (tx: Tx<typeof tables>) => unknown, object]>([
    ['false', () => false, rejected('check-failed', { table: 'note' })],
    ['a rejection', () => reject('no', 1), rejected('no', 1)],
    ['a thrown rejection', () => { throw reject('no', 1); }, rejected('no', 1)],
    ['no answer', () => undefined, { code: 'mutation-failed', detail: { code: 'bad-mutation' } }],
    ['a promise', async () => true, { detail: { code: 'bad-mutation', message: expect.stringContaining('constraints.note must be sync') } }],
    ['a write', (tx) => tx.note.delete('a'), { detail: { code: 'tx-read-only' } }],
    ['a look at another space', (tx) => tx.in('away').note.has('a'), { detail: { code: 'space-not-named' } }],
  ])('stops the update with %s', (_name, note, outcome) => {
    const act: Act = { spaces: () => ['away'], apply: (tx) => tx.note.put({ id: 'a' }) };
    // reason: the compiler would refuse most of these mistakes.
    expect(run(act, { constraints: { note } as unknown as Rules })).toMatchObject({ outcome, effects: [] });
  });

  test('can rely on the references of all rows that the update has written', () => {
    const note: Rules['note'] = (tx) =>
      tx.booking.all().every(({ room = null }) => Booking.shape.id.parse(tx.room.get(room)?.id) === room);
    const { outcome } = run((tx) => {
      tx.note.put({ id: 'a' });
      tx.booking.put({ id: 'new', room: 'green' });
    }, { constraints: { note } });
    expect(outcome).toEqual(NO_ROOM);
  });

  test('cannot use the old values of a row whose migration has failed', () => {
    const old = { id: 'old', paid: true };
    const outcomeWith = (note: (tx: unknown, write: RowWrite<Note>) => boolean) => {
      const app = defineApp({
        name: 'notes', version: 2, constraints: { note },
        tables: { note: table<Note>({ key: 'id', migrate: { 2: (row: Note) => row } }) },
        mutations: { act: mutation({ apply: (tx) => tx.note.delete('old') }) },
      });
      const rows = stored(app, { note: [old] });
      rows.apply([{ table: MIGRATION_TABLE, key: FAILED_KEY, row: { rows: [['note', 'old', 1, hashOfRow(old)]] } }]);
      return execute(app, rows, CALL).outcome;
    };
    expect(outcomeWith((_tx, { before }) => !before?.isPaid)).toMatchObject({ code: 'row-not-migrated' });
    expect(outcomeWith((_tx, { after }) => after === undefined)).toEqual(APPLIED);
  });
});

describe('insert', () => {
  test('refuses a key that is in use, also by the same update', () => {
    const inUse = rejected('key-in-use', { table: 'note' });
    const rows = { note: [{ id: 'old' }] };
    expect(run((tx) => tx.note.insert({ id: 'old' }), { rows }).outcome).toEqual(inUse);
    expect(run((tx) => [1, 2].forEach(() => tx.note.insert({ id: 'new' }))).outcome).toEqual(inUse);
  });

  test('lets a mutation that catches the rejection go on without the row', () => {
    const execution = run((tx) => {
      try {
        tx.booking.insert(blue('nine', 3));
      } catch {
        tx.booking.insert(blue('other', 3));
      }
    });
    expect(execution.outcome).toEqual(APPLIED);
    expect(written(execution)).toEqual([blue('other', 3)]);
  });

  test('takes a key that the update has freed', () => {
    const execution = run((tx) => {
      tx.booking.delete('nine');
      tx.booking.insert(blue('nine', 3));
    });
    expect(written(execution)).toEqual([blue('nine', 3)]);
  });

  test('goes on to the alternatives in an app without constraints', () => {
    const act = mutation<Pick<typeof tables, 'note'>>()({
      args: Args,
      apply: (tx, { id = 'old' }) => tx.note.insert({ id }),
      alternatives: () => [{ id: 'new' }],
    });
    const app = defineApp({ name: 'notes', version: 1, tables: { note: tables.note }, mutations: { act } });
    const execution = execute(app, stored(app, { note: [{ id: 'old' }] }), CALL);
    expect(execution.outcome).toEqual({ kind: 'alternative', index: 0 });
    expect(keysRead(execution)).toEqual(['note old', 'note new']);
  });
});

describe('a broken constraint', () => {
  const book: Act = {
    apply(tx, { hour = 9 }) {
      tx.note.put({ id: `tried ${hour}`, others: tx.note.all().length, drawn: tx.id() });
      tx.booking.put(blue('new', hour));
    },
  };

  test('leads to the alternatives, which see nothing of the dropped writes', () => {
    const execution = run({ ...book, alternatives: () => [{ hour: 10 }, { hour: 11 }] });
    const direct = run(book, { args: { hour: 11 } });
    expect(execution.outcome).toEqual({ kind: 'alternative', index: 1 });
    expect(execution.effects).toEqual(direct.effects);
    expect(execution.units).toBe(direct.units);
    expect(execution.reads.ranges.filter(({ index }) => index === 'bySlot')).toHaveLength(3);
  });

  test('gives its rejection to merge', () => {
    const execution = run({ ...book, merge: (tx, _args, { rejection }) => tx.note.put({ id: rejection.code }) });
    expect(execution.outcome).toEqual({ kind: 'merged' });
    expect(written(execution)).toEqual([{ id: 'not-unique' }]);
  });

  test('is final in merge', () => {
    const execution = run({ ...book, merge: (tx) => tx.booking.put({ id: 'new', room: 'green' }) });
    expect(execution).toMatchObject({ outcome: NO_ROOM, effects: [] });
    expect(run({ ...book, merge: (tx) => tx.booking.insert(blue('ten', 1)) }).outcome).toMatchObject({ code: 'key-in-use' });
  });

  test('is looked for after server.after, which can break it or mend it', () => {
    const move = (hour: number) => ({ after: (tx: Tx<typeof tables>) => tx.booking.update('new', { hour }) });
    const free = { args: { hour: 3 } };
    expect(run({ ...book, server: move(10) }, free).outcome).toEqual(NOT_UNIQUE);
    expect(run({ ...book, server: move(3) }).outcome).toEqual(APPLIED);
  });
});

describe('with tx.in', () => {
  const spaces = () => ['away'];
  const away = { room: [{ id: 'green' }], booking: [{ id: 'there', room: 'green', hour: 9 }] };
  const bookAway: Apply = (tx, { room = 'green', hour = 9 }) => {
    tx.note.put({ id: `tried ${hour}` });
    tx.in('away').booking.put({ id: `at ${hour}`, room, hour });
  };

  test('each row is checked in its own space', () => {
    const outcomeOf = (args: object) => run({ spaces, apply: bookAway }, { away, args }).outcome;
    expect(outcomeOf({})).toEqual(NOT_UNIQUE);
    expect(outcomeOf({ room: 'red' })).toEqual(NO_ROOM);
    expect(outcomeOf({ hour: 1 })).toEqual(APPLIED);
  });

  test('a function learns in which space the row is', () => {
    const note: Rules['note'] = (_tx, _write, { space }) => space === 'home' || reject('closed', space);
    const apply: Apply = (tx) => [tx, tx.in('away')].forEach((one) => one.note.put({ id: 'a' }));
    expect(run({ spaces, apply }, { constraints: { note } }).outcome).toEqual(rejected('closed', 'away'));
  });

  test('the writes are dropped in all spaces, and the reads are kept', () => {
    const execution = run({ spaces, apply: bookAway, alternatives: () => [{ hour: 1 }] }, { away });
    const part = execution.parts?.get(AWAY);
    expect(written(execution)).toEqual([{ id: 'tried 1' }]);
    expect(part && written(part)).toEqual([{ id: 'at 1', room: 'green', hour: 1 }]);
    expect(part?.reads.ranges).toHaveLength(2);
  });
});

describe('transact', () => {
  const app = appWith({ apply() {} });
  const call = { id: 'work', at: 5, user: null, dev: false };
  const rowsFor = (one: AppDefinition) => new Map([[HOME, stored(one, ROWS)], [AWAY, stored(one, ROWS)]]);
  const plain = { room: tables.room, booking: table({ schema: Booking, key: 'id' }) };
  const older = defineApp({ name: 'rooms', version: 1, tables: plain, mutations: {} });

  function onServer(args: object): Execution {
    const others = new OtherSpaces({ home: HOME, rowsOf: () => stored(app, ROWS) });
    const invocation = { ...CALL, update: { ...update, name: TRANSACT, args }, others };
    return execute(transactApp(app), stored(app, ROWS), invocation);
  }

  test.each(['home', 'away'])('is rejected on the backend for a write to %s', (space) => {
    const { result, args } = work(app, rowsFor(app), call, (tx) => tx.in(space).booking.put(blue('new', 9)));
    expect(result).toMatchObject({ code: 'not-unique' });
    expect(args.spaces.flatMap(({ writes }) => writes)).toEqual([]);
  });

  test.each(['home', 'away'])('is checked by the server in %s if the backend lacks the constraint', (space) => {
    const outcomeOf = (...bookings: ReturnType<typeof blue>[]) => onServer(work(older, rowsFor(older), call, (tx) =>
      bookings.forEach((booking) => tx.in(space).booking.put(booking))).args).outcome;
    expect(outcomeOf(blue('new', 9))).toEqual(NOT_UNIQUE);
    expect(outcomeOf(blue('a', 1), blue('b', 1))).toEqual(NOT_UNIQUE);
    expect(outcomeOf(blue('nine', 10), blue('ten', 9))).toEqual(APPLIED);
  });
});

describe('what constraints read', () => {
  test('an edit of other fields reads only its row', () => {
    const execution = run((tx) => tx.booking.put(blue('nine', 9, { note: 'x' })));
    expect([keysRead(execution), execution.reads.ranges]).toEqual([['booking nine'], []]);
  });

  test('a new row reads its key, its parent and the range of its values', () => {
    const execution = run((tx) => tx.booking.put(blue('new', 3)));
    const byHand = run((tx) => void tx.booking.index('bySlot').get('blue', 3).none());
    expect(keysRead(execution)).toEqual(['booking new', 'room blue']);
    expect(execution.reads.ranges).toEqual(byHand.reads.ranges);
  });

  test('one run asks for all missing parents, so that another partition sends them together', () => {
    const rooms = ['a', 'b', 'c'];
    const execution = run((tx) => rooms.forEach((room) => tx.booking.put({ id: room, room })));
    expect(keysRead(execution)).toEqual(expect.arrayContaining(rooms.map((room) => `room ${room}`)));
  });

  test('writing a parent, deleting a child and a function that ignores `before` read nothing', () => {
    const execution = run((tx) => {
      tx.room.put({ id: 'blue' });
      tx.booking.delete('nine');
      tx.note.put({ id: 'a' });
    }, { constraints: { note: (_tx, { after }) => after !== undefined } });
    expect([execution.outcome, keysRead(execution), execution.reads.ranges]).toEqual([APPLIED, [], []]);
  });

  test('a write under unique touches as many rows among 100,000 as among 1,000', () => {
    const app = appWith({ apply: (tx, { hour = 0 }) => tx.booking.insert(blue(`new ${hour}`, hour)) });
    function workAmong(count: number) {
      let touched = 0;
      const counted = (hour: number) => ({
        id: `b${hour}`, hour, get room() { return (touched += 1) && 'blue'; },
      });
      const rows = stored(app, { ...ROWS, booking: Array.from({ length: count }, (_, at) => counted(at)) });
      const reader: Reader = {
        row(...args) {
          touched += 1;
          return rows.row(...args);
        },
        scan(...args) {
          const hits = rows.scan(...args);
          const take = hits.take.bind(hits);
          return Object.assign(hits, { take: () => (touched++, take()) });
        },
      };
      const book = (hour: number) => execute(app, reader, { ...CALL, update: { ...update, args: { hour } } });
      // The index is sorted once, when it is first used.
      for (const hour of [1, 2, 3, 4]) book(hour);
      touched = 0;
      const executions = [book(500), book(500.5)];
      return { touched, results: executions.map(({ outcome, steps }) => [outcome.kind, steps]) };
    }
    const few = workAmong(1_000);
    expect(few.results.map(([kind]) => kind)).toEqual(['rejected', 'applied']);
    expect(few.touched).toBeLessThan(20);
    expect(workAmong(100_000)).toEqual(few);
  });
});

describe('defineApp', () => {
  const indexes = { byRoom: ['hour', 'room'], byTag: ['room', each('tags')] } as const;
  const define = (options: object, constraints: object = {}) => () => defineApp({
    name: 'rooms', version: 1, constraints, mutations: {},
    tables: { room: tables.room, booking: table<{ id: string; room: string; hour: number; tags: string[] }>({ key: 'id', indexes, ...options }) },
  });

  test.each<[object, object | undefined, string]>([
    [{ unique: ['bySlot'] }, undefined, "names 'bySlot', which must be one of its indexes"],
    [{ unique: ['byTag'] }, undefined, 'without each() or words()'],
    [{ unique: [{ index: 'byRoom', except: 'isPaid' }] }, undefined, 'except'],
    [{ unique: [{ index: 'byRoom', unless: true }] }, undefined, 'must be the name of a boolean field'],
    [{ indexes: { byRoom: [caseless('room'), 'room'] } }, undefined, 'names a field twice'],
    [{ indexes: { byRoom: [caseless('room')] }, references: { room: 'room' } }, undefined, 'as a plain name'],
    [{ unique: 'byRoom' }, undefined, 'must be a list of names'],
    [{ references: { room: 'room' } }, undefined, "needs an index that begins with its field"],
    [{ references: { hour: 'rooms' } }, undefined, "names the table 'rooms', which the app doesn't have"],
    [{ references: ['room'] }, undefined, 'must be an object'],
    [{}, { bookings: () => true }, "constraints.bookings names the table 'bookings'"],
    [{}, { booking: undefined }, 'constraints.booking must be a function'],
    [{}, () => true, 'constraints must be an object'],
  ])('refuses %j with %o', (options, constraints, message) => {
    expect(define(options, constraints)).toThrow(message);
  });

  test('keeps the constraints of an app that is spread into another', () => {
    const app = appWith({ apply() {} }, { note: () => false });
    const next = defineApp({ ...app as object, name: 'next', version: 2, tables, mutations: {} });
    expect(next.constraintsByTable).toEqual(app.constraintsByTable);
  });
});

test('a table refuses the option `constraints`, which belongs to the app', () => {
  const options = { key: 'id', constraints: () => false } as const;
  const refusal = { code: 'bad-app', message: expect.stringContaining('defineApp({ constraints') };
  expect(() => table<Note>(options)).toThrow(expect.objectContaining(refusal));
  expect(() => table<Note>()(options)).toThrow(expect.objectContaining(refusal));
});
