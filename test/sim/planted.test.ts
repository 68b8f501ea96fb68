/**
 * Breaks our sources on purpose, and checks that the simulation notices. planted.long.test.ts does
 * the same with all other planted bugs.
 */
import { afterAll, describe, expect, test } from 'vitest';
import { isAtLength } from '../chance.js';
import { seedsByBug, QUICK_BUGS } from './bugs/all.js';
import { PAXOS_BUGS } from './bugs/paxos.js';
import { endHunts, mustCatch } from './bugs/planted.js';

afterAll(endHunts);

describe('the simulation catches a program in which', () => {
  test.each(isAtLength ? QUICK_BUGS : QUICK_BUGS.slice(0, 1))('$what ($name)', (bug) =>
    mustCatch(bug, seedsByBug()[bug.name]));
});

test.each(PAXOS_BUGS.slice(0, 1))('a stale or missing seed fails, and names the command that refreshes it', async (bug) => {
  const command = 'npm run sim -- --refresh-seeds';
  await expect(mustCatch({ ...bug, put: bug.find }, 1)).rejects.toThrow(command);
  await expect(mustCatch(bug, undefined)).rejects.toThrow(command);
});
