/**
 * The newest commits of a space, in memory. Most clients that connect lack only a few commits, and
 * get them from here. If a client lacks more, it gets all rows of the space.
 *
 * Those rows cost more in a large space, so it keeps more commits. The additional ones serve
 * clients that catch up, and can date an update that uses another space. Searches for duplicates
 * and outcomes skip them, because nodes of older versions do not keep them.
 */
import { decodeEntry, encodeEntry, storedEntry } from '@oxbow/sdk/protocol';
import type { CommitEntry, UpdateId } from '@oxbow/sdk/protocol';

export interface RecentLogBounds {
  readonly keptEntriesMax: number;
  readonly keptCharsMax: number;
}

export const ROWS_PER_KEPT_FACTOR = 32_768;
const KEPT_FACTOR_MAX = 8;

/** What both bounds are multiplied by in a space with so many rows, in memory and on disk. */
export const keptFactorOf = (rows: number): number =>
  Math.min(KEPT_FACTOR_MAX, Math.floor(rows / ROWS_PER_KEPT_FACTOR) || 1);

/**
 * How many of the newest commits are kept as objects, because they are about to be sent. Older ones
 * are kept as text, which takes a few hundred bytes. As an object with rows and arguments, a commit
 * takes about two kilobytes, and makes garbage collection slower.
 */
const WARM = 8;
/**
 * Deleted commits leave free elements at the start of the array. When there are this many, they are
 * removed together.
 */
const COMPACT_AT = 1_024;

interface ScaledBounds extends RecentLogBounds {
  /** Returns the space's present `keptFactorOf`. Default: 1. */
  readonly factor?: () => number;
}

export class RecentLog {
  readonly #bounds: ScaledBounds;
  readonly #entries: (CommitEntry | string)[];
  readonly #chars: number[];
  #start = 0;
  #charsSum = 0;
  /**
   * The number of the first commit that is kept. If none is kept, the number of the next commit.
   */
  #first: number;
  /**
   * The commits up to this one came from the store. They have their text already, and decoding it
   * again could fail.
   */
  readonly #storedCsn: number;

  /**
   * `stored` are the commits up to the number `csn`, without gaps. They are turned into text only
   * when that is needed. Until then, each counts as an equal part of `storedChars`, the length of
   * all of them.
   */
  constructor(
    bounds: ScaledBounds, stored: readonly CommitEntry[], csn: number, storedChars = 0,
  ) {
    this.#bounds = bounds;
    this.#storedCsn = csn;
    const factor = bounds.factor?.() ?? 1;
    const kept = stored.slice(-factor * bounds.keptEntriesMax);
    const each = Math.ceil(storedChars / Math.max(1, stored.length));
    // So many objects would take too much memory, and an average would say too little about them.
    this.#entries = factor > 1 ? kept.map(asTextIfDecoded) : kept;
    this.#chars = kept.map((entry) => (factor > 1 ? encodeEntry(entry).length : each));
    this.#charsSum = this.#chars.reduce((sum, chars) => sum + chars, 0);
    this.#first = csn + 1 - this.#entries.length;
  }

  get firstCsn(): number {
    return this.#first;
  }

  /** The first commit that decisions about updates may look at. */
  get firstDecidingCsn(): number {
    return this.#first + this.#decidingStart - this.#start;
  }

  /** The commits from `firstDecidingCsn` on. */
  deciding(): CommitEntry[] {
    return this.#entries.slice(this.#decidingStart)
      .map((kept) => (typeof kept === 'string' ? storedEntry(kept) : kept));
  }

  get #decidingStart(): number {
    return Math.max(this.#start, this.#entries.length - this.#bounds.keptEntriesMax);
  }

  get chars(): number {
    return this.#charsSum;
  }

  /** Deletes the older half of the commits to free memory, but never the newest commit. */
  halve(): void {
    const goal = this.#charsSum / 2;
    while (this.#charsSum > goal && this.#count > 1) this.#dropFirst();
    this.#compact();
  }

  push(entry: CommitEntry, chars: number): void {
    this.#entries.push(entry);
    this.#chars.push(chars);
    this.#charsSum += chars;
    this.#cool(this.#entries.length - 1 - WARM);
    while (this.#isOver()) this.#dropFirst();
    this.#compact();
  }

  #compact(): void {
    if (this.#start < COMPACT_AT || this.#start * 2 < this.#entries.length) return;
    this.#entries.splice(0, this.#start);
    this.#chars.splice(0, this.#start);
    this.#start = 0;
  }

  after(csn: number, maxEntries: number): readonly CommitEntry[] | 'trimmed' {
    if (csn + 1 < this.#first) return 'trimmed';
    const from = this.#start + csn + 1 - this.#first;
    return this.#entries.slice(from, from + maxEntries)
      .map((kept) => (typeof kept === 'string' ? decodeEntry(kept) : kept));
  }

  /** The commit of this update, if it is among the deciding ones. */
  find({ replica, seq }: UpdateId): CommitEntry | undefined {
    // Searching the texts takes far less time than decoding all of them.
    const idText = JSON.stringify({ replica, seq });
    for (let at = this.#entries.length - 1; at >= this.#decidingStart; at--) {
      const kept = this.#entries[at] ?? '';
      if (typeof kept === 'string' && !kept.includes(idText)) continue;
      const entry = typeof kept === 'string' ? decodeEntry(kept) : kept;
      if (entry.id.replica === replica && entry.id.seq === seq) return entry;
    }
    return undefined;
  }

  #cool(at: number): void {
    const kept = this.#entries[at];
    if (typeof kept === 'object' && kept.csn > this.#storedCsn) this.#entries[at] = encodeEntry(kept);
  }

  get #count(): number {
    return this.#entries.length - this.#start;
  }

  #isOver(): boolean {
    const count = this.#count;
    const { keptEntriesMax, keptCharsMax } = this.#bounds;
    const factor = this.#bounds.factor?.() ?? 1;
    return count > 1 && (count > factor * keptEntriesMax || this.#charsSum > factor * keptCharsMax);
  }

  #dropFirst(): void {
    this.#charsSum -= this.#chars[this.#start] ?? 0;
    // Free the memory of this commit at once. Its element in the array may stay for a long time,
    // and up to a thousand large commits could wait there.
    this.#entries[this.#start] = '';
    this.#start += 1;
    this.#first += 1;
  }
}

/** A long stored commit decodes its rows only when they are read, which may fail. */
const asTextIfDecoded = (entry: CommitEntry): CommitEntry | string =>
  (Object.getOwnPropertyDescriptor(entry, 'effects')?.get ? entry : encodeEntry(entry));
