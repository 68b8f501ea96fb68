/**
 * Orders the rows of a search by BM25 with weighted fields (Robertson, Zaragoza and Taylor 2004).
 * The usual formula needs the number of rows in the table and their mean length, but then every
 * write would run each live search again. So both are estimated from the rows that have a typed
 * word, and a ranking reads nothing but the range of each typed word.
 */
import type { ScanOf } from '../../../model/index.js';
import type { Scan, Search } from '../../../model/rows/scan.js';
import { compareTexts } from '../../../model/values/key.js';
import { plainFormOf } from '../../../model/words/pairs.js';
import { eachText } from '../../../model/words/texts.js';
import { freezeRow } from '../../../model/values/freeze.js';
import { OxbowError } from '../../../protocol/index.js';
import type { Row } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { lookUp, type Candidate, type Found } from './candidates.js';
import { isMatchOption, readTyped, type Term, type TypedText } from './typed-text.js';

/** The options of {@link ranked}. */
export interface RankedOptions<R> {
  /**
   * Whether a row must have `all` of the typed words, or `any` of them. Use `any` if people type
   * whole questions. Default: `all`.
   */
  readonly match?: 'all' | 'any' | undefined;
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
/** With `any`, the table is assumed to have so many rows for each one that has a typed word. */
const ROWS_PER_MATCH = 1.25;

/**
 * Returns the rows of a search with the best matches first. It works in every kind of query, but
 * not in a mutation, because scores can differ slightly between JavaScript engines.
 *
 * Errors: `bad-query`, `limit-exceeded`.
 *
 * @example
 * ```ts
 * const hits = wiki.live((tx) =>
 *   ranked(tx.page.index('byWord').search(text), { match: 'any' }),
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
  mustKnowOptions('ranked', options, { match: true, limit: true, where: true }, 'bad-query');
  const { match = 'all', limit = 20, where = () => true } = options ?? {};
  const search = scan.searched;
  if (search === undefined) {
    throw badQuery('pass it the result of index(…).search(…) as it is. Use its options `limit` and `where` to get fewer rows');
  }
  if (typeof (options ?? {}) !== 'object' || typeof limit !== 'number' || !(limit >= 0) || typeof where !== 'function') {
    throw badQuery('its options are { limit, where }, a count of rows and a function');
  }
  if (!isMatchOption(match)) throw badQuery("`match` must be 'all' or 'any'");
  const { transaction } = search.part;
  if (transaction.call !== undefined) {
    throw badQuery('scores can differ between devices, so only a query may use them. Use search(…) alone here');
  }

  const isWanted = (row: Row): boolean => {
    const verdict = where(freezeRow(row));
    // A promise would count as true, and let every row pass.
    if (typeof verdict !== 'object' || typeof Object(verdict).then !== 'function') return verdict;
    throw badQuery('`where` has returned a promise. It must decide at once, without `async`');
  };
  const count = Math.floor(limit);
  if (count === 0) return [];
  const typed = readTyped(search.text, match);
  if (typed.terms.length === 0) return firstRows(scan, count, isWanted);
  const found = lookUp(search, typed.terms);
  addScores(found, typed, match);
  const best = bestOf(found.matches, count, (candidate) =>
    isWanted(candidate.hit.row) && confirm(candidate, search, typed));
  return best.map(({ hit: { row }, score }) => ({ row: freezeRow(row), score }));
}

const badQuery = (problem: string): OxbowError =>
  new OxbowError('bad-query', `Cannot call ranked: ${problem}.`);

function firstRows(scan: Scan, count: number, isWanted: (row: Row) => boolean): RankedRow<Row>[] {
  const first: RankedRow<Row>[] = [];
  for (const row of scan) if (isWanted(row) && first.push({ row, score: 0 }) === count) break;
  return first;
}

/**
 * Sorts only those candidates that can still be among the best, because most cannot. `accept` may
 * lower the score of a candidate.
 */
function bestOf(
  all: readonly Candidate[], count: number, accept: (candidate: Candidate) => boolean,
): Candidate[] {
  let best: Candidate[] = [];
  let lowest = 0;
  for (const candidate of all) {
    if (candidate.score < lowest || !accept(candidate)) continue;
    if (best.push(candidate) < 2 * count) continue;
    best = best.sort(byScore).slice(0, count);
    lowest = best.at(-1)?.score ?? 0;
  }
  return best.sort(byScore).slice(0, count);
}

/** Rows with equal scores are ordered by the fields after `words()`, and then by their keys. */
const byScore = (a: Candidate, b: Candidate): number =>
  b.score - a.score
  || compareTexts(a.hit.indexKey.slice(a.wordEnd), b.hit.indexKey.slice(b.wordEnd));

function addScores({ matches, postings }: Found, { runs }: TypedText, match: 'all' | 'any'): void {
  const meanLengths = { words: meanLength(matches, 'words'), pairs: meanLength(matches, 'pairs') };
  // With `all`, we assume that half of all rows have the most common of the typed words.
  const tableSize = match === 'any' ? ROWS_PER_MATCH * matches.length
    : 2 * [...postings.values()].reduce((most, { entryCount }) => Math.max(most, entryCount), 0);
  let ceiling = 0;
  for (const [{ index, weight }, { candidates, counts, entryCount }] of postings) {
    if (candidates.length === 0) continue;
    const rarity = weight *
      Math.log(match === 'any' ? tableSize / candidates.length : 1 + tableSize / entryCount);
    ceiling += rarity;
    candidates.forEach((candidate, at) => {
      const count = counts[at] ?? 0;
      const length = 1 - LENGTH_EFFECT + LENGTH_EFFECT * candidate[index] / meanLengths[index];
      candidate.score += rarity * count / (count + SATURATION * length);
    });
  }

  // No score has reached the ceiling, so a row with all runs overtakes each row that has none.
  for (const run of runs) {
    const bonus = { run, score: ceiling / runs.length };
    const termCounts = new Map<Candidate, number>();
    for (const term of run.terms) {
      for (const candidate of postings.get(term)?.candidates ?? []) {
        termCounts.set(candidate, (termCounts.get(candidate) ?? 0) + 1);
      }
    }
    for (const [candidate, termCount] of termCounts) {
      if (termCount < run.terms.length) continue;
      candidate.score += bonus.score;
      if (termCount > 1) (candidate.doubtful ??= []).push(bonus);
    }
  }
}

/** The mean over the rows that were found in this index. */
function meanLength(matches: readonly Candidate[], index: Term['index']): number {
  let [sum, count] = [0, 0];
  for (const candidate of matches) {
    sum += candidate[index];
    if (candidate[index] > 0) count += 1;
  }
  return sum / count;
}

/**
 * The index does not know whether a row's pairs follow each other, so this reads its texts. It
 * takes back the score for each run that they lack, and returns false if the row is no match.
 */
function confirm(candidate: Candidate, { index }: Search, { requiredTexts }: TypedText): boolean {
  if (candidate.doubtful === undefined && requiredTexts.length === 0) return true;
  const texts: string[] = [];
  eachText(index.list ?? { fields: [] }, candidate.hit.row, (text) => texts.push(text));
  let plainTexts: string[] | undefined;
  // Most texts are in NFC, and need not be converted to show that they have the run.
  const has = (run: string): boolean => texts.some((text) => text.includes(run.normalize())) ||
    (plainTexts ??= texts.map(plainFormOf)).some((text) => text.includes(run));
  for (const { run, score } of candidate.doubtful ?? []) {
    if (!has(run.text)) candidate.score -= score;
  }
  return requiredTexts.every(has);
}
