/**
 * The indexes of a space on the server. An index is built when code first reads it, so those that
 * only devices use cost nothing. Building a word index can take seconds. So it happens in parts,
 * with other work in between, and does not count as the time of the app's code (app-code.ts).
 */
import {
  PRIMARY, TableData, Tables, type Effect, type Hits, type IndexShape, type KeyText, type Range,
  type Reader, type Row, type Shapes,
} from '@oxbow/sdk/internal';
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
    if (!index.catchUp()) this.#code.need(index);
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
/** A scan splits this much new text into words itself. More takes turns of its own. */
const CATCH_UP_UNITS = 1_000;

class Index implements Unfinished {
  readonly data: TableData;
  readonly #rows: Reader;
  /** The rows before this key are in the index. Undefined: all are. */
  #next: KeyText | undefined = '';
  readonly #hasWords: boolean;
  /**
   * `behind`: the texts are being split in parts. `caught-up`: that has just ended, so the next
   * scan does not wait again, however much was written since. Otherwise writers could starve it.
   */
  #words: 'following' | 'behind' | 'caught-up' = 'following';
  /** Each write while the words are behind makes the parts longer, so that they come to an end. */
  #setbacks = 0;

  constructor(readonly table: string, readonly shape: IndexShape, rows: Reader) {
    this.#hasWords = shape.list?.newIndex !== undefined;
    // A loaded table splits its texts only when it is asked to.
    this.data = this.#hasWords ? TableData.load([shape], []) : TableData.empty([shape]);
    this.#rows = rows;
  }

  /** Returns true if the index can be scanned without much work. The app's code calls this. */
  catchUp(): boolean {
    if (this.#next !== undefined || this.#words === 'behind') return false;
    if (!this.#hasWords) return true;
    const isReady = this.#words === 'caught-up' || this.#splitTexts(CATCH_UP_UNITS) > 0;
    this.#words = isReady ? 'following' : 'behind';
    return isReady;
  }

  advance(units: number): number {
    const afterRows = this.#addRows(units);
    if (!this.#hasWords) return afterRows;
    const left = this.#splitTexts(afterRows * (1 + this.#setbacks));
    if (left > 0) this.#setbacks = 0;
    this.#words = left > 0 ? 'caught-up' : 'behind';
    return left;
  }

  /** Scans with a `Slice` of the SDK's word-index.ts. If units are left, all texts are split. */
  #splitTexts(units: number): number {
    const slice = { from: '', to: '', charsLeft: units * BYTES_PER_UNIT, splitsBlocks: true };
    this.data.scan(this.shape.name, slice, false);
    return slice.charsLeft / BYTES_PER_UNIT;
  }

  #addRows(units: number): number {
    if (this.#next === undefined) return units;
    let left = units;
    const rest = this.#rows.scan(this.table, PRIMARY, { from: this.#next, to: undefined }, false);
    for (const { key, row } of rest) {
      this.#next = key;
      if (left <= 0) return 0;
      this.data.put(key, row, undefined);
      left -= this.shape.list === undefined || this.#hasWords ? 1 : rowBytes(row) / BYTES_PER_UNIT;
    }
    this.#next = undefined;
    return left;
  }

  write({ key, row }: Effect): void {
    if (this.#next !== undefined && key >= this.#next) return;
    const old = this.data.row(key);
    if (this.#words === 'behind' && this.#next === undefined) this.#setbacks += 1;
    if (row === null) this.data.delete(key, old);
    else this.data.put(key, row, old);
  }
}
