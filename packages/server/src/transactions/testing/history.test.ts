import type { CommitEntry, ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import { describe, expect, it } from 'vitest';
import { faultIn, type History, type Submitted } from './history.js';

// reason: the test names its own spaces and replicas.
const [A, B] = ['a', 'b'] as unknown as readonly [SpaceId, SpaceId];
const client = 'client' as ReplicaId;
const server = 'server' as ReplicaId;

/** An update that was made in A and appends to a list in both spaces. */
const made = (seq: number, sinceMs: number, toldMs: number | undefined): Submitted => ({
  home: A, sinceMs, toldMs,
  update: {
    id: { replica: client, seq }, lamport: seq, name: 'work', version: 1, at: 0, context: { csn: 0, vector: {} },
    args: { id: `u${seq}`, key: 'x', how: 'append', writes: [A, B], reads: [] },
  },
});

/** Its commits. `seen` is the last item that it has found in both lists. */
const commits = (seq: number, csn: number, at: number, seen: string): readonly [CommitEntry, CommitEntry] => {
  const entry = { csn, at, lamport: 1, user: null, outcome: { kind: 'applied' } } as const;
  const id = { replica: client, seq };
  return [
    { ...entry, id, parts: { [B]: csn }, effects: [{ table: 'seen', key: `u${seq}`, row: { seen: { a: seen, b: seen } } }] },
    { ...entry, id: { replica: server, seq: csn }, of: { space: A, csn, id }, effects: [] },
  ];
};

function historyOf(pairs: readonly (readonly [CommitEntry, CommitEntry])[], more: Partial<History> = {}): History {
  return {
    commits: new Map([[A, pairs.map(([one]) => one)], [B, pairs.map(([, one]) => one)]]),
    updates: [made(1, 0, 10), made(2, 20, 30)], reads: [], ...more,
  };
}

const good = [commits(1, 1, 5, ''), commits(2, 2, 25, 'u1')] as const;

describe('the checks of a history', () => {
  it('find nothing wrong in a good one', () => {
    const reads = [{ sinceMs: 15, csns: new Map([[A, 1], [B, 1]]) }, { sinceMs: 0, csns: new Map([[B, 0]]) }];
    expect(faultIn(historyOf(good, { reads }))).toBeUndefined();
  });

  const [[a1, b1], [a2, b2]] = good;
  it.each<[string, History, string]>([
    ['a commit in one space only', historyOf(good, { commits: new Map([[A, [a1, a2]], [B, [b1]]]) }), 'an update happens in all its spaces or in none: 2 is in a instead of a,b'],
    ['a commit without its home', historyOf(good, { commits: new Map([[A, [a1]], [B, [b1, b2]]]) }), 'an update happens in all its spaces or in none: 2 is in b, but not in its home'],
    ['a lost update', historyOf([commits(1, 1, 5, '')]), '2 was acknowledged and is lost'],
    ['a second commit', historyOf(good, { commits: new Map([[A, [a1, a2]], [B, [b1, b2, { ...b2, csn: 3, at: 30 }]]]) }), 'an update is committed once: 2 is in b twice'],
    ['a read of old rows', historyOf([commits(1, 1, 5, ''), commits(2, 2, 25, '')]), 'updates are serializable: 2 saw  in a instead of u1'],
    ['a timestamp below that of an earlier update', historyOf(good, { updates: [made(1, 40, 50), made(2, 20, 30)] }), '1 was made after 2, but has no later timestamp'],
    ['half an update in a read', historyOf(good, { reads: [{ sinceMs: 0, csns: new Map([[A, 1], [B, 0]]) }] }), 'a read shows one moment: a read of a,b has only a part of 1'],
    ['a read without an acknowledged update', historyOf(good, { reads: [{ sinceMs: 15, csns: new Map([[B, 0]]) }] }), 'a read of b lacks 1, which was acknowledged before'],
  ])('find %s', (_what, history, fault) => {
    expect(faultIn(history)).toBe(fault);
  });
});
