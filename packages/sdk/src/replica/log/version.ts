/**
 * The versions of one row. An update that is not committed yet keeps its own version of each row
 * that it has written. These updates form a log, in which each one sees only what earlier ones
 * wrote.
 */
import { sameValue } from '../../model/index.js';
import { invariant } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import type { KeyText, Row } from '../../protocol/index.js';
import type { LogEntry } from './log.js';

export interface Version {
  readonly entry: LogEntry;
  /** Null if the update deleted the row. */
  readonly row: Row | null;
}

interface KnownInserters {
  readonly upTo: LogEntry | undefined;
  readonly inserters: readonly LogEntry[];
}

/**
 * One row with all versions that uncommitted updates have written. Most rows have one version, and
 * most readers want the newest, so the newest is stored in the object itself. The object is changed
 * in place. Code that needs its present state later must copy it.
 */
export class TentativeRow {
  readonly key: KeyText;
  /** The update that wrote the newest version. Undefined if no version is left. */
  entry: LogEntry | undefined;
  row: Row | null;
  /** What edited-rows.ts has found in the versions up to that of `upTo`, until they change. */
  known: KnownInserters | undefined;
  /** All versions but the newest, in the order of the log. */
  #older: Versions | undefined;

  constructor(key: KeyText, entry: LogEntry | undefined, row: Row | null) {
    this.key = key;
    this.entry = entry;
    this.row = row;
  }

  /** All versions, in the order of the log. */
  get versions(): readonly Version[] {
    const { entry, row } = this;
    return entry === undefined ? [] : [...this.#older?.all ?? [], { entry, row }];
  }

  /** The newest version that an update before position `rank` of the log has written. */
  below(rank: number): Version | undefined {
    const { entry } = this;
    if (entry === undefined) return undefined;
    // reason: a row with an entry has all fields of a version.
    if (rank === Infinity || entry.rank < rank) return this as Version;
    return this.#older?.below(rank);
  }

  /**
   * The version that this update has written: null if it deleted the row, undefined if it did not
   * write it.
   */
  writtenBy(entry: LogEntry): Row | null | undefined {
    if (this.entry === entry) return this.row;
    return this.#older?.of(entry)?.row;
  }

  /** Adds the version of that update, or replaces its former one. */
  put(entry: LogEntry, row: Row | null): void {
    const newest = this.entry;
    if (newest === undefined || newest === entry || newest.rank < entry.rank) {
      if (newest !== undefined && newest !== entry) {
        (this.#older ??= new Versions()).writable.push({ entry: newest, row: this.row });
      }
      this.entry = entry;
      this.row = row;
      return;
    }
    const older = (this.#older ??= new Versions()).writable;
    const at = firstAtOrAbove(older, entry.rank);
    const there = older[at]?.entry ?? newest;
    invariant(there === entry || there.rank > entry.rank, explain('a rank belongs to one update'));
    older.splice(at, there === entry ? 1 : 0, { entry, row });
  }

  /** Removes the version of that update. Returns false if there is none. */
  remove(entry: LogEntry): boolean {
    this.known = undefined;
    if (this.entry === entry) {
      const next = this.#older?.writable.pop();
      this.entry = next?.entry;
      this.row = next?.row ?? null;
      return true;
    }
    return this.#older?.remove(entry) ?? false;
  }

  copy(): TentativeRow {
    const copy = new TentativeRow(this.key, this.entry, this.row);
    copy.#older = this.#older?.copy();
    return copy;
  }

  /**
   * True if nothing has happened since the `copy` was made, except that versions below `rank` have
   * gone. This takes constant time, and may return false if the same versions were written again.
   */
  hasOnlyLostBelow(rank: number, copy: TentativeRow): boolean {
    return this.entry === copy.entry && this.row === copy.row
      && this.#older?.hasOnlyLostBelow(rank, copy.#older) === true;
  }
}

/**
 * Versions in the order of the log. A row that was dragged offline has thousands, and every batch
 * of commits copies the list and removes its oldest ones. With a plain array, a reconnect would
 * take quadratic time, so copies share their array until one of them writes to it.
 */
class Versions {
  #array: Version[] = [];
  /** The versions before this index have been removed. */
  #start = 0;
  #isShared = false;

  get all(): Version[] {
    return this.#array.slice(this.#start);
  }

  get writable(): Version[] {
    if (this.#isShared || this.#start > 0) this.#detach();
    return this.#array;
  }

  below(rank: number): Version | undefined {
    const at = firstAtOrAbove(this.#array, rank, this.#start);
    return at > this.#start ? this.#array[at - 1] : undefined;
  }

  of(entry: LogEntry): Version | undefined {
    const first = this.#array[this.#start];
    if (first?.entry === entry) return first;
    const version = this.#array[firstAtOrAbove(this.#array, entry.rank, this.#start)];
    return version?.entry === entry ? version : undefined;
  }

  remove(entry: LogEntry): boolean {
    const version = this.of(entry);
    if (version === undefined) return false;
    if (version === this.#array[this.#start]) this.#start += 1;
    else {
      const { writable } = this;
      writable.splice(firstAtOrAbove(writable, entry.rank), 1);
    }
    // The removed versions must not keep their updates in memory for long.
    if (2 * this.#start > this.#array.length) this.#detach();
    return true;
  }

  copy(): Versions {
    const copy = new Versions();
    copy.#array = this.#array;
    copy.#start = this.#start;
    copy.#isShared = this.#isShared = true;
    return copy;
  }

  hasOnlyLostBelow(rank: number, copy: Versions | undefined): boolean {
    if (copy === undefined || copy.#array !== this.#array) return false;
    return copy.#start === this.#start || (this.#array[this.#start - 1]?.entry.rank ?? rank) < rank;
  }

  #detach(): void {
    this.#array = this.all;
    this.#start = 0;
    this.#isShared = false;
  }
}

/**
 * Returns `row`, or an older object that equals it: the one that the same update wrote before
 * (`written`), or the one that the update saw (`below`). So equal rows are the same object, and can
 * be compared quickly. The order of fields counts, because the server keeps the order that was
 * written, and an app can see it.
 */
export function steadyRow(
  row: Row | null, written: Row | null | undefined, below: Row | undefined,
): Row | null {
  if (row === null) return null;
  if (written && sameValue(written, row, true)) return written;
  return below !== undefined && sameValue(below, row, true) ? below : row;
}

/** Index of the first version at that rank or above. */
function firstAtOrAbove(versions: readonly Version[], rank: number, start = 0): number {
  let low = start;
  let high = versions.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((versions[middle]?.entry.rank ?? Infinity) < rank) low = middle + 1;
    else high = middle;
  }
  return low;
}
