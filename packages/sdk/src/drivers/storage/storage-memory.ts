/** Stores that last as long as their page or process, for tests and tools that need no disk. */
import { OxbowError } from '../../protocol/index.js';
import { emptyRecords, MemoryStore, type MemoryRecords } from './memory-store.js';
import type { Done, Storage, Store } from './storage.js';
import { failed, succeeded } from './store-queue.js';

/**
 * Stores a replica in memory, so even `saved` updates are lost when the page or process ends. If
 * you open the same `Storage` object again, the data is still there.
 *
 * Errors when it is opened: `store-in-use`.
 *
 * @example
 * ```ts
 * const replica = await openReplica({ app, storage: memory() });
 * ```
 */
export function memory(): Storage {
  return new MemoryStorage();
}

/** How many memory storages were created so far. Gives each one a name of its own. */
let storages = 0;

class MemoryStorage implements Storage {
  #records: MemoryRecords | undefined;
  readonly sharedName = `memory/${++storages}`;
  #openers = 0;
  #isShared = false;

  open(done: Done<Store>): void {
    this.#open(false, done);
  }

  share(done: Done<Store>): void {
    this.#open(true, done);
  }

  #open(isShared: boolean, done: Done<Store>): void {
    queueMicrotask(() => {
      if (this.#openers > 0 && !(isShared && this.#isShared)) {
        done(failed(inUse()));
        return;
      }
      this.#openers += 1;
      this.#isShared = isShared;
      const fresh = this.#records === undefined;
      this.#records ??= emptyRecords();
      done(succeeded(new MemoryStore(this.#records, fresh, () => { this.#openers -= 1; })));
    });
  }

  destroy(done: Done<void>): void {
    queueMicrotask(() => {
      if (this.#openers > 0) {
        done(failed(inUse()));
        return;
      }
      this.#records = undefined;
      done(succeeded(undefined));
    });
  }
}

const inUse = (): OxbowError =>
  new OxbowError(
    'store-in-use',
    'This memory store is open already. Close its replica first, or use another.',
  );
