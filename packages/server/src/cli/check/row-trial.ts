/**
 * Tries an app's steps and schemas on stored rows, without writing anything. It takes the records
 * of a backup or a snapshot in their order and keeps none of the app's rows, so a space may be
 * larger than the memory.
 */
import {
  decodeRows, errorMessage, fieldText, FORM_TABLE, MIGRATION_TABLE, sameValue, validate,
  validateStored, versionOfRow, type AppDefinition, type KeyText, type Row, type TableShape,
} from '@oxbow/sdk/internal';
import {
  hasFields, reviewedMigration, type LeftToSchema,
} from '../../space/running/left-to-schema.js';
import { ifReadable } from '../../space/store/stored-commits.js';
import type { TravellingRecord } from '../../store/records/state-chunks.js';
import {
  isRowKey, isSpaceKey, spaceNumberOf, spaceOf, tableOf,
} from '../../store/records/store-keys.js';
import { readSpaceRecord, textOf } from '../../store/records/store-records.js';
import { addStep } from '../../releases/finding.js';

export interface StoredRow {
  readonly space: string;
  readonly table: string;
  readonly key: KeyText;
  readonly row: Row;
  /** The version of the app that the row belongs to. */
  readonly version: number;
}

export class StoredRows {
  readonly #spaces = new Map<number, string>();
  #space: string | undefined;
  /** The current space's notes on its migrations. Their tables sort before those of the app. */
  readonly #notes = new Map<string, Row>();
  readonly #noted = { row: (table: string, key: KeyText) => this.#notes.get(`${table} ${key}`) };

  /** Yields the app's rows. Those that can't be decoded are reported by the backup or the store. */
  *among(records: readonly TravellingRecord[]): Generator<StoredRow> {
    for (const { key: bytes, value } of records) {
      if (isSpaceKey(bytes)) {
        const { number, isMoved } = readSpaceRecord(bytes, value.toString());
        if (isMoved !== true) this.#spaces.set(number, spaceOf(bytes));
      }
      const space = isRowKey(bytes) ? this.#spaces.get(spaceNumberOf(bytes)) : undefined;
      if (space === undefined) continue;
      if (space !== this.#space) this.#notes.clear();
      this.#space = space;
      const table = tableOf(bytes);
      for (const [key, row] of ifReadable(() => decodeRows(`[${textOf(value)}]`)) ?? []) {
        if (table === FORM_TABLE || table === MIGRATION_TABLE) this.#notes.set(`${table} ${key}`, row);
        if (table.startsWith('.')) continue;
        yield { space, table, key, row, version: versionOfRow(this.#noted, table, key, row) };
      }
    }
  }
}

export interface Misfit {
  readonly kind: 'newer' | 'key' | 'step' | 'schema';
  readonly problem: string;
  readonly cure: string;
}

interface Fit {
  readonly kind: 'fits';
  readonly migrated: Row;
  readonly left?: LeftToSchema;
}

export type Trial = Misfit | Fit;

/** `next` is the lowest version that a new step could have. */
export function tryRow(
  app: AppDefinition, shape: TableShape, { table, key, row, version }: StoredRow, next: number,
): Trial {
  if (version > app.version) {
    const problem = `the rows were migrated, so they belong to version ${version}, and the app has version ${app.version}`;
    return { kind: 'newer', problem, cure: 'Go back to the newer app.' };
  }
  if (fieldText(row[shape.key]) !== key) {
    const problem = `the key was not '${shape.key}' when it was written`;
    return { kind: 'key', problem, cure: 'A key cannot change: give the table a new name.' };
  }
  let fit: Fit;
  try {
    fit = { kind: 'fits', ...reviewedMigration(shape, row, version, app.version) };
  } catch (error) {
    return { kind: 'step', problem: `a step fails (${errorMessage(error)})`, cure: `Correct \`migrate\` of '${table}'.` };
  }
  // `migrateRow` has validated what a step returned.
  const problem = fit.migrated === row ? issueOf(shape, row) : undefined;
  if (problem === undefined) return fit;
  return { kind: 'schema', problem, cure: addStep(table, app.version, Math.max(next, version + 1)) };
}

function issueOf({ schema }: TableShape, row: Row): string | undefined {
  if (schema === undefined) return undefined;
  try {
    const result = validateStored(schema, row);
    if (!result.ok) {
      return `the schema refuses ${result.issues.map(({ path, message }) =>
        `${path === '' ? 'the row' : `'${path}'`} (${message})`).join(' and ')}`;
    }
    // The default of a field is filled in only when a row is written.
    const lacking = fieldMissingIn(row, result.value);
    if (lacking !== undefined) return `the field '${lacking}' is missing`;
    // The next edit stores this output, and the edit after it starts from there.
    const again = sameValue(row, result.value) ? result : validate(schema, result.value);
    return again.ok ? undefined : `the schema transforms '${again.issues[0]?.path}' into a value that it refuses`;
  } catch (error) {
    return `the schema throws (${errorMessage(error)})`;
  }
}

function fieldMissingIn(stored: unknown, parsed: unknown): string | undefined {
  if (stored === parsed || !hasFields(stored) || !hasFields(parsed)) return undefined;
  for (const [name, value] of Object.entries(parsed)) {
    if (value !== undefined && !(name in stored)) return name;
    const inner = fieldMissingIn(stored[name], value);
    if (inner !== undefined) return `${name}.${inner}`;
  }
  return undefined;
}
