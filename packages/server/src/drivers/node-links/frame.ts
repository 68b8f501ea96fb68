/**
 * The format of the messages (frames) between nodes: four bytes with the length of what follows,
 * one byte with the kind, and then the payload. TCP delivers pieces that end anywhere, and
 * `FrameReader` puts the frames together again. A length above the limit is refused before any of
 * its bytes are stored. Otherwise four random bytes could reserve four gigabytes.
 */
import { OxbowError } from '@oxbow/sdk/internal';

export const FRAME_HEADER_BYTES = 5;

/** Only frames of the kind `data` are passed on. The connection itself uses all other kinds. */
export const frameKind = {
  data: 0, ping: 1, pong: 2, hello: 3, challenge: 4, proof: 5, verdict: 6, open: 7, pulse: 8,
} as const;

export type TakeFrame = (kind: number, payload: Buffer) => void;

export class FrameReader {
  readonly #take: TakeFrame;
  /**
   * The largest payload of a frame. This limit is raised after the other node has proven who it is.
   */
  payloadBytesMax: number;
  /** Chunks that do not contain a complete frame yet. */
  #chunks: Buffer[] = [];
  #heldBytes = 0;
  /** How many bytes must be there before the next frame is complete. */
  #neededBytes = FRAME_HEADER_BYTES;

  constructor(payloadBytesMax: number, take: TakeFrame) {
    this.payloadBytesMax = payloadBytesMax;
    this.#take = take;
  }

  /** Takes received bytes. Errors: `bad-frame`. The link must end after it. */
  push(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#heldBytes += chunk.length;
    if (this.#heldBytes < this.#neededBytes) return;
    // Join the chunks once per frame, not once per chunk, so that a large frame is copied only
    // once.
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    this.#keep(bytes.subarray(this.#cut(bytes)));
  }

  /** Passes on all complete frames, and returns how many bytes they have. */
  #cut(bytes: Buffer): number {
    let offset = 0;
    for (;;) {
      const rest = bytes.length - offset;
      this.#neededBytes = FRAME_HEADER_BYTES;
      if (rest < FRAME_HEADER_BYTES) return offset;
      const length = this.#mustLength(bytes.readUInt32BE(offset));
      this.#neededBytes = 4 + length;
      if (rest < this.#neededBytes) return offset;
      const end = offset + 4 + length;
      const payload = bytes.subarray(offset + FRAME_HEADER_BYTES, end);
      const kind = bytes.readUInt8(offset + 4);
      offset = end;
      this.#take(kind, payload);
    }
  }

  #mustLength(length: number): number {
    if (length >= 1 && length <= this.payloadBytesMax + 1) return length;
    throw new OxbowError(
      'bad-frame',
      `Cannot read a frame of ${length} bytes: 1 to ${this.payloadBytesMax + 1} are allowed.`,
    );
  }

  #keep(rest: Buffer): void {
    this.#chunks = rest.length === 0 ? [] : [rest];
    this.#heldBytes = rest.length;
  }
}

export function frameHeader(kind: number, payloadBytes: number): Buffer {
  const header = Buffer.allocUnsafe(FRAME_HEADER_BYTES);
  header.writeUInt32BE(payloadBytes + 1, 0);
  header.writeUInt8(kind, 4);
  return header;
}
