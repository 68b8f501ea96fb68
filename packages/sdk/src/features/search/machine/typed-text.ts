/** Decides what to look for when a user has typed a text. `ranked` and `snippet` share this. */
import { IDEOGRAPHS, wordsOf } from '../../../model/values/words.js';
import { pairsOf, runsOf } from '../../../model/words/pairs.js';

/** One range of the index of words, or of the index of pairs. */
export interface Term {
  readonly text: string;
  readonly index: 'words' | 'pairs';
  /** True if a row without this term is no match. */
  readonly isRequired: boolean;
  /** False if longer words that begin with the text do not count. */
  readonly isPrefix: boolean;
  readonly weight: number;
}

/** Several characters of a script without spaces, which the best rows have in one piece. */
export interface Run {
  readonly text: string;
  readonly terms: readonly Term[];
}

export interface TypedText {
  /** The required terms come first, and among them the longest, which is probably the rarest. */
  readonly terms: readonly Term[];
  readonly runs: readonly Run[];
  /** The words of Kana or Thai that a match must contain. Their pairs alone may stand apart. */
  readonly requiredTexts: readonly string[];
}

/** In a sentence, shorter words are complete, and "a" must not find "apple". */
const PREFIX_CHARS_MIN = 4;
/** One ideograph of a longer word says much less than a pair does. */
const LOOSE_WEIGHT = 0.25;
const IDEOGRAPH = new RegExp(`[${IDEOGRAPHS}]`, 'u');

export const isMatchOption = (match: unknown): boolean => match === 'all' || match === 'any';

export function readTyped(typed: string, match: 'all' | 'any'): TypedText {
  const needsAll = match === 'all';
  const terms = new Map<string, Term>();
  const termOf = (text: string, given: Partial<Term>): Term => {
    const term = terms.get(text) ??
      { text, index: 'pairs', isRequired: needsAll, isPrefix: true, weight: 1, ...given };
    terms.set(text, term);
    return term;
  };
  const typedRuns = new Set(runsOf(typed));
  const words = wordsOf(typed);
  const requiredTexts: string[] = [];
  for (const word of new Set(words)) {
    const [run] = runsOf(word);
    const weight = run === undefined || typedRuns.has(run) ? 1 : LOOSE_WEIGHT;
    if (run === undefined || IDEOGRAPH.test(word)) {
      const isPrefix = needsAll || word.length >= PREFIX_CHARS_MIN || word === words.at(-1);
      termOf(word, { index: 'words', isPrefix, weight });
      continue;
    }
    const pairs = wholePairsOf(run);
    for (const pair of pairs) termOf(pair, {});
    if (pairs.length === 0) termOf(run, { weight });
    if (pairs.length > 1 && needsAll) requiredTexts.push(run);
  }
  // The remaining pairs may span two words that were typed without a space, so none is required.
  const runs = Array.from(typedRuns, (text) => ({
    text, terms: wholePairsOf(text).map((pair) => termOf(pair, { isRequired: false })),
  })).filter((run) => run.terms.length > 0);
  const inOrder = [...terms.values()].sort((a, b) =>
    Number(b.isRequired) - Number(a.isRequired) || b.text.length - a.text.length);
  return { terms: inOrder, runs, requiredTexts };
}

const wholePairsOf = (run: string): string[] => pairsOf(run).slice(0, -1);
