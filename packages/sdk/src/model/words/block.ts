/**
 * An inverted index over a few hundred rows, which never changes after it is built. It has a sorted
 * list of terms, and for each term a posting list: the numbers of the rows that have the term.
 *
 *     index key  =  term (head, word, separator)  +  tail
 *
 * The head consists of the fields before `words()`, and the tail of the fields after it and the
 * primary key. Rows are numbered in the order of their tails, so the postings are in the order of
 * their index keys. A posting takes three bytes, where an object with its index key would take a
 * hundred.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { firstAtOrAfter } from '../rows/ordered-map.js';
import { afterIndexKey } from '../values/key.js';
import type { FoundWords, Term } from './found-words.js';
import { COUNT_MAX, type WordShape } from './texts.js';

export interface BlockRow {
  readonly key: KeyText;
  readonly tail: KeyText;
  readonly row: Row;
}

/** The number of a posting, and the number of a term at or before that posting's term. */
export type Position = readonly [posting: number, term: number];

export class Block {
  /** These three lists are indexed by the number of a row. */
  readonly keys: readonly KeyText[];
  readonly tails: readonly KeyText[];
  readonly wordCounts: Uint32Array;
  /** For each term, its first posting. The last element is the number of postings. */
  readonly starts: Uint32Array;
  /** For each posting, the number of its row, and how often the word counts in that row. */
  readonly rowNumbers: Uint16Array;
  readonly counts: Uint8Array;
  /** True if some row has more different words than an index takes. */
  readonly isCut: boolean;
  /** All terms without their heads in one string, and where each of them begins. */
  readonly #words: string;
  readonly #wordStarts: Uint32Array;
  /** Many terms share a head, so each term has only the number of its head. */
  readonly #heads: readonly KeyText[];
  readonly #headNumbers: Uint16Array | undefined;

  /**
   * `rows` must ascend by their tails, and there must be fewer than 65,536 of them. `found` has
   * their words.
   */
  constructor(shape: WordShape, rows: readonly BlockRow[], found: FoundWords) {
    this.keys = rows.map(({ key }) => key);
    this.tails = shape.fields.length === shape.list.at ? this.keys : rows.map(({ tail }) => tail);
    this.wordCounts = Uint32Array.from(found.wordCounts);
    this.isCut = found.isCut;

    this.#heads = [...found.termsByHead.keys()].sort();
    this.#headNumbers = shape.list.at === 0 ? undefined : new Uint16Array(found.termCount);
    this.#wordStarts = new Uint32Array(found.termCount + 1);
    this.starts = new Uint32Array(found.termCount + 1);
    const words: string[] = [];
    let [chars, postings] = [0, 0];
    this.#heads.forEach((head, headNumber) => {
      const terms = [...found.termsByHead.get(head)?.values() ?? []];
      for (const term of terms.sort((a, b) => (a.text < b.text ? -1 : 1))) {
        if (this.#headNumbers !== undefined) this.#headNumbers[words.length] = headNumber;
        words.push(term.text);
        term.nextPosting = postings;
        this.#wordStarts[words.length] = chars += term.text.length + 1;
        this.starts[words.length] = postings += term.rowCount;
      }
    });
    this.#words = [...words, ''].join(afterIndexKey(''));

    this.rowNumbers = new Uint16Array(postings);
    this.counts = new Uint8Array(postings);
    let at = 0;
    found.rowEnds.forEach((end, rowNumber) => {
      for (; at < end; at++) {
        // reason: each posting has a term.
        const posting = (found.terms[at] as Term).nextPosting++;
        this.rowNumbers[posting] = rowNumber;
        this.counts[posting] = Math.min(COUNT_MAX, found.counts[at] ?? 0);
      }
    });
  }

  term(number: number): KeyText {
    const word = this.#words.slice(this.#wordStarts[number], this.#wordStarts[number + 1]);
    const headNumber = this.#headNumbers?.[number];
    return headNumber === undefined ? word : (this.#heads[headNumber] ?? '') + word;
  }

  /**
   * Finds the first posting whose index key is not below `indexKey`. Undefined stands for the end.
   */
  seek(indexKey: KeyText | undefined): Position {
    const { starts, rowNumbers, tails } = this;
    const termCount = starts.length - 1;
    if (indexKey === undefined) return [rowNumbers.length, termCount];
    const next = firstThatIs(0, termCount, (at) => this.term(at) > indexKey);
    const end = starts[next] ?? 0;
    // No term begins another one, so only the last term before `next` can begin the index key.
    const term = next === 0 ? undefined : this.term(next - 1);
    if (term === undefined || !indexKey.startsWith(term)) return [end, next];
    const rowNumber = firstAtOrAfter(tails, indexKey.slice(term.length));
    const isReached = (posting: number): boolean => (rowNumbers[posting] ?? 0) >= rowNumber;
    return [firstThatIs(starts[next - 1] ?? 0, end, isReached), next - 1];
  }
}

/** A binary search. Returns `to` if the condition holds nowhere. */
function firstThatIs(from: number, to: number, holds: (at: number) => boolean): number {
  let [low, high] = [from, to];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
