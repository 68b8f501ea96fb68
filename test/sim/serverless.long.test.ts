/** Simulates groups without a server. `npm run sim -- --world serverless` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';

test.each([1, 6, 11, 16])('a group without a server keeps every guarantee with five random seeds from %i on', (from) =>
  mustHold(from, from + 4, { serverless: 1 }));
