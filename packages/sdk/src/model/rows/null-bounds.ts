/**
 * Keeps the rows without a value out of a range that has an upper bound, as a comparison in SQL
 * does. An index sorts null first, so `before([now])` would otherwise find the rows that never
 * expire. Each part of the bound makes one *hole*: the entries that agree with the earlier parts,
 * and have null in this one. A lower bound that names that null closes the hole.
 */
import type { KeyText, Value } from '../../protocol/index.js';
import { afterPrefix, prefixText } from '../values/key.js';
import { overlap, type Range } from './reader.js';

/** What the calls that have narrowed a scan say about null. */
export interface NullBounds {
  readonly holes: readonly KeyText[];
  /** The lower bounds that have null as one of their parts. */
  readonly named: readonly KeyText[];
}

/** The holes of an upper bound, except those that end before `from`. */
export const holesBelow = (high: readonly Value[], from: KeyText): KeyText[] => high
  .map((_part, at) => prefixText([...high.slice(0, at), null]))
  .filter((hole) => afterPrefix(hole) > from);

export const isInHole = (holes: readonly KeyText[], indexKey: KeyText): boolean =>
  holes.some((hole) => indexKey.startsWith(hole));

/** The pieces of the range that lie around its holes. Some may be empty. */
export function piecesOf(range: Range, holes: readonly KeyText[] | undefined): Range[] {
  if (holes === undefined) return [range];
  const pieces: Range[] = [];
  let rest = range;
  for (const hole of [...holes].sort()) {
    pieces.push(overlap(rest, { from: '', to: hole }));
    rest = overlap(rest, { from: afterPrefix(hole), to: undefined });
  }
  return [...pieces, rest];
}

/**
 * Usually a hole lies at the start of the range or before it, so the range only has to begin later.
 * The others are returned, and a scan must skip their entries.
 */
export function withoutNulls(
  start: KeyText, { holes, named }: NullBounds,
): { readonly from: KeyText; readonly holes: readonly KeyText[] | undefined } {
  let from = start;
  const inside: KeyText[] = [];
  for (const hole of holes) {
    if (named.some((low) => low.startsWith(hole)) || afterPrefix(hole) <= from) continue;
    // Nothing sorts before null, so no entry lies between the earlier parts alone and the hole.
    const earlierParts = hole.slice(0, -2);
    if (from >= earlierParts) from = afterPrefix(hole);
    else inside.push(hole);
  }
  return { from, holes: inside.length === 0 ? undefined : inside };
}
