/**
 * For speed, the codecs and some copies list the fields of a commit by hand. A new field must be
 * added to the commit below before this file compiles, and each place that loses it then fails.
 */
import { describe, expect, it } from 'vitest';
import { copyCommit, entryToKeep } from './data/copy-commit.js';
import {
  appliedEntry, bareEntry, decodeBatch, decodeEntry, decodeMessage, encodeBatch, encodeEntry,
  encodeMessage, MadeEntry, readBatch, storedEntry,
  type CommitEntry, type ReplicaId, type SpaceId, type UpdateBody, type Value,
} from './index.js';
import { entryOfText } from './wire/entry-text.js';
import { entryTextAlone } from './wire/record-codec.js';

// reason: test data may use any text as an id.
const [space, replica] = ['team' as SpaceId, 'ann-1' as ReplicaId];

function completeCommit(value: Value): Required<CommitEntry> {
  const body: Required<UpdateBody> = {
    context: { csn: 2, vector: {} }, name: 'put', version: 2, args: { value }, at: 900,
    formerly: { replica, seq: 1 }, needs: { policy: 'reject', seqs: { [replica]: [3] } },
    app: 3, rescued: true,
  };
  return {
    csn: 7, at: 1_000, timestampUs: 1_000_001, id: { replica, seq: 4 }, lamport: 9, user: 'ann',
    outcome: { kind: 'alternative', index: 1 }, effects: [{ table: 'note', key: 'a', row: { value } }],
    body, madeAt: body.at, parts: { [space]: 5 }, of: { space, csn: 6, id: { replica, seq: 8 } },
  };
}

function throughMessage(entry: CommitEntry): CommitEntry | undefined {
  const message = decodeMessage(encodeMessage({ kind: 'commits', space, history: 'one', entries: [entry] }));
  return message.kind === 'commits' ? message.entries[0] : undefined;
}

const batchOf = (entry: CommitEntry): string => encodeBatch([{ space, entries: [entry] }]);

const CODECS = Object.entries<(entry: CommitEntry) => CommitEntry | undefined>({
  encodeEntry: (entry) => decodeEntry(encodeEntry(entry)),
  entryTextAlone: (entry) => decodeEntry(entryTextAlone(entry)),
  storedEntry: (entry) => storedEntry(encodeEntry(entry)),
  appliedEntry: (entry) => decodeEntry(appliedEntry(entry).text),
  decodeBatch: (entry) => decodeBatch(batchOf(entry))[0]?.entries[0],
  readBatch: (entry) => readBatch(batchOf(entry))[0]?.entries[0],
  encodeMessage: throughMessage,
});

describe.each([
  ['plain values', 'text'], ['a date', new Date(5)], ['a long row', 'x'.repeat(3_000)],
])('a commit with %s', (_what, value) => {
  const commit = completeCommit(value);
  // `madeAt` stands in for the body, so a commit needs only one of the two.
  const { body, madeAt, ...common } = commit;
  const [withBody, bare] = [{ ...common, body }, { ...common, madeAt }];

  it.each(CODECS)('keeps all its fields in %s', (_name, pass) => {
    for (const entry of [commit, new MadeEntry(commit)]) {
      expect(pass(entry)).toMatchObject(withBody);
      expect(pass(bareEntry(entry))).toMatchObject(bare);
    }
  });

  it('has the same text in a store as on the wire, also if only its arguments have that value', () => {
    for (const entry of [commit, { ...commit, effects: completeCommit('text').effects }]) {
      expect(entryTextAlone(entry)).toBe(encodeEntry(entry));
    }
  });

  it('keeps all its fields in the copies that a server makes', () => {
    expect({ ...new MadeEntry(commit) }).toEqual(withBody);
    expect({ ...bareEntry(new MadeEntry(commit)) }).toEqual(bare);
    expect(bareEntry(commit)).toEqual(bare);
  });

  it('keeps all fields but madeAt in the copy that a replica keeps', () => {
    for (const entry of [commit, { ...commit, parts: undefined, of: undefined }]) {
      for (const kept of [body, undefined]) {
        expect(entryToKeep(entry, entry.effects, kept)).toEqual({ ...entry, body: kept, madeAt: undefined });
      }
    }
  });

  it('changes only the named fields in copyCommit, even if the original keeps its text', () => {
    expect(copyCommit(commit, { effects: [] })).toEqual({ ...commit, effects: [] });
    const text = encodeEntry(commit);
    for (const entry of [new MadeEntry(commit), entryOfText(text), storedEntry(text)]) {
      expect(encodeEntry(copyCommit(entry, { effects: [] }))).toBe(encodeEntry({ ...commit, effects: [] }));
    }
  });
});
