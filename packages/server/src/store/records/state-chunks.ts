/**
 * The format in which the records of a state store are sent to other nodes and written to backups.
 * Each record has a key and a value, each after its length, and the keys are in order. Each record
 * has its own checksum, so every chunk can be checked alone. The digest covers the same bytes,
 * however they are split into chunks.
 */
import { createHash } from 'node:crypto';
import { OxbowError } from '@oxbow/sdk/internal';
import type { StateChunk, StateExport, StateHead } from '../../snapshots/state-transfer.js';
import { isEntryKey, isSpaceKey, isTravelling } from './store-keys.js';
import { damaged, isSound, readSpaceRecord, sealBytes } from './store-records.js';

export interface TravellingRecord {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Yields the records after the given key, in key order. */
export type RecordSource = (after?: Buffer) => AsyncIterable<readonly TravellingRecord[]>;

const LENGTHS_BYTES = 8;

type Part = (records: readonly TravellingRecord[]) => readonly TravellingRecord[];

/**
 * The digest of all records, or of a part of them. `withPast`: with the former values of rows.
 * Errors: `store-damaged`.
 */
export async function digestOf(
  source: RecordSource, part: Part = (records) => records, withPast = true,
): Promise<string> {
  const hash = createHash('sha256');
  for await (const records of source()) {
    const sound = part(records.filter((record) => mustTravelSound(record, withPast)));
    if (sound.length > 0) hash.update(encodeRecords(sound));
  }
  return hash.digest('hex');
}

/**
 * Returns the records that are equal on all nodes when they have applied the same log entries. The
 * old commits of a space are left out, because each node decides how many it keeps.
 */
export function sharedOf(records: readonly TravellingRecord[]): readonly TravellingRecord[] {
  return records.filter(({ key }) => !isEntryKey(key)).map((record) => {
    const { key, value } = record;
    if (!isSpaceKey(key)) return record;
    const shared = { ...readSpaceRecord(key, value.toString()), first: 0, chars: 0 };
    return { key, value: sealBytes(key, JSON.stringify(shared)) };
  });
}

export function encodeRecords(records: readonly TravellingRecord[]): Buffer {
  let size = 0;
  for (const { key, value } of records) size += LENGTHS_BYTES + key.length + value.length;
  const bytes = Buffer.allocUnsafe(size);
  let at = 0;
  for (const { key, value } of records) {
    at = bytes.writeUInt32BE(key.length, at);
    at = bytes.writeUInt32BE(value.length, at);
    at += key.copy(bytes, at);
    at += value.copy(bytes, at);
  }
  return bytes;
}

/**
 * Creates the error for a state that cannot be used. The message says where to get a better one.
 */
export type Refusal = (what: string) => OxbowError;

/** Errors: `bad-snapshot` if the chunk is cut short, out of order, or contains a damaged record. */
export function decodeRecords(
  bytes: Uint8Array, after: Buffer | undefined, bad: Refusal = badSnapshot,
): TravellingRecord[] {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const records: TravellingRecord[] = [];
  let former = after;
  for (let at = 0; at < buffer.length;) {
    if (at + LENGTHS_BYTES > buffer.length) throw bad('a chunk ends within a record');
    const keyEnd = at + LENGTHS_BYTES + buffer.readUInt32BE(at);
    const end = keyEnd + buffer.readUInt32BE(at + 4);
    if (end > buffer.length) throw bad('a chunk ends within a record');
    const key = buffer.subarray(at + LENGTHS_BYTES, keyEnd);
    const value = buffer.subarray(keyEnd, end);
    if (!isTravelling(key, true) || !isSound(key, value)) throw bad('a record does not match its checksum');
    if (former !== undefined && Buffer.compare(former, key) >= 0) throw bad('records are out of order');
    records.push({ key, value });
    former = key;
    at = end;
  }
  return records;
}

export function badSnapshot(what: string, cause?: unknown): OxbowError {
  return new OxbowError('bad-snapshot', `Cannot import the state: ${what}. Fetch it again.`, { cause });
}

interface ExportSources {
  /** Reads fast, for the chunks. */
  readonly brisk: RecordSource;
  /** Reads slowly, for the digest, because nobody waits for it. */
  readonly calm: RecordSource;
  /** Called with the key of a damaged record, before the read of its chunk fails. */
  readonly onUnsound?: (key: Buffer) => Promise<void>;
}

/**
 * A snapshot of the state that is read in chunks. `release` ends the snapshot, so that the store
 * can use its pages again.
 */
export class RecordExport implements StateExport {
  readonly head: StateHead;
  readonly #sources: ExportSources;
  readonly #release: () => void;
  readonly #withPast: boolean;
  #isClosed = false;

  /** `withPast`: see `StateStore.exportState`. */
  constructor(head: StateHead, sources: ExportSources, release: () => void, withPast = false) {
    this.#withPast = withPast;
    this.head = head;
    this.#sources = sources;
    this.#release = release;
  }

  read(
    cursor: Uint8Array | undefined, bytesMax: number,
    done: (chunk: StateChunk | undefined, error?: Error) => void,
  ): void {
    answerWith(done, this.#chunk(cursor, bytesMax));
  }

  digest(done: (hex: string | undefined, error?: Error) => void): void {
    answerWith(done, digestOf(this.#sources.calm, undefined, this.#withPast));
  }

  sharedDigest(done: (hex: string | undefined, error?: Error) => void): void {
    answerWith(done, digestOf(this.#sources.calm, sharedOf, false));
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#release();
  }

  async #chunk(cursor: Uint8Array | undefined, bytesMax: number): Promise<StateChunk> {
    const taken: TravellingRecord[] = [];
    let bytes = 0;
    const after = cursor === undefined ? undefined : Buffer.from(cursor);
    for await (const records of this.#sources.brisk(after)) {
      for (const record of records) {
        if (!isSound(record.key, record.value)) {
          await this.#sources.onUnsound?.(record.key);
          throw unsound(record.key);
        }
        if (!isTravelling(record.key, this.#withPast)) continue;
        const size = LENGTHS_BYTES + record.key.length + record.value.length;
        // Take at least one record, because an empty chunk would not move the cursor.
        if (taken.length > 0 && bytes + size > bytesMax) {
          return { bytes: encodeRecords(taken), next: taken.at(-1)?.key };
        }
        taken.push(record);
        bytes += size;
      }
    }
    return { bytes: encodeRecords(taken), next: undefined };
  }
}

/** A state whose records are made while it is read. It can be read only once, from start to end. */
export class StreamedState implements StateExport {
  readonly head: StateHead;
  readonly #chunks: AsyncIterator<Buffer>;
  readonly #release: () => void;

  constructor(head: StateHead, chunks: AsyncIterator<Buffer>, release: () => void) {
    this.head = head;
    this.#chunks = chunks;
    this.#release = release;
  }

  read(
    _cursor: Uint8Array | undefined, _bytesMax: number,
    done: (chunk: StateChunk | undefined, error?: Error) => void,
  ): void {
    answerWith(done, this.#chunks.next().then((next) => (next.done === true
      ? { bytes: new Uint8Array(0), next: undefined }
      : { bytes: next.value, next: new Uint8Array(0) })));
  }

  digest(done: (hex: string | undefined, error?: Error) => void): void {
    done(undefined, damaged('it has no digest'));
  }

  sharedDigest(done: (hex: string | undefined, error?: Error) => void): void {
    this.digest(done);
  }

  close(): void {
    this.#release();
  }
}

/** Errors: `store-damaged`. */
function mustTravelSound({ key, value }: TravellingRecord, withPast: boolean): boolean {
  if (!isSound(key, value)) throw unsound(key);
  return isTravelling(key, withPast);
}

const unsound = (key: Buffer): OxbowError => damaged(isEntryKey(key)
  ? 'a commit does not match its checksum. A running server drops it if it is an old one, so first try again'
  : 'a record does not match its checksum');

function answerWith<T>(
  done: (value: T | undefined, error?: Error) => void, value: Promise<T>,
): void {
  value.then(done, (error: unknown) => done(undefined, readError(error)));
}

function readError(error: unknown): Error {
  return error instanceof OxbowError ? error : damaged('it cannot be read', error);
}
