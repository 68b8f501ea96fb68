/**
 * Gives a new group the past of its sources (store/records/former-rows.ts), and their last
 * timestamp. Its past reaches back as far as that of all sources that give it a space.
 *
 * A source that has left a wrong date files its records under a shift (past-timeline.ts). The new
 * group has no shift, so it gets only the records since that return, under their true time.
 *
 * A source may go on with its other spaces, and other nodes may begin the new group before this one
 * has its copy. So the last timestamp of a source may be later than commits of the new group. The
 * timeline must not begin there, or it would file these commits too late.
 */
import { COPY_SLOT } from '../cluster/placement/partition-map.js';
import { timestampIn } from '../paxos/codec/base-text.js';
import type { StorePlace } from '../space/store/state-store.js';
import { timelineIn } from '../store/records/former-rows.js';
import {
  formerKey, metaKey, momentOf, renumbered, rowOfFormer, type KeySpan,
} from '../store/records/store-keys.js';
import {
  openRecord, sealBytes, type PutRecord, type RecordView,
} from '../store/records/store-records.js';

/** The past in one snapshot of a source. */
export interface SourcePast {
  readonly isKept: boolean;
  /** Call this if the source gives a space. Only then does it limit the past of the new group. */
  count(): void;
  /** Copies the former values in this range to the space with this number. */
  copy(span: KeySpan, number: number, put: PutRecord): Generator<undefined, void>;
}

const COVERED = metaKey('past');
const AT_ONCE = 64;

export class CopiedPast {
  /** The shift and the last timestamp of each source, at its last reading. */
  readonly #seen = new Map<number, { readonly shiftUs: number; readonly lastUs: number }>();
  #isKept = false;
  #sinceUs = 0;
  /** The time of the newest record that was copied. */
  #untilUs = 0;

  get timestampUs(): number {
    return Math.max(0, ...[...this.#seen.values()].map(({ lastUs }) => lastUs));
  }

  /**
   * Call this for each snapshot. Undefined: the source has left a wrong date since the last one, so
   * the records that were copied before are void. Errors: `store-damaged`.
   */
  of(source: number, view: RecordView, place: StorePlace): SourcePast | undefined {
    const { appliedSlot, timestampUs = 0, base } = place;
    const lastUs = timestampUs || (base === undefined ? 0 : timestampIn(base));
    const timeline = timelineIn(view.get(COVERED), appliedSlot);
    const { fromUs = 0, shiftUs = 0 } = timeline?.saved.returns?.at(-1) ?? {};
    if ((this.#seen.get(source)?.shiftUs ?? shiftUs) !== shiftUs) return undefined;
    this.#seen.set(source, { shiftUs, lastUs });
    const isKept = timeline !== undefined;
    const sinceUs = isKept ? Math.max(timeline.since - shiftUs, fromUs) : lastUs;
    this.#isKept ||= isKept;
    const copied = (us: number): void => void (this.#untilUs = Math.max(this.#untilUs, us));
    return {
      isKept,
      count: () => void (this.#sinceUs = Math.max(this.#sinceUs, sinceUs)),
      *copy({ start, end }, number, put) {
        if (!isKept) return;
        let done = 0;
        for (const { key, value } of view.range(start, end)) {
          if (done++ % AT_ONCE === 0) yield;
          const [text, own] = [openRecord(key, value), renumbered(key, number)];
          // The record without a moment says when an erasure has made the past of the space begin.
          const untilUs = (momentOf(key) || Number(text)) - shiftUs;
          copied(untilUs);
          if (momentOf(key) === 0) put(own, sealBytes(own, String(untilUs)));
          else if (untilUs > sinceUs) {
            const former = formerKey(rowOfFormer(own), untilUs);
            put(former, sealBytes(former, text));
          }
        }
      },
    };
  }

  /** Writes the record that says what the copied records cover. */
  finish(put: PutRecord): void {
    if (!this.#isKept) return;
    const lastUs = Math.max(this.#untilUs, this.#sinceUs);
    const covered = { slot: COPY_SLOT, sinceUs: this.#sinceUs, lastUs };
    put(COVERED, sealBytes(COVERED, JSON.stringify(covered)));
  }
}
