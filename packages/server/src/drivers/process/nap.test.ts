import { expect, it } from 'vitest';
import { naps } from './nap.js';

it.each([0, 5])('sleeps for a tenth of the time at most, also if each nap lasts %i ms too long', (lateMs) => {
  let [nowMs, sleptMs] = [0, 0];
  const nap = naps(() => nowMs, (ms) => {
    nowMs += ms + lateMs;
    sleptMs += ms + lateMs;
  });
  for (; nowMs < 10_000; nowMs += 0.1) nap(500);
  expect(sleptMs / nowMs).toBeCloseTo(0.1, 2);
});

it('leaves a long wait to a timer, and really sleeps for a short one', () => {
  let aheadMs = 0;
  const nap = naps(() => performance.now() + aheadMs);
  aheadMs = 1_000;
  expect([nap(900), nap(300)]).toEqual([false, true]);
});
