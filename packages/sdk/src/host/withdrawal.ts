/**
 * Says that the rows of a replica must leave the screen, because its store was deleted or another
 * user has signed in. Closing is not enough for that, as hooks keep their last result then.
 */
import type { Storage } from '../drivers/storage/storage.js';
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

/** An app may make another `Storage` with the same name to delete the store. */
const byName = new Map<string, () => void>();
const byStorage = new WeakMap<Storage, () => void>();

/** Remembers the last replica of each store, because a closed one hears of no deletion. */
export function withdrawOnDeletion(storage: Storage, withdrawal: Withdrawal, report: Report): void {
  const begin = (): void => withdrawal.begin(report);
  if (storage.sharedName === undefined) byStorage.set(storage, begin);
  else byName.set(storage.sharedName, begin);
}

export function noteDeletion(storage: Storage): void {
  const { sharedName } = storage;
  const begin = sharedName === undefined ? byStorage.get(storage) : byName.get(sharedName);
  begin?.();
}

let nextSignOut: Withdrawal | undefined;

/** Returns the withdrawal for rows that belong to no replica, such as those in a page's HTML. */
export const atNextSignOut = (): Withdrawal => (nextSignOut ??= new Withdrawal());

export function noteSignOut(report: Report): void {
  const withdrawal = nextSignOut;
  nextSignOut = undefined;
  withdrawal?.begin(report);
}
