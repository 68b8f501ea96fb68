/**
 * Breaks our sources on purpose, and checks that the simulation notices. planted.long.test.ts does
 * the same with all other planted bugs.
 */
import { afterAll, describe, expect, test } from 'vitest';
import { seedsByBug, QUICK_BUGS } from './bugs/all.js';
import { endHunts, hunt, SEEDS_TO_CATCH } from './bugs/planted.js';

afterAll(endHunts);

describe('the simulation catches a program in which', () => {
  test.each(QUICK_BUGS)('$what ($name)', async (bug) => {
    const found = await hunt(bug, seedsByBug()[bug.name]);
    expect(found, `no seed up to ${SEEDS_TO_CATCH} breaks the promise '${bug.breaks}'`).toBeDefined();
  });
});
