import { expect, test } from 'vitest';
import { withFairLimit } from './fair-limit.js';

test.each([
  ['has the processor for itself', 1, [100]],
  ['gets an eighth of the time', 1 / 8, [100, 200, 400, 800]],
  ['only sleeps', 0, [100, 200, 400, 800, 1_600, 3_200, 6_400]],
])('endless code whose thread %s gets its share of time, and is then stopped', (_what, share, expected) => {
  const runs: number[] = [];
  const time = { usedMs: () => share * runs.reduce((sum, ms) => sum + ms, 0) };
  const ran = withFairLimit(100, time, (allowedMs) => {
    runs.push(allowedMs);
    return { kind: 'stopped', why: 'time' } as const;
  });
  expect([ran.why, runs]).toEqual(['time', expected]);
});
