/**
 * Lets the values of a stored row survive a schema that doesn't know them. After a rollback, rows
 * have fields and enum values of a newer release. Storing the schema's output would erase the
 * fields at the next edit, and the enum values would get every edit rejected.
 *
 * Only what the write passes along unchanged is spared. Items move within their lists, so a value
 * counts as unchanged if any item of the stored list has it.
 */
import type { Row, Value } from '../../protocol/index.js';
import { copyValue } from '../values/copy.js';
import { sameValue } from '../values/same.js';
import { resultOf, type AnySchema } from '../values/schema.js';
import { hasFields, itemsOf, withStripped, type Fields } from '../values/stripped.js';

/** A value that the schema refuses. */
interface Complaint {
  readonly path: readonly PropertyKey[];
  /** The path without positions in lists. */
  readonly place: string;
  readonly value: Value;
  /** A value that the schema would accept there, if it names one. */
  readonly standIn: Value;
  /** Only set for Valibot. */
  readonly isUnknownKey: boolean;
}

export class StoredValues {
  readonly #schema: AnySchema;
  readonly #row: Row;
  readonly #complaints: readonly Complaint[];
  /** The values that the schema strips from the stored row, by their paths. */
  readonly unknown = new Map<string, Set<Value>>();

  constructor(schema: AnySchema, row: Row) {
    this.#schema = schema;
    this.#row = row;
    const { output, complaints } = judge(schema, row);
    this.#complaints = complaints;
    const known = output ?? judge(schema, row, complaints).output;
    // Without any output, nothing tells the known fields from the others.
    if (known === undefined) this.#noteAll([], row);
    else withStripped(known, row, (path, value) => this.#note(path, value));
  }

  #note(path: readonly string[], value: Value): false {
    const place = path.join('.');
    this.unknown.set(place, (this.unknown.get(place) ?? new Set()).add(value));
    return false;
  }

  #noteAll(path: readonly string[], value: Value): void {
    this.#note(path, value);
    for (const item of itemsOf(value) ?? []) this.#noteAll(path, item);
    if (hasFields(value)) for (const name in value) this.#noteAll([...path, name], value[name]);
  }

  /**
   * Returns the schema's output with the unknown values that `input` has from the stored row. A
   * field that the schema knows but drops, such as one of another variant of a union, stays out.
   */
  restore(output: Value, input: Value): Value {
    return withStripped(output, input, (path, value) => {
      const stored = this.unknown.get(path.join('.'));
      return !!stored && (stored.has(value) || [...stored].some((one) => sameValue(one, value)));
    });
  }

  /** The row to store although the schema refuses `input`. Undefined if the write is at fault. */
  excuse(input: Value): Value {
    if (this.#complaints.length === 0 || !hasFields(input)) return undefined;
    const { complaints } = judge(this.#schema, input);
    const isOld = ({ place, value }: Complaint): boolean =>
      this.#complaints.some((old) => old.place === place && sameValue(old.value, value));
    if (!complaints.every(isOld)) return undefined;

    // A schema that refuses one value strips nothing and skips its refinements, so ask it again.
    const again = judge(this.#schema, input, complaints);
    const places = new Set(complaints.map(({ place }) => place));
    if (again.complaints.some(({ place }) => !places.has(place))) return undefined;
    // If there is still no output, nothing strips the fields that the write adds.
    const isStray = (name: string): boolean => !(name in this.#row) && input[name] !== undefined
      && !judge(this.#schema, { ...input, [name]: NaN }).complaints
        .some(({ path }) => path[0] === name);
    if (again.output === undefined && Object.keys(input).some(isStray)) return undefined;
    const row: Fields = { ...Object(this.restore(again.output ?? input, input)) };
    // Neither a stand-in nor anything that was derived from it may be stored.
    for (const name of Object.keys({ ...row, ...input })) {
      const isRefused = complaints.some(({ path }) => path[0] === name);
      if (!isRefused && !sameValue(input[name], this.#row[name])) continue;
      if (input[name] === undefined) Reflect.deleteProperty(row, name);
      else row[name] = input[name];
    }
    return row;
  }
}

/** Validates a copy of the row, in which the values of `replaced` have made way for stand-ins. */
function judge(
  schema: AnySchema, row: Row, replaced: readonly Complaint[] = [],
): { readonly output?: Value; readonly complaints: readonly Complaint[] } {
  const copy = copyValue(row);
  for (const { path, standIn } of replaced) {
    const [parent, name = ''] = [Object(valueAt(copy, path.slice(0, -1))), path.at(-1)];
    if (standIn === undefined) Reflect.deleteProperty(parent, name);
    else Reflect.set(parent, name, standIn);
  }
  const result = resultOf(schema, copy);
  if (!result.issues) return { output: result.value, complaints: [] };
  const complaints = [...result.issues].flatMap((issue) => {
    const at = Array.from(issue.path ?? [], (part) => (typeof part === 'object' ? part.key : part));
    // Zod names the unknown keys of a strict object in `keys`, and those of an enum in `values`.
    // Valibot and ArkType quote the latter in `expected`.
    const { keys, values, expected }: Fields = Object(issue);
    const standIn = itemsOf(values)?.[0] ?? /"(.*?)"/.exec(String(expected))?.[1];
    const paths = Array.isArray(keys) ? keys.map((key) => [...at, String(key)]) : [at];
    return paths.map((path) => ({
      path, place: path.filter((part) => typeof part === 'string').join('.'),
      value: valueAt(row, path), standIn, isUnknownKey: expected === 'never',
    }));
  });
  // Valibot names only the first unknown key of a strict object, so ask again without that one.
  const tried = new Set(replaced.map(({ path }) => path.join('.')));
  const fresh = complaints.filter(({ path, isUnknownKey }) => isUnknownKey && !tried.has(path.join('.')));
  if (fresh.length === 0) return { complaints };
  const further = judge(schema, row, [...replaced, ...fresh]).complaints;
  return { complaints: [...complaints, ...further.filter(({ isUnknownKey }) => isUnknownKey)] };
}

/** A path cannot lead into a `Map` or a `Set`, so it ends there. */
const valueAt = (value: Value, path: readonly PropertyKey[]): Value =>
  path.reduce<Value>((outer, part) =>
    (hasFields(outer) || Array.isArray(outer) ? Reflect.get(outer, part) : outer), value);
