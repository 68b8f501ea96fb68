/**
 * Finds the properties that a schema has stripped from a value. Standard Schema cannot list the
 * properties that a schema knows, so this compares its input with its output.
 */
import { isMap, isRecord, isSet } from '../../protocol/data/any-realm.js';
import type { Value } from '../../protocol/index.js';

export type Fields = Record<string, Value>;

/** Decides about a stripped value. `path` has names of properties, but no positions in lists. */
type IsKept = (path: readonly string[], value: Value, holder: Fields) => boolean;

const isObject = (value: Value): value is object => typeof value === 'object' && value !== null;

export const hasFields = (value: Value): value is Fields => isObject(value) && isRecord(value);

/** The values in a list, `Set` or `Map`. Returns undefined for anything else. */
export function itemsOf(value: Value): readonly Value[] | undefined {
  if (Array.isArray(value)) return value;
  const isCollection = isObject(value) && !isRecord(value) && (isSet(value) || isMap(value));
  return isCollection ? [...value.values()] : undefined;
}

/** A path has no positions in lists, so it leads to all their items. */
export function valuesAt(value: Value, path: readonly string[]): readonly Value[] {
  const inItems = itemsOf(value)?.flatMap((item) => valuesAt(item, path)) ?? [];
  const name = path[0];
  if (name === undefined) return [value, ...inItems];
  return hasFields(value) && name in value ? valuesAt(value[name], path.slice(1)) : inItems;
}

/** A text by which to look up a value. It is equal for an object and its clone. */
export const contentOf = (value: Value): string => JSON.stringify(value, (_name, part: Value) => {
  if (typeof part === 'bigint') return `${part}n`;
  if (!hasFields(part)) return itemsOf(part) ?? part;
  return Object.fromEntries(Object.keys(part).sort().map((name) => [name, part[name]]));
});

/** A quick test for the path of every write. If it returns false, nothing was stripped. */
function mayLack(output: Value, input: Value): boolean {
  if (output === input || !isObject(input)) return false;
  if (Array.isArray(input)) {
    return !Array.isArray(output) || input.some((item, at) => mayLack(output[at], item));
  }
  if (!hasFields(input) || !isObject(output)) return true;
  const fields: Fields = Object(output);
  for (const name in input) {
    const valid = fields[name];
    if (valid !== input[name] && (!isObject(valid) || mayLack(valid, input[name]))) return true;
  }
  return false;
}

/** Puts stripped properties back into a copy of `output`. Returns `output` if there are none. */
export function withStripped(
  output: Value, input: Value, isKept: IsKept = () => true, path: readonly string[] = [],
): Value {
  if (!isObject(output) || !mayLack(output, input)) return output;
  if (!hasFields(output)) return withStrippedInItems(output, input, isKept, path);
  if (!hasFields(input)) return output;
  const changed: [name: string, value: Value][] = [];
  for (const name in input) {
    const given = input[name];
    const valid = output[name];
    if (given === valid || given === undefined) continue;
    const inner = [...path, name];
    const value = Object.hasOwn(output, name) ? withStripped(valid, given, isKept, inner)
      : isKept(inner, given, input) ? given : valid;
    if (!Object.is(value, valid)) changed.push([name, value]);
  }
  return changed.length === 0 ? output : { ...output, ...Object.fromEntries(changed) };
}

function withStrippedInItems(
  output: object, input: Value, isKept: IsKept, path: readonly string[],
): Value {
  const valid = itemsOf(output);
  const given = itemsOf(input);
  if (given === undefined || !valid?.some(isObject)) return output;
  // The schema may have sorted or filtered the list. If no item fits, it changes the items
  // themselves, and searching for each of them would take quadratic time.
  let isSearching = true;
  const items = valid.map((item, at) => {
    let source = given[at];
    if (isSearching && !agrees(item, source)) {
      const moved = given.find((one) => agrees(item, one));
      isSearching = moved !== undefined || valid.length !== given.length;
      if (isSearching) source = moved;
    }
    return withStripped(item, source, isKept, path);
  });
  if (items.every((item, at) => Object.is(item, valid[at]))) return output;
  if (isMap(output)) return new Map([...output.keys()].map((key, at) => [key, items[at]]));
  return isSet(output) ? new Set(items) : items;
}

/** False if a simple field shows that the schema has made `item` from something else. */
const agrees = (item: Value, source: Value): boolean => !hasFields(item) || (hasFields(source)
  && Object.keys(item).every((name) =>
    item[name] === source[name] || source[name] === undefined || isObject(item[name])));
