/**
 * Finds the live queries whose results a commit may have changed. The read sets are kept by the
 * name of the space, so the space itself may leave the memory between two runs.
 *
 * A commit only notes its rows. They are compared at the end of the turn, after the commits were
 * sent, and each row's keys in an index are computed once for all queries.
 */
import {
  ALL, isInRange, indexKeysOf, PRIMARY, type Effect, type KeyText, type RangeRead, type Reader,
  type ReadSet, type Row, type Shapes, type SpaceId,
} from '@oxbow/sdk/internal';

export interface Reading {
  readonly space: SpaceId;
  /** Called once after `note`, when the result may have changed. */
  outdated(): void;
}

interface Change extends Effect {
  readonly before: Row | undefined;
  /** By index, the index keys of the row before and after the change. */
  indexKeys?: Map<string, readonly KeyText[]>;
}

/** What has changed in a space in this turn. */
interface Changes {
  readonly tables: Set<string>;
  /** Undefined: too many, so that each of these tables counts as changed throughout. */
  rows: Change[] | undefined;
}

/** Beyond these numbers, comparing would cost more than running a query again. */
const CHANGES_MAX = 256;
const READS_MAX = 256;
const READ_BYTES = 100;

export class ReadSets {
  readonly #app: Shapes;
  readonly #readers = new Map<SpaceId, Map<Reading, ReadSet>>();
  #changes = new Map<SpaceId, Changes>();

  constructor(app: Shapes) {
    this.#app = app;
  }

  get hasChanges(): boolean {
    return this.#changes.size > 0;
  }

  /** Returns the memory that the read set takes. */
  note(query: Reading, given: ReadSet): number {
    const reads = countOf(given) > READS_MAX ? wholeTablesOf(given) : given;
    const readers = this.#readers.get(query.space) ?? new Map<Reading, ReadSet>();
    this.#readers.set(query.space, readers.set(query, reads));
    let chars = 0;
    for (const { from, to = '' } of reads.ranges) chars += from.length + to.length;
    for (const keys of reads.keys.values()) for (const key of keys) chars += key.length;
    return READ_BYTES * countOf(reads) + 2 * chars;
  }

  drop(query: Reading): void {
    const readers = this.#readers.get(query.space);
    if (readers?.delete(query) === true && readers.size === 0) this.#readers.delete(query.space);
  }

  /** Call this before the effects of a commit change the rows. */
  changing(space: SpaceId, effects: readonly Effect[], rows: Reader): void {
    if (effects.length === 0 || !this.#readers.has(space)) return;
    const changes = this.#changes.get(space) ?? { tables: new Set<string>(), rows: [] };
    this.#changes.set(space, changes);
    if ((changes.rows?.length ?? 0) + effects.length > CHANGES_MAX) changes.rows = undefined;
    for (const { table, key, row } of effects) {
      changes.tables.add(table);
      changes.rows?.push({ table, key, row, before: rows.row(table, key) });
    }
  }

  /** Call this if rows have changed on disk, without a commit that was executed here. */
  changedInStore(space: SpaceId): void {
    for (const query of [...this.#readers.get(space)?.keys() ?? []]) this.#mark(query);
  }

  /** Tells the queries that the noted changes concern. */
  compare(): void {
    if (this.#changes.size === 0) return;
    const all = this.#changes;
    this.#changes = new Map();
    for (const [space, changes] of all) {
      this.#readers.get(space)?.forEach((reads, query) => {
        if (this.#meets(reads, changes)) this.#mark(query);
      });
    }
  }

  #mark(query: Reading): void {
    this.drop(query);
    query.outdated();
  }

  #meets({ keys, ranges }: ReadSet, { tables, rows }: Changes): boolean {
    if (rows === undefined) {
      return ranges.some(({ table }) => tables.has(table)) ||
        [...keys.keys()].some((table) => tables.has(table));
    }
    for (const change of rows) {
      if (keys.size > 0 && keys.get(change.table)?.has(change.key) === true) return true;
      for (const range of ranges) {
        if (range.table !== change.table) continue;
        for (const indexKey of this.#indexKeysOf(change, range)) {
          if (isInRange(range, indexKey)) return true;
        }
      }
    }
    return false;
  }

  #indexKeysOf(change: Change, { table, index }: RangeRead): readonly KeyText[] {
    const known = (change.indexKeys ??= new Map()).get(index);
    if (known !== undefined) return known;
    const { key, row, before } = change;
    const shape = this.#app.shapes.get(table)?.indexes.find(({ name }) => name === index);
    const indexKeys = shape === undefined
      ? [key] : [before, row].flatMap((one) => (one ? indexKeysOf(shape, one, key) : []));
    change.indexKeys.set(index, indexKeys);
    return indexKeys;
  }
}

const countOf = ({ keys, ranges }: ReadSet): number =>
  [...keys.values()].reduce((sum, { size }) => sum + size, ranges.length);

function wholeTablesOf({ keys, ranges }: ReadSet): ReadSet {
  const tables = new Set([...keys.keys(), ...ranges.map(({ table }) => table)]);
  const whole = [...tables].map((table) => ({ ...ALL, table, index: PRIMARY }));
  return { keys: new Map(), ranges: whole };
}
