/** Simulates files. `npm run sim -- --world files --seeds A..B` runs more seeds. */
import { describe, expect, test } from 'vitest';
import { PLACES } from './files/draw.js';
import { runSeed } from './run.js';
import { mustHold } from './sweep.js';

describe('a simulation of devices and servers with files', () => {
  test.each(PLACES)('keeps every guarantee with three random seeds: %s', async (place) => {
    await mustHold(1, 3, { uploads: 1, faults: { uploads: { place } } });
  });

  test('stores, loses and collects files, and has the same trace again', () => {
    const uploads = { place: 'alone', flipEveryMs: 300 } as const;
    const [first, second] = [1, 1].map((seed) => runSeed(seed, { scene: { uploads: 1, faults: { uploads } } }));
    expect(first?.violation).toBeUndefined();
    expect(Math.min(first?.files?.stored ?? 0, first?.files?.lost ?? 0, first?.files?.collected ?? 0)).toBeGreaterThan(0);
    expect(second?.traceHash).toBe(first?.traceHash);
  });
});
