/**
 * Keeps a schema from changing stored values that a write doesn't touch. After a rollback, rows
 * have fields and enum values of a newer release. Storing the schema's output would erase those
 * fields and coerce others, and the enum values would get every edit rejected.
 *
 * Items move within their lists, so a value is untouched if any item of the stored list has it.
 */
import type { Row, Value } from '../../protocol/index.js';
import { sameValue } from '../values/same.js';
import type { AnySchema } from '../values/schema.js';
import { contentOf, hasFields, itemsOf, withStripped, type Fields } from '../values/stripped.js';
import { validateExcusing, type Excused } from '../values/unknown-values.js';
import { SeenRows } from './seen-rows.js';

export class StoredValues {
  readonly row: Row;
  /** What the schema makes of the row. Undefined if the row breaks one of its rules. */
  readonly #unpatched: Excused | undefined;
  /** The fields and enum values that the schema doesn't know, by path and content. */
  readonly unknown = new Map<string, Map<string, Value[]>>();

  constructor(schema: AnySchema, row: Row) {
    this.row = row;
    this.#unpatched = validateExcusing(schema, row, (path, value) => this.#note(path, value));
    // Without any output, nothing tells the known fields from the others.
    if (this.#unpatched === undefined) this.#noteAll([], row);
    else withStripped(this.#unpatched.output, row, (path, value) => this.#note(path, value));
  }

  #note(path: readonly string[], value: Value): true {
    const place = path.join('.');
    const content = contentOf(value);
    const byContent = this.unknown.get(place) ?? new Map<string, Value[]>();
    const alike = byContent.get(content) ?? [];
    alike.push(value);
    this.unknown.set(place, byContent.set(content, alike));
    return true;
  }

  #noteAll(path: readonly string[], value: Value): void {
    this.#note(path, value);
    for (const item of itemsOf(value) ?? []) this.#noteAll(path, item);
    if (hasFields(value)) for (const name in value) this.#noteAll([...path, name], value[name]);
  }

  /** False for a field that the schema knows but drops, as in another variant of a union. */
  hasUnknown(path: readonly string[], value: Value): boolean {
    const alike = this.unknown.get(path.join('.'))?.get(contentOf(value)) ?? [];
    return alike.some((one) => sameValue(one, value));
  }

  /**
   * Says why the schema has changed a field that the write doesn't touch: because of the `write`,
   * as with a derived field, or because it would have changed the `stored` value anyway.
   */
  causeOfChange(name: string, { output, enumFields }: Excused): 'write' | 'stored' | 'unclear' {
    const unpatched = this.#unpatched;
    if (unpatched === undefined) return 'unclear';
    if (sameValue(unpatched.output[name], this.row[name])) return 'write';
    const isAlike = sameValue(unpatched.output[name], output[name]);
    // The field may be derived from a stand-in, whose result must not be stored or relied on.
    const hasSameStandIns = enumFields.size === unpatched.enumFields.size;
    if (isAlike) return hasSameStandIns ? 'stored' : 'unclear';
    return enumFields.size === 0 ? 'write' : 'unclear';
  }
}

/** The rows whose values a write may pass along. The schema runs only on those that it does. */
export class Sources {
  hasUsedOld = false;
  readonly #examined = new Map<Row, StoredValues>();
  readonly #replaced: SeenRows;

  constructor(readonly schema: AnySchema, readonly old?: Row, readonly seen?: SeenRows) {
    this.#replaced = new SeenRows(old && [old]);
  }

  examine(row: Row): StoredValues {
    const stored = this.#examined.get(row) ?? new StoredValues(this.schema, row);
    this.#examined.set(row, stored);
    return stored;
  }

  /** The replaced row is often among those that were read, so the two counts are not added. */
  timesOf(path: readonly string[], value: Value): number {
    return Math.max(this.#replaced.timesOf(path, value), this.seen?.timesOf(path, value) ?? 0);
  }

  /** Returns the row that has this unknown value, if there is one. */
  of(path: readonly string[], value: Value): Row | undefined {
    if (this.old && this.examine(this.old).hasUnknown(path, value)) {
      this.hasUsedOld = true;
      return this.old;
    }
    const other = this.seen?.lastWith(path, value);
    return other && this.examine(other).hasUnknown(path, value) ? other : undefined;
  }
}

/** The stored row and the patch of an `update`. */
export type Edit = Readonly<Record<'old' | 'patch', Row>>;

/**
 * Returns the schema's output with the stored values that `input` passes along. Returns undefined
 * if the write breaks a rule, or if it is unclear what the schema would make of it.
 */
export function rowToStore(
  sources: Sources, write: { input: Row; output?: Fields | undefined; edit?: Edit | undefined },
): Row | undefined {
  const { input, edit } = write;
  let originRow = edit?.old;
  const valid = write.output ? { output: write.output, enumFields: new Map<string, Value>() }
    : validateExcusing(sources.schema, input, (path, value) => {
      const source = sources.of(path, value);
      originRow ??= source;
      return source !== undefined;
    }, (path, value) => sources.timesOf(path, value));
  if (valid === undefined) return undefined;
  const { output, enumFields } = valid;
  const whole = withStripped(output, input, (path, value) => !!sources.of(path, value));
  const row: Fields = { ...Object(whole) };
  // A `put` is the schema's to change, unless a stand-in could be the cause.
  if (originRow === undefined || (!edit && enumFields.size === 0)) return row;

  const origin = sources.examine(originRow);
  // Defaults are filled in, unless they may be derived from a stand-in.
  for (const name of Object.keys({ ...origin.row, ...(enumFields.size > 0 && row) })) {
    const old = origin.row[name];
    if (enumFields.has(name)) continue;
    const isUntouched = edit ? !(name in edit.patch) : sameValue(input[name], old);
    if (isUntouched && !sameValue(row[name], old)) {
      const cause = origin.causeOfChange(name, valid);
      if (cause === 'unclear') return undefined;
      if (cause === 'stored') row[name] = old;
    }
  }
  for (const [name, withStandIns] of enumFields) {
    // If the schema has changed the list or object around a stand-in, its place is unknown.
    const isTouched = !sameValue(input[name], origin.row[name]);
    const expected = withStripped(withStandIns, input[name]);
    if (isTouched && !sameValue(row[name], expected)) return undefined;
    row[name] = input[name];
  }
  return row;
}
