/**
 * Simulates shared text and watches. `npm run sim -- --world text --seeds A..B` runs more seeds.
 */
import { test } from 'vitest';
import { mustHold } from './sweep.js';

test('a simulation with a shared text and watches keeps every guarantee', () => mustHold(1, 30, { text: 1 }));
