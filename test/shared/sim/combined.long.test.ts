/** Simulates features together. `npm run sim -- --world combined --seeds A..B` runs more seeds. */
import { test } from 'vitest';
import { USUAL_CHECKS } from './checks/coverage.js';
import type { Feature } from './combined.js';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test.each([1, 11, 21])('features that are on together keep every guarantee with ten random seeds from %i on', (from) =>
  mustHold(from, from + 9, WORLDS['combined'], USUAL_CHECKS));

test('tabs keep every guarantee while spaces are erased', () =>
  mustHold(1, 4, { combined: 1, servers: 1, browsers: 1, features: ['erasure', 'several spaces', 'closed spaces', 'undo stack'] }));

test('updates keep their order when a store fails to read the unsent ones', () => mustHold(1, 6, WORLDS['unreadable']));

test('commits that are gathered for one rebase keep every guarantee', () => mustHold(1, 6, WORLDS['gathered-commits']));

test('members who leave a workspace keep every guarantee', () => mustHold(1, 4, WORLDS['workspaces']));

test('spaces that are kept offline follow ending rights, erasures and a restore', () => mustHold(1, 10, WORLDS['offline']));

test('an update is rejected with one of another space that was rejected under a new id', () => {
  const features: Feature[] = ['rights from rows', 'files', 'feed', 'closed spaces', 'restore', 'erasure', 'several spaces'];
  return mustHold(512, 512, { combined: 1, browsers: 0, features, lean: 0 });
});
