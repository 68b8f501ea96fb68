/**
 * Checks that the simulation finds the planted bugs, which are mistakes that we add to our sources
 * on purpose. planted.test.ts does the same with a few of them that are found quickly. In CI they
 * take turns (../rotation.ts).
 */
import { afterAll, describe, expect, test } from 'vitest';
import { inPart, partOfThisRun } from '../rotation.js';
import { ALL_BUGS, QUICK_BUGS, seedsByBug } from './bugs/all.js';
import { endHunts, hunt, SEEDS_TO_CATCH } from './bugs/planted.js';

afterAll(endHunts);

describe('the simulation catches a program in which', () => {
  test.each(inPart(ALL_BUGS, partOfThisRun()).filter((bug) => !QUICK_BUGS.includes(bug)))('$what ($name)', async (bug) => {
    const found = await hunt(bug, seedsByBug()[bug.name]);
    expect(found, `no seed up to ${SEEDS_TO_CATCH} breaks the promise '${bug.breaks}'`).toBeDefined();
  });
});
