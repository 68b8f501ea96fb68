/**
 * Shares the time of a node's thread between users. Steps do not say what work costs: one step may
 * split a long text into words. So updates and reports are timed. While other users are at work,
 * one user gets half of the time at most, and rests after each long piece of work.
 */
import type { Sharer } from '../../clients/shares.js';

/** A user may be this far ahead without a rest. */
const BURST_MS = 40;
/** A user counts as being at work for this long. */
const ACTIVE_MS = 10_000;
/** The rest after code of the app had to be stopped, even if nobody else is at work. */
const REST_AFTER_STOP_MS = 2_000;
/** Longer work earns no longer rest, because it has probably stood at a breakpoint. */
const REST_MS_MAX = 3_000;

export class UserTime {
  /** For each user who is ahead, when the others will have had as much time. */
  readonly #evenAtMs = new Map<Sharer, number>();
  #lastUser: Sharer;
  #lastMs = -Infinity;
  /** When a user other than `#lastUser` was last at work. */
  #otherMs = -Infinity;
  #sweptMs = 0;

  /** All times are those of a monotonic clock. */
  spend(user: Sharer, fromMs: number, toMs: number): void {
    if (user !== this.#lastUser) this.#otherMs = this.#lastMs;
    this.#lastUser = user;
    this.#lastMs = toMs;
    if (toMs > fromMs && fromMs - this.#otherMs < ACTIVE_MS) {
      this.#add(user, fromMs, toMs - fromMs + Math.min(toMs - fromMs, REST_MS_MAX));
    }
  }

  stopped(user: Sharer, nowMs: number): void {
    this.#add(user, nowMs, REST_AFTER_STOP_MS);
  }

  aheadMs(user: Sharer, nowMs: number): number {
    return Math.max(0, (this.#evenAtMs.get(user) ?? 0) - nowMs);
  }

  mustRest(user: Sharer, nowMs: number): boolean {
    return this.aheadMs(user, nowMs) > BURST_MS;
  }

  #add(user: Sharer, nowMs: number, ms: number): void {
    this.#evenAtMs.set(user, nowMs + this.aheadMs(user, nowMs) + ms);
    if (nowMs - this.#sweptMs < ACTIVE_MS) return;
    this.#sweptMs = nowMs;
    for (const [other, atMs] of this.#evenAtMs) if (atMs <= nowMs) this.#evenAtMs.delete(other);
  }
}
