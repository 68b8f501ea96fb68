/**
 * Migrates rows that older versions of the app wrote. Each table says how a row of one version
 * becomes a row of the next (`migrate`).
 *
 * A space records which version its committed rows belong to. We call this the *form* of the rows.
 * It is stored in one row of a table that no app can name. The server migrates a space by ordinary
 * commits, in pieces, before it executes anything else there (docs/decisions/migrating-rows.md). A
 * replica whose app is newer than the server's migrates only the rows that it shows.
 */
import { OxbowError } from '../../protocol/index.js';
import type { Effect, KeyText, Row } from '../../protocol/index.js';
import { copyValue } from '../values/copy.js';
import { keyText } from '../values/key.js';
import { issuesText } from '../values/schema.js';
import { withStripped } from '../values/stripped.js';
import { isPromise } from '../values/synchronous.js';
import { SeenRows } from '../rows/seen-rows.js';
import { validateStored } from '../values/unknown-values.js';
import { MIGRATION_TABLE } from '../rows/failed-rows.js';
import { keyOfRow } from '../rows/table-shape.js';
import type { Shapes, TableShape } from '../rows/table-shape.js';

/** Tables of apps cannot have a dot in their name, so no app can use this table. */
export const FORM_TABLE = '.form';
const FORM_KEY: KeyText = keyText('form');

/** True for the tables that must be read before any other row can be migrated. */
export const isAboutForm = (table: string): boolean =>
  table === FORM_TABLE || table === MIGRATION_TABLE;

/** The version of the app to which the rows of a space belong: that of their last step. */
export interface Form {
  readonly version: number;
  /**
   * Set only while the server migrates the space. The rows up to `until`, in the order of tables
   * and keys, already have the new `version`. The other rows still have the version `from`.
   */
  readonly from?: number;
  readonly until?: readonly [table: string, key: KeyText];
  /** Older versions of the app misread these rows, and may not write once they have them. */
  readonly minVersion?: number;
}

/** The form of a space that does not record one: its rows are older than any migration. */
export const FIRST_FORM: Form = { version: 1 };

/** Anything that finds rows by key, such as tables or a stored space. */
interface Rows {
  row(table: string, key: KeyText): Row | undefined;
}

export const formRowOf = (rows: Rows): Row | undefined => rows.row(FORM_TABLE, FORM_KEY);

export function formOf(rows: Rows): Form {
  return readForm(formRowOf(rows)) ?? FIRST_FORM;
}

/**
 * Reads the row that records the version of the rows. Only the server writes this row, by
 * `formEffect`. If a dishonest peer has sent other contents, they are ignored.
 */
function readForm(row: Row | null | undefined): Form | undefined {
  const { version, from, until, minVersion } = row ?? {};
  if (typeof version !== 'number') return undefined;
  const form = typeof minVersion === 'number' ? { version, minVersion } : { version };
  if (typeof from !== 'number' || !Array.isArray(until)) return form;
  const [table, key]: readonly unknown[] = until;
  if (typeof table !== 'string' || typeof key !== 'string') return form;
  return { ...form, from, until: [table, key] };
}

/** `ran`: see steps-run.ts. */
export const formEffect = (form: Form & { readonly ran?: object }): Effect =>
  ({ table: FORM_TABLE, key: FORM_KEY, row: { ...form } });

/** Returns the form that these effects write, or undefined if they do not write one. */
export function formIn(effects: readonly Effect[]): Form | undefined {
  for (const { table, row } of effects) {
    if (table === FORM_TABLE) return readForm(row);
  }
  return undefined;
}

/** True if a table has a migration to a version above `above`, up to the app's own version. */
export function hasSteps(
  { shapes, version }: Shapes & { readonly version: number }, above: number,
): boolean {
  for (const { steps } of shapes.values()) {
    for (const step of steps.keys()) if (step > above && step <= version) return true;
  }
  return false;
}

/** The version of the app to which the row with this key belongs. */
export function formAt({ version, from, until }: Form, table: string, key: KeyText): number {
  if (from === undefined || until === undefined) return version;
  const [lastTable, lastKey] = until;
  const isMigrated = table < lastTable || (table === lastTable && key <= lastKey);
  return isMigrated ? version : from;
}

/** Oxbow's own mutations, such as those of locks and jobs, work whatever `minVersion` says. */
export const isBuiltIn = (mutation: string): boolean => /^(\.|oxbow[A-Z])/.test(mutation);

/**
 * Migrates a row from the version `from` to the version `to`. Returns the same object if there is
 * no step between them. Errors: `bad-migration`.
 */
export function migrateRow(shape: TableShape, row: Row, from: number, to: number): Row {
  return acceptResult(shape, row, runSteps(shape, row, from, to), to);
}

/** The first half of `migrateRow`, which the schema has no part in. */
export function runSteps(shape: TableShape, row: Row, from: number, to: number): Row {
  let migrated = row;
  for (let version = from + 1; version <= to; version++) {
    const step = shape.steps.get(version);
    if (step === undefined) continue;
    /**
     * The migration step gets a copy of the row, and its result is copied, too. So it cannot change
     * a stored row, not even later.
     */
    const given = step(mustBeRow(shape, copyValue(migrated)));
    if (isPromise(given)) throw bad(shape, 'gave a promise');
    migrated = mustBeRow(shape, copyValue(given));
  }
  return migrated;
}

/** The second half of `migrateRow`: returns what is stored for the result of the steps. */
export function acceptResult(shape: TableShape, row: Row, result: Row, to: number): Row {
  if (result === row) return row;
  const migrated = validated(shape, row, result, to);
  if (keyOfRow(shape, migrated) !== keyOfRow(shape, row)) {
    throw bad(shape, 'gave a row with another key');
  }
  return migrated;
}

/**
 * Applies the schema, which describes only the result of the table's last step. Fields that it
 * doesn't know stay, because a step may have kept them for older pages.
 */
function validated(shape: TableShape, old: Row, row: Row, version: number): Row {
  if (shape.schema === undefined || Math.max(...shape.steps.keys()) > version) return row;
  const stored = new SeenRows([old]);
  // A step may split an item of a list, and so pass one stored value along several times.
  const result = validateStored(
    shape.schema, row, (path, value) => (stored.lastWith(path, value) ? Infinity : 0),
  );
  if (!result.ok) throw bad(shape, `gave a row that its schema refuses (${issuesText(result.issues)})`);
  return mustBeRow(shape, copyValue(withStripped(result.value, row)));
}

function mustBeRow(shape: TableShape, value: unknown): Row {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
    // reason: an object with named fields, as `put` takes it.
    return value as Row;
  }
  throw bad(shape, 'gave no row');
}

const bad = (shape: TableShape, problem: string): OxbowError =>
  new OxbowError('bad-migration', `Migrating a row of '${shape.name}' ${problem}. It stays as it was.`);
