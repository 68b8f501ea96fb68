/**
 * The arguments and rows of receipts, pending updates and conflicts are copies, because a page may
 * correct them in place before it calls the mutation again.
 */
import { unlockedPrototypeOf } from './freeze.js';

/** Unlike `copyValue`, this checks nothing, and shares the instances of classes. */
export function workingCopy<T>(value: T): T;
export function workingCopy(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(workingCopy);
  const prototype = unlockedPrototypeOf(value);
  if (prototype === Object.prototype) {
    const copy: Record<string, unknown> = { ...value };
    for (const name of Object.keys(copy)) copy[name] = workingCopy(copy[name]);
    return copy;
  }
  if (value instanceof Date && prototype === Date.prototype) return new Date(value);
  if (value instanceof Map && prototype === Map.prototype) {
    return new Map([...value].map(([key, item]) => [workingCopy(key), workingCopy(item)]));
  }
  const isSet = value instanceof Set && prototype === Set.prototype;
  return isSet ? new Set([...value].map(workingCopy)) : value;
}

const sharedCopies = new WeakMap<object, unknown>();

/**
 * A copy for the page, which is the same for as long as the original lives. Frameworks compare
 * values by identity, so a new copy for each call would render a list again.
 */
export function sharedCopy<T>(value: T): T;
export function sharedCopy(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  let copy = sharedCopies.get(value);
  if (copy === undefined) sharedCopies.set(value, (copy = workingCopy(value)));
  return copy;
}
