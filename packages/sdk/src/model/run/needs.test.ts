import { expect, test } from 'vitest';
import type { CommitEntry, Outcome, ReplicaId, UpdateId } from '../../protocol/index.js';
import { refusalsMax } from '../../protocol/data/limits.js';
import { Refusals } from './needs.js';

// reason: test data may use any text as an id.
const idOf = (replica: string, seq: number): UpdateId => ({ replica: replica as ReplicaId, seq });

const REFUSED: Outcome = { kind: 'rejected', code: 'taken' };
const APPLIED: Outcome = { kind: 'applied' };

interface Written {
  readonly formerly?: UpdateId;
  readonly user?: string;
}

/**
 * Reports updates with their final outcomes to `Refusals`. Remembers the last settled update of
 * each replica and its user, because `Refusals` asks for them.
 */
class Settled {
  readonly #lines = new Map<string, { seq: number; user: string }>();
  readonly refusals = new Refusals({
    ledger: [], older: () => [], settledSeq: (replica) => this.#lines.get(replica)?.seq ?? 0,
    isAnothers: (replica, user) => (this.#lines.get(replica)?.user ?? user) !== user,
  });
  #csn = 0;

  settle(id: UpdateId, outcome: Outcome, { formerly, user = 'ann' }: Written = {}): void {
    const body = {
      context: { csn: 0, vector: {} }, name: 'book', version: 1, args: {}, at: 1, formerly,
    };
    const entry: CommitEntry = {
      csn: ++this.#csn, at: 1, id, lamport: 1, user, outcome, effects: [], madeAt: 1, body,
    };
    this.refusals.note(entry);
    this.#lines.set(id.replica, { seq: id.seq, user });
  }
}

test('a rejected update that was sent again under a new id counts as rejected under both ids', () => {
  const list = new Settled();
  list.settle(idOf('new', 1), REFUSED, { formerly: idOf('old', 7) });
  expect(list.refusals.standingOf(idOf('new', 1))).toBe('refused');
  expect(list.refusals.standingOf(idOf('old', 7))).toBe('refused');
  expect(list.refusals.standingOf(idOf('old', 8))).toBe('stands');
});

test('two updates that had the same id each keep their own outcome', () => {
  const after = new Settled();
  after.settle(idOf('new', 1), REFUSED, { formerly: idOf('old', 7) });
  after.settle(idOf('old', 7), APPLIED);
  expect(after.refusals.standingOf(idOf('old', 7))).toBe('stands');
  const before = new Settled();
  before.settle(idOf('old', 7), APPLIED);
  before.settle(idOf('new', 1), REFUSED, { formerly: idOf('old', 7) });
  expect(before.refusals.standingOf(idOf('old', 7))).toBe('stands');
  expect(before.refusals.standingOf(idOf('new', 1))).toBe('refused');
});

test('a user cannot make the update of another user count as rejected', () => {
  const list = new Settled();
  list.settle(idOf('old', 1), APPLIED);
  // This update had the id old/2 before its author sent it again as new/1. Updates that need it
  // still name old/2.
  list.settle(idOf('new', 1), APPLIED, { formerly: idOf('old', 2) });
  list.settle(idOf('liar', 1), REFUSED, { formerly: idOf('old', 2), user: 'eve' });
  expect(list.refusals.standingOf(idOf('old', 2))).toBe('stands');
  for (let seq = 2; seq <= refusalsMax + 2; seq++) {
    list.settle(idOf('liar', seq), REFUSED, { formerly: idOf('old', 1000 + seq), user: 'eve' });
  }
  expect(list.refusals.standingOf(idOf('old', 2))).toBe('stands');
});
