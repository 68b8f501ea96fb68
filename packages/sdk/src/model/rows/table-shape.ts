/**
 * The structure of a table: which field is the key, which indexes it has, and how to compute the
 * index key of a row. Client and server share this code.
 */
import type { KeyText, Row } from '../../protocol/index.js';
import { fieldText, indexKey, keyText, mustBeKey } from '../values/key.js';
import { isInRange, isOutside } from './reader.js';
import type { Range } from './reader.js';
import type { AnySchema } from '../values/schema.js';

export interface IndexShape {
  readonly name: string;
  readonly fields: readonly string[];
}

export interface TableShape {
  readonly name: string;
  /** The field that holds the primary key. */
  readonly key: string;
  readonly indexes: readonly IndexShape[];
  readonly schema: AnySchema | undefined;
  /**
   * The migrations of the table's rows (form.ts). The key is a version of the app. The function
   * turns a row of the version before it into a row of this version.
   */
  readonly steps: ReadonlyMap<number, (row: Row) => unknown>;
}

/** An app, as far as this code needs it: the structure of each table, by name. */
export interface Shapes {
  readonly shapes: ReadonlyMap<string, TableShape>;
}

/** Errors: `bad-key`. */
export const keyOfRow = (shape: TableShape, row: Row): KeyText => keyText(row[shape.key]);

/**
 * The row's index key, which is its place in the index. It ends with the primary key, so it is
 * unique within the index. Never fails.
 */
export const placeOf = (index: IndexShape, row: Row, key: KeyText): KeyText =>
  indexKey(index.fields, row, key);

/** The first part of the row's index key. Never fails. */
export const startOf = (index: IndexShape, row: Row): KeyText =>
  fieldText(row[index.fields[0] ?? '']);

/**
 * The row's index key if it lies in the range, and otherwise undefined. For most rows outside the
 * range, the first part of the key is enough to see that.
 */
export function placeWithin(
  index: IndexShape, range: Range, row: Row, key: KeyText,
): KeyText | undefined {
  if (isOutside(range, startOf(index, row))) return undefined;
  const place = placeOf(index, row, key);
  return isInRange(range, place) ? place : undefined;
}

/**
 * True if both rows have the same index key. May also return false for the same key, for example if
 * a field has two equal dates: a full comparison would take longer than it saves.
 */
export function samePlace(index: IndexShape, a: Row, b: Row): boolean {
  for (const field of index.fields) if (a[field] !== b[field]) return false;
  return true;
}

/** Checks the indexed fields of a row before it is written. Errors: `bad-key`. */
export function checkIndexed(shape: TableShape, row: Row): void {
  for (const { fields } of shape.indexes) {
    for (const field of fields) {
      const value = row[field];
      if (value !== undefined && value !== null) mustBeKey(value);
    }
  }
}
