/**
 * Stores the transactions of a group that are not settled yet (transactions/unsettled.ts): which of
 * its spaces wait for the decision of another group, and which groups may still lack their commits.
 * Each of these transaction records is stored with the same text as in the log. Usually there is
 * none, because most transactions are settled before the store writes.
 *
 * If damage hid such a record, a space would no longer be held, and only a part of an update would
 * be committed. So another record has the number of these records and the sum of their checksums.
 */
import { invariant } from '@oxbow/sdk/internal';
import type { SpaceEntries } from '../../space/store/state-store.js';
import {
  decodeLogEntry, encodeLogEntry, type TransactionRecord,
} from '../../transactions/log-records.js';
import { Unsettled } from '../../transactions/unsettled.js';
import { holdKey, metaKey, owedKey, TRANSACTION_KEYS } from './store-keys.js';
import {
  damaged, openRecord, sealBytes, sealOf, sealOfBytes, type PutRecord, type RecordView,
} from './store-records.js';

/** The content of the record that counts the others. */
interface Counted {
  readonly count: number;
  /** The sum of their checksums, modulo 2³². */
  readonly sum: number;
}

const NONE: Counted = { count: 0, sum: 0 };
const COUNTED = metaKey('words');

/** A transaction record with its stored checksum. */
type Sealed = readonly [record: TransactionRecord, seal: number];

/** Errors: `store-damaged`, also if a record is missing. */
export const readUnsettled = (view: RecordView): readonly TransactionRecord[] =>
  readSealed(view).map(([record]) => record);

function readSealed(view: RecordView): readonly Sealed[] {
  const value = view.get(COUNTED);
  // reason: the checksum proves that the store wrote this text.
  const counted = value === undefined ? NONE : JSON.parse(openRecord(COUNTED, value)) as Counted;
  const sealed: Sealed[] = [];
  for (const { key, value: text } of view.range(TRANSACTION_KEYS.start, TRANSACTION_KEYS.end)) {
    const [record] = decodeLogEntry(openRecord(key, text)).records;
    invariant(record !== undefined, 'a stored transaction record is not empty');
    sealed.push([record, sealOf(text)]);
  }
  const found = countOf(sealed);
  if (found.count === counted.count && found.sum === counted.sum) return sealed;
  throw damaged('transactions that are not settled are missing');
}

const countOf = (sealed: readonly Sealed[]): Counted => ({
  count: sealed.length,
  sum: sealed.reduce((sum, [, seal]) => (sum + seal) >>> 0, 0),
});

/**
 * Brings the records in line with several entries of the log. Errors: `store-damaged`, `invariant`.
 */
export function writeUnsettled(
  batches: readonly SpaceEntries[], former: RecordView, put: PutRecord,
): void {
  const hasRecords = batches.some(({ records = [] }) => records.length > 0);
  if (!hasRecords && former.get(COUNTED) === undefined) return;
  const before = new Map(readSealed(former));
  const unsettled = new Unsettled([...before.keys()]);
  for (const { space, entries, records = [] } of batches) {
    unsettled.apply({ records, batches: [{ space, entries }] });
  }
  const { records } = unsettled;
  const left = new Set(records);
  for (const record of before.keys()) if (!left.has(record)) put(keyOfRecord(record), null);
  const after = records.map((record): Sealed =>
    [record, before.get(record) ?? putRecord(record, put)]);
  if (after.length > 0) put(COUNTED, sealBytes(COUNTED, JSON.stringify(countOf(after))));
  else if (before.size > 0) put(COUNTED, null);
}

/** Returns the checksum of the new record. */
function putRecord(record: TransactionRecord, put: PutRecord): number {
  const key = keyOfRecord(record);
  const value = sealBytes(key, encodeLogEntry({ records: [record], batches: [] }));
  put(key, value);
  return sealOfBytes(value);
}

function keyOfRecord(record: TransactionRecord): Buffer {
  if (record.word === 'prepared') return holdKey(record.space);
  invariant(record.word === 'committed', 'only holds and commits wait to be settled');
  return owedKey(record.transaction.home, record.transaction.attempt);
}
