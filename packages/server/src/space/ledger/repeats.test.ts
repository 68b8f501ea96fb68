import { expect, test } from 'vitest';
import { TRANSACT, type CommitEntry, type ReplicaId, type Update } from '@oxbow/sdk/internal';
import { nodeLimits } from '../../clients/limits.js';
import { spaceOf } from '../../group/testing/test-server.js';
import { tablesWithoutIndexes } from '../running/indexed-rows.js';
import { FirstIds } from './first-ids.js';
import { Ledger } from './ledger.js';
import { Repeats } from './repeats.js';

const idOf = (replica: string, seq: number) => ({ replica: replica as ReplicaId, seq });
const COPY: Update = {
  id: idOf('new', 1), formerly: idOf('old', 1), lamport: 1, context: { csn: 0, vector: {} },
  name: 'book', version: 1, args: null, at: 5,
};
const KEPT: CommitEntry = {
  csn: 50, at: 9, id: idOf('old', 2), lamport: 2, user: 'ann', outcome: { kind: 'applied' }, effects: [],
  body: { context: COPY.context, name: 'book', version: 1, args: null, at: 6 },
};
const UP_TO_DATE = { csn: 49, vector: {} };
const was = { history: 'lost', at: 1, us: 1, after: {}, csns: {} };

test.each<[string, string, Partial<Update>, string?]>([
  ['its first id is used, and that commit is gone', 'unsure', {}],
  ['its first commit is kept', 'committed', { formerly: KEPT.id, at: 6 }],
  ['it has never had another id', 'none', { formerly: undefined }],
  ['its first id is unused', 'none', { formerly: idOf('old', 4) }],
  ['it is the work of `transact`', 'none', { name: TRANSACT }],
  ['its sender had all commits that are gone', 'none', { context: UP_TO_DATE }],
  ['that sender may have skipped them', 'unsure', { context: { ...UP_TO_DATE, isUnsure: true } }],
  ['that sender is recovering it', 'unsure', { context: { ...UP_TO_DATE, was } }],
  ['the ledger shows another update under its first id', 'none', { formerly: idOf('old', 3) }],
  ['a kept commit shows another update under its first id', 'none', { formerly: KEPT.id }],
  ['its first id belongs to another user', 'none', {}, 'bob'],
])('if %s, an earlier copy of an update is `%s`', (_, kind, changes, user = 'ann') => {
  const repeats = new Repeats({
    space: spaceOf('team'),
    ledger: new Ledger([{ ...idOf('old', 3), user: 'ann', lamport: 3, madeAt: 7 }], nodeLimits),
    firstIds: new FirstIds(tablesWithoutIndexes()), reissuedSeq: () => 0,
    stored: [KEPT], present: () => [KEPT], firstKeptCsn: () => KEPT.csn,
    commitOf: ({ seq }) => (seq === KEPT.id.seq ? KEPT : undefined),
  });
  expect(repeats.find({ ...COPY, ...changes }, user).kind).toBe(kind);
});
