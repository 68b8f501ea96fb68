/** Splits the rows of a new block into words, and collects its postings row by row. */
import type { KeyText, Row } from '../../protocol/index.js';
import { foldedRow } from '../rows/table-shape.js';
import { fieldText, indexKey } from '../values/key.js';
import { SMALL_BIT, type WordSink } from '../values/words.js';
import { eachText, type WordShape } from './texts.js';

/** A term while its block is being built. */
export interface Term {
  /** The word as key text. */
  readonly text: KeyText;
  /** All terms with the same head. */
  readonly siblings: Terms;
  rowCount: number;
  /** The position of its latest posting in the lists of `FoundWords`. */
  latest: number;
  /** The position of its next posting in the lists of the block. */
  nextPosting: number;
}

/** By their words. Null stands for rows without words. */
type Terms = Map<string | null, Term>;

const RECENT_SLOTS_MAX = 16_384;

export class FoundWords implements WordSink {
  readonly termsByHead = new Map<KeyText, Terms>();
  termCount = 0;
  /** For each posting, its term and its count. */
  readonly terms: Term[] = [];
  readonly counts: number[] = [];
  /** For each row, where its postings end, and how many words it has. */
  readonly rowEnds: number[] = [];
  readonly wordCounts: number[] = [];
  /** True if some row has more different words than an index takes. */
  isCut = false;
  readonly #list: WordShape['list'];
  readonly #shape: WordShape;
  readonly #splitter: WordShape['splitter'];
  readonly #headFields: readonly string[];
  /**
   * The term that each hash had most recently. Most words are found here, which is much faster than
   * making a string of each and looking it up.
   */
  readonly #recent: (Term | undefined)[];
  // These describe the row and the field that are being split.
  #siblings: Terms = new Map();
  #firstPosting = 0;
  #wordCount = 0;
  #weight = 1;

  /** `chars` is the size of all rows that will be added. */
  constructor(shape: WordShape, chars: number) {
    const { fields, list, splitter } = shape;
    this.#shape = shape;
    this.#splitter = splitter;
    this.#list = list;
    this.#headFields = fields.slice(0, list.at);
    let slots = 1;
    while (slots < RECENT_SLOTS_MAX && 16 * slots < chars) slots *= 2;
    this.#recent = new Array<Term | undefined>(slots).fill(undefined);
  }

  add(row: Row): void {
    const head = indexKey(this.#headFields, foldedRow(this.#shape, row), '');
    this.#siblings = this.termsByHead.get(head) ?? new Map<string | null, Term>();
    this.termsByHead.set(head, this.#siblings);
    this.#firstPosting = this.terms.length;
    this.#wordCount = 0;
    eachText(this.#list, row, this.#split);
    this.wordCounts.push(this.#wordCount);
    if (this.#wordCount === 0) this.word(null);
    this.rowEnds.push(this.terms.length);
  }

  readonly #split = (text: string, weight: number): void => {
    this.#weight = weight;
    this.#splitter.split(text, this);
  };

  asciiWord(text: string, from: number, to: number, hash: number): void {
    const slot = hash & (this.#recent.length - 1);
    const term = this.#recent[slot];
    const isSame = term?.siblings === this.#siblings && isSpelled(term.text, text, from, to);
    if (isSame) this.#count(term);
    else this.#recent[slot] = this.word(text.slice(from, to).toLowerCase());
  }

  /** Returns undefined if the word is new, and the row has too many. */
  word(word: string | null): Term | undefined {
    const siblings = this.#siblings;
    let term = siblings.get(word);
    if (term === undefined && !this.#isRowFull) {
      term = { text: fieldText(word), siblings, rowCount: 0, latest: -1, nextPosting: 0 };
      siblings.set(word, term);
      this.termCount += 1;
    }
    this.#count(term);
    return term;
  }

  get #isRowFull(): boolean {
    return this.terms.length - this.#firstPosting === this.#list.entriesMax;
  }

  #count(term: Term | undefined): void {
    const { terms, counts } = this;
    this.#wordCount += 1;
    if (term !== undefined && term.latest >= this.#firstPosting) {
      counts[term.latest] = (counts[term.latest] ?? 0) + this.#weight;
    } else if (term === undefined || this.#isRowFull) {
      this.isCut = true;
    } else {
      term.rowCount += 1;
      term.latest = terms.length;
      terms.push(term);
      counts.push(this.#weight);
    }
  }
}

/** True if `word` is this part of an ASCII text in lower case. */
function isSpelled(word: string, text: string, from: number, to: number): boolean {
  if (word.length !== to - from) return false;
  for (let at = from; at < to; at++) {
    if (word.charCodeAt(at - from) !== (text.charCodeAt(at) | SMALL_BIT)) return false;
  }
  return true;
}
