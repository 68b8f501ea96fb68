/**
 * Writes the changes of a feed to the database. One change of a space is one SQL transaction: check
 * the fencing token, upsert in the order of the options, and delete in the opposite order. If the
 * database refuses a row, the feed repeats the space with all later commits, and others go on.
 */
import { throwIfAborted } from '../../host/closing.js';
import { OxbowError } from '../../protocol/index.js';
import type { AnyChange, AnyWrite } from '../backend/feed/change.js';
import type { AskDue, NewRound } from '../backend/feed/delivery.js';
import type { FeedCall } from '../backend/feed/feed.js';
import { mustNotCascade } from './cascades.js';
import { formsOf, Refusal, REFUSED, workOf, type Work } from './changes.js';
import {
  attempt, causeOf, isAboutRow, isAboutTable, isBlocked, rowsOf, type Queries,
} from './database.js';
import { assumeOrigin, checkSpaces, CONFIRMED, isInDoubt, keepRows, originOf } from './kept-rows.js';
import { Moves, sparing, type KeysIn, type Leaving, type Spared } from './moves.js';
import { columnsOf, entriesOf, isInPattern, type WriteTable } from './options.js';
import { sleep, type Run } from './run.js';
import { noteFailures } from './status.js';
import { columnsIn, type Column } from './target-columns.js';
import { isConflict, Target, type HasRow } from './target.js';

/**
 * The feed merges commits, and the merged rows can block each other in a unique index although no
 * commit did. These are the ways to write a change, in the order in which they are tried:
 *
 * - `at once`: one statement for each table's upserts, and then the deletions.
 * - `reordered`: the deletions first, and each row after the one that blocks it.
 * - `by commit`: like that, for one commit after the other.
 * - `parked`: like `reordered`, but rows in a cycle take an unused value in between.
 */
type Way = 'at once' | 'reordered' | 'by commit' | 'parked';

/** So often the mirror gives way to the team's locks before it lets the feed pause the space. */
const BLOCKED_MAX = 3;
/** So often, and after such pauses, it looks whether a moved row has been taken over. */
const MOVES = { looksMax: 5, pauseMs: 200 };

export class Copy {
  readonly #run: Run;
  readonly #hasRow: HasRow;
  readonly #moves: Moves;
  readonly #tables: readonly (readonly [string, WriteTable])[];

  constructor(run: Run, keysIn: KeysIn) {
    this.#run = run;
    this.#hasRow = async (...asked) => (await keysIn(...asked)).length > 0;
    this.#moves = new Moves(run, keysIn);
    this.#tables = entriesOf(run.options.write);
  }

  /**
   * Deals with the spaces that the server does not list, before it gives the rows of the others.
   */
  async beginRound(round: NewRound, listed: readonly string[], call: FeedCall): Promise<void> {
    if (this.#tables.length === 0) return;
    const run = this.#run;
    const { history } = round;
    this.#moves.beginRound();
    await assumeOrigin(run, round);
    await this.#raiseToken(call);
    await run.database.transaction('own', (db) => this.#fence(db, call));
    for (const space of await checkSpaces(run, originOf(run, history), listed)) {
      // An error here would stop all spaces. The next round tries this one again.
      await this.write({ kind: 'rows', space, rows: [], history, csn: 0 }, call).catch((error: unknown) => {
        if (!(error instanceof OxbowError) || error.code !== REFUSED) throw error;
        run.home.report(error);
      });
    }
  }

  /** `askDue` is given if rows that the space lacks may have moved to another one. */
  async write(change: AnyChange, call: FeedCall, askDue?: AskDue): Promise<void> {
    const { database, home } = this.#run;
    const { space } = change;
    try {
      const works = this.#worksOf(change, change.kind === 'rows' ? change.rows : change.commits.flatMap(({ writes }) => writes));
      if (works.length === 0) return;
      await this.#raiseToken(call);
      for (let looks = 1; ; looks++) {
        const spared = askDue
          && await this.#moves.among(await this.#leaving(change, works, call), askDue, call.signal);
        await this.#writeInSomeWay(change, works, spared, call);
        this.#moves.wrote(change, spared);
        if (spared === undefined) return;
        if (looks === MOVES.looksMax) throw spared.refusal;
        await sleep(home.clock, MOVES.pauseMs, call.signal);
      }
    } catch (error) {
      if (!(error instanceof Refusal)) throw error;
      const { table, key, message, cause } = error;
      await database.query(`
        delete from ${database.schema}.failure where direction = 'write' and space = $1 and message <> $2 and code <> $3`,
      [space, message, CONFIRMED]);
      await noteFailures(database, database.schema, [{ direction: 'write', space, table, key, code: REFUSED, message }]);
      throw new OxbowError(REFUSED, message, { cause });
    }
  }

  #worksOf({ space, kind }: AnyChange, writes: readonly AnyWrite[]): Work[] {
    return this.#tables.map(([name, table]) => workOf({ name, table, space, isWhole: kind === 'rows' }, writes))
      .filter(({ isWhole, kept, deleted }) => isWhole || kept.length + deleted.length > 0);
  }

  /** A row cannot move if its space is a part of its key. */
  async #leaving(change: AnyChange, works: readonly Work[], call: FeedCall): Promise<Leaving[]> {
    const { database } = this.#run;
    const movable = works.filter(({ table }) => !columnsOf(table.key).includes(table.spaceColumn));
    const origin = originOf(this.#run, change.history);
    let leaving = movable.map((work): Leaving => [work, work.deleted]);
    if (change.kind === 'rows') {
      await this.#givingWay(call, () => database.transaction('write', async (db) => {
        await this.#fence(db, call);
        leaving = [];
        if (await isInDoubt(db, database.schema, origin, change.space)) return;
        for (const work of movable) {
          const target = await blaming(work, () => this.#targetOf(db, work, origin, new Map()));
          // A row that fails here also fails the write, which can tell which row it is.
          await blaming(work, () => attempt(db, async () => {
            leaving.push([work, await target.entriesToDelete()]);
          }));
        }
      }));
    }
    return leaving.filter(([, entries]) => entries.length > 0);
  }

  async #writeInSomeWay(
    change: AnyChange, works: readonly Work[], spared: Spared | undefined, call: FeedCall,
  ): Promise<void> {
    const commits = change.kind === 'commits' ? change.commits : [];
    const ways: Way[] = ['at once', 'reordered', ...(commits.length > 1 ? ['by commit' as const] : []), 'parked'];
    let refusal: unknown;
    for (const way of ways) {
      try {
        const steps = (way === 'by commit' ? commits.map(({ writes }) => this.#worksOf(change, writes)) : [works])
          .map((step) => step.map((work) => sparing(work, spared)));
        return await this.#givingWay(call, () => this.#transact(change, steps, way, call));
      } catch (error) {
        if (!(error instanceof Refusal) || (way === 'at once' && !isConflict(error))) throw error;
        // The last two ways may fail because of a value that no row has any more.
        if (way === 'at once' || way === 'reordered') refusal = error;
      }
    }
    throw refusal;
  }

  /**
   * The mirror waits only briefly for a lock, so that in a deadlock it gives up before PostgreSQL
   * aborts the team's transaction (docs/internals/mirror.md, "Locks").
   */
  async #givingWay({ signal }: FeedCall, transact: () => Promise<void>): Promise<void> {
    for (let attempts = 1; ; attempts++) {
      try {
        return await transact();
      } catch (cause) {
        if (!isBlocked(cause)) throw cause;
        if (attempts === BLOCKED_MAX) {
          throw new OxbowError('mirror-database-failed', `Another transaction holds the rows or their table: ${causeOf(cause)}.`, { cause });
        }
        await sleep(this.#run.home.clock, 50, signal);
      }
    }
  }

  async #raiseToken({ lock }: FeedCall): Promise<void> {
    const { database } = this.#run;
    await database.query(`update ${database.schema}.state set token = $1 where direction = 'write' and token < $1`, [lock.token]);
  }

  async #fence(db: Queries, { lock }: FeedCall): Promise<void> {
    const found = await rowsOf(
      db, `select from ${this.#run.database.schema}.state where direction = 'write' and token = $1 for share`, [lock.token]);
    if (found.length === 0) throw new OxbowError('lock-lost', 'Another process has taken over the mirror.');
  }

  async #transact(
    change: AnyChange, steps: readonly (readonly Work[])[], way: Way, call: FeedCall,
  ): Promise<void> {
    const { database, home } = this.#run;
    const { schema } = database;
    const { space, kind } = change;
    const origin = originOf(this.#run, change.history);
    const kept = await database.transaction('write', async (db) => {
      await this.#fence(db, call);
      await db.query('set constraints all deferred');
      const isDoubted = kind === 'rows' && await isInDoubt(db, schema, origin, space);
      const [keeping, described] = [new Array<string>(), new Map<string, readonly Column[]>()];
      for (const works of steps) {
        const targets: (readonly [Work, Target])[] = [];
        for (const work of works) {
          const target = await blaming(work, () => this.#targetOf(db, work, origin, described));
          targets.push([work, target]);
        }
        const upserts = targets.map(([work, target]) => () =>
          blaming(work, () => (way === 'at once' ? target.upsert() : target.upsertInAnyOrder(way === 'parked'))));
        const deletions = targets.map(([work, target]) => () => blaming(work, async () => {
          if (!isDoubted) await target.delete();
          else if (await target.hasOthers()) keeping.unshift(work.table.table);
        })).reverse();
        const [first] = isDoubted ? [] : works;
        if (first !== undefined) {
          const tables = this.#tables.map(([, table]) => table);
          deletions.unshift(() => blaming(first, () => mustNotCascade(db, tables, targets)));
        }
        for (const step of way === 'at once' ? [...upserts, ...deletions] : [...deletions, ...upserts]) await step();
      }
      // The detail of a deferred constraint names its row.
      for (const work of steps.flat().slice(0, 1)) await blaming(work, () => db.query('set constraints all immediate'));
      // Only all rows of the space can end a doubt, or use up a confirmation.
      await db.query(`
        delete from ${schema}.failure where space = $1 and direction in ('write', 'doubt')
          and ($2 or direction = 'write' and code <> $3)`, [space, kind === 'rows' && keeping.length === 0, CONFIRMED]);
      const error = keeping.length > 0 ? await keepRows(db, schema, space, keeping) : undefined;
      throwIfAborted(call.signal);
      return error;
    });
    if (kept !== undefined) home.report(kept);
  }

  /**
   * The feed gives no earlier rows, so `state` remembers two things about them: the columns that
   * `row` has returned, because a row may lose one, and the forms of their keys. The columns count
   * only for this `row` and version of the app, since a later one may leave a column to the team.
   */
  async #targetOf(
    db: Queries, work: Work, origin: string, described: Map<string, readonly Column[]>,
  ): Promise<Target> {
    const { app, options, database: { schema } } = this.#run;
    const { name, table, kept } = work;
    const columns = described.get(name) ?? await columnsIn(db, table);
    described.set(name, columns);
    const facts = new Set([
      ...work.columns.map((column) => `column ${name} ${column}`), ...formsOf(kept).map((form) => `key ${name} ${form}`),
    ]);
    const version = `${app.version} ${table.table} ${String(table.row)}`;
    const found = await rowsOf<{ fact: string }>(db, `
      with known as (
        select direction as fact from ${schema}.state
        where starts_with(direction, $3) and basis = $2 or starts_with(direction, $4)
      ), learned as (
        insert into ${schema}.state (direction, basis)
        select fact, $2 from (select unnest($1::text[]) as fact except select fact from known) fresh order by 1
        on conflict (direction) do update set basis = excluded.basis
      ) select fact from known`, [[...facts], version, `column ${name} `, `key ${name} `]);
    for (const { fact } of found) facts.add(fact);
    const known = (prefix: string): string[] =>
      [...facts].filter((fact) => fact.startsWith(prefix)).map((fact) => fact.slice(prefix.length));
    return new Target({
      db, work, columns, hasRow: this.#hasRow, owned: known(`column ${name} `),
      hasMixedKeys: new Set([...known(`key ${name} `), ...formsOf(work.deleted)]).size > 1,
      hasLeft: async (space, keys) => isInPattern(options.spaces, space)
        && !await isInDoubt(db, schema, origin, space) && !await this.#hasRow(space, name, keys),
    });
  }
}

/** Turns an error about the table or one of its rows into a `Refusal`. */
function blaming<R>(work: Work, use: () => Promise<R>): Promise<R> {
  return use().catch((cause: unknown) => {
    throw isAboutTable(cause) || isAboutRow(cause) ? new Refusal(work, undefined, cause) : cause;
  });
}
