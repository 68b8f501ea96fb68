/**
 * One table as a transaction sees it: the rows from before the transaction, except those that the
 * transaction itself has replaced or deleted.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { failedRowsOf, failedVersion, hasFailedHere, type FailedRow } from './failed-rows.js';
import { OrderedMap } from './ordered-map.js';
import type { Range, Summand } from './reader.js';
import { TableData } from './table-data.js';
import type { TableShape } from './table-shape.js';
import { Difference } from './difference.js';
import { summandsOf } from './summands.js';
import type { Transaction, Write } from './transaction.js';
import { freezeRow } from '../values/freeze.js';

/** The rows that the transaction itself has written to the table, sorted for scans. */
export interface Ordered {
  /** It sorts only those indexes that a scan reads. */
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
  /** Undefined until the first total that follows a write. */
  #difference: Difference | undefined;
  #failed: readonly FailedRow[] | undefined;

  constructor(transaction: Transaction, shape: TableShape) {
    this.transaction = transaction;
    this.shape = shape;
  }

  row(key: KeyText): Row | undefined {
    this.transaction.step();
    const own = this.#own(key);
    return own === undefined ? this.rowBefore(key) : own.row ?? undefined;
  }

  /** The row as it was before the transaction. */
  rowBefore(key: KeyText): Row | undefined {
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
    if (this.#difference !== undefined) this.#note(this.#difference, write);
    return write;
  }

  /** The writes so far, for a scan. Later writes change it. Undefined if there are no writes. */
  ownRows(): Ordered | undefined {
    if (this.#first === undefined || this.#ordered !== undefined) return this.#ordered;
    const ordered: Ordered = {
      rows: TableData.load(this.shape.indexes, []),
      hidden: new OrderedMap<true>(),
    };
    for (const { key, row } of this.#writes()) addTo(ordered, key, row);
    return (this.#ordered = ordered);
  }

  /** The rows of the range with the writes so far, for a total. It records no read. */
  summands(index: string, range: Range): readonly Summand[] {
    const { transaction: { reader }, shape } = this;
    const below = summandsOf(reader.scan(shape.name, index, range, false));
    if (this.#first === undefined) return below;
    if (this.#difference === undefined) {
      const difference = new Difference(shape.indexes);
      for (const write of this.#writes()) this.#note(difference, write);
      this.#difference = difference;
    }
    return this.#difference.over(below, index, range);
  }

  /** The replaced row stays out of the read set, because it only counts if it is in the range. */
  #note(difference: Difference, { table, key, row }: Write): void {
    difference.set(key, row ?? undefined, this.transaction.reader.row(table, key));
  }

  #writes(): readonly Write[] {
    return this.#first === undefined ? [] : [this.#first, ...this.#others?.values() ?? []];
  }

  #own(key: KeyText): Write | undefined {
    return this.#first?.key === key ? this.#first : this.#others?.get(key);
  }
}

function addTo({ rows, hidden }: Ordered, key: KeyText, row: Row | null): void {
  hidden.set(key, true);
  rows.set(key, row);
}
