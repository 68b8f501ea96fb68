/** Removes the marks that version 0.4 has left in the rows of deleted characters. */
import type { NoIndexes, TableTx } from '../../../model/index.js';
import { prefixOf, rowOf, shownIn, type TextRow } from './rows.js';

/** Half of what one update may write. */
const CLEANED_ROWS_MAX = 5_000;

/**
 * Removes the links, comments and other marks that are still stored on deleted characters, without
 * changing anything that an editor shows. Call it in a mutation. Because one update can only write
 * so many rows, it returns false if some are left, and you should then call it again in another
 * update.
 */
export function cleanText(rows: TableTx<TextRow, TextRow, 'id', NoIndexes>, id: string): boolean {
  const stale = rows.scan().startsWith(prefixOf(id)).all()
    .filter((row) => row.marks !== undefined && shownIn(row) === 0);
  for (const { id: key, parts, next } of stale.slice(0, CLEANED_ROWS_MAX)) {
    rows.put(rowOf(key, parts, next, undefined), { overwrite: true });
  }
  return stale.length <= CLEANED_ROWS_MAX;
}
