/**
 * Compresses frames for clients that have asked for it. Each large frame is compressed by itself,
 * so a connection keeps no state of zlib, and clients that get the same frame share the work.
 */
import { deflateSync } from 'node:zlib';
import { Cache, CacheRoom } from '../../space/store/cache-room.js';
import { valueBytes } from '../../transactions/row-bytes.js';
import { binaryFrame } from './text-frame.js';

/** A smaller frame fits into a few packets anyway. */
export const DEFLATE_CHARS_MIN = 4_096;
/** For rows, this saves 9 % more than level 1. Level 6 saves a further 5 %, in twice the time. */
const LEVEL = { level: 4 };
/** The newest frames are remembered in this much memory. */
const REMEMBERED_BYTES_MAX = 8 * 1024 * 1024;
/** The beginning of a frame names its space, and its page or first commit. */
const KEY_CHARS = 400;

interface Made {
  readonly text: string;
  readonly frame: string;
}

export class DeflatedFrames {
  /** The whole text would be a bad key, because V8 hashes a long string only by its length. */
  readonly #made = new Cache<string, Made>(new CacheRoom(REMEMBERED_BYTES_MAX));

  /** A binary WebSocket frame, in the form of `textFrame`. */
  of(text: string): string {
    const key = `${text.length} ${text.slice(0, KEY_CHARS)}`;
    const known = this.#made.get(key);
    if (known?.text === text) return known.frame;
    const frame = binaryFrame(deflateSync(text, LEVEL).toString('latin1'));
    this.#made.put(key, { text, frame }, KEY_CHARS + valueBytes(text) + frame.length);
    return frame;
  }
}

/** Small tables and buffers are set up faster, and are enough for a short text. */
const SMALL = { ...LEVEL, windowBits: 14, memLevel: 5, chunkSize: 1_024 };

/**
 * Returns the end of a stream in the format of zlib that holds `past` and then `text`, with one
 * character for each byte. The client has the past, and supplies the beginning of the stream. The
 * checksum covers both texts, so a client with another past gets an error instead of wrong data.
 */
export function deflateAfter(past: string, text: string): string {
  const plain = Buffer.from(text);
  if (past === '') return deflateSync(plain, SMALL).toString('latin1', HEADER_BYTES);
  // zlib writes the checksum of a dictionary after the header, and that of the text at the end.
  const stream = deflateSync(plain, { ...SMALL, dictionary: Buffer.from(past) });
  const end = stream.length - ADLER_BYTES;
  const ofPast = stream.readUInt32BE(HEADER_BYTES);
  stream.writeUInt32BE(joinedAdler(ofPast, stream.readUInt32BE(end), plain.length), end);
  return stream.toString('latin1', HEADER_BYTES + ADLER_BYTES);
}

const HEADER_BYTES = 2;
const ADLER_BYTES = 4;
const ADLER_BASE = 65_521;

/** The checksum of two texts in a row, like zlib's `adler32_combine`, which Node doesn't export. */
function joinedAdler(first: number, second: number, secondBytes: number): number {
  // The low half is 1 plus the sum of all bytes, and the high half adds it up after each byte.
  const firstSum = (first & 0xffff) - 1 + ADLER_BASE;
  const low = (firstSum + (second & 0xffff)) % ADLER_BASE;
  const high = ((first >>> 16) + (second >>> 16) + secondBytes * firstSum) % ADLER_BASE;
  return high * 0x1_0000 + low;
}
