/**
 * Remembers which rights each user had when they last connected, so that the server can log
 * changes. A change is visible only by comparing: the rights are in the user's token, and a new
 * token comes with a new connection.
 */
import type { Claims } from './outputs.js';

export interface RightsChange {
  /**
   * The rights that the user has gained, such as `team-42=rw` for reading and writing the space
   * team-42.
   */
  readonly gained: readonly string[];
  readonly lost: readonly string[];
}

/** A token may name a thousand spaces. Only the first ones are written to the log. */
const LOGGED_MAX = 20;

/** The fields of the log event `rights-changed`. */
export const loggedRights = ({ gained, lost }: RightsChange) => ({
  gained: gained.slice(0, LOGGED_MAX),
  lost: lost.slice(0, LOGGED_MAX),
  changes: gained.length + lost.length,
});

export class RightsMemory {
  /** The rights of each user. The user who connected last is at the end. */
  readonly #rights = new Map<string, readonly string[]>();
  readonly #patternsMax: number;
  #patterns = 0;

  constructor(patternsMax: number) {
    this.#patternsMax = patternsMax;
  }

  /**
   * Call this when a user has connected. Returns undefined if the rights are the same as before, or
   * if the user is not remembered.
   */
  connected(user: string, spaces: Claims['spaces']): RightsChange | undefined {
    const now = Object.entries(spaces).map(([pattern, right]) => `${pattern}=${right}`);
    const before = this.#rights.get(user);
    this.#forget(user);
    this.#rights.set(user, now);
    this.#patterns += now.length;
    for (const [oldest] of this.#rights) {
      if (this.#patterns <= this.#patternsMax) break;
      this.#forget(oldest);
    }
    if (before === undefined) return undefined;
    const [had, has] = [new Set(before), new Set(now)];
    const gained = now.filter((right) => !had.has(right));
    const lost = before.filter((right) => !has.has(right));
    return gained.length + lost.length === 0 ? undefined : { gained, lost };
  }

  #forget(user: string): void {
    this.#patterns -= this.#rights.get(user)?.length ?? 0;
    this.#rights.delete(user);
  }
}
