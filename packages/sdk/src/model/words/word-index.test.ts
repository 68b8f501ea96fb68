import { expect, test } from 'vitest';
import type { Row, Value } from '../../protocol/index.js';
import { ALL, defineApp, modelLimits, table, Tables, words } from '../index.js';
import type { IndexHit, Range, Tx } from '../index.js';
import { Chance } from '../rows/chance.js';
import type { ListPart } from '../rows/table-shape.js';
import { Transaction } from '../rows/transaction.js';
import { startBounds } from '../values/key.js';
import { plainWordsOf, wordsByRules, wordsOf } from '../values/words.js';
import { BlockHit } from './block-hits.js';
import { BLOCK_CHARS, Slice } from './word-index.js';

interface Note { readonly id: string; readonly site: string | null; readonly rank: number; readonly title: string; readonly tags?: string[] }

/** The obvious `words()`: a sorted map of all index keys, and a filter that splits each row. */
function plainWords<F extends string>(...fields: [F, ...F[]]): ReturnType<typeof words<F>> {
  const entries = (row: Row): string[] =>
    wordsByRules(fields.flatMap((field): Value => row[field]).filter((text) => typeof text === 'string').join('\n'));
  const planSearch: ListPart['planSearch'] = (parts) => {
    const head = parts.slice(0, -1);
    const [longest, ...others] = [...new Set(wordsByRules(String(parts.at(-1))))].sort((a, b) => b.length - a.length);
    const filter = ({ row }: IndexHit): boolean => others.every((start) => entries(row).some((word) => word.startsWith(start)));
    return { head, text: '', bounds: longest === undefined ? undefined : startBounds([...head, longest]), filter };
  };
  return { kind: 'words', fields, split: wordsByRules, entries, entriesMax: modelLimits.wordsPerRowMax, planSearch };
}

const appOf = (part: typeof plainWords) => defineApp({
  name: 'notes', version: 1, mutations: {},
  tables: { note: table<Note>()({ key: 'id', indexes: { all: [part('title', 'tags')], inSite: ['site', part('title'), 'rank'] } }) },
});
const apps = [appOf(plainWords), appOf(words)] as const;

const WORDS = [
  'a', 'ab', 'Abc', 'b', 'BA', 'c', 'Café', 'cafe', 'ß', '東京', 'ホテル', '𠀀', 'x\ud840', 'x𐐀', '\uffff',
  'é'.repeat(70), 'z'.repeat(70), '—', 'ｃａ', '9',
];

function drawing(seed: number) {
  const chance = new Chance({ replica: 'r', seq: seed } as never, 0);
  const below = (count: number): number => Math.floor(chance.random() * count);
  const pick = <T>(...list: T[]): T => list[below(list.length)] as T;
  const text = (most: number): string =>
    Array.from({ length: below(most) }, () => pick(...WORDS)).join(pick(' ', ' ', ', ', '', ' '.repeat(30)));
  return { below, pick, text };
}

test('the shortcut for ASCII gives the same words as the rules', () => {
  const { text } = drawing(1);
  const texts = Array.from({ length: 3_000 }, () => text(9));
  for (let code = 0; code < 0x1f000; code += code < 0x3400 ? 1 : 23) {
    const char = String.fromCodePoint(code);
    texts.push(`Ab${char}c ${char}${' and So on'.repeat(3)} ${code % 2 === 0 ? 'の' : 'é'}`);
  }
  expect(texts.filter((one) => wordsOf(one).join(' ') !== wordsByRules(one).join(' '))).toEqual([]);
});

test('the table for Latin, Greek and Cyrillic gives the same words as the regular expressions', () => {
  const texts = Array.from({ length: 0x55a }, (_, code) => String.fromCharCode(code))
    .map((char) => `${char}Я${char}b ${char} Σ${char.repeat(70)}`);
  for (const text of [...texts, 'Слово, Éa '.repeat(1_000)]) expect(wordsByRules(text)).toEqual(plainWordsOf(text));
});

test.each([1, 2, 3, 4])('the index gives the hits, order, steps and read sets of a sorted map of all indexKeys (seed %i)', (seed) => {
  const { below, pick, text } = drawing(seed);
  // An index of the tags fills a block with a few dozen rows, because they are padded.
  const padding = ' '.repeat(BLOCK_CHARS / 12);
  const draw = (id: string): Row => ({
    id, site: pick('s', 't', '', null), rank: below(3), title: text(6),
    tags: pick<Value>(undefined, 7, [text(3), 5, text(2)], [text(2) + padding]),
  });
  const someKey = (): string => `k${100 + below(150)}`;
  const first = Array.from({ length: 120 }, (_, at) => [`k${100 + at}`, draw(`k${100 + at}`)] as const);
  let present = apps.map((app) => ({ app, tables: new Tables(app) }));
  for (const { tables } of present) {
    if (seed % 2 === 0) tables.load('note', first);
    else tables.apply(first.map(([key, row]) => ({ table: 'note', key, row })));
  }
  let cloned = present;
  let rowsFound = 0;

  for (let round = 0; round < 70; round++) {
    for (let writes = below(round % 20 === 10 ? 90 : 6); writes > 0; writes--) {
      const key = someKey();
      const old = present[0]?.tables.row('note', key);
      const row = pick(null, draw(key), draw(key), old ? { ...old, round } : null);
      for (const { tables } of present) tables.apply([{ table: 'note', key, row }]);
    }
    if (below(8) === 0) {
      cloned = present.map(({ app, tables }) => ({ app, tables: tables.clone() }));
      if (below(2) === 0) [present, cloned] = [cloned, present];
    }
    // In the first rounds, rows change while the index is only partly built.
    if (round < 2) {
      present[1]?.tables.scan('note', 'all', new Slice(), false);
      present[1]?.tables.scan('note', 'inSite', Object.assign(new Slice(), { charsLeft: 1, splitsBlocks: true }), false);
      continue;
    }

    const [index, typed, site] = [pick('all', 'inSite'), text(4), pick('s', '', null)];
    const [isReversed, limit, isUpdate] = [below(2) === 0, pick(1, 5, Infinity), below(2) === 0];
    const own = below(3) === 0 ? draw(someKey()) : undefined;
    for (const pair of [present, cloned]) {
      const indexKeys = Array.from(pair[0]?.tables.scan('note', index, ALL, false) ?? [], ({ indexKey }) => indexKey);
      const range: Range = { from: pick('', ...indexKeys), to: pick(undefined, pick(...indexKeys), `${pick(...indexKeys)}\0`) };
      const [expected, actual] = pair.map(({ app, tables }) => {
        const call = { update: { id: { replica: 'r' as never, seq: 1 }, at: 0 }, user: null };
        const transaction = new Transaction(tables, isUpdate ? call : undefined);
        transaction.enter('writing');
        const { note } = new app.Tx(transaction) as unknown as Tx<typeof app>;
        if (own !== undefined) note.put(own as never);
        const scan = index === 'all' ? note.index('all').search(typed) : note.index('inSite').search(site, typed);
        const line = ({ indexKey, key, row }: IndexHit): string => `${indexKey} ${key} ${String(row['round'])}`;
        return {
          rows: (isReversed ? scan.reverse() : scan).limit(limit).all().map((row) => [row.id, Object(row).round]),
          steps: transaction.steps,
          reads: transaction.reads(),
          hits: Array.from(tables.scan('note', index, range, isReversed), line).join('\n'),
        };
      });
      expect(actual).toEqual(expected);
      rowsFound += actual?.rows.length ?? 0;
    }
  }
  expect(rowsFound).toBeGreaterThan(200);
});

test('a committed row with too many words is found as in a sorted map of all index keys', () => {
  const title = `${Array.from({ length: modelLimits.wordsPerRowMax }, (_, at) => `word${at}`).join(' ')} last`;
  const [expected, actual] = apps.map((app) => {
    const tables = new Tables(app);
    tables.load('note', [['a', { id: 'a', title }], ['b', { id: 'b', title: 'word7 last' }]]);
    const { note } = new app.Tx(new Transaction(tables, undefined)) as unknown as Tx<typeof app>;
    return ['word19999', 'last', 'word7 last'].map((typed) => note.index('all').search(typed).all().map(({ id }) => id));
  });
  expect(actual).toEqual(expected);
  expect(actual).toEqual([['a'], ['b'], ['a', 'b']]);
});

test('the number of blocks stays small, however the rows arrive and leave', () => {
  const tables = new Tables(apps[1]);
  const write = (id: number, title: string | undefined): void =>
    tables.apply([{ table: 'note', key: `k${id}`, row: title === undefined ? null : { id: `k${id}`, title } }]);
  const blocks = (): number =>
    new Set(Array.from(tables.scan('note', 'all', ALL, false), (hit) => hit instanceof BlockHit && hit.block)).size;
  for (let id = 0; id < 500; id++) {
    write(id, 'short');
    tables.scan('note', 'all', ALL, false);
  }
  expect(blocks()).toBeLessThan(10);

  const long = 'long'.padEnd(BLOCK_CHARS / 10);
  for (let id = 0; id < 500; id++) write(id, long);
  expect(blocks()).toBeGreaterThan(40);
  for (let id = 0; id < 500; id++) if (id % 10 !== 0) write(id, undefined);
  expect(blocks()).toBeLessThan(13);
});

test('a scan that is stopped while it builds leaves the index intact', () => {
  let readsLeft = Infinity;
  const rowOf = (id: string): Row => ({
    id, tags: [' '.repeat(BLOCK_CHARS / 3)],
    get title() {
      if (--readsLeft < 0) throw new Error('stopped');
      return `word ${id}`;
    },
  });
  const keys = [...'abcdefgh'];
  for (let reads = 0; reads < 12; reads++) {
    const tables = new Tables(apps[1]);
    const scan = (): string[] => Array.from(tables.scan('note', 'all', { from: 'word', to: undefined }, false), ({ key }) => key);
    tables.load('note', keys.map((key) => [key, rowOf(key)]));
    for (const changed of [[], ['b', 'g']]) {
      tables.apply(changed.map((key) => ({ table: 'note', key, row: rowOf(key) })));
      readsLeft = changed.length === 0 ? reads : reads % 2;
      expect(scan).toThrow('stopped');
      readsLeft = Infinity;
      expect(scan()).toEqual(keys);
    }
  }
});

test('words with equal hashes, and equal words under other fields, stay apart', () => {
  const tables = new Tables(apps[1]);
  tables.load('note', [['a', { id: 'a', site: 's', title: 'an C0 An' }], ['b', { id: 'b', site: 't', title: 'c0' }]]);
  expect(Array.from(tables.scan('note', 'inSite', ALL, false), ({ indexKey }) => indexKey.split('\0', 2).join(' ')))
    .toEqual(['s an', 's c0', 't c0']);
});
