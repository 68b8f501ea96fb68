/** Simulates saves of whole rows. `npm run sim -- --world saves --seeds A..B` runs more. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test('a put erases no unseen write among spaces, tabs, peers and partitions, or on a database', () =>
  mustHold(1, 20, WORLDS['saves']));
