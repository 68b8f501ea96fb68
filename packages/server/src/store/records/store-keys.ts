/**
 * The keys of the records in the state store, as bytes: one byte for the kind of the record, four
 * bytes for the number of the space, and then the rest. LMDB sorts records by these bytes, and that
 * is the order that we need.
 *
 * One kind of record is the ledger. It says for each replica which of its updates was executed
 * last.
 *
 * LMDB allows keys of at most 1,978 bytes, but a row's key may have 4,096 characters. The end of a
 * long key is replaced by its SHA-256. The full key is in the value, so it is never read from these
 * bytes.
 */
import { hash } from 'node:crypto';
import type { KeyText, SpaceId } from '@oxbow/sdk/internal';

export type MetaName =
  'layout' | 'history' | 'bound' | 'applied' | 'base' | 'spaces' | 'words' | 'timestamp' | 'past';

const KIND = { meta: 0, space: 1, ledger: 2, entry: 3, row: 4, transaction: 5, former: 6 } as const;
/** Each key begins with its kind (one byte) and the number of its space (four bytes). */
export const PREFIX_BYTES = 5;
const KEY_BYTES_MAX = 1024;
const KEY_HEAD_BYTES = 992;

/** A range of keys: from ≤ key < to. */
export interface KeySpan {
  readonly start: Buffer;
  readonly end: Buffer;
}

export const metaKey = (name: MetaName): Buffer => Buffer.from(`\0${name}`, 'latin1');

export const isMetaKey = (key: Buffer): boolean => key[0] === KIND.meta;

/** The records of kind `meta` that do not describe only this store. */
const TRAVELLING_META = [metaKey('spaces'), metaKey('words')];
/** The range of the records that describe the spaces: one for each space. */
export const SPACES: KeySpan = {
  start: Buffer.from([KIND.space]), end: Buffer.from([KIND.ledger]),
};

/** The range of the records about transactions that are not settled (unsettled-records.ts). */
export const TRANSACTION_KEYS: KeySpan = {
  start: Buffer.from([KIND.transaction]), end: Buffer.from([KIND.transaction + 1]),
};

/** The range of the former values of rows (former-rows.ts). */
export const FORMER: KeySpan = {
  start: Buffer.from([KIND.former]), end: Buffer.from([KIND.former + 1]),
};

/**
 * True for the records that are sent to other nodes. The others describe only this store. Former
 * values of rows are sent only to a node that asks for them.
 */
export function isTravelling(key: Buffer, withPast = false): boolean {
  const kind = key[0] ?? KIND.meta;
  if (kind === KIND.former || key.equals(PAST_META)) return withPast;
  if (kind !== KIND.meta) return kind <= KIND.transaction;
  return TRAVELLING_META.some((known) => key.equals(known));
}
const PAST_META = metaKey('past');

/** The kinds of records that belong to one space, in the order of their keys. */
export const OF_SPACE = ['ledger', 'entry', 'row'] as const;
export type SpaceRecordKind = 'space' | (typeof OF_SPACE)[number] | 'former';

/**
 * Lower than the keys of all records of this kind, and higher than those of the kinds before it.
 */
export const startOf = (kind: SpaceRecordKind): Buffer => Buffer.from([KIND[kind]]);
export const isOfKind = (key: Buffer, kind: SpaceRecordKind): boolean => key[0] === KIND[kind];

export const isEntryKey = (key: Buffer): boolean => key[0] === KIND.entry;
export const isLedgerKey = (key: Buffer): boolean => key[0] === KIND.ledger;
export const isRowKey = (key: Buffer): boolean => key[0] === KIND.row;
/** True for a row, a commit or a line of the ledger. */
export const isOfSpace = (key: Buffer): boolean =>
  key.length > PREFIX_BYTES && (isRowKey(key) || isEntryKey(key) || isLedgerKey(key));
/** The number of the space to which a row, a commit or a line of the ledger belongs. */
export const spaceNumberOf = (key: Buffer): number => key.readUInt32BE(1);
export const isSpaceKey = (key: Buffer): boolean => key[0] === KIND.space;
/** The name of the space in a key that `spaceKey` made. */
export const spaceOf = (key: Buffer): string => key.toString('utf8', 1);

export const isTransactionKey = (key: Buffer): boolean => key[0] === KIND.transaction;
/** True for the former values of rows (former-rows.ts). */
export const isFormerKey = (key: Buffer): boolean => key[0] === KIND.former;

export const spaceKey = (space: SpaceId): Buffer => named(KIND.space, space);

/** The key for the transaction of another group that holds this space. */
export const holdKey = (space: SpaceId): Buffer => named(KIND.transaction, `${space}\0`);

/** The key for a transaction that was committed in `home`, and is not committed everywhere yet. */
export const owedKey = (home: SpaceId, attempt: string): Buffer =>
  named(KIND.transaction, `${home}\0${attempt}`);

/** Names a record by a text. A space may have such records before it has a number. */
function named(kind: number, text: string): Buffer {
  const key = Buffer.allocUnsafe(1 + Buffer.byteLength(text));
  key[0] = kind;
  key.write(text, 1);
  return key;
}

export function ledgerKey(spaceNumber: number, replica: string): Buffer {
  const key = prefixed(KIND.ledger, spaceNumber, Buffer.byteLength(replica));
  key.write(replica, PREFIX_BYTES);
  return key;
}

/** The replica in a key that `ledgerKey` made. */
export const replicaOf = (key: Buffer): string => key.toString('utf8', PREFIX_BYTES);

export function entryKey(spaceNumber: number, csn: number): Buffer {
  const key = prefixed(KIND.entry, spaceNumber, 6);
  key.writeUIntBE(csn, PREFIX_BYTES, 6);
  return key;
}

export function rowKey(spaceNumber: number, table: string, row: KeyText): Buffer {
  const tableBytes = Buffer.byteLength(table);
  const rowBytes = Buffer.byteLength(row);
  if (rowBytes > KEY_BYTES_MAX) return longRowKey(spaceNumber, table, row);
  const key = prefixed(KIND.row, spaceNumber, tableBytes + 1 + rowBytes);
  key.write(table, PREFIX_BYTES);
  key[PREFIX_BYTES + tableBytes] = 0;
  key.write(row, PREFIX_BYTES + tableBytes + 1);
  return key;
}

/**
 * The key of a row whose own key is too long. It is one byte longer than any normal key, so the two
 * can never be equal.
 */
function longRowKey(spaceNumber: number, table: string, row: KeyText): Buffer {
  return Buffer.concat([
    prefixed(KIND.row, spaceNumber, 0),
    Buffer.from(`${table}\0`),
    Buffer.from(row).subarray(0, KEY_HEAD_BYTES),
    Buffer.alloc(1),
    hash('sha256', row, 'buffer'),
  ]);
}

/** The end of a key that `rowKey` made, after the table. PostgreSQL stores the same bytes. */
export const rowBytesOf = (key: Buffer): Buffer => key.subarray(key.indexOf(0, PREFIX_BYTES) + 1);

/** The key for which `rowBytesOf` gave these bytes. */
export const storedRowKey = (spaceNumber: number, table: string, bytes: Buffer): Buffer =>
  Buffer.concat([prefixed(KIND.row, spaceNumber, 0), Buffer.from(`${table}\0`), bytes]);

/** What follows the key of a row in the key of a former value: a zero and a 64-bit float. */
const MOMENT_BYTES = 9;

/**
 * The key for the value that a row had until this time, in microseconds since 1970. `row`: the key
 * that `rowKey` made. Keys of rows have no zero byte in their last part, so the former values of a
 * row come after each other, and rows have the same order here as in their own range.
 */
export function formerKey(row: Buffer, untilUs: number): Buffer {
  const key = Buffer.allocUnsafe(row.length + MOMENT_BYTES);
  row.copy(key);
  key[0] = KIND.former;
  key[row.length] = 0;
  key.writeDoubleBE(untilUs, row.length + 1);
  return key;
}

/** The key of the row to which a former value belongs. */
export function rowOfFormer(key: Buffer): Buffer {
  const row = Buffer.from(key.subarray(0, -MOMENT_BYTES));
  row[0] = KIND.row;
  return row;
}

/** Until when the row had this value. Also reads the keys that `pastStartKey` made: 0. */
export const momentOf = (key: Buffer): number =>
  (key.length > PREFIX_BYTES ? key.readDoubleBE(key.length - MOMENT_BYTES + 1) : 0);

/** The key of the record that says from when on the past of a space is known. */
export const pastStartKey = (spaceNumber: number): Buffer =>
  prefixed(KIND.former, spaceNumber, 0);

/** The part of a row's key that is the same on all nodes, as text. */
export const placeOfRow = (key: Buffer): string =>
  key.toString('base64url', PREFIX_BYTES);

/** The key of the row for which `placeOfRow` gave this text. The text may come from a client. */
export function rowAtPlace(spaceNumber: number, place: string): Buffer {
  return Buffer.concat([prefixed(KIND.row, spaceNumber, 0), Buffer.from(place, 'base64url')]);
}

/** A key that is a little lower. No record has a key in between. */
export function keyBefore(key: Buffer): Buffer {
  const [head, last] = [key.subarray(0, -1), key.at(-1) ?? 0];
  // Keys end with text, and text contains no byte 255.
  return last === 0 ? head : Buffer.concat([head, Buffer.from([last - 1, 255])]);
}

/** The same key, for a space with another number. */
export function renumbered(key: Buffer, spaceNumber: number): Buffer {
  const copy = Buffer.from(key);
  copy.writeUInt32BE(spaceNumber, 1);
  return copy;
}

export const csnOf = (entry: Buffer): number => entry.readUIntBE(PREFIX_BYTES, 6);

export function spanOf(
  kind: 'ledger' | 'entry' | 'row' | 'former', spaceNumber: number,
): KeySpan {
  return {
    start: prefixed(KIND[kind], spaceNumber, 0),
    end: prefixed(KIND[kind], spaceNumber + 1, 0),
  };
}

/** The table in a key that `rowKey` made. */
export function tableOf(key: Buffer): string {
  return key.toString('utf8', PREFIX_BYTES, key.indexOf(0, PREFIX_BYTES));
}

function prefixed(kind: number, spaceNumber: number, moreBytes: number): Buffer {
  const key = Buffer.allocUnsafe(PREFIX_BYTES + moreBytes);
  key[0] = kind;
  key.writeUInt32BE(spaceNumber, 1);
  return key;
}
