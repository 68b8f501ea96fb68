/**
 * The app was updated, and the stored rows are of its former version. They are migrated for
 * display.
 */
import { expect, test } from 'vitest';
import * as z from 'zod';
import { defineApp, formEffect, mutation, table, unchecked } from '../../model/index.js';
import type { Form } from '../../model/index.js';
import type { BaseSnapshot, Effect, ReceivedBase } from '../../protocol/index.js';
import { committed, foreign, OneSpace, putBy } from '../testing/one-space.js';

/**
 * These tests use an app in two versions. Version 2 renames the field `rank` to `place`, and counts
 * in `migrations` how often a row was migrated.
 */
interface Item {
  readonly id: string;
  readonly shelf: string;
  readonly rank?: number;
  readonly place?: number;
  readonly migrations?: number;
}

const appOf = (version: number) => defineApp({
  name: 'shelves', version,
  tables: {
    item: table<Item>()({
      key: 'id', indexes: { byShelf: ['shelf'] },
      ...(version > 1 && {
        migrate: {
          2: ({ rank, ...row }: Item) => {
            if (row.id === 'odd') throw new Error('cannot');
            return { ...row, place: rank, migrations: (row.migrations ?? 0) + 1 };
          },
        },
      }),
    }),
  },
  mutations: {
    put: mutation({
      args: unchecked<Item>(),
      version,
      ...(version > 1 && { upgrade: { 1: migrateArgs } }),
      apply: (tx, a) => tx.item.put(a),
      inverse: (a) => ({ name: 'put', args: { ...a, shelf: 'back' } }),
    }),
    move: mutation({
      args: unchecked<{ id: string; by: number }>(),
      check: (tx, a) => tx.item.get(a.id)?.place !== undefined,
      apply: (tx, a) =>
        tx.item.update(a.id, { place: (tx.item.get(a.id)?.place ?? 0) + a.by }),
    }),
  },
});

/**
 * Migrates the arguments of `put` from version 1 to 2. It changes them in place, as some apps will
 * do.
 */
function migrateArgs(args: unknown): unknown {
  // reason: `put` of version 1 had such arguments.
  const item = args as Record<string, unknown>;
  item.place = item.rank;
  item.migrations = 1;
  delete item.rank;
  return item;
}

const old = appOf(1);
const app = appOf(2);
const item = (id: string, rank: number): Item & { readonly rank: number } =>
  ({ id, shelf: 'a', rank });
const migrated = (id: string, place: number) => ({ id, shelf: 'a', place, migrations: 1 });

/** Closes the program and opens its disk with another version of the app. */
function openedBy(one: OneSpace<typeof old>, version: typeof old): OneSpace<typeof old> {
  one.write();
  const other = new OneSpace(version, one.space.replica);
  Object.assign(other, { stored: one.stored });
  other.restart();
  return other;
}

/** A replica with two committed rows of version 1. */
function shelf(): OneSpace<typeof old> {
  const one = new OneSpace(old);
  one.commit(putBy([1, 'r', 1], item('1', 10)), putBy([2, 'r', 2], item('2', 20)));
  return one;
}

const rows = (one: OneSpace<typeof old>) => one.space.query((tx) => tx.item.all());
const committedRows = (one: OneSpace<typeof old>) =>
  one.space.query((tx) => tx.item.all(), { view: 'committed' });

/** A commit in which the server migrates some rows to version 2. */
function migrate(csn: number, part: number, form: Form, effects: readonly Effect[]) {
  const update = foreign(['lifter', part, 100 + part], ['.lift', { part }], csn - 1);
  return committed(csn, update, { effects: [...effects, formEffect(form)] });
}
const put = (row: Item): Effect => ({ table: 'item', key: row.id, row: { ...row } });

function received(one: OneSpace<typeof old>): ReceivedBase {
  const { pages, ...head }: BaseSnapshot = one.space.snapshot();
  const all = [];
  const next = pages();
  for (let page = next.next(); page.done !== true; page = next.next()) all.push(page.value);
  return { ...head, pages: all };
}

/**
 * The server commits the first waiting update of this replica, with the effects that it had here.
 */
function settleOwn(one: OneSpace<typeof old>): void {
  const [first] = one.space.pending();
  const update = one.ownUpdates().find(({ id }) => id.seq === first?.id.seq);
  if (first === undefined || update === undefined) throw new Error('nothing waits');
  one.commit(committed(one.space.head.csn + 1, update, { effects: first.effects }));
}

test('version 2 of the app shows migrated rows and pending updates of version 1', () => {
  const one = shelf();
  one.mutate('put', item('3', 30));
  const two = openedBy(one, app);
  expect(rows(two)).toEqual([migrated('1', 10), migrated('2', 20), migrated('3', 30)]);
  two.mutate('move', { id: '1', by: 5 });
  expect(rows(two)[0]).toEqual({ ...migrated('1', 10), place: 15 });
  expect(two.ownUpdates().map(({ version, args, app: by }) => [version, args, by])).toEqual([
    // The arguments are stored as the app passed them. Each replica migrates them when it runs the
    // update.
    [1, item('3', 30), undefined], [1, { id: '1', by: 5 }, 2],
  ]);
});

test('commits of version 1 are migrated when they arrive, and commits that contain migrated rows are not', () => {
  const two = openedBy(shelf(), app);
  two.commit(putBy([3, 'r', 3], item('3', 30)));
  expect(rows(two)).toEqual([migrated('1', 10), migrated('2', 20), migrated('3', 30)]);
  two.commit(migrate(4, 1, { version: 2, from: 1, until: ['item', '1'] }, [put(migrated('1', 10))]));
  two.commit(migrate(5, 2, { version: 2 }, [put(migrated('2', 20)), put(migrated('3', 30))]));
  const row = { ...migrated('4', 40), migrations: 7 };
  two.commit(committed(6, foreign(['r', 4, 200], ['put', row], 5), { effects: [put(row)] }));
  const all = [migrated('1', 10), migrated('2', 20), migrated('3', 30), row];
  expect(committedRows(two)).toEqual(all);
  expect(rows(openedBy(two, app))).toEqual(all);
});

test('each row is migrated once if the space is opened in the middle of the server\'s migration', () => {
  for (const version of [old, app]) {
    const one = openedBy(shelf(), version);
    one.commit(migrate(3, 1, { version: 2, from: 1, until: ['item', '1'] }, [put(migrated('1', 10))]));
    expect(rows(openedBy(one, app))).toEqual([migrated('1', 10), migrated('2', 20)]);
  }
});

test('version 2 of the app stores and passes on the original rows, so that version 1 finds them unchanged', () => {
  const two = openedBy(shelf(), app);
  two.commit(putBy([3, 'r', 3], item('3', 30)));
  const all = [item('1', 10), item('2', 20), item('3', 30)];
  const other = new OneSpace(old, 'other');
  other.space.receiveBase(received(two));
  expect(rows(other)).toEqual(all);
  expect(two.space.entriesAfter(2, 9)).toMatchObject([{ effects: [put(item('3', 30))] }]);
  expect(rows(openedBy(two, old))).toEqual(all);
});

test('if a server sends all committed rows at once, they are migrated from the app version that they name', () => {
  const one = new OneSpace(app, 'other');
  one.space.receiveBase(received(shelf()));
  expect(rows(one)).toEqual([migrated('1', 10), migrated('2', 20)]);
  const two = new OneSpace(app, 'third');
  const source = shelf();
  source.commit(migrate(3, 1, { version: 2 }, [put(migrated('1', 10)), put(migrated('2', 20))]));
  two.space.receiveBase(received(source));
  expect(rows(two)).toEqual([migrated('1', 10), migrated('2', 20)]);
  expect(received(two).pages).toEqual(received(source).pages);
});

test('rows that the server has migrated already are not migrated again', () => {
  const two = openedBy(shelf(), app);
  two.commit(migrate(3, 1, { version: 2 }, [put(migrated('1', 10)), put(migrated('2', 20))]));
  const base = received(two);
  const third = new OneSpace(app, 'third');
  third.space.receiveBase(base);
  expect(rows(third)).toEqual([migrated('1', 10), migrated('2', 20)]);
});

test('version 1 of the app shows rows of version 2 unchanged, reports once that it is outdated, and can still write', () => {
  const one = shelf();
  one.commit(migrate(3, 1, { version: 2 }, [put(migrated('1', 10)), put(migrated('2', 20))]));
  one.commit(migrate(4, 2, { version: 2 }, []));
  expect(rows(one)).toEqual([migrated('1', 10), migrated('2', 20)]);
  expect(one.errors.map(({ code }) => code)).toEqual(['app-outdated']);
  one.mutate('put', item('3', 30));
  expect(rows(openedBy(one, app))).toEqual([migrated('1', 10), migrated('2', 20), migrated('3', 30)]);
});

test('a row that cannot be migrated stays unchanged and is reported', () => {
  const one = shelf();
  one.commit(putBy([3, 'r', 3], item('odd', 1)));
  const two = openedBy(one, app);
  expect(rows(two)).toEqual([migrated('1', 10), migrated('2', 20), item('odd', 1)]);
  expect(two.errors.map(({ code }) => code)).toEqual(['bad-migration']);
});

test('version 2 of the app can undo what version 1 did, but version 1 cannot undo what version 2 did', () => {
  const one = new OneSpace(old);
  const first = one.mutate('put', item('1', 10));
  settleOwn(one);
  let two = openedBy(one, app);
  two.space.undo(first.id, 7000);
  expect(rows(two)).toEqual([{ ...migrated('1', 10), shelf: 'back' }]);
  settleOwn(two);
  const second = two.mutate('put', migrated('2', 20));
  settleOwn(two);
  const back = openedBy(two, old);
  expect(() => back.space.undo(second.id, 7000)).toThrow(expect.objectContaining({ code: 'mutation-unknown' }));
  two = openedBy(back, app);
  two.space.undo(second.id, 7000);
  expect(rows(two).at(-1)).toEqual({ ...migrated('2', 20), shelf: 'back' });
});

test('version 1 of the app does not undo changes of rows of version 2, because it would erase fields that it does not know', () => {
  const one = shelf();
  const before = one.mutate('put', item('3', 30));
  settleOwn(one);
  const waiting = one.mutate('put', item('4', 40));
  one.commit(migrate(4, 1, { version: 2 }, [put(migrated('1', 10)), put(migrated('2', 20))]));
  const outdated = expect.objectContaining({ code: 'app-outdated' }) as Error;
  expect(() => one.space.undo(waiting.id, 7000)).toThrow(outdated);
  settleOwn(one);
  expect(() => one.space.undo(waiting.id, 7000)).toThrow(outdated);
  expect(one.space.undo(before.id, 7000).outcome).toEqual({ kind: 'applied' });
});

test('version 1 of the app can change rows of version 2, although they do not match its schema', () => {
  const Item = z.object({ id: z.string(), shelf: z.string(), rank: z.number() });
  const one = new OneSpace(defineApp({
    name: 'shelves', version: 1,
    tables: { item: table({ schema: Item, key: 'id' }) },
    mutations: {
      bring: mutation({
        args: unchecked<{ id: string; shelf: string }>(),
        apply: (tx, { id, shelf }) => tx.item.update(id, { shelf }),
      }),
    },
  }));
  one.commit(putBy([1, 'r', 1], item('1', 10)));
  one.commit(migrate(2, 1, { version: 2 }, [put(migrated('1', 10))]));
  expect(one.mutate('bring', { id: '1', shelf: 'b' }).outcome).toEqual({ kind: 'applied' });
  expect(one.space.query((tx) => tx.item.all())).toEqual([{ ...migrated('1', 10), shelf: 'b' }]);
  expect(one.errors.map(({ code }) => code)).toEqual(['app-outdated']);
});

test('version 1 of the app keeps and passes on an update whose mutation only version 2 knows', () => {
  const two = new OneSpace(app);
  two.mutate('put', migrated('1', 10));
  const one = openedBy(two, old);
  expect(one.space.pending()).toMatchObject([{ name: 'put', opaque: true }]);
  expect(one.space.tentativeAfter(0, 9).updates).toEqual(two.ownUpdates());
  expect(rows(openedBy(one, app))).toEqual([migrated('1', 10)]);
});

test('the app is told if the server does not know a mutation of its own version', () => {
  const one = new OneSpace(old);
  one.mutate('put', item('1', 10));
  const outcome = { kind: 'rejected', code: 'mutation-unknown' } as const;
  for (const update of one.ownUpdates()) one.commit(committed(1, update, { outcome }));
  expect(one.errors.map(({ code }) => code)).toEqual(['mutation-unknown']);
});

test('version 1 of the app does not retry a refused update of version 2, because it would misread the arguments', () => {
  const two = new OneSpace(app);
  const { id } = two.mutate('put', migrated('1', 10));
  two.write();
  const outcome = { kind: 'rejected', code: 'full' } as const;
  for (const update of two.ownUpdates()) two.commit(committed(1, update, { outcome }));
  const one = openedBy(two, old);
  expect(() => one.space.retry(id, undefined, 5000))
    .toThrow(expect.objectContaining({ code: 'mutation-unknown' }));
  expect(one.space.conflicts()).toHaveLength(1);
  openedBy(one, app).space.retry(id, undefined, 5000);
});

test('an app with wrong migrations is refused with a reason', () => {
  const bad = (migrate: Record<number, unknown>) => () => defineApp({
    name: 'x', version: 2, mutations: {},
    // reason: JavaScript code can pass what TypeScript refuses.
    tables: { t: table<Item>()({ key: 'id', migrate: migrate as Record<number, () => unknown> }) },
  });
  expect(bad({ 3: () => ({}) })).toThrow(/migrates to version 3/);
  expect(bad({ 1: () => ({}) })).toThrow(/migrates to version 1/);
  expect(bad({ 2: 7 })).toThrow(/must be a function/);
});

test('the app sees the same rows if a commit deletes or garbles the record of their version', () => {
  const one = new OneSpace(app);
  one.commit(putBy([1, 'r', 1], item('a', 1)));
  const shown = one.space.query((tx) => tx.item.all());
  const { table, key } = formEffect({ version: 1 });
  for (const [csn, garbled] of [[2, null], [3, { version: 'x' }]] as const) {
    const entry = putBy([csn, 'r', csn], item('a', 1));
    one.commit({ ...entry, effects: [{ table, key, row: garbled }] });
  }
  expect(one.space.query((tx) => tx.item.all())).toEqual(shown);
  expect(one.errors).toEqual([]);
});
