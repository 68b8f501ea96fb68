/**
 * One table as a transaction sees it: the rows from before the transaction, except those that the
 * transaction itself has replaced or deleted.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { freezeValue } from '../values/freeze.js';
import { OrderedMap } from './ordered-map.js';
import { TableData } from './table-data.js';
import type { TableShape } from './table-shape.js';
import type { Transaction, Write } from './transaction.js';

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

  constructor(transaction: Transaction, shape: TableShape) {
    this.transaction = transaction;
    this.shape = shape;
  }

  row(key: KeyText): Row | undefined {
    this.transaction.step();
    const own = this.#own(key);
    if (own !== undefined) return own.row ?? undefined;
    this.transaction.readKey(this.shape.name, key);
    const row = this.transaction.reader.row(this.shape.name, key);
    return this.transaction.dev ? freezeValue(row) : row;
  }

  /** `units`: the size of the row as `copyValue` measures it. */
  write(key: KeyText, row: Row | null, units: number): void {
    const known = this.#own(key);
    if (known === undefined) {
      const write = { table: this.shape.name, key, row };
      this.transaction.addWrite(write, units);
      if (this.#first === undefined) this.#first = write;
      else (this.#others ??= new Map<KeyText, Write>()).set(key, write);
    } else {
      this.transaction.weighWrite(units);
      known.row = row;
    }
    if (this.#ordered !== undefined) addTo(this.#ordered, key, row);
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
