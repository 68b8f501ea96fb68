/** The texts of a row that a `words()` index reads, and the words that it counts in them. */
import type { Row } from '../../protocol/index.js';
import type { IndexShape, ListPart } from '../rows/table-shape.js';
import { splitText, type WordSink } from '../values/words.js';

/** How an index turns texts into its entries. */
export interface Splitter {
  readonly split: (text: string, sink: WordSink) => void;
  /** How much of a block the row fills. The index leaves out rows of size 0. */
  readonly sizeOf: (list: WordFields, row: Row) => number;
}

export interface WordShape extends IndexShape {
  readonly list: NonNullable<IndexShape['list']>;
  readonly splitter: Splitter;
}

/** What `words()` was given: its fields, and how often a word of each one counts in a ranking. */
export type WordFields = Pick<ListPart, 'fields' | 'weights'>;

/** A word counts at most this often in one row, so that the count fits into a byte. */
export const COUNT_MAX = 255;

/** Calls `take` with each text of the row, and with the weight of its field. */
export function eachText(
  { fields, weights }: WordFields, row: Row, take: (text: string, weight: number) => void,
): void {
  fields.forEach((field, at) => {
    const value = row[field];
    const weight = weights?.[at] ?? 1;
    if (typeof value === 'string') take(value, weight);
    if (!Array.isArray(value)) return;
    for (const text of value) if (typeof text === 'string') take(text, weight);
  });
}

/** A row without any text still needs memory and time, about as much as this many chars do. */
export const ROW_CHARS = 32;

/** The size of a row in the index. It takes no time to compute, because no text is split. */
export function charsOf(list: WordFields, row: Row): number {
  let chars = ROW_CHARS;
  eachText(list, row, (text) => { chars += text.length + 1; });
  return chars;
}

/** Letters beyond the Latin alphabets, which take about three times as long to split. */
const SLOW_LETTERS = /[\u0370-\u1dff\u3000-\ud7ff]/;

/** Like `charsOf`, but a slow text counts as a longer one. */
function blockCharsOf(list: WordFields, row: Row): number {
  let chars = ROW_CHARS;
  eachText(list, row, (text) => { chars += (SLOW_LETTERS.test(text) ? 3 : 1) * text.length + 1; });
  return chars;
}

export const INTO_WORDS: Splitter = { split: splitText, sizeOf: blockCharsOf };
