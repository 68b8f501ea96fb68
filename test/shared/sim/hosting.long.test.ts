/** `npm run sim -- --world app-code --seeds A..B` and `--world guest` run more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test.each(['app-code', 'guest'])('the world %s keeps every guarantee with ten random seeds', (name) =>
  mustHold(1, 10, WORLDS[name] ?? {}));

test.each(['long-turns', 'long-turns-postgres'])('the world %s keeps every guarantee with six random seeds', (name) =>
  mustHold(1, 6, WORLDS[name] ?? {}));
