/**
 * Deletes what batches leave behind: old commits, the keys of deleted rows, and the past that has
 * expired. Doing that in the batch would double its writes. One statement runs at a time.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { Calls } from './calls.js';
import type { DatabaseTime } from './database-time.js';
import type { Batch, Database, Kept, TrimBounds } from './database.js';

export interface TidyingParts {
  readonly database: Pick<Database, 'trim' | 'sweep' | 'trimPast'>;
  readonly calls: Calls;
  readonly time: DatabaseTime;
  /** How many commits a small space keeps. */
  readonly kept: Kept;
  readonly historyMs: number;
  /** True on one node, which trims the past of all spaces. */
  readonly isFirst: () => boolean;
}

/** A space is trimmed when it has this much more than it keeps. */
const SLACK = 1.25;
const ROUND_MS = 30_000;
/** More than a node has open. A space that was forgotten is counted again when it is loaded. */
const COUNTED_MAX = 200_000;
const SWEPT_AT_ONCE = 100;

export class Tidying {
  readonly #parts: TidyingParts;
  readonly #counted = new Map<SpaceId, Kept>();
  /** With how much each space is to keep. */
  readonly #toTrim = new Map<SpaceId, TrimBounds>();
  /** Only for the large spaces, which keep more. */
  readonly #scaled = new Map<SpaceId, Kept>();
  readonly #toSweep = new Set<SpaceId>();
  #isTrimming = false;

  constructor(parts: TidyingParts) {
    this.#parts = parts;
  }

  start(): void {
    const { calls, historyMs } = this.#parts;
    const pauseMs = Math.min(ROUND_MS, Math.max(1_000, historyMs || ROUND_MS));
    calls.after(pauseMs, () =>
      this.#sweep(this.#toSweep.size, () => this.#trimPast(() => this.start())));
  }

  scale(space: SpaceId, factor: number): void {
    const { entries, chars } = this.#parts.kept;
    if (factor === 1) this.#scaled.delete(space);
    else this.#scaled.set(space, { entries: factor * entries, chars: factor * chars });
  }

  loaded(space: SpaceId, kept: Kept): void {
    this.#counted.delete(space);
    this.#add(space, kept.entries, kept.chars);
    this.#maybeTrim();
  }

  /** The node that deletes a row sweeps it. Commits are counted by the owner of their space. */
  written({ commits, rows }: Batch, borrowed: ReadonlySet<SpaceId>): void {
    for (const { space, entry } of commits) {
      if (!borrowed.has(space)) this.#add(space, 1, entry.length);
    }
    for (const { space, value } of rows) if (value === null) this.hasDeletedRows(space);
    this.#maybeTrim();
  }

  /** Another node has written a commit to a space that this one had lent to it. */
  writtenElsewhere(space: SpaceId, chars: number): void {
    this.#add(space, 1, chars);
    this.#maybeTrim();
  }

  /** Keeps only this many commits of the space, once. */
  shorten(space: SpaceId, entries: number): void {
    this.#toTrim.set(space, { ...this.#parts.kept, entries, isExact: true });
    this.#maybeTrim();
  }

  hasDeletedRows(space: SpaceId): void {
    if (this.#toSweep.size < COUNTED_MAX) this.#toSweep.add(space);
  }

  #add(space: SpaceId, moreEntries: number, moreChars: number): void {
    const kept = this.#scaled.get(space) ?? this.#parts.kept;
    const { entries, chars } = this.#count(space, moreEntries, moreChars);
    const isOver = entries > kept.entries * SLACK || chars > kept.chars * SLACK;
    if (isOver && entries > 1 && !this.#toTrim.has(space)) this.#toTrim.set(space, kept);
  }

  #count(space: SpaceId, moreEntries: number, moreChars: number): Kept {
    const before = this.#counted.get(space);
    if (before === undefined && this.#counted.size >= COUNTED_MAX) this.#counted.clear();
    const entries = (before?.entries ?? 0) + moreEntries;
    const chars = (before?.chars ?? 0) + moreChars;
    this.#counted.set(space, { entries, chars });
    return { entries, chars };
  }

  #maybeTrim(): void {
    const { database, calls } = this.#parts;
    const [next] = this.#toTrim;
    if (next === undefined || this.#isTrimming) return;
    const [space, kept] = next;
    this.#isTrimming = true;
    this.#toTrim.delete(space);
    this.#counted.delete(space);
    calls.persist<Kept>((done) => database.trim(space, kept, done), ({ entries, chars }) => {
      this.#isTrimming = false;
      // Uncovered commits may have had to stay, so only the next commit causes another try.
      this.#count(space, entries, chars);
      this.#maybeTrim();
    });
  }

  /** `left`: spaces that come meanwhile wait for the next round, so that this one ends. */
  #sweep(left: number, then: () => void): void {
    const { database, calls } = this.#parts;
    if (left <= 0) return then();
    const spaces: SpaceId[] = [];
    for (const space of this.#toSweep) {
      this.#toSweep.delete(space);
      if (spaces.push(space) === SWEPT_AT_ONCE) break;
    }
    calls.persist<void>(
      (done) => database.sweep(spaces, done), () => this.#sweep(left - SWEPT_AT_ONCE, then));
  }

  #trimPast(then: () => void): void {
    const { database, calls, time, historyMs, isFirst } = this.#parts;
    if (!isFirst()) return then();
    const untilUs = Math.max(0, Math.floor(time.earliestUs - historyMs * 1_000));
    calls.persist<boolean>(
      (done) => database.trimPast(untilUs, done),
      (isMore) => (isMore ? this.#trimPast(then) : then()));
  }
}
