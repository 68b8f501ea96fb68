/**
 * Which devices wait with a lost update, and for which old place. The updates stay on the devices,
 * which ask again every few seconds. So a new leader soon knows the same, and nothing is stored.
 */
import type { Effect, FormerPlace, SpaceId, Update } from '@oxbow/sdk/internal';
import type { Author } from '../../space/ledger/author.js';
import type { TurnQuestion } from '../../transactions/message.js';

/** The update with which a waiter has last asked in its home. */
export interface WaitingUpdate {
  readonly update: Update;
  readonly author: Author;
  was: FormerPlace;
  readonly sinceMs: number;
  /** The spaces of other groups that have answered, and whether it is the update's turn there. */
  readonly answers: Map<SpaceId, boolean>;
  /** The space for which the update has last gone back to its sender. */
  awaited?: SpaceId | undefined;
  /** True if that wait is over, and the sender has not been told yet. */
  isWoken?: boolean;
  /** See `Replay`. */
  readonly earlierRows: Map<SpaceId, readonly Effect[]>;
  isPutOff?: boolean;
  /** True if it treats the spaces that it only reads as if they had a gap before it. */
  yields?: boolean;
}

/** The next lost update of one replica in one home, as one of its spaces sees it. */
export interface Waiter {
  readonly who: string;
  readonly space: SpaceId;
  /** See `FormerPlace`. */
  us: number;
  after: number;
  /** How many updates it stands for. They are counted only in their home. */
  count: number;
  readonly sinceMs: number;
  /** Since when the line has had waiters without a break. */
  readonly lineSinceMs: number;
  untilMs: number;
  /** True if `us` belongs to a later update, which its device has not sent yet. */
  isAhead?: boolean;
  /** Set while it is not its turn in this space. */
  blocked?: TurnQuestion | undefined;
  /** Set only in the update's home, until it has run. */
  waiting?: WaitingUpdate | undefined;
  /** See `decideTurn`. */
  stalledMs?: number;
}

/** More waiters than these are not remembered, so the others do not let them go first. */
const WAITERS_MAX = 100_000;
const SWEEP_MS = 10_000;

export class WaitingLine {
  /** By the space that has the rights, because an invitation must go before the guest's work. */
  readonly #lines = new Map<string, Map<string, Waiter>>();
  readonly #lineOf: (space: SpaceId) => string;
  #size = 0;
  #sweptMs = 0;

  constructor(lineOf: (space: SpaceId) => string) {
    this.#lineOf = lineOf;
  }

  find(space: SpaceId, who: string): Waiter | undefined {
    return this.#lines.get(this.#lineOf(space))?.get(`${space} ${who}`);
  }

  /** Returns the waiter that is in the line, or a new one that can `enter` it. */
  waiterFor(space: SpaceId, who: string, nowMs: number): Waiter {
    if (nowMs - this.#sweptMs > SWEEP_MS) this.#sweep(nowMs);
    const known = this.find(space, who);
    if (known !== undefined) return known;
    const [other] = this.waiters(nowMs, space);
    const sinceMs = this.#size < WAITERS_MAX ? nowMs : -Infinity;
    return {
      who, space, us: Infinity, after: 0, count: 0, sinceMs, untilMs: nowMs,
      lineSinceMs: Math.min(other?.lineSinceMs ?? nowMs, sinceMs),
    };
  }

  enter(waiter: Waiter): void {
    const { space, who } = waiter;
    if (this.#size >= WAITERS_MAX || this.find(space, who) !== undefined) return;
    const name = this.#lineOf(space);
    const line = this.#lines.get(name) ?? new Map<string, Waiter>();
    this.#lines.set(name, line.set(`${space} ${who}`, waiter));
    this.#size += 1;
  }

  /** `reachedUs` tells how far a space has come, which outdates the places that were kept in it. */
  hasEarlier(
    { who, space, us, after }: Waiter, nowMs: number, reachedUs: (space: SpaceId) => number,
  ): boolean {
    for (const other of this.waiters(nowMs, space)) {
      if (other.who === who || other.us > us) continue;
      if (other.isAhead === true) {
        if (other.us < us && other.us > reachedUs(other.space)) return true;
      } else if (other.us < us || (other.space === space && other.after < after)) return true;
    }
    return false;
  }

  /** The waiters that have asked lately: in the line of this space, or in all lines. */
  *waiters(nowMs: number, space?: SpaceId): Generator<Waiter, void, undefined> {
    const lines = space ? [this.#lines.get(this.#lineOf(space))] : this.#lines.values();
    for (const line of lines) {
      for (const waiter of line?.values() ?? []) if (waiter.untilMs > nowMs) yield waiter;
    }
  }

  clear(): void {
    this.#lines.clear();
    this.#size = 0;
  }

  /** A device on a bad link must not begin its wait anew each time, so it is remembered longer. */
  #sweep(nowMs: number): void {
    this.#sweptMs = nowMs;
    for (const [name, line] of this.#lines) {
      for (const [key, { untilMs }] of line) {
        if (nowMs > untilMs + 60 * SWEEP_MS && line.delete(key)) this.#size -= 1;
      }
      if (line.size === 0) this.#lines.delete(name);
    }
  }
}
