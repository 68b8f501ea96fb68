import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  decodeUpdate, encodeUpdate, limits, type CommitEntry, type ReplicaId, type SpaceId, type Update,
  type UpdateId,
} from '@oxbow/sdk/internal';
import { runs } from '../../../../test/chance.js';
import { testApp } from '../group/testing/test-app.js';
import { SpaceActor } from './actor.js';
import { AppCode } from './running/app-code.js';
import type { Intake } from './actor.js';
import type { Author } from './ledger/author.js';
import { remarkIn } from './review.js';
import type { StoredSpace } from './store/state-store.js';

// reason: any text can be an id in a test.
const replicaOf = (name: string): ReplicaId => name as ReplicaId;
// reason: any text can be an id in a test.
const SPACE = 'team' as SpaceId;
const LIMITS = { keptEntriesMax: 100, keptCharsMax: 1e6, replicasPerSpaceMax: 10, replicasPerUserMax: 10, replicasActiveMax: 10, replicasListedMax: 10, spaceBytesMax: 1e9, liftCharsMax: 200, spaceFullBytes: 1_000 };
const ANN: Author = { replica: replicaOf('r1'), user: 'ann', mayWrite: true };
const BOB: Author = { replica: replicaOf('r2'), user: 'bob', mayWrite: true };

const actorOf = (stored?: StoredSpace): SpaceActor =>
  new SpaceActor(SPACE, { app: testApp, code: new AppCode(), limits: LIMITS }, stored);

const updateOf = (replica: ReplicaId, seq: number, more: Partial<Update> = {}): Update => ({
  id: { replica, seq }, lamport: seq, context: { csn: 0, vector: {} },
  name: 'add', version: 1, args: { id: 'c', by: 1 }, at: 5, ...more,
});

const entryOf = (intake: Intake): CommitEntry => {
  if (intake.kind !== 'executed') throw new Error(`not executed: ${JSON.stringify(intake)}`);
  return intake.entry;
};
/**
 * Tells the actor that these commits are on disk, and then returns a copy of its data that includes
 * them.
 */
const snapshotOf = (actor: SpaceActor, entries: readonly CommitEntry[]) => {
  actor.chosen(entries);
  const snapshot = actor.snapshots.for();
  if (snapshot === undefined) throw new Error('something is in flight');
  return snapshot;
};
const reasonOf = (intake: Intake): string => (intake.kind === 'refused' ? intake.code : intake.kind);

describe('a space that a server has open', () => {
  it('recognizes an update that it has already executed, and notices if an earlier one is missing', () => {
    const actor = actorOf();
    const entry = entryOf(actor.intake(updateOf(ANN.replica, 1), ANN, 10));
    expect(actor.intake(updateOf(ANN.replica, 1), ANN, 10)).toEqual({ kind: 'duplicate' });
    expect(actor.intake(updateOf(ANN.replica, 3), ANN, 10)).toEqual({ kind: 'gap' });
    actor.chosen([entry]);
    expect(actor.intake(updateOf(ANN.replica, 1), ANN, 10)).toEqual({ kind: 'duplicate' });
  });

  it('does not let one client make the Lamport counter so high that others cannot write', () => {
    const actor = actorOf();
    for (let seq = 1; seq <= 100; seq++) {
      const lamport = limits.lamportMaxAt(2 * (seq - 1));
      const above = updateOf(ANN.replica, seq, { lamport: lamport + 1 });
      expect(reasonOf(actor.intake(above, ANN, 10))).toBe('lamport-jump');
      entryOf(actor.intake(updateOf(ANN.replica, seq, { lamport }), ANN, 10));
      entryOf(actor.intake(updateOf(BOB.replica, seq, { lamport: lamport + 1 }), BOB, 10));
    }
    expect(limits.lamportMaxAt(200)).toBeLessThan(limits.lamportMax / 2 ** 19);
  });

  it('rejects updates that make it larger when it is full, and accepts others, also after a restart', () => {
    const actor = actorOf();
    const write = (of: SpaceActor, seq: number, chars: number): CommitEntry =>
      entryOf(of.intake(updateOf(ANN.replica, seq, { name: 'blow', args: { rows: 2, chars } }), ANN, 10));
    const entries = [write(actor, 1, 300), write(actor, 2, 400), write(actor, 3, 300), write(actor, 4, 10)];
    const outcomes = entries.map(({ outcome }) => (outcome.kind === 'rejected' ? outcome.code : outcome.kind));
    expect(outcomes).toEqual(['applied', 'space-full', 'applied', 'applied']);
    expect(entries[1]?.effects).toEqual([]);

    const rows = (entries[0]?.effects ?? []).flatMap(({ row, ...place }) => (row === null ? [] : [{ ...place, row }]));
    const head = { csn: 1, at: 10, lamport: 1 };
    const ledger = [{ replica: ANN.replica, seq: 1, user: 'ann' }];
    const fullerThanAllowed = [...rows, ...rows.map((row) => ({ ...row, key: `${row.key}x` }))];
    const again = actorOf({ head, ledger, rows: fullerThanAllowed, entries: [] });
    expect(write(again, 2, 301).outcome).toMatchObject({ code: 'space-full' });
    expect(write(again, 3, 299).outcome).toEqual({ kind: 'applied' });
  });

  it('refuses an update if a different one with the same id was executed before, also after a restart', () => {
    const actor = actorOf();
    const entries = [1, 2, 3].map((seq) =>
      entryOf(actor.intake(updateOf(ANN.replica, seq, { lamport: seq * 10 }), ANN, 10)));
    const verdicts = (of: SpaceActor): string[] => [
      updateOf(ANN.replica, 3, { lamport: 30 }),
      updateOf(ANN.replica, 3, { lamport: 31 }),
      updateOf(ANN.replica, 3, { lamport: 30, at: 6 }),
      // A replica gives each update a higher Lamport counter than the one before. So two updates
      // with the same counter cannot both be from this replica.
      updateOf(ANN.replica, 2, { lamport: 30 }),
      updateOf(ANN.replica, 4, { lamport: 30 }),
      updateOf(ANN.replica, 5, { lamport: 40 }),
    ].map((update) => reasonOf(of.intake(update, ANN, 10)));
    const expected = ['duplicate', ...Array.from({ length: 4 }, () => 'replica-cloned'), 'gap'];
    expect(verdicts(actor)).toEqual(expected);
    actor.chosen(entries);
    expect(verdicts(actor)).toEqual(expected);
    const { head, ledger } = actor.snapshots.for() ?? {};
    if (head === undefined || ledger === undefined) throw new Error('nothing is in flight');
    expect(verdicts(actorOf({ head, ledger: ledger.lines(), rows: [], entries: [] }))).toEqual(expected);
  });

  it('executes an update only once if its author sends it again under two new ids, also after a restart', () => {
    const actor = actorOf();
    const formerly = { replica: replicaOf('r0'), seq: 7 };
    const copy = (replica: string, seq: number, more: Partial<Update> = {}): readonly [Update, Author] =>
      [updateOf(replicaOf(replica), seq, { formerly, ...more }), { ...ANN, replica: replicaOf(replica) }];
    const told = (of: SpaceActor, [update, author]: readonly [Update, Author]) => {
      const { outcome, effects } = entryOf(of.intake(update, author, 10));
      return [outcome.kind, effects.length];
    };
    const first = entryOf(actor.intake(...copy('r1', 1), 10));
    expect(first.effects).toHaveLength(1);
    expect(told(actor, copy('r3', 1))).toEqual(['applied', 0]);
    // The next two updates name the same first id, but they are different updates. One was made
    // later, after the same id was used again. The other belongs to another user. So both are
    // executed.
    expect(told(actor, copy('r3', 2, { at: 6 }))).toEqual(['applied', 1]);
    const [theirs] = copy('r2', 1);
    expect(told(actor, [theirs, BOB])).toEqual(['applied', 1]);
    const rescued = updateOf(replicaOf('r5'), 1, { rescued: true });
    expect(told(actor, [rescued, ANN])).toEqual(['applied', 1]);
    expect(told(actor, copy('r3', 3, { formerly: rescued.id }))).toEqual(['applied', 0]);
    const fresh = actorOf({
      head: { csn: 1, at: 10, lamport: 1 }, rows: [], entries: [first],
      ledger: [{ replica: replicaOf('r1'), seq: 1, user: 'ann' }],
    });
    expect(told(fresh, copy('r3', 1))).toEqual(['applied', 0]);
  });

  it('executes an update only once if one user sends it, and another one imports it from a file', () => {
    const actor = actorOf();
    const first = entryOf(actor.intake(updateOf(ANN.replica, 1), ANN, 10));
    const reader = { ...ANN, replica: replicaOf('r3') };
    const effects = (seq: number, more: Partial<Update> = {}) => {
      const copy = updateOf(reader.replica, seq, { formerly: first.id, ...more });
      return entryOf(actor.intake(copy, reader, 10)).effects.length;
    };
    expect(effects(1)).toBe(0);
    // This is a different update. It has the same first id because a copy of the browser profile
    // used the same number.
    expect(effects(2, { at: 6 })).toBe(1);
    entryOf(actor.intake(updateOf(ANN.replica, 2), ANN, 10));
    expect(effects(3, { formerly: { replica: ANN.replica, seq: 2 } })).toBe(0);
  });

  it('distinguishes updates that have the same first id because a browser profile was copied', () => {
    const actor = actorOf();
    const formerly = { replica: replicaOf('r0'), seq: 7 };
    const effects = [5, 6, 5, 6].map((at, i) =>
      entryOf(actor.intake(updateOf(ANN.replica, i + 1, { formerly, at }), ANN, 10)).effects.length);
    expect(effects).toEqual([1, 1, 0, 0]);
  });

  it('gives new rows the same keys if their update arrives again under a new id, but never the keys of another user\'s rows', () => {
    const actor = actorOf();
    const first = { replica: replicaOf('r0'), seq: 1 };
    const drawn = (author: Author, seq: number, formerly?: UpdateId, by = actor) => {
      const update = updateOf(author.replica, seq, { name: 'draw', formerly });
      return entryOf(by.intake(update, author, 10)).effects[0]?.key;
    };
    const before = drawn({ ...ANN, replica: first.replica }, 1, undefined, actorOf());
    expect(drawn(ANN, 1, first)).toBe(before);
    const second = drawn(ANN, 2);
    expect(drawn(BOB, 1, first)).not.toBe(before);
    expect(drawn(BOB, 2, { replica: ANN.replica, seq: 2 })).not.toBe(second);
  });

  it('undoes an update only once if two tabs undo it, unless the first attempt was rejected', () => {
    const undoes = { replica: ANN.replica, seq: 1 };
    const undo = (seq: number, at: number): Update =>
      updateOf(ANN.replica, seq, { at, needs: { policy: 'reject', seqs: {}, undoes } });
    const effects = (author: Author, ...updates: Update[]) => {
      const actor = actorOf();
      actor.intake(updateOf(ANN.replica, 1), ANN, 10);
      return updates.map((update, i) =>
        entryOf(actor.intake(update, i === 0 ? author : ANN, 10)).effects.length);
    };
    expect(effects(ANN, undo(2, 6), undo(3, 7), updateOf(ANN.replica, 4))).toEqual([1, 0, 1]);
    expect(effects({ ...ANN, mayWrite: false }, undo(2, 6), undo(3, 7))).toEqual([0, 1]);
  });

  it('tells clients only of commits that are on disk', () => {
    const actor = actorOf();
    const entries = [1, 2].map((seq) => entryOf(actor.intake(updateOf(ANN.replica, seq), ANN, 10)));
    const told = () => [actor.chosenCsn, actor.chosenSeq(ANN.replica), actor.entriesAfter(0, 9).length];
    expect(told()).toEqual([0, 0, 0]);
    expect([actor.entriesInFlight, actor.inFlight]).toEqual([2, { r1: 2 }]);
    actor.chosen(entries.slice(0, 1));
    expect(told()).toEqual([1, 1, 1]);
    actor.chosen(entries.slice(1));
    expect(told()).toEqual([2, 2, 2]);
    expect([actor.entriesInFlight, actor.inFlight]).toEqual([0, {}]);
  });

  it('gives clients a copy of its rows only when everything in it is on disk', () => {
    const actor = actorOf();
    const first = entryOf(actor.intake(updateOf(ANN.replica, 1), ANN, 10));
    expect(actor.snapshots.for()).toBeUndefined();
    const second = entryOf(actor.intake(updateOf(BOB.replica, 1), BOB, 10));
    actor.chosen([first]);
    const snapshot = actor.snapshots.for();
    expect([snapshot?.head, snapshot?.ledger.lines()]).toMatchObject([{ csn: 1 }, [{ replica: 'r1', seq: 1 }]]);
    expect(snapshot?.tables.row('counter', 'c')).toMatchObject({ total: 1 });
    actor.snapshots.release();
    actor.chosen([second]);
    expect(actor.snapshots.for()).toMatchObject({ head: { csn: 2 } });
  });

  it('keeps the lines of the ledger in a copy as they were, while their replicas write on', () => {
    const actor = actorOf();
    const first = entryOf(actor.intake(updateOf(ANN.replica, 1), ANN, 10));
    expect(actor.snapshots.for()).toBeUndefined();
    actor.intake(updateOf(ANN.replica, 2), ANN, 10);
    actor.chosen([first]);
    const snapshot = actor.snapshots.for();
    actor.snapshots.release();
    actor.intake(updateOf(BOB.replica, 1), BOB, 10);
    expect(actor.snapshots.for(BOB.replica)).toBe(snapshot);
    expect(snapshot?.ledger.lines()).toMatchObject([{ replica: 'r1', seq: 1 }]);
  });

  it('gives all clients the same copy of its rows until they change', () => {
    const actor = actorOf();
    actor.chosen([entryOf(actor.intake(updateOf(ANN.replica, 1), ANN, 10))]);
    const snapshot = actor.snapshots.for();
    expect(actor.snapshots.for()).toBe(snapshot);
    expect(actor.snapshots.for(BOB.replica)).toBe(snapshot);
    actor.chosen([entryOf(actor.intake(updateOf(BOB.replica, 1), BOB, 10))]);
    expect([snapshot?.head, snapshot?.ledger.lines()]).toMatchObject([{ csn: 1 }, [{ replica: 'r1' }]]);
    expect(actor.snapshots.for()).toMatchObject({ head: { csn: 2 } });
  });

  it('refuses updates of a replica that belongs to another user', () => {
    const actor = actorOf();
    actor.intake(updateOf(ANN.replica, 1), ANN, 10);
    const thief = { ...BOB, replica: ANN.replica };
    expect(reasonOf(actor.intake(updateOf(ANN.replica, 2), thief, 10))).toBe('replica-not-yours');
    expect(reasonOf(actor.intake(updateOf(ANN.replica, 1), thief, 10))).toBe('replica-not-yours');
  });

  it('gives a place to the first update of a certified replica, even if its author may not write', () => {
    const actor = actorOf();
    const reader = { ...BOB, mayWrite: false };
    const update = updateOf(BOB.replica, 1);
    expect(reasonOf(actor.intake(update, reader, 10))).toBe('forbidden');
    const entry = entryOf(actor.intake(update, { ...reader, isCertified: true }, 10));
    expect(entry).toMatchObject({ csn: 1, outcome: { kind: 'rejected' }, effects: [] });
  });

  it('executes an update only when it has all updates that the author had seen', () => {
    const actor = actorOf();
    const vector = { [ANN.replica]: 1 };
    const seen = updateOf(BOB.replica, 1, { context: { csn: 0, vector } });
    expect(reasonOf(actor.intake(seen, BOB, 10))).toBe('gap');
    const entry = entryOf(actor.intake(updateOf(ANN.replica, 1), ANN, 10));
    const ahead = updateOf(BOB.replica, 1, { context: { csn: 1, vector: {} } });
    // The commit is executed but not on disk, so no client can have received it yet.
    expect(reasonOf(actor.intake(ahead, BOB, 10))).toBe('context-ahead');
    expect(reasonOf(actor.intake(seen, BOB, 10))).toBe('executed');
    actor.chosen([entry]);
  });

  it('rejects an update that depends on a rejected one, also after a restart', () => {
    const awake = actorOf();
    const fails = entryOf(awake.intake(updateOf(ANN.replica, 1, { name: 'throws' }), ANN, 10));
    const adds = entryOf(awake.intake(updateOf(ANN.replica, 2), ANN, 10));
    const { head, ledger } = snapshotOf(awake, [fails, adds]);
    const lines = ledger.lines();
    const outcome = (actor: SpaceActor, seq: number, policy: 'reject' | 'review' = 'reject') => {
      const needs = { policy, seqs: { [ANN.replica]: [seq] } };
      return entryOf(actor.intake(updateOf(ANN.replica, 3, { needs }), ANN, 10)).outcome;
    };
    const stored = (entries: readonly CommitEntry[]) => actorOf({ head, ledger: lines, rows: [], entries });
    const refused = (code: string, seq: number) =>
      ({ kind: 'rejected', code, detail: { replica: ANN.replica, seq } });
    expect(outcome(awake, 1)).toEqual(refused('dependency-refused', 1));
    expect(outcome(stored([fails, adds]), 1, 'review')).toEqual(refused('dependency-review', 1));
    expect(outcome(stored([fails, adds]), 2)).toEqual({ kind: 'applied' });
    // The server no longer has this commit, so it does not know whether the update was rejected.
    expect(outcome(stored([adds]), 1)).toEqual(refused('dependency-unknown', 1));
    expect(outcome(stored([adds]), 2)).toEqual({ kind: 'applied' });
  });

  it('rejects an update that depends on a missing one, unless that one arrived under another id', () => {
    const actor = actorOf();
    const gone = replicaOf('r0');
    const needing = (seq: number, needed: number) =>
      updateOf(BOB.replica, seq, { needs: { policy: 'reject', seqs: { [gone]: [needed] } } });
    const formerly = { replica: gone, seq: 8 };
    entryOf(actor.intake(updateOf(ANN.replica, 1, { formerly }), ANN, 10));
    expect(entryOf(actor.intake(needing(1, 7), BOB, 10)).outcome)
      .toEqual({ kind: 'rejected', code: 'dependency-unknown', detail: { replica: 'r0', seq: 7 } });
    expect(entryOf(actor.intake(needing(2, 8), BOB, 10)).outcome).toEqual({ kind: 'applied' });
  });

  describe.each(['lost', 'awaited'])('an update whose context names two others as `%s`', (field) => {
    const former = replicaOf('r0');
    const reissued = (seq: number, firstSeq: number, id: string): Update => updateOf(ANN.replica, seq, {
      formerly: { replica: former, seq: firstSeq }, args: { id, by: 1 },
    });
    const follower = updateOf(BOB.replica, 1, { context: { csn: 0, vector: {}, [field]: { [former]: 2 } } });

    function remarkOnLatecomer(row: string) {
      const actor = actorOf();
      entryOf(actor.intake(reissued(1, 2, 'other'), ANN, 10));
      entryOf(actor.intake(follower, BOB, 10));
      return remarkIn(entryOf(actor.intake(reissued(2, 1, row), ANN, 10)));
    }

    it('is not changed in silence by the first, if only the second has come before it', () => {
      expect(remarkOnLatecomer('c')).toBe('order');
      expect(remarkOnLatecomer('unrelated')).toBeUndefined();
    });

    it('gets no conflict if both have come before it, and records its rows only without a proof', () => {
      const actor = actorOf();
      entryOf(actor.intake(reissued(1, 2, 'c'), ANN, 10));
      entryOf(actor.intake(reissued(2, 1, 'c'), ANN, 10));
      const entry = entryOf(actor.intake(follower, BOB, 10));
      expect(remarkIn(entry)).toBeUndefined();
      expect(entry.effects.length > 1).toBe(field === 'lost');
    });
  });

  it('lists a retried lost commit that changes the work of somebody who saw it, although a copy has used its number', () => {
    const first = { replica: replicaOf('r0'), seq: 1 };
    const other = { args: { id: 'other', by: 1 }, at: 7 };
    const follower = updateOf(BOB.replica, 1, { context: { csn: 0, vector: {}, lost: { [first.replica]: 1 } } });
    const remarkAfter = (ofCopy: Update, id: string) => {
      const actor = actorOf();
      entryOf(actor.intake(ofCopy, { ...ANN, replica: ofCopy.id.replica }, 10));
      entryOf(actor.intake(follower, BOB, 10));
      const retry = updateOf(ANN.replica, 1, { formerly: first, args: { id, by: 1 } });
      return remarkIn(entryOf(actor.intake(retry, ANN, 10)));
    };
    const reissued = updateOf(replicaOf('copy'), 1, { ...other, formerly: first });

    for (const ofCopy of [reissued, updateOf(first.replica, 1, other)]) {
      expect(remarkAfter(ofCopy, 'c')).toBe('order');
      expect(remarkAfter(ofCopy, 'unrelated')).toBeUndefined();
    }
  });

  describe('an update that has got a new ID without the one before it', () => {
    const first = { replica: replicaOf('r0'), seq: 1 };
    const second = { replica: first.replica, seq: 2 };
    const start = { csn: 0, vector: {} };
    const context = { ...start, seen: [{ ...second, at: 5 }] };
    const reissued = updateOf(ANN.replica, 1, { formerly: second, args: { id: 'other', by: 1 } });
    const latecomer = updateOf(ANN.replica, 2, { formerly: first });
    const follower = updateOf(BOB.replica, 1, { context });

    function lastCommitOf(...updates: readonly Update[]): CommitEntry {
      const actor = actorOf();
      const commit = (update: Update) => entryOf(actor.intake(update, { ...ANN, replica: update.id.replica }, 10));
      return updates.map(commit).reduce((_, entry) => entry);
    }

    it('does not let that one change the work of somebody who saw both in silence', () => {
      const unrelated = { ...latecomer, args: { id: 'unrelated', by: 1 } };
      expect(remarkIn(lastCommitOf(reissued, follower, latecomer))).toBe('order');
      expect(remarkIn(lastCommitOf(reissued, follower, unrelated))).toBeUndefined();
    });

    it('does not let it do so if a copy has used its number either', () => {
      const ofCopy = updateOf(first.replica, 1, { at: 7 });
      expect(remarkIn(lastCommitOf(ofCopy, reissued, follower, latecomer))).toBe('order');
    });

    it('does not let it do so if a file has continued the numbers of a copy either', () => {
      const ofCopy = updateOf(first.replica, 1, { at: 7 });
      const imported = updateOf(first.replica, 2, { rescued: true, args: { id: 'other', by: 1 } });
      const unrelated = { ...latecomer, id: reissued.id, args: { id: 'unrelated', by: 1 } };
      const adopted = { ...latecomer, id: reissued.id };
      expect(remarkIn(lastCommitOf(ofCopy, imported, follower, adopted))).toBe('order');
      expect(remarkIn(lastCommitOf(ofCopy, imported, follower, unrelated))).toBeUndefined();
    });

    it('does not let it change the work of the imported update after it in silence', () => {
      const ofCopy = updateOf(first.replica, 1, { at: 7 });
      const imported = updateOf(first.replica, 2, { rescued: true });
      const adopted = { ...latecomer, id: reissued.id };
      const unrelated = { ...adopted, args: { id: 'unrelated', by: 1 } };
      expect(remarkIn(lastCommitOf(ofCopy, imported, adopted))).toBe('order');
      expect(remarkIn(lastCommitOf(ofCopy, imported, unrelated))).toBeUndefined();
    });

    it('protects the next updates of a peer, which names it only once', () => {
      const peer = replicaOf('00000000-0000-8000-8000-000000000000');
      const naming = updateOf(peer, 1, { context, args: { id: 'other', by: 1 } });
      const next = updateOf(peer, 2);
      const dependent = updateOf(peer, 2, { needs: { policy: 'reject', seqs: { [first.replica]: [1] } } });
      expect(remarkIn(lastCommitOf(reissued, naming, next, latecomer))).toBe('order');
      expect(lastCommitOf(reissued, latecomer, naming, dependent).outcome).toEqual({ kind: 'applied' });
    });

    it('is not changed in silence by that one itself, if it was taken from a file', () => {
      const adopted = updateOf(ANN.replica, 1, { formerly: second, context: { ...start, isUnsure: true } });
      expect(remarkIn(lastCommitOf(adopted, latecomer))).toBe('order');
    });
  });

  describe('an update that depends on one whose number a copy has used', () => {
    const first = { replica: replicaOf('r0'), seq: 1 };
    const ofCopy = updateOf(first.replica, 1, { at: 7 });
    const ofCopyReissued = updateOf(ANN.replica, 1, { formerly: first, at: 7 });
    const needed = updateOf(ANN.replica, 1, { formerly: first, at: 5 });
    const unknown = { kind: 'rejected', code: 'dependency-unknown', detail: first };

    function outcomeAfter(...earlier: readonly Update[]) {
      const actor = actorOf();
      for (const update of earlier) entryOf(actor.intake(update, { ...ANN, replica: update.id.replica }, 10));
      const dependent = updateOf(BOB.replica, 1, {
        context: { csn: 0, vector: {}, seen: [{ ...first, at: needed.at }] },
        needs: { policy: 'reject', seqs: { [first.replica]: [first.seq] } },
      });
      return entryOf(actor.intake(dependent, BOB, 10)).outcome;
    }

    it('does not get the standing of the copy if it was made in another space', () => {
      const actor = actorOf();
      entryOf(actor.intake(ofCopy, { ...ANN, replica: first.replica }, 10));
      entryOf(actor.intake({ ...needed, name: 'throws' }, ANN, 10));
      expect(actor.standingOf({ ...first, at: needed.at })).toBe('unknown');
      expect(actor.standingOf({ ...first, at: ofCopy.at })).toBe('stands');
    });

    it('is rejected if only the update of the copy has arrived', () => {
      expect(outcomeAfter(ofCopy)).toEqual(unknown);
      expect(outcomeAfter(ofCopyReissued)).toEqual(unknown);
    });

    it('is rejected if the update of the copy was applied, and the needed one was not', () => {
      expect(outcomeAfter(ofCopy, { ...needed, name: 'throws' })).toEqual(unknown);
    });

    it('is applied if both were', () => {
      expect(outcomeAfter(ofCopy, needed)).toEqual({ kind: 'applied' });
    });
  });

  describe('an update that depends on one which was reissued before it was seen', () => {
    const needed = updateOf(ANN.replica, 1, { formerly: { replica: replicaOf('r0'), seq: 4 } });
    const unknown = { kind: 'rejected', code: 'dependency-unknown', detail: needed.id };
    const dependent = updateOf(BOB.replica, 1, {
      context: { csn: 0, vector: {}, seen: [{ ...needed.id, at: needed.at, formerly: needed.formerly }] },
      needs: { policy: 'reject', seqs: { [ANN.replica]: [1] } },
    });

    function outcomeAfter(...earlier: readonly Update[]) {
      const actor = actorOf();
      for (const update of earlier) entryOf(actor.intake(update, ANN, 10));
      return entryOf(actor.intake(decodeUpdate(encodeUpdate(dependent)), BOB, 10)).outcome;
    }

    it('is applied after that very update', () => {
      expect(outcomeAfter(needed)).toEqual({ kind: 'applied' });
    });

    it('is rejected if a copy has used the new ID, even for a call of the same millisecond', () => {
      const neighbour = { ...needed, formerly: { replica: replicaOf('r0'), seq: 3 } };
      expect(outcomeAfter(updateOf(ANN.replica, 1))).toEqual(unknown);
      expect(outcomeAfter(neighbour)).toEqual(unknown);
    });

    it('is rejected if a copy has used the new ID, and the needed one has failed under another', () => {
      const failed = updateOf(ANN.replica, 2, { formerly: needed.formerly, name: 'throws' });
      expect(outcomeAfter(updateOf(ANN.replica, 1), failed)).toEqual(unknown);
    });
  });

  it('lets updates of a newer app version wait, and rejects those that no version knows', () => {
    const actor = actorOf();
    const reasons = [{ app: 3, name: 'new' }, { version: 2 }, { app: 2, name: 'gone' }].map((more) =>
      reasonOf(actor.intake(updateOf(ANN.replica, 1, more), ANN, 10)));
    expect(reasons).toEqual(['update-newer', 'update-newer', 'executed']);
  });

  it('behaves the same after it was read from disk', async () => {
    const step = fc.record({ who: fc.boolean(), hour: fc.nat(3), now: fc.nat(50) });
    await fc.assert(fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const awake = actorOf();
      let sleeper = actorOf();
      const seqs = new Map<Author, number>();
      for (const { who, hour, now } of steps) {
        const author = who ? ANN : BOB;
        const seq = (seqs.get(author) ?? 0) + 1;
        seqs.set(author, seq);
        const args = { id: `${author.replica}-${seq}`, room: 'blue', hour, orElse: [hour + 9] };
        const update = updateOf(author.replica, seq, { name: 'book', args });
        const entries = [awake, sleeper].map((actor) => {
          const entry = entryOf(actor.intake(update, author, now));
          actor.chosen([entry]);
          return entry;
        });
        expect(entries[1]).toEqual(entries[0]);
        const snapshot = sleeper.snapshots.for();
        if (snapshot === undefined) throw new Error('nothing is in flight');
        const { head, ledger, tables } = snapshot;
        const rows = tables.names().flatMap((table) =>
          Array.from(tables.rows(table), ([key, row]) => ({ table, key, row })));
        const kept = sleeper.entriesAfter(0, 1_000);
        // A store may return the rows in any order.
        if (now % 2 === 0) rows.reverse();
        sleeper = actorOf({ head, ledger: ledger.lines(), rows, entries: kept === 'trimmed' ? [] : kept });
      }
    }), { numRuns: runs(50) });
  });
});
