import { setTimeout as sleep } from 'node:timers/promises';
import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { watchEventLoopLag } from './event-loop-lag.js';

test('a blocked event loop shows in the next scrape, and only in that one', async () => {
  const registry = new Registry();
  const read = watchEventLoopLag(registry);
  const scrape = async (): Promise<number | undefined> => {
    read();
    const metric = await registry.getSingleMetric('nodejs_eventloop_lag_p99_seconds')?.get();
    return metric?.values[0]?.value;
  };
  // The first sample only starts the clock.
  await sleep(250);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 450);
  await sleep(150);
  expect(await scrape()).toBeGreaterThan(0.25);
  expect(await scrape()).toBe(0);
});
