/**
 * Lists that users reorder. If the page computed a rank, two people who insert at one place would
 * get equal ranks, and their rows would be shuffled. Here the mutation gets the neighbours, and
 * computes the rank each time that it runs. So no waiting update contains a rank, and a mutation
 * may give new ranks to other rows.
 */
import { generateNKeysBetween } from 'fractional-indexing';
import { fieldText, keyText, modelLimits, prefixText } from '../../../model/index.js';
import type { Key, TableReadTx, TableTx } from '../../../model/index.js';
import { TableAccess } from '../../../model/rows/table-access.js';
import { copiedUnits, copyValue } from '../../../model/values/copy.js';
import { OxbowError } from '../../../protocol/index.js';
import type { Row, Value } from '../../../protocol/index.js';
import { isRank } from './rank.js';

/** The keys of the rows on either side of a row, or null where the list ends. */
export interface Neighbours<K = Key> {
  readonly after: K | null;
  readonly before: K | null;
}

/** Where the row `id` should go. */
export interface Placement {
  readonly id: Key;
  /** The row that it should follow, or null to put it first. */
  readonly after?: Key | undefined;
  /** The row that should follow it. This is used if `after` is missing or has left the list. */
  readonly before?: Key | undefined;
}

const RANK_CHARS_MAX = 32;
/** The ranks of a wide window may be this long. */
const RANK_CHARS_MIN = 8;
/** Among more equal ranks than this, only the rows on one side of the gap get new ones. */
const TIE_ROWS_MIN = 256;
/** The share of an update's limits that new ranks may use. The rest is for the app's own rows. */
const SHARE_OF_LIMITS = 0.9;

/**
 * Returns the rank that puts a row at a position in a list. Call it in a mutation, and write the
 * rank into the row.
 *
 * The last field of `index` must hold the rank, and `list` gives the values of the fields before
 * it. If both neighbours have left the list, the row goes to the end. When ranks have become long
 * or equal, some other rows get new ones.
 *
 * Errors: `bad-query`.
 *
 * @example
 * ```ts
 * const rank = place(tx.card, 'byColumn', [column], { id, after, before });
 * tx.card.update(id, { column, rank });
 * ```
 */
export function place<R, In, K, I>(
  table: TableTx<R, In, K, I>, index: keyof I & string, list: readonly Key[], at: Placement,
): string;
export function place(
  table: unknown, index: string, values: readonly Key[], { id, after, before }: Placement,
): string {
  const list = new RankedList(table, index, values);
  const own = after === id || before === id ? list.get(id) : undefined;
  const [previous, next] = [list.get(after), list.get(before)];
  if (own !== undefined) return list.rankAt(own, id);
  if (after === null) return list.rankAt('start', id);
  if (previous !== undefined) return list.rankAt(list.behind(previous) ?? 'end', id);
  return list.rankAt(next ?? 'end', id);
}

/**
 * Returns the current neighbours of a row, which an `inverse` needs to move it back. Returns
 * undefined if the row doesn't exist.
 *
 * Errors: `bad-query`.
 */
export function neighboursOf<R, K extends keyof R, I>(
  table: TableReadTx<R, K, I>, index: keyof I & string, id: R[K],
): Neighbours<R[K]> | undefined;
export function neighboursOf(
  table: unknown, index: string, id: Value,
): Neighbours<Value> | undefined {
  const { access, fields, key } = indexOf(table, index);
  const row = access.get(id);
  if (row === undefined) return undefined;
  const list = new RankedList(table, index, fields.map((field) => row[field]));
  const [previous] = list.rows(row, true);
  return { after: previous?.[key] ?? null, before: list.behind(row)?.[key] ?? null };
}

interface RankIndex {
  readonly access: TableAccess;
  readonly key: string;
  /** The index's fields before the rank. */
  readonly fields: readonly string[];
  readonly rank: string;
}

function indexOf(table: unknown, name: string): RankIndex {
  const shape = table instanceof TableAccess ? TableAccess.shapeOf(table) : undefined;
  const index = shape?.indexes.find((one) => one.name === name && one.list === undefined);
  const rank = index?.fields.at(-1);
  if (!(table instanceof TableAccess) || !shape || !index || rank === undefined) {
    throw new OxbowError(
      'bad-query', `'${name}' is no index that ends with a rank. Write: place(tx.card, 'byRank', [], …).`,
    );
  }
  if (index.caseless !== undefined) {
    throw new OxbowError('bad-query', `'${name}' has caseless(), so it cannot order a list. Give the ranks an index of plain fields.`);
  }
  return { access: table, key: shape.key, fields: index.fields.slice(0, -1), rank };
}

/** The place just before this row, or an end of the list. */
type Gap = Row | 'start' | 'end';

class RankedList {
  readonly #index: RankIndex;
  readonly #name: string;
  readonly #values: readonly Value[];

  constructor(table: unknown, name: string, values: readonly Value[]) {
    this.#index = indexOf(table, name);
    this.#name = name;
    // A row without a value belongs to the list of null.
    this.#values = Array.isArray(values) ? values.map((value) => value ?? null) : values;
    const { fields } = this.#index;
    if (Array.isArray(values) && values.length === fields.length) return;
    throw new OxbowError('bad-query', `A list of '${name}' is named by [${fields.join(', ')}].`);
  }

  /** Undefined if the row is not in this list. */
  get(id: Value): Row | undefined {
    const { access, fields } = this.#index;
    const row = id === undefined || id === null ? undefined : access.get(id);
    const list = row && prefixText(fields.map((field) => row[field]));
    return list === prefixText(this.#values) ? row : undefined;
  }

  behind(row: Row): Row | undefined {
    const [, next] = this.rows(row, false);
    return next;
  }

  /** The rows on one side of the gap, the nearest first. */
  rows(gap: Gap, isBackwards: boolean): Iterable<Row> {
    const { access, rank, key } = this.#index;
    const all = access.index(this.#name).get(...this.#values);
    if (gap === (isBackwards ? 'start' : 'end')) return [];
    if (typeof gap === 'string') return isBackwards ? all.reverse() : all;
    const bound = [...this.#values, gap[rank], gap[key]];
    return isBackwards ? all.before(bound).reverse() : all.from(bound);
  }

  /**
   * A rank in the gap. If there is no short one, a window of rows around the gap gets new ranks.
   * The window doubles until they are short enough, and a wider one must reach shorter ranks. So
   * many inserts fit in before the same rows are written again (Bender et al., "Two simplified
   * algorithms for maintaining order in a list", 2002).
   */
  rankAt(gap: Gap, id: Key): string {
    const { key } = this.#index;
    const sideOf = (isBackwards: boolean): Side =>
      new Side(this.rows(gap, isBackwards), (row) => keyText(row[key]) !== keyText(id));
    const [left, right] = [sideOf(true), sideOf(false)];
    const inTie = this.#rankInTie(left, right, id);
    if (inTie !== undefined) return inTie;
    for (let level = 0; ; level++) {
      const width = 2 ** level >> 1;
      const [low, high] = [left.at(width), right.at(width)].map((row) => this.#boundOf(row));
      const moved = [...left.first(width).reverse(), undefined, ...right.first(width)];
      const ranks = ranksBetween(low, high, moved.length);
      const charsMax = Math.max(RANK_CHARS_MAX - 2 * level, RANK_CHARS_MIN);
      if (ranks === undefined || ranks.some(({ length }) => length > charsMax)) continue;
      return this.#assign(moved, ranks);
    }
  }

  /**
   * A window would have to reach past both ends of a long tie, such as a migration leaves, and one
   * update cannot write so many rows. It is enough to move the rows between the gap and one end. If
   * even those are too many, the row goes as near to the gap as possible. That shortens the tie, so
   * later moves get nearer. Undefined if the gap is in no long tie.
   */
  #rankInTie(left: Side, right: Side, id: Key): string | undefined {
    const { access, key, rank } = this.#index;
    const [previous, next] = [left.at(0), right.at(0)];
    const tie = next?.[rank];
    const isTied = (row: Row | undefined): row is Row =>
      row !== undefined && fieldText(row[rank]) === fieldText(tie);
    if (!isTied(previous) || !isTied(right.at(TIE_ROWS_MIN))) return undefined;
    const sides = isRank(tie) ? [left, right] : [right];
    const reaches = sides.map((side) => ({ side, count: side.countWritable(isTied) }))
      .filter(({ side, count }) => !isTied(side.at(count))).sort((a, b) => a.count - b.count);
    const inner = this.#boundOf(next);
    for (const { side, count } of reaches) {
      const [outer, rows] = [this.#boundOf(side.at(count)), side.first(count)];
      const ranks = side === left
        ? ranksBetween(outer, inner, count + 1) : ranksBetween(inner, outer, count + 1);
      if (ranks === undefined) continue;
      const moved = side === left ? [...rows.reverse(), undefined] : [undefined, ...rows];
      return this.#assign(moved, ranks);
    }
    if (reaches.length > 0) return undefined;
    const tied = access.index(this.#name).get(...this.#values, tie).reverse();
    const last = new Side(tied, (row) => keyText(row[key]) !== keyText(id));
    const nearest = last.at(last.countWritable(isTied) - 1);
    return nearest && this.rankAt(nearest, id);
  }

  #boundOf(row: Row | undefined): Bound {
    return row && { of: row[this.#index.rank] };
  }

  /** Gives the rows their ranks, and returns the one that is left for the gap among them. */
  #assign(rows: readonly (Row | undefined)[], ranks: readonly string[]): string {
    const { access, key, rank } = this.#index;
    rows.forEach((row, at) => row && access.update(row[key], { [rank]: ranks[at] }));
    return String(ranks[rows.indexOf(undefined)]);
  }
}

/** The rank beside a window. Undefined: the list ends there. */
type Bound = { readonly of: Value } | undefined;

/** Undefined if a bound is no rank, or if they are equal. */
function ranksBetween(low: Bound, high: Bound, count: number): string[] | undefined {
  // A value that sorts before all ranks, such as null or '', leaves room for any of them.
  const isLowest = low !== undefined && fieldText(low.of) < fieldText('A');
  const [from, to] = [isLowest ? undefined : low, high].map((bound) =>
    (bound === undefined ? null : isRank(bound.of) ? bound.of : undefined));
  if (from === undefined || to === undefined || (from !== null && from === to)) return undefined;
  return generateNKeysBetween(from, to, count);
}

/** Reads no more rows than are asked for, so that the update depends on few. */
class Side {
  readonly #rest: Iterator<Row>;
  readonly #isWanted: (row: Row) => boolean;
  readonly #read: Row[] = [];

  constructor(rows: Iterable<Row>, isWanted: (row: Row) => boolean) {
    this.#rest = rows[Symbol.iterator]();
    this.#isWanted = isWanted;
  }

  at(index: number): Row | undefined {
    while (this.#read.length <= index) {
      const next = this.#rest.next();
      if (next.done === true) break;
      if (this.#isWanted(next.value)) this.#read.push(next.value);
    }
    return this.#read[index];
  }

  /** How many of the nearest rows pass the test, but no more than one update can write. */
  countWritable(test: (row: Row | undefined) => boolean): number {
    let units = 0;
    for (let count = 0; ; count++) {
      const row = this.at(count);
      if (!test(row) || count >= modelLimits.writesMax * SHARE_OF_LIMITS) return count;
      copyValue(row);
      units += copiedUnits() + RANK_CHARS_MIN;
      if (units > modelLimits.writeUnitsMax * SHARE_OF_LIMITS) return count;
    }
  }

  /** Call `at(count)` before. */
  first(count: number): Row[] {
    return this.#read.slice(0, count);
  }
}
