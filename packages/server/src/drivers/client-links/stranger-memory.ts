/**
 * Bounds the memory that clients without a valid token can take over HTTP. Unlike a socket's
 * buffers, the headers of an open request and the beginning of a frame are on the heap.
 */
import type { IncomingMessage } from 'node:http';

export interface Holder {
  /** Frees the memory. */
  cut(code: string): void;
}

/** For the objects of a link, or of a request with its socket. */
export const OBJECTS_BYTES = 6 * 1024;
const STRING_BYTES = 48;

export const bytesOfRequest = ({ url = '', rawHeaders }: IncomingMessage): number =>
  rawHeaders.reduce((sum, text) => sum + text.length + STRING_BYTES, OBJECTS_BYTES + url.length);

export class StrangerMemory {
  readonly #bytesMax: number;
  /** The oldest holder first. */
  readonly #held = new Map<Holder, number>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Cuts the oldest holders until the rest fits, which may include this one. */
  charge(holder: Holder, bytes: number): void {
    this.#held.set(holder, (this.#held.get(holder) ?? 0) + bytes);
    this.#bytes += bytes;
    for (const oldest of this.#held.keys()) {
      if (this.#bytes <= this.#bytesMax) return;
      this.release(oldest);
      oldest.cut('hello-timeout');
    }
  }

  release(holder: Holder): void {
    this.#bytes -= this.#held.get(holder) ?? 0;
    this.#held.delete(holder);
  }
}
