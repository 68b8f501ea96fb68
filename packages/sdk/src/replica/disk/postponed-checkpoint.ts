/**
 * A rewrite of pages for which the disk had no room. The layout already counts on the new pages, so
 * the write cannot just be dropped, and repeating it first would block edits that do fit. Later
 * writes may overtake it, as long as the disk keeps the old pages and all entries that they lack.
 */
import type { PersistOp } from '../primitives/outputs.js';
import { olderPrefix, pagesKey } from './store-keys.js';

export class PostponedCheckpoint {
  readonly #directoryKey: string;
  readonly #olderPrefix: string;
  #ops: PersistOp[] = [];

  constructor(space: string) {
    this.#directoryKey = pagesKey(space);
    this.#olderPrefix = olderPrefix(space);
  }

  get isWaiting(): boolean {
    return this.#ops.length > 0;
  }

  /** Keeps the operations that depend on the new pages, and returns the others. */
  postpone(ops: readonly PersistOp[]): PersistOp[] {
    const others: PersistOp[] = [];
    for (const op of ops) {
      // The older own commits are copied from entries that stay for now, and would need more room.
      const trimsEntries = op.collection === 'entries'
        && (op.kind === 'delete' || op.key.startsWith(this.#olderPrefix));
      const mustWait = trimsEntries || op.collection === 'pages' || this.#isDirectory(op);
      (mustWait ? this.#ops : others).push(op);
    }
    return others;
  }

  /** Returns what to write for `ops`. A new directory may name the new pages, so it brings them. */
  adjust(ops: PersistOp[]): PersistOp[] {
    if (!this.isWaiting) return ops;
    if (!ops.some((op) => this.#isDirectory(op))) return this.postpone(ops);
    // A page that is deleted again must not need room first.
    const lastByKey = new Map([...this.#ops, ...ops].map((op) => [op.collection + op.key, op]));
    this.#ops = [];
    return [...lastByKey.values()];
  }

  #isDirectory({ collection, key }: PersistOp): boolean {
    return collection === 'meta' && key === this.#directoryKey;
  }
}
