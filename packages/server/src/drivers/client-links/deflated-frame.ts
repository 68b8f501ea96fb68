/**
 * Compresses large frames for clients that have asked for it. Each frame is compressed by itself,
 * so a connection keeps no state of zlib, and clients that get the same frame share the work.
 */
import { deflateSync } from 'node:zlib';
import { sizeOf } from './text-frame.js';

/** A smaller frame fits into a few packets anyway. */
export const DEFLATE_CHARS_MIN = 4_096;
/** For rows, this saves 9 % more than level 1. Level 6 saves a further 5 %, in twice the time. */
const LEVEL = { level: 4 };
const FIN_BINARY = '\x82';
/** The newest frames are remembered up to this length in all. */
const REMEMBERED_CHARS_MAX = 2 * 1024 * 1024;

interface Made {
  readonly text: string;
  readonly frame: string;
}

export class DeflatedFrames {
  /** By the length of the text, the oldest first. V8 hashes a long string by its length, too. */
  readonly #made = new Map<number, Made>();
  #chars = 0;

  /** A binary WebSocket frame, in the form of `textFrame`. */
  of(text: string): string {
    const known = this.#made.get(text.length);
    if (known?.text === text) return known.frame;
    const bytes = deflateSync(text, LEVEL);
    const frame = FIN_BINARY + sizeOf(bytes.length) + bytes.toString('latin1');
    this.#forget(text.length);
    this.#made.set(text.length, { text, frame });
    this.#chars += text.length;
    for (const length of this.#made.keys()) {
      if (this.#chars <= REMEMBERED_CHARS_MAX || length === text.length) break;
      this.#forget(length);
    }
    return frame;
  }

  #forget(length: number): void {
    if (this.#made.delete(length)) this.#chars -= length;
  }
}
