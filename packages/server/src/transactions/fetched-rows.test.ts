import { ALL, defineApp, each, PRIMARY, runQuery, table, Tables, type Reader, type Shapes } from '@oxbow/sdk/internal';
import { describe, expect, it } from 'vitest';
import { FetchedRows, find } from './fetched-rows.js';
import { seenApp } from './testing/seen-app.js';

const keyOf = (i: number): string => `post-${String(i).padStart(5, '0')}`;

function postsUpTo(count: number): Tables {
  const tables = new Tables(seenApp);
  tables.apply(Array.from({ length: count }, (_, i) =>
    ({ table: 'post', key: keyOf(i), row: { id: keyOf(i), key: i % 2 === 0 ? 'even' : 'odd' } })));
  return tables;
}

/** Reads again and again, until no rows are missing. Returns the result and the number of reads. */
function readAll<T>(space: Reader, read: (rows: Reader) => T, app: Shapes = seenApp): { readonly result: T; readonly rounds: number } {
  const rows = new FetchedRows(app);
  for (let rounds = 1; ; rounds++) {
    const result = read(rows);
    if (rows.missing.length === 0) return { result, rounds };
    rows.add(find(space, rows.missing));
  }
}

const keysIn = (rows: Reader, index: string, reverse: boolean): string[] =>
  [...rows.scan('post', index, ALL, reverse)].map(({ key }) => key);

describe('rows that were fetched from another group', () => {
  it('are the same as in the space itself, in both directions and by any index', () => {
    const space = postsUpTo(9_000);
    for (const index of [PRIMARY, 'byKey']) {
      for (const reverse of [false, true]) {
        const { result, rounds } = readAll(space, (rows) => keysIn(rows, index, reverse));
        expect(result).toEqual(keysIn(space, index, reverse));
        // One answer does not contain all of them.
        expect(rounds).toBeGreaterThan(3);
      }
    }
  });

  it('come in several answers if few rows have many entries in an index', () => {
    const post = table<{ id: string; tags: string[] }>()({
      key: 'id', indexes: { by: [each('tags')] },
    });
    const app = defineApp({ name: 'tags', version: 1, tables: { post }, mutations: {} });
    const space = new Tables(app);
    const tags = Array.from({ length: 500 }, (_, i) => `tag-${i}`);
    space.apply(['a', 'b', 'c', 'd'].map((letter) => letter.repeat(300)).map((id) =>
      ({ table: 'post', key: id, row: { id, tags } })));
    for (const reverse of [false, true]) {
      const { result, rounds } = readAll(space, (rows) => keysIn(rows, 'by', reverse), app);
      expect(result).toEqual(keysIn(space, 'by', reverse));
      expect(rounds).toBeGreaterThan(2);
    }
  });

  it('give the same totals as the space itself', () => {
    const totals = (rows: Reader) => runQuery(seenApp, rows, (tx) => {
      const posts = tx.post.index('byKey');
      return [posts.get('odd').count(), posts.reverse().skip(5_000).first()?.id, posts.groups()];
    }).result;
    expect(readAll(postsUpTo(9_000), totals).result).toEqual([4_500, keyOf(7_998), ['even', 'odd']]);
  });

  it('are in a range by their latest values, even if the range was fetched before', () => {
    const rows = new FetchedRows(seenApp);
    const space = postsUpTo(2);
    keysIn(rows, 'byKey', false);
    rows.add(find(space, rows.missing));
    space.apply([{ table: 'post', key: 'new', row: { id: 'new', key: 'odd' } }]);
    rows.row('post', 'new');
    rows.add(find(space, rows.missing));
    expect(keysIn(rows, 'byKey', false)).toEqual(keysIn(space, 'byKey', false));
  });

  it('say of a missing row that there is none', () => {
    const { result, rounds } = readAll(postsUpTo(1), (rows) => [rows.row('post', keyOf(0))?.['key'], rows.row('post', keyOf(1))]);
    expect(result).toEqual(['even', undefined]);
    expect(rounds).toBe(2);
  });

  it('are fetched anew, all at once, when some have changed', () => {
    const rows = new FetchedRows(seenApp);
    const read = (): unknown => [rows.row('post', keyOf(0))?.['key'], keysIn(rows, 'byKey', false).length];
    read();
    rows.add(find(postsUpTo(1), rows.missing));
    expect(read()).toEqual(['even', 1]);
    rows.forget();
    rows.add(find(postsUpTo(3), rows.missing));
    expect(read()).toEqual(['even', 3]);
    expect(rows.missing).toEqual([]);
  });
});
