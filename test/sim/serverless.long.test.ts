/** Simulates groups without a server. `npm run sim -- --world serverless` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test.each([1, 6, 11, 16])('a group without a server keeps every guarantee with five random seeds from %i on', (from) =>
  mustHold(from, from + 4, WORLDS['serverless'], ['no request is applied twice', 'linearizable reads']));
