/**
 * The rows of one table that a mutation has read while it writes, in all its spaces. A `put` that
 * moves or copies one of them passes along values that the schema may not know (stored-values.ts).
 * The rows are indexed by path and value, so that a `put` runs the schema on none but its sources,
 * and a long list is not searched again for each of its items.
 */
import type { Row, Value } from '../../protocol/index.js';
import { contentOf, valuesAt } from '../values/stripped.js';

interface Found {
  readonly last: Row;
  readonly times: number;
}

/** The values at one path. */
interface Index {
  /** How many entries of `rows` it covers. A row that was read twice has two entries. */
  count: number;
  readonly known: Set<Row>;
  readonly byContent: Map<string, Found>;
}

export class SeenRows {
  #indexes: Map<string, Index> | undefined;

  constructor(readonly rows: Row[] = []) {}

  /** The last row that has this value at this path. */
  lastWith(path: readonly string[], value: Value): Row | undefined {
    return this.#find(path, value)?.last;
  }

  /** How often the rows have this value at this path, which may lead through lists. */
  timesOf(path: readonly string[], value: Value): number {
    return this.#find(path, value)?.times ?? 0;
  }

  #find(path: readonly string[], value: Value): Found | undefined {
    const place = path.join('.');
    const index: Index = this.#indexes?.get(place)
      ?? { count: 0, known: new Set(), byContent: new Map() };
    (this.#indexes ??= new Map()).set(place, index);
    const { known, byContent } = index;
    for (const row of this.rows.slice(index.count)) {
      const added = known.has(row) ? 0 : 1;
      known.add(row);
      for (const content of valuesAt(row, path).map(contentOf)) {
        byContent.set(content, { last: row, times: (byContent.get(content)?.times ?? 0) + added });
      }
    }
    index.count = this.rows.length;
    return byContent.get(contentOf(value));
  }
}
