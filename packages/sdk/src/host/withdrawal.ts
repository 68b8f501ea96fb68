/**
 * Says that the rows of a replica must leave the screen, because its store was deleted or another
 * user has signed in. Closing is not enough for that, as hooks keep their last result then.
 */
import { newListeners, type Report } from '../replica/primitives/listeners.js';

export class Withdrawal {
  hasBegun = false;
  readonly #listeners = newListeners();

  subscribe(fn: () => void): () => void {
    return this.#listeners.add(fn);
  }

  begin(report: Report): void {
    if (this.hasBegun) return;
    this.hasBegun = true;
    this.#listeners.call(report);
  }
}
