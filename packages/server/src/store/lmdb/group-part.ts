/**
 * All groups of a node store their states in one LMDB file. This file describes the part of one
 * group. All keys in it begin with the same number, the *store number*. After that, keys and values
 * are the same as in a state with a file of its own. So a state can be copied between the two kinds
 * of files, and its digest stays the same.
 *
 * When a group's state is replaced, the new state gets a new store number. One record says which
 * store number the group uses.
 */
import type { Database, RecordCheck } from './lmdb-environment.js';
import type { PageFile, PageRecord } from './lmdb-walk.js';
import type { Pace } from '../records/pace.js';
import type { RecordSource } from '../records/state-chunks.js';
import { SPACES, type KeySpan } from '../records/store-keys.js';
import { damaged, isSound, openRecord, sealRecord, type RecordView } from '../records/store-records.js';

/**
 * The first byte of a key. `file`: the record is about the whole file. `store`: it belongs to the
 * state of a group.
 */
const KIND = { file: 0, store: 1 } as const;
/** The kind and the store number, with which the keys of a state begin. */
const PREFIX_BYTES = 5;

/** Raise this number when the content changes in a way that older programs would misread. */
const LAYOUT = '1';
const LAYOUT_KEY = Buffer.from('\0layout', 'latin1');

const groupKey = (group: number): Buffer => {
  const key = Buffer.from('\0group....', 'latin1');
  key.writeUInt32BE(group, key.length - 4);
  return key;
};
/** The records that name the store number of each group. */
const GROUPS: KeySpan = { start: groupKey(0), end: Buffer.from('\0grouq', 'latin1') };

const prefixOf = (store: number): Buffer => {
  const prefix = Buffer.allocUnsafe(PREFIX_BYTES);
  prefix[0] = KIND.store;
  prefix.writeUInt32BE(store, 1);
  return prefix;
};

/** Checks records of the shared file. Errors: `store-damaged`. */
export const mustBeSoundPart: RecordCheck = (records) => {
  for (const { key, value } of records) {
    const own = key[0] === KIND.store ? key.subarray(PREFIX_BYTES) : key;
    if (!isSound(own, value)) throw damaged('a record does not match its checksum');
  }
};

export type KeyedRecord = readonly [key: Buffer, value: Buffer | null];

/** The record that says which store number a group uses. */
export function groupRecord(group: number, store: number): KeyedRecord {
  const key = groupKey(group);
  return [key, Buffer.from(sealRecord(key, String(store)))];
}

/** Deletes this record. The group then has no state. */
export const noGroupRecord = (group: number): KeyedRecord => [groupKey(group), null];

export const layoutRecord = (): KeyedRecord =>
  [LAYOUT_KEY, Buffer.from(sealRecord(LAYOUT_KEY, LAYOUT))];

/** Undefined: the file is new. Errors: `store-damaged`. */
export function layoutIn(database: Database): string | undefined {
  const value = database.get(LAYOUT_KEY);
  return value === undefined ? undefined : openRecord(LAYOUT_KEY, value);
}

export const isKnownLayout = (layout: string): boolean => layout === LAYOUT;

/** The store number of each group. Errors: `store-damaged`. */
export function groupsIn(database: Database): Map<number, number> {
  const groups = new Map<number, number>();
  for (const { key, value } of database.getRange(GROUPS)) {
    groups.set(key.readUInt32BE(key.length - 4), Number(openRecord(key, value)));
  }
  return groups;
}

/** All store numbers that have records, also those that no group uses. */
export function storesIn(database: Database): number[] {
  const stores: number[] = [];
  for (let next = 0; ;) {
    const [first] = database.getKeys({ start: prefixOf(next), limit: 1 });
    if (first === undefined) return stores;
    const store = first.readUInt32BE(1);
    stores.push(store);
    next = store + 1;
  }
}

export class GroupPart {
  readonly store: number;
  readonly #database: Database;
  readonly #prefix: Buffer;

  constructor(database: Database, store: number) {
    this.#database = database;
    this.store = store;
    this.#prefix = prefixOf(store);
  }

  key(key: Buffer): Buffer {
    return Buffer.concat([this.#prefix, key]);
  }

  get(key: Buffer): string | undefined {
    return this.#database.get(this.key(key));
  }

  getBinaryFast(key: Buffer): Buffer | undefined {
    return this.#database.getBinaryFast(this.key(key));
  }

  *range({ start, end }: KeySpan): Iterable<{ readonly key: Buffer; readonly value: string }> {
    const span = { start: this.key(start), end: this.key(end) };
    for (const { key, value } of this.#database.getRange(span)) {
      yield { key: key.subarray(PREFIX_BYTES), value };
    }
  }

  get spaceCount(): number {
    const span = { start: this.key(SPACES.start), end: this.key(SPACES.end) };
    return this.#database.getKeysCount(span);
  }

  /** Up to `limit` keys of this part, together with their store number. */
  keys(limit: number): Buffer[] {
    const span = { start: this.#prefix, end: prefixOf(this.store + 1), limit };
    return [...this.#database.getKeys(span)].map((key) => Buffer.from(key));
  }

  /** The records as the given read transaction sees them. Default: as they are now. */
  viewOf(transaction?: ReturnType<Database['useReadTransaction']>): RecordView {
    const database = this.#database;
    const keyOf = (key: Buffer): Buffer => this.key(key);
    const options = transaction === undefined ? {} : { transaction };
    return {
      get: (key) => database.get(keyOf(key), options),
      *range(start, end) {
        const span = { start: keyOf(start), end: keyOf(end), ...options };
        for (const { key, value } of database.getRange(span)) {
          yield { key: key.subarray(PREFIX_BYTES), value };
        }
      },
    };
  }

  /** The records in a snapshot of the file, read at the given pace. */
  recordsIn(file: PageFile, pace: () => Pace): RecordSource {
    const prefix = this.#prefix;
    return async function* (after) {
      const from = after === undefined ? prefix : Buffer.concat([prefix, after]);
      for await (const records of file.records(pace(), from)) {
        const own = records.filter(({ key }) => startsWith(key, prefix));
        if (own.length > 0) yield own.map(withoutPrefix);
        if (own.length < records.length) return;
      }
    };
  }
}

const startsWith = (key: Buffer, prefix: Buffer): boolean =>
  key.length > prefix.length && key.compare(prefix, 0, prefix.length, 0, prefix.length) === 0;

const withoutPrefix = ({ key, value }: PageRecord): PageRecord =>
  ({ key: key.subarray(PREFIX_BYTES), value });
