import { describe, expect, test } from 'vitest';
import { quickHash, rowHash, type CommitEntry, type Row, type Update } from '@oxbow/sdk/internal';
import { replicaOf, spaceOf } from '../../group/testing/test-server.js';
import type { StoredWriters } from '../ledger/last-writers.js';
import { UnseenWrites } from './unseen-writes.js';

const TEAM = spaceOf('team');
const putOf = (key: string, text: string) => ({ table: 'note', key, row: { text } });

/** A space whose log keeps so many commits. `read` counts those that were asked for. */
function spaceKeeping(keptMax: number) {
  const entries: CommitEntry[] = [];
  const rows = new Map<string, Row>();
  const seqs = new Map<string, number>();
  const counts = { read: 0 };
  const load = (stored?: StoredWriters): UnseenWrites => new UnseenWrites({
    space: TEAM, history: 'h', stored,
    rows: { row: (_table, key) => rows.get(key) },
    ledger: { newestOf: (replica) => ({ seq: seqs.get(replica) ?? 0, lamport: 1, madeAt: 0 }) },
    repeats: { reissuedOutcomes: () => [] },
    commits: {
      headCsn: () => entries.length,
      after(csn) {
        const kept = entries.slice(Math.max(csn, entries.length - keptMax));
        counts.read += kept.length;
        return kept;
      },
    },
  });
  let unseen = load();
  return {
    counts,
    commit(replica: string, key: string): void {
      const csn = entries.length + 1;
      const seq = (seqs.get(replica) ?? 0) + 1;
      const effect = putOf(key, `${csn}`);
      const entry: CommitEntry = {
        csn, at: 0, id: { replica: replicaOf(replica), seq }, lamport: 1, user: null,
        outcome: { kind: 'applied' }, effects: [effect],
      };
      seqs.set(replica, seq);
      rows.set(key, effect.row);
      unseen.note(entry);
      entries.push(entry);
    },
    restart(isListStored: boolean): void {
      unseen = load({ through: entries.length, writers: isListStored ? unseen.lastWriters.list : undefined });
    },
    erases(key: string, context: Partial<Update['context']>, formerly?: Update['formerly']): boolean {
      const update = {
        id: { replica: replicaOf('ben'), seq: 1 }, lamport: 1, name: 'save', version: 1, args: null, at: 0,
        context: { csn: 0, vector: {}, ...context }, formerly,
      };
      return unseen.areErasedBy(update, [putOf(key, 'new')]);
    },
  };
}

describe('the search for unseen writes', () => {
  test('reads no commit while the author has seen everything, or the row is the one that it saw', () => {
    const space = spaceKeeping(100);
    space.commit('ann', 'a');
    space.commit('ann', 'b');
    space.restart(true);
    const seen = putOf('a', '1');
    expect(space.erases('a', { csn: 2 })).toBe(false);
    expect(space.erases('a', { csn: 1, replaced: [[rowHash(TEAM, 'note', 'a'), quickHash(seen.row), 1]] })).toBe(false);
    expect(space.counts.read).toBe(0);
  });

  test('reads each commit once for a long queue, and still knows those that the log has dropped', () => {
    const space = spaceKeeping(1_000);
    for (let n = 0; n < 500; n++) space.commit('ann', `${n}`);
    for (let n = 0; n < 5_000; n++) {
      expect(space.erases('own', { csn: 1 })).toBe(false);
      space.commit('ben', 'own');
    }
    expect(space.erases('7', { csn: 1 })).toBe(true);
    expect(space.counts.read).toBeLessThanOrEqual(5_500);
  });

  test.for([
    { isListStored: true, other: 'ben_2', erases: false },
    { isListStored: true, other: 'ann', erases: true },
    { isListStored: false, other: 'ben_2', erases: true },
  ])('goes by the last writers of the space once the commits are gone: %j', ({ isListStored, other, erases }) => {
    const space = spaceKeeping(4);
    for (let n = 0; n < 20; n++) space.commit(`earlier-${n}`, 'a');
    space.commit(other, 'b');
    for (let n = 0; n < 20; n++) space.commit('ben', 'a');
    space.restart(isListStored);
    expect(space.erases('a', { csn: 20 })).toBe(erases);
  });

  test('finds a write after which many devices have written other rows', () => {
    const space = spaceKeeping(100);
    space.commit('ann', 'a');
    for (let n = 0; n < 20; n++) space.commit(`other-${n}`, 'b');
    expect(space.erases('a', { csn: 0 })).toBe(true);
    expect(space.erases('a', { csn: 1 })).toBe(false);
  });

  test("takes a former id for the author's own only below the number of the reissued update", () => {
    const space = spaceKeeping(100);
    space.commit('former', 'a');
    expect(space.erases('a', { csn: 1 }, { replica: replicaOf('former'), seq: 2 })).toBe(false);
    expect(space.erases('a', { csn: 1 }, { replica: replicaOf('former'), seq: 1 })).toBe(true);
  });
});
