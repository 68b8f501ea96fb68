/** Simulates servers that know little of the time. `npm run sim -- --clocks 2` runs more seeds. */
import { test } from 'vitest';
import { runs } from '../../chance.js';
import { mustHold } from './sweep.js';

test('commits keep their order if wall clocks and time services are wrong', () =>
  mustHold(1, runs(6), { servers: 3, partitions: 0, programs: 2, browsers: 0, clocks: 2 }));
