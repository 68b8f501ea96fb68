/**
 * One `Reader` over the readers of many spaces. A scan is a lazy k-way merge with a binary heap, so
 * the first 50 rows cost one look into each space, however many rows the spaces have.
 */
import { Hits, summandsOf, type IndexHit, type Reader, type Summand } from '../../../model/index.js';

/** If several readers have a key, `row` finds that of the first one, and scans find them all. */
export function mergedReader(readers: readonly Reader[]): Reader {
  return {
    row(table, key) {
      for (const reader of readers) {
        const row = reader.row(table, key);
        if (row !== undefined) return row;
      }
      return undefined;
    },
    scan: (table, index, range, reverse) =>
      new MergedHits(readers.map((reader) => reader.scan(table, index, range, reverse)), reverse),
  };
}

/** The scan of one reader that has not ended. */
interface Cursor {
  readonly hits: Hits;
  /** The position of the reader in the list. It orders hits with equal index keys. */
  readonly rank: number;
  next: IndexHit;
}

class MergedHits extends Hits {
  readonly #scans: readonly Hits[];
  readonly #reverse: boolean;
  /** Stays empty until the first hit is taken, because a total needs none. */
  readonly #heap: Cursor[] = [];
  #begun = false;

  constructor(scans: readonly Hits[], reverse: boolean) {
    super();
    this.#scans = scans;
    this.#reverse = reverse;
  }

  override summands(): readonly Summand[] {
    return this.#scans.flatMap(summandsOf);
  }

  take(): IndexHit | undefined {
    if (!this.#begun) this.#begin();
    const heap = this.#heap;
    const first = heap[0];
    if (first === undefined) return undefined;
    const hit = first.next;
    const next = first.hits.take();
    if (next !== undefined) first.next = next;
    const sinking = next === undefined ? heap.pop() : first;
    if (sinking !== undefined && heap.length > 0) this.#sink(sinking);
    return hit;
  }

  #begin(): void {
    this.#begun = true;
    this.#scans.forEach((hits, rank) => {
      const next = hits.take();
      if (next !== undefined) this.#heap.push({ hits, rank, next });
    });
    // A sorted array is a heap.
    this.#heap.sort((a, b) => (this.#isBefore(a, b) ? -1 : 1));
  }

  /** Puts the cursor at the root, and moves it down to its place. */
  #sink(cursor: Cursor): void {
    const heap = this.#heap;
    let at = 0;
    for (;;) {
      let to = 2 * at + 1;
      let child = heap[to];
      if (child === undefined) break;
      const right = heap[to + 1];
      if (right !== undefined && this.#isBefore(right, child)) {
        child = right;
        to += 1;
      }
      if (!this.#isBefore(child, cursor)) break;
      heap[at] = child;
      at = to;
    }
    heap[at] = cursor;
  }

  #isBefore(a: Cursor, b: Cursor): boolean {
    const isLower = a.rank < b.rank
      ? a.next.indexKey <= b.next.indexKey
      : a.next.indexKey < b.next.indexKey;
    return isLower !== this.#reverse;
  }
}
