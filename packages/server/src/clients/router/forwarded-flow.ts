/**
 * Flow control between a client and the groups that serve it. Each receiver acknowledges how many
 * chars it has got. But the client counts all chars of its one link, and each group counts only
 * those of its forwarded connection. So the router adds up what the groups acknowledge, and tells
 * the client the sum. What the client acknowledges is divided among the groups whose frames it has
 * received.
 */
import type { ForwardedId } from './outputs.js';

/** Chars of counted frames (`isCounted`) since the forwarded connection began. */
export interface ForwardedTotals {
  readonly id: ForwardedId;
  /** What the client has sent to the group. */
  given: number;
  /** How much of that the group has acknowledged. */
  taken: number;
  /** How much of what the group has sent the client has acknowledged. */
  acked: number;
}

/** Frames of one forwarded connection that were sent to the client one after the other. */
interface Told {
  /** Null: the router itself has sent them. */
  readonly forwarded: ForwardedTotals | null;
  chars: number;
}

export class ForwardedFlow {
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
  tookUpTo(forwarded: ForwardedTotals, received: number): void {
    const taken = Math.min(Math.max(received, forwarded.taken), forwarded.given);
    this.#taken += taken - forwarded.taken;
    forwarded.taken = taken;
  }

  /**
   * The forwarded connection has ended. What was on its way to the group counts as acknowledged.
   */
  ended(forwarded: ForwardedTotals): void {
    this.tookUpTo(forwarded, forwarded.given);
  }

  told(forwarded: ForwardedTotals | null, chars: number): void {
    const last = this.#told.at(-1);
    if (last?.forwarded === forwarded) last.chars += chars;
    else this.#told.push({ forwarded, chars });
  }

  /**
   * The client has acknowledged `received` chars. Returns the forwarded connections that this
   * concerns.
   */
  acked(received: number): ReadonlySet<ForwardedTotals> {
    const changed = new Set<ForwardedTotals>();
    let left = received - this.#acked;
    let done = 0;
    for (const told of this.#told) {
      if (left <= 0) break;
      const chars = Math.min(left, told.chars);
      told.chars -= chars;
      this.#acked += chars;
      left -= chars;
      if (told.chars === 0) done += 1;
      if (told.forwarded === null) continue;
      told.forwarded.acked += chars;
      changed.add(told.forwarded);
    }
    this.#told.splice(0, done);
    return changed;
  }
}
