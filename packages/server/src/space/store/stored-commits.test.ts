import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encodeEntry, type CommitEntry } from '@oxbow/sdk/internal';
import { runs } from '../../../../../test/chance.js';
import { entry, space } from '../testing/store-calls.js';
import { authorOfOrdinary, decodeKept, StoredCommits } from './stored-commits.js';

const body = { context: { csn: 0, vector: {} }, name: 'add', version: 1, at: 5, args: null };
const ordinary = { ...entry(1), body };
const { id } = ordinary;
const NOTABLE: readonly CommitEntry[] = [
  { ...ordinary, outcome: { kind: 'merged' } },
  { ...ordinary, outcome: { kind: 'rejected', code: 'no', detail: { outcome: { kind: 'applied' } } } },
  { ...ordinary, of: { space: space('home'), csn: 1, id } },
  { ...ordinary, body: { ...body, name: '.erase' } },
  { ...ordinary, body: { ...body, formerly: id } },
  { ...ordinary, body: { ...body, rescued: true } },
  { ...ordinary, body: { ...body, needs: { policy: 'reject', seqs: {}, undoes: id } } },
];

function collected(text: string) {
  const commits = new StoredCommits(2);
  commits.add(1, text);
  commits.add(2, encodeEntry({ ...entry(2), body }));
  return commits.finish();
}

test('an ordinary commit stays text unless it is the newest', () => {
  for (const text of [ordinary, { ...ordinary, user: null, timestampUs: 7 }].map((one) => encodeEntry(one))) {
    expect(collected(text).entries).toEqual([text, { ...entry(2), body }]);
    expect(authorOfOrdinary(text)).toBe('r1');
  }
});

test('no user name or argument makes another commit look ordinary', async () => {
  const texts = fc.string({ unit: fc.constantFrom('"', '\\', 'a', '}', '","outcome":{"kind":"applied"}'), maxLength: 4 });
  await fc.assert(fc.property(fc.constantFrom(...NOTABLE), texts, fc.oneof(texts, fc.date({ noInvalidDate: true })), (one, user, args) => {
    const text = encodeEntry({ ...one, user, body: { ...body, ...one.body, args } });
    expect(collected(text).entries[0]).toEqual(decodeKept(text));
  }), { numRuns: runs(1_000) });
});

test('a commit with the wrong number counts as unreadable', () => {
  expect(collected(encodeEntry({ ...ordinary, csn: 7 }))).toMatchObject({ unreadableCsn: 1, entries: [{ csn: 2 }] });
});
