/**
 * The tables that the lock's holder reads, and those that it has stopped. The notes of a stopped
 * table are dropped, so that they cannot slow the others. A row in `failure` stands for them, and
 * removing that row requests a comparison.
 */
import { invariant, OxbowError } from '../../protocol/index.js';
import { causeOf, cureOfTable, isAboutRow, isAboutTable, transaction } from './database.js';
import { hasTrigger } from './install.js';
import { readTablesOf, type ReadTable } from './options.js';
import { Pauses, type Run } from './run.js';
import { Misfit, Source } from './source.js';
import { noteFailures, type MirrorFailure } from './status.js';

export class Sources {
  readonly tables: ReadonlyMap<string, ReadTable>;
  readonly working = new Map<string, Source>();
  readonly stopped = new Map<string, MirrorFailure>();
  readonly #run: Run;
  readonly #pauses: Pauses;
  #basis: string | undefined;

  constructor(run: Run) {
    this.#run = run;
    this.tables = new Map(readTablesOf(run.options));
    this.#pauses = new Pauses(run.home.clock);
  }

  get isDescribed(): boolean {
    return this.#basis !== undefined;
  }

  /** Describes all tables if the basis is new, and otherwise tries the stopped ones again. */
  async refresh(basis: string): Promise<void> {
    const { app, database } = this.#run;
    const paused = this.#pauses.names();
    for (const [name, table] of this.tables) {
      if (basis === this.#basis && (this.working.has(name) || paused.includes(name))) continue;
      const shape = app.shapes.get(name);
      invariant(shape !== undefined, 'the options fit the app');
      await this.guard(name, async () => {
        const source = await transaction(database, 'snapshot', (db) => Source.describe(db, shape, table));
        if (!await hasTrigger(database, name, table)) {
          throw new Misfit('its trigger is missing or disabled, so the SQL of mirrorSql must run again');
        }
        this.working.set(name, source);
        this.stopped.delete(name);
      });
    }
    this.#basis = basis;
    await database.pool.query(`
      with mended as (
        delete from ${database.schema}.failure
        where direction = 'read' and space = '' and key = '' and tab <> all ($1) returning 1)
      update ${database.schema}.state set requests = requests + 1
      where direction = 'read' and exists (select from mended)`, [[...this.stopped.keys()]]);
  }

  /** Stops the table, and returns undefined, if `use` fails because of it. */
  async guard<R>(name: string, use: () => Promise<R>): Promise<R | undefined> {
    try {
      return await use();
    } catch (cause) {
      if (!(cause instanceof Misfit || isAboutTable(cause) || isAboutRow(cause))) throw cause;
      const { database, home } = this.#run;
      const error = new OxbowError(
        'mirror-table-failed',
        `The mirror has stopped '${name}' (${this.tables.get(name)?.table}): ${causeOf(cause)}. ${cureOfTable(cause)}. The table then catches up by itself.`,
        { cause });
      const { code, message } = error;
      const failure = { direction: 'read', table: name, space: '', key: '', code, message } as const;
      this.working.delete(name);
      this.stopped.set(name, failure);
      this.#pauses.add(name);
      home.report(error);
      await noteFailures(database.pool, database.schema, [failure]);
      return undefined;
    }
  }
}
