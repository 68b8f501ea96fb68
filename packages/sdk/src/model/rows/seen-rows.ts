/**
 * The rows of one table that a mutation has read while it writes, in all its spaces. A `put` that
 * moves or copies one of them passes along values that the schema may not know (stored-values.ts).
 * The rows are indexed by path and value, so that a `put` runs the schema on none but its sources.
 */
import type { Row, Value } from '../../protocol/index.js';
import { itemsOf, valuesAt } from '../values/stripped.js';

export class SeenRows {
  readonly rows: Row[] = [];
  /** For each path, an index of the first `count` rows. */
  #indexes: Map<string, { count: number; readonly byContent: Map<string, Row> }> | undefined;

  /** The last row that has this value at this path. */
  lastWith(path: readonly string[], value: Value): Row | undefined {
    const place = path.join('.');
    const index = this.#indexes?.get(place) ?? { count: 0, byContent: new Map<string, Row>() };
    (this.#indexes ??= new Map()).set(place, index);
    for (const row of this.rows.slice(index.count)) {
      for (const one of valuesAt(row, path)) index.byContent.set(contentOf(one), row);
    }
    index.count = this.rows.length;
    return index.byContent.get(contentOf(value));
  }
}

/** Equal for an object and its clone. */
const contentOf = (value: Value): string => JSON.stringify(value, (_name, part: Value) =>
  (typeof part === 'bigint' ? `${part}n` : itemsOf(part) ?? part));
