/**
 * The only timer of a server. The server asks for a new time in almost every round of its work,
 * often thousands of times a second. Creating and cancelling a timer each time would be slow. So a
 * timer that fires early enough is kept. When it fires too early, it sets the next one.
 */
import type { HostClock } from '../../drivers/process/host-clock.js';

export class Wake {
  readonly #clock: Pick<HostClock, 'now' | 'after'>;
  readonly #ring: () => void;
  #wishMs: number | undefined;
  /** When the present timer fires. */
  #setMs: number | undefined;
  #cancel: () => void = () => undefined;

  constructor(clock: Pick<HostClock, 'now' | 'after'>, ring: () => void) {
    this.#clock = clock;
    this.#ring = ring;
  }

  /**
   * Calls `ring` once, at this time (in milliseconds since 1970) or a little later. This replaces
   * the time of an earlier call. Undefined cancels the call.
   */
  at(atMs: number | undefined): void {
    this.#wishMs = atMs;
    if (atMs === undefined || (this.#setMs !== undefined && this.#setMs <= atMs)) return;
    this.#cancel();
    this.#set(atMs, atMs - this.#clock.now());
  }

  #set(atMs: number, delayMs: number): void {
    this.#setMs = atMs;
    this.#cancel = this.#clock.after(Math.max(0, delayMs), () => this.#went(atMs));
  }

  #went(setMs: number): void {
    this.#setMs = undefined;
    const wishMs = this.#wishMs;
    if (wishMs === undefined) return;
    // If the clock was set back while this timer ran, it shows a time before `setMs`. But the timer
    // has fired, so at least `setMs` is reached.
    const nowMs = Math.max(setMs, this.#clock.now());
    if (nowMs < wishMs) {
      this.#set(wishMs, wishMs - nowMs);
      return;
    }
    this.#wishMs = undefined;
    this.#ring();
  }
}
