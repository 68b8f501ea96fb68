import { describe, expect, it } from 'vitest';
import type { CommitEntry, Effect, ReplicaId, SpaceId } from '../../../protocol/index.js';
import { takenBackTo, wholeCut, type Committed, type Copy } from './whole-cut.js';

// reason: these texts have the form of ids.
const [A, B, C] = ['a', 'b', 'c'] as [SpaceId, SpaceId, SpaceId];
// reason: as above.
const [ANN, BOB] = ['ann', 'bob'] as [ReplicaId, ReplicaId];

const commit = (csn: number, more: Partial<CommitEntry> = {}): CommitEntry => ({
  csn, at: 10 * csn, id: { replica: ANN, seq: csn }, lamport: csn, madeAt: csn, user: 'ann',
  outcome: { kind: 'applied' }, effects: [], ...more,
});
const partOf = (space: SpaceId, csn: number): Partial<CommitEntry> =>
  ({ of: { space, csn, id: { replica: ANN, seq: csn } } });
const copy = (...entries: CommitEntry[]): Copy =>
  ({ history: 'now', csn: entries.at(-1)?.csn ?? 0, entries });

function cutOf(copies: Record<string, Copy>): unknown {
  // reason: the keys are ids of spaces.
  const { csns, lacking } = wholeCut(new Map(Object.entries(copies) as [SpaceId, Copy][]), 'now');
  return [Object.fromEntries(csns), lacking];
}

describe('the consistent cut', () => {
  const home = copy(commit(1), commit(2, { parts: { [B]: 1 } }), commit(3));
  const part = copy(commit(1, partOf(A, 2)));

  it('has all commits if each update is whole', () => {
    expect(cutOf({ a: home, b: part })).toEqual([{ a: 3, b: 1 }, []]);
  });

  it('ends before an update that lacks a part, and before a part that lacks its update', () => {
    expect(cutOf({ a: home })).toEqual([{ a: 1 }, [B]]);
    expect(cutOf({ a: copy(commit(1)), b: part })).toEqual([{ a: 1, b: 0 }, [A]]);
  });

  it('also loses the parts of a whole update that follows a half one', () => {
    const a = copy(commit(1, { parts: { [B]: 1 } }), commit(2, { parts: { [C]: 2 } }));
    const c = copy(commit(1), commit(2, partOf(A, 2)), commit(3));
    expect(cutOf({ c, a, b: copy() })).toEqual([{ a: 0, b: 0, c: 1 }, [B]]);
  });

  it('does not take a commit of an earlier history for the part', () => {
    expect(cutOf({ a: home, b: { ...copy(commit(1)), history: 'former' } })).toEqual([{ a: 1, b: 1 }, [B]]);
  });
});

describe('a space that is taken back', () => {
  const box = (key: string, coins: number): Effect & Committed['rows'][number] =>
    ({ table: 'box', key, row: { coins } });
  const entries = [
    commit(1, { effects: [box('x', 1)] }),
    commit(2, { effects: [box('x', 2), box('y', 2)] }),
    commit(3, { effects: [box('y', 3)], id: { replica: BOB, seq: 1 }, user: 'bob' }),
  ];
  const now: Committed = {
    head: { csn: 3, at: 30, lamport: 3 }, rows: [box('x', 2), box('y', 3)], entries,
    ledger: [{ replica: ANN, seq: 2, user: 'ann' }, { replica: BOB, seq: 1, user: 'bob' }],
  };

  it('gets its rows and its ledger from the earlier commits, if all are kept', () => {
    expect(takenBackTo(1, now, () => undefined)).toEqual({
      head: { csn: 1, at: 10, lamport: 3 }, rows: [box('x', 1)], entries: entries.slice(0, 1),
      ledger: [{ replica: ANN, seq: 1, user: 'ann', lamport: 1, madeAt: 1 }],
    });
  });

  it('needs the before-images otherwise', () => {
    const few = { ...now, entries: entries.slice(1) };
    expect(takenBackTo(1, few, () => undefined)).toBeUndefined();
    const images = [box('x', 1), { table: 'box', key: 'y', row: null }];
    expect(takenBackTo(1, few, (csn) => (csn === 2 ? images : undefined))).toMatchObject({
      head: { csn: 1 }, rows: [box('x', 1)], entries: [], ledger: [{ replica: ANN, seq: 1, user: 'ann' }],
    });
  });
});
