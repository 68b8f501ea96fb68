/**
 * Limits how much work one turn does, so that the next turn begins soon. A turn handles all
 * messages that have arrived together. Each user may take at most as much as is left for all
 * others. So one user alone gets half, and something is always left for users who come later. Work
 * is counted in steps, not in time, so that tests can repeat a turn exactly.
 */
import type { Sharer } from './shares.js';

export class TurnBudget {
  readonly #max: number;
  #spent = 0;
  readonly #spentByUser = new Map<Sharer, number>();

  constructor(max: number) {
    this.#max = max;
  }

  /** Returns true if the next update of this user must wait for a later turn. */
  isSpent(user: Sharer): boolean {
    const left = this.#max - this.#spent;
    // The first comparison is usually false, and then the user need not be looked up.
    return this.#spent >= left && this.#of(user) >= left;
  }

  /** Adds `amount` to the work of this user. It may be more than what is left. */
  spend(user: Sharer, amount: number): void {
    this.#spent += amount;
    this.#spentByUser.set(user, this.#of(user) + amount);
  }

  #of(user: Sharer): number {
    return this.#spentByUser.get(user) ?? 0;
  }
}
