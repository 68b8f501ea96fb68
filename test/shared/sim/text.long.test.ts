/**
 * Simulates shared text and watches. `npm run sim -- --world text --seeds A..B` runs more seeds.
 */
import { test } from 'vitest';
import { USUAL_CHECKS } from './checks/coverage.js';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test('a simulation with a shared text and watches keeps every guarantee', () =>
  mustHold(1, 30, WORLDS['text'], USUAL_CHECKS));

test('a change of a block follows its words past a line that was replaced', () =>
  mustHold(75_200_161, 75_200_161, WORLDS['text']));

test('a new first item splits no block if the item that it was put in front of stands elsewhere', () =>
  mustHold(956_710_588, 956_710_588, WORLDS['text']));
