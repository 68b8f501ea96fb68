import { describe, expect, it } from 'vitest';
import type { CommitEntry, Outcome, ReplicaId, Update, Value } from '@oxbow/sdk/internal';
import { Reissued } from './reissued.js';

// reason: any text can be an id in a test.
const replicaOf = (name: string): ReplicaId => name as ReplicaId;

const copyOf = (seq: number): Update => ({
  id: { replica: replicaOf('copy'), seq }, lamport: 1, context: { csn: 0, vector: {} },
  name: 'book', version: 1, args: null, at: 5, formerly: { replica: replicaOf('first'), seq: 1 },
});

/**
 * An update is rejected with this detail, and arrives again under a new id. Returns the result that
 * the server reports for the second one.
 */
function heard(detail: Value): Outcome | undefined {
  const reissued = new Reissued({ stored: [], present: () => [], executedSeq: () => 0 });
  const { id, lamport, ...body } = copyOf(1);
  const entry: CommitEntry = {
    csn: 1, at: 9, id, lamport, user: 'ann', effects: [], body,
    outcome: { kind: 'rejected', code: 'room-taken', detail },
  };
  reissued.note(entry);
  return reissued.outcomeOf(copyOf(2), 'ann');
}

it('an update that was committed under a new id is not taken for a later one with its first id', () => {
  const reissued = new Reissued({ stored: [], present: () => [], executedSeq: () => 0 });
  const { id, lamport, ...body } = copyOf(1);
  reissued.note({ csn: 1, at: 9, id, lamport, user: 'ann', effects: [], body, outcome: { kind: 'applied' } });
  const first = { replica: replicaOf('first'), seq: 1 };
  expect([5, 6, undefined].map((at) => reissued.has(first, at))).toEqual([true, false, true]);
});

describe('an update that was rejected and arrives again under a new id', () => {
  it('gets the same reason as the first time', () => {
    const detail = { room: 'blue', until: new Date(7) };
    expect(heard(detail)).toEqual({ kind: 'rejected', code: 'room-taken', detail });
  });

  it('gets only the error code if the reason was long, because the server remembers thousands of them', () => {
    expect(heard({ asked: 'x'.repeat(1_000) })).toEqual({ kind: 'rejected', code: 'room-taken' });
  });
});
