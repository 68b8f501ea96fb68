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
 * with the present ones.
 */
import {
  ALL, FORM_TABLE, Hits, isInRange, PRIMARY, type Effect, type IndexHit, type KeyText, type Range,
  type RangeRead, type Reader, type Row,
} from '@oxbow/sdk/internal';
import { rowBytes } from './row-bytes.js';

/** A row or a range that a mutation reads. */
export type Want =
  | { readonly table: string; readonly key: KeyText }
  | WantedRange;
/** If `reverse` is true, the mutation begins at the end of the range. */
type WantedRange = RangeRead & { readonly reverse: boolean };

/**
 * All rows in a range, by their index keys. The rows themselves are sent separately.
 */
export interface FoundRange extends RangeRead {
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
  readonly #rows = new Map<string, Row | null>();
  readonly #ranges: FoundRange[] = [];
  /** Everything that the mutation has read in any of its runs, by its text. */
  readonly #wanted = new Map<string, Want>();
  #missing = new Map<string, Want>();

  constructor() {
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
    for (const { table, key, row } of rows) this.#rows.set(nameOf(table, key), row);
    this.#ranges.push(...ranges);
    this.#missing.clear();
  }

  /** Drops all rows, because some have changed. Everything that was ever read is missing now. */
  forget(): void {
    this.#rows.clear();
    this.#ranges.length = 0;
    this.#missing = new Map(this.#wanted);
  }

  row(table: string, key: KeyText): Row | undefined {
    const row = this.#rows.get(nameOf(table, key));
    if (row === undefined) this.#miss({ table, key });
    return row ?? undefined;
  }

  scan(table: string, index: string, { from, to }: Range, reverse: boolean): Hits {
    return new Steps(this.#hitsIn({ table, index, from, to, reverse }));
  }

  /** Goes from one fetched range to the next. Stops where nothing was fetched. */
  *#hitsIn({ table, index, from, to, reverse }: WantedRange): Generator<IndexHit, void, undefined> {
    const rest = { from, to };
    while (rest.to === undefined || rest.from < rest.to) {
      const next = this.#ranges.findLast((range) => range.table === table &&
        range.index === index && (reverse ? hasEnd(range, rest) : isInRange(range, rest.from)));
      if (next === undefined) return this.#miss({ table, index, ...rest, reverse });
      const hits = next.hits.filter(([indexKey]) => isInRange(rest, indexKey));
      for (const [indexKey, key] of reverse ? hits.reverse() : hits) {
        const row = this.#rows.get(nameOf(table, key)) ?? undefined;
        if (row !== undefined) yield { indexKey, key, row };
      }
      if (reverse) rest.to = next.from;
      else if (next.to === undefined) return;
      else rest.from = next.to;
    }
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

class Steps extends Hits {
  readonly #steps: Generator<IndexHit, void, undefined>;

  constructor(steps: Generator<IndexHit, void, undefined>) {
    super();
    this.#steps = steps;
  }

  override take(): IndexHit | undefined {
    const step = this.#steps.next();
    return step.done === true ? undefined : step.value;
  }
}
