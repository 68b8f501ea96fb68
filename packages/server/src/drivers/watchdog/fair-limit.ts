/**
 * Gives code that was stopped another, longer run if its thread has not had the time that the limit
 * allows. A timer counts elapsed time, and except on Linux the watchdog's thread counts the time of
 * the whole process. Either would blame the code for the work of others.
 */
import type { Ran } from '../../space/running/app-code.js';
import type { ThreadTime } from './thread-time.js';

/** Starting and stopping take some of the time, so a call never gets quite all of it. */
const USED_SHARE = 0.8;
const FACTOR_MAX = 64;

export function withFairLimit<R extends Ran<unknown> | undefined>(
  limitMs: number, time: Pick<ThreadTime, 'usedMs'>,
  attempt: (allowedMs: number) => R,
): R {
  for (let factor = 1; ; factor *= 2) {
    const beforeMs = time.usedMs();
    const ran = attempt(limitMs * factor);
    if (ran?.kind !== 'stopped' || ran.why !== 'time' || factor >= FACTOR_MAX) return ran;
    if (time.usedMs() - beforeMs >= limitMs * USED_SHARE) return ran;
  }
}
