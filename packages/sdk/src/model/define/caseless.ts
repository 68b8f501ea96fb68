/**
 * `caseless()` makes an index ignore letter case and accents in one field. It brings the folding
 * with it, so a page whose app doesn't use it doesn't load those tables.
 */
import type { CaselessPart } from '../rows/table-shape.js';
import { foldText } from '../values/folding.js';

/** The part of an index that {@link caseless} returns. */
export interface Caseless<F extends string> extends CaselessPart {
  readonly field: F;
}

/**
 * Makes an index ignore letter case and accents in a string field. That holds for its order, for
 * the values that you look up, and for `unique`. The row keeps its text as it was written.
 *
 * @example
 * ```ts
 * table({ schema: Product, key: 'id', indexes: { bySku: [caseless('sku')] }, unique: ['bySku'] });
 * ```
 */
export function caseless<const F extends string>(field: F): Caseless<F> {
  return { field, fold: (value) => (typeof value === 'string' ? foldText(value) : value) };
}
