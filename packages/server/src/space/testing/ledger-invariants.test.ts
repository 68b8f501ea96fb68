import { describe, expect, test } from 'vitest';
import { OUTCOME_TABLE, type CommitEntry, type Update } from '@oxbow/sdk/internal';
import { nodeLimits } from '../../clients/limits.js';
import { testApp } from '../../group/testing/test-app.js';
import { replicaOf, spaceOf } from '../../group/testing/test-server.js';
import { SpaceActor } from '../actor.js';
import { AppCode } from '../running/app-code.js';
import { assertLedgers, LEDGER_INVARIANTS } from './ledger-invariants.js';

type Damage = (actor: SpaceActor, newest: CommitEntry) => unknown;

const ANN = { replica: replicaOf('r1'), user: 'ann', mayWrite: true };

function book(actor: SpaceActor, seq: number, hour: number): CommitEntry {
  const update: Update = {
    id: { replica: ANN.replica, seq }, lamport: seq, context: { csn: 0, vector: {} },
    name: 'book', version: 1, args: { id: `b${seq}`, room: 'blue', hour }, at: 5,
  };
  const intake = actor.intake(update, ANN, 10);
  if (intake.kind !== 'executed') throw new Error(`The update was not executed: ${intake.kind}`);
  return intake.entry;
}

/** The first booking is applied and the second rejected. The third is in flight and unchecked. */
function damagedBy(damage: Damage): SpaceActor {
  const config = { app: testApp, code: new AppCode(), limits: nodeLimits };
  const actor = new SpaceActor(spaceOf('team'), config, undefined);
  const earlier = [book(actor, 1, 9), book(actor, 2, 9)];
  assertLedgers([actor]);
  actor.chosen(earlier);
  damage(actor, book(actor, 3, 10));
  return actor;
}

describe('the assertions of a ledger fail', () => {
  test.each<[string, keyof typeof LEDGER_INVARIANTS, Damage]>([
    ['a line is chosen before its commit', 'flight', ({ insides }, { id }) => insides.ledger.choose(id)],
    ['a line describes another update', 'marks', (_, newest) => Object.assign(newest, { lamport: 99 })],
    ['a commit names another user', 'owners', (_, newest) => Object.assign(newest, { user: 'bob' })],
    ['a rejected update has changed rows', 'effects', (_, newest) =>
      Object.assign(newest, { outcome: { kind: 'rejected', code: 'late' } })],
    ['an update has run although it needs a rejected one', 'needs', (_, { body = {} }) =>
      Object.assign(body, { needs: { policy: 'reject', seqs: { r1: [2] } } })],
    ['a rejected insert has no correction', 'corrections', (_, newest) =>
      Object.assign(newest, { outcome: { kind: 'rejected', code: 'late' }, effects: [], body: { ...newest.body, inserts: [1] } })],
    ['a covered rejection has no row', 'outcomes', (actor) => {
      const written = actor.coverCommits(10).flatMap(({ entry }) => entry.effects);
      const rejections = written.filter(({ row }) => row?.['kind'] === 'rejected');
      actor.insides.tables.apply(rejections.map(({ key }) => ({ table: OUTCOME_TABLE, key, row: null })));
    }],
  ])('if %s', (_, invariant, damage) => {
    const actor = damagedBy(damage);
    expect(() => assertLedgers([actor])).toThrow(LEDGER_INVARIANTS[invariant]);
  });
});
