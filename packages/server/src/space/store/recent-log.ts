/**
 * The newest commits of a space, in memory. Most clients that connect lack only a few commits, and
 * get them from here. If a client lacks more, it gets all rows of the space.
 *
 * Those rows cost more in a large space, so it keeps more commits. The additional ones serve
 * clients that catch up, and can date an update that uses another space. Searches for duplicates
 * and outcomes skip them, so that their answers don't depend on the size of the space.
 */
import { encodeEntry, type CommitEntry, type UpdateId } from '@oxbow/sdk/internal';
import { rowBytes, valueBytes } from '../../transactions/row-bytes.js';
import { Cache, type CacheRoom } from './cache-room.js';
import type { KeptCommit } from './state-store.js';
import { decodeKept, ifReadable, isDecoded } from './stored-commits.js';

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
 * How many of the newest commits stay objects after `cool`, for readers that lag a little. Older
 * ones are kept as text, which takes a few hundred bytes. As an object with rows and arguments, a
 * commit takes about two kilobytes, and makes garbage collection slower.
 */
const WARM = 8;
/** The objects of a decoded commit and of its forms for readers, without rows and arguments. */
const DECODED_BYTES = 1_024;
const EFFECT_BYTES = 64;
/**
 * Deleted commits leave free elements at the start of the array. When there are this many, they are
 * removed together.
 */
const COMPACT_AT = 1_024;

interface RecentLogConfig extends RecentLogBounds {
  /** Returns the space's present `keptFactorOf`. Default: 1. */
  readonly factor?: () => number;
  /** Without it, each reader decodes the commits for itself. */
  readonly cache?: CacheRoom | undefined;
  /** Called when a stored commit cannot be decoded. It has been dropped, with all older ones. */
  readonly unreadable?: (csn: number) => void;
}

export class RecentLog {
  readonly #config: RecentLogConfig;
  readonly #entries: KeptCommit[];
  readonly #chars: number[];
  #start = 0;
  #charsSum = 0;
  /**
   * The number of the first commit that is kept. If none is kept, the number of the next commit.
   */
  #first: number;
  /** The commits that lagging readers have asked for, by number. */
  #decoded: Cache<number, CommitEntry> | undefined;

  /** `stored` are the commits up to the number `csn`, without gaps. */
  constructor(config: RecentLogConfig, stored: readonly KeptCommit[], csn: number) {
    this.#config = config;
    const texts = stored.slice(-(config.factor?.() ?? 1) * config.keptEntriesMax)
      .map((kept) => (isDecoded(kept) ? encodeEntry(kept) : kept));
    this.#entries = texts;
    this.#chars = texts.map(({ length }) => length);
    this.#charsSum = this.#chars.reduce((sum, chars) => sum + chars, 0);
    this.#first = csn + 1 - texts.length;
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
    const newestFirst: CommitEntry[] = [];
    for (let at = this.#entries.length - 1; at >= this.#decidingStart; at--) {
      const entry = this.#decodeAt(at, decodeKept);
      if (entry !== undefined) newestFirst.push(entry);
    }
    return newestFirst.reverse();
  }

  get #decidingStart(): number {
    return Math.max(this.#start, this.#entries.length - this.#config.keptEntriesMax);
  }

  get chars(): number {
    return this.#charsSum;
  }

  /**
   * Deletes the older half of the commits to free memory. The newest one stays if it was made here,
   * because its readers may not have it yet.
   */
  halve(): void {
    const goal = this.#charsSum / 2;
    const countMin = isDecoded(this.#entries.at(-1)) ? 1 : 0;
    while (this.#charsSum > goal && this.#count > countMin) this.#dropFirst();
    this.#compact();
  }

  /** Call this when the space is closed, so that the cache does not keep its commits in memory. */
  forgetDecoded(): void {
    this.#decoded?.clear();
  }

  push(entry: CommitEntry, chars: number): void {
    this.#entries.push(entry);
    this.#chars.push(chars);
    this.#charsSum += chars;
    while (this.#isOver()) this.#dropFirst();
    this.#compact();
  }

  #compact(): void {
    if (this.#start < COMPACT_AT || this.#start * 2 < this.#entries.length) return;
    this.#entries.splice(0, this.#start);
    this.#chars.splice(0, this.#start);
    this.#start = 0;
  }

  /** The result ends with the commit that reaches `maxChars`. */
  after(csn: number, maxEntries: number, maxChars = Infinity): readonly CommitEntry[] | 'trimmed' {
    if (csn + 1 < this.#first) return 'trimmed';
    const from = this.#start + csn + 1 - this.#first;
    const to = Math.min(from + maxEntries, this.#entries.length);
    const entries: CommitEntry[] = [];
    for (let at = from, chars = 0; at < to && chars < maxChars; at++) {
      const entry = this.#sharedAt(at);
      if (entry === undefined) return 'trimmed';
      entries.push(entry);
      chars += this.#chars[at] ?? 0;
    }
    return entries;
  }

  /** Readers that get the same object also share its texts and its signature. */
  #sharedAt(at: number): CommitEntry | undefined {
    const kept = this.#entries[at];
    if (typeof kept !== 'string') return kept;
    const known = this.#decoded?.get(this.#first + at - this.#start);
    if (known !== undefined) return known;
    const entry = this.#decodeAt(at, decodeWithRows);
    const { cache } = this.#config;
    if (entry === undefined || cache === undefined) return entry;
    (this.#decoded ??= new Cache(cache)).put(entry.csn, entry, decodedBytes(entry, kept));
    return entry;
  }

  /** Returns undefined if the commit is damaged. The log then begins after it. */
  #decodeAt(at: number, decode: (kept: KeptCommit) => CommitEntry): CommitEntry | undefined {
    const entry = ifReadable(() => decode(this.#entries[at] ?? ''));
    if (entry !== undefined) return entry;
    while (this.#start <= at) this.#dropFirst();
    this.#config.unreadable?.(this.#first - 1);
    return undefined;
  }

  /** The commit of this update, if it is among the deciding ones. */
  find({ replica, seq }: UpdateId): CommitEntry | undefined {
    // Searching the texts takes far less time than decoding all of them.
    const idText = JSON.stringify({ replica, seq });
    for (let at = this.#entries.length - 1; at >= this.#decidingStart; at--) {
      const kept = this.#entries[at] ?? '';
      if (typeof kept === 'string' && !kept.includes(idText)) continue;
      const entry = this.#decodeAt(at, decodeWithRows);
      if (entry?.id.replica === replica && entry.id.seq === seq) return entry;
    }
    return undefined;
  }

  /**
   * Call this once the readers have got the new commits, which they would otherwise decode again.
   */
  cool(): void {
    for (let at = this.#entries.length - 1 - WARM; at >= this.#start; at--) {
      const kept = this.#entries[at];
      if (!isDecoded(kept)) return;
      this.#entries[at] = encodeEntry(kept);
    }
  }

  get #count(): number {
    return this.#entries.length - this.#start;
  }

  #isOver(): boolean {
    const count = this.#count;
    const { keptEntriesMax, keptCharsMax } = this.#config;
    const factor = this.#config.factor?.() ?? 1;
    return count > 1 && (count > factor * keptEntriesMax || this.#charsSum > factor * keptCharsMax);
  }

  #dropFirst(): void {
    this.#charsSum -= this.#chars[this.#start] ?? 0;
    // Free the memory of this commit at once. Its element in the array may stay for a long time,
    // and up to a thousand large commits could wait there.
    this.#entries[this.#start] = '';
    this.#decoded?.delete(this.#first);
    this.#start += 1;
    this.#first += 1;
  }
}

/** The text counts twice, for the shorter forms that the commit's author and its readers get. */
function decodedBytes({ effects, body, outcome }: CommitEntry, text: string): number {
  const rows = effects.reduce((sum, { row }) => sum + EFFECT_BYTES + rowBytes(row), 0);
  return DECODED_BYTES + rows + valueBytes(body?.args) + valueBytes(outcome)
    + 2 * valueBytes(text);
}

/** The rows of a long commit would otherwise be decoded later, where a failure is not expected. */
function decodeWithRows(kept: KeptCommit): CommitEntry {
  const entry = decodeKept(kept);
  void entry.effects;
  return entry;
}
