/**
 * Checks in development that a table's schema leaves its own output unchanged. Every `update` of a
 * row runs the schema over the whole row again, so that derived fields follow the others. If a
 * schema turned euros into cents, the amount would be multiplied again whenever the title changes.
 */
import type { Row } from '../../protocol/index.js';
import { sameValue } from '../values/same.js';
import { validate } from '../values/schema.js';
import type { AnySchema } from '../values/schema.js';

export interface Misfit {
  /**
   * The field that the schema would change or refuse. Undefined if the schema does not name one.
   */
  readonly field: string | undefined;
  /**
   * The row as the schema would change it, the schema's issues, or the error that the schema threw.
   */
  readonly becomes: unknown;
}

/** The first field that the schema would change or refuse; undefined if there is none. */
export function misfitOfOwn(schema: AnySchema, row: Row): Misfit | undefined {
  try {
    // Pass a copy, as `update` does: the stored row is frozen, and a schema may write into its
    // input.
    const again = validate(schema, { ...row });
    if (!again.ok) return { field: again.issues[0]?.path, becomes: again.issues };
    // reason: this schema has already returned the stored row, so it returns rows.
    const now = again.value as Row;
    const field = Object.keys({ ...row, ...now }).find((name) => !sameValue(row[name], now[name]));
    return field === undefined ? undefined : { field, becomes: now };
  } catch (error) {
    return { field: undefined, becomes: error };
  }
}
