/**
 * After a long time offline, a server sends all committed rows instead of the single commits. These
 * rows also tell the outcomes of updates that were made here.
 */
import { expect, test } from 'vitest';
import { outcomeEffect } from '../../model/index.js';
import type { Outcome, ReceivedBase, ReplicaId, Update } from '../../protocol/index.js';
import { appliedAfter } from './settled-by-base.js';
import { OneSpace } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';

const REFUSED: Outcome = { kind: 'rejected', code: 'shelf-full', detail: { shelf: 'a' } };

/**
 * Three updates wait here. Then all committed rows arrive. They show that the server has committed
 * all three, and has refused the second.
 */
function settled(facts: Partial<ReceivedBase>, last: Partial<Update> = {}) {
  const one = new OneSpace(shelfApp);
  const receipts = ['1', '2', '3'].map((id) => one.mutate('put', { id, shelf: 'a', rank: 0 }));
  one.write();
  const updates = one.space.tentative;
  const [, second, third] = updates;
  if (second === undefined || third === undefined) throw new Error('they wait');
  const { key, row } = outcomeEffect(second.id, { csn: 7, outcome: REFUSED });
  const { id: { replica, seq }, lamport, at: madeAt } = { ...third, ...last };
  const ledger = [{ replica, seq, user: 'ann', lamport, madeAt }];
  one.space.receiveBase({
    history: 'h', csn: 9, at: 9, lamport: 9, ledger,
    pages: [{ table: '.outcome', hash: 'x', rows: [[key, row]] }], ...facts,
  });
  return { one, outcomes: receipts.map(({ outcome }) => outcome) };
}

test('if a server sends all rows instead of the commits, our updates count as applied unless a row says otherwise', () => {
  const { one, outcomes } = settled({ outcomesSince: 0 });
  expect(outcomes).toEqual([{ kind: 'applied' }, REFUSED, { kind: 'applied' }]);
  expect(one.space.conflicts()).toMatchObject([{ csn: 7, args: { id: '2' }, outcome: REFUSED }]);
});

test('another tab is told which of our updates were applied, also after the user has dismissed a conflict', () => {
  const { one } = settled({ outcomesSince: 0 });
  const { state } = one.space.insides;
  const [conflict] = one.space.conflicts();
  expect(appliedAfter(state)).toEqual({ me: 0 });
  if (conflict !== undefined) one.space.dismiss(conflict.id);
  // The other tab is told that the third update was applied. The second may have been refused.
  expect(appliedAfter(state)).toEqual({ me: 2 });
});

test('another tab is not told that a refused update was applied if its conflict outlasts the next rows', () => {
  const { one } = settled({ outcomesSince: 0 });
  // reason: the id that this replica has in tests.
  const ledger = [{ replica: 'me' as ReplicaId, seq: 3, user: 'ann' }];
  one.space.receiveBase({ history: 'h', csn: 20, at: 20, lamport: 20, ledger, pages: [], outcomesSince: 0 });
  for (const { id } of one.space.conflicts()) one.space.dismiss(id);
  expect(appliedAfter(one.space.insides.state)).toEqual({ me: 2 });
});

test('another tab is not told that a refused update was applied once its commit is dropped', () => {
  const { one } = settled({ outcomesSince: 0 });
  const { state, settler } = one.space.insides;
  const { id, at } = one.mutate('put', { id: '4', shelf: 'a', rank: 0 });
  one.write();
  one.commit({ csn: 10, at: 10, id, lamport: 10, madeAt: at, user: 'ann', outcome: REFUSED, effects: [] });
  settler.trim(10);
  // These make room after a few thousand more of our commits.
  state.kept.older = [];
  one.space.dismiss(id);
  expect(appliedAfter(state)).toEqual({ me: 4 });
});

test('if a server sends all rows but not all outcomes, an update is `unknown` unless a row names its refusal', () => {
  const unknown = { kind: 'unknown' };
  expect(settled({}).outcomes).toEqual([unknown, REFUSED, unknown]);
  expect(settled({ outcomesSince: 1 }).outcomes).toEqual([unknown, REFUSED, unknown]);
});

test('if a copy of this replica has written, too, outcomes stay unknown, because the server may have told them to the copy', () => {
  const { outcomes } = settled({ outcomesSince: 0 }, { at: 1 });
  expect(outcomes.map(({ kind }) => kind)).not.toContain('rejected');
  expect(outcomes[0]).toEqual({ kind: 'unknown' });
});

test('the outcome of another update with the same number is not taken for that of our update', () => {
  // reason: the id that this replica has in tests.
  const id = { replica: 'me' as ReplicaId, seq: 2 };
  const { key, row } = outcomeEffect(id, { csn: 7, outcome: REFUSED, madeAt: 1 });
  const pages = [{ table: '.outcome', hash: 'x', rows: [[key, row]] as const }];
  expect(settled({ outcomesSince: 0, pages }).outcomes[1]).toEqual({ kind: 'unknown' });
});

test('if peers have brought an update of a copy, ours does not count as applied, and one that was skipped for it waits again', () => {
  // reason: the id that this replica has in tests.
  const id = { replica: 'me' as ReplicaId, seq: 2 };
  const { key, row } = outcomeEffect(id, { csn: 7, outcome: { kind: 'rejected', code: 'replica-cloned' } });
  const pages = [{ table: '.outcome', hash: 'x', rows: [[key, row]] as const }];
  const { one, outcomes } = settled({ outcomesSince: 0, pages });
  expect([outcomes[0], outcomes[2]]).toEqual([{ kind: 'unknown' }, { kind: 'applied' }]);
  expect(one.space.conflicts()).toMatchObject([{ args: { id: '1' }, outcome: { kind: 'unknown' } }]);
  expect([one.space.tentative.map(({ args }) => args), one.losses]).toMatchObject([[{ id: '2' }], ['cloned']]);
});

/** The outcomes of three waiting updates. A file or a peer has brought those from `firstSeq` on. */
function outcomesAfterImport(firstSeq: number, isFromPeer?: true): string[] {
  const one = new OneSpace(shelfApp);
  const receipts = ['1', '2', '3'].map((id) => one.mutate('put', { id, shelf: 'a', rank: 0 }));
  one.write();
  const imported = one.space.tentative.filter(({ id }) => id.seq >= firstSeq);
  const rows = imported.map(({ id, at }) => {
    const { key, row } = outcomeEffect(id, { csn: id.seq, outcome: { kind: 'applied' }, madeAt: at, isFromPeer });
    return [key, row] as const;
  });
  const ledger = imported.slice(-1).map(({ id, lamport, at }) => ({ ...id, user: 'ann', lamport, madeAt: at }));
  const pages = [{ table: '.outcome', hash: 'x', rows }];
  one.space.receiveBase({ history: 'h', csn: 9, at: 9, lamport: 9, ledger, pages, outcomesSince: 0 });
  expect(one.space.conflicts()).toHaveLength(isFromPeer ? 0 : firstSeq - 1);
  return receipts.map(({ outcome }) => outcome.kind);
}

test('if a file has brought only our later updates, the earlier ones are `unknown`, because a copy may have used their numbers', () => {
  expect(outcomesAfterImport(2)).toEqual(['unknown', 'applied', 'applied']);
  expect(outcomesAfterImport(3)).toEqual(['unknown', 'unknown', 'applied']);
});

test('if a file has brought all our updates, they count as applied', () => {
  expect(outcomesAfterImport(1)).toEqual(['applied', 'applied', 'applied']);
});

test('if a peer has brought our later updates to a restored server, the earlier ones count as applied', () => {
  expect(outcomesAfterImport(2, true)).toEqual(['applied', 'applied', 'applied']);
});
