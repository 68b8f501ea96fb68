/** Simulates features together. `npm run sim -- --world combined --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';

test.each([1, 11, 21])('features that are on together keep every guarantee with ten random seeds from %i on', (from) =>
  mustHold(from, from + 9, { combined: 1 }));

test('an update is rejected with one of another space that was rejected under a new id', () =>
  mustHold(512, 512, { combined: 1 }));
