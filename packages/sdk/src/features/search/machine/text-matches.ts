/**
 * Finds where typed words stand in a text. The index knows words only in lower case and without
 * accents, but folding a whole long text takes too much time. So each char is looked up in a table,
 * and a word is folded only for as long as it follows a typed word in a trie.
 */
import { wordsOf } from '../../../model/values/words.js';
import { MARKS, runsOf } from '../../../model/words/pairs.js';
import type { TypedText } from './typed-text.js';

/** Where a typed word, or a part of one, stands in the text. */
export interface Match {
  readonly from: number;
  readonly to: number;
  readonly typed: string;
}

interface Char {
  /** What the char adds to a word. */
  readonly letters: string;
  /** A word ends where the kind changes, but a mark belongs to the char before it. */
  readonly kind: 'gap' | 'mark' | 'letter' | 'hangul' | 'unspaced';
  readonly length: number;
}

const MARK = new RegExp(`^[${MARKS}]*$`);
/** By code point, up to the last ideograph. It is filled as chars are met. */
let knownChars: (Char | undefined)[] | undefined;

function charAt(text: string, at: number): Char {
  const code = text.codePointAt(at) ?? 0;
  knownChars ??= new Array<Char | undefined>(0x34000);
  return code < knownChars.length ? knownChars[code] ??= describe(code) : describe(code);
}

function describe(code: number): Char {
  const char = String.fromCodePoint(code);
  const { length } = char;
  const added = wordsOf(`0${char}0`).join(' ').slice(1, -1);
  if (added === ' ') return { kind: 'gap', letters: added, length };
  const letters = added.replaceAll(' ', '');
  if (MARK.test(letters)) return { kind: 'mark', letters, length };
  if (runsOf(letters).length > 0) return { kind: 'unspaced', letters, length };
  return { kind: added.startsWith(' ') ? 'hangul' : 'letter', letters, length };
}

/** Goes through the words of a text. In a script without spaces, each character counts as one. */
export class WordCursor {
  from = 0;
  to: number;
  isUnspaced = false;
  readonly #text: string;

  constructor(text: string, from: number) {
    this.#text = text;
    this.to = from;
  }

  /** Returns false if no further word begins before `end`. */
  advance(end: number): boolean {
    const text = this.#text;
    for (let at = this.to; at < end;) {
      if (text.charCodeAt(at) === 0x20) {
        at += 1;
        continue;
      }
      const { kind, length } = charAt(text, at);
      if (kind !== 'gap' && kind !== 'mark') {
        this.from = at;
        this.isUnspaced = kind === 'unspaced';
        this.to = skip(text, at + length, this.isUnspaced ? 'mark' : kind);
        return true;
      }
      at += length;
    }
    return false;
  }
}

/** The first position from `from` on whose char is neither a mark nor of this kind. */
function skip(text: string, from: number, kind: Char['kind']): number {
  let at = from;
  const { length } = text;
  if (kind === 'letter') {
    // Most words consist of small ASCII letters and end at a space, which needs no table.
    let code = 0;
    while (at < length && (code = text.charCodeAt(at)) >= 0x61 && code <= 0x7a) at += 1;
    if (code === 0x20) return at;
  }
  while (at < length) {
    const char = charAt(text, at);
    if (char.kind !== kind && char.kind !== 'mark') break;
    at += char.length;
  }
  return at;
}

interface TrieNode {
  readonly next: Map<number, TrieNode>;
  ending: { readonly text: string; readonly isPrefix?: boolean } | undefined;
}

export class Matcher {
  /** All that can be the `typed` of a match. */
  readonly sought = new Set<string>();
  readonly #root: TrieNode = { next: new Map(), ending: undefined };

  constructor({ terms, runs }: TypedText) {
    for (const ending of [...terms, ...runs]) {
      let node = this.#root;
      for (let at = 0; at < ending.text.length; at++) {
        const code = ending.text.charCodeAt(at);
        const child = node.next.get(code) ?? { next: new Map(), ending: undefined };
        node.next.set(code, child);
        node = child;
      }
      node.ending = ending;
      this.sought.add(ending.text);
    }
  }

  /** Adds the matches that begin with this word to `matches`, the shortest first. */
  collect(text: string, word: WordCursor, matches: Match[]): void {
    const { from, isUnspaced } = word;
    const end = isUnspaced ? text.length : word.to;
    let node: TrieNode | undefined = this.#root;
    for (let at = from; at < end;) {
      const { letters, length } = charAt(text, at);
      at += length;
      for (let letter = 0; letter < letters.length; letter++) {
        node = node.next.get(letters.charCodeAt(letter));
        if (node === undefined) return;
        if (node.ending === undefined) continue;
        const { text: typed, isPrefix } = node.ending;
        const to = skip(text, at, 'mark');
        const isWhole = to === end && letter === letters.length - 1;
        if (isUnspaced) matches.push({ from, to, typed });
        else if (isPrefix === true || isWhole) matches.push({ from, to: end, typed });
      }
    }
  }
}
