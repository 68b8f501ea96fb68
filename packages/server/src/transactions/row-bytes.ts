/** Estimates the memory of a row, for the limits of spaces and of rows that groups exchange. */
import type { Row } from '@oxbow/sdk/protocol';

/** The memory for a row without its values: the object, its key and its entry in the table. */
const ROW_BYTES = 100;
/** The memory for a property of the row, or for the header of a string or an object. */
const VALUE_BYTES = 16;
/** V8 keeps the year, the month and so on with each date. */
const DATE_BYTES = 112;
const BIGINT_BYTES = 24;
/** V8 stores a text with one of these in two bytes for each character. */
const BEYOND_LATIN_1 = /[\u0100-\uffff]/;

export function rowBytes(row: Row | null | undefined): number {
  return row === null || row === undefined ? 0 : ROW_BYTES + partsOf(row);
}

function partsOf(record: object): number {
  let bytes = 0;
  // This loop is faster than making a list of the keys or values.
  for (const key in record) {
    // reason: this is a plain object or an array, whose properties can be read by name.
    bytes += VALUE_BYTES + textOrParts((record as Record<string, unknown>)[key]);
  }
  return bytes;
}

function textOrParts(value: unknown): number {
  if (typeof value === 'string') return value.length * (BEYOND_LATIN_1.test(value) ? 2 : 1);
  if (typeof value === 'bigint') return BIGINT_BYTES;
  if (typeof value !== 'object' || value === null) return 0;
  if (value instanceof Date) return DATE_BYTES;
  if (value instanceof Map) return partsOf([...value.keys()]) + partsOf([...value.values()]);
  return partsOf(value instanceof Set ? [...value] : value);
}
