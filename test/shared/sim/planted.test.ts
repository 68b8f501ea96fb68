/**
 * Breaks our sources on purpose, and checks that the simulation notices. `npm run sim -- --planted`
 * does the same with all planted bugs.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { isAtLength } from '../../chance.js';
import { QUICK_BUGS } from './bugs/all.js';
import { PAXOS_BUGS } from './bugs/paxos.js';
import { endHunts, mustCatch } from './bugs/planted.js';
import { searchFor } from './bugs/search.js';

afterAll(endHunts);

describe('the simulation catches a program in which', () => {
  test.each(isAtLength ? QUICK_BUGS : QUICK_BUGS.slice(0, 1))('$what ($name)', async (bug) => {
    await mustCatch(bug);
  });
});

describe.each(PAXOS_BUGS.filter(({ name }) => name === 'promise-not-synced'))('the search for a planted bug', (bug) => {
  function newCache() {
    const cache = mkdtempSync(join(tmpdir(), 'oxbow-planted-'));
    onTestFinished(() => rmSync(cache, { recursive: true }));
    return cache;
  }

  test('fails if no seed breaks the promise', async () => {
    await expect(mustCatch({ ...bug, put: bug.find }, [1, 2])).rejects.toThrow('None of 2 seeds breaks the promise');
  });

  test.each(['2', 'damaged'])('goes on if the cached seed is "%s", and then remembers a better one', async (cached) => {
    const cache = newCache();
    writeFileSync(join(cache, bug.name), cached);
    const lines: string[] = [];
    const search = () => searchFor([bug], (line) => lines.push(line), cache);
    expect([await search(), await search()]).toEqual([[], []]);
    const seed = readFileSync(join(cache, bug.name), 'utf8');
    expect(lines.map((line) => line.split(' s  ')[1])).toEqual([`caught by seed ${seed}, at try ${seed}`, `caught by seed ${seed}, at try 1`]);
  });

  test('names a bug that it could not catch, and goes on with the others', async () => {
    const lines: string[] = [];
    const misplaced = { ...bug, name: 'misplaced', find: 'no such source text' };
    expect(await searchFor([misplaced, bug], (line) => lines.push(line), newCache())).toEqual(['misplaced']);
    expect(lines).toEqual([expect.stringContaining('ESCAPED'), expect.stringContaining('caught by seed')]);
  });
});
