/**
 * Puts the rows that a store has read into tables, and measures them. That takes about a
 * millisecond for a thousand rows, so the host does it in slices before the space opens.
 */
import type { Shapes } from '@oxbow/sdk/internal';
import { tablesWithoutIndexes } from '../running/indexed-rows.js';
import { NO_BYTES, withEffects } from './space-size.js';
import type { StoredSpace } from './state-store.js';

export interface LoadedSpace extends StoredSpace {
  /** Without this, the space's actor fills its tables in one piece. */
  readonly loadedRows?: LoadedRows;
}

export class LoadedRows {
  readonly tables = tablesWithoutIndexes();
  bytes = NO_BYTES;
  readonly #app: Shapes;
  readonly #rows: StoredSpace['rows'];

  constructor(app: Shapes, rows: StoredSpace['rows']) {
    this.#app = app;
    this.#rows = rows;
  }

  /** Adds up to this many more rows. Returns true if the tables then have all. */
  fill(rowsMax: number): boolean {
    const { count } = this.bytes;
    const slice = this.#rows.slice(count, count + rowsMax);
    for (const row of slice) this.tables.write(row, undefined);
    this.bytes = withEffects(this.#app, this.bytes, slice, undefined);
    return this.bytes.count === this.#rows.length;
  }
}
