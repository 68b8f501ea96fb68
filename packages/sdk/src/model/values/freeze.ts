/**
 * All queries of a page share their rows. If an app changed one by mistake, other parts of the page
 * would show a value that nobody has written. So in development rows are frozen, and such code
 * fails at once. It takes a while to freeze a date, so rows are frozen when they are read, not when
 * a space is opened. Production hands out copies instead (working-copy.ts).
 */
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';

/**
 * Freezes plain objects, arrays, `Date`, `Map` and `Set`, with all that is inside them.
 * `Object.freeze` alone does not protect the content of a `Date`, `Map` or `Set`. So every method
 * that would change them throws `value-shared` from now on.
 */
export function freezeValue<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  const prototype: unknown = Object.getPrototypeOf(value);
  locks ??= new Map([Date, Map, Set].map((kind) => [kind.prototype, locksOf(kind)]));
  const own = locks.get(prototype);
  const isPlain = prototype === Object.prototype || prototype === null || Array.isArray(value);
  if (own !== undefined) Object.defineProperties(value, own);
  else if (!isPlain) return value;
  Object.freeze(value);
  const isCollection = value instanceof Map || value instanceof Set;
  for (const item of isCollection ? value : Object.values(value)) freezeValue(item);
  return value;
}

/** Freezes as much of a query's result as it can, and never throws. */
export function freezeResult(result: unknown): void {
  try {
    freezeValue(result);
  } catch {
    // A getter or proxy that throws, or a very long chain, is a valid result in production, too.
  }
}

const CHANGES = /^(set|add|clear|delete|getOrInsert)/;
/**
 * For the prototypes of `Date`, `Map` and `Set`: methods that throw, under the names of those that
 * would change the object.
 */
let locks: Map<unknown, PropertyDescriptorMap> | undefined;

/**
 * Returns properties for each object that is frozen. They hide the methods of its prototype, and
 * loops, copies and comparisons do not see them. Another prototype would not do, because some
 * comparisons check the prototype.
 */
function locksOf(
  { name, prototype }: DateConstructor | MapConstructor | SetConstructor,
): PropertyDescriptorMap {
  const value = (): never => {
    throw new OxbowError('value-shared', explain(() => `Cannot change a ${name} of a row in place. Change a copy of it.`));
  };
  const methods = Object.getOwnPropertyNames(prototype).filter((method) => CHANGES.test(method));
  return Object.fromEntries(methods.map((method) => [method, { value }]));
}
