/**
 * What the leader knows about one member: which log entries are on its disk, which have arrived,
 * and which were sent and are not answered yet. The number of unanswered messages is limited, so
 * that a slow member does not delay the others. A slot is a position in the log.
 */
import type { MemberId } from '../data/ballot.js';
import type { PaxosLimits } from '../data/limits.js';

export class Progress {
  readonly id: MemberId;
  isUp = true;
  /**
   * False if the member has reported that its tables are incomplete. It then cannot become the
   * leader.
   */
  canLead = true;
  /** All slots up to this one are on the member's disk. */
  match = 0;
  /**
   * The first slot of the next message to this member. Undefined if the member lacks earlier slots;
   * it will ask for those itself.
   */
  next: number | undefined;
  /** The number of the newest heartbeat that the member has answered. */
  round = 0;
  /** The number of the newest heartbeat when the member was last known to be busy. */
  busyRound = 0;
  /**
   * When the member last answered. If all its messages were answered, when the next one was sent.
   */
  movedAt = 0;
  /**
   * The last slot of each message that is not answered yet. `#sizes` contains the sizes of the same
   * messages.
   */
  #ends: number[] = [];
  #sizes: number[] = [];
  #bytes = 0;
  /** A heartbeat that the member has not answered yet, and the value of `next` when it was sent. */
  #probe: { readonly round: number; readonly next: number } | undefined;

  constructor(id: MemberId) {
    this.id = id;
  }

  /** The member was alive after this heartbeat had been sent. */
  get aliveRound(): number {
    return Math.max(this.round, this.busyRound);
  }

  get isWaiting(): boolean {
    return this.#ends.length > 0;
  }

  canSend({ inFlightBytesMax, inFlightMessagesMax }: PaxosLimits): boolean {
    return this.isUp && this.next !== undefined &&
      this.#ends.length < inFlightMessagesMax && this.#bytes < inFlightBytesMax;
  }

  sent(end: number, bytes: number, now: number): void {
    if (this.#ends.length === 0) this.movedAt = now;
    this.#ends.push(end);
    this.#sizes.push(bytes);
    this.#bytes += bytes;
    this.next = end + 1;
  }

  onDisk(upTo: number, now: number): void {
    if (upTo > this.match) this.match = upTo;
    while ((this.#ends[0] ?? Infinity) <= upTo) {
      this.#ends.shift();
      this.#bytes -= this.#sizes.shift() ?? 0;
      this.movedAt = now;
    }
  }

  /** Call this when a heartbeat is sent to the member. */
  probe(round: number): void {
    if (this.next !== undefined) this.#probe ??= { round, next: this.next };
  }

  /**
   * Call this when the member has answered a heartbeat and reported that it has all slots up to
   * `upTo`. Messages arrive in order, so whatever was sent before that heartbeat and is missing was
   * lost. The leader can send only slots after `floor`; if the member lacks older ones, it must ask
   * for them.
   */
  heard(round: number, upTo: number, floor: number): void {
    if (round > this.round) this.round = round;
    if (this.next === undefined) {
      if (upTo >= floor) this.rewind(upTo + 1);
      return;
    }
    const probe = this.#probe;
    if (probe === undefined || round < probe.round) return;
    this.#probe = undefined;
    if (upTo < floor) this.stop();
    else if (upTo < probe.next - 1) this.rewind(Math.max(upTo, this.match) + 1);
  }

  /** Treats all unanswered messages as lost, and continues with the slot `next`. */
  rewind(next: number): void {
    this.next = next;
    this.#ends = [];
    this.#sizes = [];
    this.#bytes = 0;
    this.#probe = undefined;
  }

  stop(): void {
    this.rewind(0);
    this.next = undefined;
  }
}
