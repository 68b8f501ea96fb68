/**
 * Copies values that the app hands over. Without a copy, the app could change a stored row, or an
 * update that is already sent. While it copies a value, it also checks that the value can be sent,
 * and measures it. So rows and arguments that are too large are refused before they are turned into
 * text.
 */
import { isForbiddenKey, OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import * as limits from '../../protocol/data/limits.js';
import { isDate, isMap, isRecord, isSet } from '../../protocol/data/any-realm.js';
import { badInstance, badValue } from '../../protocol/data/value.js';
import type { Value } from '../../protocol/index.js';
import * as modelLimits from './limits.js';

// These belong to the copy that is being made, or to the latest one. Copying is synchronous, so
// only one copy is made at a time.
let units = 0;
let isStrict = false;
/** The names and indexes that lead to a refused value. Filled only while the error passes them. */
let trail = '';

const TRAIL_CHARS_MAX = 100;

/**
 * Makes a deep copy of null, booleans, numbers, strings, bigints, plain objects, arrays, `Date`,
 * `Map` and `Set`. Properties whose value is undefined are left out. Errors: `bad-value` for
 * anything else (functions, symbols, class instances, cycles, invalid dates); `value-too-large`.
 *
 * Properties with a symbol as their name are neither stored nor sent. Only `strict` (set in
 * development) looks for them and refuses them, because the search takes as long as the rest of the
 * copy.
 */
export function copyValue(value: Value, strict = false): Value {
  units = 0;
  isStrict = strict;
  trail = '';
  try {
    const copy = copyAt(value, 0);
    weigh(0);
    return copy;
  } catch (error) {
    if (trail === '' || !(error instanceof OxbowError) || error.code !== 'bad-value') throw error;
    const field = trail.replace(/^\./, '').slice(0, TRAIL_CHARS_MAX);
    throw new OxbowError(error.code, `${error.message} It is in the field '${field}'.`);
  }
}

/** Copies the field or item `key` of a value. */
function copyPart(value: unknown, depth: number, key: string | number): unknown {
  try {
    return copyAt(value, depth);
  } catch (error) {
    trail = (typeof key === 'number' ? `[${key}]` : `.${key}`) + trail;
    throw error;
  }
}

/**
 * The size of the last copied value: one unit for each value within it and for each char of its
 * text.
 */
export const copiedUnits = (): number => units;

function copyAt(value: unknown, depth: number): unknown {
  units += 1;
  switch (typeof value) {
    case 'string':
      weigh(value.length);
      return value;
    case 'number':
    case 'boolean':
    case 'undefined':
      return value;
    case 'bigint':
      weigh(bigintChars(value));
      return value;
    case 'object':
      return value === null ? null : copyObject(value, depth + 1);
    default:
      throw badValue(`a ${typeof value}`);
  }
}

function copyObject(value: object, depth: number): object {
  weigh(0);
  if (depth > limits.valueDepthMax) throw badValue('a value nested too deeply, or in a cycle');
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null) return copyRecord(value, depth);
  if (Array.isArray(value)) return copyArray(value, depth);
  return copyBuiltIn(value, depth);
}

/**
 * Copies a plain object. The copy is made by a spread, which takes V8 a third of the time of a copy
 * field by field. It also gives the copy the hidden class of the original.
 */
function copyRecord(source: object, depth: number): object {
  const before = units;
  // reason: a plain object; every property is looked at as unknown.
  const copy = { ...source } as Record<string, unknown>;
  if (isStrict && Object.getOwnPropertySymbols(copy).length > 0) {
    throw badValue('a property with a symbol as its name');
  }
  let isClean = true;
  // `Object.keys` would take longer than this loop, because it makes a list.
  for (const key in copy) {
    if (!Object.hasOwn(copy, key)) continue;
    if (isForbiddenKey(key)) throw badValue(`the property '${key}'`);
    units += key.length;
    const item = copy[key];
    isClean &&= item !== undefined;
    if (typeof item === 'string') weigh(item.length + 1);
    else copy[key] = copyPart(item, depth, key);
  }
  if (isClean) return copy;
  units = before;
  // Leave out undefined properties before copying. If they were deleted from the copy, V8 would
  // turn it into an object with slow access.
  const fields = Object.entries(source).filter(([, item]) => item !== undefined);
  return copyRecord(Object.fromEntries(fields), depth);
}

function copyArray(items: readonly unknown[], depth: number): unknown[] {
  // Check the size before copying. An array may claim any length, even if most of it is empty.
  weigh(items.length);
  const copy: unknown[] = [];
  for (let i = 0; i < items.length; i++) {
    if (!(i in items)) throw badValue('an array with holes');
    copy.push(copyPart(items[i], depth, i));
  }
  // `push` reserves room for 16 more items, which triples the memory of a point such as `[x, y]`.
  return copy.slice();
}

/**
 * Copies objects that are not arrays. The value may come from an iframe, which has its own `Date`,
 * `Map` and `Set`. The copy always uses ours.
 */
function copyBuiltIn(value: object, depth: number): object {
  if (isRecord(value)) return copyRecord(value, depth);
  if (isDate(value)) {
    if (Number.isNaN(value.getTime())) throw badValue('an invalid date');
    return new Date(value.getTime());
  }
  if (isMap(value)) {
    // reason: the map is copied as a list of pairs, as it is sent, and the copy of a pair is a
    // pair.
    return new Map(copyArray([...value], depth) as [unknown, unknown][]);
  }
  if (isSet(value)) {
    const copy = new Set<unknown>();
    for (const item of value) copy.add(copyPart(item, depth, copy.size));
    return copy;
  }
  throw badInstance(value);
}

function weigh(chars: number): void {
  units += chars;
  if (units > modelLimits.valueUnitsMax) {
    throw new OxbowError(
      'value-too-large',
      explain(() => `A value is too large: more than ${modelLimits.valueUnitsMax} chars. Split it over several rows.`),
    );
  }
}

function bigintChars(value: bigint): number {
  const digits = value.toString(16).length;
  // The limit counts decimal digits, and one hexadecimal digit is at most 1.21 of them.
  if (digits * 1.21 > limits.bigintDigitsMax) throw badValue('a bigint of too many digits');
  return digits;
}
