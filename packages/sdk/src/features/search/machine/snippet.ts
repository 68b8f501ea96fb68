/**
 * Cuts the best passage out of a text, and marks the words that a search has found in it. The index
 * knows words only in lower case and without accents, and not where they stand. So the text is
 * folded char by char, and its words are looked up in that copy, one after the other.
 */
import { eachWord, wordsOf } from '../../../model/values/words.js';
import { OxbowError } from '../../../protocol/index.js';

/** The options of {@link snippet}. */
export interface SnippetOptions {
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

/** Where a word stands in the text. `typed` numbers the typed word that begins it, or is -1. */
interface Span {
  readonly from: number;
  readonly to: number;
  readonly typed: number;
}

/** So much of a passage comes before its first match. */
const LEAD_SHARE = 0.2;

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
  const { chars = 160, ellipsis = '…' } = options ?? {};
  const texts = [text ?? []].flat();
  const areTexts = [...texts, typed, ellipsis].every((one) => typeof one === 'string');
  if (!areTexts || typeof (options ?? {}) !== 'object' || typeof chars !== 'number' || !(chars >= 1)) {
    throw new OxbowError(
      'bad-argument', 'Write: snippet(text, typed, { chars, ellipsis }), with strings and at least 1 char.',
    );
  }
  const whole = texts.join(', ');
  const spans = spansIn(whole, [...new Set(wordsOf(typed))].sort((a, b) => b.length - a.length));
  const [from, to] = passageOf(whole, spans, Math.floor(chars));

  const parts: SnippetPart[] = [];
  const add = (piece: string, isMatch: boolean): void => {
    if (piece === '') return;
    const before = parts.at(-1)?.isMatch === isMatch ? parts.pop()?.text : undefined;
    parts.push({ text: (before ?? '') + piece, isMatch });
  };
  if (from > 0) add(ellipsis, false);
  let at = from;
  for (const span of spans) {
    if (span.typed < 0 || span.to <= at || span.from >= to) continue;
    const start = Math.max(at, span.from);
    add(whole.slice(at, start), false);
    at = Math.min(to, span.to);
    add(whole.slice(start, at), true);
  }
  add(whole.slice(at, to), false);
  if (to < whole.length) add(ellipsis, false);
  return parts;
}

/** The bounds of the best passage. It begins and ends with a whole word, if one fits. */
function passageOf(text: string, spans: readonly Span[], chars: number): [number, number] {
  if (text.length <= chars) return [0, text.length];
  const lead = Math.floor(chars * LEAD_SHARE);
  const anchor = bestMatch(spans.filter(({ typed }) => typed >= 0), chars - lead)?.from ?? 0;
  const earliest = Math.min(anchor - lead, text.length - chars);
  const from = earliest <= 0 ? 0 : spans.find((span) => span.from >= earliest)?.from ?? anchor;
  const latest = from + chars;
  if (latest >= text.length) return [from, text.length];
  const end = spans.findLast((span) => span.to <= latest)?.to ?? 0;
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

/** The first match that is followed by the most different typed words within so many chars. */
function bestMatch(matches: readonly Span[], chars: number): Span | undefined {
  const countsInWindow = new Map<number, number>();
  let [best, most, end] = [matches[0], 0, 0];
  for (const [at, first] of matches.entries()) {
    for (let next = matches[end]; next !== undefined; next = matches[++end]) {
      if (end > at && next.to > first.from + chars) break;
      countsInWindow.set(next.typed, (countsInWindow.get(next.typed) ?? 0) + 1);
    }
    if (countsInWindow.size > most) [best, most] = [first, countsInWindow.size];
    const left = (countsInWindow.get(first.typed) ?? 0) - 1;
    if (left > 0) countsInWindow.set(first.typed, left);
    else countsInWindow.delete(first.typed);
  }
  return best;
}

function spansIn(text: string, starts: readonly string[]): Span[] {
  // For each char of the folded text, the bounds of the char of `text` from which it comes.
  const [froms, tos]: [number[], number[]] = [[], []];
  let [folded, offset] = ['', 0];
  for (const char of text) {
    const letters = lettersOf(char);
    const end = offset + char.length;
    // An accent that is a char of its own belongs to the letter before it.
    if (letters === '' && tos.length > 0) tos[tos.length - 1] = end;
    for (let count = letters.length; count > 0; count--) {
      froms.push(offset);
      tos.push(end);
    }
    folded += letters;
    offset = end;
  }

  const spans: Span[] = [];
  let next = 0;
  eachWord(text, (word) => {
    const at = folded.indexOf(word, next);
    if (at < 0) return;
    next = at + word.length;
    const typed = starts.findIndex((start) => word.startsWith(start));
    spans.push({ from: froms[at] ?? 0, to: tos[next - 1] ?? 0, typed });
  });
  return spans;
}

/** By char code, because splitting a char takes far longer than looking it up. */
const LETTERS: string[] = [];

/** What a char adds to a word: its plain letters, a space if it ends the word, or nothing. */
function lettersOf(char: string): string {
  const fold = (): string => {
    const added = wordsOf(`0${char}0`).join(' ').slice(1, -1);
    return added === ' ' ? added : added.replaceAll(' ', '');
  };
  return char.length === 1 ? LETTERS[char.charCodeAt(0)] ??= fold() : fold();
}
