/**
 * Migrates rows for display. The stored rows may be of an older version of the app than the one
 * that runs, because the app was updated first, perhaps offline. Then the app sees each row
 * migrated (model/define/form.ts), but the replica stores and sends the original. So no
 * disk is rewritten, no row is migrated twice, and an older version of the app finds everything as
 * it was.
 */
import {
  FIRST_FORM, formAt, formIn, formOf, hasSteps, migrateRow,
  type AppDefinition, type Form,
} from '../../model/index.js';
import {
  FAILED_KEY, failedRowsIn, failedRowsOf, failedVersion, hasFailedHere, MIGRATION_TABLE,
  type FailedRow,
} from '../../model/rows/failed-rows.js';
import { OxbowError } from '../../protocol/index.js';
import type { Effect, KeyText, PageRow, Row } from '../../protocol/index.js';

/** What all spaces of a page share, because a user can carry a misread value to any of them. */
export interface Page {
  /** The space or query from which the page got rows that it misreads. */
  outdatedBy?: object | undefined;
  onHealth(): void;
}

export class RowMigrations {
  readonly #app: AppDefinition;
  readonly #report: (error: OxbowError) => void;
  /** For each migrated row, its original. */
  readonly #given = new WeakMap<Row, Row>();
  #form: Form = FIRST_FORM;
  /** The rows that the server could not migrate. They are shown as it has them. */
  #failed: readonly FailedRow[] = [];
  /** True if no migration applies: rows are shown as they are. */
  #isIdle: boolean;
  /** False while `#given` is empty. */
  #hasMigrated = false;
  #isTold = false;
  #page: Page | undefined;

  constructor(app: AppDefinition, report: (error: OxbowError) => void) {
    this.#app = app;
    this.#report = report;
    this.#isIdle = !hasSteps(app, FIRST_FORM.version);
  }

  /**
   * Must be called before `rows` when a server has replaced all committed rows. Finds out to which
   * version of the app the new rows belong.
   */
  begin(rows: { row(table: string, key: KeyText): Row | undefined }): void {
    this.#become(formOf(rows));
    this.#failed = failedRowsOf(rows);
  }

  /** True if no migration applies to the rows of this table. */
  leavesAlone(table: string): boolean {
    const { version, from = version } = this.#form;
    const steps = [...this.#app.shapes.get(table)?.steps.keys() ?? []];
    return this.#isIdle || steps.every((step) => step <= Math.min(version, from));
  }

  /**
   * True if the data is of a newer version of the app, or is being migrated to one. The version
   * that runs may not find its fields in the rows.
   */
  get isBehind(): boolean {
    return this.#form.version > this.#app.version;
  }

  /** True if the page must not write, because it misreads rows of this space or of another. */
  get isOutdated(): boolean {
    return this.#isMisread || this.#page?.outdatedBy !== undefined;
  }

  get #isMisread(): boolean {
    return (this.#form.minVersion ?? 1) > this.#app.version;
  }

  /** Tells the page whether it misreads these rows, now and whenever their form changes. */
  tell(page: Page | undefined): void {
    this.#page = page;
    if (page === undefined || !this.isBehind) return;
    if (this.#isMisread) page.outdatedBy ??= this;
    // A later release has lowered `minVersion`.
    else if (page.outdatedBy === this) page.outdatedBy = undefined;
    page.onHealth();
  }

  /** Returns committed rows, migrated to the version of the app that runs. */
  rows(table: string, rows: Iterable<PageRow>): Iterable<PageRow> {
    return this.#isIdle ? rows : this.#shown(table, rows);
  }

  *#shown(table: string, rows: Iterable<PageRow>): Generator<PageRow, void, undefined> {
    for (const [key, row] of rows) {
      yield [key, this.#migrated(table, key, row, formAt(this.#form, table, key))];
    }
  }

  /** Returns the rows that a commit has written, migrated to the version of the app that runs. */
  effects(given: readonly Effect[]): readonly Effect[] {
    const form = formIn(given);
    if (form !== undefined) this.#become(form);
    if (this.#isIdle) return given;
    const list = given.find(({ table, key }) => table === MIGRATION_TABLE && key === FAILED_KEY);
    if (list !== undefined) this.#failed = failedRowsIn(list.row);
    return given.map((effect) => {
      const { table, key, row } = effect;
      if (row === null) return effect;
      const migrated = this.#migrated(table, key, row, this.#form.version);
      return migrated === row ? effect : { table, key, row: migrated };
    });
  }

  /**
   * Must be called when the rows of a commit were written into the tables. Remembers their
   * originals. `given`: the originals. `shown`: the migrated rows. `laid`: the row objects that are
   * now in the tables. If a migrated row equals the one before it, the tables keep the old object,
   * and that object gets the new original.
   */
  laidIn(laid: readonly Effect[], shown: readonly Effect[], given: readonly Effect[]): void {
    if (!this.#hasMigrated) return;
    laid.forEach(({ row }, i) => {
      const old = given[i]?.row;
      if (!row || !old) return;
      if (shown[i]?.row === old) this.#given.delete(row);
      else this.#given.set(row, old);
    });
  }

  /** Returns the original of a row that the app sees, as it is stored and sent. */
  given(row: Row): Row {
    return this.#given.get(row) ?? row;
  }

  #migrated(table: string, key: KeyText, row: Row, from: number): Row {
    const shape = this.#app.shapes.get(table);
    if (shape === undefined || from >= this.#app.version) return row;
    if (failedVersion(this.#failed, table, key, row) !== undefined) return row;
    try {
      const migrated = migrateRow(shape, row, from, this.#app.version);
      if (migrated === row) return row;
      this.#hasMigrated = true;
      this.#given.set(migrated, row);
      return migrated;
    } catch (cause) {
      hasFailedHere.set(row, shape);
      const problem = `A row of '${table}' could not be migrated. It stays as it was.`;
      this.#report(new OxbowError('bad-migration', problem, { cause }));
      return row;
    }
  }

  #become(form: Form): void {
    const { version, from = version } = form;
    this.#form = form;
    this.#isIdle = !hasSteps(this.#app, Math.min(version, from));
    this.tell(this.#page);
    if (!this.isBehind || this.#isTold) return;
    this.#isTold = true;
    this.#report(new OxbowError(
      'app-outdated',
      `The data is of version ${form.version} of the app, this is version ${this.#app.version}. ` +
        'Run the newer version once your changes are saved.',
    ));
  }
}
