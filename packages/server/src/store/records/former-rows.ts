/**
 * Keeps what a client needs to read a space as it was at a moment in the past
 * (`oxbow serve --history`). When a commit changes a row, the store writes the former value of the
 * row as a record of its own, with the time of the commit:
 *
 *     booking/a   until 10:00   (no row)
 *     booking/a   until 12:00   { room: 'red' }
 *     booking/a   now           { room: 'blue' }
 *
 * At 11:00, the row had the first value that was replaced after 11:00: the red room. A row without
 * such a record has not changed since (past-rows.ts).
 *
 * The time is the timestamp of the commit, or else that of its log entry (past-timeline.ts). An
 * update over several groups has the same timestamp in all of them. Older programs wrote no
 * timestamps. On a server that runs alone, the `at` of such commits counts. In a cluster, the past
 * begins after them.
 *
 * Each node keeps these records for itself. They are not part of the digests that nodes compare.
 */
import {
  appliedEntry, invariant, updateKey, type CommitEntry, type SpaceId,
} from '@oxbow/sdk/internal';
import { timestampIn } from '../../paxos/codec/base-text.js';
import type { SpaceEntries, StorePlace } from '../../space/store/state-store.js';
import { timeLimits } from '../../time/limits.js';
import { markKey } from './commit-marks.js';
import { PastTimeline, type SavedTimeline } from './past-timeline.js';
import {
  FORMER, formerKey, metaKey, momentOf, pastStartKey, rowKey,
} from './store-keys.js';
import { openRecord, sealBytes, type PutRecord, type RecordView } from './store-records.js';
import type { Former } from './store-writes.js';

/** A log entry that the store writes now. */
export interface TimedSlot {
  readonly slot: number;
  readonly batches: readonly SpaceEntries[];
  /** The timestamp of this entry, in microseconds since 1970. 0: it has none. */
  readonly timestampUs: number;
}

/** What a transaction of the store writes. */
export interface PastRun {
  readonly slots: readonly TimedSlot[];
  /** The number of each space, including those that this transaction creates. */
  readonly numberOf: (space: SpaceId) => number | undefined;
}

/** The record that says what the other records cover. */
interface Covered extends SavedTimeline {
  /** The last slot whose changes are in the records. */
  readonly slot: number;
}

/** A row that the present transaction has changed. */
interface ChangedRow {
  /** The value after the last change. Null: there is no row. */
  readonly text: string | null;
  /** The time of the last change for which the former value was kept. */
  readonly keptUs: number | undefined;
}

const COVERED = metaKey('past');
/** How many commits or records are handled before other work gets its turn. */
const AT_ONCE = 16;
const SWEPT_AT_ONCE = 256;
/**
 * How many old records a transaction looks at: so many, and as many more for each new record. So
 * old records are found faster than new ones are written.
 */
const SWEPT_MIN = 500;
const SWEPT_FOR_EACH = 4;

export interface FormerRowsOptions {
  /** How long former values are kept. 0: none are kept. */
  readonly keepMs: number;
  /** True if only timestamps count, because the server belongs to a cluster. */
  readonly isTimed: boolean;
  /** The wall clock, in milliseconds since 1970. Default: that of the machine. */
  readonly now?: (() => number) | undefined;
  /** Default: the monotonic clock of the machine. */
  readonly monotonicMs?: (() => number) | undefined;
}

/** All that a `FormerRows` knows, as plain data that can be sent to another thread. */
export interface PastProgress {
  readonly keepMs: number;
  readonly isTimed: boolean;
  readonly timeline: SavedTimeline;
  readonly writtenUs: number;
  readonly isSinceGuessed: boolean;
  readonly agedMs: number;
  /** The monotonic clock when this was taken. Another thread may have another one. */
  readonly nowMs: number;
  /** As Latin-1. */
  readonly sweepFrom: string | undefined;
}

export class FormerRows {
  readonly #keepMs: number;
  readonly #isTimed: boolean;
  readonly #now: () => number;
  readonly #monotonicMs: () => number;
  #timeline = new PastTimeline({ sinceUs: Infinity, lastUs: 0 });
  /** True if only the wall clock has said when the past begins, and no commit yet. */
  #isSinceGuessed = false;
  /** When the timeline was last told how long the server has run. */
  #agedMs: number;
  /** Where to look for old records next. Undefined: all records were looked at. */
  #sweepFrom: Buffer | undefined;

  constructor(options: FormerRowsOptions) {
    const { keepMs, isTimed, now = Date.now, monotonicMs = () => performance.now() } = options;
    this.#keepMs = keepMs;
    this.#isTimed = isTimed;
    this.#now = now;
    this.#monotonicMs = monotonicMs;
    this.#agedMs = monotonicMs();
  }

  /** A copy for one call of `write`. Afterwards pass its `progress` to `resume` of the original. */
  static at(progress: PastProgress): FormerRows {
    const { keepMs, isTimed, nowMs } = progress;
    const copy = new FormerRows({ keepMs, isTimed, monotonicMs: () => nowMs });
    copy.resume(progress);
    return copy;
  }

  get progress(): PastProgress {
    return {
      keepMs: this.#keepMs, isTimed: this.#isTimed, timeline: this.#timeline.saved,
      writtenUs: this.#timeline.writtenUs, isSinceGuessed: this.#isSinceGuessed,
      agedMs: this.#agedMs, nowMs: this.#monotonicMs(),
      sweepFrom: this.#sweepFrom?.toString('latin1'),
    };
  }

  resume({ timeline, writtenUs, isSinceGuessed, agedMs, sweepFrom }: PastProgress): void {
    this.#timeline = new PastTimeline(timeline, writtenUs);
    this.#isSinceGuessed = isSinceGuessed;
    this.#agedMs = agedMs;
    this.#sweepFrom = sweepFrom === undefined ? undefined : Buffer.from(sweepFrom, 'latin1');
  }

  get isKept(): boolean {
    return this.#keepMs > 0;
  }

  /** Undefined: nothing is kept. */
  get timeline(): PastTimeline | undefined {
    return this.isKept ? this.#timeline : undefined;
  }

  /** Call this when the store has opened its file. Errors: `store-damaged`. */
  open(view: RecordView, { appliedSlot, timestampUs = 0, base }: StorePlace): void {
    const covered = coveredIn(view.get(COVERED));
    if (!this.isKept) {
      // A former run has kept records that nobody needs now.
      this.#sweepFrom = covered === undefined ? undefined : FORMER.start;
      return;
    }
    const timeline = new PastTimeline(covered ?? { sinceUs: 0, lastUs: 0 });
    this.#timeline = timeline;
    // The timestamp of a copied state may be ahead of its next entries (resharding/copied-past.ts).
    if (covered?.slot === appliedSlot) return;
    // The store has written commits without these records.
    const lastUs = timestampUs || (base === undefined ? 0 : timestampIn(base));
    if (lastUs > 0) timeline.reach(lastUs + timeline.shiftUs);
    this.#isSinceGuessed = appliedSlot > 0 && !this.#isTimed;
    if (appliedSlot === 0) timeline.since = 0;
    else if (this.#isTimed) timeline.since = timeline.last || Infinity;
    else timeline.since = Math.max(timeline.last, this.#now() * 1_000 + timeline.shiftUs);
  }

  /**
   * Somebody has read the state of this moment, so it must not change any more. This matters only
   * for a server that runs alone, whose clock may be set back.
   */
  noteRead(atUs: number): void {
    const position = this.#timeline.positionOf(atUs);
    if (typeof position === 'number') this.#timeline.reach(position);
  }

  /**
   * Writes the former values of all rows that these log entries change, and deletes some old ones.
   * `former`: the records without these entries. Errors: `store-damaged`.
   */
  *write({ slots, numberOf }: PastRun, former: Former, put: PutRecord): Generator<undefined, void> {
    if (!this.isKept) return yield* this.#clear(former, put);
    const last = slots.at(-1);
    if (last === undefined) return;
    const rows = new Map<string, ChangedRow>();
    let written = 0;
    let done = 0;
    for (const { batches, timestampUs } of slots) {
      const slotUs = this.#timeOf(batches, timestampUs);
      // If the entry had to be filed later than its timestamp says, so must all its commits.
      const shiftUs = slotUs === timestampUs + this.#timeline.shiftUs
        ? this.#timeline.shiftUs : undefined;
      const decided = decidedIn(batches);
      for (const { space, entries, erasure } of batches) {
        const number = numberOf(space);
        if (number === undefined) continue;
        if (erasure !== undefined) {
          // Everything that the space had before is deleted, so its past begins here.
          const key = pastStartKey(number);
          put(key, sealBytes(key, String(slotUs ?? 0)));
        }
        let changedUs: number | undefined;
        for (const entry of entries) {
          done += 1;
          if (done % AT_ONCE === 0) yield;
          const ownUs = appliedEntry(entry).timestampUs ?? decided?.get(updateOf(space, entry));
          const isOwn = ownUs !== undefined && ownUs < timestampUs && shiftUs !== undefined;
          if (isOwn) this.#timeline.noteEarlier(ownUs);
          // Nobody can read the past from before this entry if the entry has no time.
          changedUs = slotUs && Math.max(isOwn ? ownUs + shiftUs : slotUs, changedUs ?? 0);
          written += keepFormer({ number, entry, changedUs, rows, former, put });
        }
      }
    }
    yield* this.#sweep(SWEPT_MIN + SWEPT_FOR_EACH * written, former, put);
    const covered: Covered = { slot: last.slot, ...this.#timeline.saved };
    // JSON has no infinity. Without this record, the past begins anew after a restart.
    const isKnown = covered.sinceUs !== Infinity;
    put(COVERED, isKnown ? sealBytes(COVERED, JSON.stringify(covered)) : null);
  }

  /** The position of the log entry. Undefined: it should have a timestamp, but has none. */
  #timeOf(batches: readonly SpaceEntries[], timestampUs: number): number | undefined {
    const timeline = this.#timeline;
    if (this.#isTimed && timestampUs === 0) {
      if (batches.length > 0) timeline.since = Infinity;
      return undefined;
    }
    const backUs = timestampUs && timeline.last - timeline.shiftUs - timestampUs;
    if (backUs > timeLimits.wrongDateUs) {
      timeline.returnTo(Math.min(timestampUs, earliestUs(batches)));
    }
    const us = timestampUs || latestMs(batches) * 1_000;
    timeline.reach(Math.max(us + timeline.shiftUs, timeline.last + 1));
    if (timeline.since === Infinity || (this.#isSinceGuessed && timestampUs > 0)) {
      timeline.since = Math.min(timeline.since, timeline.last);
      this.#isSinceGuessed = false;
    }
    // An entry from before the past begins is filed too late, but must be part of its first moment.
    if (this.#isTimed && us + timeline.shiftUs <= timeline.since) timeline.since = timeline.last;
    return timeline.last;
  }

  /** Deletes records that are too old. */
  *#sweep(limit: number, former: Former, put: PutRecord): Generator<undefined, void> {
    const nowMs = this.#monotonicMs();
    const ranMs = Math.max(0, nowMs - this.#agedMs);
    const oldest = this.#timeline.age(ranMs * 1_000, this.#keepMs * 1_000);
    this.#agedMs = nowMs;
    if (oldest !== undefined && oldest > this.#timeline.since) {
      this.#timeline.since = oldest;
      this.#sweepFrom ??= FORMER.start;
    }
    yield* this.#sweepSome(limit, former, put);
  }

  /** Nothing is kept any more. Deletes what is left from a former run. */
  *#clear(former: Former, put: PutRecord): Generator<undefined, void> {
    if (this.#sweepFrom === undefined) return;
    yield* this.#sweepSome(SWEPT_MIN, former, put);
    if (this.#sweepFrom === undefined) put(COVERED, null);
  }

  *#sweepSome(limit: number, former: Former, put: PutRecord): Generator<undefined, void> {
    if (this.#sweepFrom === undefined) return;
    let seen = 0;
    for (const { key } of former.range({ start: this.#sweepFrom, end: FORMER.end })) {
      seen += 1;
      // The next transaction goes on here.
      if (seen > limit) {
        this.#sweepFrom = Buffer.from(key);
        return;
      }
      // The record that says when the past of a space begins is tiny, and stays.
      const isOld = momentOf(key) <= this.#timeline.since && momentOf(key) > 0;
      if (isOld || !this.isKept) put(Buffer.from(key), null);
      if (seen % SWEPT_AT_ONCE === 0) yield;
    }
    this.#sweepFrom = undefined;
  }
}

/** Errors: `store-damaged`. */
const coveredIn = (value: string | undefined): Covered | undefined =>
  // reason: the checksum proves that the store wrote this text.
  (value === undefined ? undefined : JSON.parse(openRecord(COVERED, value)) as Covered);

/**
 * The timeline of a snapshot at this slot. `value`: its record `past`. Undefined: the store has
 * written the last commits without former values. Errors: `store-damaged`.
 */
export function timelineIn(value: string | undefined, slot: number): PastTimeline | undefined {
  const covered = coveredIn(value);
  return covered?.slot === slot ? new PastTimeline(covered) : undefined;
}

interface Change {
  readonly number: number;
  readonly entry: CommitEntry;
  /** Undefined: no former values are kept. */
  readonly changedUs: number | undefined;
  readonly rows: Map<string, ChangedRow>;
  readonly former: Former;
  readonly put: PutRecord;
}

/** Returns how many former values were written. */
function keepFormer({ number, entry, changedUs, rows, former, put }: Change): number {
  const { csn, ledgerLine: { replica, seq }, rows: changed } = appliedEntry(entry);
  let written = 0;
  if (changedUs !== undefined) {
    const mark = formerKey(markKey(number, { csn, replica, seq }), changedUs);
    put(mark, sealBytes(mark, NO_ROW));
    written += 1;
  }
  for (const { table, key, text } of changed) {
    const place = rowKey(number, table, key);
    const name = place.toString('latin1');
    const known = rows.get(name);
    const before = known === undefined ? textAt(place, former) : known.text;
    // If one log entry changes a row twice, only the value before the first change counts.
    const isKept = before !== text && known?.keptUs !== changedUs;
    rows.set(name, { text, keptUs: isKept ? changedUs : known?.keptUs });
    if (!isKept || changedUs === undefined) continue;
    const kept = formerKey(place, changedUs);
    put(kept, sealBytes(kept, before ?? NO_ROW));
    written += 1;
  }
  return written;
}

/** The text of a former value if there was no row. */
export const NO_ROW = '';

/** Errors: `store-damaged`. */
function textAt(key: Buffer, former: Former): string | null {
  const value = former.value(key);
  return value === undefined ? null : openRecord(key, value);
}

/** The lowest timestamp of these commits. Infinity: they have none. */
function earliestUs(batches: readonly SpaceEntries[]): number {
  return batches.flatMap(({ entries }) => entries)
    .reduce((us, entry) => Math.min(us, appliedEntry(entry).timestampUs ?? us), Infinity);
}

/** The time of the newest commit or deletion, in milliseconds since 1970. */
function latestMs(batches: readonly SpaceEntries[]): number {
  let latest = 0;
  for (const { entries, erasure } of batches) {
    latest = Math.max(latest, erasure?.at ?? 0);
    for (const entry of entries) latest = Math.max(latest, appliedEntry(entry).at);
  }
  return latest;
}

/**
 * The timestamps of updates over several groups, by `updateOf`. Each group has the commits of such
 * an update in another log entry, but all of them count from the same time. Undefined: there are
 * none.
 */
function decidedIn(batches: readonly SpaceEntries[]): ReadonlyMap<string, number> | undefined {
  let decided: Map<string, number> | undefined;
  for (const { records = [] } of batches) {
    for (const record of records) {
      const isDecided = record.word === 'part' ||
        (record.word === 'committed' && Object.keys(record.parts).length > 0);
      if (!isDecided) continue;
      const { transaction: { home, update }, timestamp } = record;
      invariant(timestamp > 0, 'a decided transaction has a timestamp');
      (decided ??= new Map()).set(`${home} ${updateKey(update)}`, timestamp);
    }
  }
  return decided;
}

/** Names the update of a commit. Commits in other spaces name the one in the home. */
function updateOf(space: SpaceId, { id, of }: CommitEntry): string {
  return of === undefined ? `${space} ${updateKey(id)}` : `${of.space} ${updateKey(of.id)}`;
}
