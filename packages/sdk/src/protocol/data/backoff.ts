/**
 * Computes the pause before something that failed is tried again, such as a connection or a write
 * to disk. Pauses grow up to a limit.
 */

export interface BackoffBounds {
  /** The first pause. It must be above 0. */
  readonly baseMs: number;
  readonly maxMs: number;
  /** How many times longer each pause is than the one before. Default: 2. */
  readonly growth?: number;
}

/** The pause that follows `earlier` other pauses, for a caller that counts its failures itself. */
export const backoffMs = ({ baseMs, maxMs, growth = 2 }: BackoffBounds, earlier: number): number =>
  Math.min(maxMs, baseMs * growth ** earlier);

/**
 * Counts the failures, and makes half of each pause random, so that a thousand clients that lost
 * the same server do not all come back at the same moment.
 */
export class Backoff {
  readonly #bounds: BackoffBounds;
  readonly #random: () => number;
  /** How many attempts have failed since the last success. */
  #failures = 0;

  constructor(bounds: BackoffBounds, random: () => number) {
    this.#bounds = bounds;
    this.#random = random;
  }

  /** Must be called after each failed attempt. Returns how many ms to wait before the next one. */
  nextMs(longestMs = Infinity): number {
    const spanMs = Math.min(longestMs, backoffMs(this.#bounds, this.#failures++));
    return Math.round(spanMs / 2 + (spanMs / 2) * this.#random());
  }

  succeeded(): void {
    this.#failures = 0;
  }
}
