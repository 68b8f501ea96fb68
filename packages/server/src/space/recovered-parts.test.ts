/** What a space does with the rows that a recovered update of another space writes to it. */
import {
  defineApp, keyText, table, type Effect, type ReplicaId, type SpaceId,
} from '@oxbow/sdk/internal';
import { describe, expect, it } from 'vitest';
import type { Visit } from '../transactions/message.js';
import { SpaceActor } from './actor.js';
import { datedHistory, withRecovery } from './ledger/history-ids.js';
import { coverageEffect } from './ledger/outcomes.js';
import { AppCode } from './running/app-code.js';
import type { StoredSpace } from './store/state-store.js';

const app = defineApp({
  name: 'test',
  version: 1,
  tables: { cell: table<{ id: string; value: number }>()({ key: 'id' }) },
  mutations: {},
});
const limits = {
  keptEntriesMax: 100, keptCharsMax: 1e6, replicasPerUserMax: 10, replicasActiveMax: 10,
  replicasListedMax: 10, spaceBytesMax: 1e9, spaceFullBytes: 1e9, liftCharsMax: 200,
  replicasPerSpaceMax: 10,
};
const NOW = 1_700_000_000_000;
const LOST = datedHistory(NOW - 100_000, 'lost');
const history = withRecovery(datedHistory(NOW, 'test'), 'recover');

const recovering = (stored?: StoredSpace) =>
  new SpaceActor('rooms' as SpaceId, { app, code: new AppCode(), limits, history }, stored);

const put = (id: string, value: number): Effect[] =>
  [{ table: 'cell', key: keyText(id), row: { id, value } }];

/** An update that had the commit `csn` here. Its author knew no commit of this space. */
function lostCommit(csn: number, more: Visit = {}): Visit {
  const at = NOW - 10_000 + csn;
  return { made: { at, lost: { history: LOST, csn, after: csn - 1, at } }, madeIn: LOST, ...more };
}

function commit(actor: SpaceActor, effects: Effect[], visit: Visit): void {
  const of = { space: 'team' as SpaceId, csn: 1, id: { replica: 'ann' as ReplicaId, seq: 1 } };
  actor.commitPart(actor.partEffects(effects, visit, NOW), of, { now: NOW });
}

describe('a recovered update of another space', () => {
  it('does not overwrite a row of a later commit that has returned before it', () => {
    const actor = recovering();
    commit(actor, put('a', 3), lostCommit(3));
    expect(actor.whyNot(put('a', 2), lostCommit(2), NOW)).toBe('too-late');
    expect(actor.whyNot(put('b', 2), lostCommit(2), NOW)).toBeUndefined();
    expect(actor.whyNot(put('a', 4), lostCommit(4), NOW)).toBeUndefined();
  });

  it('is reported only if its commit came before the one whose row it builds on', () => {
    const actor = recovering();
    const asking: Visit = { asksForNewWork: true, buildsOn: [['cell', keyText('a')]] };
    commit(actor, put('a', 3), lostCommit(3));
    expect(actor.whyNot(put('a', 2), lostCommit(2, asking), NOW)).toBe('replaces-new-work');
    expect(actor.whyNot(put('a', 4), lostCommit(4, asking), NOW)).toBeUndefined();
  });

  it('brings nothing back from before the history of this space was erased', () => {
    const erased = { csn: 5, at: NOW - 10_000 + 5 };
    const { table: name, key, row } = coverageEffect({ since: 5, through: 5, erased });
    const actor = recovering({
      head: { csn: 5, at: erased.at, lamport: 5 },
      rows: [{ table: name, key, row: row ?? {} }],
      ledger: [],
      entries: [],
    });
    expect(actor.whyNot(put('a', 4), lostCommit(4), NOW)).toBe('deleted');
    expect(actor.whyNot([], lostCommit(4), NOW)).toBeUndefined();
    expect(actor.whyNot(put('a', 6), lostCommit(6), NOW)).toBeUndefined();
  });
});
