/** Simulates constraints. `npm run sim -- --world constraints --seeds A..B` runs more. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test('constraints hold among spaces, peers and partitions, and in a release that adds one', () =>
  mustHold(1, 20, WORLDS['constraints']));
