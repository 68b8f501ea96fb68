/**
 * Gives timestamps by the clock of the database, TrueTime-style. A commit needs its timestamp when
 * it is executed, before the database sees it. But each batch returns what that clock showed
 * between question and answer, so the node always knows an interval around it:
 *
 * 1. A timestamp is at least the upper end, and above all that the node has given or heard of.
 * 2. Nobody is told of a commit before the lower end has passed it (commit wait). Its batch reads
 *    the clock after the commit was made, so usually there is nothing to wait for.
 *
 * The clocks of the nodes do not matter, only their rates.
 */
import { isDate } from '../../time/timestamps.js';

/** How much faster or slower than the node's clock that of the database may run. */
const DRIFT = 0.0005;
/** A longer wait means that the database's clock was set back. Commits then go on without it. */
const WAIT_MAX_US = 250_000;

export class DatabaseTime {
  readonly #monotonicMs: () => number;
  /** What the database's clock showed at least and at most, at the monotonic time `atUs`. */
  #known = { low: 0, high: 0, atUs: 0 };
  #highestUs = 0;

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  /** The highest timestamp that the node has given, heard of, or declared as passed. */
  get highestUs(): number {
    return this.#highestUs;
  }

  get earliestUs(): number {
    const { low, atUs } = this.#known;
    return low + (this.#monotonicMs() * 1_000 - atUs) * (1 - DRIFT);
  }

  get #latestUs(): number {
    const { high, atUs } = this.#known;
    return high + (this.#monotonicMs() * 1_000 - atUs) * (1 + DRIFT);
  }

  /** Call this when a statement has returned that was sent at the monotonic time `sentMs`. */
  read(clockUs: number, sentMs: number): void {
    const [earliest, latest] = [this.earliestUs, this.#latestUs];
    const atUs = this.#monotonicMs() * 1_000;
    const high = clockUs + (atUs - sentMs * 1_000) * (1 + DRIFT);
    const wasSet = clockUs > latest || high < earliest;
    this.#known = wasSet
      ? { low: clockUs, high, atUs }
      : { low: Math.max(clockUs, earliest), high: Math.min(high, latest), atUs };
  }

  /** All later timestamps are above this one. */
  raise(timestampUs: number): void {
    this.#highestUs = Math.max(this.#highestUs, timestampUs);
  }

  next(leastUs = 0): number {
    let us = Math.max(Math.ceil(this.#latestUs), this.#highestUs + 1, leastUs);
    while (isDate(us)) us += 1;
    this.#highestUs = us;
    return us;
  }

  /** The next batch stores the answer, so it holds for later owners of the spaces, too. */
  hasPassed(timestampUs: number): boolean {
    if (this.earliestUs <= timestampUs) return false;
    this.raise(timestampUs);
    return true;
  }

  /** How long the commit wait for this timestamp still takes. */
  waitMs(timestampUs: number): number {
    const leftUs = timestampUs - this.earliestUs;
    return leftUs < 0 || leftUs > WAIT_MAX_US ? 0 : Math.floor(leftUs / 1_000) + 1;
  }
}
