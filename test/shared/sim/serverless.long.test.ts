/** Simulates groups without a server. `npm run sim -- --world serverless` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test.each([1, 6, 11, 16])('a group without a server keeps every guarantee with five random seeds from %i on', (from) =>
  mustHold(from, from + 4, WORLDS['serverless'], ['no request is applied twice', 'linearizable reads']));

test.each([
  ['a write of the record is fenced', 8_100_141],
  ['an old invitation is refused while a new one is saved', 8_200_030],
  ['the store is deleted before the record is read', 8_200_135],
  ['it moves to a server after a take-over, and an author then gets rows', 8_200_295],
])('a group without a server keeps every guarantee if %s', (_, seed) => mustHold(seed, seed, WORLDS['serverless']));
