/**
 * The records of the write-ahead log that are appended but not written to disk yet. Records and
 * marks of the log are called links. They wait in one piece of memory that is used again and again.
 * Otherwise an array would be allocated and collected for each write, thousands of times per
 * second.
 *
 * A link is drafted when it is appended. It gets its place in the log and its checksum right before
 * it is written. That is called sealing (record.ts).
 */
import { invariant } from '@oxbow/sdk/internal';
import { bytesOf, draftBytes, recordBytes, sealLink } from './record.js';
import type { Bytes, ChainEnd } from './record.js';

/**
 * If many links at once have made the buffer larger than this, it shrinks when all of them are
 * written.
 */
const SHRINK_BYTES = 4 * 1024 * 1024;

export class WriteBuffer {
  readonly #initialBytes: number;
  #memory: Bytes;
  /** The links that wait to be written are in the bytes from `#start` to before `#end`. */
  #start = 0;
  #end = 0;

  constructor(initialBytes: number) {
    this.#initialBytes = initialBytes;
    this.#memory = bytesOf(new Uint8Array(initialBytes));
  }

  get isEmpty(): boolean {
    return this.#start === this.#end;
  }

  get memory(): Bytes {
    return this.#memory;
  }

  /**
   * Makes room for a link, and returns the offset at which it is to be drafted. This call may
   * replace `memory`.
   */
  reserve(payloadBytes: number): number {
    const size = recordBytes(payloadBytes);
    if (this.#end + size > this.#memory.bytes.length) this.#makeRoom(size);
    const offset = this.#end;
    this.#end += size;
    return offset;
  }

  /** The size of the first waiting link. */
  firstBytes(): number {
    invariant(!this.isEmpty, 'something waits');
    return draftBytes(this.#memory.view, this.#start);
  }

  /**
   * Seals the waiting links, the oldest first, as long as `fits` returns true for their total size,
   * and returns their bytes. These are valid until the next call of any method.
   */
  take(chain: ChainEnd, fits: (bytes: number) => boolean): { bytes: Uint8Array; links: number } {
    const { bytes, view } = this.#memory;
    const from = this.#start;
    let to = from;
    let links = 0;
    while (to < this.#end && fits(to - from + draftBytes(view, to))) {
      to = sealLink(this.#memory, to, chain);
      links += 1;
    }
    this.#start = to;
    if (this.isEmpty) this.#rewind();
    return { bytes: bytes.subarray(from, to), links };
  }

  #rewind(): void {
    this.#start = 0;
    this.#end = 0;
    if (this.#memory.bytes.length > Math.max(SHRINK_BYTES, this.#initialBytes)) {
      this.#memory = bytesOf(new Uint8Array(this.#initialBytes));
    }
  }

  #makeRoom(size: number): void {
    const waiting = this.#end - this.#start;
    const { bytes } = this.#memory;
    if (waiting + size <= bytes.length) {
      bytes.copyWithin(0, this.#start, this.#end);
    } else {
      const larger = new Uint8Array(Math.max(2 * bytes.length, waiting + size));
      larger.set(bytes.subarray(this.#start, this.#end));
      this.#memory = bytesOf(larger);
    }
    this.#start = 0;
    this.#end = waiting;
  }
}
