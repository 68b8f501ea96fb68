/**
 * The tables that the lock's holder reads. Each is in one of three states:
 *
 * - It *works*.
 * - It *waits* while another transaction has locked or just altered it. Its notes stay.
 * - It is *stopped* by an error. Its notes are dropped, so that they cannot slow the others. A row
 *   in `failure` stands for them, and removing that row requests a comparison.
 */
import { invariant, OxbowError } from '../../../protocol/index.js';
import { causeOf, cureOfTable, isAboutRow, isAboutTable, isBlocked } from '../base/database.js';
import { readTablesOf, type ReadTable } from '../base/options.js';
import { Pauses, requestSql, type Run } from '../base/run.js';
import { Altered, Misfit, Source } from './source.js';
import { noteFailures, type MirrorFailure } from '../base/status.js';

export class TableStates {
  readonly tables: ReadonlyMap<string, ReadTable>;
  readonly working = new Map<string, Source>();
  readonly stopped = new Map<string, MirrorFailure>();
  readonly #run: Run;
  readonly #pauses: Pauses;
  #fingerprint: string | undefined;

  constructor(run: Run) {
    this.#run = run;
    this.tables = new Map(readTablesOf(run.options));
    this.#pauses = new Pauses(run.home.clock);
  }

  get isDescribed(): boolean {
    return this.#fingerprint !== undefined;
  }

  get waiting(): string[] {
    return [...this.tables.keys()]
      .filter((name) => !this.working.has(name) && !this.stopped.has(name));
  }

  /**
   * Describes all tables if the fingerprint is new, and otherwise retries those that failed.
   * Returns true if a stopped table works again, which changes the fingerprint.
   */
  async refresh(fingerprint: string): Promise<boolean> {
    const { app, database } = this.#run;
    const paused = this.#pauses.names();
    for (const [name, table] of this.tables) {
      const isUnchanged = fingerprint === this.#fingerprint;
      if (isUnchanged && (this.working.has(name) || paused.includes(name))) continue;
      const shape = app.shapes.get(name);
      invariant(shape !== undefined, 'the options fit the app');
      await this.guard(name, async () => {
        this.working.set(
          name, await database.transaction('read', (db) => Source.describe(db, database.schema, shape, table)));
        this.stopped.delete(name);
      });
    }
    this.#fingerprint = fingerprint;
    const { rows } = await database.query(`
      with mended as (
        delete from ${database.schema}.failure
        where direction = 'read' and space = '' and code = 'mirror-table-failed' and tab <> all ($1) returning 1)
      ${requestSql(database, 'read')} and exists (select from mended) returning 1`, [[...this.stopped.keys(), ...this.waiting]]);
    return rows.length > 0;
  }

  /** Returns undefined if `use` fails because of the table, which then waits or is stopped. */
  async guard<R>(name: string, use: () => Promise<R>): Promise<R | undefined> {
    try {
      return await use();
    } catch (cause) {
      await this.setAside(name, cause);
      return undefined;
    }
  }

  /** Lets the table wait, or stops it. Throws `cause` if the table is not to blame. */
  async setAside(name: string, cause: unknown): Promise<void> {
    if (cause instanceof Altered || isBlocked(cause)) return void this.working.delete(name);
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
    await noteFailures(database, database.schema, [failure]);
  }
}
