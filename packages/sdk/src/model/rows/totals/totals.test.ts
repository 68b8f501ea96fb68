import { describe, expect, test } from 'vitest';
import { mergedReader } from '../../../features/across/machine/merged-reader.js';
import type { Row } from '../../../protocol/index.js';
import type { Constraints } from '../../define/inference.js';
import {
  caseless, defineApp, each, execute, keyText, modelLimits, mutation, reject, runQuery, table, Tables,
  unchecked, words, type Reader, type ReadTx, type ScanOf, type Tx,
} from '../../index.js';
import { joined } from '../../run/transact.js';
import { CALL } from '../../testing/item-app.js';
import { FAILED_KEY, hashOfRow, MIGRATION_TABLE } from '../failed-rows.js';

interface Line {
  readonly id: number;
  readonly shop?: string;
  readonly tags?: readonly string[];
  readonly cents?: unknown;
}
const indexes = { byShop: ['shop'], byName: [caseless('shop')], byTag: [each('tags')], byWord: [words('shop')] } as const;
const tables = { line: table<Line>()({ key: 'id', indexes, migrate: { 2: (row: Line) => row } }) };
type Reading = ReadTx<typeof tables>;

const appWith = (apply: (tx: Tx<typeof tables>) => void, constraints: Constraints<typeof tables> = {}) => defineApp({
  name: 'shop', version: 2, tables, constraints,
  mutations: { act: mutation({ args: unchecked<null>(), apply, merge: (tx) => tx.line.put({ id: -1, shop: 'a', cents: 1 }) }) },
});
const app = appWith(() => undefined);

function stored(lines: readonly Row[]): Tables {
  const rows = new Tables(app);
  rows.load('line', lines.map((line) => [keyText(line['id']), line]));
  return rows;
}
const many = (length: number): Row[] => Array.from({ length }, (_, id) => ({ id, shop: 'a', cents: 1 }));
const ask = <R>(reader: Reader, query: (tx: Reading) => R): R => runQuery(app, reader, query).result;

function run(reader: Reader, ...definition: Parameters<typeof appWith>) {
  const update = { ...CALL.update, name: 'act', version: 1, args: null };
  return execute(appWith(...definition), reader, { update, user: 'ann', side: 'server', dev: false });
}

describe('sum', () => {
  const MAX = Number.MAX_SAFE_INTEGER;
  const sumOf = (...values: unknown[]) =>
    ask(stored(values.map((cents, id) => ({ id, cents }))), (tx) => tx.line.scan().sum('cents'));

  test.each<[unknown[], number | bigint]>([
    [[], 0], [[-0], 0], [[null, undefined, 2, -5], -3], [[MAX, MAX, 1, -MAX, -MAX], 1],
    [[2n ** 70n, 1n], 2n ** 70n + 1n], [[MAX, MAX, 0n], 2n * BigInt(MAX)],
  ])('of %o is exactly %o', (values, sum) => {
    expect(sumOf(...values)).toBe(sum);
  });

  test.each([0.5, '1', true, MAX + 1])('refuses the value %o, and advises cents', (value) => {
    const message = "Cannot add up 'line.cents': a value is not a safe integer. Store whole numbers, such as cents.";
    expect(() => sumOf(1, value)).toThrow(expect.objectContaining({ code: 'bad-sum', message }));
  });

  test('refuses a total that is not safe', () => {
    expect(() => sumOf(MAX, 1)).toThrow('the sum is not a safe integer');
  });

  test('works again once the update itself has corrected the bad value', () => {
    const { outcome } = run(stored([{ id: 1, cents: 0.5 }]), (tx) => {
      tx.line.update(1, { cents: 50 });
      expect(tx.line.scan().sum('cents')).toBe(50);
    });
    expect(outcome).toEqual({ kind: 'applied' });
  });

  test('in an update never adds a row whose migration has failed', () => {
    const line = { id: 1, cents: 5 };
    const rows = stored([line]);
    rows.apply([{ table: MIGRATION_TABLE, key: FAILED_KEY, row: { rows: [['line', keyText(1), 1, hashOfRow(line)]] } }]);
    expect(run(rows, (tx) => void tx.line.scan().sum('cents')).outcome).toMatchObject({ code: 'row-not-migrated' });
    expect(run(rows, (tx) => void tx.line.index('byShop').sum('cents')).outcome).toMatchObject({ code: 'row-not-migrated' });
  });
});

describe('a total', () => {
  test('over more rows than an update may read takes a few steps, whether it is remembered or not', () => {
    const size = modelLimits.stepsMax + 1;
    const rows = stored(many(size));
    const steps = [1, 2].map(() => run(rows, (tx) => {
      const all = tx.line.scan();
      expect([all.count(), all.sum('cents'), all.skip(size - 1).first()?.id]).toEqual([size, size, size - 1]);
    }).steps);
    expect(steps).toEqual([6, 6]);
  });

  test('reads only a few rows again after a write', () => {
    let reads = 0;
    const rows = stored(many(20_000).map((line) => ({ ...line, get cents() { return (reads++, 1); } })));
    const sum = () => ask(rows, (tx) => tx.line.index('byShop').get('a').sum('cents'));
    expect(sum()).toBe(20_000);
    reads = 0;
    rows.apply([{ table: 'line', key: keyText(777), row: null }]);
    expect(sum()).toBe(19_999);
    expect(reads).toBeLessThan(300);
  });

  test('reads its range and nothing else, not even the rows that the update has replaced', () => {
    const { reads } = run(stored(many(3)), (tx) => {
      tx.line.delete(1);
      tx.line.index('byShop').get('a').sum('cents');
    });
    expect(reads).toEqual({ keys: new Map(), ranges: [{ table: 'line', index: 'byShop', from: 'a', to: 'a\u0001' }] });
  });

  test('counts a row once, however many of its tags or words are in the range', () => {
    const rows = stored([{ id: 1, shop: 'ant ape', tags: ['x', 'y'], cents: 1 }, { id: 2, shop: 'axe', tags: ['y'], cents: 2 }]);
    expect(ask(rows, (tx) => tx.line.index('byTag').sum('cents'))).toBe(3);
    expect(ask(rows, (tx) => tx.line.index('byWord').search('a').sum('cents'))).toBe(3);
    expect(ask(rows, (tx) => tx.line.index('byWord').search('a').skip(1).all())).toMatchObject([{ id: 2 }]);
  });

  test('over several spaces counts and skips rows with equal keys one by one', () => {
    const spaces = mergedReader([stored(many(300)), stored(many(300)), stored(many(100))]);
    for (const isReversed of [false, true]) {
      const rangeOf = (tx: Reading) => (isReversed ? tx.line.scan().reverse() : tx.line.scan());
      const all = ask(spaces, (tx) => rangeOf(tx).all());
      for (const skip of [1, 200, 201, 202, 501, 699]) {
        expect(ask(spaces, (tx) => rangeOf(tx).skip(skip).first())).toBe(all[skip]);
        expect(ask(spaces, (tx) => rangeOf(tx).skip(skip).sum('cents'))).toBe(700 - skip);
      }
    }
  });
});

describe('groups', () => {
  const rows = stored([{ id: 1, shop: 'Zoo' }, { id: 2, shop: 'Éclair' }, { id: 3, shop: 'éclair' }, { id: 4 }]);

  test('of a caseless field are spelled as in their first row', () => {
    expect(ask(rows, (tx) => tx.line.index('byName').groups())).toEqual([null, 'Éclair', 'Zoo']);
    expect(ask(rows, (tx) => tx.line.index('byName').reverse().groups())).toEqual(['Zoo', 'éclair', null]);
  });

  test('take one step each, however many rows they have', () => {
    const lines = many(900).map((line, at) => ({ ...line, shop: `s${at % 3}` }));
    expect(run(stored(lines), (tx) => void tx.line.index('byShop').groups()).steps).toBe(3 + 2);
  });

  test('need a field that get has left open', () => {
    expect(() => ask(rows, (tx) => tx.line.scan().get(1).groups())).toThrow(expect.objectContaining({ code: 'bad-query' }));
  });
});

describe('a total within the rows of get', () => {
  const rows = stored([{ id: 1, shop: 'Zoo', cents: 2 }, { id: 2, shop: 'ZOO', cents: 3 }]);
  const ofZoo = (tx: Reading): Range => tx.line.index('byName').get('Zoo');
  type Range = ScanOf<Line, [string | null, number]>;

  test.each<[string, (zoo: Range) => Range]>([
    ['get', (zoo) => zoo.get('2027')],
    ['get with the start of its value', (zoo) => zoo.get('Zo')],
    ['startsWith', (zoo) => zoo.startsWith('2027')],
    ['from', (zoo) => zoo.from(['2027'])],
    ['after', (zoo) => zoo.after(['2027'])],
    ['before', (zoo) => zoo.before(['2028'])],
    ['between', (zoo) => zoo.reverse().between(['2027'], ['2028'])],
  ])('refuses a value for the next field alone in %s, instead of adding all rows or none', (_, narrow) => {
    const message = expect.stringContaining("first field of index 'byName', so repeat those of get");
    expect(() => ask(rows, (tx) => narrow(ofZoo(tx)).sum('cents')))
      .toThrow(expect.objectContaining({ code: 'bad-query', message }));
  });

  test('accepts its value again in any spelling', () => {
    expect(ask(rows, (tx) => ofZoo(tx).between(['zoo'], ['ZOO', 2]).sum('cents'))).toBe(2);
  });
});

test.each([-1, 0.5, NaN, Infinity])('skip refuses %d', (count) => {
  expect(() => ask(stored([]), (tx) => tx.line.scan().skip(count))).toThrow(expect.objectContaining({ code: 'bad-query' }));
});

describe('a constraint that asks the same for each row of a batch', () => {
  const addLines = (tx: Tx<typeof tables>): void => {
    for (let id = 5_000; id < 5_500; id++) tx.line.insert({ id, shop: 'a', cents: 1 });
  };
  const ofShop = (tx: Reading) => tx.line.index('byShop').get('a');

  test.each<[string, (tx: Reading) => number]>([
    ['sum', (tx) => Number(ofShop(tx).sum('cents'))],
    ['all', (tx) => ofShop(tx).all().splice(0).length],
    ['a loop', (tx) => ofShop(tx)[Symbol.iterator]().next().value?.id === 0 ? [...ofShop(tx)].length : 0],
    ['a count of words', (tx) => tx.line.index('byWord').search('a').count()],
  ])('pays for the rows only once with %s', (_, count) => {
    const counts = new Set<number>();
    const { outcome, steps } = run(stored(many(1_000)), addLines, { line: (tx) => counts.add(count(tx)).size > 0 });
    expect([outcome.kind, ...counts]).toEqual(['applied', 1_500]);
    expect(steps).toBeLessThan(4_000);
  });

  test('gets another answer for another question', () => {
    const found: unknown[] = [];
    const rows = stored([{ id: 1, shop: 'ant bee', cents: 2 }, { id: 2, shop: 'ant cow', cents: 3 }]);
    run(rows, (tx) => tx.line.put({ id: 3 }), {
      line: ({ line }) => found.push(
        line.scan().sum('cents'), line.scan().sum('id'), line.scan().count(), line.scan().skip(1).count(),
        line.scan().first()?.id, line.scan().reverse().first()?.id,
        line.index('byWord').search('ant b').first()?.id, line.index('byWord').search('ant c').first()?.id,
      ) > 0,
    });
    expect(found).toEqual([5, 6, 3, 2, 1, 3, 1, 2]);
  });

  test('does not get the answers of an attempt that was dropped', () => {
    const { outcome } = run(stored(many(1)), addLines, { line: (tx) => ofShop(tx).all().length <= 2 || reject('full') });
    expect(outcome).toEqual({ kind: 'merged' });
  });
});

test('the ranges of a digest are joined where they overlap in the same index', () => {
  const range = (from: string, to?: string, index = 'byShop') => ({ table: 'line', index, from, to });
  const read = [range('c', 'e'), range('a', 'd'), range('a', 'b'), range('a', 'b', ''), range('x'), range('y', 'z')];
  expect(joined(read)).toEqual([range('a', 'b', ''), range('a', 'e'), range('x')]);
});
