/**
 * The time under which a store files the former values of rows (former-rows.ts), and how far back
 * it reaches. It protects the past from a wrong date in two ways:
 *
 * - The past grows old only while the server runs, by the monotonic clock. So a date that jumps
 *   ahead deletes nothing.
 * - The timestamps go back when a server leaves a wrong date. But the records of a row must stay in
 *   the order of its changes. So from then on, a record is filed under its timestamp plus a shift.
 *   The sum is called its *position*, and positions never go back.
 *
 * All times are in microseconds.
 */
import { timeLimits } from '../../time/limits.js';
import type { Gap } from '../../time/lone-time.js';

/** The timestamps have gone back. */
interface Return {
  /** The first timestamp after it. */
  readonly fromUs: number;
  readonly shiftUs: number;
  /** Nobody knows the state between this time and `fromUs`: its commits bear the wrong date. */
  readonly knownUntilUs: number;
}

/** The store had reached `position` when it had run for `ranUs`. */
interface Mark {
  readonly position: number;
  readonly ranUs: number;
}

/** A timeline on disk. Older programs wrote only the first two fields. */
export interface SavedTimeline {
  readonly sinceUs: number;
  readonly lastUs: number;
  readonly returns?: readonly Return[];
  readonly gaps?: readonly Gap[];
  readonly marks?: readonly Mark[];
  readonly ranUs?: number;
}

/** Before its first commit, a store only counts log entries. No date is that early. */
const EMPTY_US = 1e12;

export class PastTimeline {
  /** The first position that can be read. Infinity: this is not known before the next commit. */
  since: number;
  /** The position of the last log entry, or of the last read. Later entries get a higher one. */
  #last: number;
  #returns: readonly Return[];
  #gaps: readonly Gap[];
  #marks: readonly Mark[];
  /** Where the store was after its last write. */
  #written: Mark;

  /** `writtenUs`: the position after the last write, if reads have moved `lastUs` since. */
  constructor(saved: SavedTimeline, writtenUs = saved.lastUs) {
    const { sinceUs, lastUs, returns = [], gaps = [], marks = [], ranUs = 0 } = saved;
    this.since = sinceUs;
    this.#last = lastUs;
    this.#returns = returns;
    this.#gaps = gaps;
    this.#marks = marks;
    this.#written = { position: writtenUs, ranUs };
  }

  get saved(): SavedTimeline {
    return {
      sinceUs: this.since, lastUs: this.#last, returns: this.#returns, gaps: this.#gaps,
      marks: this.#marks, ranUs: this.#written.ranUs,
    };
  }

  get writtenUs(): number {
    return this.#written.position;
  }

  get last(): number {
    return this.#last;
  }

  /** What is added to the timestamps of new commits. */
  get shiftUs(): number {
    return this.#returns.at(-1)?.shiftUs ?? 0;
  }

  /** See `LoneTimeParts.gaps`. */
  get gaps(): readonly Gap[] {
    // A right clock is inside a gap only until the length of the gap has passed after it.
    const lastUs = this.#last - this.shiftUs;
    return this.#gaps.filter(({ fromUs, toUs }) => lastUs - toUs < toUs - fromUs);
  }

  /** The position of a moment. If it has none, returns the next time that has one. */
  positionOf(atUs: number): number | { readonly sinceUs: number } {
    for (const { fromUs, shiftUs, knownUntilUs } of this.#returns.toReversed()) {
      if (atUs >= fromUs) return atUs + shiftUs;
      if (atUs > knownUntilUs) return { sinceUs: fromUs };
    }
    return atUs;
  }

  /** The first time at which everything up to this position had happened. */
  timeOf(position: number): number {
    const { shiftUs = 0 } = this.#returns
      .findLast((one) => position >= one.fromUs + one.shiftUs) ?? {};
    const next = this.#returns.find((one) => position < one.fromUs + one.shiftUs);
    const us = position - shiftUs;
    return next !== undefined && us > next.knownUntilUs ? next.fromUs : us;
  }

  /** Moves on to this position, unless it is behind. */
  reach(position: number): void {
    if (position <= this.#last) return;
    const [fromUs, toUs] = [this.#last - this.shiftUs, position - this.shiftUs];
    if (fromUs > EMPTY_US && toUs - fromUs > timeLimits.wrongDateUs) {
      this.#gaps = [...this.gaps, { fromUs, toUs }];
    }
    this.#last = position;
  }

  /**
   * Call this for a commit that is older than its log entry. An update over several groups may be
   * decided just before the date leaps, and written after it. Then the gap begins with this commit.
   */
  noteEarlier(commitUs: number): void {
    const at = this.#gaps.findIndex(({ fromUs }) =>
      fromUs < commitUs && commitUs - fromUs <= timeLimits.wrongDateUs);
    const gap = this.#gaps[at];
    if (gap !== undefined) this.#gaps = this.#gaps.with(at, { ...gap, fromUs: commitUs });
  }

  /** Call this with the lowest timestamp of a log entry, if the entry's own has gone back. */
  returnTo(fromUs: number): void {
    const aheadUs = this.#last - this.shiftUs - fromUs;
    const gap = this.#gaps.find((one) => one.fromUs < fromUs && fromUs <= one.toUs);
    const knownUntilUs = gap?.fromUs ?? fromUs - aheadUs;
    const needed = this.#returns.filter((_, index) => {
      const next = this.#returns[index + 1];
      return next === undefined || next.fromUs + next.shiftUs > this.since;
    });
    this.#returns = [...needed, { fromUs, shiftUs: this.#last + 1 - fromUs, knownUntilUs }];
    this.#gaps = [];
  }

  /**
   * Call this after each write. `ranUs`: how long the server has run since the last one. Returns
   * the position up to which the past is older than `keepUs`, if that has moved.
   */
  age(ranUs: number, keepUs: number): number | undefined {
    const nowUs = this.#written.ranUs + ranUs;
    // Looking at all records costs time, so some are kept for one and a half times as long.
    const isDue = nowUs - (this.#marks.at(-1)?.ranUs ?? -Infinity) >= keepUs / 2;
    const marks = isDue ? [...this.#marks, this.#written] : this.#marks;
    this.#written = { position: this.#last, ranUs: nowUs };
    const old = marks.findLast((mark) => nowUs - mark.ranUs >= keepUs);
    this.#marks = marks.filter((mark) => nowUs - mark.ranUs < keepUs);
    return old && Math.min(old.position, this.#last - keepUs);
  }
}
