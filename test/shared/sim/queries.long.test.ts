/** Simulates named queries. `npm run sim -- --world queries --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test('named queries keep every guarantee together with the other features', () => mustHold(1, 12, WORLDS['queries']));

test('named queries keep every guarantee while groups are split and merged', () => mustHold(1, 2, { queries: 1, regrouping: 1 }));
