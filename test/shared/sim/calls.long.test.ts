/** Simulates calls over HTTP. `npm run sim -- --world calls --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test('calls take effect once together with the other features', () => mustHold(1, 12, WORLDS['calls']));

test('calls take effect once through the followers of a cluster', () => mustHold(1, 4, { ...WORLDS['cluster'], calls: 1 }));

test('calls take effect once while groups are split and merged', () => mustHold(1, 2, { calls: 1, regrouping: 1 }));

test('a greedy caller stays within the memory for calls, and keeps nobody out', () => mustHold(1, 3, WORLDS['answers']));
