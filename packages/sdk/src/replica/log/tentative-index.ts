/**
 * An index over those rows of one table that *tentative* updates have written. Updates are
 * tentative until the server commits them. They form a log, in which each update sees only what
 * earlier ones have written. So a row can have several versions at the same time.
 *
 * Nearly all readers want the newest versions, and a row may have thousands of older ones. So those
 * readers use an index that lists only the newest versions. Updates in the middle of the log use
 * another index with all versions.
 *
 * Writes must be cheap, and most written rows are never searched. So a write is only noted, and the
 * next scan adds it to the index. The index covers only ranges that were scanned.
 *
 * A rebase runs the updates from first to last. If each of them reads the end of a list, it would
 * have to skip the rows of all later ones, which takes quadratic time. So the index with all
 * versions lists a version only when the rebase has passed its update.
 */
import {
  ALL, covers, Hits, isOutside, PARTS_MAX, indexKeysOf, startOf, TableData,
} from '../../model/index.js';
import type { IndexHit, IndexShape, Range } from '../../model/index.js';
import type { KeyText, Row } from '../../protocol/index.js';
import type { LogEntry } from './log.js';
import type { RowTable } from './row-table.js';
import { SortedIndexKeys } from './sorted-index-keys.js';
import type { IndexKeyCursor } from './sorted-index-keys.js';
import type { TentativeRow } from './version.js';

/**
 * A change of one row. `row` is the version that was just written, or an older version that is the
 * newest again because a later one was removed.
 */
export interface Change {
  readonly of: TentativeRow;
  readonly row: Row | null;
  /** The update that wrote `row`. Undefined if the row has no version left. */
  readonly entry: LogEntry | undefined;
}

/** One version of a row, with its index key. */
interface Spot extends IndexHit {
  readonly of: TentativeRow;
  readonly entry: LogEntry;
}

/**
 * After more changes than this, the index is created anew, because many of its index keys may be
 * outdated. The limit is higher if there are many rows and versions.
 */
const CHANGES_MIN = 64;
/** Listing the versions anew is worth its cost after this many needless skips for each of them. */
const SKIPS_PER_VERSION = 8;

export class TentativeIndex {
  /** Undefined for the primary index, where the index key of a row is its key. */
  readonly #shape: IndexShape | undefined;
  readonly #rows: RowTable;
  /** True if this index lists only the newest version of each row. */
  readonly #isTop: boolean;
  /**
   * The versions in this index: all that are within the ranges in `#parts`, and perhaps some that
   * are outside, or that no longer exist.
   */
  #spots = new SortedIndexKeys<Spot>();
  /** The ranges that were scanned. */
  #parts: readonly Range[] = [];
  /** Changes that are not in `#spots` yet. */
  #changes: Change[] = [];
  #changesCount = 0;
  /** How many versions were not the newest of their row when `#spots` was created. */
  #olderCount = 0;
  /** Versions that no scan could see yet, with the end of the log first. */
  #later: Pick<Spot, 'of' | 'entry'>[] = [];
  /** How many spots the scans have skipped that a new list would not have. */
  #needlessSkips = 0;
  /** An index of words keeps the newest versions here instead of in `#spots`, which is larger. */
  #newest: TableData | undefined;

  constructor(shape: IndexShape | undefined, rows: RowTable, isTop: boolean) {
    this.#shape = shape;
    this.#rows = rows;
    this.#isTop = isTop;
  }

  /**
   * Notes a changed row, so that the next scan finds it at its new index key. Returns false if so
   * many rows have changed that the caller should drop this index. The next scan then creates it
   * again.
   */
  note(change: Change): boolean {
    this.#changes.push(change);
    this.#changesCount += 1;
    return this.#changesCount <= CHANGES_MIN + 2 * this.#rows.size + this.#olderCount;
  }

  /**
   * Finds the rows in the range, as an update at position `rank` of the log sees them. No tentative
   * row may change during the scan.
   */
  scan(range: Range, reverse: boolean, rank: number): Hits {
    const shape = this.#shape;
    if (this.#isTop && shape?.list?.newIndex) {
      const changed = this.#newest ? this.#changes.map(({ of }) => of) : this.#rows.values();
      const newest = (this.#newest ??= TableData.load([shape], []));
      for (const { key, row } of changed) newest.set(key, row);
      // This index has no outdated index keys, so the changes so far are no reason to drop it.
      this.#changes = [];
      this.#changesCount = 0;
      return newest.scan(shape.name, range, reverse);
    }
    for (const change of this.#changes) this.#list(change);
    this.#changes = [];
    if (!this.#parts.some((part) => covers(part, range))) this.#add(range);
    const versions = this.#rows.size + this.#olderCount;
    if (this.#needlessSkips > SKIPS_PER_VERSION * versions) this.#listAnew();
    this.#listBelow(rank);
    return new VisibleHits(this, this.#spots.scan(range, reverse), rank);
  }

  /** A scan at position `rank` of the log had no use for this spot. */
  skipped({ of, entry, row }: Spot, rank: number): void {
    if (this.#isTop) return;
    if (entry.rank >= rank || of.writtenBy(entry) !== row) this.#needlessSkips += 1;
  }

  indexKeysOf(row: Row, key: KeyText): KeyText[] {
    return this.#shape === undefined ? [key] : indexKeysOf(this.#shape, row, key);
  }

  #add(range: Range): void {
    // A multi-entry index is always whole, because `#list` takes all index keys of a row anyway.
    const isPart = !this.#shape?.list && this.#parts.length < PARTS_MAX;
    this.#parts = isPart ? [...this.#parts, range] : [ALL];
    this.#listAnew();
  }

  #listAnew(): void {
    // Create a new list, because an outer query may still be reading the old one.
    this.#spots = new SortedIndexKeys();
    this.#needlessSkips = 0;
    const rows = this.#rows.values();
    if (this.#isTop) return rows.forEach((of) => this.#list({ of, row: of.row, entry: of.entry }));
    this.#later = rows.flatMap((of) => of.versions.map(({ entry }) => ({ of, entry })))
      .sort((a, b) => b.entry.rank - a.entry.rank);
    this.#olderCount = this.#later.length - rows.length;
  }

  #listBelow(rank: number): void {
    for (let next = this.#later.at(-1); next !== undefined; next = this.#later.at(-1)) {
      const { of, entry } = next;
      const row = of.writtenBy(entry) ?? null;
      // An update that has left the log has no rows, and its rank means nothing any more.
      if (row !== null && entry.rank >= rank) return;
      this.#later.pop();
      this.#list({ of, row, entry });
    }
  }

  #list({ of, row, entry }: Change): void {
    if (row === null || entry === undefined || (this.#isTop && row !== of.row)) return;
    const { key } = of;
    if (this.#shape?.list === undefined) {
      const start = this.#shape === undefined ? key : startOf(this.#shape, row);
      if (this.#parts.every((part) => isOutside(part, start))) return;
    }
    for (const indexKey of this.indexKeysOf(row, key)) {
      this.#spots.add({ indexKey, key, row, of, entry });
    }
  }
}

class VisibleHits extends Hits {
  readonly #order: TentativeIndex;
  readonly #cursor: IndexKeyCursor<Spot>;
  readonly #rank: number;

  constructor(order: TentativeIndex, cursor: IndexKeyCursor<Spot>, rank: number) {
    super();
    this.#order = order;
    this.#cursor = cursor;
    this.#rank = rank;
  }

  take(): IndexHit | undefined {
    const cursor = this.#cursor;
    while (cursor.advance()) {
      const spot = cursor.item;
      if (spot === undefined) continue;
      const row = spot.of.below(this.#rank)?.row;
      if (row === spot.row) return spot;
      // This reader sees another version of the row than the one listed here. If that version has
      // another index key, it is also listed there, so skip it here. If it has this index key,
      // return it now, because the list has only one version for each index key. Readers of the
      // newest versions (rank `Infinity`) can always skip it, because the newest version is listed
      // itself.
      const { indexKey, key } = spot;
      if (row && this.#rank !== Infinity && this.#order.indexKeysOf(row, key).includes(indexKey)) {
        return { indexKey, key, row };
      }
      this.#order.skipped(spot, this.#rank);
    }
    return undefined;
  }
}
