/**
 * Validates a row that has fields or enum values which its schema refuses because it doesn't know
 * them. A schema that refuses one value skips its refinements and transforms, so it is asked again
 * with those fields removed, and with a known value standing in for each enum value.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { isMap, isSet } from '../../protocol/data/any-realm.js';
import type { Row, Value } from '../../protocol/index.js';
import { copyValue } from './copy.js';
import { OwnValues, parentOf, valueAt, type Path } from './own-values.js';
import { validate, type AnySchema, type Validation } from './schema.js';
import { contentOf, itemsOf, type Fields } from './stripped.js';

export interface Excused {
  readonly output: Fields;
  /** The fields of the row that contain a stand-in, each as the schema got it. */
  readonly enumFields: ReadonlyMap<string, Value>;
}

interface Unknown {
  readonly path: Path;
  /** Undefined for an unknown field. */
  readonly standIn?: Value;
}

/** Decides about a value that the schema refuses. The path has no positions in lists. */
type Excuse = (path: readonly string[], value: Value) => boolean;

/** Says how often a value was stored before the write. The path has no positions in lists. */
type TimesStored = (path: readonly string[], value: Value) => number;

/**
 * Returns undefined if the schema has any other complaint, or if `isExcused` returns false for one
 * of the unknown values. A value that the schema can produce itself (own-values.ts) is excused if
 * it is missing, because a stored row has no undefined fields, or as often as it was stored. Items
 * move within their lists, so only that count shows that a write has set the value in another one.
 */
export function validateExcusing(
  schema: AnySchema, row: Row, isExcused: Excuse, timesStored: TimesStored = () => Infinity,
): Excused | undefined {
  const copy: Fields = Object(copyValue(row));
  const enumFields = new Map<string, Value>();
  const replaced = new Set<string>();
  const own = new OwnValues(row);
  const isStored = claimsOn(row, timesStored);
  // Valibot names only the first unknown key of a strict object, so this may take several rounds.
  for (;;) {
    const result = own.run(schema, copyValue(copy));
    if (!result.issues) return { output: Object(result.value), enumFields };
    const sizeBefore = replaced.size;
    for (const issue of result.issues) {
      const at = Array.from(issue.path ?? [], (part) => (typeof part === 'object' ? part.key : part));
      const unknowns = own.has(at) ? undefined : unknownsIn(issue, at, row);
      if (unknowns === undefined) {
        if (valueAt(row, at) !== undefined && !isStored(at)) return undefined;
        own.fail(at, { ...issue });
      }
      for (const { path, standIn } of unknowns ?? []) {
        if (!isExcused(namesIn(row, path), valueAt(row, path))) return undefined;
        replace(copy, path, standIn);
        replaced.add(JSON.stringify(path));
        const field = String(path[0]);
        if (standIn !== undefined) enumFields.set(field, copy[field]);
      }
    }
    if (own.failed.size > 0 ? !own.next() : replaced.size === sizeBefore) return undefined;
  }
}

/** Leaves out the positions in lists, and the keys of a `Map`. */
const namesIn = (row: Row, path: Path): string[] => path.filter((part, at): part is string =>
  typeof part === 'string' && !isMap(parentOf(row, path.slice(0, at + 1))));

/** Returns a test that grants each stored value to only one place in `row`. */
function claimsOn(row: Row, timesStored: TimesStored): (path: Path) => boolean {
  const claims = new Map<string, number>();
  const granted = new Set<string>();
  return (path) => {
    const place = JSON.stringify(path);
    if (granted.has(place)) return true;
    const names = namesIn(row, path);
    const value = valueAt(row, path);
    const claimed = contentOf([names, value]);
    const times = (claims.get(claimed) ?? 0) + 1;
    if (times > timesStored(names, value)) return false;
    claims.set(claimed, times);
    granted.add(place);
    return true;
  };
}

/** Like `validate`, but accepts the stored values that the schema can produce itself. */
export function validateStored(
  schema: AnySchema, row: Row, timesStored?: TimesStored,
): Validation<Value> {
  const result = validate(schema, copyValue(row));
  const excused = result.ok ? undefined : validateExcusing(schema, row, () => false, timesStored);
  return excused ? { ok: true, value: excused.output } : result;
}

/** Standard Schema doesn't classify its issues, so this reads those of Zod, Valibot and ArkType. */
function unknownsIn(
  issue: StandardSchemaV1.Issue, path: Path, row: Row,
): readonly Unknown[] | undefined {
  const { keys, expected }: Fields = Object(issue);
  const isUnknownField = Array.isArray(keys) || expected === 'never' || expected === 'removed';
  const standIn = isUnknownField ? undefined : firstOptionIn(issue);
  if (!isUnknownField && standIn === undefined) return undefined;

  // Not every path can lead into a `Set` or a `Map`, so an empty one stands in for all of it.
  for (let length = 1; length <= path.length; length++) {
    const outer = Object(valueAt(row, path.slice(0, length)));
    if (isSet(outer)) return [{ path: path.slice(0, length), standIn: new Set() }];
    if (isMap(outer)) return [{ path: path.slice(0, length), standIn: new Map() }];
  }
  if (Array.isArray(keys)) return keys.map((key) => ({ path: [...path, String(key)] }));
  // A missing value, or one of another type, is not a further option of an enum.
  const isOption = typeof valueAt(row, path) === typeof standIn;
  return isUnknownField || isOption ? [{ path, standIn }] : undefined;
}

/** Returns undefined unless the issue is about an enum or a union of literals. */
function firstOptionIn(issue: Value): Value {
  const { values, options, errors, expected, kind }: Fields = Object(issue);
  const firstOfUnion = itemsOf(itemsOf(errors)?.[0])?.[0];
  if (firstOfUnion !== undefined) return firstOptionIn(firstOfUnion);
  const quoted = kind === 'validation' ? undefined : /^\(?"(.*?)"/.exec(String(expected))?.[1];
  return itemsOf(values ?? options)?.[0] ?? quoted;
}

function replace(row: Fields, path: Path, standIn: Value): void {
  const parent = parentOf(row, path);
  const name = path.at(-1) ?? '';
  if (standIn === undefined) Reflect.deleteProperty(parent, name);
  else Reflect.set(parent, name, standIn);
}
