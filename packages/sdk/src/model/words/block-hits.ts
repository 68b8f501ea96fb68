/** Reads a range of index keys from several blocks, and merges them into the order of the index. */
import type { KeyText, Row } from '../../protocol/index.js';
import { Hits } from '../rows/reader.js';
import type { IndexHit, Range } from '../rows/reader.js';
import type { Block } from './block.js';

/** A block with the present version of each of its rows. A row that has left it is undefined. */
export interface BlockWithRows {
  readonly block: Block;
  readonly rows: readonly (Row | undefined)[];
}

/** A hit that knows its block, so that a filter or a ranking need not split its row again. */
export class BlockHit implements IndexHit {
  readonly indexKey: KeyText;
  readonly key: KeyText;
  readonly row: Row;
  readonly #block: Block;
  readonly #posting: number;
  readonly #termChars: number;

  constructor({ block, posting, term, tail }: Cursor, row: Row) {
    this.#block = block;
    this.#posting = posting;
    this.#termChars = term.length;
    this.indexKey = term + tail;
    this.key = block.keys[this.rowNumber] ?? '';
    this.row = row;
  }

  get block(): Block {
    return this.#block;
  }

  get rowNumber(): number {
    return this.#block.rowNumbers[this.#posting] ?? 0;
  }

  /** How often the word counts in the row. */
  get count(): number {
    return this.#block.counts[this.#posting] ?? 0;
  }

  /** How many words the row has. */
  get wordCount(): number {
    return this.#block.wordCounts[this.rowNumber] ?? 0;
  }

  /** Where the word ends in `indexKey`. */
  get wordEnd(): number {
    return this.#termChars - 1;
  }
}

/** Goes through the postings of one block that lie in a range. */
class Cursor {
  readonly block: Block;
  posting: number;
  term: KeyText = '';
  tail: KeyText = '';
  /** Undefined before the first posting and after the last one. */
  row: Row | undefined;
  readonly #rows: BlockWithRows['rows'];
  readonly #step: number;
  readonly #end: number;
  #termNumber: number;

  constructor({ block, rows }: BlockWithRows, { from, to }: Range, reverse: boolean) {
    const [low, lowTerm] = block.seek(from);
    const [high, highTerm] = to !== undefined && to <= from ? [low, lowTerm] : block.seek(to);
    this.block = block;
    this.#rows = rows;
    this.#step = reverse ? -1 : 1;
    this.posting = reverse ? high : low - 1;
    this.#end = reverse ? low - 1 : high;
    this.#termNumber = reverse ? highTerm : lowTerm;
  }

  /** Goes to the next posting whose row is still in the block. Returns false at the end. */
  advance(): boolean {
    const { rowNumbers, starts, tails } = this.block;
    let { posting } = this;
    this.row = undefined;
    while (this.row === undefined) {
      posting += this.#step;
      if (posting === this.#end) return false;
      this.row = this.#rows[rowNumbers[posting] ?? 0];
    }
    let number = this.#termNumber;
    while (posting < (starts[number] ?? 0)) number -= 1;
    while (posting >= (starts[number + 1] ?? Infinity)) number += 1;
    if (number !== this.#termNumber || this.term === '') this.term = this.block.term(number);
    this.#termNumber = number;
    this.posting = posting;
    this.tail = tails[rowNumbers[posting] ?? 0] ?? '';
    return true;
  }
}

/** A lazy merge with a binary heap, so that the first hits cost one look into each block. */
export class BlockHits extends Hits {
  readonly #heap: Cursor[];
  readonly #reverse: boolean;

  constructor(blocks: readonly BlockWithRows[], range: Range, reverse: boolean) {
    super();
    this.#reverse = reverse;
    // A sorted array is a heap.
    this.#heap = blocks.map((block) => new Cursor(block, range, reverse))
      .filter((cursor) => cursor.advance())
      .sort((a, b) => (this.#isBefore(a, b) ? -1 : 1));
  }

  take(): IndexHit | undefined {
    const heap = this.#heap;
    const first = heap[0];
    if (first?.row === undefined) return undefined;
    const hit = new BlockHit(first, first.row);
    const sinking = first.advance() ? first : heap.pop();
    if (sinking !== undefined && heap.length > 0) this.#sink(sinking);
    return hit;
  }

  /** Puts the cursor at the root, and moves it down to its place. */
  #sink(cursor: Cursor): void {
    const heap = this.#heap;
    let at = 0;
    for (;;) {
      const [left, right] = [heap[2 * at + 1], heap[2 * at + 2]];
      if (left === undefined) break;
      const child = right !== undefined && this.#isBefore(right, left) ? right : left;
      if (!this.#isBefore(child, cursor)) break;
      heap[at] = child;
      at = 2 * at + (child === left ? 1 : 2);
    }
    heap[at] = cursor;
  }

  #isBefore(a: Cursor, b: Cursor): boolean {
    return (a.term === b.term ? a.tail < b.tail : a.term < b.term) !== this.#reverse;
  }
}

/** Reads one block after the other. */
export class UnorderedHits extends Hits {
  readonly #cursors: Cursor[];

  constructor(blocks: readonly BlockWithRows[], range: Range) {
    super();
    this.#cursors = blocks.map((block) => new Cursor(block, range, false));
  }

  take(): IndexHit | undefined {
    const cursors = this.#cursors;
    for (let cursor = cursors.at(-1); cursor !== undefined; cursor = cursors.at(-1)) {
      if (cursor.advance() && cursor.row !== undefined) return new BlockHit(cursor, cursor.row);
      cursors.pop();
    }
    return undefined;
  }
}
