/**
 * Lets a backup take snapshots that belong together, although each group has a log of its own.
 *
 * An update over spaces of several groups is committed in its home first, and the other groups hear
 * of it by a message. If their snapshots were taken at any moments, a backup could have a part of
 * an update, and lack the rest. So in a *quiet time*, no node delivers messages about such updates.
 * No home hears of new votes then, and no other group of new decisions. The leaders repeat their
 * messages later.
 *
 * The snapshots are taken when all nodes are quiet:
 *
 * - If a space has its part of an update, its group had heard of the decision before. So the home's
 *   snapshot has the commit.
 * - If the home's snapshot has the commit, all votes had come before. So each other snapshot has
 *   the part, or a hold for it. The backup completes the hold (backup/settled-states.ts).
 */

/** A quiet time ends after this time, even if the backup has failed. */
const QUIET_MS = 3_000;

export class QuietTimes {
  readonly #monotonicMs: () => number;
  /** When each quiet time ends, by its number. */
  readonly #ends = new Map<number, number>();

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  begin(number: number): void {
    // A backup that has failed may never end its own one.
    if (!this.isQuiet) this.#ends.clear();
    this.#ends.set(number, this.#monotonicMs() + QUIET_MS);
  }

  /** Returns true if the quiet time has lasted until now. */
  end(number: number): boolean {
    const end = this.#ends.get(number);
    this.#ends.delete(number);
    return end !== undefined && this.#monotonicMs() < end;
  }

  get isQuiet(): boolean {
    if (this.#ends.size === 0) return false;
    const now = this.#monotonicMs();
    return [...this.#ends.values()].some((end) => now < end);
  }
}
