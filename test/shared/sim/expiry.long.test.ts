/** `npm run sim -- --world expiry --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test.each(['expiry', 'expiry-combined', 'expiry-recovery'])('the world %s keeps every guarantee with three random seeds', (name) =>
  mustHold(1, 3, WORLDS[name] ?? {}));
