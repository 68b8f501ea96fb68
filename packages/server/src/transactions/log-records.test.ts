import type { ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import { expect, it } from 'vitest';
import { isControlEntry, controlEntryFields } from '../log/log-format.js';
import { decodeLogEntry, encodeLogEntry } from './log-records.js';
import type { TransactionRecord } from './log-records.js';

// reason: the test names its own spaces and replicas.
const [home, space] = ['home/ann', 'home/bob'] as unknown as readonly [SpaceId, SpaceId];
const id = { replica: 'r1' as ReplicaId, seq: 7 };
const transaction = { home, update: id, attempt: '3/a.1/1' };

const records: readonly TransactionRecord[] = [
  { word: 'committed', transaction, timestamp: 5, parts: { [space]: 2 } },
  {
    word: 'prepared', transaction, space, csn: 2, homeCsn: 9, timestamp: 4,
    effects: [
      { table: 'booking', key: 'm1', row: { id: 'm1', start: new Date(5), note: 'two\nlines' } },
      { table: 'booking', key: 'm2', row: null },
    ],
  },
  { word: 'dropped', transaction, space, timestamp: 6 },
  { word: 'delivered', transaction },
];

it('reads back what was written to the log', () => {
  const entry = {
    csn: 1, at: 5, id, lamport: 1, user: 'ann', outcome: { kind: 'applied' }, effects: [],
    body: { context: { csn: 0, vector: {} }, name: 'invite', version: 1, args: {}, at: 1 },
  } as const;
  const read = decodeLogEntry(encodeLogEntry({ records, batches: [{ space: home, entries: [entry] }] }));
  expect(read.records).toEqual(records);
  expect(read.batches).toMatchObject([{ space: home, entries: [{ csn: 1, user: 'ann' }] }]);
  expect(decodeLogEntry(encodeLogEntry({ records: [], batches: [] }))).toEqual({ records: [], batches: [] });
});

it('does not read an entry with a record of a newer version', () => {
  expect(() => decodeLogEntry('!4[{"word":"later"}]\n')).toThrow(expect.objectContaining({ code: 'log-newer' }));
});

it('makes programs of the log format 3 stop', () => {
  const payload = new TextEncoder().encode(encodeLogEntry({ records, batches: [] }));
  expect(isControlEntry(payload)).toBe(false);
  expect(() => controlEntryFields(payload)).toThrow(expect.objectContaining({ code: 'log-newer' }));
});
