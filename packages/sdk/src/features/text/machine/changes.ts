/**
 * Tells an editor how a text has changed. Characters are compared by their ids. A comparison of the
 * letters could not say which of two equal ones is new, and cursors would jump.
 */
import {
  BUNCH_CHARS_MAX, bunchOf, isHighSurrogate, offsetOf, plainOf, sizeOf, type TextRow,
} from './rows.js';

/** Positions count UTF-16 code units, as in JavaScript strings. */
export interface TextRange {
  readonly from: number;
  readonly to: number;
}

/** The range was replaced by `insert`. Its positions are those before all changes of its list. */
export interface TextChange extends TextRange {
  readonly insert: string;
}

export interface TextUpdate {
  /** In the order of the text. */
  readonly changes: readonly TextChange[];
  /** Outside these ranges, neither characters nor marks nor blocks have changed. */
  readonly touched: readonly TextRange[];
}

/** Where a position is after the changes. With `side` -1 it stays before text that is put there. */
export function positionAfter(changes: readonly TextChange[], position: number, side = -1): number {
  let shift = 0;
  for (const { from, to, insert } of changes) {
    if (position < from || (position === from && (side < 0 || to > from))) break;
    if (position < to) return from + shift + (side < 0 ? 0 : insert.length);
    shift += insert.length - (to - from);
  }
  return position + shift;
}

/**
 * The one change that turns a string into another. An input ends at the cursor, which tells which
 * of several equal letters is the new one.
 */
export function changeOf(before: string, now: string, cursor: number): TextChange {
  const shared = Math.min(before.length, now.length);
  let [start, rest] = [0, 0];
  const isSameEnd = (): boolean => before.at(-1 - rest) === now.at(-1 - rest);
  while (rest < Math.min(shared, now.length - cursor) && isSameEnd()) rest++;
  while (start < shared - rest && before[start] === now[start]) start++;
  while (rest < shared - start && isSameEnd()) rest++;
  // Two emoji may differ in only one half.
  if (isHighSurrogate(before[start - 1])) start--;
  if (rest > 0 && [before, now].some((one) => isHighSurrogate(one.at(-1 - rest)))) rest--;
  return { from: start, to: before.length - rest, insert: now.slice(start, now.length - rest) };
}

/** `start` is the position of the first row. */
export function changesBetween(
  before: readonly TextRow[], now: readonly TextRow[], start: number,
): TextChange[] {
  const bunches = new Map<string, number>();
  const [old, fresh] = [charsOf(before, bunches), charsOf(now, bunches)];
  const isSame = (i: number, j: number): boolean =>
    old.ids[i] === fresh.ids[j] && old.text[i] === fresh.text[j];
  let [first, oldEnd, freshEnd] = [0, old.ids.length, fresh.ids.length];
  while (first < oldEnd && first < freshEnd && isSame(first, first)) first++;
  while (first < oldEnd && first < freshEnd && isSame(oldEnd - 1, freshEnd - 1)) {
    oldEnd--;
    freshEnd--;
  }
  const places = new Map<number | undefined, number>();
  for (let j = first; j < freshEnd; j++) places.set(fresh.ids[j], j);
  const pairs: Pair[] = [];
  for (let i = first; i < oldEnd; i++) {
    const j = places.get(old.ids[i]);
    if (j !== undefined && isSame(i, j)) pairs.push({ i, j });
  }
  const changes: TextChange[] = [];
  let [from, at] = [first, first];
  for (const { i, j } of [...longestRising(pairs), { i: oldEnd, j: freshEnd }]) {
    if (i > from || j > at) {
      changes.push({ from: start + from, to: start + i, insert: fresh.text.slice(at, j) });
    }
    [from, at] = [i + 1, j + 1];
  }
  return changes;
}

/** The visible characters, and a number for the id of each. */
function charsOf(
  rows: readonly TextRow[], bunches: Map<string, number>,
): { readonly text: string; readonly ids: readonly number[] } {
  const ids: number[] = [];
  let text = '';
  for (const { id, parts } of rows) {
    const bunch = bunches.get(bunchOf(id)) ?? bunches.size;
    bunches.set(bunchOf(id), bunch);
    let next = bunch * BUNCH_CHARS_MAX + offsetOf(id);
    for (const part of parts) {
      text += plainOf(part);
      if (typeof part === 'number') next += part;
      else for (let left = sizeOf(part); left > 0; left--) ids.push(next++);
    }
  }
  return { text, ids };
}

/** A character's place before and after the change. */
interface Pair {
  readonly i: number;
  readonly j: number;
  previous?: Pair | undefined;
}

/**
 * The most characters that have kept their order (patience sorting). Others have moved, as when the
 * server has put two tentative passages into another order.
 */
export function longestRising(pairs: readonly Pair[]): Pair[] {
  const ends: Pair[] = [];
  for (const pair of pairs) {
    let [low, high] = [0, ends.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((ends[middle]?.j ?? 0) < pair.j) low = middle + 1;
      else high = middle;
    }
    pair.previous = ends[low - 1];
    ends[low] = pair;
  }
  const rising: Pair[] = [];
  for (let pair = ends.at(-1); pair !== undefined; pair = pair.previous) rising.push(pair);
  return rising.reverse();
}
