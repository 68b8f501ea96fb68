import { describe, expect, test } from 'vitest';
import { gatheredCharsMax, gatherMs } from '../../protocol/data/limits.js';
import type { SpaceId } from '../../protocol/index.js';
import { committed, foreign } from '../testing/one-space.js';
import { GatheredCommits, type Arrived } from './gathered-commits.js';

// reason: both are valid names.
const [SHOP, STOCK] = ['shop', 'stock'] as [SpaceId, SpaceId];

function commits(space: SpaceId, csns: readonly number[], chars = 100): Arrived {
  const entries = csns.map((csn) => committed(csn, foreign(['other', csn, csn], ['remove', { id: 'a' }])));
  return { message: { kind: 'commits', space, history: 'h', entries }, chars };
}

const leave = (space: SpaceId): Arrived => ({ message: { kind: 'leave', space }, chars: 10 });

const textOf = (ready: readonly Arrived[]): string[] => ready.map(({ message }) =>
  `${message.space} ${message.kind === 'commits' ? message.entries.map(({ csn }) => csn).join() : message.kind}`);

/** Both spaces are at commit 0, and a message of the shop has made five updates run again. */
function afterLongRebase() {
  const gathered = new GatheredCommits(() => ({ history: 'h', csn: 0 }));
  gathered.noteRebase(SHOP, 5);
  const add = (...group: Arrived[]) => textOf(gathered.add(group, 0));
  return { gathered, add };
}

describe('after a long rebase, commits', () => {
  test('wait until they are as many as its runs', () => {
    const { gathered, add } = afterLongRebase();
    expect(add(commits(SHOP, [1, 2]), commits(STOCK, [1]))).toEqual([]);
    expect(gathered.csnOf(SHOP)).toBe(2);
    expect(add(commits(SHOP, [3]), commits(STOCK, [2]))).toEqual(['shop 1,2,3', 'stock 1,2']);
    expect(add(commits(SHOP, [4]))).toEqual(['shop 4']);
  });

  test('wait only for a limited time after the first of them, and up to a limited size', () => {
    const { gathered, add } = afterLongRebase();
    add(commits(SHOP, [1]));
    gathered.add([commits(SHOP, [2])], gatherMs - 1);
    expect(gathered.deadlineMs).toBe(gatherMs);
    expect(add(commits(SHOP, [3], gatheredCharsMax))).toEqual(['shop 1,2,3']);
    expect(gathered.deadlineMs).toBe(Infinity);
  });

  test.each([
    ['another message of their space', leave(SHOP), 'shop leave'],
    ['commits that follow a gap', commits(SHOP, [3]), 'shop 3'],
  ])('are applied before %s', (_what, next, text) => {
    const { add } = afterLongRebase();
    add(commits(SHOP, [1]));
    expect(add(leave(STOCK))).toEqual(['stock leave']);
    expect(add(next)).toEqual(['shop 1', text]);
  });
});
