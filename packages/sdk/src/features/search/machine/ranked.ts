/**
 * Orders the rows of a search by BM25 with weighted fields (Robertson, Zaragoza and Taylor 2004).
 * The usual formula needs the number of rows in the table and their mean length, but then every
 * write would run each live search again. So both are estimated from the rows that have a typed
 * word, and a ranking reads nothing but the range of each typed word.
 */
import type { ScanOf } from '../../../model/index.js';
import type { IndexHit } from '../../../model/rows/reader.js';
import type { Scan, Search } from '../../../model/rows/scan.js';
import { freezeValue } from '../../../model/values/freeze.js';
import { compareTexts, fieldText, startBounds } from '../../../model/values/key.js';
import { eachWord } from '../../../model/values/words.js';
import { BlockHit } from '../../../model/words/block-hits.js';
import { COUNT_MAX, eachText } from '../../../model/words/texts.js';
import type { UnorderedRange } from '../../../model/words/word-index.js';
import { OxbowError } from '../../../protocol/index.js';
import type { KeyText, Row } from '../../../protocol/index.js';

/** The options of {@link ranked}. */
export interface RankedOptions<R> {
  /** How many of the best rows to return. Default: 20. */
  readonly limit?: number | undefined;
  /** Leaves out the rows for which it returns false, before `limit` is applied. */
  readonly where?: ((row: Readonly<R>) => boolean) | undefined;
}

/** A row that {@link ranked} found, with its score. */
export interface RankedRow<R> {
  readonly row: Readonly<R>;
  /** The higher the score, the better the row matches. It is 0 if no word was typed. */
  readonly score: number;
}

/** BM25's k1: how soon further occurrences of a word stop raising the score. */
const SATURATION = 1.2;
/** BM25's b: how much less a word counts in a long row. */
const LENGTH_EFFECT = 0.75;
/** A word counts this much if only its beginning was typed. */
const PREFIX_SHARE = 0.25;

/**
 * Returns the rows of a search with the best matches first. It works in every kind of query, but
 * not in a mutation, because scores can differ slightly between JavaScript engines.
 *
 * Errors: `bad-query`, `limit-exceeded`.
 *
 * @example
 * ```ts
 * const hits = wiki.live((tx) =>
 *   ranked(tx.page.index('byWord').search(text), { limit: 20 }),
 * );
 * for (const { row, score } of hits.get()) {
 *   console.log(row.title, score);
 * }
 * ```
 */
export function ranked<R, P extends readonly unknown[]>(
  search: ScanOf<R, P>, options?: RankedOptions<NoInfer<R>>,
): RankedRow<R>[];
export function ranked(given: object, options?: RankedOptions<Row>): RankedRow<Row>[] {
  const scan: Scan = Object(given);
  const { limit = 20, where = () => true } = options ?? {};
  const search = scan.searched;
  if (search === undefined) {
    throw badQuery('pass it the result of index(…).search(…) as it is. Use its options `limit` and `where` to get fewer rows');
  }
  if (typeof (options ?? {}) !== 'object' || typeof limit !== 'number' || !(limit >= 0) || typeof where !== 'function') {
    throw badQuery('its options are { limit, where }, a count of rows and a function');
  }
  const { transaction } = search.part;
  if (transaction.call !== undefined) {
    throw badQuery('scores can differ between devices, so only a query may use them. Use search(…) alone here');
  }

  const isWanted = (row: Row): boolean => {
    const verdict = where(transaction.dev ? freezeValue(row) : row);
    // A promise would count as true, and let every row pass.
    if (typeof verdict !== 'object' || typeof Object(verdict).then !== 'function') return verdict;
    throw badQuery('`where` has returned a promise. It must decide at once, without `async`');
  };
  const count = Math.floor(limit);
  if (count === 0) return [];
  if (search.words.length === 0) return firstRows(scan, count, isWanted);
  return bestOf(scored(search), count, isWanted).map(({ hit: { row }, score }) => ({ row, score }));
}

const badQuery = (problem: string): OxbowError =>
  new OxbowError('bad-query', `Cannot call ranked: ${problem}.`);

function firstRows(scan: Scan, count: number, isWanted: (row: Row) => boolean): RankedRow<Row>[] {
  const first: RankedRow<Row>[] = [];
  for (const row of scan) if (isWanted(row) && first.push({ row, score: 0 }) === count) break;
  return first;
}

/** A row that has the longest typed word. */
interface Candidate {
  readonly hit: IndexHit;
  /** Where the word ends in the place of that hit. */
  readonly wordEnd: number;
  readonly wordCount: number;
  /** How often each typed word counts in the row. The list ends before the first one it lacks. */
  readonly counts: number[];
  score: number;
}

/** Sorts only those candidates that can still be among the best, because most cannot. */
function bestOf(all: Candidate[], count: number, isWanted: (row: Row) => boolean): Candidate[] {
  let best: Candidate[] = [];
  let lowest = 0;
  for (const candidate of all) {
    if (candidate.score < lowest || !isWanted(candidate.hit.row)) continue;
    if (best.push(candidate) < 2 * count) continue;
    best = best.sort(byScore).slice(0, count);
    lowest = best.at(-1)?.score ?? 0;
  }
  return best.sort(byScore).slice(0, count);
}

/** Rows with equal scores are ordered by the fields after `words()`, and then by their keys. */
const byScore = (a: Candidate, b: Candidate): number =>
  b.score - a.score || compareTexts(a.hit.place.slice(a.wordEnd), b.hit.place.slice(b.wordEnd));

/** The rows that have all typed words, in any order. */
function scored(search: Search): Candidate[] {
  const candidates = new Map<Row, Candidate>();
  const entryCounts: number[] = [];
  const counter = new Counter(search);
  let found: Candidate[] = [];
  for (const typed of search.words.keys()) {
    entryCounts.push(lookUp(search, typed, candidates, counter));
    found = (typed === 0 ? [...candidates.values()] : found)
      .filter(({ counts }) => counts.length > typed);
    // Whatever happens in the ranges of the other words, the result stays empty.
    if (found.length === 0) return [];
  }

  const meanWordCount = found.reduce((sum, { wordCount }) => sum + wordCount, 0) / found.length;
  // We assume that half of all rows have the most common of the typed words.
  const tableSize = 2 * entryCounts.reduce((most, count) => Math.max(most, count));
  const rarities = entryCounts.map((count) => Math.log(1 + tableSize / count));
  for (const candidate of found) {
    const length = 1 - LENGTH_EFFECT + LENGTH_EFFECT * candidate.wordCount / meanWordCount;
    candidate.score = candidate.counts.reduce((score, count, typed) =>
      score + (rarities[typed] ?? 0) * count / (count + SATURATION * length), 0);
  }
  return found;
}

/**
 * Reads the range of the typed word with this number, and adds its counts to the candidates. The
 * first word finds the candidates. Returns the number of entries in the range.
 */
function lookUp(
  search: Search, typed: number, candidates: Map<Row, Candidate>, counter: Counter,
): number {
  const { part: { transaction, shape: { name: table } }, index: { name: index }, head } = search;
  const [from, to] = startBounds([...head, search.words[typed]]);
  transaction.step();
  transaction.readRange({ range: () => ({ table, index, from, to }) });
  const range: UnorderedRange = { from, to, isAnyOrder: true };
  const hits = transaction.reader.scan(table, index, range, false);
  let entryCount = 0;
  for (let hit = hits.take(); hit !== undefined; hit = hits.take()) {
    entryCount += 1;
    const candidate = candidates.get(hit.row);
    if (typed > (candidate?.counts.length ?? 0)) continue;
    const { count, wordCount, wordEnd } = hit instanceof BlockHit ? hit : counter.of(hit);
    const added = wordEnd === from.length ? count : PREFIX_SHARE * count;
    if (candidate === undefined) {
      transaction.step();
      candidates.set(hit.row, { hit, wordEnd, wordCount, counts: [added], score: 0 });
    } else {
      candidate.counts[typed] = (candidate.counts[typed] ?? 0) + added;
    }
  }
  return entryCount;
}

/** Counts the words of hits that come from no block, as those of an older server's index do. */
class Counter {
  readonly #search: Search;
  readonly #byRow = new Map<Row, { readonly counts: Map<KeyText, number>; wordCount: number }>();

  constructor(search: Search) {
    this.#search = search;
  }

  of({ row, place }: IndexHit): Pick<BlockHit, 'count' | 'wordCount' | 'wordEnd'> {
    const { head, index: { list = { fields: [] } } } = this.#search;
    const counted = this.#byRow.get(row) ?? { counts: new Map<KeyText, number>(), wordCount: 0 };
    if (!this.#byRow.has(row)) {
      this.#byRow.set(row, counted);
      eachText(list, row, (text, weight) => eachWord(text, (word) => {
        const key = fieldText(word);
        counted.counts.set(key, (counted.counts.get(key) ?? 0) + weight);
        counted.wordCount += 1;
      }));
    }
    const parts = place.split('\0', head.length + 1);
    const count = Math.min(COUNT_MAX, counted.counts.get(parts.at(-1) ?? '') ?? 1);
    return { count, wordCount: counted.wordCount, wordEnd: parts.join('\0').length };
  }
}
