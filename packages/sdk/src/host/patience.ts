/**
 * Limits how long the host waits for a store. Some browser transactions neither complete nor fail,
 * and without a limit everything would wait for them without an error. The time is counted in short
 * timers (ticks), not read from the clock: a frozen page has not really waited, and its timers
 * stand still.
 */
import { OxbowError } from '../protocol/index.js';
import type { Clock } from '../drivers/clock.js';
import * as limits from '../protocol/data/limits.js';

/** Calls `end` after this many ticks, unless the returned function is called before. */
export function patience(clock: Clock, ticks: number, end: () => void): () => void {
  let stop: () => void = ticks > 0
    ? clock.after(limits.storeTickMs, () => { stop = patience(clock, ticks - 1, end); })
    // Answers may have arrived while the page was frozen. Let them be handled first.
    : clock.after(limits.lateGraceMs, end);
  return () => stop();
}

export const storeSilent = (code = 'store-failed'): OxbowError =>
  new OxbowError(code, 'The store does not answer. Keep the app running until it has synced.');
