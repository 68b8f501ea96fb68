/**
 * In production, the app's code gets copies of the rows and arguments that others rely on, so
 * changing them in place does no harm. Freezing them, as development does (freeze.ts), would break
 * code that changes a row and then writes it, and silently so outside of strict mode.
 */

/**
 * Unlike `copyValue`, this checks nothing. It shares the instances of classes, which a schema may
 * have put into the arguments.
 */
export function workingCopy<T>(value: T): T;
export function workingCopy(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype) {
    const copy: Record<string, unknown> = { ...value };
    for (const name in copy) {
      const part = copy[name];
      if (typeof part === 'object') copy[name] = workingCopy(part);
    }
    return copy;
  }
  if (Array.isArray(value)) return value.map(workingCopy);
  if (prototype === Date.prototype) return new Date(Number(value));
  if (prototype === Map.prototype) return new Map(workingCopy([...Object(value)]));
  return prototype === Set.prototype ? new Set(workingCopy([...Object(value)])) : value;
}

const sharedCopies = new WeakMap<object, unknown>();

/**
 * A copy for the page, which is the same for as long as the original lives. Frameworks compare rows
 * by identity, so a new copy for each query would render every row of a list again.
 */
export function sharedCopy<T>(value: T): T;
export function sharedCopy(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  let copy = sharedCopies.get(value);
  if (copy === undefined) sharedCopies.set(value, (copy = workingCopy(value)));
  return copy;
}
