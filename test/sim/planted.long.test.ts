/**
 * Checks that the simulation finds the planted bugs, which are mistakes that we add to our sources
 * on purpose. planted.test.ts does the same with a few of them that are found quickly.
 */
import { afterAll, describe, test } from 'vitest';
import { ALL_BUGS, QUICK_BUGS, seedsByBug } from './bugs/all.js';
import { endHunts, mustCatch } from './bugs/planted.js';

afterAll(endHunts);

describe('the simulation catches a program in which', () => {
  test.each(ALL_BUGS.filter((bug) => !QUICK_BUGS.includes(bug)))('$what ($name)', (bug) =>
    mustCatch(bug, seedsByBug()[bug.name]));
});
