/**
 * Notices that the computer has slept. The system's monotonic clock stands still during sleep. So a
 * leader that wakes up would believe that its lease is still valid, although another node may lead
 * by now.
 *
 * The wall clock goes on during sleep. If it is further ahead of the monotonic clock than before,
 * the computer has slept, or somebody has set the clock. Both look the same from here. So the wall
 * clock is used only to notice sleep, and never to measure how long a lease lasts.
 */
import { uptime } from 'node:os';

/** The wall clock counts whole milliseconds, so a difference of up to this size means nothing. */
const NOISE_MS = 2;
const TRIES = 10;

/** Returns a function that tells whether the computer may have slept since its last call. */
export function sleepWatch(
  monotonicMs: () => number = () => performance.now(), wallMs: () => number = () => Date.now(),
): () => boolean {
  /** How far the wall clock is ahead of the monotonic one. */
  const difference = (): number => {
    for (let tries = 1; ; tries++) {
      const before = monotonicMs();
      const wall = wallMs();
      // On a busy machine, the process may be interrupted between the two clocks. That would look
      // like a sleep at the next call.
      if (monotonicMs() - before < 1 || tries === TRIES) return wall - before;
    }
  };
  let aheadMs = difference();
  return () => {
    const changeMs = difference() - aheadMs;
    if (Math.abs(changeMs) <= NOISE_MS) return false;
    aheadMs += changeMs;
    return changeMs > 0;
  };
}

/**
 * `sleepWatch` reports a sleep only once. But a node of a partitioned cluster has several
 * groups, and each must hear of the sleep. Otherwise it would answer reads by an old lease. Returns
 * a function that makes such a watch for one more group.
 */
export function sharedSleepWatch(hasSlept: () => boolean): () => () => boolean {
  let sleeps = 0;
  return () => {
    let known = sleeps;
    return () => {
      if (hasSlept()) sleeps += 1;
      const isNews = sleeps > known;
      known = sleeps;
      return isNews;
    };
  };
}

/**
 * Returns a function that tells how long the computer has slept since this call, in milliseconds.
 * The system's uptime goes on during sleep, and does not change when the wall clock is set. It is
 * slow to read and only exact to a second, so ask only after `sleepWatch` has noticed something.
 */
export function sleepMeter(): () => number {
  const difference = (): number => uptime() * 1_000 - performance.now();
  const first = difference();
  return () => Math.max(0, difference() - first);
}
