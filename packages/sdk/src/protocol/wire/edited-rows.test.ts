/** The text of the rows that an update inserts and edits. */
import { describe, expect, it } from 'vitest';
import {
  decodeUpdate, encodeUpdate, type EditedRow, type ReplicaId, type SpaceId, type Update,
} from '../index.js';

// reason: test data may use any text as an id.
const edit = (replica: string, space: string, seq: number): EditedRow => ({
  replica: replica as ReplicaId, space: space as SpaceId, seq, at: 1_000 + seq % 3, row: 7 * seq, needsProof: seq % 2 === 0,
  settled: ([undefined, 'committed', 'unsure'] as const)[seq % 3],
});

const edits = [edit('ann', 'team', 1), edit('ann', 'team', 2), edit('ann', 'home', 3), edit('ben', 'home', 4)];

const update: Update = {
  id: { replica: edit('ann', 'team', 1).replica, seq: 9 }, lamport: 9, context: { csn: 0, vector: {} },
  name: 'edit', version: 1, args: 'plain', at: 5, inserts: [1, 2], edits,
};

describe('the rows of an update', () => {
  it.each(['plain', new Date(5)])('survive its text if its argument is %s', (args) => {
    expect(decodeUpdate(encodeUpdate({ ...update, args }))).toEqual({ ...update, args });
  });

  it.each([
    { inserts: ['a'] }, { inserts: {} }, { edits: [[1, 2, 0, 5]] }, { edits: [[0, 2, 0, 5, 'ann', 'team']] },
    { edits: [[1, 2, 0, -5, 'ann', 'team']] }, { edits: [7] },
  ])('are refused as %j', (fields) => {
    const text = JSON.stringify({ ...JSON.parse(encodeUpdate(update)), ...fields });

    expect(() => decodeUpdate(text)).toThrow(expect.objectContaining({ code: 'bad-message' }));
  });
});
