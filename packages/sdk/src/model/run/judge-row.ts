/**
 * Asks a table's function in `constraints` about a row that no update has written: one of a backup,
 * or of a file that is imported. Such a row has neither an author nor a time, so a function that
 * asks for those is about who may write and when, and has no objection to the row itself.
 */
import { errorMessage, type Row } from '../../protocol/index.js';
import type { AppDefinition, ConstraintContext, RowWrite } from '../define/definition.js';
import type { Reader } from '../rows/reader.js';
import { freezeRow } from '../values/freeze.js';
import { askFunction } from './constraints.js';
import { observe } from './query.js';

interface JudgedRow extends RowWrite {
  readonly table: string;
  readonly after: Row;
}

/**
 * Returns what the function has against the row, as the end of a sentence that begins with the
 * function, or undefined if it has nothing. `rows` must already have the row.
 */
export function objectionTo(
  app: AppDefinition, rows: Reader, { table, before, after }: JudgedRow, context: ConstraintContext,
): string | undefined {
  const rule = app.constraintsByTable?.get(table)?.rule;
  if (rule === undefined) return undefined;
  const write = { before: before && freezeRow(before), after: freezeRow(after) };
  const asked = observe(app, rows, (tx) => askFunction(table, () => rule(tx, write, context)));
  if (asked.ok) return asked.result && `rejects it with '${asked.result.code}'`;
  const { error } = asked;
  const needsUpdate = error instanceof Error && 'code' in error && error.code === 'tx-query';
  return needsUpdate ? undefined : `throws (${errorMessage(error)})`;
}
