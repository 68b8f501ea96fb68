/**
 * Finds what has stayed when an app replaces a document, or a large part of it, by a similar one.
 * ProseMirror says that all of it is new. But new ids would detach every comment, and strand the
 * words that others type meanwhile. So blocks are compared first, and then the words of the rest.
 */
import type { Node } from 'prosemirror-model';
import { longestRising } from '../machine/changes.js';
import { plainOf } from '../machine/rows.js';
import { areAlike, eachGap, type Gap, type Pairing, type Token } from './tokens.js';

const BLOCKS = /\n[^\n]*|[^\n]+/g;
const WORDS = /[\p{L}\p{N}]+|[^]/gu;
/** In passages that have little in common, a shorter match is chance, such as " of the ". */
const MATCH_CHARS_MIN = 16;

/** Equal tokens: `count` of them from `from` on in the old list, and from `start` on in the new. */
interface Match {
  readonly from: number;
  readonly start: number;
  count: number;
}

/** The positions between which two documents differ. Undefined if they have the same content. */
export function changedRange(before: Node, now: Node): Gap | undefined {
  const from = before.content.findDiffStart(now.content);
  const end = before.content.findDiffEnd(now.content);
  if (from === null || end === null) return undefined;
  // The equal start and the equal end overlap if the new content resembles what is beside it.
  const overlap = Math.max(from - Math.min(end.a, end.b), 0);
  return { from, to: end.a + overlap, start: from, end: end.b + overlap };
}

/** Adds pairs within the gaps of `known`. */
export function pairByDiff(
  old: readonly Token[], fresh: readonly Token[], known: Pairing,
): Pairing {
  const pairing = [...known];
  for (const unit of [BLOCKS, WORDS]) {
    eachGap([...pairing], fresh.length, ({ from, to, start, end }) => {
      if (from === to || start === end) return;
      const [a, b] = [unitsOf(old.slice(from, to), unit), unitsOf(fresh.slice(start, end), unit)];
      const matches = matchesOf(a, b);
      const equal = matches.reduce((sum, { count }) => sum + count, 0);
      const isSimilar = unit === BLOCKS || 2 * equal >= Math.max(to - from, end - start);
      for (const match of matches) {
        if (!isSimilar && match.count < MATCH_CHARS_MIN) continue;
        for (let at = 0; at < match.count; at++) {
          const [i, j] = [from + match.from + at, start + match.start + at];
          if (areAlike(old[i], fresh[j])) pairing[i] = j;
        }
      }
    });
  }
  return pairing;
}

const unitsOf = (tokens: readonly Token[], unit: RegExp): string[] =>
  tokens.map(({ piece }) => plainOf(piece)).join('').match(unit) ?? [];

function matchesOf(a: readonly string[], b: readonly string[]): Match[] {
  const pairing = pairUnits(a, b);
  const matches: Match[] = [];
  let [from, start, next] = [0, 0, 0];
  a.forEach(({ length }, at) => {
    const partner = pairing[at] ?? -1;
    if (partner >= 0) {
      for (; next < partner; next++) start += b[next]?.length ?? 0;
      const last = matches.at(-1);
      if (last && last.from + last.count === from && last.start + last.count === start) {
        last.count += length;
      } else {
        matches.push({ from, start, count: length });
      }
    }
    from += length;
  });
  return matches;
}

/** Patience diff: units that are unmistakable divide the lists, and each part is compared again. */
function pairUnits(a: readonly string[], b: readonly string[]): Pairing {
  const pairing = a.map(() => -1);
  const parts: Gap[] = [{ from: 0, to: a.length, start: 0, end: b.length }];
  for (const part of parts) {
    let { from, to, start, end } = part;
    while (from < to && start < end && a[from] === b[start]) pairing[from++] = start++;
    while (from < to && start < end && a[to - 1] === b[end - 1]) pairing[--to] = --end;
    const [here, there] = [placesOf(a, from, to), placesOf(b, start, end)];
    const unique = [...here].flatMap(([unit, i]) => {
      const j = there.get(unit) ?? -1;
      return i < 0 || j < 0 ? [] : { i, j };
    });
    for (const { i, j } of longestRising(unique)) {
      pairing[i] = j;
      parts.push({ from, to: i, start, end: j });
      [from, start] = [i + 1, j + 1];
    }
    if (unique.length > 0) parts.push({ from, to, start, end });
  }
  return pairing;
}

/** The index of each unit in the range, or -1 if it occurs more than once. */
function placesOf(units: readonly string[], from: number, to: number): Map<string, number> {
  const places = new Map<string, number>();
  units.slice(from, to).forEach((unit, at) => places.set(unit, places.has(unit) ? -1 : from + at));
  return places;
}
