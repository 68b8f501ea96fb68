/**
 * A store in memory. Every build of an app contains it, because a replica continues in memory if
 * the browser has no IndexedDB or no room left.
 */
import { QueuedStore, type Pair } from './queued-store.js';
import type { Collection, Done, KeyRange, StoreOp } from './storage.js';
import { failed, keyTaken, succeeded } from './store-queue.js';

export type MemoryRecords = Record<Collection, Map<string, string>>;

export class MemoryStore extends QueuedStore {
  readonly kind = 'memory';
  readonly fresh: boolean;
  readonly #records: MemoryRecords;
  readonly #letGo: () => void;

  constructor(records = emptyRecords(), fresh = true, letGo = (): void => undefined) {
    super('memory');
    this.#records = records;
    this.fresh = fresh;
    this.#letGo = letGo;
  }

  protected override pairs(
    collection: Collection, range: KeyRange, settle: Done<readonly Pair[]>,
  ): void {
    const records = this.#records[collection];
    // Files are read one record at a time, and a search for each would take quadratic time.
    if (range.to === `${range.from}\0`) {
      const value = records.get(range.from);
      return settle(succeeded(value === undefined ? [] : [[range.from, value]]));
    }
    const pairs: Pair[] = [];
    records.forEach((value, key) => {
      if (key >= range.from && key < range.to) pairs.push([key, value]);
    });
    settle(succeeded(pairs.sort(([a], [b]) => (a < b ? -1 : 1))));
  }

  protected override commit(
    ops: readonly StoreOp[], settle: Done<void>, unless: string | undefined,
  ): void {
    if (unless !== undefined && this.#records.meta.has(unless)) {
      return settle(failed(keyTaken(unless)));
    }
    for (const op of ops) {
      const records = this.#records[op.collection];
      if (op.kind === 'put') records.set(op.key, op.value);
      else records.delete(op.key);
    }
    settle(succeeded(undefined));
  }

  protected override release(done: () => void): void {
    this.#letGo();
    done();
  }
}

export const emptyRecords = (): MemoryRecords => ({
  meta: new Map(),
  updates: new Map(),
  entries: new Map(),
  pages: new Map(),
});
