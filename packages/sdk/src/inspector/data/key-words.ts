/**
 * Turns keys and ranges of keys into readable text. In memory a key is a text that sorts correctly
 * (model/values/key.ts), in which dates and numbers are unreadable. The entries of an index contain
 * several keys, joined by a separator.
 */
import { keyValue } from '../../model/index.js';
import type { RangeRead, ReadSet } from '../../model/index.js';
import type { KeyText } from '../../protocol/index.js';

const SEPARATOR = '\u0000';
/**
 * The char after the separator. It ends a range of all index entries that begin with the same keys.
 */
const BEHIND_SEPARATOR = '\u0001';
/** The char that ends the range of `startsWith` or `search`. */
const BEHIND_TEXT = '\uE000';

/** What one execution of a mutation has read. */
export interface ReadWords {
  readonly keys: readonly { readonly table: string; readonly key: string }[];
  readonly ranges: readonly {
    readonly table: string;
    /**
     * The name of the index that was read. Empty if the table was read in the order of its keys.
     */
    readonly index: string;
    readonly range: string;
  }[];
}

/** Writes one key, or all keys of an index entry. */
export function keyWords(text: KeyText): string {
  return text.split(SEPARATOR).filter((part) => part !== '').map(partWords).join(', ');
}

export function rangeWords({ from, to }: Pick<RangeRead, 'from' | 'to'>): string {
  if (from === '' && to === undefined) return 'all';
  const prefix = from.endsWith(SEPARATOR) ? from.slice(0, -1) : from;
  if (to === prefix + BEHIND_SEPARATOR) return `= ${keyWords(prefix)}`;
  if (to === undefined) return `from ${keyWords(from)}`;
  if (to.endsWith(BEHIND_TEXT)) {
    const start = keyWords(to.slice(0, -1));
    return keyWords(from) === start ? `= ${start}…` : `${keyWords(from)} through ${start}…`;
  }
  const isThrough = to.endsWith(SEPARATOR) || to.endsWith(BEHIND_SEPARATOR);
  const end = `${isThrough ? 'through' : 'to before'} ${keyWords(isThrough ? to.slice(0, -1) : to)}`;
  return from === '' ? end : `${keyWords(from)} ${end}`;
}

export function readWords(reads: ReadSet): ReadWords {
  const keys = [...reads.keys].flatMap(([table, texts]) =>
    [...texts].map((text) => ({ table, key: keyWords(text) })));
  const ranges = reads.ranges.map((range) =>
    ({ table: range.table, index: range.index, range: rangeWords(range) }));
  return { keys, ranges };
}

function partWords(part: string): string {
  try {
    const value = keyValue(part);
    return value instanceof Date ? value.toISOString() : String(value);
  } catch {
    // If a scan was stopped early, the range that it has read can end inside a key. Such a part is
    // shown as it is.
    return part;
  }
}
