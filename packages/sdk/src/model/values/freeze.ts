/**
 * Queries and mutations get the stored rows themselves. If an app changed one by mistake, other
 * code would see a value that nobody has written, so rows are frozen and such code fails at once.
 * That happens when a row is first read, because most rows of a space never are.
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
  // V8 lists the values of an array far faster before it is frozen.
  const items = value instanceof Map || value instanceof Set ? value : Object.values(value);
  Object.freeze(value);
  for (const item of items) freezeValue(item);
  return value;
}

/** How many objects `freezeRow` has frozen. A server doesn't blame the app for them. */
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

/**
 * Freezes as much of a query's result as it can, and never throws. `frozenRows` saves time if the
 * result is a list of exactly these rows, because asking whether an object is frozen is slow.
 */
export function freezeResult(result: unknown, frozenRows?: readonly object[]): void {
  try {
    const hasOnlyThese = Array.isArray(result) && result.length === frozenRows?.length
      && frozenRows.every((row, at) => row === result[at]);
    if (hasOnlyThese) Object.freeze(result);
    else freezeValue(result);
  } catch {
    // A getter or proxy that throws, or a very long chain, is a valid result, too.
  }
}

const CHANGES = /^(set|add|clear|delete|getOrInsert)/;

/** For the prototypes of `Date`, `Map` and `Set`, one that inherits from it and refuses changes. */
let lockedBy: Map<unknown, object> | undefined;

/**
 * Locks a `Date`, `Map` or `Set`, and returns false for any other object. Hiding each setter by a
 * property of the object itself would take fifteen times as long.
 */
function lock(value: object): boolean {
  lockedBy ??= new Map([Date, Map, Set].map((kind) => [kind.prototype, lockedPrototypeOf(kind)]));
  const locked = lockedBy.get(Object.getPrototypeOf(value));
  if (locked !== undefined) Object.setPrototypeOf(value, locked);
  return locked !== undefined;
}

function lockedPrototypeOf(kind: DateConstructor | MapConstructor | SetConstructor): object {
  const { name, prototype } = kind;
  const value = (): never => {
    throw new OxbowError('value-shared', explain(() => `Cannot change a ${name} of a row in place. Change a copy of it.`));
  };
  const methods = Object.getOwnPropertyNames(prototype).filter((method) => CHANGES.test(method));
  return Object.create(prototype, {
    [UNLOCKED]: { value: prototype },
    ...Object.fromEntries(methods.map((method) => [method, { value }])),
  });
}

/** A bundled app has its own copy of this file, which must recognize the server's locks. */
const UNLOCKED = Symbol.for('oxbow.unlocked');

/** Like `Object.getPrototypeOf`, but sees through the lock of a `Date`, `Map` or `Set`. */
export const unlockedPrototypeOf = (value: object): unknown =>
  Reflect.get(value, UNLOCKED) ?? Object.getPrototypeOf(value);
