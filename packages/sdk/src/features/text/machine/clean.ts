/** Removes the marks that version 0.4 has left in the rows of deleted characters. */
import type { NoIndexes, TableTx } from '../../../model/index.js';
import { prefixOf, rowOf, shownIn, type TextRow } from './rows.js';

/** Half of what one update may write. */
const CLEANED_ROWS_MAX = 5_000;

/**
 * Removes the links, comments and other marks of deleted characters from a text that version 0.4
 * has written. Call it in a mutation. It changes nothing that an editor shows. Returns false if
 * such rows are left, because one update can write only so many. Then call it in another update.
 */
export function cleanText(rows: TableTx<TextRow, TextRow, 'id', NoIndexes>, id: string): boolean {
  const stale = rows.scan().startsWith(prefixOf(id)).all()
    .filter((row) => row.marks !== undefined && shownIn(row) === 0);
  for (const { id: key, parts, next } of stale.slice(0, CLEANED_ROWS_MAX)) {
    rows.put(rowOf(key, parts, next, undefined));
  }
  return stale.length <= CLEANED_ROWS_MAX;
}
