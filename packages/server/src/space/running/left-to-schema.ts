/**
 * Finds a `migrate` step that leaves part of its work to the table's schema, such as filling in a
 * default. Only the present schema exists, so a space that stays closed until the next step never
 * gets that part, and its rows end up different from those of a space that was open.
 */
import { acceptResult, runSteps, sameValue, type Row, type TableShape } from '@oxbow/sdk/internal';

export interface LeftToSchema {
  readonly table: string;
  /** The table's last step, which is the one whose result the schema sees. */
  readonly step: number;
  /** Such as `job.parts[].count`. */
  readonly field: string;
}

/** Like `migrateRow`, but `left` is set unless the schema takes the steps' result as it is. */
export function reviewedMigration(
  shape: TableShape, row: Row, from: number, to: number,
): { readonly migrated: Row; readonly left?: LeftToSchema } {
  const result = runSteps(shape, row, from, to);
  const migrated = acceptResult(shape, row, result, to);
  const path = differenceIn(result, migrated);
  if (path === undefined) return { migrated };
  const { name: table, steps } = shape;
  return { migrated, left: { table, step: Math.max(...steps.keys()), field: table + path } };
}

function differenceIn(result: unknown, stored: unknown): string | undefined {
  if (sameValue(result, stored)) return undefined;
  if (!hasFields(result) || !hasFields(stored)) return '';
  for (const [name, value] of Object.entries(stored)) {
    const inner = differenceIn(result[name], value);
    if (inner !== undefined) return `${Array.isArray(stored) ? '[]' : `.${name}`}${inner}`;
  }
  return '';
}

/** True for plain objects and arrays, as opposed to values such as dates and bytes. */
export const hasFields = (value: unknown): value is Readonly<Record<string, unknown>> =>
  Array.isArray(value) || Object.prototype.toString.call(value) === '[object Object]';
