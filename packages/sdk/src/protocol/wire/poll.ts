/**
 * The format of a link over HTTP, which carries a socket's frames where no WebSocket gets through.
 * Every request is a POST to the socket's own address, with these parameters:
 *
 * | `step` | body | answer |
 * | --- | --- | --- |
 * | `open` | | `link`, `key` and `resizes` |
 * | `up-N` | the key, then a `PollUpload` as JSON | `took`, at once |
 * | `down-N` | the key | `parts`, as soon as there are any |
 *
 * `poll` is a random name that all requests of a link share, so a load balancer can route by it.
 * `link` is the server's name for the link. The key stays out of the URL, which proxies log. Each
 * direction counts its requests from 0, and a request that is repeated has no further effect.
 *
 * If the server `resizes`, the repeat of a request may carry a smaller batch, and the receiver says
 * which size it has taken: the server in `took`, and the client in the parameter `batch=TOOK-MAX`
 * of its next poll, which also limits the answer. Sizes are those of `charsOfParts`.
 */

/**
 * Some frames. The first part continues the last part of the batch before, and the last part is the
 * beginning of a frame, often empty. So a frame of any length fits through requests of any size.
 */
export type PollParts = readonly string[];

export interface PollUpload {
  readonly parts: PollParts;
  /** The client ends the link after these frames. */
  readonly end?: boolean;
}

export interface PollAnswer {
  /** `POLL/STEP` of the request, which no error page or outdated answer has. */
  readonly to: string;
  readonly link?: string;
  readonly key?: string;
  readonly resizes?: boolean;
  /** The size of the first copy of this upload that has arrived. */
  readonly took?: number;
  /** Each frame begins with `t` if it is text, or with `b` if the rest is binary, in base64. */
  readonly parts?: PollParts;
  /** The link has ended after these parts. The text is like the reason of a closed socket. */
  readonly closed?: string;
}

/** The first batches of a link, and all answers to a client that names no size. */
export const POLL_BATCH_CHARS = 32 * 1024;
/** Even if JSON needs six bytes for each character, this fits into nginx's default of 1 MiB. */
export const POLL_BATCH_CHARS_MAX = 128 * 1024;
/** For its quotes and its comma. */
const PART_CHARS = 3;

export const isPollParts = (value: unknown): value is PollParts =>
  Array.isArray(value) && value.every((part) => typeof part === 'string');

/** How much of a `PollQueue` these parts stand for. */
export const charsOfParts = (parts: PollParts): number =>
  parts.reduce((sum, part) => sum + part.length, Math.max(0, parts.length - 1) * PART_CHARS);

export const isFullBatch = (chars: number, charsMax: number): boolean =>
  chars + PART_CHARS > charsMax;

/** The frames that the other side has not confirmed yet. */
export class PollQueue {
  readonly #frames: string[] = [];
  /** How much of the first frame is confirmed. */
  #offset = 0;
  /** Zero only if nothing waits. */
  chars = 0;

  add(frame: string): void {
    this.#frames.push(frame);
    this.chars += frame.length + PART_CHARS;
  }

  /** Returns the next batch, which stays in the queue. */
  peek(charsMax: number): PollParts {
    const parts: string[] = [];
    let room = charsMax;
    let from = this.#offset;
    for (const frame of this.#frames) {
      const part = frame.slice(from, from + room);
      parts.push(part);
      room -= frame.length - from + PART_CHARS;
      if (room < 0) return parts;
      from = 0;
    }
    return [...parts, ''];
  }

  /** Removes a batch of this size, and returns the frames that have ended in it. */
  drop(chars: number): string[] {
    let left = this.#offset + chars;
    let count = 0;
    this.chars += this.#offset;
    for (const { length } of this.#frames) {
      if (length + PART_CHARS > left) break;
      left -= length + PART_CHARS;
      this.chars -= length + PART_CHARS;
      count++;
    }
    this.#offset = Math.min(left, this.#frames[count]?.length ?? 0);
    this.chars -= this.#offset;
    return this.#frames.splice(0, count);
  }
}

/** Puts the frames together again. */
export class PollJoiner {
  /** The beginning of the next frame. The caller must bound its length. */
  unfinished = '';

  /** Returns the frames that are complete now. */
  add([first = '', ...others]: PollParts): string[] {
    const frames = [this.unfinished + first, ...others];
    this.unfinished = frames.pop() ?? '';
    return frames;
  }
}
