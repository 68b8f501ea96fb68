/** Simulates a loss of commits. `npm run sim -- --world set-back --seeds A..B` runs more. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test('devices notice an old or empty disk, and go on once it is accepted', () => mustHold(1, 12, WORLDS['set-back']));

test('programs read the past while the database loses commits', () => mustHold(1, 3, WORLDS['lost-past']));
