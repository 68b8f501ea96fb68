/** Simulates releases of an app. `npm run sim -- --world releases --seeds A..B` runs more. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test('no value is lost while releases are shipped and taken back', () => mustHold(1, 16, WORLDS['releases']));

test.each([
  ['a rejected edit of a failed row does not feed later edits', 1006],
  ['a backend does not settle a failed row with defaults', 1010],
  ['a device shows nothing of an edit of a failed row after a rollback', 113263],
  ['a page stays outdated after it has closed the space with the migrated rows', 380238228],
])('%s', (_, seed) => mustHold(seed, seed, WORLDS['releases']));
