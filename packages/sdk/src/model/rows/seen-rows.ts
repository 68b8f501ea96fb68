/**
 * The rows of one table that a mutation has read while it writes, in all its spaces. A `put` that
 * moves or copies one of them passes along values that the schema may not know (stored-values.ts),
 * or that a step has yet to convert (failed-rows.ts). Rows are examined only when a `put` needs it.
 */
import type { Row, Value } from '../../protocol/index.js';
import type { AnySchema } from '../values/schema.js';
import { itemsOf, withStripped } from '../values/stripped.js';
import { fillsGap, hasFailed, isCopy, isRepair, notMigrated } from './failed-writes.js';
import type { Reader } from './reader.js';
import { StoredValues } from './stored-values.js';
import type { TableShape } from './table-shape.js';

export class SeenRows {
  readonly rows: Row[] = [];
  /** The spaces that they come from. */
  readonly readers: Reader[] = [];
  #examined = 0;
  /** For each path and unknown value, the last row that has it. */
  #owners: Map<string, Map<string, Row>> | undefined;
  readonly #failed: Row[] = [];
  #lookedUp = 0;

  /** The corrected step would miss the copy. After a change of unit, no schema can notice that. */
  refuseFailedCopy(shape: TableShape, row: Row): void {
    for (const old of this.rows.slice(this.#lookedUp)) {
      if (hasFailed(shape, old, this.readers)) this.#failed.push(old);
    }
    this.#lookedUp = this.rows.length;
    const isUnconverted = this.#failed.some((old) =>
      isCopy(shape, old, row) && !isRepair(shape, old, row) && !fillsGap(shape, old, row));
    if (isUnconverted) throw notMigrated(shape.name);
  }

  /** The rows from which `input` has the values that the schema's `output` lacks. */
  sourcesOf(schema: AnySchema, output: Value, input: Value): ReadonlySet<Row> {
    const owners = (this.#owners ??= new Map<string, Map<string, Row>>());
    for (const row of this.rows.slice(this.#examined)) {
      for (const [place, values] of new StoredValues(schema, row).unknown) {
        const byContent = owners.get(place) ?? new Map<string, Row>();
        for (const value of values) byContent.set(contentOf(value), row);
        owners.set(place, byContent);
      }
    }
    this.#examined = this.rows.length;

    const sources = new Set<Row>();
    withStripped(output, input, (path, value) => {
      const row = owners.get(path.join('.'))?.get(contentOf(value));
      if (row !== undefined) sources.add(row);
      return false;
    });
    return sources;
  }
}

/** Equal for an object and its clone. */
const contentOf = (value: Value): string => JSON.stringify(value, (_name, part: Value) =>
  (typeof part === 'bigint' ? `${part}n` : itemsOf(part) ?? part));
