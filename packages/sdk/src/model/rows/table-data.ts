/**
 * One table in memory. It has its rows by key. For each index it has an ordered map that leads from
 * index keys to rows.
 */
import { invariant, OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import type { KeyText, PageRow, Row } from '../../protocol/index.js';
import { OrderedMap, pairsOf } from './ordered-map.js';
import type { MapCursor, Sleeper } from './ordered-map.js';
import { ALL, covers, Hits, PARTS_MAX, PRIMARY } from './reader.js';
import type { IndexHit, Range, Summand } from './reader.js';
import {
  indexKeyOf, indexKeysOf, indexKeyWithin, plainFirstField, sameIndexKey,
} from './table-shape.js';
import type { IndexShape, ListIndex } from './table-shape.js';
import { MapSummand, rowOfHit } from './summands.js';

interface IndexTree {
  readonly shape: IndexShape;
  /**
   * The sorted parts of the index. At first, there is one part for each range that a query has
   * asked for. After a few ranges, there is a single part for all rows. To sort every index at the
   * start would double the time of the start, and many pages look only at one day, again and again.
   */
  parts: IndexPart[];
  /** An index of words has this in place of `parts`. */
  readonly words: ListIndex | undefined;
}

interface IndexPart {
  readonly range: Range;
  /**
   * The entries of the rows in the range, by index key. They refer to the row objects in `#rows`.
   */
  readonly hits: OrderedMap<IndexHit>;
}

export class TableData {
  readonly #rows: OrderedMap<Row>;
  readonly #indexes: readonly IndexTree[];

  private constructor(rows: OrderedMap<Row>, indexes: readonly IndexTree[]) {
    this.#rows = rows;
    this.#indexes = indexes;
  }

  static empty(indexes: readonly IndexShape[]): TableData {
    return TableData.#of(indexes, new OrderedMap<Row>(), true);
  }

  get size(): number {
    return this.#rows.size;
  }

  row(key: KeyText): Row | undefined {
    return this.#rows.get(key);
  }

  /** `old` is the row that this key has before the call, if any. */
  put(key: KeyText, row: Row, old: Row | undefined): void {
    const indexes = this.#indexes;
    for (let i = 0; i < indexes.length; i++) {
      const index = indexes[i];
      if (index !== undefined) moveHit(index, key, old, row);
    }
    this.#rows.set(key, row);
  }

  /** `old` is the row that this key has before the call, if any. */
  delete(key: KeyText, old: Row | undefined): void {
    if (old === undefined) return;
    for (const index of this.#indexes) {
      index.words?.write(key, undefined, old);
      takeHit(index, key, old);
    }
    this.#rows.delete(key);
  }

  /** Puts the row, or deletes the key if there is no row. */
  set(key: KeyText, row: Row | null | undefined): void {
    if (row) this.put(key, row, this.row(key));
    else this.delete(key, this.row(key));
  }

  /** Makes a table of these rows. They must be in ascending order of their keys. */
  static load(
    indexes: readonly IndexShape[], entries: Iterable<PageRow>,
  ): TableData {
    const keys: KeyText[] = [];
    const rows: Row[] = [];
    for (const [key, row] of entries) {
      invariant(keys.length === 0 || key > (keys.at(-1) ?? ''), explain('rows are loaded in key order'));
      keys.push(key);
      rows.push(row);
    }
    return TableData.#of(indexes, OrderedMap.load(keys, rows));
  }

  /** Makes a table of rows that are loaded only when somebody reads them. */
  static asleep(
    indexes: readonly IndexShape[], pages: readonly Sleeper<Row>[],
  ): TableData {
    return TableData.#of(indexes, OrderedMap.asleep(pages));
  }

  /** The indexes of an empty table are complete from the start. Others are built when needed. */
  static #of(indexes: readonly IndexShape[], rows: OrderedMap<Row>, isEmpty = false): TableData {
    return new TableData(rows, indexes.map((shape) => {
      const words = shape.list?.newIndex?.(shape, isEmpty);
      const parts = isEmpty && !words ? [{ range: ALL, hits: new OrderedMap<IndexHit>() }] : [];
      return { shape, words, parts };
    }));
  }

  /**
   * Returns a copy, without copying any rows: both tables share their maps until one of them is
   * changed.
   */
  clone(): TableData {
    const indexes = this.#indexes.map(({ shape, words, parts }) => ({
      shape, words: words?.clone(),
      parts: parts.map(({ range, hits }) => ({ range, hits: hits.clone() })),
    }));
    return new TableData(this.#rows.clone(), indexes);
  }

  /**
   * Finds rows one by one, as they are asked for. The table must not change while the scan is in
   * use. Errors: `bad-query` for an unknown index.
   */
  scan(index: string, range: Range, reverse: boolean): Hits {
    if (index === PRIMARY) return new RowHits(this.#rows, range, reverse);
    const tree = this.#indexes.find(({ shape }) => shape.name === index);
    if (tree === undefined) throw new OxbowError('bad-query', explain(() => `There is no index '${index}'.`));
    if (tree.words) return tree.words.scan(range, reverse, this.#rows);
    const part = tree.parts.find((one) => covers(one.range, range)) ?? this.#look(tree, range);
    return new PartHits(part.hits, range, reverse);
  }

  #look(tree: IndexTree, range: Range): IndexPart {
    // A multi-entry index is always whole: a part would have to compute all entries, too.
    const isPart = !tree.shape.list && range.to !== undefined && tree.parts.length < PARTS_MAX;
    const part = loadPart(tree.shape, this.#rows, isPart ? range : ALL);
    tree.parts = isPart ? [...tree.parts, part] : [part];
    return part;
  }

  /** All rows in key order. */
  *entries(): Generator<[key: KeyText, row: Row], void, undefined> {
    for (const { key, row } of this.scan(PRIMARY, ALL, false)) yield [key, row];
  }
}

function loadPart(shape: IndexShape, rows: OrderedMap<Row>, range: Range): IndexPart {
  const hits: IndexHit[] = [];
  const field = plainFirstField(shape);
  for (const leaf of rows.leaves) {
    if (shape.list) {
      for (const [key, row] of pairsOf(leaf)) {
        for (const indexKey of indexKeysOf(shape, row, key)) hits.push({ indexKey, key, row });
      }
      continue;
    }
    const found = field === undefined ? undefined : leaf.asleep?.within?.(field, range);
    for (const [key, row] of found ?? pairsOf(leaf)) {
      const indexKey = indexKeyWithin(shape, range, row, key);
      if (indexKey === undefined) continue;
      // V8 joins a concatenated string only when a char is read. Read one now, which halves the
      // time of the sort.
      indexKey.charCodeAt(0);
      hits.push({ indexKey, key, row });
    }
  }
  hits.sort(byIndexKey);
  return { range, hits: OrderedMap.load(hits.map(({ indexKey }) => indexKey), hits) };
}

const byIndexKey = (a: IndexHit, b: IndexHit): number => (a.indexKey < b.indexKey ? -1 : 1);

function moveHit(index: IndexTree, key: KeyText, old: Row | undefined, row: Row): void {
  const { shape, words, parts } = index;
  if (words) return words.write(key, row, old);
  if (old !== undefined && !sameIndexKey(shape, old, row)) takeHit(index, key, old);
  for (const { range, hits } of parts) {
    if (shape.list) {
      for (const indexKey of indexKeysOf(shape, row, key)) {
        hits.set(indexKey, { indexKey, key, row });
      }
      continue;
    }
    const indexKey = indexKeyInPart(shape, range, row, key);
    if (indexKey !== undefined) hits.set(indexKey, { indexKey, key, row });
  }
}

function takeHit({ shape, parts }: IndexTree, key: KeyText, old: Row): void {
  for (const { range, hits } of parts) {
    if (shape.list) {
      for (const indexKey of indexKeysOf(shape, old, key)) hits.delete(indexKey);
      continue;
    }
    const indexKey = indexKeyInPart(shape, range, old, key);
    if (indexKey !== undefined) hits.delete(indexKey);
  }
}

const indexKeyInPart = (
  shape: IndexShape, range: Range, row: Row, key: KeyText,
): KeyText | undefined =>
  range === ALL ? indexKeyOf(shape, row, key) : indexKeyWithin(shape, range, row, key);

/** Rows in the order of the table itself, where the index key of a row is its primary key. */
class RowHits extends Hits {
  readonly #rows: OrderedMap<Row>;
  readonly #cursor: MapCursor<Row>;

  constructor(rows: OrderedMap<Row>, { from, to }: Range, reverse: boolean) {
    super();
    this.#rows = rows;
    this.#cursor = rows.cursor(from, to, reverse);
  }

  take(): IndexHit | undefined {
    const row = this.#cursor.next();
    if (row === undefined) return undefined;
    const { key } = this.#cursor;
    return { indexKey: key, key, row };
  }

  override summands(): readonly Summand[] {
    return [new MapSummand(this.#rows, (row) => row)];
  }
}

export class PartHits extends Hits {
  readonly #hits: OrderedMap<IndexHit>;
  readonly #range: Range;
  readonly #reverse: boolean;
  /** Undefined until the first hit is taken, because a total needs none. */
  #cursor: MapCursor<IndexHit> | undefined;

  constructor(hits: OrderedMap<IndexHit>, range: Range, reverse: boolean) {
    super();
    this.#hits = hits;
    this.#range = range;
    this.#reverse = reverse;
  }

  take(): IndexHit | undefined {
    this.#cursor ??= this.#hits.cursor(this.#range.from, this.#range.to, this.#reverse);
    return this.#cursor.next();
  }

  override summands(): readonly Summand[] {
    return [new MapSummand(this.#hits, rowOfHit)];
  }
}
