/**
 * The format of a record in the state store: a key, and a text after eight hexadecimal digits of
 * CRC-32. The checksum covers key and text, because damage can also move a record to another key.
 *
 * A checksum finds wrong records, but not missing ones, and a single damaged page can hide many
 * records. So there is a record for each space that contains how many records the space has, and
 * the sum of their checksums. The store also keeps a list of all spaces.
 *
 * The records of a space are its rows and its ledger. The ledger has a line for each replica, which
 * says which of its updates was executed last.
 */
import { crc32 } from 'node:zlib';
import { OxbowError } from '@oxbow/sdk/internal';
import type { Deletion } from '../../space/store/erasure.js';
import type { SpaceHead } from '../../space/store/state-store.js';

export const SEAL_CHARS = 8;
const HEX = '0123456789abcdef';

/** The record that describes a space. */
export interface SpaceRecord extends SpaceHead {
  /**
   * The Lamport counter of the last commit. Earlier commits may have higher ones, and `loadSpace`
   * finds the highest. Do not store the highest one here: the nodes of a cluster must have equal
   * records, and stored records have that of the last commit.
   */
  readonly lamport: number;
  /**
   * The space's number, which stands for its name in keys. Numbers begin at 1 and are never used
   * again.
   */
  readonly number: number;
  /** The csn of the oldest commit that is kept. */
  readonly first: number;
  /** The characters of all commits that are kept. */
  readonly chars: number;
  /** The number of rows and ledger lines. */
  readonly count: number;
  /** The sum of the checksums of all rows and ledger lines, modulo 2³². */
  readonly sum: number;
  /** When the space was deleted the last time. */
  readonly deleted?: Deletion | undefined;
  /** True: the space is in another group now. Only this record is left of it here. */
  readonly isMoved?: true;
}

/** A snapshot of the records, in key order. */
export interface RecordView {
  get(key: Buffer): string | undefined;
  range(start: Buffer, end: Buffer): Iterable<{ readonly key: Buffer; readonly value: string }>;
  /** Like `range`, but faster. A record is valid only until the store is read again. */
  rangeOfBytes?(start: Buffer, end: Buffer): Iterable<RecordBytes>;
}

/** Where the key and the value of a record are, in buffers that may be larger. */
export interface RecordBytes {
  readonly key: Uint8Array;
  readonly keyFrom: number;
  readonly keyTo: number;
  readonly value: Uint8Array;
  readonly valueBytes: number;
}

export function bytesOfRecord(
  record: { readonly key: Buffer; readonly value: string },
): RecordBytes {
  const [key, value] = [record.key, Buffer.from(record.value)];
  return { key, keyFrom: 0, keyTo: key.length, value, valueBytes: value.length };
}

/** Writes a record. `value` null deletes it. */
export type PutRecord = (key: Buffer, value: Buffer | null) => void;

export function sealRecord(key: Uint8Array, text: string): string {
  return crc32(text, crc32(key)).toString(16).padStart(SEAL_CHARS, '0') + text;
}

/**
 * Like `sealRecord`, but returns the bytes that a store writes. The text is encoded only once, and
 * the checksum is taken from these bytes.
 */
export function sealBytes(key: Uint8Array, text: string): Buffer {
  const value = Buffer.allocUnsafe(SEAL_CHARS + Buffer.byteLength(text));
  value.write(text, SEAL_CHARS);
  let seal = crc32(value.subarray(SEAL_CHARS), crc32(key));
  for (let at = SEAL_CHARS - 1; at >= 0; at--) {
    value[at] = HEX.charCodeAt(seal & 15);
    seal >>>= 4;
  }
  return value;
}

/** Checks a record and returns its text. Errors: `store-damaged`. */
export function openRecord(key: Uint8Array, value: string): string {
  if (!matches(key, value)) throw damaged('a record does not match its checksum');
  return value.slice(SEAL_CHARS);
}

/** Like `isSound`, for a record that was read as text. */
export const matches = (key: Uint8Array, value: string): boolean =>
  crc32(value.slice(SEAL_CHARS), crc32(key)) === sealOf(value);

/** The text of a record that was checked before. */
export const textOf = (value: Buffer): string => value.toString('utf8', SEAL_CHARS);

/** Checks a record without decoding its text. */
export function isSound(key: Uint8Array, value: Buffer): boolean {
  if (value.length < SEAL_CHARS) return false;
  return sealOfBytes(value) === crc32(value.subarray(SEAL_CHARS), crc32(key));
}

/** NaN if the checksum has invalid digits. */
export function sealOfBytes(value: Uint8Array): number {
  let seal = 0;
  for (let at = 0; at < SEAL_CHARS; at++) {
    const code = value[at] ?? 0;
    if (code >= 48 && code <= 57) seal = seal * 16 + code - 48;
    else seal = code >= 97 && code <= 102 ? seal * 16 + code - 87 : NaN;
  }
  return seal;
}

export const sealOf = (value: string): number => parseInt(value.slice(0, SEAL_CHARS), 16);

/** Errors: `store-damaged`. */
export function readSpaceRecord(key: Buffer, value: string): SpaceRecord {
  // reason: the checksum proves that the store wrote this text.
  return JSON.parse(openRecord(key, value)) as SpaceRecord;
}

let readingFault = (): OxbowError | undefined => undefined;

/** `check` returns an error if this thread can't read even healthy records. */
export function checkReadingWith(check: typeof readingFault): void {
  readingFault = check;
}

/** Call this before you drop or pass over a record that looks damaged. Errors: `store-failed`. */
export function mustReadRightly(): void {
  const fault = readingFault();
  if (fault !== undefined) throw fault;
}

/** Returns `store-damaged`, or `store-failed` if the fault is in reading and not in the records. */
export function damaged(what: string, cause?: unknown): OxbowError {
  const why = cause instanceof Error ? `: ${cause.message}` : '';
  return readingFault() ?? new OxbowError(
    'store-damaged',
    `The state store is damaged: ${what}${why}. In a cluster, the node gets its state from another node. ` +
      'For a single node, first save every space that can be read: `oxbow backup --data`. ' +
      'With `--processes`, restore that backup. ' +
      "Otherwise rename the folder 'state' of its data directory and start it. Its log may have everything. " +
      'If it says `state-behind-log`, the log does not reach back far enough: ' +
      '`oxbow restore` that backup, or an older one that has more, into an empty data directory.',
    { cause },
  );
}
