/**
 * Counts, adds up and skips the rows of a range without reading each of them. No single tree has
 * the rows that a reader sees, because pending updates and its own writes lie on top of the
 * committed ones. So a range is a list of *summands*: the entries of each layer count positively,
 * and those that a higher layer has replaced count negatively.
 */
import { afterIndexKey } from '../values/key.js';
import type { KeyText, Row } from '../../protocol/index.js';
import { OrderedMap } from './ordered-map.js';
import { overlap, type Hits, type IndexHit, type Range, type Summand } from './reader.js';
import { opposite, Total, type Adding } from './totals/total.js';

/** The map must not change while this is in use. */
export class MapSummand<V> implements Summand {
  readonly #map: OrderedMap<V>;
  readonly #rowOf: (value: V) => Row;

  constructor(map: OrderedMap<V>, rowOf: (value: V) => Row) {
    this.#map = map;
    this.#rowOf = rowOf;
  }

  addUp(range: Range, adding: Adding): void {
    this.#map.addUp(range, adding, this.#rowOf);
  }

  middle(range: Range): KeyText | undefined {
    return this.#map.middle(range);
  }
}

export const rowOfHit = ({ row }: IndexHit): Row => row;

/** If the scan has no summands of its own, this reads all of it. */
export function summandsOf(hits: Hits): readonly Summand[] {
  const own = hits.summands?.();
  if (own !== undefined) return own;
  const all = [...hits];
  return [new MapSummand(OrderedMap.load(all.map(({ indexKey }) => indexKey), all), rowOfHit)];
}

export class Negated implements Summand {
  readonly #summand: Summand;

  constructor(summand: Summand) {
    this.#summand = summand;
  }

  addUp(range: Range, { total, field, sign }: Adding): void {
    this.#summand.addUp(range, { total, field, sign: opposite(sign) });
  }

  /** A search needs none of its index keys, because the summand that it corrects has them too. */
  middle(): undefined {
    return undefined;
  }
}

/** The total of these ranges, which must not overlap. */
export function totalOf(
  summands: readonly Summand[], ranges: readonly Range[], field?: string,
): Total {
  const adding: Adding = { total: new Total(), field, sign: 1 };
  for (const range of ranges) for (const summand of summands) summand.addUp(range, adding);
  return adding.total;
}

/** Where a scan goes on after it has skipped some rows. */
export interface Rest {
  readonly range: Range;
  /** The rows that are still to be skipped. Only rows of several spaces can share an index key. */
  readonly rows: number;
}

/**
 * Narrows `range` by a binary search in each summand, until it begins after the first `rows` rows.
 * Only the rows in `pieces` count. Returns undefined if no row is left.
 */
export function restAfter(
  summands: readonly Summand[], range: Range & { readonly reverse: boolean },
  pieces: readonly Range[], rows: number,
): Rest | undefined {
  const count = (from: KeyText, to: KeyText | undefined): number =>
    totalOf(summands, pieces.map((piece) => overlap(piece, { from, to }))).rows;
  let { from, to } = range;
  if (count(from, to) <= rows) return undefined;
  let left = rows;
  for (const summand of summands) {
    for (;;) {
      const middle = summand.middle({ from: afterIndexKey(from), to });
      if (middle === undefined) break;
      const passed = range.reverse ? count(middle, to) : count(from, middle);
      const isSkipped = passed <= left;
      if (isSkipped) left -= passed;
      if (isSkipped === range.reverse) to = middle;
      else from = middle;
    }
  }
  return { range: range.reverse ? { from: range.from, to } : { from, to: range.to }, rows: left };
}
