/**
 * The sorted list inside an index. Each item has an *index key*, the text by which the list is
 * sorted. A tree would sort each item as soon as it is added, although most items are never read.
 * Here new items are sorted together when somebody reads the list, and merged into a short sorted
 * list. When the short list has grown, it is merged into the long one (two levels of a
 * log-structured merge: O'Neil et al. 1996). Nothing is ever removed. The reader decides for each
 * item whether it is still valid.
 */
import { compareTexts } from '../../model/index.js';
import type { Range } from '../../model/index.js';
import { firstAtOrAfter } from '../../model/rows/ordered-map.js';
import type { KeyText } from '../../protocol/index.js';

/** A sorted list. `items[i]` is at the index key `indexKeys[i]`. Each index key occurs once. */
interface Run<T> {
  readonly indexKeys: KeyText[];
  readonly items: T[];
}

const emptyRun = <T>(): Run<T> => ({ indexKeys: [], items: [] });

/**
 * The short list is merged into the long one when it has more items than `SHORT_MIN`, and more than
 * `SHORT_PER_ROOT` times the square root of the long list's length.
 */
const SHORT_MIN = 512;
const SHORT_PER_ROOT = 8;
/** A live list reads after every write. So few items are quicker to insert than to merge. */
const INSERTED_MAX = 4;

interface WithIndexKey {
  readonly indexKey: KeyText;
}

export class SortedIndexKeys<T extends WithIndexKey> {
  #long: Run<T> = emptyRun();
  #short: Run<T> = emptyRun();
  #added: T[] = [];

  /** Replaces an earlier item with the same index key. */
  add(item: T): void {
    this.#added.push(item);
  }

  scan(range: Range, reverse: boolean): IndexKeyCursor<T> {
    this.#settle();
    return new IndexKeyCursor(this.#short, this.#long, { range, reverse });
  }

  #settle(): void {
    const added = this.#added;
    if (added.length > 0) {
      this.#added = [];
      if (added.length > INSERTED_MAX) merge(this.#short, sortedRun(added));
      else for (const item of added) insert(this.#short, item);
    }
    const shortMax = Math.max(SHORT_MIN, SHORT_PER_ROOT * Math.sqrt(this.#long.indexKeys.length));
    if (this.#short.indexKeys.length <= shortMax) return;
    merge(this.#long, this.#short);
    this.#short = emptyRun();
  }
}

function insert<T extends WithIndexKey>({ indexKeys, items }: Run<T>, item: T): void {
  const at = firstAtOrAfter(indexKeys, item.indexKey);
  const replaced = indexKeys[at] === item.indexKey ? 1 : 0;
  indexKeys.splice(at, replaced, item.indexKey);
  items.splice(at, replaced, item);
}

function sortedRun<T extends WithIndexKey>(added: T[]): Run<T> {
  // The sort is stable, so the last of equal index keys stays last.
  if (added.length > 1) added.sort((a, b) => compareTexts(a.indexKey, b.indexKey));
  const items = added.filter(({ indexKey }, i) => added[i + 1]?.indexKey !== indexKey);
  return { indexKeys: items.map(({ indexKey }) => indexKey), items };
}

/**
 * Inserts the items of `over` into `under`. At equal index keys, the item of `over` replaces the
 * other one. `over` is much shorter, so each of its index keys is searched for in `under`, and the
 * items between these index keys are moved up in blocks, from the end. `under` is changed in place,
 * because a new list of this size would need new memory pages each time.
 */
function merge<T>(under: Run<T>, over: Run<T>): void {
  const { indexKeys, items } = under;
  let notMoved = indexKeys.length;
  const spots: number[] = [];
  let from = 0;
  let doubles = 0;
  for (const indexKey of over.indexKeys) {
    const at = nextAtOrAfter(indexKeys, indexKey, from);
    const isThere = indexKeys[at] === indexKey;
    spots.push(at);
    from = isThere ? at + 1 : at;
    if (isThere) doubles += 1;
  }
  for (let i = doubles; i < spots.length; i++) {
    // reason: the index is valid, so the item exists.
    indexKeys.push(over.indexKeys[i] as KeyText);
    // reason: the index is valid, so the item exists.
    items.push(over.items[i] as T);
  }
  let end = indexKeys.length;
  for (let i = spots.length - 1; i >= 0; i--) {
    // reason: the index is valid, so the item exists.
    const [at, indexKey] = [spots[i] as number, over.indexKeys[i] as KeyText];
    const isThere = at < notMoved && indexKeys[at] === indexKey;
    end = moveUp(under, isThere ? at + 1 : at, notMoved, end) - 1;
    indexKeys[end] = indexKey;
    // reason: the index is valid, so the item exists.
    items[end] = over.items[i] as T;
    notMoved = at;
  }
}

/**
 * The position of the first index key that is not below `indexKey`. The search begins at `from`, in
 * steps that double, because the index key is mostly near there.
 */
function nextAtOrAfter(indexKeys: readonly KeyText[], indexKey: KeyText, from: number): number {
  let low = from;
  for (let step = 1; ; step *= 2) {
    const probe = low + step - 1;
    const there = indexKeys[probe];
    if (there === undefined || there >= indexKey) {
      return firstAtOrAfter(indexKeys, indexKey, low, Math.min(probe, indexKeys.length));
    }
    low = probe + 1;
  }
}

/**
 * Moves the items from index `from` up to `to` towards the end of the list, so that the last one is
 * just before index `end`. Returns the new index of the first one.
 */
function moveUp<T>({ indexKeys, items }: Run<T>, from: number, to: number, end: number): number {
  const by = end - to;
  if (by > 0) {
    for (let i = to - 1; i >= from; i--) {
      // reason: the index is valid in both lists. A check each time would take longer than the
      // move.
      indexKeys[i + by] = indexKeys[i] as KeyText;
      // reason: the index is valid, so the item exists.
      items[i + by] = items[i] as T;
    }
  }
  return from + by;
}

/** Reads the short and the long list as one sorted list, within a range and in either direction. */
export class IndexKeyCursor<T> {
  readonly #shortRun: Run<T>;
  readonly #longRun: Run<T>;
  readonly #step: 1 | -1;
  #short: number;
  #long: number;
  readonly #shortEnd: number;
  readonly #longEnd: number;
  indexKey: KeyText = '';
  item: T | undefined;

  constructor(
    short: Run<T>,
    long: Run<T>,
    { range, reverse }: { readonly range: Range; readonly reverse: boolean },
  ) {
    this.#shortRun = short;
    this.#longRun = long;
    this.#step = reverse ? -1 : 1;
    const [shortFrom, shortTo] = stretch(short.indexKeys, range);
    const [longFrom, longTo] = stretch(long.indexKeys, range);
    this.#short = reverse ? shortTo - 1 : shortFrom;
    this.#shortEnd = reverse ? shortFrom - 1 : shortTo;
    this.#long = reverse ? longTo - 1 : longFrom;
    this.#longEnd = reverse ? longFrom - 1 : longTo;
  }

  /** Returns false at the end. Otherwise `indexKey` and `item` are those of the next item. */
  advance(): boolean {
    const short = this.#shortRun;
    const long = this.#longRun;
    const a = this.#short === this.#shortEnd ? undefined : short.indexKeys[this.#short];
    const b = this.#long === this.#longEnd ? undefined : long.indexKeys[this.#long];
    if (a === undefined && b === undefined) return false;
    const isShort = b === undefined || (a !== undefined && this.#isFirst(a, b));
    this.indexKey = isShort ? (a ?? '') : b;
    this.item = isShort ? short.items[this.#short] : long.items[this.#long];
    // If both lists have this index key, the short list has the newer item. Skip the other one.
    if (a === b || !isShort) this.#long += this.#step;
    if (isShort) this.#short += this.#step;
    return true;
  }

  #isFirst(a: KeyText, b: KeyText): boolean {
    return a === b || a < b === (this.#step === 1);
  }
}

/** The first index in the range, and the first index after the range. */
function stretch(indexKeys: readonly KeyText[], { from, to }: Range): [from: number, to: number] {
  const start = from === '' ? 0 : firstAtOrAfter(indexKeys, from);
  if (to === undefined) return [start, indexKeys.length];
  return [start, Math.max(start, firstAtOrAfter(indexKeys, to))];
}
