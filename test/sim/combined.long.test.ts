/** Simulates features together. `npm run sim -- --world combined --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';

test.each([1, 11, 21])('features that are on together keep every guarantee with ten random seeds from %i on', (from) =>
  mustHold(from, from + 9, { combined: 1 }));
