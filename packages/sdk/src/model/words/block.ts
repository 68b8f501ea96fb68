/**
 * An inverted index over a few hundred rows, which never changes after it is built. It has a sorted
 * list of terms, and for each term a posting list: the numbers of the rows that have the term.
 *
 *     place in the index  =  term (head, word, separator)  +  tail
 *
 * The head consists of the fields before `words()`, and the tail of the fields after it and the
 * primary key. Rows are numbered in the order of their tails, so the postings are in the order of
 * their places. A posting takes three bytes, where an object with its place would take a hundred.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { firstAtOrAfter } from '../rows/ordered-map.js';
import type { IndexShape } from '../rows/table-shape.js';
import { afterPlace, fieldText, indexKey } from '../values/key.js';
import * as modelLimits from '../values/limits.js';
import { eachWord } from '../values/words.js';
import { COUNT_MAX, eachText } from './texts.js';

export type WordShape = Required<IndexShape>;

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

  /** `rows` must ascend by their tails, and there must be fewer than 65,536 of them. */
  constructor(shape: WordShape, rows: readonly BlockRow[]) {
    this.keys = rows.map(({ key }) => key);
    this.tails = shape.fields.length === shape.list.at ? this.keys : rows.map(({ tail }) => tail);
    const found = new FoundWords(shape);
    this.wordCounts = Uint32Array.from(rows, ({ row }) => found.add(row));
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
    this.#words = [...words, ''].join(afterPlace(''));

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
    return (this.#heads[this.#headNumbers?.[number] ?? 0] ?? '') + word;
  }

  /** Finds the first posting whose place is not below `place`. Undefined stands for the end. */
  seek(place: KeyText | undefined): Position {
    const { starts, rowNumbers, tails } = this;
    const termCount = starts.length - 1;
    if (place === undefined) return [rowNumbers.length, termCount];
    const number = firstThatIs(0, termCount, (at) => {
      const term = this.term(at);
      return term >= place || place.startsWith(term);
    });
    const first = starts[number] ?? 0;
    const term = number === termCount ? undefined : this.term(number);
    if (term === undefined || !place.startsWith(term)) return [first, number];
    const rowNumber = firstAtOrAfter(tails, place.slice(term.length));
    const end = starts[number + 1] ?? 0;
    return [firstThatIs(first, end, (at) => (rowNumbers[at] ?? 0) >= rowNumber), number];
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

/** A term while its block is being built. */
interface Term {
  /** The word as key text. */
  readonly text: KeyText;
  rowCount: number;
  /** The position of its latest posting in the lists of `FoundWords`. */
  latest: number;
  /** The position of its next posting in the lists of the block. */
  nextPosting: number;
}

/** Splits rows into words, and collects the postings in the order of the rows. */
class FoundWords {
  readonly termsByHead = new Map<KeyText, Map<string | null, Term>>();
  termCount = 0;
  /** For each posting, its term and its count. */
  readonly terms: Term[] = [];
  readonly counts: number[] = [];
  /** For each row, where its postings end. */
  readonly rowEnds: number[] = [];
  isCut = false;
  readonly #list: WordShape['list'];
  readonly #headFields: readonly string[];

  constructor({ fields, list }: WordShape) {
    this.#list = list;
    this.#headFields = fields.slice(0, list.at);
  }

  /** Returns the number of words in the row. */
  add(row: Row): number {
    const head = indexKey(this.#headFields, row, '');
    const known = this.termsByHead.get(head) ?? new Map<string | null, Term>();
    this.termsByHead.set(head, known);
    let wordCount = 0;
    const first = this.terms.length;
    eachText(this.#list, row, (text, weight) => eachWord(text, (word) => {
      wordCount += 1;
      this.#count(known, word, weight, first);
    }));
    // A row without words is found by null.
    if (wordCount === 0) this.#count(known, null, 1, first);
    this.rowEnds.push(this.terms.length);
    return wordCount;
  }

  /** `first` is the first posting of the present row. */
  #count(
    known: Map<string | null, Term>, word: string | null, weight: number, first: number,
  ): void {
    const { terms, counts } = this;
    let term = known.get(word);
    if (term !== undefined && term.latest >= first) {
      counts[term.latest] = (counts[term.latest] ?? 0) + weight;
      return;
    }
    if (terms.length - first === modelLimits.wordsPerRowMax) {
      this.isCut = true;
      return;
    }
    if (term === undefined) {
      term = { text: fieldText(word), rowCount: 0, latest: 0, nextPosting: 0 };
      known.set(word, term);
      this.termCount += 1;
    }
    term.rowCount += 1;
    term.latest = terms.length;
    terms.push(term);
    counts.push(weight);
  }
}
