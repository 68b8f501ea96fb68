/**
 * Measures how long the other members have been silent. If this process itself was paused, it could
 * not hear them, so the longest pause since the last message is subtracted. Shorter pauses are not
 * subtracted. Otherwise a slow process, which is paused a little all the time, would never notice
 * that the others are gone.
 *
 * Long pauses are the exception. Between two slow updates a leader runs only for a moment, which is
 * too short for a heartbeat and its answer. So a few long pauses in a row are all subtracted.
 */
const LONG_MS = 500;
const LONG_PAUSES_MAX = 4;

export class Silence {
  #since: number;
  #excusedMs = 0;
  #longPauses = 0;

  constructor(now: number) {
    this.#since = now;
  }

  heard(at: number): void {
    this.#longPauses = 0;
    if (at < this.#since) return;
    this.#since = at;
    this.#excusedMs = 0;
  }

  /** Call this when this process did not run for `ms` milliseconds, until `now`. */
  stalled(ms: number, now: number): void {
    const isAnotherLong = ms >= LONG_MS && this.#excusedMs >= LONG_MS &&
      ++this.#longPauses < LONG_PAUSES_MAX;
    const excusedMs = isAnotherLong ? ms : ms - this.#excusedMs;
    if (excusedMs <= 0) return;
    this.#since = Math.min(now, this.#since + excusedMs);
    this.#excusedMs = Math.max(ms, this.#excusedMs);
  }

  lasted(now: number): number {
    return now - this.#since;
  }
}
