/** A large table is read from sorted pages. An app must not be able to tell it from a small one. */
import { deepStrictEqual } from 'node:assert';
import { queryObjects } from 'node:v8';
import * as fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { ALL, defineApp, each, keyText, table, Tables, words, type Range, type ReadTx } from '../../model/index.js';
import { indexesOf } from '../../model/rows/tables.js';
import { restAfter, summandsOf, totalOf } from '../../model/rows/summands.js';
import { toUtf8 } from '../../protocol/data/encodings.js';
import { cutPages, type PageRow, type Row, type SnapshotPage } from '../../protocol/index.js';
import { PAGE_BOUNDS } from '../../protocol/wire/page.js';
import { rowLines } from '../../protocol/wire/record-codec.js';
import { committed, foreign, OneSpace } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';
import { PagedTable, type IndexBuilds } from './paged-table.js';
import { ordersOf } from './sorted-page.js';
import { TextPage } from './text-page.js';
import { afterPrefix } from '../../model/values/key.js';

const pagesOf = (rows: readonly PageRow[], rowsPerPageMax: number): SnapshotPage[] =>
  [...cutPages('item', rows.toSorted(([a], [b]) => (a < b ? -1 : 1)), { ...PAGE_BOUNDS, rowsPerPageMax })];

const countIn = (tables: Tables, range: Range): number =>
  totalOf(summandsOf(tables.scan('item', 'byA', range, false)), [range]).rows;

describe('a paged table', () => {
  const app = defineApp({
    name: 'test', version: 1, mutations: {},
    tables: {
      item: table<{ id: string; a: string; b: string; tags: string[] }>()({
        key: 'id', indexes: { byA: ['a'], byBoth: ['b', 'a'], byTag: [each('tags'), 'a'], tagLast: ['a', each('tags')], byWord: [words('b')] },
      }),
    },
  });
  const indexes = indexesOf(app, 'item');

  function bothOf(pairs: readonly PageRow[], perPage: number, over = new Map<string, Row | null>(), isMixed = false) {
    const [paged, ordinary] = [new Tables(app), new Tables(app)];
    const builds: IndexBuilds = [];
    // In a mixed table, some pages are still text, and some lack the orders of the newer indexes.
    const pages = pagesOf(pairs, perPage).map(({ rows }, at) => new TextPage(
      rows[0]?.[0] ?? '', isMixed && at % 2 === 0 ? rowLines(rows) : toUtf8(rowLines(rows)), at === 0 ? over : undefined,
      { orders: ordersOf(rows, isMixed && at % 3 === 2 ? indexes.slice(0, 1) : indexes) }));
    paged.set('item', PagedTable.of(indexes, pages, builds));
    ordinary.apply([...pairs, ...over].map(([key, row]) => ({ table: 'item', key, row })));
    return { paged, ordinary, builds };
  }

  test('does not keep the pages that it was made of, whose text would take memory twice', () => {
    const pairs = ['a', 'b', 'c'].map((id): PageRow => [keyText(id), { id, a: id, b: id, tags: [] }]);
    const before = queryObjects(TextPage, { format: 'count' });
    const { paged } = bothOf(pairs, 1);
    expect(queryObjects(TextPage, { format: 'count' })).toBeLessThanOrEqual(before);
    expect(paged.size('item')).toBe(3);
  });

  const value = fc.constantFrom('', 'a', 'ab', 'b a', '\n', '"],[', 'é😀', '\uffff', '\u0000', null, true, -1, 2.5, 7n, new Date(5));
  const field = fc.oneof({ weight: 9, arbitrary: value }, fc.constantFrom(NaN, [1]));
  const row = fc.record({ a: field, b: field, tags: fc.array(value, { maxLength: 4 }) }, { requiredKeys: [], noNullPrototype: true });
  const key = fc.oneof(value, fc.nat(25), fc.nat(45).map((n) => 'é"'.repeat(n))).map((one) => keyText(one));
  const write = fc.tuple(key, fc.option(row, { freq: 3 }));
  const step = fc.record({
    index: fc.constantFrom('', 'byA', 'byBoth', 'byTag', 'tagLast', 'byWord'),
    from: fc.option(key, { nil: '' }), to: fc.option(key, { nil: undefined }), reverse: fc.boolean(),
    lookup: key, skipped: fc.nat(12),
    innerScans: fc.constantFrom(0, 0, 0, 20, 150), slices: fc.nat(4), copy: fc.nat(3), writes: fc.array(write, { maxLength: 3 }),
  });

  test('gives the same rows, lookups and counts as an ordinary one through writes, clones, nested scans and half-built indexes', async () => {
    const pairs = fc.uniqueArray(fc.tuple(key, row), { selector: ([one]) => one, minLength: 1, maxLength: 30, size: 'max' });
    const steps = fc.array(step, { maxLength: 20, size: 'max' });
    await fc.assert(fc.property(pairs, fc.integer({ min: 1, max: 6 }), fc.array(write), steps, (list, perPage, over, all) => {
      const first = bothOf(list, perPage, new Map(over), true);
      const copies = [first, first];
      for (const { index, from, to, lookup, skipped, reverse, innerScans, slices, copy, writes } of all) {
        const { paged, ordinary } = copies[copy] ??= { ...first, paged: first.paged.clone(), ordinary: first.ordinary.clone() };
        const ofValue = { from: lookup, to: afterPrefix(lookup) };
        for (const range of [ofValue, { from, to }, { ...ofValue, from: `${lookup}\0${from}` }]) {
          const hits = [...ordinary.scan('item', index, range, reverse)];
          const summands = summandsOf(paged.scan('item', index, range, false));
          expect(totalOf(summands, [range]).rows).toBe(hits.length);
          const rest = restAfter(summands, { ...range, reverse }, [range], skipped);
          deepStrictEqual(rest ? [...ordinary.scan('item', index, rest.range, reverse)] : [], hits.slice(skipped));
        }
        deepStrictEqual([...paged.scan('item', index, ofValue, reverse)], [...ordinary.scan('item', index, ofValue, reverse)]);
        const scan = paged.scan('item', index, { from, to }, reverse);
        const head = scan.take();
        for (let n = 0; n < innerScans; n++) paged.scan('item', index, { from: '', to: '' }, false);
        const found = head ? [head, ...scan] : [];
        deepStrictEqual(found, [...ordinary.scan('item', index, { from, to }, reverse)]);
        expect(found.every((hit) => hit.row === paged.row('item', hit.key))).toBe(true);
        for (let n = 0; n < slices; n++) if (first.builds[0]?.() === false) first.builds.shift();
        for (const [written, next] of writes) {
          deepStrictEqual(paged.row('item', written), ordinary.row('item', written));
          for (const tables of [paged, ordinary]) tables.apply([{ table: 'item', key: written, row: next }]);
        }
        expect(paged.size('item')).toBe(ordinary.size('item'));
      }
      deepStrictEqual([...first.paged.rows('item')], [...first.ordinary.rows('item')]);
    }), { numRuns: runs(300) });
  });

  const many = Array.from({ length: 4_000 }, (_, n): PageRow => [keyText(n), { a: n * 7 % 4_000, b: 'x'.repeat(200) }]);

  test('parses only a small part of its text for the first rows of an index', () => {
    const { paged } = bothOf(many, 400);
    const parse = vi.spyOn(JSON, 'parse');
    const hit = paged.scan('item', 'byA', { from: keyText(1_234), to: undefined }, false).take();
    const chars = parse.mock.calls.reduce((sum, [text]) => sum + text.length, 0);
    parse.mockRestore();
    expect(hit?.row['a']).toBe(1_234);
    expect(chars).toBeLessThan(rowLines(many).length / 10);
  });

  test.each([
    ['counts without parsing a row', ALL, 4_000, 0],
    ['searches only one page for a lookup', { from: keyText(1_234), to: afterPrefix(keyText(1_234)) }, 1, 18],
  ])('%s', (_, range, count, parsedMax) => {
    const { paged } = bothOf(many, 400);
    const parse = vi.spyOn(JSON, 'parse');
    expect(countIn(paged, range)).toBe(count);
    expect(parse.mock.calls.filter(([text]) => text.includes('xxx')).length).toBeLessThanOrEqual(parsedMax);
    parse.mockRestore();
  });

  describe('when most of its rows are read', () => {
    const changes = () => new Map<string, Row | null>(many.flatMap(([one], n) => (n % 9 > 1 ? [] : [[one, n % 9 ? { a: n } : null]])));
    const lookUp = (tables: Tables, n: number) => [...tables.scan('item', 'byA', { from: keyText(n), to: afterPrefix(keyText(n)) }, false)];

    function parsesIn(read: () => void): number {
      const parse = vi.spyOn(JSON, 'parse');
      read();
      const { length } = parse.mock.calls;
      parse.mockRestore();
      return length;
    }

    test.each([
      ['all rows', ALL, false, 1_000],
      ['all rows in reverse', ALL, true, 1_000],
      ['a wide range', { from: keyText(50), to: keyText(3_950) }, false, 2_500],
      ['a wide range in reverse', { from: keyText(50), to: keyText(3_950) }, true, 2_500],
    ])('builds the index in the middle of a scan of %s', (_, range, reverse, parsesMax) => {
      const { paged, ordinary } = bothOf(many, 400, changes());
      const found: unknown[] = [];
      expect(parsesIn(() => found.push(...paged.scan('item', 'byA', range, reverse)))).toBeLessThan(parsesMax);
      deepStrictEqual(found, [...ordinary.scan('item', 'byA', range, reverse)]);
    });

    test('builds the index for a join, without disturbing an outer scan or a clone', () => {
      const { paged, ordinary } = bothOf(many, 400, changes());
      const outer = paged.scan('item', 'byA', ALL, false);
      const head = outer.take();
      const clone = paged.clone();
      const join = (tables: Tables) => many.map((_, n) => lookUp(tables, n * 13 % 4_000));
      const found: unknown[] = [];
      expect(parsesIn(() => found.push(...join(paged)))).toBeLessThan(2_500);
      deepStrictEqual(found, join(ordinary));
      deepStrictEqual([head, ...outer], [...ordinary.scan('item', 'byA', ALL, false)]);
      paged.apply(many.map(([one]) => ({ table: 'item', key: one, row: null })));
      expect(countIn(paged, ALL)).toBe(0);
      deepStrictEqual(join(clone), found);
    });

    test('leaves the other rows unparsed after a scan of a third of them', () => {
      const { paged } = bothOf(many, 400);
      expect([...paged.scan('item', 'byA', { from: keyText(0), to: keyText(1_300) }, false)]).toHaveLength(1_300);
      expect(parsesIn(() => lookUp(paged, 3_000))).toBeGreaterThan(0);
    });
  });

  test('builds an index within a long loop, which leaves no time for the background', () => {
    const { paged, builds } = bothOf(many, 400);
    for (let n = 0; n < 3_000; n++) {
      const first = paged.scan('item', 'byA', ALL, false).take();
      expect(first?.row['a']).toBe(n);
      paged.apply([{ table: 'item', key: first?.key ?? '', row: null }]);
    }
    expect(builds.map((build) => build())).toEqual([false]);
  });

  test('soon stops skipping the rows of a bulk change, however many pages they are in', () => {
    const rows = Array.from({ length: 20_000 }, (_, n): PageRow => [keyText(n), { a: n }]);
    const { paged, builds } = bothOf(rows, 500, new Map(rows.slice(0, 8_000).map(([one]) => [one, null])));
    for (let n = 0; n < 16; n++) expect(paged.scan('item', 'byA', ALL, false).take()?.row['a']).toBe(8_000);
    expect(builds).toHaveLength(1);
    let pagesLeft = 1;
    while (builds[0]?.()) pagesLeft += 1;
    const untouchedPages = 24;
    expect(pagesLeft - untouchedPages).toBeLessThan(5);
  });
});

describe('a space that has received a large table', () => {
  const base = { history: 'h', csn: 1, at: 1, lamport: 1, ledger: [] };
  const id = fc.nat(45).map((n) => `i${n}`);
  const shelf = fc.constantFrom('a', 'b', 'c', 'd', 'e');
  const item = fc.record({ id, shelf, rank: fc.nat(9) }, { noNullPrototype: true });
  const QUERIES: readonly ((tx: ReadTx<typeof shelfApp>) => unknown)[] = [
    (tx) => tx.item.get('i7'),
    (tx) => tx.item.index('byRank').after([4]).count(),
    (tx) => tx.item.scan().limit(3).all(),
    (tx) => tx.item.index('byRank').reverse().limit(3).all(),
    (tx) => tx.item.index('byWord').search('c').limit(2).all(),
    (tx) => tx.item.index('byShelf').get('a').limit(4).all().map(({ rank }) => tx.item.index('byRank').get(rank).count()),
  ];

  test('runs the same live queries again, and shows the same, as with an ordinary table', async () => {
    const items = fc.uniqueArray(item, { selector: (one) => one.id, minLength: 24, maxLength: 36 });
    const step = fc.tuple(fc.constantFrom('commit', 'commit', 'deletion', 'build', 'put', 'remove', 'move', 'demote'), item);
    await fc.assert(fc.property(items, fc.array(step, { maxLength: 30, size: 'max' }), (list, steps) => {
      const [paged, ordinary] = [2, Infinity].map((perPage) => {
        const one = new OneSpace(shelfApp);
        const { space } = one;
        space.receiveBase({ ...base, pages: pagesOf(list.map((row) => [row.id, { ...row }]), perPage) });
        const { layers, builds } = space.insides.state;
        expect(layers.base.get('item') instanceof PagedTable).toBe(perPage === 2);
        const events: unknown[] = [];
        QUERIES.forEach((query, at) => {
          const live = space.live((tx) => (events.push(['ran', at]), query(tx)));
          live.subscribe(() => events.push(['told', at, live.get()]));
          events.push(live.get());
        });
        for (const [kind, row] of steps) {
          const { csn } = space;
          if (kind === 'build') for (const build of builds) build();
          else if (kind === 'commit' || kind === 'deletion') {
            const effects = [{ table: 'item', key: row.id, row: kind === 'commit' ? { ...row } : null }];
            expect(one.commit(committed(csn + 1, foreign(['bob', csn, csn + 1], ['put', row]), { effects })).kind).toBe('ok');
          } else one.mutate(kind, kind === 'demote' ? { below: row.rank } : row);
          one.endTurn();
          events.push(space.pending().map(({ outcome, effects }) => [outcome, effects]));
        }
        const later = space.query((tx) => tx.item.index('byRank').all().filter(({ rank }) => rank > 4));
        expect(space.query((tx) => tx.item.index('byRank').after([4]).count())).toBe(later.length);
        for (const [at, cursor] of later.entries()) {
          expect(space.query((tx) => tx.item.index('byRank').after([cursor.rank, cursor.id]).first())).toBe(later[at + 1]);
        }
        expect(one.errors).toEqual([]);
        return events;
      });
      deepStrictEqual(paged, ordinary);
    }), { numRuns: runs(150) });
  });

  test('refuses a cursor that is not an array', () => {
    const { space } = new OneSpace(shelfApp);
    expect(() => space.query((tx) => tx.item.index('byShelf').after('a' as never).all())).toThrow('Pass an array');
  });

  test.each([
    ['within a page', (pages: SnapshotPage[]) => pages.map((page) => ({ ...page, rows: page.rows.toReversed() }))],
    ['between pages', (pages: SnapshotPage[]) => [...pages, ...pages.slice(-1)]],
  ])('refuses it if the rows are out of order %s', (_, spoil) => {
    const { space } = new OneSpace(shelfApp);
    const pages = spoil(pagesOf(Array.from({ length: 30 }, (_, n) => [`i${n}`, { id: `i${n}` }]), 2));
    space.pageArrived(pages);
    expect(space.receiveBase({ ...base, pages })).toMatchObject({ code: 'bad-transfer' });
    expect(space.csn).toBe(0);
  });
});
