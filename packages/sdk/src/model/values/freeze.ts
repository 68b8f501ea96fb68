/**
 * All queries of a page share their rows. If an app changed one by mistake, other parts of the page
 * would show a value that nobody has written. So in development rows are frozen, and such code
 * fails at once. It takes a while to freeze a date, so rows are frozen when they are read, not when
 * a space is opened. Production hands out copies instead (working-copy.ts), except to the code
 * that only reads in an app with `pureReads`.
 */
import { OxbowError } from '../../protocol/index.js';
import { isRecord } from '../../protocol/data/any-realm.js';
import { explain } from '../../protocol/data/explain.js';

/**
 * Freezes plain objects, arrays, `Date`, `Map` and `Set`, with all that is inside them.
 * `Object.freeze` alone does not protect the content of a `Date`, `Map` or `Set`. So every method
 * that would change them throws `value-shared` from now on.
 */
export function freezeValue<T>(value: T): T {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = prototype === Object.prototype || prototype === null || Array.isArray(value);
  if (!isPlain && !lock(value)) return value;
  Object.freeze(value);
  const isCollection = value instanceof Map || value instanceof Set;
  for (const item of isCollection ? value : Object.values(value)) freezeValue(item);
  return value;
}

/** How many objects and methods `freezeRow` has locked. A server doesn't blame the app for them. */
export let frozenValues = 0;

/**
 * Like `freezeValue`, but faster, because a stored row has no cycles and no instances of classes.
 * The row itself is frozen last: a server may stop the app's code at any point, and the next run
 * must not take a row for frozen whose lists are not.
 */
export function freezeRow<T extends object>(row: T): T {
  if (!Object.isFrozen(row)) freezePart(row);
  return row;
}

function freezePart(part: unknown): void {
  if (typeof part !== 'object' || part === null) return;
  if (Array.isArray(part)) {
    for (let at = 0; at < part.length; at++) freezePart(part[at]);
  } else if (isRecord(part)) {
    for (const name in part) {
      // reason: a plain object, whose fields are looked at as unknown.
      const field = (part as Record<string, unknown>)[name];
      if (typeof field === 'object' && Object.hasOwn(part, name)) freezePart(field);
    }
  } else if (!Object.isFrozen(part)) {
    if (part instanceof Map || part instanceof Set) freezePart([...part]);
    lock(part);
  }
  frozenValues += 1;
  Object.freeze(part);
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

interface Locks {
  /** The names of the methods that would change the object. */
  readonly methods: readonly string[];
  readonly thrower: PropertyDescriptor;
}

/** By the prototypes of `Date`, `Map` and `Set`. */
let locks: Map<unknown, Locks> | undefined;

/**
 * Gives a `Date`, `Map` or `Set` properties that hide the methods of its prototype, and returns
 * false for any other object. Loops, copies and comparisons do not see these properties. Another
 * prototype would not do, because some comparisons check the prototype.
 */
function lock(value: object): boolean {
  locks ??= new Map([Date, Map, Set].map((kind) => [kind.prototype, locksOf(kind)]));
  const own = locks.get(Object.getPrototypeOf(value));
  if (own === undefined) return false;
  // One call of `defineProperties` takes half as long again.
  for (const method of own.methods) Object.defineProperty(value, method, own.thrower);
  frozenValues += own.methods.length;
  return true;
}

function locksOf({ name, prototype }: DateConstructor | MapConstructor | SetConstructor): Locks {
  const value = (): never => {
    throw new OxbowError('value-shared', explain(() => `Cannot change a ${name} of a row in place. Change a copy of it.`));
  };
  const methods = Object.getOwnPropertyNames(prototype).filter((method) => CHANGES.test(method));
  return { methods, thrower: { value } };
}
