/** Simulates servers that know little of the time. `npm run sim -- --clocks 2` runs more seeds. */
import { expect, test } from 'vitest';
import { runs } from '../chance.js';
import { runSeed } from './run.js';

test.each([1, 2, 3, 4, 5, 6].slice(0, runs(6)))('commits keep their order if wall clocks and time services are wrong, with seed %i', (seed) => {
  const scene = { servers: 3, partitions: 0, programs: 2, browsers: 0, clocks: 2 };
  expect(runSeed(seed, { scene }).violation).toBeUndefined();
});
