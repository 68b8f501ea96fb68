/**
 * What one execution of a mutation sees of the tables, and what it writes. Rows from before the
 * execution come from a `Reader`. The rows that it writes stay here until it has succeeded.
 *
 * A transaction also records everything that it has read from the `Reader`. When any of these rows
 * changes, the mutation must run again (Kung and Robinson 1981). Rows that it has written itself do
 * not count.
 */
import { OxbowError } from '../../protocol/index.js';
import { withCure } from '../../protocol/data/with-cure.js';
import { explain } from '../../protocol/data/explain.js';
import type { Effect, KeyText, Row, Update } from '../../protocol/index.js';
import type { Answers } from './answers.js';
import { BlindPuts, type BlindPut, type UnseenFields } from './blind-puts.js';
import { Chance } from './chance.js';
import * as modelLimits from '../values/limits.js';
import type { RangeRead, Reader, ReadSet } from './reader.js';
import { rowHash } from './row-hash.js';
import { SeenRows } from './seen-rows.js';
import type { TableShape } from './table-shape.js';

/** What a mutation can learn about the update that it executes. */
export interface Call {
  readonly update: Pick<Update, 'id' | 'at' | 'formerly'> & Partial<Pick<Update, 'name' | 'context'>>;
  readonly user: string | null;
  /** The home of the update. */
  readonly space?: string | undefined;
  readonly isBehind?: boolean | undefined;
  readonly dev?: boolean | undefined;
  /** See `Invocation`. */
  readonly findsBlindPuts?: boolean | undefined;
  readonly unseenFields?: UnseenFields | undefined;
  /**
   * Only in `transact` and in calls with an idempotency key. Returns a name for the next job of
   * this kind. Other work never gets that name, and the same work gets it again at each run.
   */
  readonly nameJob?: (kind: string, args: unknown) => string;
  /** Set with `nameJob`: collects the results of `tx.id()`. */
  readonly drawn?: Set<string>;
  /** Set with `nameJob`, whose names must not depend on writes that were dropped. */
  readonly onWritesDropped?: () => void;
}

/** Finds the transactions of other spaces that belong to the same execution. */
export interface Others {
  in(home: Transaction, space: string): Transaction | undefined;
}

/**
 * A row that the transaction has written. If a key is written twice, the second write replaces
 * `row` here, and the position in the list stays that of the first one.
 */
export interface Write {
  readonly table: string;
  readonly key: KeyText;
  row: Row | null;
}

/**
 * A scan that may still go on. The more it returns, the longer is the range that it has read. So
 * the transaction asks for this range only when it ends.
 */
export interface RangeSource {
  range(): RangeRead | undefined;
}

/** `reading`: a query, a check or an authorization runs, and writes are refused. */
export type Phase = 'reading' | 'writing' | 'ended';

export const NO_EFFECTS: readonly Effect[] = Object.freeze([]);
export const NO_READS: ReadSet = Object.freeze({ keys: new Map(), ranges: Object.freeze([]) });

export class Transaction {
  readonly reader: Reader;
  /** The update that is being executed. Undefined in a query. */
  readonly call: Call | undefined;
  /**
   * The transaction of the space in which the mutation was called. It counts the steps and writes
   * in all spaces. The transaction of that space refers to itself here.
   */
  readonly #home: Transaction;
  /**
   * The other spaces of the execution. Undefined in a transaction of another space, and if the
   * mutation has no `spaces`.
   */
  others: Others | undefined;
  /** False in a query, which shows a row whose step has failed as it is. */
  needsMigratedRows: boolean;
  /**
   * True while reads and puts count for `blindPuts`, which is in `apply` and `merge`. What a check
   * reads can't flow into a row, and `server.after` doesn't write what the author saw.
   */
  isWatchingPuts = false;
  #blindPuts: BlindPuts | undefined;
  /** The hashes of the rows that the execution has inserted in any space. Only the home has it. */
  inserted: number[] | undefined;
  /** False during `server.after`, whose rows no device has shown as pending. */
  notesInserts = true;
  /** In a query, the rows of the last `all()`, which most queries return. */
  lastListed: readonly Row[] | undefined;
  /** Set once the writes are complete and constraint functions run. The keys name ranges. */
  answers: Map<string, Answers> | undefined;
  readonly space: string;
  #seen: Map<TableShape, SeenRows> | undefined;
  #phase: Phase = 'reading';
  // How many steps were taken, at most `stepsMax` + 1.
  #steps = 0;
  #units = 0;
  #stoppedBy: OxbowError | undefined;
  /**
   * The rows that were written. The first write creates the list with one element. An empty list
   * would reserve room for many as soon as it grows, and most executions write only one row.
   */
  #writes: Write[] | undefined;
  #keys: Map<string, Set<KeyText>> | undefined;
  #scans: RangeSource[] | undefined;
  #chance: Chance | undefined;

  constructor(reader: Reader, call: Call | undefined, home?: Transaction, space = call?.space) {
    this.space = space ?? '';
    this.reader = reader;
    this.call = call;
    this.#home = home ?? this;
    this.needsMigratedRows = home?.needsMigratedRows ?? call !== undefined;
  }

  /**
   * Begins a phase. Random numbers start again in each phase. So an id that `apply` draws does not
   * depend on how many alternatives were checked before.
   */
  enter(phase: Phase): void {
    this.#phase = phase;
    this.#chance = undefined;
    this.isWatchingPuts = phase === 'writing' && this.call?.findsBlindPuts === true;
  }

  /** Undefined while reads and puts don't count. */
  get putWatch(): BlindPuts | undefined {
    return this.#home.isWatchingPuts ? (this.#blindPuts ??= new BlindPuts()) : undefined;
  }

  noteUpdate(write: Write, patch: object): void {
    this.#blindPuts?.noteUpdate(write, patch);
  }

  blindPuts(): readonly BlindPut[] | undefined {
    return this.#blindPuts?.list();
  }

  /** The rows of this table that a `put` may move or copy. */
  rowsSeenIn(table: TableShape): SeenRows {
    const all = (this.#home.#seen ??= new Map<TableShape, SeenRows>());
    const seen = all.get(table) ?? new SeenRows();
    all.set(table, seen);
    return seen;
  }

  get seenRows(): Iterable<readonly [TableShape, SeenRows]> {
    return this.#home.#seen ?? [];
  }

  get isWriting(): boolean {
    return this.#home.#phase === 'writing';
  }

  get steps(): number {
    return this.#steps;
  }

  get units(): number {
    return this.#units;
  }

  /** Set after an exceeded limit or a failed row, even if the mutation has caught the error. */
  get stoppedBy(): OxbowError | undefined {
    return this.#stoppedBy;
  }

  stopAtFailedRow(table: string): OxbowError {
    return (this.#home.#stoppedBy ??= new OxbowError(
      'row-not-migrated',
      withCure(
        `Cannot use a row of '${table}', because its migration has failed.`,
        explain('Correct the step, or replace the row.'),
      ),
    ));
  }

  /**
   * Call it before every read, and for every row that a scan finds. Errors: `tx-ended`,
   * `limit-exceeded`.
   */
  step(): void {
    const home = this.#home;
    if (home.#phase === 'ended') throw ended();
    if (++home.#steps > modelLimits.stepsMax) throw home.#exceed('steps', modelLimits.stepsMax);
  }

  /** Call it before every write. Errors: `tx-read-only`, and those of `step`. */
  stepToWrite(): void {
    this.step();
    if (this.isWriting) return;
    throw new OxbowError(
      'tx-read-only',
      explain('Cannot write in a query, check, constraint or authorize. Write in apply, merge or server.after.'),
    );
  }

  readKey(table: string, key: KeyText): void {
    const keys = (this.#keys ??= new Map<string, Set<KeyText>>());
    const known = keys.get(table);
    if (known === undefined) keys.set(table, new Set([key]));
    else known.add(key);
  }

  readRange(scan: RangeSource): void {
    (this.#scans ??= []).push(scan);
  }

  /**
   * Adds the first write of a key. `units`: its size as `copyValue` measures it. Errors:
   * `limit-exceeded`.
   */
  addWrite(write: Write, units: number): void {
    const writes = this.#writes;
    if (writes !== undefined && writes.length >= modelLimits.writesMax) {
      throw this.#home.#exceed('writes', modelLimits.writesMax);
    }
    this.weighWrite(units);
    if (writes === undefined) this.#writes = [write];
    else writes.push(write);
  }

  noteInsert(table: string, key: KeyText): void {
    const home = this.#home;
    if (!home.notesInserts) return;
    const row = rowHash(this.space, table, key);
    if (home.inserted === undefined) home.inserted = [row];
    else home.inserted.push(row);
  }

  /** Adds the size of a write to the sum for the whole execution. Errors: `limit-exceeded`. */
  weighWrite(units: number): void {
    const home = this.#home;
    home.#units += units;
    if (home.#units > modelLimits.writeUnitsMax) {
      throw home.#exceed('chars written', modelLimits.writeUnitsMax);
    }
  }

  /**
   * The update that is being executed. Errors: `tx-ended`; `tx-query` in a query, which has no
   * update.
   */
  callNow(): Call {
    if (this.#home.#phase === 'ended') throw ended();
    if (this.call !== undefined) return this.call;
    throw new OxbowError(
      'tx-query',
      explain('A query has no tx.now, tx.user, tx.id or tx.random. Pass in the values that it needs.'),
    );
  }

  /** @internal */
  chance(): Chance {
    const { id, at, formerly } = this.callNow().update;
    return (this.#home.#chance ??= new Chance(formerly ?? id, at));
  }

  /**
   * The transaction of the same execution in another space. Undefined if the mutation does not name
   * that space. Errors: `tx-ended`.
   */
  in(space: string): Transaction | undefined {
    const home = this.#home;
    if (home.#phase === 'ended') throw ended();
    return home.others?.in(home, space);
  }

  /**
   * Ends the transaction. Every later use of it is an error, so nothing can be read without being
   * recorded.
   */
  end(): void {
    this.#phase = 'ended';
  }

  /**
   * Drops the writes, but keeps the reads, on which the outcome still depends. A `tx` that has
   * written remembers those rows, so go on with a new one.
   */
  dropWrites(): void {
    this.#writes = undefined;
    this.#blindPuts = undefined;
    this.#seen = undefined;
    this.answers = undefined;
    this.#units = 0;
    this.inserted = undefined;
    this.notesInserts = true;
  }

  effects(): readonly Effect[] {
    const writes = this.#writes;
    if (writes === undefined) return NO_EFFECTS;
    // A list that grew has reserved room for many more elements. The effects are kept as long as
    // the update, so return a copy without that room.
    return writes.length === 1 ? writes : writes.slice();
  }

  reads(): ReadSet {
    if (this.#keys === undefined && this.#scans === undefined) return NO_READS;
    const ranges: RangeRead[] = [];
    for (const scan of this.#scans ?? []) {
      const range = scan.range();
      if (range !== undefined) ranges.push(range);
    }
    return { keys: this.#keys ?? NO_READS.keys, ranges };
  }

  #exceed(what: string, max: number): OxbowError {
    const cure = explain(() => (this.call === undefined
      ? 'Narrow the query by an index.'
      : 'Split the work over several updates.'));
    this.#stoppedBy ??= new OxbowError(
      'limit-exceeded', withCure(`Execution stopped: more than ${max} ${what}.`, cure),
    );
    return this.#stoppedBy;
  }
}

const ended = (): OxbowError =>
  new OxbowError(
    'tx-ended',
    explain('A transaction was used after its end. Take what you need while it runs.'),
  );
