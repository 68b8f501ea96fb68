/**
 * How much one request of a link over HTTP carries in one direction. Nothing of a batch counts
 * until all of it has arrived, so a large one never gets through a weak network or a firewall that
 * limits bodies. But each batch costs a round trip, so small ones slow down a good network. The
 * size therefore doubles while full batches arrive quickly, and drops when one doesn't arrive.
 */
import { isFullBatch, POLL_BATCH_CHARS, POLL_BATCH_CHARS_MAX } from '../../protocol/wire/poll.js';

const CHARS_MIN = 2_048;
/** Frames wait for the end of their batch, and a session takes a long wait for silence. */
const QUICK_MS = 2_000;
/** How many full batches a reduced size must carry before a larger one is tried again. */
const STEADY_BATCHES = 32;

/** The size for the repeat of a batch that doesn't get through. */
export const smallerBatch = (chars: number): number =>
  Math.min(chars, Math.max(CHARS_MIN, chars >> 2));

export class BatchSize {
  #chars = POLL_BATCH_CHARS;
  #batchesUntilGrowth = 0;
  #wasFull = false;

  get chars(): number {
    return this.#chars;
  }

  /** A link that has ended during a transfer may have hung on a batch, without any error. */
  linkBegan(): void {
    if (this.#wasFull) this.reduceTo(POLL_BATCH_CHARS / 2);
    this.#chars = Math.min(this.#chars, POLL_BATCH_CHARS);
    this.#wasFull = false;
  }

  arrived(chars: number, tookMs: number): void {
    this.#wasFull = isFullBatch(chars, this.#chars);
    if (!this.#wasFull) return;
    if (this.#batchesUntilGrowth > 0) this.#batchesUntilGrowth--;
    else if (tookMs < QUICK_MS) this.#chars = Math.min(2 * this.#chars, POLL_BATCH_CHARS_MAX);
  }

  reduceTo(chars: number): void {
    this.#chars = Math.min(this.#chars, chars);
    this.#batchesUntilGrowth = STEADY_BATCHES;
  }
}
