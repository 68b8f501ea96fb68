/**
 * Waits for less than a millisecond, which no timer of Node can. The thread sleeps in the kernel,
 * so it uses no processor time, but it serves nobody meanwhile. So naps are short and rationed.
 */

/** A timer is good enough for a longer wait. */
const NAP_US_MAX = 700;
/** The part of all time that may be slept, and how much of that can be saved up. */
const SHARE = 0.1;
const SAVED_US_MAX = 3_000;
const US = 1_000;

/** Sleeps for that long and returns true, or returns false at once. */
export type Nap = (waitUs: number) => boolean;

const cell = new Int32Array(new SharedArrayBuffer(4));
const block = (ms: number): void => void Atomics.wait(cell, 0, 0, ms);

export function naps(monotonicMs: () => number, sleep: (ms: number) => void = block): Nap {
  let [savedUs, countedMs] = [0, monotonicMs()];
  return (waitUs) => {
    if (waitUs > NAP_US_MAX) return false;
    const nowMs = monotonicMs();
    savedUs = Math.min(SAVED_US_MAX, savedUs + (nowMs - countedMs) * US * SHARE);
    countedMs = nowMs;
    if (savedUs < waitUs) return false;
    sleep(waitUs / US);
    // On a busy machine a nap lasts longer, and then there are fewer.
    savedUs -= (monotonicMs() - nowMs) * US;
    return true;
  };
}
