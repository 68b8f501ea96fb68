/**
 * Compares values that can be sent, at any depth. An update often runs again after other updates
 * have arrived. If it then writes an equal row, the replica keeps the old row object, and no query
 * is notified without need.
 */
import { isDate, isMap, isRecord, isSet } from '../../protocol/data/any-realm.js';
import type { Value } from '../../protocol/index.js';

/**
 * True if two values are equal. NaN equals itself. 0 and -0 differ, because they are sent as
 * different values. The order of an object's properties does not matter, but the order of the
 * entries of a `Map` or `Set` does. A property with the value undefined equals a missing one. With
 * `isOrdered`, the order of properties and undefined properties matter, too.
 */
export function sameValue(a: Value, b: Value, isOrdered = false): boolean {
  return compare(a, b, isOrdered ? { depth: 0, met: undefined } : undefined);
}

/**
 * Compares results of queries. Here the order of properties counts, and so do undefined ones,
 * because code that loops over an object sees both.
 */
export function sameResult(a: unknown, b: unknown): boolean {
  try {
    return sameValue(a, b, true);
  } catch {
    // A result may have a getter that throws, or be deeper than the stack. It then counts as new.
    return false;
  }
}

/** The state of an ordered comparison, whose values may have cycles, such as links to parents. */
interface Walk {
  depth: number;
  /** The pairs that were compared since the walk got deep enough to suspect a cycle. */
  met: Map<object, Set<object>> | undefined;
}

const SUSPECT_DEPTH = 16;

function compare(a: Value, b: Value, walk: Walk | undefined): boolean {
  if (Object.is(a, b)) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (walk === undefined) return sameContents(a, b, walk);
  if (walk.depth === SUSPECT_DEPTH) walk.met ??= new Map();
  const partners = walk.met?.get(a);
  if (partners?.has(b) === true) return true;
  walk.met?.set(a, (partners ?? new Set<object>()).add(b));
  walk.depth += 1;
  const isEqual = sameContents(a, b, walk) && sameItems(extrasOf(a), extrasOf(b), walk);
  walk.depth -= 1;
  return isEqual;
}

/** The keys and values that only a query's result can have, such as `total` on a list. */
function extrasOf(value: object): readonly unknown[] {
  const keys: PropertyKey[] = Object.getOwnPropertySymbols(value);
  const hasNamed = Array.isArray(value) && Object.values(value).length > value.length;
  if (hasNamed) keys.push(...Object.keys(value).slice(value.length));
  return keys.length === 0 ? keys : keys.flatMap((key) => [key, Reflect.get(value, key)]);
}

function sameContents(a: object, b: object, walk: Walk | undefined): boolean {
  if (isRecord(a)) return isRecord(b) && sameRecord(a, b, walk);
  if (Array.isArray(a)) return Array.isArray(b) && sameItems(a, b, walk);
  return sameBuiltIn(a, b, walk);
}

function sameRecord(a: object, b: object, walk: Walk | undefined): boolean {
  // reason: plain objects; every property is compared as unknown.
  const left = a as Readonly<Record<string, unknown>>;
  // reason: a plain object, like `left`.
  const right = b as Readonly<Record<string, unknown>>;
  for (const key in left) if (!isSame(left[key], right[key], walk)) return false;
  if (walk) return sameItems(Object.keys(a), Object.keys(b), undefined);
  // Look for properties that only `right` has. `left[key] === undefined` would miss some of them,
  // because every object inherits properties such as `toString`.
  for (const key in right) {
    const isMissing = right[key] !== undefined && !Object.hasOwn(left, key);
    if (isMissing && Object.hasOwn(right, key)) return false;
  }
  return true;
}

function sameItems(a: readonly unknown[], b: readonly unknown[], walk: Walk | undefined): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (!isSame(a[i], b[i], walk)) return false;
  return true;
}

/**
 * Compares two fields. Most fields are equal texts, for which no call of `compare` is necessary.
 */
const isSame = (a: unknown, b: unknown, walk: Walk | undefined): boolean =>
  (a === b && a !== 0) || compare(a, b, walk);

function sameBuiltIn(a: object, b: object, walk: Walk | undefined): boolean {
  if (isDate(a) && isDate(b)) return Object.is(a.getTime(), b.getTime());
  if (isMap(a) && isMap(b)) {
    return sameItems([...a].flat(), [...b].flat(), walk);
  }
  if (isSet(a) && isSet(b)) return sameItems([...a], [...b], walk);
  return false;
}
