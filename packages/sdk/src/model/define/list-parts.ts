/**
 * `each()` and `words()` make an index a multi-entry index, in which one row has several entries.
 * They bring their own code, so a page whose app has no `words()` does not load the word splitter.
 */
import type { Row, Value } from '../../protocol/index.js';
import type { ListPart } from '../rows/table-shape.js';
import { formerWordsOf, wordsOf } from '../values/words.js';

/** What `each()` returns. */
export interface Each<F extends string> extends ListPart {
  readonly kind: 'each';
  readonly fields: readonly F[];
}

/** What `words()` returns. */
export interface Words<F extends string> extends ListPart {
  readonly kind: 'words';
  readonly fields: readonly F[];
}

/**
 * A part of an index that finds a row by each element of a list: `indexes: { byTag: [each('tags'),
 * 'due'] }`. A row whose list is empty or missing is found by null.
 */
export function each<const F extends string>(field: F): Each<F> {
  return {
    kind: 'each',
    fields: [field],
    entries(row) {
      const list = row[field];
      return Array.isArray(list) ? list : [];
    },
  };
}

/**
 * A part of an index that finds a row by each word in these fields, whatever its case and accents:
 * `indexes: { byWord: [words('title', 'notes')] }`, then `index('byWord').search('cafe lat')`. A
 * field holds a text or a list of texts.
 */
export function words<const F extends string>(...fields: readonly [F, ...F[]]): Words<F> {
  // A line break ends a word.
  const entriesBy = (split: typeof wordsOf) => (row: Row): string[] => split(fields
    .flatMap((field): Value => row[field]).filter((text) => typeof text === 'string').join('\n'));
  return {
    kind: 'words', fields, split: wordsOf,
    entries: entriesBy(wordsOf), formerEntries: entriesBy(formerWordsOf),
  };
}
