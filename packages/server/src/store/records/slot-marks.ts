/**
 * Lets a caller read the state exactly as it is after one certain entry of the log (its slot). That
 * needs some care, because the store writes several entries in one transaction. So no transaction
 * goes beyond a slot that somebody has asked for, and a snapshot is taken before the next one
 * begins.
 */
import { OxbowError } from '@oxbow/sdk/internal';

export interface Mark {
  readonly slot: number;
  readonly take: (error?: Error) => void;
}

export class SlotMarks {
  #marks: Mark[] = [];

  /** The lowest slot that somebody has asked for. No transaction may go beyond it. */
  get lowest(): number {
    return this.#marks.reduce((least, { slot }) => Math.min(least, slot), Infinity);
  }

  /** `reached`: the last slot that is written or being written. A mark for an earlier one fails. */
  add(mark: Mark, reached: number): void {
    if (mark.slot >= reached) this.#marks.push(mark);
    else mark.take(slotPassed(mark.slot, reached));
  }

  /**
   * Call this when all slots up to `applied` are written. `next`: the slot that will be written
   * next, if it is known.
   */
  reached(applied: number, next: number | undefined): void {
    const isDue = ({ slot }: Mark): boolean =>
      slot <= applied || (next !== undefined && slot < next);
    const due = this.#marks.filter(isDue);
    this.#marks = this.#marks.filter((mark) => !isDue(mark));
    for (const { take } of due) take();
  }

  fail(error: Error): void {
    for (const { take } of this.#marks.splice(0)) take(error);
  }
}

function slotPassed(slot: number, reached: number): OxbowError {
  return new OxbowError(
    'slot-passed',
    `Cannot export the state of slot ${slot}: the store has already reached slot ${reached}. Ask before the slot is applied.`,
  );
}
