/**
 * Reads parts of well-formed JSON text without parsing all of it. Each step looks for the next
 * quote or reads one char. Only the requested parts are allocated.
 */

/**
 * Thrown if the text does not have the requested form. This is no failure: the caller catches it
 * and parses the whole text instead.
 */
export const UNEXPECTED: unique symbol = Symbol('unexpected text');

const QUOTE = 34;
const COMMA = 44;
const NINE = 57;
const ZERO = 48;
const BACKSLASH = 92;
const OPEN_LIST = 91;
const CLOSE_LIST = 93;
const OPEN_OBJECT = 123;
const CLOSE_OBJECT = 125;
/** Numbers with more digits might not be exact. */
const DIGITS_MAX = 15;

export class TextScan {
  readonly #text: string;
  #at = 0;
  /** Where the last skipped or read value begins. */
  #from = 0;

  constructor(text: string) {
    this.#text = text;
  }

  isAt(literal: string): boolean {
    return this.#text.startsWith(literal, this.#at);
  }

  after(literal: string): this {
    if (!this.isAt(literal)) throw UNEXPECTED;
    this.#at += literal.length;
    return this;
  }

  end(): void {
    if (this.#at !== this.#text.length) throw UNEXPECTED;
  }

  /** Reads a number that is not negative and has no fraction and no exponent. */
  integer(): number {
    const from = this.#at;
    let value = 0;
    for (;;) {
      const code = this.#text.charCodeAt(this.#at);
      if (!(code >= ZERO && code <= NINE)) break;
      value = value * 10 + code - ZERO;
      this.#at += 1;
    }
    const digits = this.#at - from;
    if (digits === 0 || digits > DIGITS_MAX) throw UNEXPECTED;
    return value;
  }

  string(): string {
    this.#skipString();
    return this.lastString();
  }

  stringOrNull(): string | null {
    if (!this.isAt('null')) return this.string();
    this.#at += 4;
    return null;
  }

  /** Skips the value that begins here and returns its text. */
  skip(): string {
    this.#from = this.#at;
    switch (this.#text.charCodeAt(this.#at)) {
      case QUOTE:
        this.#skipString();
        break;
      case OPEN_LIST:
      case OPEN_OBJECT:
        this.#skipNested();
        break;
      default:
        this.#skipScalar();
    }
    return this.#text.slice(this.#from, this.#at);
  }

  /** The last skipped value, as a string. */
  lastString(): string {
    const text = this.#text.slice(this.#from, this.#at);
    if (text.charCodeAt(0) !== QUOTE) throw UNEXPECTED;
    if (!text.includes('\\')) return text.slice(1, -1);
    // reason: JSON text in quotes is a string.
    return JSON.parse(text) as string;
  }

  #skipString(): void {
    if (this.#text.charCodeAt(this.#at) !== QUOTE) throw UNEXPECTED;
    this.#from = this.#at;
    for (let from = this.#at + 1; ; ) {
      const end = this.#text.indexOf('"', from);
      if (end < 0) throw UNEXPECTED;
      from = end + 1;
      if (this.#isEscaped(end)) continue;
      this.#at = from;
      return;
    }
  }

  /** A quote is escaped if an odd number of backslashes stands before it. */
  #isEscaped(at: number): boolean {
    let before = at - 1;
    while (this.#text.charCodeAt(before) === BACKSLASH) before -= 1;
    return (at - before) % 2 === 0;
  }

  #skipNested(): void {
    const from = this.#at;
    let depth = 0;
    do {
      const code = this.#text.charCodeAt(this.#at);
      if (code === QUOTE) {
        this.#skipString();
        continue;
      }
      if (Number.isNaN(code)) throw UNEXPECTED;
      if (code === OPEN_LIST || code === OPEN_OBJECT) depth += 1;
      else if (code === CLOSE_LIST || code === CLOSE_OBJECT) depth -= 1;
      this.#at += 1;
    } while (depth > 0);
    this.#from = from;
  }

  #skipScalar(): void {
    for (;;) {
      const code = this.#text.charCodeAt(this.#at);
      if (code === COMMA || code === CLOSE_LIST || code === CLOSE_OBJECT) break;
      if (Number.isNaN(code)) throw UNEXPECTED;
      this.#at += 1;
    }
    if (this.#at === this.#from) throw UNEXPECTED;
  }
}
