/** `npm run sim -- --world little-memory --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test.each(['little-memory', 'little-memory-postgres'])('the world %s keeps every guarantee', (name) =>
  mustHold(1, 6, WORLDS[name] ?? {}));
