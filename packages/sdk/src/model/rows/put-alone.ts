/**
 * Runs `put` outside of any mutation, for rows that enter a space by an import. Because it is the
 * real `put`, such a row gets the same defaults and passes the same checks as any other.
 */
import { invariant, type Effect, type Row } from '../../protocol/index.js';
import { validate } from '../values/schema.js';
import { withStripped } from '../values/stripped.js';
import { TableAccess } from './table-access.js';
import type { TableShape } from './table-shape.js';
import { Tables } from './tables.js';
import { Transaction } from './transaction.js';

/** Returns what `put` writes to an empty table. Errors: those of `put`. */
export function putAlone(shape: TableShape, input: Row): Effect & { readonly row: Row } {
  const empty = new Tables({ shapes: new Map([[shape.name, shape]]) });
  const transaction = new Transaction(empty, undefined);
  transaction.enter('writing');
  new TableAccess(transaction, shape).put(input);
  const [effect] = transaction.effects();
  invariant(effect?.row, 'a put that returns has written a row');
  return { table: effect.table, key: effect.key, row: effect.row };
}

/** The paths of the fields that the schema would drop, without their positions in lists. */
export function fieldsDroppedBy({ schema }: TableShape, input: Row): readonly string[] {
  const result = schema && validate(schema, input);
  if (!result?.ok) return [];
  const dropped = new Set<string>();
  withStripped(result.value, input, (path) => {
    dropped.add(path.join('.'));
    return false;
  });
  return [...dropped];
}
