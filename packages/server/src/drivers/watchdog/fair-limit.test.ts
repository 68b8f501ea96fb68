import { expect, test } from 'vitest';
import { withFairLimit } from './fair-limit.js';

test.each([
  ['has the processor for itself', 1, false, [100]],
  ['gets an eighth of the time', 1 / 8, false, [100, 200, 400, 800]],
  ['cannot be told from other busy threads', 1, true, [100, 200, 400]],
  ['only sleeps', 0, false, [100, 200, 400, 800, 1_600, 3_200, 6_400]],
])('endless code whose thread %s gets its share of time, and is then stopped', (_what, share, includesOthers, expected) => {
  const runs: number[] = [];
  const time = { usedMs: () => share * runs.reduce((sum, ms) => sum + ms, 0), includesOthers: () => includesOthers };
  const ran = withFairLimit(100, time, (allowedMs) => {
    runs.push(allowedMs);
    return { kind: 'stopped', why: 'time' } as const;
  });
  expect([ran.why, runs]).toEqual(['time', expected]);
});
