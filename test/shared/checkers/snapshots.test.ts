/** Tests the checks in snapshots.ts with snapshots that are known to be good or bad. */
import { describe, expect, test } from 'vitest';
import { findSnapshotFault, findWrongSum, type Snapshot, type Update } from './snapshots.js';

type Span = readonly [asked: number, answered: number];

/** By default, all updates overlap. */
const update = (name: string, commits: Update['commits'], [askedAt, answeredAt]: Span = [0, 100]): Update =>
  ({ name, commits, askedAt, answeredAt });
const snapshot = (name: string, upTo: Snapshot['upTo'], askedAt = -Infinity): Snapshot => ({ name, upTo, askedAt });

describe('snapshots of several spaces are right if', () => {
  test('each one continues the one before', () =>
    expect(findSnapshotFault(
      [update('u1', { a: 1 }), update('u2', { a: 2, b: 1 }), update('u3', { b: 2 })],
      [snapshot('r1', { a: 1, b: 0 }), snapshot('r2', { a: 2, b: 1 }), snapshot('r3', { a: 2, b: 2 }), snapshot('r4', { a: 0, b: 0 })],
    )).toBeUndefined());
  test('they show different spaces', () =>
    expect(findSnapshotFault([update('u1', { a: 1, b: 1 })], [snapshot('r1', { a: 1 }), snapshot('r2', { b: 0 })])).toBeUndefined());
  test('they lack an update that was not reported yet', () =>
    expect(findSnapshotFault([update('u1', { a: 1 }, [0, 5])], [snapshot('r1', { a: 0 }, 4)])).toBeUndefined());
});

describe('a fault is found if', () => {
  test('a snapshot shows an update in only one of its spaces', () => {
    const updates = [update('u1', { a: 1, b: 1 }), update('u2', { a: 2, b: 2 })];
    expect(findSnapshotFault(updates, [snapshot('r1', { a: 1, b: 0 })]))
      .toEqual({ name: 'half an update', words: 'r1 has u1 in a, but not in b.' });
    expect(findSnapshotFault(updates, [snapshot('r1', { a: 1, b: 2 })]))
      .toEqual({ name: 'half an update', words: 'r1 has u2 in b, but not in a.' });
  });
  test('two snapshots disagree on which commit came first', () =>
    expect(findSnapshotFault(
      [update('u1', { a: 1 }), update('u2', { b: 1 })], [snapshot('r1', { a: 1, b: 0 }), snapshot('r2', { a: 0, b: 1 })],
    )).toEqual({
      name: 'long fork',
      words: 'r2 has commit 1 of b, but not commit 1 of a. r1 has it the other way round.',
    }));
  test('a snapshot has the later of two updates, but not the earlier one', () =>
    expect(findSnapshotFault(
      [update('u1', { a: 1 }, [0, 1]), update('u2', { b: 1 }, [2, 3])], [snapshot('r1', { a: 0, b: 1 })],
    )).toEqual({
      name: 'causal reverse',
      words: 'r1 does not have u1 in a. But it has u2 in b, which was requested after u1 was reported as committed.',
    }));
  test('a snapshot lacks an update that was reported before', () =>
    expect(findSnapshotFault([update('u1', { a: 1 }, [0, 1])], [snapshot('r1', { a: 0 }, 2)])).toEqual({
      name: 'old snapshot',
      words: 'r1 does not have u1 in a, which was reported as committed before the snapshot was requested.',
    }));
});

test('the one bad snapshot among ten thousand is found', () => {
  const spaces = ['a', 'b', 'c', 'd'];
  // Update 7 changes the spaces a and d, update 8 changes b and a, and so on.
  const counts = new Map(spaces.map((space) => [space, 0]));
  const updates: Update[] = [];
  const snapshots: Snapshot[] = [];
  for (let i = 0; i < 10_000; i++) {
    const changed = [spaces[i % 4] ?? '', spaces[(i * 3 + 2) % 4] ?? ''];
    for (const space of new Set(changed)) counts.set(space, (counts.get(space) ?? 0) + 1);
    updates.push(update(`u${i}`, Object.fromEntries(changed.map((space) => [space, counts.get(space) ?? 0])), [2 * i, 2 * i + 1]));
    snapshots.push(snapshot(`r${i}`, Object.fromEntries(counts), 2 * i + 1));
  }
  expect(findSnapshotFault(updates, snapshots)).toBeUndefined();
  const upTo: Snapshot['upTo'] = snapshots[5_000]?.upTo ?? {};
  expect(findSnapshotFault(updates, [...snapshots, snapshot('bad', { ...upTo, c: (upTo['c'] ?? 0) - 1 })])?.words).toContain('bad');
});

test('a wrong sum of all accounts is found', () => {
  const right = { name: 'r1', money: { ann: 12, bob: 8 } };
  expect(findWrongSum([right], 20)).toBeUndefined();
  expect(findWrongSum([right, { name: 'r2', money: { ann: 12, bob: 10 } }], 20))
    .toBe('r2 found 22 in all accounts together instead of 20: ann has 12, bob has 10.');
});
