/**
 * The records of one group in an LMDB file. In the file `partitions`, all keys of a group begin
 * with the same number, the *store number*. After that, keys and values are the same as in the file
 * `state`, which has one group and no prefix. So a state can be copied between the two kinds of
 * files, and its digest stays the same.
 *
 * When a group's state is replaced, the new state gets a new store number. One record says which
 * store number the group uses.
 */
import type { PageFile } from '@oxbow/sdk/internal/disk';
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import type { StorePlace } from '../../space/store/state-store.js';
import { Pace } from '../records/pace.js';
import type { RecordSource } from '../records/state-chunks.js';
import { spaceKey, spaceOf, SPACES, type KeySpan } from '../records/store-keys.js';
import {
  damaged, openRecord, readSpaceRecord, sealBytes, sealOfBytes, type RecordView,
} from '../records/store-records.js';
import type { Former } from '../records/store-writes.js';
import {
  mustBeSound, nameHash, placeIn, readMeta, type Database, type FileLayout, type KeyedRecord,
} from './lmdb-environment.js';

/** The store number of the only group in the file `state`. All others begin at 1. */
export const NO_PREFIX = 0;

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

/** Splits a key of the file. `store` is undefined if the record is about the whole file. */
export function keyInPart(
  key: Buffer, hasPrefixes: boolean,
): { readonly store: number | undefined; readonly key: Buffer } {
  if (!hasPrefixes) return { store: NO_PREFIX, key };
  if (key[0] !== KIND.store || key.length < PREFIX_BYTES) return { store: undefined, key };
  return { store: key.readUInt32BE(1), key: key.subarray(PREFIX_BYTES) };
}

export const PARTITIONS_LAYOUT: FileLayout = {
  key: LAYOUT_KEY,
  mustBeKnown: (value) => {
    const layout = openRecord(LAYOUT_KEY, value);
    if (layout === LAYOUT) return;
    throw new OxbowError(
      'store-newer',
      `Cannot open the states of the partitions: they have layout ${layout}, which this program does not know. Start the newer program.`,
    );
  },
  firstRecords: () => [[LAYOUT_KEY, sealBytes(LAYOUT_KEY, LAYOUT)]],
  check: (records) => {
    for (const { key, value } of records) mustBeSound(keyInPart(key, true).key, value);
  },
};

/** The record that says which store number a group uses. */
export function groupRecord(group: number, store: number): KeyedRecord {
  const key = groupKey(group);
  return [key, sealBytes(key, String(store))];
}

/** Deletes this record. The group then has no state. */
export const noGroupRecord = (group: number): KeyedRecord => [groupKey(group), null];

/** The store number of each group. Errors: `store-damaged`. */
export const groupsIn = (database: Database): Map<number, number> =>
  new Map([...database.getRange(GROUPS)].map(({ key, value }) => readGroup(key, value)));

/** The same without LMDB, for a file that is damaged further on. Errors: `store-damaged`. */
export async function groupsInPages(file: PageFile): Promise<Map<number, number>> {
  const groups = new Map<number, number>();
  for await (const records of file.records(Pace.brisk())) {
    for (const { key, value } of records) {
      // The layout comes after the groups.
      if (key.equals(LAYOUT_KEY)) return groups;
      groups.set(...readGroup(key, value.toString()));
    }
  }
  return groups;
}

function readGroup(key: Buffer, value: string): [group: number, store: number] {
  const store = Number(openRecord(key, value));
  return [key.readUInt32BE(key.length - 4), store];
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

type Transaction = ReturnType<Database['useReadTransaction']>;
type TextRecords = Iterable<{ readonly key: Buffer; readonly value: string }>;

export class GroupPart {
  readonly store: number;
  readonly #database: Database;
  readonly #prefix: Buffer | undefined;

  constructor(database: Database, store: number) {
    this.#database = database;
    this.store = store;
    this.#prefix = store === NO_PREFIX ? undefined : prefixOf(store);
  }

  key(key: Buffer): Buffer {
    return this.#prefix === undefined ? key : Buffer.concat([this.#prefix, key]);
  }

  keyed(records: readonly KeyedRecord[]): KeyedRecord[] {
    return records.map(([key, value]) => [this.key(key), value]);
  }

  get(key: Buffer): string | undefined {
    return this.#database.get(this.key(key));
  }

  getBinaryFast(key: Buffer): Buffer | undefined {
    return this.#database.getBinaryFast(this.key(key));
  }

  range({ start, end }: KeySpan, options: { transaction?: Transaction } = {}): TextRecords {
    const all = this.#database.getRange({ start: this.key(start), end: this.key(end), ...options });
    return this.#prefix === undefined ? all : withoutPrefixes(all);
  }

  get spaceCount(): number {
    const span = { start: this.key(SPACES.start), end: this.key(SPACES.end) };
    return this.#database.getKeysCount(span);
  }

  /** Up to `limit` keys of this part, with their prefix. */
  keys(limit: number): Buffer[] {
    const span = { start: prefixOf(this.store), end: prefixOf(this.store + 1), limit };
    return [...this.#database.getKeys(span)].map((key) => Buffer.from(key));
  }

  /** The records as the given read transaction sees them. Default: as they are now. */
  viewOf(transaction?: Transaction): RecordView {
    const options = transaction === undefined ? {} : { transaction };
    const { byteReader } = this.#database;
    const prefixBytes = this.#prefix?.length ?? 0;
    return {
      get: (key) => this.#database.get(this.key(key), options),
      range: (start, end) => this.range({ start, end }, options),
      rangeOfBytes: (start, end) =>
        byteReader.range({ start: this.key(start), end: this.key(end) }, prefixBytes, options),
    };
  }

  /** The records in a snapshot of the file, read at the given pace. */
  recordsIn(file: PageFile, pace: () => Pace): RecordSource {
    return recordsOfPart(this.store, (after) => file.records(pace(), after));
  }
}

/** The records of one store number among those of the whole file. */
export function recordsOfPart(store: number, all: RecordSource): RecordSource {
  if (store === NO_PREFIX) return all;
  const prefix = prefixOf(store);
  return async function* (after) {
    const from = after === undefined ? prefix : Buffer.concat([prefix, after]);
    for await (const records of all(from)) {
      const own = records.filter(({ key }) => startsWith(key, prefix));
      if (own.length > 0) yield [...withoutPrefixes(own)];
      if (own.length < records.length) return;
    }
  };
}

const startsWith = (key: Buffer, prefix: Buffer): boolean =>
  key.length > prefix.length && key.compare(prefix, 0, prefix.length, 0, prefix.length) === 0;

function* withoutPrefixes<T>(
  records: Iterable<{ readonly key: Buffer; readonly value: T }>,
): Generator<{ key: Buffer; value: T }> {
  for (const { key, value } of records) yield { key: key.subarray(PREFIX_BYTES), value };
}

/** A part, and what it is known to contain. */
export interface OpenPart {
  readonly part: GroupPart;
  readonly place: StorePlace;
  /**
   * Checksums of the names of all spaces. Damage can hide the record of a space. With this list,
   * such a space is not taken for a new one.
   */
  readonly spaces: Set<number>;
  readonly spaceCount: number;
}

/** Errors: `store-damaged`. */
export async function openPart(part: GroupPart): Promise<OpenPart> {
  const place = placeIn(part);
  const spaces = new Set<number>();
  const pace = Pace.brisk();
  let spaceCount = 0;
  for (const { key, value } of part.range(SPACES)) {
    readSpaceRecord(key, value);
    spaces.add(nameHash(spaceOf(key)));
    spaceCount += 1;
    await pace.maybeRest();
  }
  if (spaceCount !== Number(readMeta(part, 'spaces') ?? '0')) throw damaged('spaces are missing');
  return { part, place, spaces, spaceCount };
}

/** `mayExist`: false if the space is not in `OpenPart.spaces`. */
export function formerIn(
  part: GroupPart, spaceCount: number, mayExist: (space: SpaceId) => boolean,
): Former {
  return {
    range: (span) => part.range(span),
    value: (key) => part.get(key),
    seal: (key) => {
      const value = part.getBinaryFast(key);
      // NaN would silently spoil the sum, so a checksum that is not a number counts as 0.
      return value === undefined ? undefined : sealOfBytes(value) || 0;
    },
    space: (space) => {
      const key = spaceKey(space);
      const value = part.get(key);
      if (value !== undefined) return readSpaceRecord(key, value);
      const isHidden = mayExist(space) && part.spaceCount !== spaceCount;
      if (isHidden) throw damaged('spaces are missing');
      return undefined;
    },
  };
}
