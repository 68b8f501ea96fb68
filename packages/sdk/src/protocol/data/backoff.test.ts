import { expect, test } from 'vitest';
import { Backoff, backoffMs } from './backoff.js';

const BOUNDS = { baseMs: 100, maxMs: 1_000 };

test('pauses grow up to their limit, and stay there after any number of failures', () => {
  const pauses = [0, 1, 3, 4, 5_000].map((earlier) => backoffMs(BOUNDS, earlier));
  expect(pauses).toEqual([100, 200, 800, 1_000, 1_000]);
  expect(backoffMs({ ...BOUNDS, growth: 3 }, 2)).toBe(900);
});

test('half of a pause is random, and a success makes the next pause short again', () => {
  const draws = [0, 0.999, 0.999, 0];
  const backoff = new Backoff(BOUNDS, () => draws.shift() ?? NaN);
  expect([backoff.nextMs(), backoff.nextMs(), backoff.nextMs(300)]).toEqual([50, 200, 300]);
  backoff.succeeded();
  expect(backoff.nextMs()).toBe(50);
});
