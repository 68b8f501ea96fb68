/**
 * Tells which kind of object a value is, also if it comes from another JavaScript realm. An iframe,
 * a `vm` context and Jest have their own classes, so `instanceof` does not recognize their dates,
 * maps and sets. Callers test for arrays and plain objects first: most values are one of these, and
 * that test is quick.
 */

/** Whether the value is a plain object or an object without a prototype. */
export function isRecord(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null || isRoot(prototype);
}

/** Whether this is the `Object.prototype` of another realm. It has no prototype itself. */
const isRoot = (prototype: unknown): boolean =>
  typeof prototype === 'object' && prototype !== null && Object.getPrototypeOf(prototype) === null
  && Object.hasOwn(prototype, 'isPrototypeOf');

export const isDate = (value: object): value is Date =>
  value instanceof Date || isOf(value, 'Date', () => Date.prototype.getTime.call(value));

export const isMap = (value: object): value is Map<unknown, unknown> =>
  value instanceof Map || isOf(value, 'Map', () => Map.prototype.has.call(value, undefined));

export const isSet = (value: object): value is Set<unknown> =>
  value instanceof Set || isOf(value, 'Set', () => Set.prototype.has.call(value, undefined));

/**
 * Whether the value is an object of the built-in class `tag`. Any object can claim this name. So
 * `use` calls a method of the class, which throws for all other objects.
 */
function isOf(value: object, tag: string, use: () => unknown): boolean {
  if (Object.prototype.toString.call(value) !== `[object ${tag}]`) return false;
  try {
    use();
    return true;
  } catch {
    return false;
  }
}

const EMPTY = {};

/**
 * Whether some code has given all objects an enumerable property. A loop over an object's keys then
 * finds this property, although it is not part of the data.
 */
export function hasInheritedKeys(): boolean {
  let count = 0;
  for (const key in EMPTY) count += key.length + 1;
  return count > 0;
}
