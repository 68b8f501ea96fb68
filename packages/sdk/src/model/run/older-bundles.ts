/**
 * An app's bundle brings its own copy of the SDK, whose `tx` calls the server's `Transaction`.
 * Operators update the server first, so `Transaction` must keep every member that a released `tx`
 * uses. Those that only version 0.8 needs are added here, because a page has no use for them.
 */
import type { Row, Value } from '../../protocol/index.js';
import { TablePart } from '../rows/table-part.js';
import { keyOfRow, type TableShape } from '../rows/table-shape.js';
import { Transaction } from '../rows/transaction.js';
import { withStripped } from '../values/stripped.js';

function noteSeen(this: Transaction, shape: TableShape, row: Row | undefined): void {
  if (row === undefined || !this.needsMigratedRows) return;
  if (shape.steps.size > 0 && shape.key in row) {
    new TablePart(this, shape).mustBeMigrated(keyOfRow(shape, row), row);
  }
  if (this.isWriting) this.rowsSeenIn(shape.name).rows.push(row);
}

function seenIn(this: Transaction, table: string): object {
  const seen = this.rowsSeenIn(table);
  return {
    rows: seen.rows,
    readers: [],
    // `noteSeen` has refused every failed row already.
    refuseFailedCopy: () => undefined,
    sourcesOf(_schema: unknown, output: Value, input: Value): ReadonlySet<Row | undefined> {
      const sources = new Set<Row | undefined>();
      withStripped(output, input, (path, value) => !sources.add(seen.lastWith(path, value)));
      return sources;
    },
  };
}

export function acceptOlderBundles(): void {
  Object.assign(Transaction.prototype, { noteSeen, seenIn });
}
