/**
 * A database in memory for any number of nodes, on a virtual clock.
 *
 * A request travels, waits for the locks of its fences, runs, commits, and its answer travels back.
 * Each step takes a random time, so requests overtake each other. A fault can strike between any
 * two steps, and a node that is told of a failure does not learn at which.
 */
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import type { Answer, Batch, Database, Done, Lineage, Written } from '../database.js';
import { MemoryTables, type Undo } from './memory-tables.js';

/** The real driver gives up after this time without an answer. */
const SILENCE_MS = 10_000;
/** No standby is further behind. */
const LAG_MAX_MS = 60_000;

export interface DatabaseFaults {
  /** The mean time of each way between a node and the database, and that of a statement. */
  readonly travelMs: number;
  readonly runMs: number;
  /** The chance that a step takes up to `slowMs` longer. */
  readonly slow: number;
  readonly slowMs: number;
  /** The chances that a request is lost, and that its answer is. */
  readonly lostBefore: number;
  readonly lostAfter: number;
  /** The chance that a request is reported as failed, and arrives up to `lateMs` later. */
  readonly late: number;
  readonly lateMs: number;
  /** The chance that a statement is rolled back with a serialization failure (40001). */
  readonly conflict: number;
  /** The share of lost requests and answers that a node notices only by silence. */
  readonly silent: number;
}

export const NO_FAULTS: DatabaseFaults = {
  travelMs: 0.2, runMs: 1, slow: 0, slowMs: 0, lostBefore: 0, lostAfter: 0, late: 0, lateMs: 0,
  conflict: 0, silent: 0,
};

export interface MemoryDatabaseOptions {
  readonly clock: { now(): number; after(delayMs: number, task: () => void): unknown };
  /** From 0 up to, but not including, 1. Default: always 0.5, so that requests keep their order. */
  readonly random?: () => number;
  /** Default: 1,024. */
  readonly partitions?: number;
  /** The most rows in a page, and in one step of `trimPast`. Default: 100. */
  readonly pageRows?: number;
  readonly history?: string;
  /** False: like Aurora, the database does not tell its timeline. */
  readonly hasTimelines?: boolean;
  /** Gets the batches in the order of their commits, once a synchronous standby has them. */
  readonly replicated?: (batches: readonly Batch[]) => void;
  readonly trace?: (line: string) => void;
}

export interface Promotion {
  /** The commits of this last stretch of time are lost. 0: the standby is synchronous. */
  readonly lagMs: number;
  /** How far the standby's clock is ahead of the old primary's. It may be negative. */
  readonly skewMs: number;
  /** How long the database is away. */
  readonly downMs: number;
}

interface Statement {
  readonly name: string;
  readonly isCut: () => boolean;
  readonly locks: () => readonly string[];
  /** Makes the changes. `clockUs` was read when the statement got its locks. */
  readonly run: (clockUs: number) => void;
  readonly fail: (kind: 'passing' | 'fatal', error: OxbowError) => void;
  /** Sends the result of `run`. */
  readonly answer: () => void;
  /** Asked after `run`. */
  readonly written: () => Batch | undefined;
}

interface Commit {
  readonly atMs: number;
  readonly undo: Undo;
  readonly batch: Batch | undefined;
}

export class MemoryDatabase {
  /** Another program has locked all rows of these spaces. */
  readonly lockedSpaces = new Set<SpaceId>();
  /** True: there is no room for commits. */
  isFull = false;
  /** For checks: what is committed now. */
  readonly tables: MemoryTables;
  faults = NO_FAULTS;
  readonly #options: MemoryDatabaseOptions;
  readonly #random: () => number;
  #timeline = 1;
  #skewMs = 0;
  #awayUntilMs = -Infinity;
  #waiting: Statement[] = [];
  readonly #running = new Map<Statement, { locks: readonly string[]; clockUs: number }>();
  readonly #locked = new Set<string>();
  readonly #commits: Commit[] = [];
  /** How many of the last commits even a synchronous standby does not have. */
  #unreplicated = 0;

  constructor(options: MemoryDatabaseOptions) {
    this.#options = options;
    this.#random = options.random ?? (() => 0.5);
    const { history = 'history-1', partitions = 1_024, pageRows = 100 } = options;
    const meta = { epoch: 0, history, lineage: this.lineage, settings: undefined };
    this.tables = new MemoryTables(meta, partitions, pageRows);
  }

  get lineage(): Lineage {
    const { hasTimelines = true } = this.#options;
    return { origin: 'memory', timeline: hasTimelines ? String(this.#timeline) : undefined };
  }

  get clockUs(): number {
    return Math.floor((this.#options.clock.now() + this.#skewMs) * 1_000);
  }

  get isAway(): boolean {
    return this.#options.clock.now() < this.#awayUntilMs;
  }

  /** No request or answer gets through for this time. Statements under way still commit. */
  outage(forMs: number): void {
    this.#awayUntilMs = Math.max(this.#awayUntilMs, this.#options.clock.now() + forMs);
  }

  /**
   * Kills the primary, which comes back after `downMs`. A statement under way may have reached its
   * disk. It is then visible, though the standby gets it only with the next commit.
   */
  crash(downMs: number): void {
    this.outage(downMs);
    const running = [...this.#running];
    const broken = [...this.#waiting, ...this.#running.keys()];
    this.#waiting = [];
    this.#running.clear();
    this.#locked.clear();
    for (const [statement, { clockUs }] of running) {
      if (this.#chance(0.5)) this.#commit(statement, clockUs);
    }
    for (const statement of broken) this.#lose(statement, 'the database has crashed');
  }

  /** Kills the primary and promotes a standby. */
  promote({ lagMs, skewMs, downMs }: Promotion): void {
    this.crash(downMs);
    const sinceMs = lagMs > 0 ? this.#options.clock.now() - lagMs : Infinity;
    const behind = this.#commits.filter(({ atMs }) => atMs >= sinceMs).length;
    const lost = this.#commits.splice(this.#commits.length - Math.max(behind, this.#unreplicated));
    for (const { undo } of lost.reverse()) undo();
    this.#unreplicated = 0;
    this.#timeline++;
    this.#skewMs += skewMs;
  }

  /** What `oxbow engine new-history` does, before any node reaches the database. */
  newHistory(history: string): void {
    this.tables.endTerms({ ...this.tables.meta, history }, this.clockUs);
    this.tables.commit();
  }

  /**
   * The connections of one node. `deliver` runs a callback, unless the node is dead or frozen.
   * `isCut`: the database is away for this node alone.
   */
  connect(deliver = (task: () => void): void => task(), isCut = (): boolean => false): Database {
    const { tables } = this;
    let isClosed = false;
    const send = <T>(
      name: string, done: Done<T>, run: (clockUs: number) => T,
      locks: Statement['locks'] = () => [], written: Statement['written'] = () => undefined,
    ): void => {
      let isTold = false;
      let result: Answer<T> | undefined;
      const tell = (answer: Answer<T> | undefined): void => {
        if (isTold || answer === undefined) return;
        isTold = true;
        deliver(() => { if (!isClosed) done(answer); });
      };
      this.#send({
        name, isCut, locks, written,
        run: (clockUs) => { result = { kind: 'done', value: run(clockUs) }; },
        fail: (kind, error) => tell({ kind, error }),
        answer: () => tell(result),
      });
    };
    return {
      meta: (done) => send('meta', done, () => ({ meta: tables.meta, present: this.lineage })),
      endTerms: (next, done) => send(
        'endTerms', done, (clockUs) => tables.endTerms(next, clockUs),
        () => ['meta', ...tables.fences()],
      ),
      join: (member, epoch, done) =>
        send('join', done, () => tables.join(member, epoch), () => ['meta']),
      locked: (rows, done) => send('locked', done, () => this.#lockedAmong(rows)),
      write: (fencing, batch, done) => {
        if (this.isFull && batch.commits.length > 0) {
          const error = new OxbowError('database-full', 'The disk is full.');
          return void this.#options.clock.after(1, () => deliver(() => done({ kind: 'passing', error })));
        }
        let isWritten = false;
        send('write', done, (clockUs): Written => {
          const { timeline } = this.lineage;
          const spaces = this.#lockedAmong(batch.rows);
          if (spaces.length > 0) return { kind: 'locked', spaces };
          isWritten = (fencing.timeline ?? timeline) === timeline && tables.write(fencing, batch);
          return isWritten ? { kind: 'written', clockUs } : { kind: 'fenced' };
        }, () => [fencing.term, ...fencing.loans], () => (isWritten ? batch : undefined));
      },
      settle: (term, done) => send('settle', done, () => tables.settle(term)),
      look: (done) => send('look', done, () => tables.look()),
      closeOwn: (term, batch, done) =>
        send('closeOwn', done, () => tables.closeOwn(term, batch), () => [term]),
      closeLent: (term, done) =>
        send('closeLent', done, () => tables.closeLent(term), () => tables.fences(term)),
      free: (term, done) => send('free', done, () => tables.free(term)),
      take: (term, partitions, done) => send('take', done, () => tables.take(term, partitions)),
      release: (term, tenures, highestUs, done) =>
        send('release', done, () => tables.release(term, tenures, highestUs)),
      lend: (fence, term, done) => send('lend', done, () => tables.lend(fence, term), () => [term]),
      takeBack: (fence, term, done) =>
        send('takeBack', done, () => tables.takeBack(fence, term), () => [fence, term]),
      loadSpace: (space, done) => send('loadSpace', done, () => tables.loadSpace(space)),
      loadCommits: (space, done) => send('loadCommits', done, () => tables.loadCommits(space)),
      loadLedger: (space, done) => send('loadLedger', done, () => tables.loadLedger(space)),
      loadRows: (space, after, done) => send('loadRows', done, () => tables.loadRows(space, after)),
      readNames: (ask, done) => send('readNames', done, () => tables.readNames(ask)),
      readPast: (space, atUs, after, done) =>
        send('readPast', done, () => tables.readPast(space, atUs, after)),
      trim: (space, max, done) => send('trim', done, () => tables.trim(space, max)),
      sweep: (spaces, done) => send('sweep', done, () => tables.sweep(spaces)),
      trimPast: (untilUs, done) => send('trimPast', done, () => tables.trimPast(untilUs)),
      close: (done) => {
        isClosed = true;
        this.#options.clock.after(0, () => deliver(done));
      },
    };
  }

  #lockedAmong(rows: Batch['rows']): readonly SpaceId[] {
    return [...this.lockedSpaces].filter((locked) => rows.some(({ space }) => space === locked));
  }

  #send(statement: Statement): void {
    const { clock } = this.#options;
    const { lostBefore, late, lateMs, travelMs } = this.faults;
    if (this.#chance(lostBefore)) return this.#lose(statement, 'the request was lost');
    let delayMs = this.#duration(travelMs);
    if (this.#chance(late)) {
      this.#fail(statement, 'the request is late', delayMs);
      // Half of them arrive while the next attempt is under way.
      delayMs += this.#random() * (this.#chance(0.5) ? lateMs : lateMs / 100);
    }
    clock.after(delayMs, () => {
      if (this.isAway || statement.isCut()) return this.#lose(statement, 'the database is away');
      this.#waiting.push(statement);
      this.#begin();
    });
  }

  /** Begins each waiting statement whose locks are free. */
  #begin(): void {
    this.#waiting = this.#waiting.filter((statement) => {
      const locks = statement.locks();
      if (locks.some((lock) => this.#locked.has(lock))) return true;
      for (const lock of locks) this.#locked.add(lock);
      this.#running.set(statement, { locks, clockUs: this.clockUs });
      this.#options.clock.after(this.#duration(this.faults.runMs), () => this.#end(statement));
      return false;
    });
  }

  #end(statement: Statement): void {
    const running = this.#running.get(statement);
    if (running === undefined) return;
    this.#running.delete(statement);
    for (const lock of running.locks) this.#locked.delete(lock);
    const { conflict, lostAfter, travelMs } = this.faults;
    if (this.#chance(conflict)) {
      this.#fail(statement, 'could not serialize access (40001)', this.#duration(travelMs));
    } else {
      if (this.#commit(statement, running.clockUs)) this.#replicate();
      const isLost = this.isAway || statement.isCut() || this.#chance(lostAfter);
      if (isLost) this.#lose(statement, 'the answer was lost');
      else this.#options.clock.after(this.#duration(travelMs), statement.answer);
    }
    this.#begin();
  }

  /** False: the statement has changed nothing. */
  #commit(statement: Statement, clockUs: number): boolean {
    try {
      statement.run(clockUs);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      this.tables.commit()?.();
      statement.fail('fatal', error);
      return false;
    }
    const undo = this.tables.commit();
    if (undo === undefined) return false;
    this.#commits.push({ atMs: this.#options.clock.now(), undo, batch: statement.written() });
    this.#unreplicated++;
    return true;
  }

  #replicate(): void {
    const batches = this.#commits.slice(-this.#unreplicated).flatMap(({ batch }) => batch ?? []);
    this.#unreplicated = 0;
    const oldestMs = this.#options.clock.now() - LAG_MAX_MS;
    while ((this.#commits[0]?.atMs ?? oldestMs) < oldestMs) this.#commits.shift();
    this.#options.replicated?.(batches);
  }

  #lose(statement: Statement, why: string): void {
    const { silent, travelMs } = this.faults;
    this.#fail(statement, why, this.#chance(silent) ? SILENCE_MS : this.#duration(travelMs));
  }

  #fail(statement: Statement, why: string, afterMs: number): void {
    this.#options.trace?.(`${statement.name}: ${why}`);
    this.#options.clock.after(afterMs, () =>
      statement.fail('passing', new OxbowError('engine-away', `${statement.name}: ${why}.`)));
  }

  #duration(meanMs: number): number {
    const { slow, slowMs } = this.faults;
    return meanMs * 2 * this.#random() + (this.#chance(slow) ? slowMs * this.#random() : 0);
  }

  #chance(probability: number): boolean {
    return probability > 0 && this.#random() < probability;
  }
}
