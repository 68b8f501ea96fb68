/**
 * Flow control: limits how much may be on its way on a link, in each direction. Only large frames
 * count, in chars. The receiver acknowledges from time to time how much it has got. The sender
 * stops when more than a fixed amount, the window, is not acknowledged. So a slow reader costs the
 * sender one window of memory, not all that is left to send. A dead reader is noticed because its
 * acks stop.
 */
import * as limits from '../data/limits.js';
import type { Ack } from '../wire/message.js';

/**
 * How many chars were sent and received since the link began, and how many of them were
 * acknowledged. Only large frames count.
 */
export interface FlowTotals {
  // acked ≤ sent
  readonly sent: number;
  readonly acked: number;
  // reported ≤ received
  readonly received: number;
  readonly reported: number;
}

export class LinkFlow {
  // acked ≤ sent
  #sent = 0;
  #acked = 0;
  /** When the last ack came in, or when we began to wait for one. */
  #progressMs = 0;
  /** The long frames that are not acknowledged, each with the value of `#sent` after it. */
  #long: { chars: number; readonly end: number }[] = [];
  /** When a long frame, or a slice of one, has last crossed the link. */
  #busyMs = -Infinity;
  // reported ≤ received
  #received = 0;
  #reported = 0;
  /** When the oldest frame arrived that we have not acknowledged yet. */
  #receivedMs = 0;
  readonly #acksLate: boolean;

  /** `acksLate`: the ack for a few chars waits for `owedAck`, or for `limits.lateAckMs`. */
  constructor(acksLate = false) {
    this.#acksLate = acksLate;
  }

  get inFlightChars(): number {
    return this.#sent - this.#acked;
  }

  get totals(): FlowTotals {
    const [sent, acked, received] = [this.#sent, this.#acked, this.#received];
    return { sent, acked, received, reported: this.#reported };
  }

  /** How many chars may be sent now; 0 if the window is used up. */
  get roomChars(): number {
    return Math.max(0, limits.windowChars - this.inFlightChars);
  }

  /**
   * How long the slowest link needs for the longest frame that is on its way. The other side hears
   * nothing of a frame before its end, so acks and pongs may take that much longer.
   */
  get transitMs(): number {
    let longest = 0;
    for (const { chars } of this.#long) longest = Math.max(longest, chars);
    return Math.floor(longest / limits.slowCharsPerMs);
  }

  /** True if long frames are on their way, or have arrived lately. */
  isBusy(nowMs: number): boolean {
    return this.#long.length > 0 || nowMs < this.#busyMs + limits.pongTimeoutMs;
  }

  /** Data that is not counted here, such as a slice, has crossed the link. Acks wait behind it. */
  onBusy(nowMs: number): void {
    this.#busyMs = this.#progressMs = nowMs;
  }

  onSent(chars: number, nowMs: number): void {
    if (this.inFlightChars === 0) this.#progressMs = nowMs;
    this.#sent += chars;
    if (chars >= limits.lateAckChars) this.#long.push({ chars, end: this.#sent });
  }

  /** The frame that was just sent travels in slices of at most this size, which are answered. */
  onSliced(chars: number): void {
    const last = this.#long.at(-1);
    if (last) last.chars = chars;
  }

  /** If the link duplicates frames, an ack can name more than was sent. The surplus is ignored. */
  onAck(ack: Ack, nowMs: number): void {
    const acked = Math.min(ack.received, this.#sent);
    if (acked <= this.#acked) return;
    this.#acked = acked;
    if (this.#long.length > 0) this.#long = this.#long.filter(({ end }) => end > acked);
    this.#progressMs = nowMs;
  }

  /** The link was silent, and is back. The other side gets its full time for an ack again. */
  resume(nowMs: number): void {
    this.#progressMs = nowMs;
  }

  /** Counts a received frame. Returns an ack if enough chars have accumulated. */
  onReceived(chars: number, nowMs: number): Ack | undefined {
    if (this.#received === this.#reported) this.#receivedMs = nowMs;
    this.#received += chars;
    if (chars >= limits.lateAckChars) this.#busyMs = nowMs;
    // An ack may wait behind this frame on a slow link. So the time that the frame needed does not
    // count as silence.
    const tookMs = Math.floor(chars / limits.slowCharsPerMs);
    this.#progressMs = Math.min(nowMs, this.#progressMs + tookMs);
    return this.#received - this.#reported >= limits.ackEveryChars ? this.#report() : undefined;
  }

  /** Returns an ack for the remaining chars if they have waited long enough. */
  dueAck(nowMs: number): Ack | undefined {
    return nowMs >= this.#ackAtMs ? this.#report() : undefined;
  }

  /** Returns an ack for the remaining chars at once, if there are any. */
  owedAck(): Ack | undefined {
    return this.#received > this.#reported ? this.#report() : undefined;
  }

  /**
   * Since when the other side has acknowledged nothing, although something is on its way. Undefined
   * if that is not long enough to call the link stalled.
   */
  stalledSince(nowMs: number): number | undefined {
    return nowMs >= this.#stallAtMs ? this.#progressMs : undefined;
  }

  /** When to check again, in ms; undefined if there is nothing to wait for. */
  get wakeAtMs(): number | undefined {
    const nextMs = Math.min(this.#ackAtMs, this.#stallAtMs);
    return nextMs === Infinity ? undefined : nextMs;
  }

  get #stallAtMs(): number {
    if (this.inFlightChars === 0) return Infinity;
    return this.#progressMs + Math.max(limits.stallMs, this.transitMs + limits.pingIntervalMs);
  }

  get #ackAtMs(): number {
    const owedChars = this.#received - this.#reported;
    if (owedChars === 0) return Infinity;
    const isLate = this.#acksLate && owedChars < limits.lateAckChars;
    return this.#receivedMs + (isLate ? limits.lateAckMs : limits.ackDelayMs);
  }

  #report(): Ack {
    this.#reported = this.#received;
    return { kind: 'ack', received: this.#received };
  }
}
