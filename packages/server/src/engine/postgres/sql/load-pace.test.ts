import { setImmediate as nextRound } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { noteConnection } from '../../../drivers/process/turn-end.js';
import { LoadPace } from './load-pace.js';

beforeEach(() => { vi.useFakeTimers({ toFake: ['performance'] }); });
afterEach(() => { vi.useRealTimers(); });

/** A round of the event loop takes 1 ms here. Returns how long the second statement waits. */
async function restAfter(statementMs: number, connections: number): Promise<number> {
  const pace = new LoadPace();
  await pace.run(async () => vi.advanceTimersByTime(statementMs));
  const endedMs = performance.now();
  let startedMs: number | undefined;
  void pace.run(async () => { startedMs = performance.now(); });
  for (let round = 0; startedMs === undefined; round++) {
    if (round < connections) noteConnection();
    vi.advanceTimersByTime(1);
    await nextRound();
  }
  return startedMs - endedMs;
}

test('a load does not rest if no connection arrives', async () => {
  expect(await restAfter(100, 0)).toBeLessThan(5);
});

test('a load goes on when the last connection has been accepted', async () => {
  const restMs = await restAfter(100, 50);
  expect(restMs).toBeGreaterThanOrEqual(50);
  expect(restMs).toBeLessThan(60);
});

test.each([[20, 180], [60_000, 500]])('in an endless flood, a statement of %i ms is followed by a rest of about %i ms', async (statementMs, expectedMs) => {
  const restMs = await restAfter(statementMs, Infinity);
  expect(restMs).toBeGreaterThanOrEqual(expectedMs);
  expect(restMs).toBeLessThan(expectedMs + 30);
});
