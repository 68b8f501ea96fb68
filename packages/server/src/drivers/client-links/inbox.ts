/**
 * Collects the frames of all sockets that are readable, and hands them on together. Under load,
 * a commit takes a tenth more processor time if a socket is read between any two frames.
 */
import { beforeTurnEnd } from '../process/turn-end.js';

/** More is handed on at once, so that a flood takes no more memory than this. */
const BYTES_MAX = 256 * 1024;
const FRAMES_MAX = 256;

export class Inbox {
  #waiting: (() => void)[] = [];
  #bytes = 0;

  add(bytes: number, handOn: () => void): void {
    const count = this.#waiting.push(handOn);
    this.#bytes += bytes;
    if (count >= FRAMES_MAX || this.#bytes >= BYTES_MAX) this.flush();
    else if (count === 1) beforeTurnEnd(this.flush);
  }

  /** Call this before any other event of a socket, which must not overtake its frames. */
  readonly flush = (): void => {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#bytes = 0;
    for (const handOn of waiting) handOn();
  };
}
