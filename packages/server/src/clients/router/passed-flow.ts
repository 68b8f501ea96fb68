/**
 * Flow control between a client and the groups that serve it. Each receiver acknowledges how many
 * chars it has got. But the client counts all chars of its one link, and each group counts only
 * those of its passed link. So the front adds up what the groups acknowledge, and tells the client
 * the sum. What the client acknowledges is divided among the groups whose frames it has received.
 */
import type { PassedId } from './outputs.js';

/** Chars of counted frames (`isCounted`) since the passed link began. */
export interface PassedTotals {
  readonly id: PassedId;
  /** What the client has sent to the group. */
  given: number;
  /** How much of that the group has acknowledged. */
  taken: number;
  /** How much of what the group has sent the client has acknowledged. */
  acked: number;
}

/** Frames of one passed link that were sent to the client one after the other. */
interface Told {
  readonly passed: PassedTotals;
  chars: number;
}

export class PassedFlow {
  /** The client's chars that the groups have acknowledged, or can no longer acknowledge. */
  #taken = 0;
  /** The groups' chars that the client has acknowledged. */
  #acked = 0;
  /** What was sent to the client and is not acknowledged, the oldest first. */
  #told: Told[] = [];

  /** The total that the client must be told. */
  get taken(): number {
    return this.#taken;
  }

  /**
   * A frame of the client reaches no group. Without an ack, the client would take its link for
   * dead.
   */
  dropped(chars: number): void {
    this.#taken += chars;
  }

  /** The group has acknowledged `received` chars. */
  tookUpTo(passed: PassedTotals, received: number): void {
    const taken = Math.min(Math.max(received, passed.taken), passed.given);
    this.#taken += taken - passed.taken;
    passed.taken = taken;
  }

  /** The passed link has ended. What was on its way to the group counts as acknowledged. */
  ended(passed: PassedTotals): void {
    this.tookUpTo(passed, passed.given);
  }

  told(passed: PassedTotals, chars: number): void {
    const last = this.#told.at(-1);
    if (last?.passed === passed) last.chars += chars;
    else this.#told.push({ passed, chars });
  }

  /** The client has acknowledged `received` chars. Returns the passed links that this concerns. */
  acked(received: number): ReadonlySet<PassedTotals> {
    const changed = new Set<PassedTotals>();
    let left = received - this.#acked;
    let done = 0;
    for (const told of this.#told) {
      if (left <= 0) break;
      const chars = Math.min(left, told.chars);
      told.chars -= chars;
      told.passed.acked += chars;
      this.#acked += chars;
      left -= chars;
      changed.add(told.passed);
      if (told.chars === 0) done += 1;
    }
    this.#told.splice(0, done);
    return changed;
  }
}
