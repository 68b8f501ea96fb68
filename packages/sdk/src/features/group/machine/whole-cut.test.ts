import { describe, expect, it } from 'vitest';
import { partnerEffect, type Partner } from '../../../model/rows/partner-row.js';
import type { CommitEntry, Effect, ReplicaId, SpaceId } from '../../../protocol/index.js';
import {
  beginningOf, halvesIn, takenBackTo, wholeCut, type Committed, type Copy, type HeldSpace,
} from './whole-cut.js';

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
  const all = new Map(Object.entries(copies) as [SpaceId, Copy][]);
  return [Object.fromEntries(wholeCut(all)), halvesIn(all).map(({ lacking }) => lacking)];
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

  it('does not take a commit of a later history for the update of a part', () => {
    const a = copy(commit(1), commit(2));
    expect(cutOf({ a, b: { ...part, history: 'former' } })).toEqual([{ a: 2, b: 0 }, [A]]);
  });

  it('does not take a commit of an earlier history for the part', () => {
    expect(cutOf({ a: home, b: { ...copy(commit(1)), history: 'former' } })).toEqual([{ a: 1, b: 1 }, [B]]);
  });
});

describe('the beginning of a history', () => {
  /** The rows say which commits of other spaces belong to all commits up to the last entry. */
  function held(csn: number, partners: readonly Partner[], ...entries: CommitEntry[]): HeldSpace {
    // reason: these effects have rows.
    const rows = partners.map(partnerEffect) as Committed['rows'];
    const now = { head: { csn, at: 0, lamport: 0 }, rows, entries, ledger: [] };
    return { history: 'now', now, beforeOf: () => undefined };
  }
  const headsOf = (spaces: ReadonlyMap<SpaceId, Committed>): number[] =>
    Array.from(spaces.values(), ({ head }) => head.csn);

  it('names a half update that came as rows, and leaves nothing of it for the next deputy', () => {
    const { spaces, halves } = beginningOf(new Map([[A, held(9, [[B, 5]])], [B, held(2, [])]]));
    expect([headsOf(spaces), halves]).toEqual([[9, 2], [{ kept: A, lacking: B }]]);
    const next = new Map(Array.from(spaces, ([space, now]) => [space, { ...held(0, []), now }]));
    expect(beginningOf(next).halves).toEqual([]);
  });

  it('still takes back the half updates that came as commits', () => {
    const c = held(4, [], commit(4, partOf(B, 6)));
    const { spaces, halves } = beginningOf(new Map([[A, held(9, [[B, 5]])], [B, held(2, [])], [C, c]]));
    expect([headsOf(spaces), halves]).toEqual([[9, 2, 3], [{ kept: A, lacking: B }]]);
  });

  it('takes back a later half update, although it lacks the earlier rows of the first one', () => {
    const debit = (coins: number): Effect[] => [{ table: 'box', key: 'x', row: { coins } }];
    const first = commit(5, { parts: { [B]: 3 }, effects: debit(8) });
    const later = commit(6, { parts: { [B]: 4 }, effects: debit(7) });
    const a = { ...held(6, [], first, later), beforeOf: (csn: number) => (csn === 6 ? debit(8) : undefined) };
    const { spaces, halves } = beginningOf(new Map([[A, a], [B, held(2, [])]]));
    expect([headsOf(spaces), halves]).toEqual([[5, 2], [{ kept: A, lacking: B }]]);
    expect(spaces.get(A)?.rows).toEqual(debit(8));
  });

  it('keeps the commits that the rows of another space need, and takes back the later ones', () => {
    const b = held(3, [], commit(1, partOf(C, 1)), commit(2, partOf(A, 7)), commit(3, partOf(C, 2)));
    const { spaces, halves } = beginningOf(new Map([[A, held(9, [[B, 2]])], [B, b]]));
    expect([headsOf(spaces), halves]).toEqual([[9, 2], [{ kept: B, lacking: C }]]);
    expect(spaces.get(B)?.entries.map(({ of }) => of?.space)).toEqual([undefined, A]);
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
