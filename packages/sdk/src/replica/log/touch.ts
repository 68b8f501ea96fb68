/**
 * Records which rows a batch of changes has touched, and tells which updates and queries have to
 * run again because of that. The updates meant here are not committed yet. They form a log, in
 * which each one sees only what earlier ones wrote. For each touched row, this class keeps what it
 * was before the batch: the committed row, and the versions that updates of the log had written. So
 * it can tell exactly whether an update at any position of the log sees another row than before.
 *
 * To check a range, the touched rows are compared with it one by one. After several such checks, a
 * sorted list is created of the index keys where the touched rows were and are in the index. Then a
 * range without touched rows costs only one binary search.
 */
import { compareTexts } from '../../model/index.js';
import type { RangeRead, Reader, ReadSet, Shapes } from '../../model/index.js';
import type { KeyText, Row } from '../../protocol/index.js';
import type { Overlay } from './overlay.js';
import { isWithin, indexKeysIn } from './index-keys.js';
import type { TentativeRow, Version } from './version.js';
import { hashOf } from '../primitives/key-hash.js';
import { seek } from '../primitives/seek.js';

/**
 * The *rank* of an update is its position in the log. An update sees the committed rows, and what
 * updates with a lower rank have written. Queries have a rank, too. With this one, a query sees
 * only the committed rows.
 */
export const COMMITTED = -1;
/** A query with this rank sees the committed rows and what all updates in the log have written. */
export const TENTATIVE = Infinity;

/** A row that was changed in this batch. */
export interface Touch {
  readonly table: string;
  readonly key: KeyText;
  /** The committed row before the batch. */
  readonly oldBase: Row | undefined;
  /**
   * The committed row now. Code that changes the committed row in this batch must update this
   * field, too.
   */
  base: Row | undefined;
  /** The versions that updates of the log had written before the batch. */
  readonly old: TentativeRow | undefined;
}

/** A touched row, and an index key that it had or has in an index. */
interface KeyedTouch {
  readonly indexKey: KeyText;
  readonly touch: Touch;
}

/** The index keys of touched rows in one index. */
interface TouchedIndex {
  /** How many ranges were checked in this index while it had no sorted list. */
  asks: number;
  /**
   * Sorted by index key. Created after several checks. From then on, each new index key is added to
   * it.
   */
  list: KeyedTouch[] | undefined;
}

/**
 * This many ranges are checked without a sorted list. To create the list takes about as long as
 * these checks.
 */
const ASKS_UNSORTED_MAX = 4;

export class Touches {
  readonly #shapes: Shapes;
  readonly #base: Reader;
  readonly #overlay: Overlay;
  readonly #byTable = new Map<string, Map<KeyText, Touch>>();
  /** Has the hash of each touched key, and perhaps others. */
  #hashes = new Set<number>();
  /** The index keys of the touched rows, by table and index. */
  readonly #indexKeys = new Map<string, Map<string, TouchedIndex>>();

  constructor(shapes: Shapes, base: Reader, overlay: Overlay) {
    this.#shapes = shapes;
    this.#base = base;
    this.#overlay = overlay;
  }

  get isEmpty(): boolean {
    return this.#byTable.size === 0;
  }

  /** Undefined if the batch has not touched the row. */
  get(table: string, key: KeyText): Touch | undefined {
    return this.#byTable.get(table)?.get(key);
  }

  /** False if the batch has touched no row whose key has this hash. */
  mayHave(hash: number): boolean {
    return this.#hashes.has(hash);
  }

  /** True if no row of any other table was touched. */
  isOnlyIn(table: string): boolean {
    return this.#byTable.size === (this.#byTable.has(table) ? 1 : 0);
  }

  /**
   * Keeps the present state of the row. Must be called before the first change of the row in this
   * batch. `committed`: the committed row before the batch, if the caller knows it.
   */
  touch(table: string, key: KeyText, committed?: Row): Touch {
    let touches = this.#byTable.get(table);
    if (touches === undefined) {
      touches = new Map();
      this.#byTable.set(table, touches);
    }
    const known = touches.get(key);
    if (known !== undefined) return known;
    const oldBase = committed ?? this.#base.row(table, key);
    const old = this.#overlay.written(table, key)?.copy();
    const touch = { table, key, oldBase, base: oldBase, old };
    touches.set(key, touch);
    this.#hashes.add(hashOf(key));
    if (this.#indexKeys.size > 0) this.#list(touch);
    return touch;
  }

  /**
   * Must be called when an update that ran again has written the row. Adds the row's new index keys
   * to the sorted lists.
   */
  wrote(touch: Touch, row: Row | null): void {
    if (row === null || this.#indexKeys.size === 0) return;
    for (const [index, { list }] of this.#indexKeys.get(touch.table) ?? []) {
      if (list === undefined) continue;
      for (const indexKey of this.#indexKeysIn(touch, index, row)) {
        insertIndexKey(list, { indexKey, touch });
      }
    }
  }

  /**
   * Returns only those touched rows that look different than before the batch to at least one
   * reader at rank `lowest` or above. Some rows were changed and changed back.
   */
  dropQuiet(lowest: number): Touches {
    const loud = new Touches(this.#shapes, this.#base, this.#overlay);
    loud.#hashes = this.#hashes;
    for (const [table, touches] of this.#byTable) {
      const kept = new Map<KeyText, Touch>();
      touches.forEach((touch, key) => {
        if (!this.#isQuiet(touch, lowest)) kept.set(key, touch);
      });
      if (kept.size > 0) loud.#byTable.set(table, kept);
    }
    return loud;
  }

  /** True if a reader at that rank would now get other rows for the same reads. */
  meets(reads: ReadSet, rank: number): boolean {
    if (this.isEmpty) return false;
    for (const [table, keys] of reads.keys) {
      for (const key of keys) if (this.meetsRow(table, key, rank)) return true;
    }
    for (const range of reads.ranges) {
      const touches = this.#byTable.get(range.table);
      if (touches !== undefined && this.#meetsRange(touches, range, rank)) return true;
    }
    return false;
  }

  /** True if a reader at that rank now sees another version of this row. */
  meetsRow(table: string, key: KeyText, rank: number): boolean {
    const touch = this.get(table, key);
    return touch !== undefined && this.before(touch, rank) !== this.now(touch, rank);
  }

  /** All rows that the batch has touched. */
  all(): Touch[] {
    return [...this.#byTable.values()].flatMap((touches) => [...touches.values()]);
  }

  #meetsRange(touches: ReadonlyMap<KeyText, Touch>, range: RangeRead, rank: number): boolean {
    const list = this.#listOf(range.table, range.index);
    if (list === undefined) {
      for (const touch of touches.values()) if (this.#isSeen(touch, range, rank)) return true;
      return false;
    }
    const { to } = range;
    for (let i = firstAtOrAfter(list, range.from); i < list.length; i++) {
      const at = list[i];
      if (at === undefined || (to !== undefined && at.indexKey >= to)) return false;
      if (this.#isSeen(at.touch, range, rank)) return true;
    }
    return false;
  }

  /** True if the row has changed for a reader at that rank, and was or is in the range. */
  #isSeen(touch: Touch, range: RangeRead, rank: number): boolean {
    const before = this.before(touch, rank);
    const now = this.now(touch, rank);
    return before !== now
      && (isWithin(this.#shapes, range, before, touch.key)
        || isWithin(this.#shapes, range, now, touch.key));
  }

  /** The row as a reader at that rank saw it before the batch. */
  before({ old, oldBase }: Touch, rank: number): Row | undefined {
    const version = old?.below(rank);
    return version === undefined ? oldBase : (version.row ?? undefined);
  }

  /** The row as a reader at that rank sees it now. */
  now({ table, key, base }: Touch, rank: number): Row | undefined {
    return this.#overlay.rowBelow(table, key, rank, base);
  }

  /**
   * True if the row looks the same as before to every reader at rank `lowest` or above. Two
   * neighbouring readers can differ only if the update between them wrote the row. So it is enough
   * to check the rank just above each version.
   */
  #isQuiet(touch: Touch, lowest: number): boolean {
    if (this.before(touch, lowest) !== this.now(touch, lowest)) return false;
    const now = this.#overlay.written(touch.table, touch.key);
    // Usually the oldest versions have been committed, and the others are as they were.
    if (touch.old !== undefined && now?.hasOnlyLostBelow(lowest, touch.old)) return true;
    const isSame = ({ entry: { rank } }: Version): boolean => {
      const above = rank + 0.5;
      return above < lowest || this.before(touch, above) === this.now(touch, above);
    };
    return (touch.old?.versions ?? []).every(isSame) && (now?.versions ?? []).every(isSame);
  }

  /**
   * The sorted index keys in that index. Undefined while only few ranges were checked, because
   * sorting would cost more than it saves.
   */
  #listOf(table: string, index: string): KeyedTouch[] | undefined {
    let byIndex = this.#indexKeys.get(table);
    if (byIndex === undefined) {
      byIndex = new Map();
      this.#indexKeys.set(table, byIndex);
    }
    let indexKeys = byIndex.get(index);
    if (indexKeys === undefined) {
      indexKeys = { asks: 0, list: undefined };
      byIndex.set(index, indexKeys);
    }
    indexKeys.asks += 1;
    if (indexKeys.asks <= ASKS_UNSORTED_MAX) return undefined;
    return (indexKeys.list ??= this.#sorted(table, index));
  }

  #sorted(table: string, index: string): KeyedTouch[] {
    const keyed: KeyedTouch[] = [];
    for (const touch of this.#byTable.get(table)?.values() ?? []) {
      for (const indexKey of this.#indexKeysOf(touch, index)) keyed.push({ indexKey, touch });
    }
    return keyed.sort((a, b) => compareTexts(a.indexKey, b.indexKey));
  }

  /** Adds the index keys of a touched row to the sorted lists that exist already. */
  #list(touch: Touch): void {
    for (const [index, { list }] of this.#indexKeys.get(touch.table) ?? []) {
      if (list === undefined) continue;
      for (const indexKey of this.#indexKeysOf(touch, index)) {
        insertIndexKey(list, { indexKey, touch });
      }
    }
  }

  /** Every index key that a version of the row had before the batch, or has now. */
  #indexKeysOf(touch: Touch, index: string): Set<KeyText> {
    const { table, key, oldBase, base, old } = touch;
    const indexKeys = new Set<KeyText>();
    const add = (row: Row | null | undefined): void => {
      if (row) for (const indexKey of this.#indexKeysIn(touch, index, row)) indexKeys.add(indexKey);
    };
    add(oldBase);
    add(base);
    for (const { row } of old?.versions ?? []) add(row);
    for (const { row } of this.#overlay.written(table, key)?.versions ?? []) add(row);
    return indexKeys;
  }

  #indexKeysIn({ table, key }: Touch, index: string, row: Row): KeyText[] {
    return indexKeysIn(this.#shapes, { table, index }, row, key);
  }
}

const firstAtOrAfter = (keyed: readonly KeyedTouch[], indexKey: KeyText): number =>
  seek(keyed.length, (at) => (keyed[at]?.indexKey ?? indexKey) < indexKey);

function insertIndexKey(keyed: KeyedTouch[], added: KeyedTouch): void {
  const at = firstAtOrAfter(keyed, added.indexKey);
  for (let i = at; keyed[i]?.indexKey === added.indexKey; i++) {
    if (keyed[i]?.touch === added.touch) return;
  }
  keyed.splice(at, 0, added);
}
