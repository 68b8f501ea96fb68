/**
 * Reads records of an LMDB file as bytes, without making a buffer for each key and a string for
 * each value. For short rows, those take more time than parsing the JSON. lmdb-js passes its own
 * buffers to a custom encoder, so this uses a second handle on the same records, whose encoder only
 * notes where the bytes are.
 */
import type { Database as Handle, RootDatabase, RootDatabaseOptions, Transaction } from 'lmdb';
import type { KeySpan } from '../records/store-keys.js';
import type { RecordBytes } from '../records/store-records.js';

const NO_BYTES = new Uint8Array(0);

export class ByteReader {
  readonly #handle: Handle<unknown, Buffer>;
  readonly #record: { -readonly [F in keyof RecordBytes]: RecordBytes[F] } =
    { key: NO_BYTES, keyFrom: 0, keyTo: 0, value: NO_BYTES, valueBytes: 0 };

  /** Opening a handle waits for the file's writer, so do it before anything writes. */
  constructor(database: RootDatabase<string, Buffer>) {
    const record = this.#record;
    const keyEncoder = {
      writeKey(key: Uint8Array, target: Uint8Array, at: number): number {
        target.set(key, at);
        return at + key.length;
      },
      readKey(bytes: Uint8Array, from: number, to: number): void {
        record.key = bytes;
        record.keyFrom = from;
        record.keyTo = to;
      },
    };
    const encoder = {
      encode: (value: Uint8Array): Uint8Array => value,
      decode(bytes: Uint8Array, size = bytes.length): void {
        record.value = bytes;
        record.valueBytes = size;
      },
    };
    const options: RootDatabaseOptions = { keyEncoder, encoder };
    // reason: the name null stands for the root database, which the types of lmdb-js leave out.
    this.#handle = database.openDB(null as never, options);
  }

  /** `prefixBytes`: so many bytes are left out at the beginning of each key. */
  *range(
    span: KeySpan, prefixBytes: number, options: { transaction?: Transaction },
  ): Generator<RecordBytes, void, undefined> {
    const record = this.#record;
    const steps = this.#handle.getRange({ ...span, ...options })[Symbol.iterator]();
    try {
      while (steps.next().done !== true) {
        record.keyFrom += prefixBytes;
        yield record;
      }
    } finally {
      steps.return?.();
    }
  }
}
