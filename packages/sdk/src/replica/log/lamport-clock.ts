/**
 * The Lamport clock of a space, and the order that it gives to tentative updates. The clocks of
 * devices disagree, so a date could put an update before one that its author had already seen.
 * Instead, each update gets a counter above all that its replica has seen. That counter and the
 * replica's id are the update's *stamp*, by which every replica sorts its log in the same way.
 * Lamport, "Time, Clocks, and the Ordering of Events in a Distributed System", 1978.
 */
import type { Update } from '../../protocol/index.js';

export class LamportClock {
  /** The highest counter that was seen. Only a reissue of all own updates sets it back. */
  highest = 0;

  /** The counter for a new update. The clock ticks only when it sees that update in the log. */
  next(above = 0): number {
    return Math.max(this.highest, above) + 1;
  }

  /** Must be called with the counter of every update and commit, including the replica's own. */
  saw(counter: number): void {
    this.highest = Math.max(this.highest, counter);
  }
}

/** True if `a` stands before `b`: by their counters, and then by the ids of their replicas. */
export const hasLowerStamp = (a: Update, b: Update): boolean =>
  a.lamport < b.lamport || (a.lamport === b.lamport && a.id.replica < b.id.replica);
