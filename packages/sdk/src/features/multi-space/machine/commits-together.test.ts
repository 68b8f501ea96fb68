/**
 * An update that writes to several spaces comes as one commit for each of them. The app must see
 * all of these commits at once.
 */
import { describe, expect, it } from 'vitest';
import type { CommitEntry, ReplicaId, SpaceId, SpaceMessage } from '../../../protocol/index.js';
import { CommitsTogether, partsWaitMs } from './commits-together.js';
import type { Arrived } from '../../../replica/links/gathered-commits.js';

// reason: tests name their spaces and replicas.
const space = (name: string): SpaceId => name as SpaceId;
const id = { replica: 'r' as ReplicaId, seq: 1 };

const commits = (of: string, csn: number, more: Partial<CommitEntry> = {}): SpaceMessage => ({
  kind: 'commits', space: space(of), history: 'h',
  entries: [{
    csn, at: 1, id, lamport: 1, user: null, outcome: { kind: 'applied' }, effects: [], ...more,
  }],
});
/**
 * The commit of an update that was made in space `a` and also wrote to space `b`, and its commit in
 * `b`.
 */
const whole = (csn: number, partCsn: number) => commits('a', csn, { parts: { [space('b')]: partCsn } });
const part = (csn: number, wholeCsn: number) =>
  commits('b', csn, { of: { space: space('a'), csn: wholeCsn, id } });

function bench(held: Record<string, number> = { a: 0, b: 0 }, isTransferring = true) {
  const together = new CommitsTogether((of) => held[of], {
    isReceiving: () => true, isTransferring: () => isTransferring,
  });
  const shown = (arrived: readonly Arrived[]): string[] => arrived.map(({ message }) => {
    if (message.kind !== 'commits') return `${message.space} ${message.kind}`;
    const csn = message.entries[0]?.csn ?? 0;
    held[message.space] = csn;
    return `${message.space}${csn}`;
  });
  return {
    add: (message: SpaceMessage, now = 0) => shown(together.add(message, 1, now)),
    overdue: (now: number) => shown(together.overdue(now)),
  };
}

describe('the commits of an update over several spaces', () => {
  it('are handled together, whichever comes first, with later commits that have arrived meanwhile', () => {
    const { add } = bench();
    expect(add(commits('a', 1))).toEqual(['a1']);
    expect(add(whole(2, 1))).toEqual([]);
    expect(add(commits('a', 3))).toEqual([]);
    expect(add(part(1, 2))).toEqual(['a2', 'a3', 'b1']);
    expect(add(part(2, 4))).toEqual([]);
    expect(add(whole(4, 2))).toEqual(['b2', 'a4']);
  });

  it('do not wait for spaces that are not open, or that have their commit already', () => {
    expect(bench({ a: 0 }).add(whole(1, 1))).toEqual(['a1']);
    expect(bench({ a: 0, b: 1 }).add(whole(1, 1))).toEqual(['a1']);
  });

  it('are handled as soon as all of them are here, even if those of a later update are missing', () => {
    const { add } = bench();
    expect(add(whole(1, 1))).toEqual([]);
    expect(add(whole(2, 2))).toEqual([]);
    // All commits of the first update are here, but not those of the second.
    expect(add(part(1, 1))).toEqual(['a1', 'b1']);
    expect(add(part(2, 2))).toEqual(['a2', 'b2']);
  });

  it('wait no longer when all rows of the other space arrive at once', () => {
    const { add } = bench();
    expect(add(whole(1, 4))).toEqual([]);
    const all: SpaceMessage = { kind: 'transferred', space: space('b'), csn: 5, pages: 1 };
    expect(add(all)).toEqual(['a1', 'b transferred']);
  });

  it('wait on if the other space has asked for its rows again, and does not use those that arrive', () => {
    const { add } = bench({ a: 0, b: 1 }, false);
    expect(add(whole(1, 4))).toEqual([]);
    const all: SpaceMessage = { kind: 'transferred', space: space('b'), csn: 5, pages: 1 };
    expect(add(all)).toEqual(['b transferred']);
    expect(add(commits('b', 6))).toEqual(['b6']);
  });

  it.each<SpaceMessage>([
    { kind: 'fail', space: space('b'), code: 'not-leader', message: 'No leader.', retryMs: 100 },
    { kind: 'leave', space: space('b') },
  ])('wait on if one of them is queued behind a $kind, after which it would be dropped', (end) => {
    const { add } = bench({ a: 0, b: 0, c: 0 });
    add(commits('b', 1, { parts: { [space('c')]: 1 } }));
    add(end);
    add(part(2, 1));
    add(whole(1, 2));
    expect(add(commits('c', 1))).toEqual(['b1', `b ${end.kind}`, 'c1']);
  });

  it('are handled alone if the others do not come in time', () => {
    const { add, overdue } = bench();
    add(whole(1, 1), 5);
    expect(overdue(4 + partsWaitMs)).toEqual([]);
    expect(overdue(5 + partsWaitMs)).toEqual(['a1']);
  });

  it('wait for their full time, even if those of an earlier update were late', () => {
    const { add, overdue } = bench();
    add(whole(1, 1), 0);
    add(whole(2, 2), 9);
    expect(overdue(partsWaitMs)).toEqual(['a1']);
    expect(overdue(9 + partsWaitMs)).toEqual(['a2']);
  });
});
