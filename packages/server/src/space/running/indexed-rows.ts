/**
 * The indexes of a space on the server. An index is built when code first reads it, so those that
 * only devices use cost nothing. Building a word index can take seconds. So it happens in parts,
 * with other work in between, and does not count as the time of the app's code (app-code.ts).
 */
import { PRIMARY, TableData, Tables } from '@oxbow/sdk/model';
import type { Hits, IndexShape, Range, Reader, Shapes } from '@oxbow/sdk/model';
import type { Effect, KeyText, Row } from '@oxbow/sdk/protocol';
import { rowBytes } from '../../transactions/row-bytes.js';
import type { AppCode, Unfinished } from './app-code.js';

/** Makes tables that keep their rows only by key. */
export const tablesWithoutIndexes = (): Tables => new Tables({ shapes: new Map() });

export class IndexedRows implements Reader {
  readonly #app: Shapes;
  readonly #rows: Reader;
  readonly #code: AppCode;
  #indexes: readonly Index[] = [];

  constructor(app: Shapes, rows: Reader, code: AppCode) {
    this.#app = app;
    this.#rows = rows;
    this.#code = code;
  }

  row(table: string, key: KeyText): Row | undefined {
    return this.#rows.row(table, key);
  }

  scan(table: string, name: string, range: Range, reverse: boolean): Hits {
    const index = name === PRIMARY ? undefined : this.#indexOf(table, name);
    if (index === undefined) return this.#rows.scan(table, name, range, reverse);
    if (!index.isWhole) this.#code.need(index);
    return index.data.scan(name, range, reverse);
  }

  /** Call this with all effects that change the rows. */
  apply(effects: readonly Effect[]): void {
    for (const index of this.#indexes) {
      for (const effect of effects) if (effect.table === index.table) index.write(effect);
    }
  }

  #indexOf(table: string, name: string): Index | undefined {
    const known = this.#indexes.find((index) => index.table === table && index.shape.name === name);
    const shape = known ? undefined
      : this.#app.shapes.get(table)?.indexes.find((index) => index.name === name);
    if (shape === undefined) return known;
    const index = new Index(table, shape, this.#rows);
    this.#code.begin(index);
    this.#indexes = [...this.#indexes, index];
    return index;
  }
}

/** In a multi-entry index, so many bytes of a row cost as much as a row in another index. */
const BYTES_PER_UNIT = 32;

class Index implements Unfinished {
  readonly data: TableData;
  readonly #rows: Reader;
  /** The rows before this key are in the index. Undefined: all are. */
  #next: KeyText | undefined = '';

  constructor(readonly table: string, readonly shape: IndexShape, rows: Reader) {
    this.data = TableData.empty([shape]);
    this.#rows = rows;
  }

  get isWhole(): boolean {
    return this.#next === undefined;
  }

  advance(units: number): number {
    if (this.#next === undefined) return units;
    let left = units;
    const rest = this.#rows.scan(this.table, PRIMARY, { from: this.#next, to: undefined }, false);
    for (const { key, row } of rest) {
      this.#next = key;
      if (left <= 0) return 0;
      this.data.put(key, row, undefined);
      left -= this.shape.list === undefined ? 1 : rowBytes(row) / BYTES_PER_UNIT;
    }
    this.#next = undefined;
    return left;
  }

  write({ key, row }: Effect): void {
    if (this.#next !== undefined && key >= this.#next) return;
    const old = this.data.row(key);
    if (row === null) this.data.delete(key, old);
    else this.data.put(key, row, old);
  }
}
