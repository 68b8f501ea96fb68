/**
 * A peer or a copy can bring an update back after a restore, under an ID that its author counts as
 * committed. Only a stored outcome tells the author that it has run again.
 */
import { describe, expect, test } from 'vitest';
import { outcomeIn, Tables, type Update } from '@oxbow/sdk/internal';
import { testApp } from '../../group/testing/test-app.js';
import { replicaOf, spaceOf } from '../../group/testing/test-server.js';
import { SpaceActor } from '../actor.js';
import { AppCode } from '../running/app-code.js';
import { datedHistory, firstHistory } from './history-ids.js';

const limits = {
  keptEntriesMax: 100, keptCharsMax: 1e6, replicasPerSpaceMax: 10, replicasPerUserMax: 10,
  replicasActiveMax: 10, replicasListedMax: 10, spaceBytesMax: 1e9, liftCharsMax: 1e4,
  spaceFullBytes: 1e6,
};
const restored = datedHistory(1, 'restored');
const replica = replicaOf('ann');
const update: Update = {
  id: { replica, seq: 1 }, lamport: 1, context: { csn: 0, vector: {} },
  name: 'add', version: 1, args: { id: 'c', by: 1 }, at: 5,
};

/** Returns the outcome that is stored along with the update's commit, and so survives a crash. */
function storedOutcome(history: string, broughtBy: 'peer' | 'author', sent = update) {
  const config = { app: testApp, code: new AppCode(), limits, history };
  const actor = new SpaceActor(spaceOf('team'), config, undefined);
  const author = { replica, user: 'ann', mayWrite: true, isCertified: broughtBy === 'peer' };
  expect(actor.intake(sent, author, 10).kind).toBe('executed');
  const tables = new Tables(testApp);
  for (const { entry } of actor.keepOutcomes(10)) tables.apply(entry.effects);
  return outcomeIn(tables, update.id);
}

describe('an applied update that names no history', () => {
  test('has its outcome and time stored if a peer brings it to a restored server', () => {
    expect(storedOutcome(restored, 'peer'))
      .toEqual({ csn: 1, outcome: { kind: 'applied' }, madeAt: 5, history: restored, isFromPeer: true });
  });

  test('does not count as brought by a peer if it came from a file', () => {
    expect(storedOutcome(restored, 'peer', { ...update, rescued: true }))
      .toEqual({ csn: 1, outcome: { kind: 'applied' }, madeAt: 5, history: restored });
  });

  test('has no time stored if its author sends it', () => {
    expect(storedOutcome(restored, 'author')).toEqual({ csn: 1, outcome: { kind: 'applied' }, history: restored });
  });

  test('needs no stored outcome if the server has never been restored', () => {
    expect(storedOutcome(firstHistory('new'), 'peer')).toBeUndefined();
    expect(storedOutcome(firstHistory(datedHistory(1, 'new')), 'author')).toBeUndefined();
    expect(storedOutcome('of-an-older-version', 'author')).toBeUndefined();
  });
});
