/**
 * Checks that users hear of updates that were lost when the browser deleted the storage of a
 * profile, or left some of its records out. There is one exception. The SDK notes in `localStorage`
 * that a store existed (drivers/storage/store-witness.ts). If the browser has deleted this note,
 * too, nobody can know of the loss.
 */
import { Violation, type Truth } from '../checks/checkers.js';

export class Losses {
  /**
   * Lost updates that were not reported to the user yet. The key is the update's id, the value its
   * space.
   */
  readonly #unreported = new Map<string, string>();

  /**
   * Call this when the browser has deleted records. `saved` are the updates that were only
   * there. `isWitnessed` is true if the note in `localStorage` still exists.
   */
  lost(saved: ReadonlyMap<string, string>, isWitnessed: boolean): void {
    if (!isWitnessed) return this.#unreported.clear();
    for (const [key, space] of saved) this.#unreported.set(key, space);
  }

  /** Call this when the app was told that these spaces have lost updates. */
  reported(spaces: readonly string[]): void {
    for (const [key, space] of this.#unreported) if (spaces.includes(space)) this.#unreported.delete(key);
  }

  /**
   * Call this at the end of the run. An update that another replica had is committed by then, so it
   * was not lost.
   */
  check(profile: string, truths: ReadonlyMap<string, Truth>): void {
    for (const [key, space] of this.#unreported) {
      if (truths.get(space)?.csnByUpdate.has(key) === true) continue;
      throw new Violation('a browser reports what it loses', `${key} in ${space} is gone from ${profile}`);
    }
  }
}
