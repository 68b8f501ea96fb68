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
  if (Object.is(a, b)) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (isRecord(a)) return isRecord(b) && sameRecord(a, b, isOrdered);
  if (Array.isArray(a)) return Array.isArray(b) && sameItems(a, b, isOrdered);
  return sameBuiltIn(a, b, isOrdered);
}

/**
 * Compares results of queries. Here the order of properties counts, and so do undefined ones,
 * because code that loops over an object sees both.
 */
export const sameResult = (a: unknown, b: unknown): boolean => sameValue(a, b, true);

function sameRecord(a: object, b: object, isOrdered: boolean): boolean {
  if (isOrdered && !sameItems(Object.keys(a), Object.keys(b), false)) return false;
  // reason: plain objects; every property is compared as unknown.
  const left = a as Readonly<Record<string, unknown>>;
  // reason: a plain object, like `left`.
  const right = b as Readonly<Record<string, unknown>>;
  for (const key in left) if (!isSame(left[key], right[key], isOrdered)) return false;
  // Look for properties that only `right` has. `left[key] === undefined` would miss some of them,
  // because every object inherits properties such as `toString`.
  for (const key in right) {
    const isMissing = right[key] !== undefined && !Object.hasOwn(left, key);
    if (isMissing && Object.hasOwn(right, key)) return false;
  }
  return true;
}

function sameItems(a: readonly unknown[], b: readonly unknown[], isOrdered: boolean): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (!isSame(a[i], b[i], isOrdered)) return false;
  return true;
}

/**
 * Compares two fields. Most fields are equal texts, for which no call of `sameValue` is necessary.
 */
const isSame = (a: unknown, b: unknown, isOrdered: boolean): boolean =>
  (a === b && a !== 0) || sameValue(a, b, isOrdered);

function sameBuiltIn(a: object, b: object, isOrdered: boolean): boolean {
  if (isDate(a) && isDate(b)) return Object.is(a.getTime(), b.getTime());
  if (isMap(a) && isMap(b)) {
    return sameItems([...a].flat(), [...b].flat(), isOrdered);
  }
  if (isSet(a) && isSet(b)) return sameItems([...a], [...b], isOrdered);
  return false;
}
