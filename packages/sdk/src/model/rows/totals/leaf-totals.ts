/**
 * What an `OrderedMap` remembers so that the total of a range doesn't read all of its rows. Each
 * leaf keeps the totals that were asked of it, and a segment tree over the leaves keeps those of
 * whole stretches. Both are filled when they are read, so a write only has to forget its path, and
 * a map that nobody adds up has neither.
 */
import type { Row } from '../../../protocol/index.js';
import { opposite, Total, type Adding } from './total.js';

/** Totals by the field that they add up. The key is undefined for those that only count. */
export type ByField = Map<string | undefined, (Total | undefined)[]>;

/** A named query may take its field from a caller, who must not be able to fill the memory. */
const FIELDS_MAX = 64;
/** Adding up this many values is as quick as looking up their total. */
const FEW = 8;

function totalsOf(all: ByField, field: string | undefined): (Total | undefined)[] {
  let totals = all.get(field);
  if (totals === undefined) {
    if (all.size === FIELDS_MAX) all.clear();
    totals = [];
    all.set(field, totals);
  }
  return totals;
}

export interface LeafWithTotals<V> {
  readonly values: V[];
  /** At each position, the total of the values before it. A write to the leaf removes it. */
  totals?: ByField | undefined;
}

/** Adds the leaf's values from `start` up to, but not including, `end`. */
export function addUpLeaf<V>(
  leaf: LeafWithTotals<V>, [start, end]: readonly [start: number, end: number],
  { total, field, sign }: Adding, rowOf: (value: V) => Row,
): void {
  if (field === undefined) {
    total.rows += sign * (end - start);
    return;
  }
  if (end - start <= FEW) {
    for (const value of leaf.values.slice(start, end)) total.addRow(rowOf(value), field, sign);
    return;
  }
  const before = totalsOf(leaf.totals ??= new Map(), field);
  total.add(before[end] ??= totalOfFirst(leaf, end, field, rowOf), sign);
  if (start === 0) return;
  total.add(before[start] ??= totalOfFirst(leaf, start, field, rowOf), opposite(sign));
}

function totalOfFirst<V>(
  { values }: LeafWithTotals<V>, count: number, field: string, rowOf: (value: V) => Row,
): Total {
  const total = new Total();
  for (const value of values.slice(0, count)) total.addRow(rowOf(value), field);
  return total;
}

/**
 * The segment tree. Node `n` has the children `2n` and `2n + 1`, and leaf `i` is node `size + i`,
 * so the map needs a new tree whenever the number of its leaves changes.
 */
export class TotalsTree {
  readonly #size: number;
  readonly #nodes: ByField = new Map();

  constructor(size: number) {
    this.#size = size;
  }

  forget(leaf: number): void {
    for (const nodes of this.#nodes.values()) {
      // A node is only known if its children are.
      for (let node = this.#size + leaf; nodes[node] !== undefined; node >>= 1) {
        nodes[node] = undefined;
      }
    }
  }

  /** Adds the leaves from `start` up to, but not including, `end`. It reads no others. */
  addUp(start: number, end: number, { total, field, sign }: Adding, addLeaf: AddLeaf): void {
    const size = this.#size;
    const nodes = totalsOf(this.#nodes, field);
    if (nodes.length === 0) nodes.length = 2 * size;
    const reading = { nodes, field, addLeaf };
    for (let low = size + start, high = size + end; low < high; low >>= 1, high >>= 1) {
      if (low % 2 === 1) total.add(this.#totalOf(low++, reading), sign);
      if (high % 2 === 1) total.add(this.#totalOf(--high, reading), sign);
    }
  }

  #totalOf(node: number, reading: Reading): Total {
    const { nodes, field, addLeaf } = reading;
    const known = nodes[node];
    if (known !== undefined) return known;
    const total = new Total();
    if (node >= this.#size) addLeaf(node - this.#size, { total, field, sign: 1 });
    else total.add(this.#totalOf(2 * node, reading)).add(this.#totalOf(2 * node + 1, reading));
    return (nodes[node] = total);
  }
}

type AddLeaf = (leaf: number, adding: Adding) => void;

interface Reading {
  readonly nodes: (Total | undefined)[];
  readonly field: string | undefined;
  readonly addLeaf: AddLeaf;
}
