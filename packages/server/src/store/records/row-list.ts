/**
 * Collects the records of rows as the bytes of one JSON list, so that a thousand rows need only one
 * string and one call of `JSON.parse`. It checks each record's checksum on the way.
 */
import { crc32 } from 'node:zlib';
import { PREFIX_BYTES, tableOf } from './store-keys.js';
import { damaged, SEAL_CHARS, sealOfBytes, type RecordBytes } from './store-records.js';

const [OPENING, COMMA, CLOSING] = [0x5b, 0x2c, 0x5d];

/** All lists share these bytes, because a new buffer for each space would cost what this saves. */
let shared = Buffer.allocUnsafeSlow(0);

/** `subarray` would stop at the `length` that LMDB gives to the buffers which it reuses. */
const viewOf = (bytes: Uint8Array, from: number, to: number): Uint8Array =>
  new Uint8Array(bytes.buffer, bytes.byteOffset + from, Math.max(0, to - from));

/** Call `flush` before any other code gets a turn, because another list may overwrite the bytes. */
export class RowList {
  /** The number of rows and of bytes since the last `flush`. */
  rows = 0;
  bytes = 0;
  #table = '';
  /** How the present table is spelled in the keys, with the zero byte that ends it. */
  #tableBytes: Uint8Array | undefined;
  readonly #take: (table: string, json: string) => void;

  /** `take` gets each list. All its rows belong to one table. */
  constructor(take: (table: string, json: string) => void) {
    this.#take = take;
  }

  /** Returns the record's checksum. Errors: `store-damaged`, and those of `take`. */
  add(record: RecordBytes): number {
    const { key, keyFrom, keyTo, value, valueBytes } = record;
    const seal = crc32(viewOf(value, SEAL_CHARS, valueBytes), crc32(viewOf(key, keyFrom, keyTo)));
    if (valueBytes < SEAL_CHARS || seal !== sealOfBytes(value)) {
      throw damaged('a record does not match its checksum');
    }
    if (!this.#isSameTable(record)) {
      this.flush();
      this.#table = tableOf(Buffer.from(key.buffer, key.byteOffset + keyFrom, keyTo - keyFrom));
      this.#tableBytes = Buffer.from(`${this.#table}\0`);
    }
    this.#append(value, valueBytes);
    return seal;
  }

  flush(): void {
    if (this.rows === 0) return;
    shared[this.bytes] = CLOSING;
    const json = shared.toString('utf8', 0, this.bytes + 1);
    this.rows = this.bytes = 0;
    this.#take(this.#table, json);
  }

  #isSameTable({ key, keyFrom, keyTo }: RecordBytes): boolean {
    const known = this.#tableBytes;
    const from = keyFrom + PREFIX_BYTES;
    if (known === undefined || from + known.length > keyTo) return false;
    for (let at = 0; at < known.length; at++) if (known[at] !== key[from + at]) return false;
    return true;
  }

  #append(value: Uint8Array, valueBytes: number): void {
    const textBytes = valueBytes - SEAL_CHARS;
    const needed = this.bytes + textBytes + 2;
    if (needed > shared.length) {
      const larger = Buffer.allocUnsafeSlow(2 * needed);
      shared.copy(larger, 0, 0, this.bytes);
      shared = larger;
    }
    shared[this.bytes] = this.rows === 0 ? OPENING : COMMA;
    const text = new Uint8Array(value.buffer, value.byteOffset + SEAL_CHARS, textBytes);
    shared.set(text, this.bytes + 1);
    this.bytes += textBytes + 1;
    this.rows += 1;
  }
}
