/**
 * The tables of one space in memory: the committed rows of a replica, or those of the server.
 * `apply` writes the effects of an update, and other methods find rows by key or index. If the app
 * is older than the data, it does not know some tables. They are kept without indexes, so that they
 * can be passed on to replicas that know them.
 */
import type { Effect, KeyText, PageRow, Row } from '../../protocol/index.js';
import type { Sleeper } from './ordered-map.js';
import { PRIMARY } from './reader.js';
import type { Hits, Range, Reader } from './reader.js';
import { TableData } from './table-data.js';
import type { IndexShape, Shapes } from './table-shape.js';

const NO_ROWS = TableData.empty([]);

/** A device has another kind of table for many rows (replica/disk/paged-table.ts). */
export interface Table extends Omit<TableData, 'clone' | 'set'> {
  clone(): Table;
}

export class Tables implements Reader {
  readonly #app: Shapes;
  readonly #tables = new Map<string, Table>();

  constructor(app: Shapes) {
    this.#app = app;
  }

  row(table: string, key: KeyText): Row | undefined {
    return this.#tables.get(table)?.row(key);
  }

  /**
   * The tables must not change while the scan is in use. Errors: `bad-query` for an unknown index.
   */
  scan(table: string, index: string, range: Range, reverse: boolean): Hits {
    return this.#tables.get(table)?.scan(index, range, reverse) ??
      NO_ROWS.scan(PRIMARY, range, reverse);
  }

  apply(effects: readonly Effect[]): void {
    for (let i = 0; i < effects.length; i++) {
      const effect = effects[i];
      if (effect !== undefined) this.write(effect, this.row(effect.table, effect.key));
    }
  }

  /** `old` is the row that this key has before the call, if any. */
  write({ table, key, row }: Effect, old: Row | undefined): void {
    const data = this.#tables.get(table) ?? this.#create(table);
    if (row === null) data.delete(key, old);
    else data.put(key, row, old);
  }

  /** Replaces all rows of the table, faster than one by one. `rows` must ascend by key. */
  load(table: string, rows: Iterable<PageRow>): void {
    this.#tables.set(table, TableData.load(indexesOf(this.#app, table), rows));
  }

  /**
   * Replaces all rows of the table by rows that are loaded only when somebody reads them. The pages
   * are in key order.
   */
  loadAsleep(table: string, pages: readonly Sleeper<Row>[]): void {
    this.#tables.set(table, TableData.asleep(indexesOf(this.#app, table), pages));
  }

  /** The object that holds the rows of the table. */
  get(table: string): Table | undefined {
    return this.#tables.get(table);
  }

  /** Replaces all rows of the table by those that `data` holds. */
  set(table: string, data: Table): void {
    this.#tables.set(table, data);
  }

  /**
   * A copy of the tables that does not change with the original. It takes little time, because both
   * share their maps until one of them is written to. The row objects always stay shared.
   */
  clone(): Tables {
    const copy = new Tables(this.#app);
    for (const [name, data] of this.#tables) copy.#tables.set(name, data.clone());
    return copy;
  }

  /**
   * Names of the tables that hold rows, sorted by code units. Tables that the app does not know are
   * included.
   */
  names(): string[] {
    const names = [...this.#tables.keys()].filter((name) => this.size(name) > 0);
    return names.sort((a, b) => (a < b ? -1 : 1));
  }

  /** All rows of a table in key order. They are read one by one, as the caller asks for them. */
  rows(table: string): Iterable<readonly [key: KeyText, row: Row]> {
    return this.#tables.get(table)?.entries() ?? [];
  }

  size(table: string): number {
    return this.#tables.get(table)?.size ?? 0;
  }

  #create(name: string): TableData {
    const data = TableData.empty(indexesOf(this.#app, name));
    this.#tables.set(name, data);
    return data;
  }
}

export const indexesOf = (app: Shapes | undefined, table: string): readonly IndexShape[] =>
  app?.shapes.get(table)?.indexes ?? [];
