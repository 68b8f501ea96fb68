/**
 * Shares the memory for the bodies of requests among the users. Unlike an answer, a call that has
 * begun cannot give way. So nobody may take more than they leave free, which keeps room for others.
 */
import { callLimits } from './limits.js';
import type { Problem } from './reply.js';

/** Notes what a body takes now, or returns why it may not grow so far. 0 frees it. */
export type WeighBody = (bytes: number) => Problem | undefined;

export class BodyMemory {
  readonly #bytesMax: number;
  readonly #byUser = new Map<string | null, number>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  begin(user: string | null): WeighBody {
    let held = 0;
    return (bytes) => {
      // With at most a quarter, a user's only body fits whatever one other user does.
      const counted = bytes <= callLimits.smallBodyBytes
        ? 0 : Math.min(bytes, Math.floor(this.#bytesMax / 4));
      const more = counted - held;
      const own = (this.#byUser.get(user) ?? 0) + more;
      const free = this.#bytesMax - this.#bytes - more;
      if (more > 0 && own > free) return own > counted ? TOO_MUCH : BUSY;
      held = counted;
      this.#bytes += more;
      if (own === 0) this.#byUser.delete(user);
      else this.#byUser.set(user, own);
      return undefined;
    };
  }
}

/**
 * Estimates what a JSON text takes once it is parsed. Its length says little, because a megabyte of
 * empty objects becomes more than twenty.
 */
export function parsedBytesOf(json: string): number {
  let bytes = 2 * json.length;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const char = json[at];
    if (char === '"') isInString = !isInString;
    else if (char === '\\') at += 1;
    else if (isInString) continue;
    else if (char === ',') bytes += 16;
    else if (char === '{' || char === '[' || char === ':') bytes += 64;
  }
  return bytes;
}

const TOO_MUCH: Problem = {
  code: 'too-many-calls',
  message: "Your requests take too much of this server's memory. Wait for their answers, and try again.",
};
const BUSY: Problem = { code: 'server-busy', message: 'Too many large requests are under way. Try again.' };
