/** Estimates the memory of a row, for the limits of spaces and of rows that groups exchange. */
import type { Row } from '@oxbow/sdk/internal';

/** The memory for a row without its values: the object, its key and its entry in the table. */
const ROW_BYTES = 100;
/** The memory for a property of the row, or for the header of a string or an object. */
const VALUE_BYTES = 16;
/** V8 keeps the year, the month and so on with each date. */
const DATE_BYTES = 112;
const BIGINT_BYTES = 24;
/** A number that is not a small integer is an object of its own. */
const DOUBLE_BYTES = 16;
const ARRAY_BYTES = 32;
/** V8 leaves room for four properties in an empty object. */
const EMPTY_OBJECT_BYTES = 48;
/** The hash table of a map or a set. */
const COLLECTION_BYTES = 200;
/**
 * Rows share the names of their fields. Longer names, and further ones in one object, count as
 * data, because that is what the keys of a dictionary are.
 */
const SHARED_NAME_CHARS_MAX = 20;
const SHARED_NAMES_MAX = 32;
const OWN_NAME_BYTES = 48;
/** V8 stores a text with one of these in two bytes for each character. */
const BEYOND_LATIN_1 = /[\u0100-\uffff]/;

export function rowBytes(row: Row | null | undefined): number {
  return row === null || row === undefined ? 0 : ROW_BYTES + partsOf(row);
}

function partsOf(record: object): number {
  let bytes = 0;
  let count = 0;
  // This loop is faster than making a list of the keys or values.
  for (const key in record) {
    // reason: this is a plain object, whose properties can be read by name.
    bytes += VALUE_BYTES + valueBytes((record as Record<string, unknown>)[key]);
    count += 1;
    const isShared = count <= SHARED_NAMES_MAX && key.length <= SHARED_NAME_CHARS_MAX;
    if (!isShared) bytes += OWN_NAME_BYTES + valueBytes(key);
  }
  return count === 0 ? EMPTY_OBJECT_BYTES : bytes;
}

function itemsOf(items: Iterable<unknown>): number {
  let bytes = 0;
  for (const item of items) {
    // An array of numbers holds them in place.
    bytes += VALUE_BYTES + (typeof item === 'number' ? 0 : valueBytes(item));
  }
  return bytes;
}

/** The memory for a value, without the property that holds it. */
export function valueBytes(value: unknown): number {
  if (typeof value === 'string') return value.length * (BEYOND_LATIN_1.test(value) ? 2 : 1);
  if (typeof value === 'number') return (value | 0) === value ? 0 : DOUBLE_BYTES;
  if (typeof value === 'bigint') return BIGINT_BYTES;
  if (typeof value !== 'object' || value === null) return 0;
  if (value instanceof Date) return DATE_BYTES;
  if (Array.isArray(value)) return ARRAY_BYTES + itemsOf(value);
  if (value instanceof Set) return COLLECTION_BYTES + itemsOf(value);
  if (!(value instanceof Map)) return partsOf(value);
  return COLLECTION_BYTES + itemsOf(value.keys()) + itemsOf(value.values());
}
