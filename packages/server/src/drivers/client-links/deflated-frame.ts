/**
 * Compresses frames for clients that have asked for it. Each large frame is compressed by itself,
 * so a connection keeps no state of zlib, and clients that get the same frame share the work.
 */
import { deflateRawSync, deflateSync } from 'node:zlib';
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
const SMALL = { ...LEVEL, memLevel: 5, chunkSize: 1_024 };

/**
 * Returns the end of a stream in the format of zlib that holds `past` and then `text`, with one
 * character for each byte. The client has the past, and supplies the beginning of the stream. The
 * checksum covers both texts, so a client with another past gets an error instead of wrong data.
 */
export function deflateAfter(past: string, text: string): string {
  const [dictionary, plain] = [Buffer.from(past), Buffer.from(text)];
  const blocks = deflateRawSync(plain, past === '' ? SMALL : { ...SMALL, dictionary });
  return blocks.toString('latin1') + adler32([dictionary, plain]);
}

const ADLER_BASE = 65_521;
/** For this many bytes, both sums stay small integers, which V8 adds far faster than large ones. */
const ADLER_RUN_BYTES = 2_048;

/** The checksum of RFC 1950, which `node:zlib` does not export. */
function adler32(parts: readonly Buffer[]): string {
  let low = 1;
  let high = 0;
  for (const bytes of parts) {
    for (let start = 0; start < bytes.length; start += ADLER_RUN_BYTES) {
      const end = Math.min(start + ADLER_RUN_BYTES, bytes.length);
      for (let at = start; at < end; at++) {
        low += bytes[at] ?? 0;
        high += low;
      }
      low %= ADLER_BASE;
      high %= ADLER_BASE;
    }
  }
  return String.fromCharCode(high >> 8, high & 0xff, low >> 8, low & 0xff);
}
