/**
 * Rows of a space that another group has. A mutation reads them here, as if the space were open on
 * this server.
 *
 * Nobody knows beforehand which rows a mutation reads. So it runs with the rows that were fetched
 * so far, and this object notes what was missing. The leader of the space then sends the missing
 * rows, and the mutation runs again. The result of a run with missing rows does not count.
 *
 * The rows may have been fetched at different times, and so contradict each other. This does no
 * harm: before the update is committed, the leader of the space compares all rows that were read
 * with the present ones. That comparison covers the result of a total too, because scans and totals
 * both read one table of the fetched rows.
 */
import {
  ALL, FORM_TABLE, Hits, isEmptyRange, isInRange, PRIMARY, Tables, type Effect,
  type IndexHit, type KeyText, type Range, type RangeRead, type Reader, type Row, type Shapes,
  type Summand,
} from '@oxbow/sdk/internal';
import { rowBytes } from './row-bytes.js';

/** A row or a range that a mutation reads. */
export type Want =
  | { readonly table: string; readonly key: KeyText }
  | WantedRange;
/** If `reverse` is true, the mutation begins at the end of the range. */
type WantedRange = RangeRead & { readonly reverse: boolean };

/** A range whose rows are all in the answer. */
export interface FoundRange extends RangeRead {
  /** The rows by their index keys. Only a home that still runs 0.11 reads this. */
  readonly hits: readonly (readonly [indexKey: KeyText, key: KeyText])[];
}

export interface FoundRows {
  readonly rows: readonly Effect[];
  readonly ranges: readonly FoundRange[];
}

/**
 * The version of the app to which the rows belong. It counts as read by every mutation, so that no
 * update is based on rows of another version.
 */
export const FORM: RangeRead = { table: FORM_TABLE, index: PRIMARY, ...ALL };

/** How many rows, and how many bytes, one answer may contain. */
const ROWS_MAX = 4_000;
const BYTES_MAX = 512 * 1024;

export class FetchedRows implements Reader {
  readonly #app: Shapes;
  #rows: Tables;
  /** The keys that were fetched, with or without a row. */
  readonly #keys = new Set<string>();
  readonly #ranges: RangeRead[] = [];
  /** Everything that the mutation has read in any of its runs, by its text. */
  readonly #wanted = new Map<string, Want>();
  #missing = new Map<string, Want>();

  constructor(app: Shapes) {
    this.#app = app;
    this.#rows = new Tables(app);
    this.#miss({ ...FORM, reverse: false });
  }

  /**
   * What must be fetched before the mutation runs again. There may be more, but an answer would
   * not contain it.
   */
  get missing(): readonly Want[] {
    return [...this.#missing.values()].slice(0, ROWS_MAX);
  }

  /** True if nothing was fetched, and only the version of the rows is missing. */
  get hasReadNothing(): boolean {
    return this.#wanted.size === 1 && this.#ranges.length === 0;
  }

  /** Adds rows. The next run shows whether more are missing. */
  add({ rows, ranges }: FoundRows): void {
    for (const { table, key } of rows) {
      this.#keys.add(nameOf(table, key));
      // A loaded table sorts only those indexes that are read.
      if (this.#rows.get(table) === undefined) this.#rows.load(table, []);
    }
    this.#rows.apply(rows);
    for (const { table, index, from, to } of ranges) this.#ranges.push({ table, index, from, to });
    this.#missing.clear();
  }

  /** Drops all rows, because some have changed. Everything that was ever read is missing now. */
  forget(): void {
    this.#rows = new Tables(this.#app);
    this.#keys.clear();
    this.#ranges.length = 0;
    this.#missing = new Map(this.#wanted);
  }

  row(table: string, key: KeyText): Row | undefined {
    if (!this.#keys.has(nameOf(table, key))) this.#miss({ table, key });
    return this.#rows.row(table, key);
  }

  scan(table: string, index: string, { from, to }: Range, reverse: boolean): Hits {
    const rest = this.#restOf({ table, index, from, to, reverse });
    if (rest === undefined) return this.#rows.scan(table, index, { from, to }, reverse);
    let fetched: Range = { from, to: rest.from };
    if (reverse) fetched = rest.to === undefined ? { from, to: from } : { from: rest.to, to };
    const hits = this.#rows.scan(table, index, fetched, reverse);
    return new PartlyFetched(hits, () => this.#miss(rest));
  }

  /** Goes from one fetched range to the next. Returns what is left where nothing was fetched. */
  #restOf({ table, index, from, to, reverse }: WantedRange): WantedRange | undefined {
    const rest = { from, to };
    while (!isEmptyRange(rest)) {
      const next = this.#ranges.findLast((range) => range.table === table &&
        range.index === index && (reverse ? hasEnd(range, rest) : isInRange(range, rest.from)));
      if (next === undefined) return { table, index, ...rest, reverse };
      if (reverse) rest.to = next.from;
      else if (next.to === undefined) break;
      else rest.from = next.to;
    }
    return undefined;
  }

  #miss(want: Want): void {
    const name = JSON.stringify(want);
    this.#wanted.set(name, want);
    this.#missing.set(name, want);
  }
}

/**
 * Finds rows for a mutation that runs in another group. The answer may contain only some of them;
 * the mutation then asks for the others. Errors: `bad-query` for an unknown index.
 */
export function find(reader: Reader, wants: readonly Want[]): FoundRows {
  const rows = new Map<string, Effect>();
  const ranges: FoundRange[] = [];
  let bytes = 0;
  const isFull = (): boolean => rows.size >= ROWS_MAX || bytes >= BYTES_MAX;
  const add = (table: string, key: KeyText, row: Row | null): void => {
    const name = nameOf(table, key);
    if (!rows.has(name)) bytes += rowBytes(row);
    rows.set(name, { table, key, row });
  };
  for (const want of wants) {
    if (isFull()) break;
    if ('key' in want) {
      add(want.table, want.key, reader.row(want.table, want.key) ?? null);
      continue;
    }
    const { table, index, reverse } = want;
    let { from, to } = want;
    const hits: [indexKey: KeyText, key: KeyText][] = [];
    const scan = reader.scan(table, index, want, reverse);
    for (let hit = scan.take(); hit !== undefined; hit = scan.take()) {
      const last = hits.at(-1);
      if (last !== undefined && isFull()) {
        if (reverse) [from] = last;
        else to = hit.indexKey;
        break;
      }
      hits.push([hit.indexKey, hit.key]);
      // A multi-entry index has a row many times, and the row is counted only once.
      if (rows.has(nameOf(table, hit.key))) bytes += hit.indexKey.length + hit.key.length;
      add(table, hit.key, hit.row);
    }
    ranges.push({ table, index, from, to, hits: reverse ? hits.reverse() : hits });
  }
  return { rows: [...rows.values()], ranges };
}

export const formOf = (reader: Reader): FoundRows => find(reader, [{ ...FORM, reverse: false }]);

/** True if `range` contains the end of `rest`. */
const hasEnd = (range: Range, rest: Range): boolean =>
  (rest.to === undefined || range.from < rest.to) &&
  (range.to === undefined || (rest.to !== undefined && rest.to <= range.to));

/** Names of tables contain no zero char. */
const nameOf = (table: string, key: KeyText): string => `${table}\u0000${key}`;

/** The start of a range. Whoever needs more than that has missed the rest. */
class PartlyFetched extends Hits {
  readonly #hits: Hits;
  readonly #missRest: () => void;

  constructor(hits: Hits, missRest: () => void) {
    super();
    this.#hits = hits;
    this.#missRest = missRest;
  }

  take(): IndexHit | undefined {
    const hit = this.#hits.take();
    if (hit === undefined) this.#missRest();
    return hit;
  }

  override summands(): readonly Summand[] {
    this.#missRest();
    // The result of this run doesn't count.
    return [];
  }
}
