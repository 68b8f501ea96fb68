/**
 * Limits how often one replica can make an introducer pass messages on (`Signal`). Messages above
 * the limit are dropped, and the replica tries again later.
 */
import * as limits from './limits.js';

const MINUTE_MS = 60_000;

export class SignalBudget {
  #used = 0;
  #sinceMs = 0;

  /** Returns false if the replica has used up its part of this minute. */
  take(now: number): boolean {
    if (now - this.#sinceMs >= MINUTE_MS) {
      this.#sinceMs = now;
      this.#used = 0;
    }
    this.#used += 1;
    return this.#used <= limits.signalsPerMinuteMax;
  }
}
