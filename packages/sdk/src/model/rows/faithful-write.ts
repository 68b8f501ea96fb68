/**
 * A write stores what it was given, or fails. A schema could otherwise drop a field that the
 * mutation has just added, or turn euros into cents again each time that the row is put back.
 * Values that are stored already are never the cause, so a stored row stays editable.
 */
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import type { Row, Value } from '../../protocol/index.js';
import { sameValue } from '../values/same.js';
import { validate, type AnySchema } from '../values/schema.js';
import { hasFields, withStripped } from '../values/stripped.js';
import { validateExcusing } from '../values/unknown-values.js';

/** What a mutation has passed to `put` or `update`, and the row that is about to be stored. */
export interface CheckedWrite {
  readonly table: string;
  readonly input: Value;
  readonly row: Value;
}

/** `wasStored` tells the values that the write only passes along. Errors: `bad-row`. */
export function mustDropNothing(
  { table, input, row }: CheckedWrite,
  wasStored: (path: readonly string[], value: Value) => boolean,
): void {
  withStripped(row, input, (path, value) => {
    if (wasStored(path, value)) return false;
    throw new OxbowError(
      'bad-row',
      explain(() => `Cannot write to '${table}': its schema would drop '${path.join('.')}'. Add that field to the schema, or leave it out of the row.`),
    );
  });
}

/** The fields that the schema has changed must survive it. Errors: `schema-not-idempotent`. */
export function mustBeSettled(schema: AnySchema, { table, input, row }: CheckedWrite): void {
  if (!hasFields(row) || !hasFields(input)) return;
  let again: Row | undefined;
  for (const field of Object.keys(row)) {
    if (sameValue(row[field], input[field])) continue;
    again ??= outputFor(schema, row);
    if (sameValue(again[field], row[field])) continue;
    throw new OxbowError(
      'schema-not-idempotent',
      explain(() => `Cannot write to '${table}': its schema would change '${field}' again at the next write. Transform the value in the mutation's args or in apply.`),
    );
  }
}

/** Returns the row itself if the schema refuses it, which a later write would report by itself. */
function outputFor(schema: AnySchema, row: Row): Row {
  // A schema may write into its input.
  const result = validate(schema, { ...row });
  const output = result.ok ? result.value : validateExcusing(schema, row, () => true)?.output;
  const whole = withStripped(output, row);
  return hasFields(whole) ? whole : row;
}
