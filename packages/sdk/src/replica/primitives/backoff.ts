/**
 * Computes the pause before something that failed is tried again, such as a connection or a write
 * to disk. Pauses grow up to a limit. Half of each pause is random, so that a thousand clients that
 * lost the same server do not all come back at the same moment.
 */

/**
 * Random numbers in [0, 1) (mulberry32). The same seed gives the same numbers, so that a simulated
 * run of the program can be repeated exactly.
 */
export function seededRandom(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 0x1_0000_0000;
  };
}

export class Backoff {
  readonly #baseMs: number;
  readonly #maxMs: number;
  readonly #growth: number;
  readonly #random: () => number;
  /** How many attempts have failed since the last success. */
  #failures = 0;

  /** `growth`: how many times longer each pause is than the one before. Default: 2. */
  constructor(
    bounds: { readonly baseMs: number; readonly maxMs: number; readonly growth?: number },
    random: () => number,
  ) {
    this.#baseMs = bounds.baseMs;
    this.#maxMs = bounds.maxMs;
    this.#growth = bounds.growth ?? 2;
    this.#random = random;
  }

  /** Must be called after each failed attempt. Returns how many ms to wait before the next one. */
  nextMs(longestMs = Infinity): number {
    // The pause reaches its limit long before 40 failures. Without this bound on the exponent, the
    // result would become infinite in a tab that is open for a month.
    const times = this.#growth ** Math.min(this.#failures, 40);
    const spanMs = Math.min(longestMs, this.#maxMs, this.#baseMs * times);
    this.#failures++;
    return Math.round(spanMs / 2 + (spanMs / 2) * this.#random());
  }

  succeeded(): void {
    this.#failures = 0;
  }
}
