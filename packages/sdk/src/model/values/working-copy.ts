/**
 * In production, the app's code gets copies of the rows and arguments that others rely on, so
 * changing them in place does no harm. Freezing them, as development does (freeze.ts), would break
 * code that changes a row and then writes it, and silently so outside of strict mode. An app
 * with `pureReads` gets copies of rows only in code that writes.
 */

/** A getter costs as much as copying a list of about this many objects, or of other values. */
const MANY_OBJECTS = 8;
const MANY_PRIMITIVES = 256;

/** How many fields and items were copied so far. A server doesn't blame the app for that work. */
export let copiedValues = 0;

/**
 * Unlike `copyValue`, this checks nothing. It shares the instances of classes, which a schema may
 * have put into the arguments.
 *
 * With `isLazy`, a long list is copied when its field is first read, so `value` must never change.
 * A rule that scans a table seldom looks into the lines of each invoice.
 */
export function workingCopy<T>(value: T, isLazy?: boolean): T;
export function workingCopy(value: unknown, isLazy?: boolean): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) {
    copiedValues += value.length;
    // With a closure for `map`, V8 would allocate this function's variables in every call.
    const copy: unknown[] = value.slice();
    for (let at = 0; at < copy.length; at++) {
      if (typeof copy[at] === 'object') copy[at] = workingCopy(copy[at], isLazy);
    }
    return copy;
  }
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype) {
    const copy: Record<string, unknown> = { ...value };
    for (const name in copy) {
      const part = copy[name];
      copiedValues += 1;
      if (typeof part !== 'object') continue;
      if (isLazy && isLongList(part)) copyWhenRead(copy, name, part);
      else copy[name] = workingCopy(part, isLazy);
    }
    return copy;
  }
  // reason: it has the prototype of a date. Converting it to a number first is much slower.
  if (prototype === Date.prototype) return new Date(value as Date);
  if (prototype === Map.prototype) return new Map(workingCopy([...Object(value)]));
  return prototype === Set.prototype ? new Set(workingCopy([...Object(value)])) : value;
}

const isLongList = (value: unknown): boolean => Array.isArray(value)
  && value.length >= (typeof value[0] === 'object' ? MANY_OBJECTS : MANY_PRIMITIVES);

/**
 * The field stays enumerable, and becomes an ordinary one at its first use. Some clone functions
 * copy the accessors to another object, so these keep the list in `this` rather than in a variable.
 * A proxy would be cheaper, but `structuredClone` refuses those.
 */
function copyWhenRead(record: object, name: string, original: unknown): void {
  // The lists of objects that the app has frozen or sealed, and whose accessors therefore stay.
  let kept: WeakMap<object, unknown> | undefined;
  function set(this: object, value: unknown): void {
    const field = { value, writable: true, enumerable: true, configurable: true };
    if (Reflect.defineProperty(this, name, field)) return;
    (kept ??= new WeakMap()).set(this, value);
  }
  function get(this: object): unknown {
    if (kept?.has(this)) return kept.get(this);
    const copy = workingCopy(original);
    set.call(this, copy);
    return copy;
  }
  Object.defineProperty(record, name, { get, set });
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
