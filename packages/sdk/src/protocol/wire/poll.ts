/**
 * The format of a link over HTTP, which carries a socket's frames where no WebSocket gets through.
 * Every request is a POST to the socket's own address, with these parameters:
 *
 * | `step` | body | answer |
 * | --- | --- | --- |
 * | `open` | | `link` and `key` |
 * | `up-N` | the key, then a `PollUpload` as JSON | at once |
 * | `down-N` | the key | `parts`, as soon as there are any |
 *
 * `poll` is a random name that all requests of a link share, so a load balancer can route by it.
 * `link` is the server's name for the link. The key stays out of the URL, which proxies log. Each
 * direction counts its requests from 0, and a request that is repeated has no further effect.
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
  /** Each frame begins with `t` if it is text, or with `b` if the rest is binary, in base64. */
  readonly parts?: PollParts;
  /** The link has ended after these parts. The text is like the reason of a closed socket. */
  readonly closed?: string;
}

/** Even if JSON needs six bytes for each character, this fits into nginx's default of 1 MiB. */
export const POLL_BATCH_CHARS_MAX = 128 * 1024;
/** For its quotes and its comma. */
const PART_CHARS = 3;

export const isPollParts = (value: unknown): value is PollParts =>
  Array.isArray(value) && value.every((part) => typeof part === 'string');

/** The frames that wait for a request or an answer. */
export class PollQueue {
  readonly #frames: string[] = [];
  /** Zero only if nothing waits. */
  chars = 0;

  add(frame: string): void {
    this.#frames.push(frame);
    this.chars += frame.length + PART_CHARS;
  }

  take(charsMax: number): PollParts {
    let room = charsMax;
    let count = 0;
    for (const { length } of this.#frames) {
      if (length + PART_CHARS > room) break;
      room -= length + PART_CHARS;
      count++;
    }
    const parts = this.#frames.splice(0, count);
    const [next] = this.#frames;
    const beginning = next?.slice(0, room) ?? '';
    if (next !== undefined) this.#frames[0] = next.slice(room);
    this.chars -= charsMax - room + beginning.length;
    return [...parts, beginning];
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
