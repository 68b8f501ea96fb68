/** Reads exact numbers of bytes from a stream, whose pieces have any sizes. */
import { pipeline, Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';

const GZIP_MAGIC = Buffer.from([0x1f, 0x8b]);
/** With the default of 16 KiB, most of the time goes into calls to the thread pool. */
export const GZIP_OPTIONS = { chunkSize: 256 * 1024 };

export class ByteReader {
  readonly #pieces: AsyncIterator<Uint8Array>;
  /** Received, and not read yet. */
  #rest: Buffer = Buffer.alloc(0);

  constructor(pieces: AsyncIterable<Uint8Array>) {
    this.#pieces = pieces[Symbol.asyncIterator]();
  }

  /** Returns fewer bytes only at the end of the stream. */
  async read(size: number): Promise<Buffer> {
    const bytes = await this.#peek(size);
    this.#rest = this.#rest.subarray(bytes.length);
    return bytes;
  }

  /** Reads a line with its end. Undefined: the next `bytesMax` bytes have no end of a line. */
  async line(bytesMax: number): Promise<Buffer | undefined> {
    const end = (await this.#peek(bytesMax)).indexOf('\n');
    return end < 0 ? undefined : this.read(end + 1);
  }

  async beginsWith(bytes: Buffer): Promise<boolean> {
    return bytes.equals(await this.#peek(bytes.length));
  }

  /** Returns a reader of the same stream that decompresses it, if it begins like gzip. */
  async decompressed(): Promise<ByteReader> {
    if (!await this.beginsWith(GZIP_MAGIC)) return this;
    // Errors reach the reader, because `pipeline` destroys the last stream with them.
    return new ByteReader(
      pipeline(Readable.from(this.#remaining()), createGunzip(GZIP_OPTIONS), () => undefined));
  }

  async close(): Promise<void> {
    await this.#pieces.return?.();
  }

  async #peek(size: number): Promise<Buffer> {
    const pieces: Uint8Array[] = [this.#rest];
    for (let length = this.#rest.length; length < size;) {
      const next = await this.#pieces.next();
      if (next.done === true) break;
      pieces.push(next.value);
      length += next.value.length;
    }
    if (pieces.length > 1) this.#rest = Buffer.concat(pieces);
    return this.#rest.subarray(0, size);
  }

  async *#remaining(): AsyncGenerator<Uint8Array> {
    yield this.#rest;
    yield* { [Symbol.asyncIterator]: () => this.#pieces };
  }
}
