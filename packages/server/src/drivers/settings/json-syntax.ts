/**
 * Parses JSON (RFC 8259) that a person has typed. `JSON.parse` does not serve here: of two fields
 * with one name it keeps the last without a word, it does not tell on which line a value stands,
 * and its errors quote the text, which may hold secrets.
 */
import { lastLineOf, unusable, type SettingsFile } from './settings-file.js';

export interface JsonNode {
  readonly line: number;
  /** What `JSON.parse` gives for this part of the text. */
  readonly value: unknown;
  /** The fields of an object, or the items of a list by their index. */
  readonly children?: ReadonlyMap<string, JsonNode>;
}

const DEPTH_MAX = 32;
const BLANKS = /[ \t\r\n]*/y;
const STRING = /"[^"\\\r\n]*(?:\\.[^"\\\r\n]*)*"/y;
const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/** The name of a field for a message. Every secret has at least 32 characters, and is left out. */
export const quotedName = (name: string): string =>
  (/^[^\p{C}]{0,31}$/u.test(name) ? `'${name}'` : 'a field');

/** Errors: `config-invalid`. */
export function parseJson(file: SettingsFile, text: string): JsonNode {
  if (text.trim() === '') throw unusable(file, 'it is empty.');
  return new Parser(file, text).whole();
}

class Parser {
  readonly #file: SettingsFile;
  readonly #text: string;
  #at = 0;
  #line = 1;

  constructor(file: SettingsFile, text: string) {
    this.#file = file;
    this.#text = text;
  }

  whole(): JsonNode {
    const node = this.#value(0);
    if (this.#next() !== '') throw this.#unexpected('the end of the file');
    return node;
  }

  #value(depth: number): JsonNode {
    const first = this.#next();
    const line = this.#line;
    if (first === '"') return { line, value: this.#string() };
    if (first !== '{' && first !== '[') {
      const literal = this.#take(LITERAL);
      if (literal === '') throw this.#unexpected('a value');
      return { line, value: JSON.parse(literal) };
    }
    if (depth === DEPTH_MAX) throw this.#notJson('It is nested too deeply.');
    const children = this.#children(first === '{' ? '}' : ']', depth + 1);
    const entries = [...children].map(([name, { value }]) => [name, value] as const);
    const value = first === '{' ? Object.fromEntries(entries) : entries.map(([, item]) => item);
    return { line, value, children };
  }

  #children(end: '}' | ']', depth: number): ReadonlyMap<string, JsonNode> {
    const children = new Map<string, JsonNode>();
    this.#at += 1;
    while (this.#next() !== end) {
      if (children.size > 0) this.#comma(end);
      const name = end === '}' ? this.#name(children) : String(children.size);
      const line = this.#line;
      const child = this.#value(depth);
      children.set(name, end === '}' ? { ...child, line } : child);
    }
    this.#at += 1;
    return children;
  }

  #comma(end: string): void {
    if (this.#next() !== ',') throw this.#unexpected(`a comma or ${end}`);
    const line = this.#line;
    this.#at += 1;
    if (this.#next() === end) throw this.#notJson(`Remove the comma before ${end}.`, line);
  }

  #name(earlier: ReadonlyMap<string, JsonNode>): string {
    if (this.#next() !== '"') throw this.#unexpected('the name of a field in double quotes');
    const name = this.#string();
    const twin = earlier.get(name);
    if (twin !== undefined) {
      const why = `${quotedName(name)} is given twice, first in line ${twin.line}. Make one field of the two.`;
      throw unusable(this.#file, why, this.#line);
    }
    if (this.#next() !== ':') throw this.#unexpected('a colon');
    this.#at += 1;
    return name;
  }

  #string(): string {
    const quoted = this.#take(STRING);
    try {
      return String(JSON.parse(quoted));
    } catch {
      // The error is left out, because it quotes the text.
      throw this.#notJson(quoted === ''
        ? 'A text has no closing quote in its line.'
        : 'In a text, write a backslash as \\\\ and a tab as \\t.');
    }
  }

  /** Skips blanks, and returns the character after them. It is empty at the end of the text. */
  #next(): string {
    const blanks = this.#take(BLANKS);
    if (blanks !== '') this.#line += lastLineOf(blanks) - 1;
    return this.#text.charAt(this.#at);
  }

  #take(token: RegExp): string {
    token.lastIndex = this.#at;
    const [taken = ''] = token.exec(this.#text) ?? [];
    this.#at += taken.length;
    return taken;
  }

  #unexpected(wanted: string): Error {
    const found = this.#next();
    if (found === '') return this.#notJson(`The file ends where ${wanted} should follow.`);
    if (/[/#]/.test(found)) return this.#notJson('Remove the comment.');
    if (/['‘’“”„]/.test(found)) return this.#notJson('Use straight double quotes (").');
    if (!/[\p{C}\p{Z}]/u.test(found)) return this.#notJson(`Expected ${wanted}.`);
    const code = found.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    return this.#notJson(`Remove the invisible character U+${code}.`);
  }

  #notJson(cure: string, line = this.#line): Error {
    return unusable(this.#file, `this is not JSON. ${cure}`, line);
  }
}
