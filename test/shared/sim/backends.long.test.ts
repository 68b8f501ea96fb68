/** Simulates backends. `npm run sim -- --world backends --seeds A..B` runs more seeds. */
import { describe, test } from 'vitest';
import { mustHold } from './sweep.js';

describe('a simulation of backends keeps every guarantee', () => {
  test('on a single server', () => mustHold(1, 30, { backends: 1, servers: 1 }));
  test('on a cluster with partitions', () => mustHold(1, 10, { backends: 1, servers: 3 }));
  test('on a database', () => mustHold(1, 10, { backends: 1, postgres: 1 }));
  test('with reports, while groups are split and merged', () =>
    mustHold(1, 4, { backends: 1, role: 'reports', regrouping: 1 }));
  test('with a feed, while groups are split and merged', () =>
    mustHold(1, 2, { backends: 1, role: 'feed', regrouping: 1 }));
});
