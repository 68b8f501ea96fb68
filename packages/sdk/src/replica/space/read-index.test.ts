/** Live queries run again for exactly the changes that affect them, and are found quickly. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { NO_READS, type ReadSet, type ReadTx } from '../../model/index.js';
import { committed, OneSpace, putBy } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';
import type { View } from './live.js';

type Query = (tx: ReadTx<typeof shelfApp>) => unknown;

/** A live query that counts its runs, and how often anybody looks at what it has read. */
function watch({ space }: OneSpace<typeof shelfApp>, query: Query, view: View = 'tentative') {
  const seen = { runs: 0, looks: 0, reads: NO_READS };
  const live = space.lives.open(() => {
    const run = space.insides.state.runner.observe(space.rows(view), query);
    seen.runs += 1;
    seen.reads = run.reads;
    const counted = new Proxy(run.reads, {
      get(reads, name: keyof ReadSet) {
        seen.looks += 1;
        return reads[name];
      },
    });
    return { ...run, reads: counted };
  }, view);
  /** The rows that the same reads find now. */
  const rowsNow = (): unknown[] => {
    const reader = space.rows(view);
    const { keys, ranges } = seen.reads;
    return [
      ...[...keys].flatMap(([table, read]) => [...read].map((key) => reader.row(table, key))),
      ...ranges.flatMap((range) => [...reader.scan(range.table, range.index, range, false), undefined].map((hit) => hit?.row)),
    ];
  };
  live.get();
  return { live, seen, rowsNow, query, view };
}

// Some texts are the beginnings of others, as the prefixes in the index are.
const id = fc.constantFrom('1', '10', '11', '2', '20', '3', '4', '5', '6', '7');
const shelf = fc.constantFrom('', 'a', 'ab', 'a b', 'abc', 'b', 'c', 'd', 'é');
const rank = fc.integer({ min: -3, max: 12 });
const item = fc.record({ id, shelf, rank });

const queries = fc.oneof(
  id.map((key): Query => (tx) => tx.item.get(key)),
  fc.tuple(id, id).map(([a, b]): Query => (tx) => [tx.item.has(a), tx.counter.get(b)]),
  shelf.map((name): Query => (tx) => tx.item.index('byShelf').get(name).count()),
  fc.tuple(shelf, rank, shelf).map(([from, at, to]): Query => (tx) => tx.item.index('byShelf').between([from, at], [to]).all()),
  rank.map((from): Query => (tx) => tx.item.index('byRank').from([from]).limit(2).all()),
  rank.map((to): Query => (tx) => tx.item.index('byRank').before([to]).reverse().first()),
  shelf.map((text): Query => (tx) => tx.item.index('byWord').search(text).all()),
  fc.constant<Query>((tx) => tx.item.scan().limit(1).all().map((row) => tx.item.index('byShelf').get(row.shelf).all())),
);

const steps = fc.oneof(
  fc.record({ kind: fc.constant('write' as const), call: fc.oneof(
    fc.tuple(fc.constant('put'), item), fc.tuple(fc.constant('remove'), fc.record({ id })),
    fc.tuple(fc.constant('move'), fc.record({ id, shelf })), fc.tuple(fc.constant('sweep'), fc.record({ shelf })),
    fc.tuple(fc.constant('bump'), fc.record({ id })),
  ) }),
  fc.record({ kind: fc.constant('commits' as const), rows: fc.array(item, { minLength: 1, maxLength: 3 }) }),
  fc.record({ kind: fc.constant('reject the oldest' as const) }),
  // Changes that affect nothing get the queries filed.
  fc.record({ kind: fc.constant('elsewhere' as const) }),
  fc.record({ kind: fc.constant('close' as const), at: fc.nat() }),
);

test('a live query runs again exactly if a row that it has read is another one', async () => {
  const views = fc.constantFrom<View>('tentative', 'tentative', 'committed');
  await fc.assert(fc.property(
    fc.array(fc.tuple(queries, views), { minLength: 5, maxLength: 15 }), fc.array(steps, { minLength: 20, maxLength: 40 }),
    (shown, taken) => {
      const one = new OneSpace(shelfApp);
      const watched = shown.map(([query, view]) => watch(one, query, view));
      let csn = 0;
      let settled = 0;
      const check = (change: () => unknown): void => {
        const before = watched.map(({ rowsNow, seen }) => ({ rows: rowsNow(), runs: seen.runs }));
        change();
        for (const [at, { live, seen, rowsNow, query, view }] of watched.entries()) {
          const { rows = [], runs = 0 } = before[at] ?? {};
          const now = rowsNow();
          const isAffected = now.length !== rows.length || now.some((row, place) => row !== rows[place]);
          expect(live.get()).toEqual(one.space.query(query, { view }));
          expect(seen.runs - runs).toBe(isAffected ? 1 : 0);
        }
        one.endTurn();
      };
      const elsewhere = (): void => {
        const effects = [{ table: 'counter', key: 'other', row: { id: 'other', value: csn } }];
        one.commit({ ...putBy([++csn, 'bob', csn], { id: '', shelf: '', rank: 0 }), effects });
      };
      for (const step of taken) {
        if (step.kind === 'write') check(() => one.mutate(step.call[0], step.call[1]));
        else if (step.kind === 'commits') check(() => one.commit(...step.rows.map((row) => putBy([++csn, 'bob', csn], row))));
        else if (step.kind === 'elsewhere') check(() => Array.from({ length: 12 }, elsewhere));
        else if (step.kind === 'close') watched.splice(step.at % watched.length, 1)[0]?.live.close();
        else {
          one.write();
          const oldest = one.ownUpdates().find((update) => update.id.seq > settled);
          if (oldest === undefined) continue;
          settled = oldest.id.seq;
          check(() => one.commit(committed(++csn, oldest, { outcome: { kind: 'rejected', code: 'no' } })));
        }
      }
      expect(one.errors).toEqual([]);
    },
  ));
});

test.each<[string, (one: OneSpace<typeof shelfApp>, row: { id: string; shelf: string; rank: number }, at: number) => unknown]>([
  ['a mutation', (one, row) => one.mutate('put', row)],
  ['a commit', (one, row, at) => one.commit(putBy([at + 1, 'bob', at + 1], row))],
])('%s for each row of a grid is not compared with each of its queries', (_what, write) => {
  const one = new OneSpace(shelfApp);
  const names = Array.from({ length: 300 }, (_, at) => `${at}`);
  const grid = names.flatMap((name) => [
    watch(one, (tx) => tx.item.get(name)?.shelf), watch(one, (tx) => tx.item.index('byShelf').get(name).count()),
  ]);
  for (const [at, name] of names.entries()) write(one, { id: name, shelf: name, rank: 0 }, at);
  expect(Math.max(...grid.map(({ seen }) => seen.looks))).toBeLessThan(30);
  expect(grid.map(({ live }) => live.get())).toEqual(names.flatMap((name) => [name, 1]));
});

test('a prompt listener that comes to a stale query hears of the next write at once', () => {
  const one = new OneSpace(shelfApp);
  const live = one.space.live((tx) => tx.item.get('1')?.rank);
  live.subscribe(() => undefined);
  one.mutate('put', { id: '1', shelf: 'a', rank: 1 });
  one.space.lives.notifyPromptly(() => undefined);
  const heard: unknown[] = [];
  live.subscribe(() => heard.push(live.get()), { isPrompt: true });
  one.mutate('put', { id: '1', shelf: 'a', rank: 2 });
  one.space.lives.notifyPromptly(() => undefined);
  expect(heard).toEqual([2]);
});
