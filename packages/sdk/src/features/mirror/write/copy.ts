/**
 * Writes the changes of a feed to the database, for one lease. One change of a space is one SQL
 * transaction, except for deletions that may be moves (tombstones.ts). If the database refuses a
 * row, the feed repeats the space with all later commits, and others go on.
 */
import { throwIfAborted } from '../../../host/closing.js';
import { keyText, type Key } from '../../../model/index.js';
import { OxbowError } from '../../../protocol/index.js';
import type { AnyChange, AnyWrite } from '../../backend/feed/change.js';
import { PutOff, type FeedControl, type NewRound } from '../../backend/feed/delivery.js';
import type { FeedCall } from '../../backend/feed/feed.js';
import { CascadeRefusal } from './cascades.js';
import {
  bareEntries, canMove, Refusal, REFUSED, rowNameOf, workOf, type RowName, type Work,
} from './changes.js';
import {
  attempt, causeOf, cureOfTable, isAboutTable, isBlocked, isReference, isTimeout, rowsOf,
  type Queries,
} from '../base/database.js';
import { assumeOrigin, checkSpaces, CONFIRMED, isInDoubt, keepRows, originOf } from './kept-rows.js';
import { Leftovers } from './leftovers.js';
import { entriesOf, type WriteTable } from '../base/options.js';
import { sleep, type Run } from '../base/run.js';
import { noteFailures } from '../base/status.js';
import { describe, flawOf } from './target-columns.js';
import { isConflict } from './target.js';
import { ANYWHERE, type LastWrite, type Tombstones } from './tombstones.js';
import { Turns } from './turns.js';
import { Whereabouts, type SpacesWith } from './whereabouts.js';
import { blaming, Writing } from './writing.js';

/** So long and at least so often, the mirror gives way before it lets the feed pause the space. */
const BLOCKED = { ms: 1_000, attemptsMin: 4, pauseMs: 10 };
/** While few spaces are behind, a change waits briefly for its tombstones, so as to stay whole. */
const RIPENING = { looksMax: 20, pauseMs: 10, spacesMax: 4 };
/** Around a move, one space may need another's change first. It waits six seconds in silence. */
const PASSING = { afterMoveMs: 10_000, attemptsMax: 6 };
/** So many deletions are remembered, for the few changes that were read before them. */
const DELETED_MAX = 100_000;

/** The commits whose updates have also written to other spaces, each with these destinations. */
export type Shared = ReadonlyMap<number, readonly string[]>;

/** A change on its way to the database. */
interface Job {
  readonly change: AnyChange;
  readonly writes: readonly (LastWrite & AnyWrite)[];
  readonly leftovers: Leftovers;
  readonly call: FeedCall;
}

export class Copy {
  readonly #run: Run;
  readonly #feed: FeedControl;
  readonly #spacesWith: SpacesWith;
  readonly #tables: ReadonlyMap<string, WriteTable>;
  readonly #turns = new Turns();
  readonly #deleted = new Set<string>();
  /** How often in a row each space was put off. */
  readonly #putOff = new Map<string, number>();
  /** The unlisted spaces whose deletion is confirmed, and how many rows the last attempt spared. */
  readonly #lost = new Map<string, { readonly job: Job; spared: number }>();
  #emptying: Promise<void> = Promise.resolve();
  #leftovers: Promise<Leftovers> | undefined;
  #movedAt = -Infinity;

  constructor(run: Run, feed: FeedControl, spacesWith: SpacesWith) {
    this.#run = run;
    this.#feed = feed;
    this.#spacesWith = (spaces, table, keys) =>
      spacesWith(spaces.filter((space) => !this.#lost.has(space)), table, keys);
    this.#tables = new Map(entriesOf(run.options.write));
  }

  /**
   * Deals with the spaces that the server does not list, before it gives the rows of the others.
   */
  async beginRound(round: NewRound, listed: readonly string[], call: FeedCall): Promise<void> {
    const run = this.#run;
    const { history } = round;
    this.#lost.clear();
    await Promise.allSettled([this.#emptying]);
    const leftovers = new Leftovers(run, this.#feed);
    this.#leftovers = Promise.resolve(leftovers);
    await assumeOrigin(run, round);
    await this.#raiseToken();
    await run.database.transaction('own', (db) => this.#fence(db).then(() => leftovers.clear(db)));
    await this.#givingWay(call, () => this.#checkTables());
    const origin = originOf(run, history);
    for (const space of await this.#givingWay(call, () => checkSpaces(run, origin, listed))) {
      leftovers.confirmed.add(space);
      const change = { kind: 'rows', space, rows: [], history, csn: 0 } as const;
      const job = { change, writes: [], leftovers, call };
      await this.#reportingRefusal(space, async () => {
        await this.#buryMissingRows(job);
        this.#lost.set(space, { job, spared: leftovers.tombstones.of(space).length });
      });
    }
    await leftovers.loadDestinations();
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
      const { tombstones } = lost.job.leftovers;
      const waiting = tombstones.of(space).filter(({ isRipe }) => !isRipe);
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

  async write(change: AnyChange, shared: Shared, call: FeedCall): Promise<void> {
    const [{ clock }, { space }] = [this.#run.home, change];
    if (this.#lost.delete(space)) await Promise.allSettled([this.#emptying]);
    const leftovers = await this.#takeOver();
    const { tombstones } = leftovers;
    const job = { change, leftovers, call, writes: this.#lastWrites(change, shared) };
    throwIfAborted(call.signal);
    tombstones.see(change, job.writes, clock.now());
    for (const { id, csn } of job.writes.filter(({ kind }) => kind === 'departure')) {
      for (const destination of shared.get(csn) ?? []) tombstones.expect(destination, [id]);
    }
    try {
      if (change.kind === 'rows') await this.#buryMissingRows(job);
      if (shared.size > 0 || !tombstones.isEmpty) this.#movedAt = clock.now();
      await this.#letRipen(tombstones, space, call);
      const waiting = tombstones.of(space).filter(({ isRipe }) => !isRipe);
      await this.#commit(job, waiting).catch((error: unknown) => {
        // A row that is leaving may still refer to a deleted one, and its new space may be waiting
        // for our rows in turn. So these go first, and all deletions wait.
        const hasPuts = job.writes.some(({ kind }) => kind === 'put');
        if (waiting.length === 0 || !hasPuts || !isAboutOtherRow(error)) throw error;
        const deletions = job.writes.filter(({ kind }) => kind === 'deletion');
        return this.#commit(job, [...tombstones.of(space), ...deletions]);
      });
      this.#putOff.delete(space);
      leftovers.refused.delete(space);
    } catch (error) {
      tombstones.failed(space);
      if (!(error instanceof Refusal)) throw error;
      const attempts = this.#putOff.get(space) ?? 0;
      const isNearMove = !tombstones.isEmpty || clock.now() - this.#movedAt < PASSING.afterMoveMs;
      if (isNearMove && isAboutOtherRow(error) && attempts < PASSING.attemptsMax) {
        this.#putOff.set(space, attempts + 1);
        throw new PutOff();
      }
      leftovers.refused.add(space);
      throw await this.#noted(space, error);
    }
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
  #takeOver(): Promise<Leftovers> {
    return this.#leftovers ??= this.#raiseToken()
      .then(() => new Leftovers(this.#run, this.#feed).load())
      .catch((error: unknown) => {
        this.#leftovers = undefined;
        throw error;
      });
  }

  #lastWrites(change: AnyChange, shared: Shared): Job['writes'] {
    const last = new Map<string, LastWrite & AnyWrite>();
    const commits = change.kind === 'rows' ? [{ csn: change.csn, writes: change.rows }] : change.commits;
    for (const { csn, writes } of commits) {
      for (const write of writes) {
        const [{ table: name, row }, table] = [write, this.#tables.get(write.table)];
        if (table === undefined) continue;
        const deletion = shared.has(csn) && canMove(table) ? 'departure' : 'deletion';
        // reason: the feed gives the keys of the app's table.
        const named = rowNameOf({ name, table, space: change.space }, write.key as Key);
        last.set(textOf(write), { ...named, row, csn, kind: row === null ? deletion : 'put' });
      }
    }
    return [...last.values()];
  }

  /** Any row that a space lacks may have moved. */
  async #buryMissingRows(job: Job): Promise<void> {
    const { change, writes, leftovers: { tombstones, confirmed } } = job;
    const works = this.#worksOf(change, writes).filter(({ table }) => canMove(table));
    const missing = await this.#transact(job, [], async (db, writing, isDoubted) => {
      const names: RowName[][] = [];
      for (const work of isDoubted ? [] : works) {
        // A key that fails here also fails the write, which can tell which row it is.
        await blaming(work, () => attempt(db, async () => {
          const keys = await (await writing.targetOf(work)).otherKeys();
          names.push(keys.map((key) => rowNameOf(work, key)));
        }));
      }
      return names.flat();
    });
    const texts = new Set(missing.map(textOf));
    tombstones.dropArrived(tombstones.of(change.space).filter((one) => !texts.has(textOf(one))));
    for (const name of missing) tombstones.add(change.space, name, this.#run.home.clock.now());
    if (!confirmed.has(change.space)) tombstones.expect(ANYWHERE, missing.map(({ id }) => id));
  }

  async #letRipen(tombstones: Tombstones, space: string, { signal }: FeedCall): Promise<void> {
    const isUndecided = (): boolean =>
      tombstones.of(space).some((one) => !one.isRipe && tombstones.claimantOf(one) === undefined);
    for (let looks = 0; looks < RIPENING.looksMax && isUndecided(); looks++) {
      if (looks > 0) await sleep(this.#run.home.clock, RIPENING.pauseMs, signal);
      tombstones.advance();
      if (tombstones.awaitedSpaces > RIPENING.spacesMax) return;
    }
  }

  /** Writes the change and the deletions of its space's tombstones, but none that is `waiting`. */
  async #commit(job: Job, waiting: readonly RowName[]): Promise<void> {
    const { database: { schema }, home } = this.#run;
    const { change, leftovers, leftovers: { tombstones }, call } = job;
    const { space, kind } = change;
    const spared = new Set(waiting.map(textOf));
    const ripe = tombstones.of(space).filter((one) => !spared.has(textOf(one)));
    const writes = [...ripe.map((one) => ({ ...one, row: null, csn: 0 })), ...job.writes]
      .filter((write) => write.row !== null || !spared.has(textOf(write)));
    const works = this.#worksOf(change, writes).map((work) =>
      ({ ...work, spared: bareEntries(work, waiting.filter(({ table }) => table === work.name)) }));
    if (works.length + job.writes.length === 0) return tombstones.wrote(space, ripe);

    const ids = writes.map(({ id }) => id);
    const written = await this.#transact(job, ids, async (db, writing, isDoubted) => {
      await db.query('set constraints all deferred');
      let left: Refusal[] = [];
      if (kind === 'rows' && this.#feed.isRepeated(space)) left = await writing.repair(works);
      else await writing.write(works, this.#replayOf(job, writes));
      const keeping: string[] = [];
      for (const work of isDoubted ? works : []) {
        const others = await blaming(work, async () => (await writing.targetOf(work)).otherKeys());
        if (others.length > 0) keeping.push(work.table.table);
      }
      // Only all rows of the space can end a doubt, or use up a confirmation.
      const isSettled = keeping.length === 0 && !(this.#lost.has(space) && waiting.length > 0);
      await db.query(`
        delete from ${schema}.failure where space = $1 and direction in ('write', 'doubt')
          and ($2 or direction = 'write' and code <> $3)`, [space, kind === 'rows' && isSettled, CONFIRMED]);
      await leftovers.store(db, space, { waiting, left, written: kind === 'rows' ? undefined : job.writes });
      const kept = keeping.length > 0 ? await keepRows(db, schema, space, keeping) : undefined;
      this.#remember(writes.filter(({ row }) => row === null));
      return { left, kept, isSettled };
    });
    // After a timeout, a later call has the space.
    throwIfAborted(call.signal);
    tombstones.wrote(space, ripe);
    for (const name of waiting) tombstones.add(space, name, home.clock.now());
    if (kind === 'rows') leftovers.repaired(space, written.left);
    if (kind === 'rows' && written.isSettled) leftovers.confirmed.delete(space);
    if (written.kept !== undefined) home.report(written.kept);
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
    return [...this.#tables].map(([name, table]) => workOf({ name, table, space, isWhole: kind === 'rows' }, writes))
      .filter(({ isWhole, kept, deleted }) => isWhole || kept.length + deleted.length > 0);
  }

  /**
   * Divides a change into its commits. It keeps only the deletions among `final`, because the feed
   * may be repeating commits, and deleting a row to insert it again would cascade.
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
    { change: { space, kind, history }, leftovers: { confirmed }, call }: Job,
    ids: readonly string[],
    use: (db: Queries, writing: Writing, isDoubted: boolean) => Promise<R>,
  ): Promise<R> {
    const [run, origin] = [this.#run, originOf(this.#run, history)];
    const once = (whereabouts: Whereabouts) => run.database.transaction('write', async (db) => {
      await this.#fence(db);
      const doubts = (name: string) =>
        isInDoubt(db, run.database.schema, name, { origin, confirmed });
      const isDoubted = kind === 'rows' && await doubts(space);
      const writing = new Writing(
        { run, db, whereabouts, isDoubted, isInDoubt: doubts, deleted: this.#deleted });
      const result = await use(db, writing, isDoubted);
      throwIfAborted(call.signal);
      return result;
    });
    // The transaction that was in the way may be the mirror's own, for another space.
    return this.#givingWay(call, (wasBlocked) =>
      this.#turns.take(ids, wasBlocked, () => Whereabouts.around(this.#spacesWith, once)));
  }

  /** The mirror gives back its locks instead of waiting (docs/internals/mirror.md, "Locks"). */
  async #givingWay<R>(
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
        if (!isBlocked(cause) && !(isTimeout(cause) && attempts < BLOCKED.attemptsMin)) throw cause;
        if (attempts >= BLOCKED.attemptsMin && Math.abs(clock.now() - began) > BLOCKED.ms) {
          throw new OxbowError('mirror-database-failed', `Another transaction holds the rows or their table: ${causeOf(cause)}.`, { cause });
        }
        await sleep(clock, BLOCKED.pauseMs * attempts, signal);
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

const textOf = ({ table, key }: Pick<AnyWrite, 'table' | 'key'>): string => `${table} ${keyText(key)}`;

const isAboutOtherRow = (error: unknown): boolean => error instanceof CascadeRefusal
  || (error instanceof Refusal && (isConflict(error) || isReference(error.cause)));
