/** `npm run sim -- --world morning --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { MORNING } from './morning.js';
import { mustHold } from './sweep.js';

test('peers that were closed while online sync when they start in an outage', () => mustHold(1, 4, MORNING));
