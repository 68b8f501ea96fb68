/**
 * Holds back the work that `openReplica` starts on its own, such as counting the conflicts in the
 * store, while the app's first space is being read. They would compete for the processor and the
 * disk, and only the space is needed for the first screen. Unsent updates don't wait for this.
 */
import type { Clock } from '../drivers/clock.js';

export class Chores {
  readonly #clock: Pick<Clock, 'after'>;
  /** Undefined once the chores have begun. */
  #waiting: Set<() => void> | undefined = new Set();
  #firstSpace: 'unasked' | 'opening' | 'answered' = 'unasked';

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock;
  }

  /** The returned function drops the chore, unless it has begun. */
  add(chore: () => void): () => void {
    if (this.#waiting === undefined) chore();
    else this.#waiting.add(chore);
    return () => void this.#waiting?.delete(chore);
  }

  spaceAsked(): void {
    if (this.#firstSpace === 'unasked') this.#firstSpace = 'opening';
  }

  /** The space is open, has failed to open, or is no longer wanted. */
  spaceAnswered(): void {
    if (this.#firstSpace === 'answered') return;
    this.#firstSpace = 'answered';
    this.beginAfterApp();
  }

  /**
   * The app gets the rest of this task, to ask for its first space or to show it. If it asks for
   * none, the chores begin anyway.
   */
  beginAfterApp(): void {
    if (this.#waiting === undefined) return;
    this.#clock.after(0, () => {
      if (this.#firstSpace === 'opening') return;
      const chores = this.#waiting ?? [];
      this.#waiting = undefined;
      for (const chore of chores) chore();
    });
  }
}
