/**
 * Cuts the best passage out of a text, and marks the words that a search has found in it. One quick
 * pass finds the passage, and ends as soon as it has seen all typed words close together.
 */
import { OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { Matcher, WordCursor, type Match } from './text-matches.js';
import { isMatchOption, readTyped, type TypedText } from './typed-text.js';

/** The options of {@link snippet}. */
export interface SnippetOptions {
  /** The `match` that you gave to `ranked`, so that the same words are marked. Default: `all`. */
  readonly match?: 'all' | 'any' | undefined;
  /** The most characters to take from the text. Default: 160. `Infinity` takes all of it. */
  readonly chars?: number | undefined;
  /** Marks each end where the text was cut. Default: `…`. */
  readonly ellipsis?: string | undefined;
}

/** A piece of plain text, which is not HTML. */
export interface SnippetPart {
  readonly text: string;
  readonly isMatch: boolean;
}

/** So much of a passage comes before its first match. */
const LEAD_SHARE = 0.2;
/** So many chars before a position show whether it lies within a word. */
const LOOK_BACK = 16;

/**
 * Returns the passage of `text` that matches the most distinct words of `typed`, split into parts
 * that you can highlight. If nothing matches, you get the beginning of the text. An array of
 * strings is joined with commas.
 *
 * Errors: `bad-argument`.
 *
 * @example
 * ```ts
 * snippet('Crème brûlée for two', 'brul');
 * // [{ text: 'Crème ', isMatch: false }, { text: 'brûlée', isMatch: true }, …]
 * ```
 */
export function snippet(
  text: string | readonly string[] | null | undefined, typed: string, options?: SnippetOptions,
): SnippetPart[] {
  mustKnowOptions('snippet', options, { match: true, chars: true, ellipsis: true });
  const { match = 'all', chars = 160, ellipsis = '…' } = options ?? {};
  const texts = [text ?? []].flat();
  const areTexts = [...texts, typed, ellipsis].every((one) => typeof one === 'string');
  if (!areTexts || typeof (options ?? {}) !== 'object' || typeof chars !== 'number' || !(chars >= 1)) {
    throw new OxbowError(
      'bad-argument', 'Write: snippet(text, typed, { chars, ellipsis }), with strings and at least 1 char.',
    );
  }
  if (!isMatchOption(match)) {
    throw new OxbowError('bad-argument', "The option `match` of snippet must be 'all' or 'any'.");
  }
  const whole = texts.join(', ');
  const sought = readTyped(typed, match);
  const matcher = new Matcher(sought);
  // In a question, the long words say more than "what is the".
  const worthOf = (word: string): number => (match === 'any' ? word.length ** 2 : 1);
  const [from, to] = passageOf(whole, Math.floor(chars), (room) =>
    bestStart(whole, matcher, room, worthOf));
  const matches: Match[] = [];
  for (const word = new WordCursor(whole, from); word.advance(to);) {
    matcher.collect(whole, word, matches);
  }

  const parts: SnippetPart[] = [];
  const add = (piece: string, isMatch: boolean): void => {
    if (piece === '') return;
    const before = parts.at(-1)?.isMatch === isMatch ? parts.pop()?.text : undefined;
    parts.push({ text: (before ?? '') + piece, isMatch });
  };
  if (from > 0) add(ellipsis, false);
  let at = from;
  for (const span of withoutStrayPieces(matches, sought)) {
    if (span.to <= at) continue;
    const start = Math.max(at, span.from);
    add(whole.slice(at, start), false);
    at = Math.min(to, span.to);
    add(whole.slice(start, at), true);
  }
  add(whole.slice(at, to), false);
  if (to < whole.length) add(ellipsis, false);
  return parts;
}

/** If a passage has a typed run in one piece, its characters are not marked elsewhere. */
function withoutStrayPieces(matches: readonly Match[], { runs }: TypedText): Match[] {
  const found = runs.filter(({ text }) => matches.some(({ typed }) => typed === text));
  return matches.filter(({ typed }) =>
    found.some(({ text }) => text === typed) || !found.some(({ text }) => text.includes(typed)));
}

/** The bounds of the best passage. It begins and ends with a whole word, if one fits. */
function passageOf(
  text: string, chars: number, findAnchor: (chars: number) => number,
): [number, number] {
  if (text.length <= chars) return [0, text.length];
  const lead = Math.floor(chars * LEAD_SHARE);
  const anchor = findAnchor(chars - lead);
  const earliest = Math.min(anchor - lead, text.length - chars);
  let from = earliest <= 0 ? 0 : anchor;
  for (const word = new WordCursor(text, Math.max(0, earliest - LOOK_BACK)); word.advance(from);) {
    if (word.from >= earliest) from = word.from;
  }
  const latest = from + chars;
  if (latest >= text.length) return [from, text.length];
  let end = 0;
  for (const word = new WordCursor(text, from); word.advance(latest) && word.to <= latest;) {
    end = word.to;
  }
  return [from, end > anchor ? end : endOfSign(text, from, latest)];
}

/** What a reader sees as one sign: a flag, or a char with its accents and joined chars. */
const SIGN = new RegExp(
  '[\\u{1f1e6}-\\u{1f1ff}]{2}|[^](?:\\u200d[^]|' +
  '[\\u0300-\\u036f\\u20e3\\ufe0f\\u{1f3fb}-\\u{1f3ff}\\u{e0020}-\\u{e007f}])*', 'gu');

/** The last position up to `latest` that splits no sign, or at least no char if no sign fits. */
function endOfSign(text: string, from: number, latest: number): number {
  let end = from;
  // The next two chars show whether the last sign goes on.
  for (const sign of text.slice(from, latest + 4).match(SIGN) ?? []) {
    if (end + sign.length > latest) break;
    end += sign.length;
  }
  if (end > from) return end;
  return (text.codePointAt(latest - 1) ?? 0) > 0xffff ? latest - 1 : latest;
}

/** Where the first stretch of so many chars begins whose different matches are worth the most. */
function bestStart(
  text: string, matcher: Matcher, chars: number, worthOf: (typed: string) => number,
): number {
  const possible = [...matcher.sought].reduce((sum, typed) => sum + worthOf(typed), 0);
  const countsInWindow = new Map<string, number>();
  const matches: Match[] = [];
  // The window has the matches from `first` up to `end`.
  let [best, most, worth, first, end] = [0, 0, 0, 0, 0];
  const count = ({ typed }: Match, change: 1 | -1): void => {
    const before = countsInWindow.get(typed) ?? 0;
    countsInWindow.set(typed, before + change);
    if (before === 0 || before + change === 0) worth += change * worthOf(typed);
  };
  for (const word = new WordCursor(text, 0); most < possible && word.advance(text.length);) {
    matcher.collect(text, word, matches);
    for (let next = matches[end]; next !== undefined; next = matches[++end]) {
      count(next, 1);
      let oldest = matches[first] ?? next;
      while (oldest !== next && next.to > oldest.from + chars) {
        count(oldest, -1);
        oldest = matches[++first] ?? next;
      }
      if (worth > most) [best, most] = [oldest.from, worth];
    }
  }
  return best;
}
