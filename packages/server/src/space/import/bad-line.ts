/**
 * What is wrong with one line of an import. A converted database repeats a few mistakes thousands
 * of times, so each mistake has a kind, by which the command sums them up.
 */
import { OxbowError } from '@oxbow/sdk/internal';

export interface Mistake {
  readonly line: number;
  /** Completes "Line 7 …". */
  readonly what: string;
  /** The same for all lines that need the same correction. It is never shown. */
  readonly kind: string;
}

export class BadLine extends OxbowError {
  constructor(readonly mistake: Mistake) {
    super('import-invalid', `Line ${mistake.line} ${mistake.what}`);
  }

  /** The inherited test holds for every `OxbowError`. */
  static override [Symbol.hasInstance](value: unknown): value is BadLine {
    return value instanceof OxbowError && 'mistake' in value;
  }
}

/** Give a `kind` if `what` has details that differ from line to line. */
export const badLine = (line: number, what: string, kind = what): BadLine =>
  new BadLine({ line, what, kind: kind.slice(0, KIND_CHARS_MAX) });

const KIND_CHARS_MAX = 1_000;
const QUOTED_CHARS_MAX = 80;

/** For a name or a key from the file, which may have any length. */
export const quoted = (text: string): string =>
  `'${text.length > QUOTED_CHARS_MAX ? `${text.slice(0, QUOTED_CHARS_MAX)}…` : text}'`;
