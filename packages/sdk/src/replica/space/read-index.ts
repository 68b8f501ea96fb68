/**
 * Finds the live queries that a change of rows affects. Comparing each change with each query takes
 * quadratic time when a grid has a query for each row and the user edits all rows. So ranges are
 * filed under the text with which both their ends begin: every index key in a range begins with it,
 * too, and a change looks only under the beginnings of its own index keys.
 *
 * Filing would be wasted on a query that the next keystroke affects anyway. So a query is first
 * compared directly, and is filed once that has cost about as much as filing it.
 */
import { isInRange, PRIMARY } from '../../model/index.js';
import type { RangeRead, ReadSet, Shapes } from '../../model/index.js';
import type { KeyText } from '../../protocol/index.js';
import type { RowChange } from '../log/overlay.js';
import { isWithin, indexKeysIn } from '../log/index-keys.js';
import type { Touches } from '../log/touch.js';

/** A query is compared this often before it is filed, and once more for each of its keys. */
const COMPARISONS = 8;

interface Filed<Query> {
  readonly query: Query;
  readonly range: RangeRead;
  readonly prefix: KeyText;
}

/** The filed ranges of one index of a table. */
interface Shelf<Query> {
  readonly byPrefix: Map<KeyText, Set<Filed<Query>>>;
  /** The lengths that its prefixes have, or have had. */
  readonly lengths: Set<number>;
}

export class ReadIndex<Query extends { readonly reads: ReadSet }> {
  readonly #affected: (query: Query) => void;
  /** The queries that are not filed, each with the comparisons that are left until then. */
  readonly #loose = new Map<Query, { left: number }>();
  readonly #filed = new Map<Query, readonly Filed<Query>[]>();
  /** By table and index. */
  readonly #shelves = new Map<string, Map<string, Shelf<Query>>>();

  /** A query leaves the index before `affected` is called for it. */
  constructor(affected: (query: Query) => void) {
    this.#affected = affected;
  }

  /** The query must not be in the index, and must keep its `reads` until it has left. */
  add(query: Query): void {
    let left = COMPARISONS;
    for (const keys of query.reads.keys.values()) left += keys.size;
    this.#loose.set(query, { left });
  }

  delete(query: Query): void {
    if (this.#loose.delete(query)) return;
    for (const filed of this.#filed.get(query) ?? []) {
      const { range: { table, index }, prefix } = filed;
      const shelves = this.#shelves.get(table);
      const byPrefix = shelves?.get(index)?.byPrefix;
      const same = byPrefix?.get(prefix);
      same?.delete(filed);
      if (same?.size === 0) byPrefix?.delete(prefix);
      if (byPrefix?.size === 0) shelves?.delete(index);
    }
    this.#filed.delete(query);
  }

  onWrite(shapes: Shapes, change: RowChange): void {
    this.#lookUp(shapes, change);
    this.#compare((reads) => meetsRow(shapes, reads, change));
  }

  /** `rank` says which rows the queries see (touch.ts). */
  onRebase(shapes: Shapes, touches: Touches, rank: number): void {
    if (touches.isEmpty) return;
    for (const touch of this.#filed.size > 0 ? touches.all() : []) {
      const before = touches.before(touch, rank);
      const now = touches.now(touch, rank);
      if (before !== now) this.#lookUp(shapes, { table: touch.table, key: touch.key, before, now });
    }
    this.#compare((reads) => touches.meets(reads, rank));
  }

  #lookUp(shapes: Shapes, { table, key, before, now }: RowChange): void {
    for (const [index, { byPrefix, lengths }] of this.#shelves.get(table) ?? []) {
      const indexKeys = [before, now].flatMap((row) =>
        (row ? indexKeysIn(shapes, { table, index }, row, key) : []));
      for (const indexKey of new Set(indexKeys)) {
        for (const length of lengths) {
          for (const { query, range } of byPrefix.get(indexKey.slice(0, length)) ?? []) {
            if (isInRange(range, indexKey)) this.#hit(query);
          }
        }
      }
    }
  }

  #compare(meets: (reads: ReadSet) => boolean): void {
    this.#loose.forEach((comparisons, query) => {
      if (meets(query.reads)) this.#hit(query);
      else if (--comparisons.left === 0) this.#file(query);
    });
  }

  #hit(query: Query): void {
    this.delete(query);
    this.#affected(query);
  }

  #file(query: Query): void {
    const ranges = [...query.reads.ranges];
    for (const [table, keys] of query.reads.keys) {
      for (const key of keys) ranges.push({ table, index: PRIMARY, from: key, to: `${key}\0` });
    }
    this.#loose.delete(query);
    this.#filed.set(query, ranges.map((range) => {
      const filed = { query, range, prefix: prefixOf(range) };
      const shelves = entryOf(this.#shelves, range.table, () => new Map<string, Shelf<Query>>());
      const shelf = entryOf(shelves, range.index, newShelf<Query>);
      entryOf(shelf.byPrefix, filed.prefix, () => new Set()).add(filed);
      shelf.lengths.add(filed.prefix.length);
      return filed;
    }));
  }
}

const newShelf = <Query>(): Shelf<Query> => ({ byPrefix: new Map(), lengths: new Set() });

function entryOf<V>(map: Map<string, V>, key: string, make: () => NoInfer<V>): V {
  const value = map.get(key) ?? make();
  map.set(key, value);
  return value;
}

function prefixOf({ from, to = '' }: RangeRead): KeyText {
  let length = 0;
  while (length < from.length && from[length] === to[length]) length++;
  return from.slice(0, length);
}

function meetsRow(
  shapes: Shapes, reads: ReadSet, { table, key, before, now }: RowChange,
): boolean {
  if (reads.keys.get(table)?.has(key) === true) return true;
  for (const range of reads.ranges) {
    if (range.table !== table) continue;
    if (isWithin(shapes, range, now, key) || isWithin(shapes, range, before, key)) return true;
  }
  return false;
}
