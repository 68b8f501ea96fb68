/**
 * Tells a write that repairs a row whose migration has failed (failed-rows.ts) from one that would
 * pass its old values off as converted.
 */
import { OxbowError, type Row } from '../../protocol/index.js';
import { sameValue } from '../values/same.js';
import { validate } from '../values/schema.js';
import { failedRowsOf, failedVersion } from './failed-rows.js';
import type { Reader } from './reader.js';
import { keyOfRow, type TableShape } from './table-shape.js';

/** The list of failed rows stays out of the read set: a row leaves it only by being written. */
export function hasFailed(shape: TableShape, row: Row, readers: readonly Reader[]): boolean {
  return shape.steps.size > 0 && shape.key in row && readers.some((reader) =>
    failedVersion(failedRowsOf(reader), shape.name, keyOfRow(shape, row), row));
}

/** A copy may get a new key and title, but it keeps all fields and at least half their values. */
export function isCopy({ key }: TableShape, old: Row, row: Row): boolean {
  const fields = Object.keys(old).filter((field) => field !== key);
  const unchanged = fields.filter((field) => sameValue(old[field], row[field]));
  return fields.every((field) => field in row) && unchanged.length * 2 >= (fields.length || 1);
}

export const isRepair = ({ schema }: TableShape, old: Row, row: object): boolean =>
  schema !== undefined && !validate(schema, { ...old }).ok && validate(schema, { ...row }).ok;

/** True if `row` has a value of its own for a field that `old` could only get as a default. */
export function fillsGap({ schema }: TableShape, old: Row, row: Row): boolean {
  if (schema === undefined) return false;
  const result = validate(schema, { ...old });
  return result.ok && Object.entries(Object(result.value)).some(([field, value]) =>
    !(field in old) && !sameValue(row[field] ?? value, value));
}

export const notMigrated = (table: string): OxbowError => new OxbowError(
  'row-not-migrated',
  `Cannot edit this row of '${table}', because its migration has failed. Correct the step, or replace the row.`,
);
