/**
 * Writes the changes of a feed to the database, for one lease. One change of a space is one SQL
 * transaction, except for deletions that may be moves (tombstones.ts), and for rows that the
 * database refuses (sifting.ts). Nothing is written of a space that has gone back (progress.ts).
 */
import { throwIfAborted } from '../../../host/closing.js';
import { keyText, type Key } from '../../../model/index.js';
import { invariant, OxbowError, type CommitEntry } from '../../../protocol/index.js';
import type { AnyChange, AnyWrite } from '../../backend/feed/change.js';
import { FEEDS, PutOff, type FeedControl, type NewRound } from '../../backend/feed/delivery.js';
import type { FeedCall } from '../../backend/feed/feed.js';
import { CascadeRefusal } from './sql/cascades.js';
import {
  canMove, Refusal, REFUSED, rowNameOf, textOf, workOf, type RowName, type Work,
} from './rows/changes.js';
import { CommitLog, isMigration, type ReadSpace } from './rows/commit-log.js';
import { decide, type AbsentRow } from './rows/decision.js';
import { Evidence } from './rows/evidence.js';
import { inheritedIn } from './rows/inherited.js';
import {
  causeOf, cureOfTable, isAboutTable, isBlocked, isReference, isTimeout, rowsOf,
  type Queries,
} from '../base/database.js';
import {
  ACCEPTED, assumeOrigin, checkSpaces, holdSpace, originOf, standingOf,
} from './rows/kept-rows.js';
import { DeferredWrites } from './deferred-writes.js';
import { entriesOf, type WriteTable } from '../base/options.js';
import { called, requestSql, sleep, type Run } from '../base/run.js';
import { CONFIRMED, noteFailures } from '../base/status.js';
import type { OxbowReads } from './oxbow-reads.js';
import { progressOf, seenAfter, type Progress } from './rows/progress.js';
import { Records, tabOf, type SpaceRecord } from './rows/records.js';
import { adoptTables } from './rows/renamed-tables.js';
import { adoptCursors, review } from './review.js';
import { writeWhatFits, type LeftOut } from './sql/sifting.js';
import { describe, flawOf } from './sql/target-columns.js';
import { isConflict } from './sql/target.js';
import { UNKNOWN, type LastWrite, type Tombstones } from './rows/tombstones.js';
import { Turns } from './turns.js';
import { RowLocator, type SpacesWith } from './rows/row-locator.js';
import { blaming, NeedsReview, Writing } from './sql/writing.js';

/** Minimum time and attempts for retrying a blocked transaction, before the space is paused. */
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
  readonly evidence: Evidence;
  readonly call: FeedCall;
  /** The space's record once the change is written. */
  readonly record: SpaceRecord;
}

interface Transaction {
  readonly db: Queries;
  readonly records: Records;
  readonly writing: Writing;
}

/**
 * What this process is doing with a space whose last change is not written. Other spaces have no
 * state here, and all that must outlast the process is in their `Standing`.
 *
 * 1. Only a space that is confirmed and not listed is `emptying`, so the feed never writes it.
 * 2. A change is put off at most `PUT_OFF.attemptsMax` times, whatever happens in between.
 */
type SpaceState =
  /** The change waits in silence for another space, or has been reported as refused. */
  | { readonly kind: 'put off' | 'refused'; readonly putOffs: number }
  /** Its rows are being deleted. The last attempt has `spared` some, which may have moved. */
  | { readonly kind: 'emptying'; readonly job: Job; readonly spared: number };

export class MirrorWriter {
  readonly #run: Run;
  readonly #feed: FeedControl;
  readonly #spacesWith: SpacesWith;
  readonly #readSpace: ReadSpace;
  readonly #tables: ReadonlyMap<string, WriteTable>;
  readonly #turns = new Turns();
  readonly #deleted = new Set<string>();
  readonly #states = new Map<string, SpaceState>();
  #stepping: Promise<number> | undefined;
  #deferred: Promise<DeferredWrites> | undefined;
  #movedAt = -Infinity;

  constructor(run: Run, feed: FeedControl, { spacesWith, readSpace }: OxbowReads) {
    this.#readSpace = readSpace;
    this.#run = run;
    this.#feed = feed;
    this.#spacesWith = (spaces, table, keys) =>
      spacesWith(spaces.filter((space) => !this.#is('emptying', space)), table, keys);
    this.#tables = new Map(entriesOf(run.options.write));
  }

  #is(kind: SpaceState['kind'], space: string): boolean {
    return this.#states.get(space)?.kind === kind;
  }

  #putOffsOf(space: string): number {
    const state = this.#states.get(space);
    invariant(state?.kind !== 'emptying', 'the feed writes no space that is being emptied');
    return state?.putOffs ?? 0;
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
    await Promise.allSettled([this.#stepping]);
    this.#states.clear();
    const deferred = new DeferredWrites(run, this.#feed);
    this.#deferred = Promise.resolve(deferred);
    await assumeOrigin(run, round);
    await this.#raiseToken();
    await run.database.transaction('own', async (db) => {
      await this.#fence(db);
      await deferred.forgetOtherGaps(db, history);
      await deferred.releaseConfirmed(db);
      await adoptTables(db, run.database.schema);
    });
    await this.#retryOnLock(call, () => this.#checkTables());
    const origin = originOf(run, history);
    const lost = await this.#retryOnLock(call, () => checkSpaces(run, origin, listed));
    await deferred.load();
    for (const space of lost) {
      const change = { kind: 'rows', space, rows: [], history, csn: 0 } as const;
      const place = { history, csn: 0, at: 0, seen: {} };
      const progress = {
        change, place, commits: [], isComplete: false, gapCsn: 0, isErased: false,
      };
      const evidence = new Evidence(progress, deferred.leftIn(space));
      await this.#reportingRefusal(space, async () => {
        const seen = { change, writes: [], deferred, evidence, call };
        const job = await this.#reviewed(seen, progress);
        const spared = deferred.tombstones.of(space).length;
        if (job) this.#states.set(space, { kind: 'emptying', job, spared });
      });
    }
  }

  /** Call this regularly. Returns for how long the oldest deletion has waited. */
  step(): Promise<number> {
    if (!this.#feed.isFollowing()) return Promise.resolve(0);
    return this.#stepping = this.#takeOver().then(async (deferred) => {
      const waitedMs = await deferred.step((space) => this.#is('refused', space));
      await this.#emptyLostSpaces();
      return waitedMs;
    });
  }

  /** The feed never gives these spaces, and a restore may have put their rows back into others. */
  async #emptyLostSpaces(): Promise<void> {
    for (const [space, state] of this.#states) {
      if (state.kind !== 'emptying') continue;
      const { tombstones } = state.job.deferred;
      const waiting = tombstones.waitingIn(space);
      if (waiting.length > 0 && waiting.length === state.spared) continue;
      await this.#reportingRefusal(space, () => this.#commit(state.job, waiting));
      if (this.#states.get(space) !== state) continue;
      this.#states.set(space, { ...state, spared: waiting.length });
      if (waiting.length > 0) continue;
      tombstones.drop(tombstones.of(space));
      this.#states.delete(space);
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
    if (this.#is('emptying', space)) {
      this.#states.delete(space);
      await Promise.allSettled([this.#stepping]);
    }
    const deferred = await this.#takeOver();
    const { tombstones } = deferred;
    const isOfOtherTables = given.kind === 'commits'
      && !entries.some(({ effects }) => effects.some(({ table }) => this.#tables.has(table)));
    if (isOfOtherTables && tombstones.isEmpty && !deferred.isRetryDue(space)) return;
    const { before, ...past } = await database.transaction('own', async (db) => {
      await this.#fence(db);
      const record = await (await Records.open(db, database.schema)).ofSpace(space);
      const origin = originOf(this.#run, given.history);
      const standing = await standingOf(db, database.schema, space, origin);
      return {
        before: record, isHeld: standing === 'held' || standing === 'confirmed',
        isInherited: !record && (await inheritedIn(db, database.schema, space)).size > 0,
      };
    });
    const log = new CommitLog(this.#run, given.history, this.#readSpace);
    // The feed gives new commits first, so a busy space would never get its retry.
    const needsRows = given.kind === 'commits'
      && (!before || deferred.isRetryDue(space) || entries.some(isMigration));
    const arrival = needsRows
      ? { change: (await log.whole(space)).change, entries: [] } : { change: given, entries };
    const progress = await progressOf(log, { ...arrival, ...past, before });
    const { change } = progress;
    const evidence = new Evidence(progress, deferred.leftIn(space));
    const writes = this.#lastWrites(change, evidence);
    await deferred.noteGap(space, change.history, progress.gapCsn);
    throwIfAborted(call.signal);
    const returned = new Set(writes.filter(({ kind }) => kind === 'put').map(textOf));
    tombstones.dropArrived(tombstones.of(space).filter((one) => returned.has(textOf(one))));
    tombstones.see(change, writes, clock.now());
    const seen = { change, writes, deferred, evidence, call };
    this.#expectMoves(seen);
    try {
      const job = change.kind === 'commits' && before !== undefined
        ? { ...seen, record: { ...before, last: undefined, ...progress.place } }
        : await this.#reviewed(seen, progress);
      const isShared = entries.some(({ of, parts }) =>
        (of === undefined ? parts !== undefined : !of.space.startsWith(FEEDS)));
      if (isShared || !tombstones.isEmpty) this.#movedAt = clock.now();
      if (job === undefined) tombstones.wrote(space, tombstones.of(space));
      else await this.#writeJob(job);
      this.#states.delete(space);
    } catch (error) {
      tombstones.failed(space);
      if (error instanceof NeedsReview) {
        return this.write((await log.whole(space)).change, [], call);
      }
      if (!(error instanceof Refusal)) throw error;
      this.#states.set(space, { kind: 'refused', putOffs: this.#putOffsOf(space) });
      throw await this.#noted(space, error);
    }
  }

  /** Keeps the change whole if it can, and otherwise leaves out the rows that are refused. */
  async #writeJob(job: Job): Promise<void> {
    const { change: { space, kind }, deferred, deferred: { tombstones }, call } = job;
    await this.#awaitMoves(tombstones, space, call);
    const waiting = tombstones.waitingIn(space);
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
      const attempts = this.#putOffsOf(space);
      const isNearMove = !tombstones.isEmpty
        || this.#run.home.clock.now() - this.#movedAt < PUT_OFF.afterMoveMs;
      const mayPass = isNearMove && isAboutOtherRow(error) && attempts < PUT_OFF.attemptsMax;
      if (mayPass && await this.#isOtherWorkDue(job)) {
        this.#states.set(space, { kind: 'put off', putOffs: attempts + 1 });
        throw new PutOff();
      }
      await this.#commit(job, tombstones.waitingIn(space), 'what fits');
    }
  }

  async #isOtherWorkDue({ change, deferred: { tombstones }, call }: Job): Promise<boolean> {
    const heads = await called<ReadonlyMap<string, number> | undefined>(
      call.signal, (done) => this.#feed.askDue(done));
    return [...heads?.keys() ?? []].some((space) => space !== change.space)
      || tombstones.all().some((one) => (one.space === change.space
        ? !one.isSafeToDelete : tombstones.claimantOf(one) === undefined));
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
      .then(async () => {
        const deferred = new DeferredWrites(this.#run, this.#feed);
        await this.#run.database.transaction('own', async (db) => {
          await this.#fence(db);
          await deferred.releaseConfirmed(db);
        });
        await this.#resumeEmptying();
        return deferred.load();
      })
      .catch((error: unknown) => {
        this.#deferred = undefined;
        throw error;
      });
  }

  /** Only a round empties an unlisted space, and the last holder may have left one unfinished. */
  async #resumeEmptying(): Promise<void> {
    const { database } = this.#run;
    const confirmed = await rowsOf<{ space: string }>(database, `
      select space from ${database.schema}.failure where direction in ('doubt', 'write') and message = $1`, [ACCEPTED]);
    if (confirmed.every(({ space }) => this.#feed.isListed(space))) return;
    await database.query(requestSql(database, 'round'));
  }

  #lastWrites(change: AnyChange, evidence: Evidence): Job['writes'] {
    const last = new Map<string, LastWrite & AnyWrite>();
    const commits = change.kind === 'rows' ? [{ csn: change.csn, writes: change.rows }] : change.commits;
    for (const { csn, writes } of commits) {
      for (const write of writes) {
        const [{ table: name, row }, table] = [write, this.#tables.get(write.table)];
        if (table === undefined) continue;
        // reason: the feed gives the keys of the app's table.
        const named = rowNameOf({ name, table, space: change.space }, write.key as Key);
        const kind = row === null ? kindOfDeletion(evidence.ofDeleted(named), table) : 'put';
        last.set(textOf(write), { ...write, ...named, csn, kind });
      }
    }
    return [...last.values()];
  }

  /** The rows that the commits may have moved, including those that have only passed through. */
  #departedIn({ change: { space }, evidence }: Omit<Job, 'record'>): RowName[] {
    return [...this.#tables].filter(([, table]) => canMove(table))
      .flatMap(([name, table]) => evidence.editedIn({ name, table, space }))
      .filter((row) => evidence.destinationsOf(row).length > 0);
  }

  /** The rows that have left this space, but that the table still has in an earlier one. */
  async #passedThrough(job: Omit<Job, 'record'>, writing: Writing): Promise<RowName[]> {
    const { change, deferred: { tombstones } } = job;
    const waiting = tombstones.waitingIn(change.space);
    const bound = new Set(tombstones.destinationsOf(waiting)
      .flatMap(([to, ids]) => (to === UNKNOWN.space ? [] : ids)));
    const departed = [...waiting.filter(({ id }) => bound.has(id)), ...this.#departedIn(job)];
    const passed: RowName[][] = [];
    for (const work of this.#worksOf(change, departed.map((one) => ({ ...one, row: null })))) {
      if (work.deleted.length === 0) continue;
      await blaming(work, async () => {
        const entries = await (await writing.targetOf(work)).inEarlierSpaces();
        passed.push(entries.map(({ key }) => rowNameOf(work, key)));
      });
    }
    return passed.flat();
  }

  #expectMoves(job: Omit<Job, 'record'>): void {
    for (const row of this.#departedIn(job)) {
      for (const to of job.evidence.destinationsOf(row)) job.deferred.tombstones.expect(row.id, to);
    }
  }

  /**
   * Decides about the rows that are missing from a change with all rows of a space. Returns
   * undefined if the space has gone back.
   */
  async #reviewed(job: Omit<Job, 'record'>, progress: Progress): Promise<Job | undefined> {
    const [run, { database: { schema }, home }] = [this.#run, this.#run];
    const { change, change: { space }, writes, evidence, deferred, deferred: { tombstones } } = job;
    const works = this.#worksOf(change, writes);
    const verdict = await this.#transact(job, writes.map(({ id }) => id), async (transaction) => {
      const { db } = transaction;
      const standing = await standingOf(db, schema, space, originOf(run, change.history));
      const found = await review(
        { ...transaction, run, progress, evidence, deferred, standing }, works);
      if (found.kind === 'current') {
        const isConfirmed = standing === 'confirmed';
        const passed = isConfirmed ? [] : await this.#passedThrough(job, transaction.writing);
        return { ...found, isConfirmed, passed };
      }
      invariant(standing !== 'confirmed', 'a confirmed space is never held');
      const tables = works.filter(({ name }) => found.differing.some((row) => row.table === name));
      await deferred.hold(db, space, found.differing);
      const error = await holdSpace(db, schema, space, tables.map(({ table }) => table.table));
      return { ...found, notices: standing === 'held' ? [] : [error] };
    });
    for (const notice of verdict.notices) home.report(notice);
    if (verdict.kind === 'behind') return undefined;

    const lacking = verdict.lacking.map((row) => ({ ...row, ...decide(row) }));
    const staying = lacking.filter(({ action }) => action !== 'delete');
    const texts = new Set([...staying, ...verdict.passed].map(textOf));
    tombstones.dropArrived(tombstones.of(space).filter((one) => !texts.has(textOf(one))));
    // The destinations of rows without a tombstone may have been forgotten during the review.
    this.#expectMoves(job);
    tombstones.stopExpecting(staying.filter((row) => row.evidence === 'operator'));
    for (const row of staying) {
      tombstones.add(space, row, home.clock.now());
      if (row.action === 'keep') tombstones.expect(row.id, UNKNOWN);
    }
    for (const row of verdict.passed) tombstones.add(space, row, home.clock.now());
    const passed = new Set(verdict.passed.map(textOf));
    for (const one of tombstones.of(space)) one.hasPassed = passed.has(textOf(one));
    const deletions = lacking.filter(({ action }) => action === 'delete')
      .map((row) => ({ ...row, row: null, csn: change.csn, kind: 'deletion' as const }));
    // After a confirmation, the database no longer has the lost work, so its replay is a change.
    const seen = verdict.isConfirmed ? seenAfter(undefined, progress.commits) : progress.place.seen;
    const { requests } = verdict;
    const record = { ...progress.place, seen, requests, tables: works.map(tabOf) };
    return { ...job, writes: [...writes, ...deletions], record };
  }

  async #awaitMoves(tombstones: Tombstones, space: string, { signal }: FeedCall): Promise<void> {
    const isUndecided = (): boolean =>
      tombstones.waitingIn(space).some((one) => tombstones.claimantOf(one) === undefined);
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
    const safe = tombstones.of(space).filter((one) => !spared.has(textOf(one)));
    invariant(safe.every((one) => one.isSafeToDelete), 'no row is deleted that may have moved');
    const writes = [...safe.map((one) => ({ ...one, row: null, csn: 0 })), ...job.writes]
      .filter((write) => write.row !== null || !spared.has(textOf(write)));
    const works = this.#worksOf(change, writes);
    if (works.length + job.writes.length === 0) return tombstones.wrote(space, safe);

    // Only all rows of the space can end a doubt, or use up a confirmation.
    const isSettled = kind === 'rows' && !(this.#is('emptying', space) && waiting.length > 0);
    const ids = writes.map(({ id }) => id);
    const done = await this.#transact(job, ids, async ({ db, records, writing }) => {
      await db.query('set constraints all deferred');
      let left: LeftOut[] = [];
      if (how === 'whole') await writing.write(works, this.#replayOf(job, writes));
      else left = await writeWhatFits(db, writing, works, this.#replayOf(job, writes));
      await records.putSpaces([[space, job.record]]);
      await db.query(`
        delete from ${schema}.failure where space = $1 and direction in ('write', 'doubt')
          and ($2 or direction = 'write' and code <> $3)`, [space, isSettled, CONFIRMED]);
      const outcome = {
        waiting,
        left: left.map((row) => ({ ...row, isEdit: job.evidence.ofPresent(row) === 'edit' })),
        written: kind === 'rows' ? undefined : job.writes,
      };
      await deferred.store(db, space, outcome);
      this.#remember(writes.filter(({ row }) => row === null));
      return { outcome, notices: writing.notices };
    });
    for (const notice of done.notices) home.report(notice);
    // After a timeout, a later call has the space.
    throwIfAborted(call.signal);
    deferred.stored(space, done.outcome, writes.length);
    tombstones.wrote(space, safe);
    for (const name of waiting) tombstones.add(space, name, home.clock.now());
    for (const one of tombstones.of(space)) one.isStored = true;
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
    { change, deferred, evidence, call }: Omit<Job, 'record'>,
    ids: readonly string[], use: (transaction: Transaction) => Promise<R>,
  ): Promise<R> {
    const [run, origin] = [this.#run, originOf(this.#run, change.history)];
    const once = (locator: RowLocator) => run.database.transaction('write', async (db) => {
      await this.#fence(db);
      const { schema } = run.database;
      const records = await Records.open(db, schema);
      const writing = new Writing({
        run, db, locator, records, evidence, deleted: this.#deleted,
        isReviewed: change.kind === 'rows' || deferred.wasCompared(change.space),
        standingOf: (space) => standingOf(db, schema, space, origin),
        isListed: (space) => this.#feed.isListed(space),
      });
      const result = await use({ db, records, writing });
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
        const isEarly = attempts < LOCK_RETRY.attemptsMin;
        if (!isBlocked(cause) && !(isTimeout(cause) && isEarly)) throw cause;
        if (!isEarly && Math.abs(clock.now() - began) > LOCK_RETRY.ms) {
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

function kindOfDeletion(evidence: AbsentRow['evidence'], table: WriteTable): LastWrite['kind'] {
  const { action } = decide({ kind: 'absent', evidence, isInTable: true, canMove: canMove(table) });
  invariant(action !== 'keep', 'a commit explains each of its deletions');
  return action === 'delete' ? 'deletion' : 'departure';
}

const isAboutOtherRow = (error: unknown): boolean => error instanceof CascadeRefusal
  || (error instanceof Refusal && (isConflict(error) || isReference(error.cause)));
