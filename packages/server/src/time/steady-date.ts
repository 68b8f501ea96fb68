/**
 * The wall clock of a machine without its short errors. When the wall clock jumps, the date goes on
 * by the monotonic clock, and follows the jump only if the wall clock stays there. So a date that
 * is wrong for a moment gets into no timestamp.
 *
 * `now` must include the time for which the machine has slept. Otherwise a sleep looks like a jump.
 */
import type { TimeLimits } from './limits.js';

export class SteadyDate {
  readonly #limits: TimeLimits;
  /** How far the date is ahead of `now`. */
  #offsetUs: number;
  /** The same for a wall clock that has jumped, and since when it has been there. */
  #jump: { readonly offsetUs: number; readonly at: number } | undefined;

  constructor(limits: TimeLimits, wallUs: number, now: number) {
    this.#limits = limits;
    this.#offsetUs = wallUs - now;
  }

  /** Returns the date, in microseconds since 1970. */
  read(wallUs: number, now: number): number {
    const { jumpUs, jumpDoubtedUs } = this.#limits;
    const offsetUs = wallUs - now;
    if (Math.abs(offsetUs - this.#offsetUs) <= jumpUs) return this.follow(wallUs, now);
    if (this.#jump === undefined || Math.abs(offsetUs - this.#jump.offsetUs) > jumpUs) {
      this.#jump = { offsetUs, at: now };
    }
    return now - this.#jump.at < jumpDoubtedUs ? now + this.#offsetUs : this.follow(wallUs, now);
  }

  /** Believes the wall clock at once. */
  follow(wallUs: number, now: number): number {
    this.#offsetUs = wallUs - now;
    this.#jump = undefined;
    return wallUs;
  }
}
