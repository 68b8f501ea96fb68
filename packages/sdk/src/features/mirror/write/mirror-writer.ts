/**
 * Writes the changes of a feed to the database, for one lease. One change of a space is one SQL
 * transaction, except for deletions that may be moves (tombstones.ts), and for rows that the
 * database refuses (sifting.ts). Nothing is written of a space that has gone back (progress.ts).
 */
import { throwIfAborted } from '../../../host/closing.js';
import { keyText, type Key } from '../../../model/index.js';
import { OxbowError, type CommitEntry } from '../../../protocol/index.js';
import type { AnyChange, AnyWrite } from '../../backend/feed/change.js';
import { FEEDS, PutOff, type FeedControl, type NewRound } from '../../backend/feed/delivery.js';
import type { FeedCall } from '../../backend/feed/feed.js';
import { CascadeRefusal } from './sql/cascades.js';
import {
  canMove, Refusal, REFUSED, rowNameOf, textOf, workOf, type RowName, type Work,
} from './changes.js';
import { CommitLog, type ReadSpace } from './commit-log.js';
import {
  causeOf, cureOfTable, isAboutTable, isBlocked, isReference, isTimeout, rowsOf,
  type Queries,
} from '../base/database.js';
import {
  assumeOrigin, checkSpaces, holdSpace, isInDoubt, originOf, standingOf,
} from './kept-rows.js';
import { DeferredWrites } from './deferred-writes.js';
import { entriesOf, type WriteTable } from '../base/options.js';
import { called, sleep, type Run } from '../base/run.js';
import { CONFIRMED, noteFailures } from '../base/status.js';
import type { OxbowReads } from './oxbow-reads.js';
import { progressOf, seenAfter, type Progress } from './progress.js';
import { Records, tabOf, type SpaceRecord } from './records.js';
import { adoptCursors, review } from './review.js';
import { writeWhatFits, type LeftOut } from './sql/sifting.js';
import { describe, flawOf } from './sql/target-columns.js';
import { isConflict } from './sql/target.js';
import { ANYWHERE, type LastWrite, type Tombstones } from './tombstones.js';
import { Turns } from './turns.js';
import { RowLocator, type SpacesWith } from './row-locator.js';
import { Writing } from './sql/writing.js';

/** So long and at least so often, the mirror gives way before it lets the feed pause the space. */
const LOCK_RETRY = { ms: 1_000, attemptsMin: 4, pauseMs: 10 };
/** While few spaces are behind, a change waits briefly for its tombstones, so as to stay whole. */
const MOVE_WAIT = { looksMax: 20, pauseMs: 10, spacesMax: 4 };
/** Around a move, one space may need another's change first. It waits six seconds in silence. */
const PUT_OFF = { afterMoveMs: 10_000, attemptsMax: 6 };
/** So many deletions are remembered, for the few changes that were read before them. */
const DELETED_MAX = 100_000;

/** A change on its way to the database. */
interface Job {
  readonly change: AnyChange;
  readonly writes: readonly (LastWrite & AnyWrite)[];
  readonly deferred: DeferredWrites;
  readonly call: FeedCall;
  /** The space's record once the change is written. */
  readonly record: SpaceRecord;
}

interface Transaction {
  readonly db: Queries;
  readonly records: Records;
  readonly writing: Writing;
  readonly doubts: (space: string) => Promise<boolean>;
}

export class MirrorWriter {
  readonly #run: Run;
  readonly #feed: FeedControl;
  readonly #spacesWith: SpacesWith;
  readonly #readSpace: ReadSpace;
  readonly #tables: ReadonlyMap<string, WriteTable>;
  readonly #turns = new Turns();
  readonly #deleted = new Set<string>();
  /** How often in a row each space was put off. */
  readonly #putOff = new Map<string, number>();
  /** The unlisted spaces whose deletion is confirmed, and how many rows the last attempt spared. */
  readonly #lost = new Map<string, { readonly job: Job; spared: number }>();
  #emptying: Promise<void> = Promise.resolve();
  #deferred: Promise<DeferredWrites> | undefined;
  #movedAt = -Infinity;

  constructor(run: Run, feed: FeedControl, { spacesWith, readSpace }: OxbowReads) {
    this.#readSpace = readSpace;
    this.#run = run;
    this.#feed = feed;
    this.#spacesWith = (spaces, table, keys) =>
      spacesWith(spaces.filter((space) => !this.#lost.has(space)), table, keys);
    this.#tables = new Map(entriesOf(run.options.write));
  }

  /** Call this before the feed begins. */
  async adoptCursors(): Promise<void> {
    const { database, database: { schema } } = this.#run;
    await database.transaction('bulk', async (db) => {
      await db.query(`select from ${schema}.state where direction = 'write' for share`);
      await adoptCursors(this.#run, db, await Records.open(db, schema), this.#feed.lease);
    });
  }

  /**
   * Deals with the spaces that the server does not list, before it gives the rows of the others.
   */
  async beginRound(round: NewRound, listed: readonly string[], call: FeedCall): Promise<void> {
    const run = this.#run;
    const { history } = round;
    this.#lost.clear();
    await Promise.allSettled([this.#emptying]);
    const deferred = new DeferredWrites(run, this.#feed);
    this.#deferred = Promise.resolve(deferred);
    await assumeOrigin(run, round);
    await this.#raiseToken();
    await run.database.transaction('own', (db) => this.#fence(db).then(() => deferred.clear(db)));
    await this.#retryOnLock(call, () => this.#checkTables());
    const origin = originOf(run, history);
    const lost = await this.#retryOnLock(call, () => checkSpaces(run, origin, listed));
    await deferred.load();
    for (const space of lost) {
      deferred.confirmed.add(space);
      const change = { kind: 'rows', space, rows: [], history, csn: 0 } as const;
      const place = { history, csn: 0, at: 0, seen: {} };
      await this.#reportingRefusal(space, async () => {
        const progress = { change, place, commits: [], isComplete: false };
        const job = await this.#reviewed({ change, writes: [], deferred, call }, progress);
        if (job) this.#lost.set(space, { job, spared: deferred.tombstones.of(space).length });
      });
    }
  }

  /** Call this regularly. Returns for how long the oldest deletion has waited. */
  async step(): Promise<number> {
    if (!this.#feed.isFollowing()) return 0;
    const waitedMs = await (await this.#takeOver()).step();
    await (this.#emptying = this.#emptyLostSpaces());
    return waitedMs;
  }

  /** The feed never gives these spaces, and a restore may have put their rows back into others. */
  async #emptyLostSpaces(): Promise<void> {
    for (const [space, lost] of this.#lost) {
      const { tombstones } = lost.job.deferred;
      const waiting = tombstones.of(space).filter(({ isSafeToDelete }) => !isSafeToDelete);
      if (waiting.length > 0 && waiting.length === lost.spared) continue;
      await this.#reportingRefusal(space, () => this.#commit(lost.job, waiting));
      lost.spared = waiting.length;
      if (waiting.length > 0) continue;
      tombstones.drop(tombstones.of(space));
      this.#lost.delete(space);
    }
  }

  /** An error would stop all spaces. The next round tries this one again. */
  async #reportingRefusal(space: string, write: () => Promise<void>): Promise<void> {
    await write().catch(async (error: unknown) => {
      if (!(error instanceof Refusal)) throw error;
      this.#run.home.report(await this.#noted(space, error));
    });
  }

  /** `entries` are those behind a change of the kind `commits`. */
  async write(given: AnyChange, entries: readonly CommitEntry[], call: FeedCall): Promise<void> {
    const [{ database, home: { clock } }, { space }] = [this.#run, given];
    if (this.#lost.delete(space)) await Promise.allSettled([this.#emptying]);
    const deferred = await this.#takeOver();
    const { tombstones } = deferred;
    const isOfOtherTables = given.kind === 'commits'
      && !entries.some(({ effects }) => effects.some(({ table }) => this.#tables.has(table)));
    if (isOfOtherTables && tombstones.isEmpty && !deferred.isRetryDue(space)) return;
    const { before, isHeld } = await database.transaction('own', async (db) => {
      await this.#fence(db);
      const record = await (await Records.open(db, database.schema)).ofSpace(space);
      return { before: record, ...await standingOf(db, database.schema, space) };
    });
    const log = new CommitLog(this.#run, given.history, this.#readSpace);
    // The feed gives new commits first, so a busy space would never get its retry.
    const needsRows = given.kind === 'commits' && (!before || deferred.isRetryDue(space));
    const arrival = needsRows
      ? { change: (await log.whole(space)).change, entries: [] } : { change: given, entries };
    const progress = await progressOf(log, { ...arrival, before, isHeld });
    const { change } = progress;
    const writes = this.#lastWrites(progress);
    throwIfAborted(call.signal);
    const returned = new Set(writes.filter(({ kind }) => kind === 'put').map(textOf));
    tombstones.dropArrived(tombstones.of(space).filter((one) => returned.has(textOf(one))));
    tombstones.see(change, writes, clock.now());
    expectMoves(tombstones, progress, writes.filter(({ kind }) => kind === 'departure'));
    try {
      const seen = { change, writes, deferred, call };
      const job = change.kind === 'commits' && before !== undefined
        ? { ...seen, record: { ...before, last: undefined, ...progress.place } }
        : await this.#reviewed(seen, progress);
      const isShared = entries.some(({ of, parts }) =>
        (of === undefined ? parts !== undefined : !of.space.startsWith(FEEDS)));
      if (isShared || !tombstones.isEmpty) this.#movedAt = clock.now();
      if (job === undefined) tombstones.wrote(space, tombstones.of(space));
      else await this.#writeJob(job);
      this.#putOff.delete(space);
      deferred.refused.delete(space);
    } catch (error) {
      tombstones.failed(space);
      if (!(error instanceof Refusal)) throw error;
      deferred.refused.add(space);
      throw await this.#noted(space, error);
    }
  }

  /** Keeps the change whole if it can, and otherwise leaves out the rows that are refused. */
  async #writeJob(job: Job): Promise<void> {
    const { change: { space, kind }, deferred, deferred: { tombstones }, call } = job;
    await this.#awaitMoves(tombstones, space, call);
    const waiting = tombstones.of(space).filter(({ isSafeToDelete }) => !isSafeToDelete);
    const isRetry = kind === 'rows' && deferred.leftIn(space).size > 0;
    if (isRetry) return this.#commit(job, waiting, 'what fits');
    try {
      await this.#commit(job, waiting).catch((error: unknown) => {
        // A row that is leaving may still refer to a deleted one, and its new space may be waiting
        // for our rows in turn. So these go first, and all deletions wait.
        const hasPuts = job.writes.some(({ kind }) => kind === 'put');
        if (waiting.length === 0 || !hasPuts || !isAboutOtherRow(error)) throw error;
        const deletions = job.writes.filter(({ kind }) => kind === 'deletion');
        return this.#commit(job, [...tombstones.of(space), ...deletions]);
      });
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      const attempts = this.#putOff.get(space) ?? 0;
      const isNearMove = !tombstones.isEmpty
        || this.#run.home.clock.now() - this.#movedAt < PUT_OFF.afterMoveMs;
      const mayPass = isNearMove && isAboutOtherRow(error) && attempts < PUT_OFF.attemptsMax;
      if (mayPass && await this.#isOtherWorkDue(job)) {
        this.#putOff.set(space, attempts + 1);
        throw new PutOff();
      }
      await this.#commit(job, tombstones.of(space).filter(({ isSafeToDelete }) => !isSafeToDelete), 'what fits');
    }
  }

  async #isOtherWorkDue({ change, deferred: { tombstones }, call }: Job): Promise<boolean> {
    const heads = await called<ReadonlyMap<string, number> | undefined>(
      call.signal, (done) => this.#feed.askDue(done));
    return [...heads?.keys() ?? []].some((space) => space !== change.space)
      || tombstones.all().some((one) =>
        (one.space === change.space ? !one.isSafeToDelete : tombstones.claimantOf(one) === undefined));
  }

  /** Tells of a table that can take no row, before a device has written one. */
  async #checkTables(): Promise<void> {
    const { database, home } = this.#run;
    for (const [name, table] of this.#tables) {
      const flaw = await database.transaction('read', async (db) => flawOf(await describe(db, table), table))
        .catch((error: unknown) => {
          if (!isAboutTable(error)) throw error;
          return [causeOf(error), cureOfTable(error)];
        });
      if (flaw === undefined) continue;
      home.report(new OxbowError('mirror-table-failed', `The mirror cannot copy '${name}' to ${table.table}: ${flaw.join('. ')}.`));
    }
  }

  /** Once the token is raised, the last holder of the lock can store nothing more. */
  #takeOver(): Promise<DeferredWrites> {
    return this.#deferred ??= this.#raiseToken()
      .then(() => new DeferredWrites(this.#run, this.#feed).load())
      .catch((error: unknown) => {
        this.#deferred = undefined;
        throw error;
      });
  }

  #lastWrites(progress: Progress): Job['writes'] {
    const [{ change }, destinations] = [progress, destinationsIn(progress)];
    const last = new Map<string, LastWrite & AnyWrite>();
    const commits = change.kind === 'rows' ? [{ csn: change.csn, writes: change.rows }] : change.commits;
    for (const { csn, writes } of commits) {
      for (const write of writes) {
        const [{ table: name, row }, table] = [write, this.#tables.get(write.table)];
        if (table === undefined) continue;
        const mayHaveMoved = (destinations.get(textOf(write)) ?? []).length > 0;
        const deletion = mayHaveMoved && canMove(table) ? 'departure' : 'deletion';
        // reason: the feed gives the keys of the app's table.
        const named = rowNameOf({ name, table, space: change.space }, write.key as Key);
        last.set(textOf(write), { ...named, row, csn, kind: row === null ? deletion : 'put' });
      }
    }
    return [...last.values()];
  }

  /**
   * Finds what a change with all rows of a space deletes. Returns undefined if the space has gone
   * back. Any row that it lacks may have moved, and gets a tombstone.
   */
  async #reviewed(job: Omit<Job, 'record'>, progress: Progress): Promise<Job | undefined> {
    const [run, { database: { schema }, home }] = [this.#run, this.#run];
    const { change, change: { space }, writes, deferred, deferred: { tombstones } } = job;
    const [works, left] = [this.#worksOf(change, writes), deferred.leftIn(space)];
    const leftIds = new Set([...left.values()].map(({ id }) => id));
    const verdict = await this.#transact(job, writes.map(({ id }) => id), async (transaction) => {
      const { db, records, doubts } = transaction;
      const standing = await standingOf(db, schema, space);
      const isConfirmed = standing.isConfirmed && deferred.confirmed.has(space);
      const found = await review({
        ...transaction, run, progress, isConfirmed,
        before: await records.ofSpace(space), isDoubted: await doubts(space),
        isUnwritten: (row) => leftIds.has(row.id) || tombstones.isExpected(row),
      }, works);
      if (found.kind === 'current') return { ...found, isConfirmed };
      const tables = works.filter(({ name }) => found.differing.some((row) => row.table === name));
      await deferred.hold(db, space, found.differing);
      const error = await holdSpace(db, schema, space, tables.map(({ table }) => table.table));
      return { ...found, notices: standing.isHeld ? [] : [error] };
    });
    for (const notice of verdict.notices) home.report(notice);
    if (verdict.kind === 'behind') return undefined;

    const movable = new Set(works.filter(({ table }) => canMove(table)).map(({ name }) => name));
    const missing = verdict.lacking.filter((row) =>
      row.isHeld && movable.has(row.table) && left.get(textOf(row))?.isPut !== false);
    const texts = new Set(missing.map(textOf));
    tombstones.dropArrived(tombstones.of(space).filter((one) => !texts.has(textOf(one))));
    for (const name of missing) tombstones.add(space, name, home.clock.now());
    if (!deferred.confirmed.has(space)) expectMoves(tombstones, progress, missing);
    const deletions = verdict.lacking.filter((row) => !texts.has(textOf(row)))
      .map((row) => ({ ...row, row: null, csn: change.csn, kind: 'deletion' as const }));
    // After a confirmation, the database no longer has the lost work, so its replay is a change.
    const seen = verdict.isConfirmed ? seenAfter(undefined, progress.commits) : progress.place.seen;
    const { requests } = verdict;
    const record = { ...progress.place, seen, requests, tables: works.map(tabOf) };
    return { ...job, writes: [...writes, ...deletions], record };
  }

  async #awaitMoves(tombstones: Tombstones, space: string, { signal }: FeedCall): Promise<void> {
    const isUndecided = (): boolean =>
      tombstones.of(space).some((one) => !one.isSafeToDelete && tombstones.claimantOf(one) === undefined);
    for (let looks = 0; looks < MOVE_WAIT.looksMax && isUndecided(); looks++) {
      if (looks > 0) await sleep(this.#run.home.clock, MOVE_WAIT.pauseMs, signal);
      tombstones.advance();
      if (tombstones.awaitedSpaces > MOVE_WAIT.spacesMax) return;
    }
  }

  /** Writes the change and the deletions of its space's tombstones, but none that is `waiting`. */
  async #commit(
    job: Job, waiting: readonly RowName[], how: 'whole' | 'what fits' = 'whole',
  ): Promise<void> {
    const { database: { schema }, home } = this.#run;
    const { change, deferred, deferred: { tombstones }, call } = job;
    const { space, kind } = change;
    const spared = new Set(waiting.map(textOf));
    const ripe = tombstones.of(space).filter((one) => !spared.has(textOf(one)));
    const writes = [...ripe.map((one) => ({ ...one, row: null, csn: 0 })), ...job.writes]
      .filter((write) => write.row !== null || !spared.has(textOf(write)));
    const works = this.#worksOf(change, writes);
    if (works.length + job.writes.length === 0) return tombstones.wrote(space, ripe);

    // Only all rows of the space can end a doubt, or use up a confirmation.
    const isSettled = kind === 'rows' && !(this.#lost.has(space) && waiting.length > 0);
    const ids = writes.map(({ id }) => id);
    const outcome = await this.#transact(job, ids, async ({ db, records, writing }) => {
      await db.query('set constraints all deferred');
      let left: LeftOut[] = [];
      if (how === 'whole') await writing.write(works, this.#replayOf(job, writes));
      else left = await writeWhatFits(db, writing, works, this.#replayOf(job, writes));
      await records.putSpaces([[space, job.record]]);
      await db.query(`
        delete from ${schema}.failure where space = $1 and direction in ('write', 'doubt')
          and ($2 or direction = 'write' and code <> $3)`, [space, isSettled, CONFIRMED]);
      const outcome = { waiting, left, written: kind === 'rows' ? undefined : job.writes };
      await deferred.store(db, space, outcome);
      this.#remember(writes.filter(({ row }) => row === null));
      return outcome;
    });
    // After a timeout, a later call has the space.
    throwIfAborted(call.signal);
    deferred.stored(space, outcome, writes.length);
    tombstones.wrote(space, ripe);
    for (const name of waiting) tombstones.add(space, name, home.clock.now());
    if (isSettled) deferred.confirmed.delete(space);
  }

  #remember(deletions: readonly RowName[]): void {
    for (const { id } of deletions) {
      this.#deleted.delete(id);
      this.#deleted.add(id);
    }
    for (const id of this.#deleted) {
      if (this.#deleted.size <= DELETED_MAX) break;
      this.#deleted.delete(id);
    }
  }

  #worksOf({ space, kind }: AnyChange, writes: readonly AnyWrite[]): Work[] {
    return [...this.#tables].map(([name, table]) => workOf({ name, table, space }, writes))
      .filter(({ kept, deleted, unfit }) =>
        kind === 'rows' || kept.length + deleted.length + unfit.length > 0);
  }

  /**
   * Divides a change into its commits. It keeps only the deletions among `final`, because deleting
   * a row to insert it again would cascade.
   */
  #replayOf({ change, writes }: Job, final: readonly (AnyWrite & { csn: number })[]) {
    if (change.kind === 'rows' || change.commits.length < 2) return undefined;
    return (): Work[][] => {
      const deletions = new Map(final.filter(({ row }) => row === null)
        .map((one) => [textOf(one), one]));
      const transient = new Map([...this.#tables.keys()].map((name) => [name, new Set<string>()]));
      for (const { table, key, row } of writes) {
        if (row === null) transient.get(table)?.add(keyText(key));
      }
      const earlier = [...deletions.values()].filter(({ csn }) => csn === 0);
      const steps = change.commits.map((commit) => commit.writes
        .filter((write) => write.row !== null || deletions.get(textOf(write))?.csn === commit.csn));
      return [earlier, ...steps].map((step) => this.#worksOf(change, step)
        .map((work) => ({ ...work, transient: transient.get(work.name) })));
    };
  }

  /** `ids` are those of the rows that `use` writes. */
  #transact<R>(
    { change: { history }, deferred: { confirmed }, call }: Omit<Job, 'record'>,
    ids: readonly string[], use: (transaction: Transaction) => Promise<R>,
  ): Promise<R> {
    const [run, origin] = [this.#run, originOf(this.#run, history)];
    const once = (locator: RowLocator) => run.database.transaction('write', async (db) => {
      await this.#fence(db);
      const doubts = (name: string) =>
        isInDoubt(db, run.database.schema, name, { origin, confirmed });
      const records = await Records.open(db, run.database.schema);
      const writing = new Writing(
        { run, db, locator, records, isInDoubt: doubts, deleted: this.#deleted });
      const result = await use({ db, records, writing, doubts });
      throwIfAborted(call.signal);
      return result;
    });
    // The transaction that was in the way may be the mirror's own, for another space.
    return this.#retryOnLock(call, (wasBlocked) =>
      this.#turns.take(ids, wasBlocked, () => RowLocator.around(this.#spacesWith, once)));
  }

  /** The mirror gives back its locks instead of waiting (docs/internals/mirror.md, "Locks"). */
  async #retryOnLock<R>(
    { signal }: FeedCall, transact: (wasBlocked: boolean) => Promise<R>,
  ): Promise<R> {
    const { clock } = this.#run.home;
    const began = clock.now();
    for (let attempts = 1; ; attempts++) {
      throwIfAborted(signal);
      try {
        return await transact(attempts > 1);
      } catch (cause) {
        // PostgreSQL can report a lock timeout as a cancelled statement, if the lock comes with it.
        if (!isBlocked(cause) && !(isTimeout(cause) && attempts < LOCK_RETRY.attemptsMin)) throw cause;
        if (attempts >= LOCK_RETRY.attemptsMin && Math.abs(clock.now() - began) > LOCK_RETRY.ms) {
          throw new OxbowError('mirror-database-failed', `Another transaction holds the rows or their table: ${causeOf(cause)}.`, { cause });
        }
        await sleep(clock, LOCK_RETRY.pauseMs * attempts, signal);
      }
    }
  }

  async #noted(space: string, { table, key, message, cause }: Refusal): Promise<OxbowError> {
    const { database } = this.#run;
    await database.query(`
      delete from ${database.schema}.failure where direction = 'write' and space = $1 and message <> $2 and code <> $3`,
    [space, message, CONFIRMED]);
    await noteFailures(database, database.schema, [{ direction: 'write', space, table, key, code: REFUSED, message }]);
    return new OxbowError(REFUSED, message, { cause });
  }

  async #raiseToken(): Promise<void> {
    const { database } = this.#run;
    await database.query(`update ${database.schema}.state set token = $1 where direction = 'write' and token < $1`, [this.#feed.lease.token]);
  }

  async #fence(db: Queries): Promise<void> {
    const found = await rowsOf(
      db, `select from ${this.#run.database.schema}.state where direction = 'write' and token = $1 for share`, [this.#feed.lease.token]);
    if (found.length === 0) throw new OxbowError('lock-lost', 'Another process has taken over the mirror.');
  }
}

/** Where the last write of each row may have taken it. */
const destinationsIn = ({ commits }: Progress) => new Map(commits.flatMap(({ rows }) => [...rows]));

function expectMoves(tombstones: Tombstones, progress: Progress, rows: readonly RowName[]): void {
  const destinations = destinationsIn(progress);
  for (const row of rows) {
    const spaces = destinations.get(textOf(row)) ?? [ANYWHERE];
    for (const space of spaces) tombstones.expect(space, [row.id]);
  }
}

const isAboutOtherRow = (error: unknown): boolean => error instanceof CascadeRefusal
  || (error instanceof Refusal && (isConflict(error) || isReference(error.cause)));
