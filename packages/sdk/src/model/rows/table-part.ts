/**
 * One table as a transaction sees it: the rows from before the transaction, except those that the
 * transaction itself has replaced or deleted.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { failedRowsOf, failedVersion, hasFailedHere, type FailedRow } from './failed-rows.js';
import { OrderedMap } from './ordered-map.js';
import { TableData } from './table-data.js';
import type { TableShape } from './table-shape.js';
import type { Transaction, Write } from './transaction.js';
import { freezeRow } from '../values/freeze.js';

/** The rows that the transaction itself has written to the table, sorted for scans. */
export interface Ordered {
  readonly rows: TableData;
  /**
   * The keys of all rows that the transaction has written or deleted. A scan skips older rows with
   * these keys.
   */
  readonly hidden: OrderedMap<true>;
}

export class TablePart {
  readonly transaction: Transaction;
  readonly shape: TableShape;
  /**
   * The first write, which is not in `#others`. Most executions write only one row to a table, and
   * to make a map for it would take longer than the rest of the write.
   */
  #first: Write | undefined;
  #others: Map<KeyText, Write> | undefined;
  /** Undefined until the first scan that follows a write. Most executions never need it. */
  #ordered: Ordered | undefined;
  #failed: readonly FailedRow[] | undefined;

  constructor(transaction: Transaction, shape: TableShape) {
    this.transaction = transaction;
    this.shape = shape;
  }

  row(key: KeyText): Row | undefined {
    this.transaction.step();
    const own = this.#own(key);
    if (own !== undefined) return own.row ?? undefined;
    this.transaction.readKey(this.shape.name, key);
    return this.transaction.reader.row(this.shape.name, key);
  }

  /** Returns the row as the app gets it. Errors: `row-not-migrated`. */
  handOut(key: KeyText, row: Row): Row {
    const { shape, transaction } = this;
    transaction.putWatch?.noteRead(shape.name, key);
    this.mustBeMigrated(key, row);
    if (shape.schema && transaction.isWriting) transaction.rowsSeenIn(shape).rows.push(row);
    return freezeRow(row);
  }

  /** An update may delete or replace a row whose step has failed, but never use its values. */
  mustBeMigrated(key: KeyText, row: Row): void {
    const { shape, transaction } = this;
    if (shape.steps.size === 0 || !transaction.needsMigratedRows) return;
    const isListed = failedVersion(this.#failedRows(), shape.name, key, row) !== undefined;
    if (isListed || hasFailedHere.get(row) === shape) throw transaction.stopAtFailedRow(shape.name);
  }

  /** An index has such a row under its old values, so any of its ranges may lack the row. */
  mustHaveNoFailedRow(): void {
    if (this.shape.steps.size === 0 || !this.transaction.needsMigratedRows) return;
    for (const [, key] of this.#failedRows()) {
      const row = this.row(key);
      if (row !== undefined) this.mustBeMigrated(key, row);
    }
  }

  /** The list stays out of the read set, because a row leaves it only by being written. */
  #failedRows(): readonly FailedRow[] {
    return (this.#failed ??= failedRowsOf(this.transaction.reader)
      .filter((failed) => failed?.[0] === this.shape.name));
  }

  /** `units`: the size of the row as `copyValue` measures it. */
  write(key: KeyText, row: Row | null, units: number): Write {
    const known = this.#own(key);
    const write = known ?? { table: this.shape.name, key, row };
    if (known === undefined) {
      this.transaction.addWrite(write, units);
      if (this.#first === undefined) this.#first = write;
      else (this.#others ??= new Map<KeyText, Write>()).set(key, write);
    } else {
      this.transaction.weighWrite(units);
      known.row = row;
    }
    if (this.#ordered !== undefined) addTo(this.#ordered, key, row);
    return write;
  }

  /**
   * The writes so far, for a scan. Later writes do not change this copy. Undefined if there are no
   * writes.
   */
  ownRows(): Ordered | undefined {
    if (this.#first === undefined) return undefined;
    const { rows, hidden } = (this.#ordered ??= this.#order(this.#first));
    return { rows: rows.clone(), hidden: hidden.clone() };
  }

  #own(key: KeyText): Write | undefined {
    return this.#first?.key === key ? this.#first : this.#others?.get(key);
  }

  #order(first: Write): Ordered {
    const ordered: Ordered = {
      rows: TableData.empty(this.shape.indexes),
      hidden: new OrderedMap<true>(),
    };
    addTo(ordered, first.key, first.row);
    for (const { key, row } of this.#others?.values() ?? []) addTo(ordered, key, row);
    return ordered;
  }
}

function addTo(ordered: Ordered, key: KeyText, row: Row | null): void {
  ordered.hidden.set(key, true);
  const { rows } = ordered;
  if (row === null) rows.delete(key, rows.row(key));
  else rows.put(key, row, rows.row(key));
}
