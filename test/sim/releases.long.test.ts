/** Simulates releases of an app. `npm run sim -- --world releases --seeds A..B` runs more. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test('no value is lost while releases are shipped and taken back', () => mustHold(1, 16, WORLDS['releases']));
