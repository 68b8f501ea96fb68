/**
 * Chinese, Japanese and Thai have no spaces, so a word may begin at any character. To find it,
 * `ranked` reads a second index, which lists a row under each pair of neighbouring characters.
 *
 * The pairs are not entries of the index of words itself, because a mutation that searches it must
 * find the same rows in the same number of steps on every released device and server. Mutations
 * cannot call `ranked`, so the rules in this file are free to change.
 */
import type { Row } from '../../protocol/index.js';
import { IGNORED } from '../values/folding.js';
import { IDEOGRAPHS, type WordSink } from '../values/words.js';
import { eachText, type Splitter, type WordFields } from './texts.js';

/** The voicing marks of Kana, and the vowel and tone marks of Thai, Lao, Burmese and Khmer. */
export const MARKS =
  '\\u3099\\u309a\\u0e31\\u0e34-\\u0e3a\\u0e47-\\u0e4e\\u0eb1\\u0eb4-\\u0ebc\\u0ec8-\\u0ece' +
  '\\u102b-\\u103e\\u17b4-\\u17d3';
/** All letters of these scripts, with their marks. */
const UNSPACED =
  `${IDEOGRAPHS}\\u3041-\\u309e\\u30a1-\\u30fa\\u30fc-\\u30fe\\u31f0-\\u31ff\\u0e00-\\u0e3e` +
  '\\u0e40-\\u0e4e\\u0e50-\\u0e59\\u0e5c-\\u0eff\\u1000-\\u1049\\u1050-\\u109f\\u1780-\\u17d3' +
  '\\u17d7\\u17dc-\\u17ff';
const RUN = new RegExp(`[${UNSPACED}]+`, 'gu');
/** What a reader sees as one character. The bound keeps a pair short enough to be a key. */
const SIGN = new RegExp(`[^][${MARKS}]{0,8}`, 'gu');
/** A quick test, which includes the forms that decompose into such letters. */
const MAY_HAVE_RUNS =
  /[\u0e00-\u109f\u1780-\u17ff\u2e80-\u9fff\ud840-\ud8bf\uf900-\ufaff\uff66-\uff9f]/;

/** The text with one form of each letter, such as the full-width form of Katakana. */
export const plainFormOf = (text: string): string => text.normalize('NFKD').replace(IGNORED, '');

/** The stretches of the text in scripts without spaces, in their plain form. */
export const runsOf = (text: string): string[] =>
  (MAY_HAVE_RUNS.test(text) && plainFormOf(text).match(RUN)) || [];

/** Each character with the next one. The last stands alone, so that each one begins an entry. */
export const pairsOf = (run: string): string[] =>
  (run.match(SIGN) ?? []).map((sign, at, signs) => sign + (signs[at + 1] ?? ''));

function split(text: string, sink: Pick<WordSink, 'word'>): void {
  for (const run of runsOf(text)) for (const pair of pairsOf(run)) sink.word(pair);
}

export function pairsIn(list: WordFields, row: Row): string[] {
  const all: string[] = [];
  eachText(list, row, (text) => split(text, { word: (pair) => all.push(pair) }));
  return all;
}

/** Each character is a posting, and many are new terms, so they fill a block much sooner. */
const COST_PER_CHAR = 16;

export const INTO_PAIRS: Splitter = {
  split,
  sizeOf(list, row) {
    let chars = 0;
    eachText(list, row, (text) => { if (MAY_HAVE_RUNS.test(text)) chars += text.length + 1; });
    return COST_PER_CHAR * chars;
  },
};
