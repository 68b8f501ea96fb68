/**
 * A rewrite of pages for which the disk had no room. The layout already counts on the new pages, so
 * the write cannot just be dropped, and repeating it first would block edits that do fit. Later
 * writes may overtake it, as long as the disk keeps the old pages and all entries that they lack.
 */
import type { PersistOp } from '../primitives/outputs.js';

export class PostponedCheckpoint {
  readonly #directoryKey: string;
  #ops: PersistOp[] = [];

  constructor(directoryKey: string) {
    this.#directoryKey = directoryKey;
  }

  get isWaiting(): boolean {
    return this.#ops.length > 0;
  }

  /** Keeps the operations that depend on the new pages, and returns the others. */
  postpone(ops: readonly PersistOp[]): PersistOp[] {
    const others: PersistOp[] = [];
    for (const op of ops) {
      const dropsEntries = op.collection === 'entries' && op.kind === 'delete';
      const mustWait = dropsEntries || op.collection === 'pages' || this.#isDirectory(op);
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
