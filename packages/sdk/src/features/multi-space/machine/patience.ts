/**
 * Bounds how long the updates of a space wait for predecessors that may never reach the server. All
 * of them share one allowance, because otherwise each of them could be held up in turn.
 *
 * The server usually ends a wait for a peer sooner (server/src/group/peer-patience.ts). The device
 * still needs its own bound for carried updates, and for leaders that change meanwhile.
 */
import type { SpaceId } from '../../../protocol/index.js';

/** The server refuses a waiting update more often than this, so longer pauses were offline. */
const PAUSE_MAX_MS = 6_000;

export class Patience {
  readonly #allowanceMs: number;
  readonly #spent = new Map<SpaceId, { readonly ms: number; readonly untilMs: number }>();

  constructor(allowanceMs: number) {
    this.#allowanceMs = allowanceMs;
  }

  /** Call it each time that an update of the space waits in doubt. */
  spend(home: SpaceId, now: number): void {
    const { ms = 0, untilMs = now } = this.#spent.get(home) ?? {};
    this.#spent.set(home, { ms: ms + Math.min(now - untilMs, PAUSE_MAX_MS), untilMs: now });
  }

  hasRunOut(home: SpaceId): boolean {
    return (this.#spent.get(home)?.ms ?? 0) >= this.#allowanceMs;
  }

  /** Gives the spaces in which nothing waits any more their whole allowance back. */
  renew(isWaiting: (home: SpaceId) => boolean): void {
    for (const home of this.#spent.keys()) if (!isWaiting(home)) this.#spent.delete(home);
  }
}
