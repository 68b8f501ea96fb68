/**
 * Limits how much each user may write in an hour, in all spaces together. The used part of the
 * quota shrinks steadily, and is zero after an hour. So a user who has used up the quota can soon
 * write a little, and need not wait for the next full hour. The numbers exist only in the memory of
 * the server that is the leader. A new leader starts to count from zero.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { NodeLimits } from './limits.js';
import type { Claims } from './outputs.js';
import { hasAll } from './rights.js';
import type { Sharer } from './shares.js';

const HOUR_MS = 3_600_000;

interface Used {
  updates: number;
  chars: number;
  /** The time up to which the used part has shrunk, in milliseconds since 1970. */
  atMs: number;
}

/** What a user has written since the last report to other processes. */
export interface Spent {
  readonly user: Sharer;
  readonly updates: number;
  readonly chars: number;
}

const NOTHING: Readonly<Used> = { updates: 0, chars: 0, atMs: 0 };
/** How often the users are looked for who have their whole quota again. */
const SWEEP_MS = 60_000;

type QuotaLimits = Pick<NodeLimits, 'userUpdatesPerHourMax' | 'userCharsPerHourMax'>;

export class UserQuotas {
  readonly #limits: QuotaLimits;
  readonly #hasDevAuth: boolean;
  /** What each user has used of the quota. */
  readonly #used = new Map<Sharer, Used>();
  #sweptMs = 0;
  /** Undefined: no other process counts together with this one. */
  #unreported: Map<Sharer, Spent> | undefined;

  constructor(limits: QuotaLimits, hasDevAuth = false) {
    this.#limits = limits;
    this.#hasDevAuth = hasDevAuth;
  }

  /**
   * A backend writes for all users, so no quota applies to it. Its proof is the right `all`, since
   * users may choose their own names. Only with `devAuth`, which gives that right to everybody,
   * must the name match as well.
   */
  isExempt(claims: Claims, space: SpaceId): boolean {
    return hasAll(space, claims) && (!this.#hasDevAuth || claims.user === 'backend');
  }

  /**
   * Returns how much of their quota the user who has written the most has used, from 0 to about 1.
   */
  mostUsed(now: number): number {
    let most = 0;
    const { userUpdatesPerHourMax, userCharsPerHourMax } = this.#limits;
    for (const user of this.#used.keys()) {
      const { updates, chars } = this.#usedBy(user, now);
      most = Math.max(most, updates / userUpdatesPerHourMax, chars / userCharsPerHourMax);
    }
    return most;
  }

  /** Returns true if this user may not write another update now. */
  isUsedUp(user: Sharer, now: number): boolean {
    const { updates, chars } = this.#usedBy(user, now);
    return updates + 1 > this.#limits.userUpdatesPerHourMax
      || chars >= this.#limits.userCharsPerHourMax;
  }

  spend(user: Sharer, chars: number, now: number): void {
    this.#add(user, 1, chars, now);
    if (this.#unreported === undefined) return;
    const { updates, chars: others } = this.#unreported.get(user) ?? NOTHING;
    this.#unreported.set(user, { user, updates: updates + 1, chars: others + chars });
  }

  /**
   * Returns what was spent here since the last call. If several processes serve the same users,
   * each one tells this to the others.
   */
  report(): readonly Spent[] {
    const spent = [...this.#unreported?.values() ?? []];
    this.#unreported = new Map();
    return spent;
  }

  /** Counts what another process has reported. */
  reported(spent: readonly Spent[], now: number): void {
    for (const { user, updates, chars } of spent) this.#add(user, updates, chars, now);
  }

  #add(user: Sharer, updates: number, chars: number, now: number): void {
    const used = this.#used.get(user);
    if (used === undefined) this.#used.set(user, { updates, chars, atMs: now });
    else {
      this.#shrink(used, now);
      used.updates += updates;
      used.chars += chars;
    }
    if (Math.abs(now - this.#sweptMs) < SWEEP_MS) return;
    this.#sweptMs = now;
    for (const [other, its] of this.#used) {
      this.#shrink(its, now);
      if (its.updates === 0 && its.chars === 0) this.#used.delete(other);
    }
  }

  #usedBy(user: Sharer, now: number): Readonly<Used> {
    const used = this.#used.get(user);
    if (used !== undefined) this.#shrink(used, now);
    return used ?? NOTHING;
  }

  #shrink(used: Used, now: number): void {
    // If the clock was set back, act as if no time had passed.
    const passed = Math.min(1, Math.max(0, now - used.atMs) / HOUR_MS);
    const { userUpdatesPerHourMax, userCharsPerHourMax } = this.#limits;
    used.updates = Math.max(0, used.updates - passed * userUpdatesPerHourMax);
    used.chars = Math.max(0, used.chars - passed * userCharsPerHourMax);
    used.atMs = now;
  }
}
