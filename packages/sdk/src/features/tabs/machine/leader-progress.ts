/**
 * Judges the leader tab by the work that it completes for this tab. Its answers prove nothing,
 * because a frozen page may still run its listeners, and a page may lose its storage for good.
 */
import * as limits from '../../../protocol/data/limits.js';

export class LeaderProgress {
  #awaited: readonly string[] = [];
  /** For how many ticks work has waited without any progress, under whichever leader tab. */
  #stuckTicks = 0;
  /** The same since the present leader tab has appeared, or was last challenged. */
  #idleTicks = 0;
  #patience = limits.tabIdleTicks;

  get isOverdue(): boolean {
    return this.#stuckTicks >= limits.tabOverdueTicks;
  }

  /** `awaited` has a text for each piece of work, which changes when that work advances. */
  tick(awaited: readonly string[]): void {
    const still = new Set(awaited);
    const isStuck = this.#awaited.length > 0 && this.#awaited.every((work) => still.has(work));
    this.#awaited = awaited;
    this.#stuckTicks = isStuck ? this.#stuckTicks + 1 : 0;
    this.#idleTicks = isStuck ? this.#idleTicks + 1 : 0;
    if (awaited.length === 0) this.#patience = limits.tabIdleTicks;
  }

  leaderChanged(): void {
    this.#idleTicks = 0;
  }

  /**
   * Returns true if it is time to replace the leader tab. The wait doubles each time, because the
   * disk may be equally slow for all tabs.
   */
  takeChallenge(extraTicks: number): boolean {
    if (this.#idleTicks < this.#patience + extraTicks) return false;
    this.#idleTicks = 0;
    this.#patience = Math.min(2 * this.#patience, limits.tabRestTicksMax);
    return true;
  }
}
