/**
 * The clock and the timers of the server. In the simulation, another object with virtual time takes
 * their place.
 */
import type { Uptime } from '../../space/running/server-context.js';
import { afterTurnEnd, atTurnEnd } from './turn-end.js';

export interface HostClock {
  /** Wall time, ms since 1970. */
  now(): number;
  /**
   * The same without short errors (time/steady-date.ts), for dates that are stored or signed.
   * Default: `now`.
   */
  readonly date?: () => number;
  /** For `ServerContext.uptime`. Default: rules get none. */
  readonly uptime?: Uptime;
  /** Runs `task` once, at or after `now() + delayMs`. Returns a function that cancels it. */
  after(delayMs: number, task: () => void): () => void;
  /**
   * Runs `task` at the end of this turn of the event loop, after everything that has already
   * arrived.
   */
  soon(task: () => void): void;
  /** Runs `task` in the same turn, after all tasks of `soon`. Default: `soon`. */
  readonly last?: (task: () => void) => void;
}

/** Timers take delays of at most 31 bits. A longer one would fire at once. */
const TIMER_MS_MAX = 0x7fff_ffff;

export const systemClock: HostClock = {
  now: () => Date.now(),
  after(delayMs, task) {
    const timer = setTimeout(task, Math.min(Math.max(0, delayMs), TIMER_MS_MAX));
    return () => clearTimeout(timer);
  },
  // A microtask would be too early. The data of each socket arrives in its own callback, and
  // microtasks run between two callbacks.
  soon: atTurnEnd,
  last: afterTurnEnd,
};
