/** Simulates snapshots. `npm run sim -- --world snapshots --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';

test('a simulation in which peers take snapshots keeps every guarantee', () => mustHold(1, 3, { snapshots: 1 }));
