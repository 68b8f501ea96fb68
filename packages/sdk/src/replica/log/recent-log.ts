/**
 * Keeps the newest commits of a space in memory. A commit entry says what the server has decided
 * about one update (a call of a mutation), and which rows that has changed. The entries are passed
 * on to others, and tell which commits caused a conflict. `csn` is the number of a commit.
 *
 * Large commits leave the log early, because they would fill the disk. But a restored server may
 * lose an own commit, and then this is the only record of what the user had asked. So own commits
 * stay behind, without their rows, until many newer own ones have come (own-commits.ts).
 */
import type { Written } from '../../model/index.js';
import type { CommitEntry, Row, UpdateId } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { invariant } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';

export interface RecentEntry {
  /** The commit, together with the update itself. */
  entry: CommitEntry;
  /**
   * Each changed row as it was before the commit. Undefined if the entry is from an earlier run of
   * the program.
   */
  readonly before?: readonly (Row | undefined)[] | undefined;
}

/** Stored commits that may be decoded only when they are first needed. */
interface Commits {
  readonly all: readonly CommitEntry[];
}

export interface StoredLog {
  readonly older?: Commits;
  /** The recent commits before `entries`. */
  readonly folded?: Commits | undefined;
  readonly entries?: readonly CommitEntry[];
}

export class RecentLog {
  #decoded: RecentEntry[];
  #folded: Commits | undefined;
  #older: Commits;
  /** See `SpaceHead.unreturning`. */
  unreturning: readonly [after: number, through: number] | undefined;
  /** See `SpaceHead.baseUs`. */
  baseUs: number | undefined;
  /** The commits that are about to be added together with those of other spaces, by their csn. */
  readonly arriving = new Map<number, CommitEntry>();

  constructor({ older = { all: [] }, folded, entries = [] }: StoredLog = {}) {
    this.#older = older;
    this.#folded = folded;
    this.#decoded = entries.map((entry) => ({ entry }));
  }

  /** In the order of the commits, without gaps. The last one is the newest commit of the space. */
  get #kept(): RecentEntry[] {
    if (this.#folded === undefined) return this.#decoded;
    this.#decoded = [...this.#folded.all.map((entry) => ({ entry })), ...this.#decoded];
    this.#folded = undefined;
    return this.#decoded;
  }

  /** The own commits before the recent ones, in order and without effects. */
  get older(): readonly CommitEntry[] {
    // If a folded commit turns out to be unreadable, the older ones are dropped.
    void this.#kept;
    return this.#older.all;
  }

  set older(all: readonly CommitEntry[]) {
    this.#older = { all };
  }

  /**
   * The entries that follow the commit `csn`, or `trimmed` if one of them is no longer kept.
   * `head`: the number of the newest commit.
   */
  after(csn: number, entriesMax: number, head: number): readonly CommitEntry[] | 'trimmed' {
    if (csn >= head) return [];
    const from = this.#indexOf(csn + 1);
    if (from < 0) return 'trimmed';
    return this.#kept.slice(from, from + entriesMax).map(({ entry }) => entry);
  }

  /** The commit with this number, if it is still kept with its rows. */
  at(csn: number): CommitEntry | undefined {
    return this.#kept[this.#indexOf(csn)]?.entry;
  }

  /** The entries after `csn` that are still kept. */
  since(csn: number): readonly RecentEntry[] {
    return this.#kept.slice(Math.max(0, this.#indexOf(csn + 1)));
  }

  /** What the commits after `csn` have written. */
  writtenAfter(csn: number): readonly Written[] {
    const later = this.#kept.slice(this.#kept.findLastIndex(({ entry }) => entry.csn <= csn) + 1);
    return later.map(({ entry: { effects }, before }) => ({ effects, before }));
  }

  /** Also looks among the older own commits. */
  find({ replica, seq }: UpdateId): RecentEntry | undefined {
    const isIt = ({ entry: { id } }: RecentEntry): boolean =>
      id.seq === seq && id.replica === replica;
    return this.#kept.findLast(isIt) ?? this.older.map((entry) => ({ entry })).findLast(isIt);
  }

  /** Every commit whose outcome is known here. The older ones have gaps, and lack their effects. */
  entries(): CommitEntry[] {
    return [...this.older, ...this.#kept.map(({ entry }) => entry)];
  }

  add(kept: RecentEntry): void {
    const last = this.#kept.at(-1);
    invariant(last === undefined || last.entry.csn + 1 === kept.entry.csn, explain('the kept log is dense'));
    this.#kept.push(kept);
  }

  /** If there are too many entries, returns the csn up to which they must go. Otherwise 0. */
  get surplusCsn(): number {
    const isFull = this.#kept.length > limits.entriesKeptMax;
    return isFull ? this.#kept.at(-1 - limits.entriesKeptMax * 0.75)?.entry.csn ?? 0 : 0;
  }

  /** Drops the entries up to `csn`, and returns them. */
  trim(csn: number): readonly RecentEntry[] {
    return this.#kept.splice(0, this.#indexOf(csn + 1));
  }

  /** Without `csn`, drops all entries. */
  dropBefore(csn = Infinity): void {
    this.#decoded = this.#kept.filter(({ entry }) => entry.csn >= csn);
    this.older = [];
  }

  /** Negative if the entry is no longer kept. */
  #indexOf(csn: number): number {
    const first = this.#kept[0];
    return first === undefined ? -1 : csn - first.entry.csn;
  }
}

/** True for the commit by which the server tells that an operator has erased all earlier ones. */
export const isErasure = ({ id, body }: CommitEntry): boolean =>
  id.replica === 'lifter' && body?.name === '.erase';

/**
 * True if the entry is the commit of this update. A different update may have the same id, if a
 * store was copied or set back. `author`: the user who made the update, as far as known. If another
 * user has sent an update from a file in their own name, that is a different update. If one of the
 * two users is unknown, they may be the same person, before and after signing in.
 */
export function isEntryOf(
  entry: CommitEntry,
  update: { readonly lamport: number; readonly at: number; readonly name: string },
  author: string | null,
): boolean {
  const { lamport, user, body, madeAt = body?.at } = entry;
  return lamport === update.lamport
    && (author === null || user === null || user === author)
    && (madeAt === undefined || madeAt === update.at)
    && (body === undefined || body.name === update.name);
}

