/** Simulates presence. `npm run sim -- --world presence --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';

test('a simulation with presence keeps every guarantee', () => mustHold(1, 16, { presence: 1 }));
