/**
 * Gives a component of Vue or Svelte its own copy of a query's result. All queries share their
 * rows, so `v-model` or `bind:value` would otherwise change what every other component shows.
 * Frozen rows would not do, because Svelte's `$state` cannot make a draft of a frozen object.
 */
import { sameResult } from '../model/index.js';
import { unlockedPrototypeOf } from '../model/values/freeze.js';

/**
 * Returns a function that copies one result after the other. A row keeps its copy until either of
 * them changes, so that a list renders only the rows that are new. Results can have cycles,
 * getters and instances of classes, which `structuredClone` would not keep.
 */
export function newCopier(): <T>(result: T) => T {
  const earlier = new WeakMap<object, object>();
  return <T>(result: T): T => {
    const made = new Map<object, object>();
    function copyOf(value: unknown): unknown {
      if (typeof value !== 'object' || value === null) return value;
      const known = earlier.get(value);
      if (known !== undefined && (made.has(value) || sameResult(known, value))) return known;
      const copy = emptyLike(value);
      if (copy === undefined) return value;
      made.set(value, copy);
      earlier.set(value, copy);
      return copy;
    }
    const root = copyOf(result);
    // This loop also reaches the objects that it adds to the map.
    for (const [source, copy] of made) fill(copy, source, copyOf);
    // reason: a copy has the type of its original.
    return root as T;
  };
}

/** Returns undefined for an instance of a class that rows cannot contain. */
function emptyLike(value: object): object | undefined {
  switch (unlockedPrototypeOf(value)) {
    case Object.prototype: return {};
    case null: return Object.create(null);
    case Array.prototype: return [];
    case Date.prototype: return new Date(Number(value));
    case Map.prototype: return new Map();
    case Set.prototype: return new Set();
    default: return undefined;
  }
}

function fill(copy: object, source: object, copyOf: (value: unknown) => unknown): void {
  if (source instanceof Map && copy instanceof Map) {
    for (const [key, item] of source) copy.set(copyOf(key), copyOf(item));
  } else if (source instanceof Set && copy instanceof Set) {
    for (const item of source) copy.add(copyOf(item));
  } else if (!(source instanceof Date)) {
    // Descriptors are slow, and a list may have thousands of items. Their keys come first.
    let items = 0;
    if (Array.isArray(source) && Array.isArray(copy)) {
      source.forEach((item, at) => {
        copy[at] = copyOf(item);
        items += 1;
      });
    }
    for (const key of Reflect.ownKeys(source).slice(items)) {
      const field = Object.getOwnPropertyDescriptor(source, key) ?? {};
      if ('value' in field) Object.assign(field, { value: copyOf(field.value), writable: true });
      // Only an array's length is there already, and it is never configurable.
      field.configurable = !Object.hasOwn(copy, key);
      Object.defineProperty(copy, key, field);
    }
  }
}
