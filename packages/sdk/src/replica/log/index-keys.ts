/** Computes where a row stands in an index, and if it is in a range that a query has read. */
import { isInRange, indexKeysOf, indexKeyWithin, PRIMARY } from '../../model/index.js';
import type { IndexShape, RangeRead, Shapes } from '../../model/index.js';
import type { KeyText, Row } from '../../protocol/index.js';

/**
 * Returns the row's index keys: the texts by which the index is sorted. In the primary
 * index, this is the key of the row.
 */
export function indexKeysIn(
  shapes: Shapes, range: Pick<RangeRead, 'table' | 'index'>, row: Row, key: KeyText,
): KeyText[] {
  const shape = shapeOf(shapes, range);
  return shape === undefined ? [key] : indexKeysOf(shape, row, key);
}

/** True if the row exists and is in that range of the index. */
export function isWithin(
  shapes: Shapes, range: RangeRead, row: Row | null | undefined, key: KeyText,
): boolean {
  if (!row) return false;
  const shape = shapeOf(shapes, range);
  if (shape === undefined) return isInRange(range, key);
  return indexKeyWithin(shape, range, row, key) !== undefined;
}

function shapeOf(
  { shapes }: Shapes, { table, index }: Pick<RangeRead, 'table' | 'index'>,
): IndexShape | undefined {
  if (index === PRIMARY) return undefined;
  for (const shape of shapes.get(table)?.indexes ?? []) if (shape.name === index) return shape;
  return undefined;
}
