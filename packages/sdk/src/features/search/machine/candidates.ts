/** Reads the range of each typed term, and counts how often it occurs in the rows that match. */
import type { IndexHit } from '../../../model/rows/reader.js';
import type { Search } from '../../../model/rows/scan.js';
import { pairsIndexOf, type ListPart } from '../../../model/rows/table-shape.js';
import { afterPrefix, fieldText, startBounds } from '../../../model/values/key.js';
import { BlockHit } from '../../../model/words/block-hits.js';
import { COUNT_MAX } from '../../../model/words/texts.js';
import type { UnorderedRange } from '../../../model/words/word-index.js';
import type { KeyText, Row } from '../../../protocol/index.js';
import type { Run, Term } from './typed-text.js';

/** A row that has a typed term. */
export interface Candidate {
  readonly hit: IndexHit;
  /** Where the word ends in the index key of that hit. */
  readonly wordEnd: number;
  /** The length of the row in each index, or 0 if it was not found there. */
  words: number;
  pairs: number;
  /** How many of the terms it has so far, and its position in the postings of the last of them. */
  termCount: number;
  posting: number;
  score: number;
  /** The parts of the score that hold only if the row has that run in one piece. */
  doubtful: { readonly run: Run; readonly score: number }[] | undefined;
}

/** The candidates that have one term, and how often it counts in each of them. */
interface Postings {
  readonly candidates: Candidate[];
  readonly counts: number[];
  /** The size of the term's range, including the rows that are no candidates. */
  entryCount: number;
}

export interface Found {
  /** The rows that have all required terms, in any order. */
  readonly matches: readonly Candidate[];
  readonly postings: ReadonlyMap<Term, Postings>;
}

/** A word counts this much if only its beginning was typed. */
const PREFIX_SHARE = 0.25;

export function lookUp(search: Search, terms: readonly Term[]): Found {
  const { head, index: { list } } = search;
  const reading: Reading = {
    search, byRow: new Map(), requiredCount: 0,
    counters: {
      words: new Counter(list, head.length), pairs: new Counter(list?.pairs, head.length),
    },
  };
  const postings = new Map<Term, Postings>();
  let matches: readonly Candidate[] | undefined;
  for (const term of terms) {
    const read = readTerm(term, reading);
    postings.set(term, read);
    if (!term.isRequired) continue;
    reading.requiredCount += 1;
    matches = read.candidates;
    // Whatever happens in the ranges of the other terms, the result stays empty.
    if (matches.length === 0) return { matches, postings: new Map() };
  }
  return { matches: matches ?? [...reading.byRow.values()], postings };
}

interface Reading {
  readonly search: Search;
  readonly byRow: Map<Row, Candidate>;
  readonly counters: Readonly<Record<Term['index'], Counter>>;
  /** How many required terms have been read. A row that lacks one of them is skipped. */
  requiredCount: number;
}

function readTerm(term: Term, { search, byRow, counters, requiredCount }: Reading): Postings {
  const { part: { transaction, shape: { name: table } }, index: { name }, head } = search;
  const index = term.index === 'pairs' ? pairsIndexOf(name) : name;
  const [from, end] = startBounds([...head, term.text]);
  const to = term.isPrefix ? end : afterPrefix(from);
  transaction.step();
  transaction.readRange({ range: () => ({ table, index, from, to }) });
  const range: UnorderedRange = { from, to, isAnyOrder: true };
  const hits = transaction.reader.scan(table, index, range, false);
  const postings: Postings = { candidates: [], counts: [], entryCount: 0 };
  const { candidates, counts } = postings;
  for (let hit = hits.take(); hit !== undefined; hit = hits.take()) {
    postings.entryCount += 1;
    let candidate = byRow.get(hit.row);
    if ((candidate?.termCount ?? 0) < requiredCount) continue;
    const { count, wordCount, wordEnd } =
      hit instanceof BlockHit ? hit : counters[term.index].of(hit);
    if (candidate === undefined) {
      transaction.step();
      candidate = {
        hit, wordEnd, words: 0, pairs: 0, termCount: 0, posting: 0, score: 0, doubtful: undefined,
      };
      byRow.set(hit.row, candidate);
    }
    if (candidates[candidate.posting] !== candidate) {
      candidate.posting = candidates.push(candidate) - 1;
      candidate.termCount += 1;
      candidate[term.index] = wordCount;
      counts.push(0);
    }
    const added = wordEnd === from.length ? count : PREFIX_SHARE * count;
    counts[candidate.posting] = (counts[candidate.posting] ?? 0) + added;
  }
  return postings;
}

/** Counts the words of hits that come from no block of a `WordIndex`. */
class Counter {
  readonly #list: ListPart | undefined;
  readonly #headLength: number;
  readonly #byRow = new Map<Row, { readonly counts: Map<KeyText, number>; wordCount: number }>();

  constructor(list: ListPart | undefined, headLength: number) {
    this.#list = list;
    this.#headLength = headLength;
  }

  of({ row, indexKey }: IndexHit): Pick<BlockHit, 'count' | 'wordCount' | 'wordEnd'> {
    const list = this.#list;
    const counted = this.#byRow.get(row) ?? { counts: new Map<KeyText, number>(), wordCount: 0 };
    if (!this.#byRow.has(row)) {
      this.#byRow.set(row, counted);
      list?.fields.forEach((field, at) => {
        for (const word of list.entries({ [field]: row[field] })) {
          const key = fieldText(word);
          counted.counts.set(key, (counted.counts.get(key) ?? 0) + (list.weights?.[at] ?? 1));
          counted.wordCount += 1;
        }
      });
    }
    const parts = indexKey.split('\0', this.#headLength + 1);
    const count = Math.min(COUNT_MAX, counted.counts.get(parts.at(-1) ?? '') ?? 1);
    return { count, wordCount: counted.wordCount, wordEnd: parts.join('\0').length };
  }
}
