/**
 * Checks if the commit of an update (one call of a mutation) would be short enough to be sent. The
 * server measures the text of the commit, with all rows that it changes, and refuses the update as
 * `limit-exceeded` if the text is too long. A client measures the same text, so that its user is
 * told at once.
 */
import { encodeEntry, OxbowError } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import { isPlain } from '../../protocol/data/value.js';
import type { Execution } from '../../model/index.js';
import type { Update } from '../../protocol/index.js';

/**
 * The size of rows is counted in units: one for each value, and one for each char of text
 * (model/values/copy.ts). As JSON, a unit takes at most this many chars. A number takes up to 25.
 */
const UNIT_CHARS_MAX = 32;
/**
 * The most characters that the table and key of a row take as text, even if each character is
 * written as an escape.
 */
const NAMES_CHARS_MAX = 3_000;
/**
 * Dates, maps and similar values take more chars, because the path to each of them is written out
 * (rich-value.ts). But rows with at most this many units are never too long.
 */
const TYPED_UNITS_MAX = 2_000;
/**
 * How many chars are left in a commit for the changed rows, if the arguments of the update are as
 * long as they may be.
 */
const ROWS_CHARS_MAX = limits.entryCharsMax - limits.updateCharsMax - limits.envelopeChars;

/**
 * True if a cheap estimate shows that the commit is short enough. To measure every text would take
 * longer than to run the mutation.
 */
function surelyFits({ effects, units = 0 }: Execution): boolean {
  const charsMax = units * UNIT_CHARS_MAX + effects.length * NAMES_CHARS_MAX;
  if (charsMax > ROWS_CHARS_MAX) return false;
  return units <= TYPED_UNITS_MAX || effects.every(({ row }) => isPlain(row));
}

export function fitsEntry(
  body: Update, user: string | null, execution: Execution,
): boolean {
  if (surelyFits(execution)) return true;
  const { id, lamport, at, context } = body;
  const { outcome, effects } = execution;
  try {
    encodeEntry({ csn: context.csn + 1, at, id, lamport, user, outcome, effects, body });
    return true;
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'message-too-large') return false;
    throw error;
  }
}
