/**
 * When committed rows change, only those waiting updates and live queries may run again that have
 * read these rows. The tests count the runs.
 */
import { expect, onTestFinished, test, vi } from 'vitest';
import { defineApp, mutation, table, unchecked } from '../../model/index.js';
import { committed, foreign, OneSpace, putBy } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';
import { TentativeRow } from './version.js';

interface Item {
  readonly id: string;
  readonly shelf: string;
  readonly rank: number;
}

/** An app that counts the runs of each update, by the `id` in its arguments. */
function counted() {
  const runs = new Map<string, number>();
  const count = (id: string): void => { runs.set(id, (runs.get(id) ?? 0) + 1); };
  const tables = { item: table<Item>()({ key: 'id', indexes: { byShelf: ['shelf', 'rank'] } }) };
  const declared = mutation<typeof tables>();
  const app = defineApp({
    name: 'counted', version: 1, tables,
    mutations: {
      put: declared({
        args: unchecked<Item>(),
        apply: (tx, a) => {
          count(a.id);
          tx.item.put(a);
        },
      }),
      /** Adds the item only if the shelf is empty. */
      first: declared({
        args: unchecked<Item>(),
        check: (tx, a) => {
          count(a.id);
          return tx.item.index('byShelf').get(a.shelf).none();
        },
        apply: (tx, a) => tx.item.put(a),
      }),
      /** Adds an item after the last one of its shelf, or before the first. */
      extend: declared({
        args: unchecked<{ id: string; step: number }>(),
        apply: (tx, { id, step }) => {
          const shelf = tx.item.index('byShelf').get('a');
          const end = step > 0 ? shelf.reverse().first() : shelf.first();
          tx.item.put({ id, shelf: 'a', rank: (end?.rank ?? 0) + step });
        },
      }),
      /** Copies the rank of another item. */
      copy: declared({
        args: unchecked<{ id: string; of: string }>(),
        apply: (tx, a) => {
          count(a.id);
          tx.item.put({ id: a.id, shelf: 'copies', rank: tx.item.get(a.of)?.rank ?? 0 });
        },
      }),
    },
  });
  return { one: new OneSpace(app), runs };
}

const row = (id: string, shelf: string, rank = 0) => ({ id, shelf, rank });

test('a mutation that the app calls runs once', () => {
  const { one, runs } = counted();
  one.mutate('put', row('1', 'a'));
  one.mutate('first', row('2', 'b'));
  one.endTurn();
  expect([...runs]).toEqual([['1', 1], ['2', 1]]);
});

test('a commit runs no pending update again if none of them has read the rows that it changed', () => {
  const { one, runs } = counted();
  one.mutate('first', row('1', 'a'));
  one.mutate('copy', { id: '2', of: '1' });
  one.commit(putBy([1, 'r', 1], row('9', 'b')), putBy([2, 'r', 2], row('8', 'c')));
  expect([...runs]).toEqual([['1', 1], ['2', 1]]);
});

test('if a commit changes a range of rows, pending updates that read the range run again, then those that used their results', () => {
  const { one, runs } = counted();
  one.mutate('first', row('1', 'a', 7));
  one.mutate('copy', { id: '2', of: '1' });
  one.mutate('first', row('3', 'b'));
  one.commit(putBy([1, 'r', 1], row('9', 'a')));
  expect([...runs]).toEqual([['1', 2], ['2', 2], ['3', 1]]);
  expect(one.space.pending().map(({ outcome }) => outcome.kind)).toEqual(['rejected', 'applied', 'applied']);
  expect(one.space.query((tx) => tx.item.get('2')?.rank)).toBe(0);
});

test('if a pending update runs again and writes the same rows as before, no later update runs because of it', () => {
  const { one, runs } = counted();
  one.mutate('copy', { id: '1', of: 'x' });
  one.mutate('copy', { id: '2', of: '1' });
  one.commit(putBy([1, 'r', 1], row('x', 'a', 0)));
  expect([...runs]).toEqual([['1', 2], ['2', 1]]);
});

test('an update of another replica that arrives late runs once, and only updates that it affects run again', () => {
  const { one, runs } = counted();
  one.mutate('put', row('1', 'a'));
  one.mutate('copy', { id: '2', of: '9' });
  one.mutate('put', row('3', 'a'));
  // This update of another replica belongs between our first and our second one. It has the same
  // Lamport counter as our first, and a replica id that sorts after ours.
  one.space.receiveUpdates([foreign(['r', 1, 1], ['put', row('9', 'b', 5)])]);
  expect(one.space.pending().map(({ own }) => own)).toEqual([true, false, true, true]);
  expect([...runs]).toEqual([['1', 1], ['2', 2], ['3', 1], ['9', 1]]);
  expect(one.space.query((tx) => tx.item.get('2')?.rank)).toBe(5);
});

test('if the server commits our update with the expected result, nothing runs again and no listener is called', () => {
  const { one, runs } = counted();
  one.mutate('first', row('1', 'a'));
  one.mutate('copy', { id: '2', of: '1' });
  let queries = 0;
  let told = 0;
  const live = one.space.live((tx) => {
    queries += 1;
    return tx.item.all();
  });
  live.subscribe(() => { told += 1; });
  const before = live.get();
  one.write();
  const [first] = one.ownUpdates();
  if (first === undefined) throw new Error('no update');
  one.commit(committed(1, first, { effects: [{ table: 'item', key: '1', row: row('1', 'a') }] }));
  one.endTurn();
  expect({ queries, told }).toEqual({ queries: 1, told: 0 });
  expect(live.get()).toBe(before);
  expect([...runs]).toEqual([['1', 1], ['2', 1]]);
  // The committed row is the same object that was shown before.
  expect(one.space.query((tx) => tx.item.get('1'), { view: 'committed' })).toBe(before[0]);
});

test('if the server commits two updates in another order than expected, the app sees the result of the server', () => {
  const { one } = counted();
  one.mutate('first', row('1', 'a'));
  one.write();
  one.space.receiveUpdates([foreign(['r', 1, 2], ['first', row('2', 'a')])]);
  expect(one.space.pending().map(({ outcome }) => outcome.kind)).toEqual(['applied', 'rejected']);
  const theirs = foreign(['r', 1, 2], ['first', row('2', 'a')]);
  one.commit(committed(1, theirs, { effects: [{ table: 'item', key: '2', row: row('2', 'a') }] }));
  expect(one.space.pending().map(({ outcome }) => outcome.kind)).toEqual(['rejected']);
  expect(one.space.query((tx) => tx.item.all().map(({ id }) => id))).toEqual(['2']);
});

test('a pending change of a row is visible only in the tentative view, and disappears if the server refuses it', () => {
  const { one } = counted();
  one.commit(putBy([1, 'r', 1], row('1', 'a')));
  one.mutate('put', row('1', 'b'));
  const shelves = (view: 'tentative' | 'committed') =>
    one.space.query((tx) => tx.item.index('byShelf').all().map(({ shelf }) => shelf), { view });
  expect([shelves('committed'), shelves('tentative')]).toEqual([['a'], ['b']]);
  const [mine] = one.ownUpdates();
  if (mine === undefined) throw new Error('no update');
  one.commit(committed(2, mine, { outcome: { kind: 'rejected', code: 'no' } }));
  expect([shelves('committed'), shelves('tentative')]).toEqual([['a'], ['a']]);
});

test('a live query runs again only when something that it read has changed', () => {
  const { one } = counted();
  let runs = 0;
  const live = one.space.live((tx) => {
    runs += 1;
    return tx.item.index('byShelf').get('a').all().length;
  });
  expect(live.get()).toBe(0);
  one.mutate('put', row('1', 'b'));
  one.commit(putBy([1, 'r', 1], row('9', 'c')));
  expect([live.get(), runs]).toEqual([0, 1]);
  one.mutate('put', row('2', 'a'));
  expect([live.get(), live.get(), runs]).toEqual([1, 1, 2]);
});

test('a live query whose new result equals the old one returns the old object and calls no listener', () => {
  const { one } = counted();
  let told = 0;
  const live = one.space.live((tx) => tx.item.all().map(({ shelf }) => shelf));
  live.subscribe(() => { told += 1; });
  one.mutate('put', row('1', 'a', 1));
  one.endTurn();
  const before = live.get();
  one.mutate('put', row('1', 'a', 2));
  one.endTurn();
  expect(live.get()).toBe(before);
  expect(told).toBe(1);
});

test('listeners are called once per turn, and what a listener writes is announced in the next turn', () => {
  const { one } = counted();
  let told = 0;
  const live = one.space.live((tx) => tx.item.all().length);
  live.subscribe(() => {
    told += 1;
    if (told === 1) one.mutate('put', row('3', 'a'));
  });
  one.mutate('put', row('1', 'a'));
  one.mutate('put', row('2', 'a'));
  one.endTurn();
  expect([told, live.get()]).toEqual([1, 3]);
  one.endTurn();
  expect(told).toBe(2);
});

test('a listener that throws is reported, and the others are still called', () => {
  const { one } = counted();
  let told = 0;
  const live = one.space.live((tx) => tx.item.all().length);
  live.subscribe(() => { throw new Error('mine'); });
  live.subscribe(() => { told += 1; });
  one.mutate('put', row('1', 'a'));
  one.endTurn();
  expect(told).toBe(1);
  expect(one.errors.map(({ code }) => code)).toEqual(['listener-failed']);
});

test('a live query throws the error of its function, and works again when the function succeeds', () => {
  const { one } = counted();
  const live = one.space.live((tx) => {
    if (!tx.item.has('1')) throw new Error('not yet');
    return 'there';
  });
  let told = 0;
  live.subscribe(() => { told += 1; });
  expect(() => live.get()).toThrow('not yet');
  one.mutate('put', row('1', 'a'));
  one.endTurn();
  expect([live.get(), told]).toEqual(['there', 1]);
  live.close();
  expect(() => live.get()).toThrow(expect.objectContaining({ code: 'live-closed' }));
});

test('in a chain of a thousand updates that each copy the value of the one before, a commit also changes the last one', () => {
  const { one } = counted();
  for (let i = 0; i < 1000; i++) one.mutate('copy', { id: `c${i}`, of: i === 0 ? 'x' : `c${i - 1}` });
  one.commit(putBy([1, 'r', 1], row('x', 'a', 3)));
  expect(one.space.query((tx) => tx.item.get('c999')?.rank)).toBe(3);
});

test('a thousand updates that arrive together and move the same row do not each read all of its former versions', () => {
  const looks = vi.spyOn(TentativeRow.prototype, 'below');
  onTestFinished(() => { looks.mockRestore(); });
  const moves = 1_000;
  const one = new OneSpace(shelfApp);
  one.space.receiveUpdates(Array.from({ length: moves }, (_, i) =>
    foreign(['r', i + 1, i + 1], ['place', { id: '1', shelf: 'a', rank: i, orElse: [], insist: false }])));
  expect(one.space.query((tx) => tx.item.index('byShelf').get('a').all())).toEqual([
    { id: '1', shelf: 'a', rank: moves - 1 },
  ]);
  expect(looks.mock.calls.length).toBeLessThan(100 * moves);
});

test.each([1, -1])('each rebase of updates that read the end of a list does linear work (step %i)', (step) => {
  const { one } = counted();
  const ids = Array.from({ length: 400 }, (_, i) => `own ${i}`);
  for (const id of ids) one.mutate('extend', { id, step });
  const looks = vi.spyOn(TentativeRow.prototype, 'below');
  onTestFinished(() => { looks.mockRestore(); });
  // The end of the committed list moves in both directions, by a little and by a lot.
  [1, 2, 1_000, 3, 2].forEach((end, i) => {
    looks.mockClear();
    one.commit(putBy([i + 1, 'bob', i + 1], row('theirs', 'a', end * step)));
    expect(looks.mock.calls.length).toBeLessThan(40 * ids.length);
    expect(one.space.query((tx) => ids.map((id) => tx.item.get(id)?.rank)))
      .toEqual(ids.map((_, at) => (end + at + 1) * step));
  });
});

test('committing many moves of one row in small batches does linear work', () => {
  const { one } = counted();
  const moves = 1_000;
  for (let i = 0; i < moves; i++) one.mutate('put', row('1', 'a', i));
  one.write();
  const looks = vi.spyOn(TentativeRow.prototype, 'below');
  onTestFinished(() => { looks.mockRestore(); });
  one.ownUpdates().forEach((update, i) => {
    one.commit(committed(i + 1, update, { effects: [{ table: 'item', key: '1', row: row('1', 'a', i) }] }));
    expect(one.space.query((tx) => tx.item.get('1')?.rank)).toBe(moves - 1);
  });
  expect(one.space.pending()).toEqual([]);
  expect(looks.mock.calls.length).toBeLessThan(20 * moves);
});

test('an update that read the oldest of many versions runs again if the server refuses that one ahead of an earlier update', () => {
  const { one } = counted();
  one.mutate('put', row('other', 'a'));
  const theirs = foreign(['r', 1, 1], ['put', row('1', 'a', 7)]);
  one.space.receiveUpdates([theirs]);
  one.mutate('copy', { id: '2', of: '1' });
  for (let i = 0; i < 5; i++) one.mutate('put', row('1', 'a', i));
  expect(one.space.query((tx) => tx.item.get('2')?.rank)).toBe(7);
  one.commit(committed(1, theirs, { outcome: { kind: 'rejected', code: 'no' } }));
  expect(one.space.query((tx) => tx.item.get('2')?.rank)).toBe(0);
});
