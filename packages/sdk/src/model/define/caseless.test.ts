import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import type { ReplicaId } from '../../protocol/index.js';
import { rowLines } from '../../protocol/wire/record-codec.js';
import { PagedTable } from '../../replica/disk/paged-table.js';
import { ordersOf } from '../../replica/disk/sorted-page.js';
import { TextPage } from '../../replica/disk/text-page.js';
import {
  caseless, defineApp, each, execute, keyText, mutation, table, TableData, Tables, words, type Tx,
} from '../index.js';
import { indexesOf } from '../rows/tables.js';
import { foldText } from '../values/folding.js';

type Product = { id: string; name?: string | null; shop?: string; tags?: string[]; text?: string; isRemoved?: boolean };

const tables = {
  product: table<Product>()({
    key: 'id',
    indexes: {
      byName: [caseless('name')],
      byShop: [caseless('shop'), caseless('name')],
      byTag: [each('tags'), caseless('name')],
      byWord: [caseless('shop'), words('text'), caseless('name')],
    },
    unique: [{ index: 'byName', unless: 'isRemoved' }],
  }),
};
type Act = (tx: Tx<typeof tables>) => unknown;

const base = defineApp({ name: 'shop', version: 1, tables, mutations: {} });
const PRODUCTS: Product[] = [
  { id: 'A', name: 'Zebra', shop: 'North', tags: ['Toy'], text: 'soft toy' },
  { id: 'B', name: 'Éclair', shop: 'NORTH', tags: ['Toy'], text: 'soft cake' },
  { id: 'C', name: 'apple', shop: 'south', text: 'soft fruit' },
  { id: 'D', name: 'Straße', shop: 'north' },
];
const pairs = PRODUCTS.map((row) => [keyText(row.id), row] as const);

function stored(products: readonly Product[]): Tables {
  const rows = new Tables(base);
  rows.apply(products.map((row) => ({ table: 'product', key: keyText(row.id), row })));
  return rows;
}

function run(act: Act, rows: Tables) {
  const mutations = { act: mutation<typeof tables>()({ apply: (tx) => void act(tx) }) };
  const app = defineApp({ name: 'shop', version: 1, tables, mutations });
  // reason: any text can be the ID of a replica.
  const update = { id: { replica: 'r' as ReplicaId, seq: 1 }, name: 'act', version: 1, args: undefined, at: 5 };
  return execute(app, rows, { update, user: 'ann', side: 'server', dev: false }).outcome;
}

function tablesWith(data: Parameters<Tables['set']>[1]): Tables {
  const rows = new Tables(base);
  rows.set('product', data);
  return rows;
}

describe('a caseless index', () => {
  const indexes = indexesOf(base, 'product');
  const formerOrders = ordersOf(pairs, [{ name: 'byName', fields: ['name'] }]);

  test.each<[string, () => Tables, Act?]>([
    ['rows in memory', () => stored(PRODUCTS)],
    ['the writes of the same update', () => stored([]), (tx) => PRODUCTS.forEach((row) => tx.product.put(row))],
    ['a page that is still text', () => tablesWith(TableData.asleep(indexes, [new TextPage('', rowLines(pairs))]))],
    ['a page that was sorted before the index ignored case', () =>
      tablesWith(PagedTable.of(indexes, [new TextPage('', rowLines(pairs), undefined, { orders: formerOrders })], []))],
  ])('folds the stored and the searched values alike in %s', (_where, rows, prepare) => {
    const found: Record<string, string> = {};
    const outcome = run((tx) => {
      prepare?.(tx);
      const byName = tx.product.index('byName');
      const scans = {
        get: byName.get('ECLAIR'),
        startsWith: byName.startsWith('STRASS'),
        between: byName.between(['Apple'], ['Z']),
        after: byName.after(['Éclair', 'A']),
        all: byName,
        twoFields: tx.product.index('byShop').get('nOrth'),
        each: tx.product.index('byTag').get('Toy', 'ZEBRA'),
        search: tx.product.index('byWord').search('North', 'soft'),
        twoWords: tx.product.index('byWord').search('North', 'soft ca'),
      };
      for (const [name, scan] of Object.entries(scans)) found[name] = scan.all().map(({ id }) => id).join('');
    }, rows());
    expect(outcome).toEqual({ kind: 'applied' });
    expect(found).toEqual({
      get: 'B', startsWith: 'D', between: 'CBD', after: 'BDA', all: 'CBDA', twoFields: 'BDA', each: 'A',
      search: 'BA', twoWords: 'B',
    });
  });

  test('can be searched with a value that is already folded', () => {
    const unstable: string[] = [];
    for (let code = 0; code < 0x30000; code++) {
      const folded = foldText(String.fromCodePoint(code));
      if (foldText(folded) !== folded) unstable.push(code.toString(16));
    }
    expect(unstable).toEqual([]);
  });

  test('folds a text char by char, so that its beginning finds it', () => {
    const text = fc.string({ unit: fc.oneof(fc.constantFrom(...'aΣςİßÉ\u0301'), fc.string({ unit: 'binary', maxLength: 1 })) });
    fc.assert(fc.property(text, text, (start, rest) => {
      expect(foldText(start + rest)).toBe(foldText(start) + foldText(rest));
    }), { numRuns: runs(500) });
  });
});

describe('a unique index with caseless and unless', () => {
  const rows = () => stored([
    { id: 'tea', name: 'Tea' }, { id: 'old', name: 'TEA', isRemoved: true }, { id: 'jam', name: 'Jam' },
    { id: 'one', name: 'Twin' }, { id: 'two', name: 'twin' },
  ]);

  test.each<[string, string, Act]>([
    ['a new row in another case', 'new', (tx) => tx.product.insert({ id: 'new', name: 'téa' })],
    ['a rename', 'jam', (tx) => tx.product.update('jam', { name: 'tEA' })],
    ['clearing the flag', 'old', (tx) => tx.product.update('old', { isRemoved: false })],
  ])('refuses %s, and names only the written row', (_what, key, act) => {
    const detail = { table: 'product', index: 'byName', fields: ['name'], key };
    expect(run(act, rows())).toEqual({ kind: 'rejected', code: 'not-unique', detail });
  });

  test.each<[string, Act]>([
    ['a change of case', (tx) => tx.product.update('tea', { name: 'TEA' })],
    ['a change of case in an older duplicate', (tx) => tx.product.update('one', { name: 'TWIN' })],
    ['a flagged duplicate', (tx) => tx.product.insert({ id: 'new', name: 'Tea', isRemoved: true })],
    ['the value of a row that has been flagged', (tx) => {
      tx.product.update('old', { isRemoved: false });
      tx.product.update('tea', { isRemoved: true });
    }],
    ['rows without a value', (tx) => ['a', 'b'].forEach((id) => tx.product.insert({ id, name: null }))],
  ])('allows %s', (_what, act) => {
    expect(run(act, rows())).toEqual({ kind: 'applied' });
  });
});
