/**
 * The ordered map under every table and index, from key texts to values. A general B+ tree (with
 * comparators, editors, any depth) makes the page larger and each step slower, and here keys are
 * always compared by `<`. So this map has two levels: leaves of sorted keys, and a list of the
 * leaves with the lowest key that each may hold. A million keys need about ten thousand leaves. A
 * new leaf moves at most that many pointers in the list, once in 64 inserts.
 *
 * Clones share leaves until one side writes (copy on write, as in Rodeh, "B-trees, shadowing, and
 * clones", 2008). A leaf belongs to the map whose `owner` token it has.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { isEmptyRange, type Range } from './reader.js';
import { addUpLeaf, TotalsTree, type LeafWithTotals } from './totals/leaf-totals.js';
import type { Adding } from './totals/total.js';

/**
 * Where the pairs of a leaf come from that is not loaded yet. The leaf is loaded when somebody
 * reads it.
 */
export interface Sleeper<V> {
  readonly from: KeyText;
  /** All pairs of the leaf, in ascending order of the keys, each key once. */
  pairs(): Iterable<readonly [key: KeyText, value: V]>;
  /**
   * Finds rows without loading the whole leaf. Returns all pairs whose row has a value of `field`
   * in the range, and perhaps other pairs, in any order. Returns undefined if it would have to read
   * all pairs for that. A value that was returned once is returned again as the same object, also
   * by `pairs`.
   */
  within?(field: string, range: Range): Iterable<readonly [key: KeyText, value: V]> | undefined;
}

export interface Leaf<V> extends LeafWithTotals<V> {
  readonly owner: object;
  /** In ascending order, each key once. */
  readonly keys: KeyText[];
  /** If set, the leaf is not loaded yet: `keys` and `values` are still empty. */
  asleep?: Sleeper<V> | undefined;
}

const LEAF_MAX = 128;
/**
 * Leaves that are loaded or joined get at most this many keys. This is less than `LEAF_MAX`, so
 * that the next insert does not split them at once.
 */
const LEAF_FILL = 96;
const LEAF_MIN = 32;

export class OrderedMap<V> {
  /**
   * `#leaves[i]` has the keys from `#lows[i]` up to, not including, `#lows[i + 1]`. `#lows[0]` is
   * the empty text, which is below all keys.
   */
  #lows: KeyText[] = [''];
  #leaves: Leaf<V>[];
  #owner: object = {};
  /** True if a clone uses the same two lists. Then they must be copied before a write. */
  #isShared = false;
  #totals: TotalsTree | undefined;

  constructor() {
    this.#leaves = [{ owner: this.#owner, keys: [], values: [] }];
  }

  /** Makes a map of these pairs. `keys` must be in ascending order, each key once. */
  static load<V>(keys: readonly KeyText[], values: readonly V[]): OrderedMap<V> {
    const map = new OrderedMap<V>();
    const owner = map.#owner;
    for (let i = 0; i < keys.length; i += LEAF_FILL) {
      const end = i + LEAF_FILL;
      const leaf = { owner, keys: keys.slice(i, end), values: values.slice(i, end) };
      map.#leaves[i / LEAF_FILL] = leaf;
      if (i > 0) map.#lows.push(at(keys, i));
    }
    return map;
  }

  /**
   * A map of leaves that are not loaded yet, in key order. The first leaf may also hold keys below
   * its `from`.
   */
  static asleep<V>(sleepers: readonly Sleeper<V>[]): OrderedMap<V> {
    const map = new OrderedMap<V>();
    const owner = map.#owner;
    sleepers.forEach((asleep, i) => {
      map.#leaves[i] = { owner, keys: [], values: [], asleep };
      if (i > 0) map.#lows.push(asleep.from);
    });
    return map;
  }

  /** All leaves in order. Read them with `pairsOf`, which loads the leaf if necessary. */
  get leaves(): readonly Leaf<V>[] {
    return this.#leaves;
  }

  /** The number of keys. To count them, all leaves are loaded. */
  get size(): number {
    return this.#leaves.reduce((size, leaf) => size + awake(leaf).keys.length, 0);
  }

  get(key: KeyText): V | undefined {
    const { keys, values } = this.#leaf(this.#leafOf(key));
    const place = firstAtOrAfter(keys, key);
    return keys[place] === key ? values[place] : undefined;
  }

  set(key: KeyText, value: V): void {
    const index = this.#leafOf(key);
    const { keys, values } = this.#toWrite(index);
    const place = firstAtOrAfter(keys, key);
    if (keys[place] === key) {
      values[place] = value;
      return;
    }
    if (place === keys.length) {
      keys.push(key);
      values.push(value);
    } else {
      keys.splice(place, 0, key);
      values.splice(place, 0, value);
    }
    if (keys.length <= LEAF_MAX) return;
    // The new key may be the last one of the whole map. Then more keys probably follow in ascending
    // order, and this leaf gets none of them. So leave it full, and begin the new leaf with this
    // key.
    const isAppended = place === keys.length - 1 && index === this.#leaves.length - 1;
    this.#split(index, isAppended ? place : keys.length >> 1);
  }

  delete(key: KeyText): void {
    const index = this.#leafOf(key);
    const { keys: there } = this.#leaf(index);
    const place = firstAtOrAfter(there, key);
    if (there[place] !== key) return;
    const { keys, values } = this.#toWrite(index);
    keys.splice(place, 1);
    values.splice(place, 1);
    if (keys.length < LEAF_MIN) this.#maybeJoin(Math.max(0, index - 1));
  }

  /** The clone shares lists and leaves until one side writes. */
  clone(): OrderedMap<V> {
    const copy = new OrderedMap<V>();
    copy.#lows = this.#lows;
    copy.#leaves = this.#leaves;
    copy.#isShared = this.#isShared = true;
    this.#owner = {};
    return copy;
  }

  /**
   * Visits the keys with from ≤ key < to, from either end. The map must not change while the cursor
   * is in use.
   */
  cursor(from: KeyText, to: KeyText | undefined, reverse = false): MapCursor<V> {
    const last = this.#leaves.length - 1;
    const first = reverse ? (to === undefined ? last : this.#leafOf(to)) : this.#leafOf(from);
    return new MapCursor(this.#leaves, first, { from, to, reverse });
  }

  /** Adds up the rows of the range, and remembers the totals of the leaves that it had to read. */
  addUp(range: Range, adding: Adding, rowOf: (value: V) => Row): void {
    if (isEmptyRange(range)) return;
    const first = this.#leafOf(range.from);
    const last = this.#lastLeafOf(range);
    const firstLeaf = this.#leaf(first);
    const lastLeaf = this.#leaf(last);
    const start = firstAtOrAfter(firstLeaf.keys, range.from);
    const end = endIn(lastLeaf.keys, range);
    if (first === last) return addUpLeaf(firstLeaf, [start, end], adding, rowOf);
    addUpLeaf(firstLeaf, [start, firstLeaf.keys.length], adding, rowOf);
    addUpLeaf(lastLeaf, [0, end], adding, rowOf);
    this.#totals ??= new TotalsTree(this.#leaves.length);
    this.#totals.addUp(first + 1, last, adding, (index, ofLeaf) => {
      const leaf = this.#leaf(index);
      addUpLeaf(leaf, [0, leaf.keys.length], ofLeaf, rowOf);
    });
  }

  /** A key near the middle of those in the range. Undefined if it has none. */
  middle(range: Range): KeyText | undefined {
    if (isEmptyRange(range)) return undefined;
    const { from, to } = range;
    const index = (this.#leafOf(from) + this.#lastLeafOf(range)) >> 1;
    const { keys } = this.#leaf(index);
    const start = firstAtOrAfter(keys, from);
    const end = endIn(keys, range);
    if (start < end) return keys[(start + end) >> 1];
    // This leaf has no key of the range, but another one may.
    const cursor = this.cursor(from, to);
    return cursor.next() === undefined ? undefined : cursor.key;
  }

  #lastLeafOf({ to }: Range): number {
    return to === undefined ? this.#leaves.length - 1 : this.#leafOf(to);
  }

  #leaf(index: number): Leaf<V> {
    return awake(at(this.#leaves, index));
  }

  #leafOf(key: KeyText): number {
    const lows = this.#lows;
    let low = 0;
    let high = lows.length;
    while (high - low > 1) {
      const middle = (low + high) >>> 1;
      if (at(lows, middle) <= key) low = middle;
      else high = middle;
    }
    return low;
  }

  #toWrite(index: number): Leaf<V> {
    if (this.#isShared) {
      this.#lows = this.#lows.slice();
      this.#leaves = this.#leaves.slice();
      this.#isShared = false;
    }
    const leaf = this.#leaf(index);
    const owner = this.#owner;
    this.#totals?.forget(index);
    if (leaf.owner === owner) {
      leaf.totals &&= undefined;
      return leaf;
    }
    return (this.#leaves[index] = { owner, keys: leaf.keys.slice(), values: leaf.values.slice() });
  }

  #split(index: number, place: number): void {
    const { owner, keys, values } = at(this.#leaves, index);
    const upper = { owner, keys: keys.splice(place), values: values.splice(place) };
    this.#lows.splice(index + 1, 0, at(upper.keys, 0));
    this.#leaves.splice(index + 1, 0, upper);
    this.#totals = undefined;
  }

  /** Joins the leaf with the next one if the result is not too full for more keys. */
  #maybeJoin(index: number): void {
    if (index + 1 === this.#leaves.length) return;
    const upper = this.#leaf(index + 1);
    const { length } = this.#leaf(index).keys;
    if (length + upper.keys.length > LEAF_FILL) return;
    const { keys, values } = this.#toWrite(index);
    keys.push(...upper.keys);
    values.push(...upper.values);
    this.#lows.splice(index + 1, 1);
    this.#leaves.splice(index + 1, 1);
    this.#totals = undefined;
  }
}

interface Bounds {
  readonly from: KeyText;
  readonly to: KeyText | undefined;
  readonly reverse: boolean;
}

/**
 * Goes through the pairs of a range. It looks for the bounds of the range only once in each leaf,
 * so that the steps within a leaf compare no texts.
 */
export class MapCursor<V> {
  readonly #leaves: readonly Leaf<V>[];
  readonly #bounds: Bounds;
  #next: number;
  /** The current leaf, the next place in it, and the place after the last one. */
  #leaf: Leaf<V> | undefined;
  #place = 0;
  #end = 0;
  key: KeyText = '';

  constructor(leaves: readonly Leaf<V>[], first: number, bounds: Bounds) {
    this.#leaves = leaves;
    this.#next = first;
    this.#bounds = bounds;
  }

  /** Returns the next value and sets `key` to its key; undefined at the end. */
  next(): V | undefined {
    while (this.#place === this.#end) if (!this.#enter()) return undefined;
    const place = this.#place;
    this.#place += this.#bounds.reverse ? -1 : 1;
    // reason: `#enter` has set the leaf.
    const { keys, values } = this.#leaf as Leaf<V>;
    this.key = at(keys, place);
    return values[place];
  }

  #enter(): boolean {
    const { from, to, reverse } = this.#bounds;
    const leaf = this.#leaves[this.#next];
    if (leaf === undefined) return false;
    const { keys } = awake(leaf);
    const { length } = keys;
    const low = length > 0 && at(keys, 0) >= from ? 0 : firstAtOrAfter(keys, from);
    const isWhole = to === undefined || (length > 0 && at(keys, length - 1) < to);
    const high = Math.max(low, isWhole ? length : firstAtOrAfter(keys, to));
    const isLast = reverse ? low > 0 : high < length;
    this.#leaf = leaf;
    this.#place = reverse ? high - 1 : low;
    this.#end = reverse ? low - 1 : high;
    this.#next = isLast ? -1 : this.#next + (reverse ? -1 : 1);
    return true;
  }
}

const endIn = (keys: readonly KeyText[], { to }: Range): number =>
  (to === undefined ? keys.length : firstAtOrAfter(keys, to));

/** Loads the leaf in place, so that clones that share it need not load it again. */
function awake<V>(leaf: Leaf<V>): Leaf<V> {
  const { asleep, keys, values } = leaf;
  if (asleep === undefined) return leaf;
  leaf.asleep = undefined;
  for (const [key, value] of asleep.pairs()) {
    keys.push(key);
    values.push(value);
  }
  return leaf;
}

export function pairsOf<V>(leaf: Leaf<V>): (readonly [key: KeyText, value: V])[] {
  const { keys, values } = awake(leaf);
  return values.map((value, i) => [at(keys, i), value]);
}

/** The index of the first key that does not sort below `key`, searched between `from` and `to`. */
export function firstAtOrAfter(
  keys: readonly KeyText[], key: KeyText, from = 0, to = keys.length,
): number {
  let low = from;
  let high = to;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (at(keys, middle) < key) low = middle + 1;
    else high = middle;
  }
  return low;
}

// reason: callers know that the place exists. A check each time would take longer than the rest.
const at = <T>(list: readonly T[], place: number): T => list[place] as T;
