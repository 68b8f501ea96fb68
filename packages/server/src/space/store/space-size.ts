/**
 * Estimates how much memory a space takes. The estimate need not be exact. But the code that reads
 * a space from disk must never get a higher number than the code that later changes its rows. It
 * gets a lower one if the app has multi-entry indexes, which the stores do not know.
 */
import {
  indexKeyOf, indexKeysOf, TRANSACTED_TABLE, type Effect, type KeyText, type Reader, type Row,
  type Shapes, type TableShape,
} from '@oxbow/sdk/internal';
import { rowBytes } from '../../transactions/row-bytes.js';

/** The memory for what the server remembers about one replica (space/ledger/ledger.ts). */
export const LEDGER_LINE_BYTES = 350;

/** The memory for one entry of a multi-entry index, without the chars of its index key. */
const ENTRY_BYTES = 100;
/**
 * The memory of an index of words for each char of text. English needs 0.6 bytes, but a text in
 * which no word is repeated needs this much.
 */
const WORD_BYTES_PER_CHAR = 3;

/** The share of `spaceBytesMax` that rows may take. The rest lets a full space be opened. */
export const ROWS_SHARE = 0.8;

/** The tables of locks (`@oxbow/sdk/backend`). Only backends write them, a few rows each. */
const LOCK_TABLES: ReadonlySet<string> = new Set(['oxbowTicket', 'oxbowCount']);

export interface SizeBounds {
  readonly spaceBytesMax: number;
  /**
   * The memory that the app's rows may take. An update that would need more is rejected with
   * `space-full`.
   */
  readonly spaceFullBytes: number;
}

/** `full-of-ids`: the rows would fit without the ids that the server keeps for `transact`. */
export type Full = 'full' | 'full-of-ids';

export interface Bytes {
  /** All rows. */
  readonly all: number;
  /** The rows in the app's tables. */
  readonly app: number;
  /** The ids of `transact`. */
  readonly ids: number;
  /** How many rows these are. */
  readonly count: number;
}

export const NO_BYTES: Bytes = { all: 0, app: 0, ids: 0, count: 0 };

/**
 * The memory that the rows of one space take. The quota is for the app's tables only, because users
 * can neither see nor delete the rows that the server keeps for itself. Only memory limits those.
 */
export class SpaceSize {
  readonly #app: Shapes;
  readonly #bounds: SizeBounds;
  readonly #rows: Reader;
  #bytes: Bytes;
  /** What `whyFull` has last calculated. Usually these effects are the next change. */
  #checked: readonly Effect[] | undefined;
  #checkedBytes: Bytes;

  /** `bytes` is the size of all rows that `rows` has now. */
  constructor(app: Shapes, bounds: SizeBounds, rows: Reader, bytes = NO_BYTES) {
    this.#app = app;
    this.#bounds = bounds;
    this.#rows = rows;
    this.#bytes = bytes;
    this.#checkedBytes = this.#bytes;
  }

  get bytes(): number {
    return this.#bytes.all;
  }

  get rowCount(): number {
    return this.#bytes.count;
  }

  get hasAppRows(): boolean {
    return this.#bytes.app > 0;
  }

  /** At 1, the space accepts no more rows. */
  get fullness(): number {
    const { all, app } = this.#bytes;
    return Math.max(app / this.#bounds.spaceFullBytes, all / this.#allMax);
  }

  /** Call this before the rows are changed. */
  change(effects: readonly Effect[]): void {
    this.#bytes = effects === this.#checked
      ? this.#checkedBytes : withEffects(this.#app, this.#bytes, effects, this.#rows);
    this.#checked = undefined;
  }

  /**
   * Returns undefined if the space has room for these changes. A full space still accepts changes
   * that do not make it larger. It also gives its locks, because a worker needs one to empty it.
   */
  whyFull(effects: readonly Effect[]): Full | undefined {
    const before = this.#bytes;
    this.#checked = effects;
    this.#checkedBytes = withEffects(this.#app, before, effects, this.#rows);
    const { all, app, ids } = this.#checkedBytes;
    if (effects.every(({ table }) => LOCK_TABLES.has(table))) return undefined;
    if (app > before.app && app > this.#bounds.spaceFullBytes) return 'full';
    if (all <= before.all || all <= this.#allMax) return undefined;
    return all - ids <= this.#allMax ? 'full-of-ids' : 'full';
  }

  get #allMax(): number {
    const { spaceBytesMax, spaceFullBytes } = this.#bounds;
    return Math.max(spaceFullBytes, spaceBytesMax * ROWS_SHARE);
  }
}

/** Adds the effects to these sizes. `replaced` has the rows that the effects replace. */
export function withEffects(
  { shapes }: Shapes, { all, app, ids, count }: Bytes, effects: readonly Effect[],
  replaced: Reader | undefined,
): Bytes {
  for (const { table, key, row } of effects) {
    const shape = shapes.get(table);
    const old = replaced?.row(table, key);
    const growth = bytesOf(shape, key, row) - bytesOf(shape, key, old);
    count += Number(row !== null) - Number(old !== undefined);
    all += growth;
    // Names of the app's tables contain no dot.
    if (!table.startsWith('.')) app += growth;
    else if (table === TRANSACTED_TABLE) ids += growth;
  }
  return { all, app, ids, count };
}

/** The entries of a multi-entry index can take many times the memory of their row. */
function bytesOf(shape: TableShape | undefined, key: KeyText, row: Row | null | undefined): number {
  let bytes = rowBytes(row);
  if (!row || shape === undefined) return bytes;
  for (const index of shape.indexes) {
    if (index.list === undefined) continue;
    const chars = index.list.charsOf?.(row);
    if (chars === 0) continue;
    if (chars === undefined) {
      for (const indexKey of indexKeysOf(index, row, key)) bytes += ENTRY_BYTES + indexKey.length;
      continue;
    }
    // Splitting the texts would take longer than loading the row.
    bytes += WORD_BYTES_PER_CHAR * chars;
    // The index keeps its other fields once for each row.
    if (index.fields.length > 0) bytes += 2 * indexKeyOf(index, row, key).length;
  }
  return bytes;
}
