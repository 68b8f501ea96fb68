/**
 * Reads the patch of `tx.<table>.update`. A patch is often built from arguments that the caller may
 * have left out, so `undefined` can't say whether a field should stay or go, and is refused.
 */
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import type { Fields } from '../values/stripped.js';

/**
 * In the patch of `update`, removes an optional field from the row.
 *
 * @example
 * ```ts
 * tx.job.update(id, { due: REMOVE });
 * ```
 */
export const REMOVE: unique symbol = Symbol.for('oxbow.remove');

/** Returns the fields that the patch sets, where undefined means removal. Errors: `bad-row`. */
export function changesIn(patch: object, table: string): Fields {
  const changes: Fields = { ...patch };
  for (const field of Object.keys(changes)) {
    if (changes[field] === undefined) {
      throw new OxbowError(
        'bad-row',
        explain(() => `Cannot update '${table}': '${field}' is undefined. Leave it out of the patch to keep the field, or pass REMOVE to remove it.`),
      );
    }
    if (changes[field] === REMOVE) changes[field] = undefined;
  }
  return changes;
}
