/**
 * What one connection knows about listing spaces: where its token lets the server look, and how far
 * the server has looked. The client never learns such a place, because it may be the name of a
 * space that the user must not know.
 */
import { limits, type ListAnswer, type ListQuestion, type SpaceId } from '@oxbow/sdk/internal';
import { includesRead } from '../space/running/right.js';
import type { NameRange } from '../space/store/state-store.js';
import type { Claims, Search, Searched } from './outputs.js';
import { rightTo } from './rights.js';

const RANGES_MAX = 64;
const PLACES_MAX = 16;
/** Names have only the characters between these two. */
const [BELOW, ABOVE] = [' ', '\x7f'];
const STEM = /^[!-~]*$/;

export class Listing {
  readonly #claims: Claims;
  /** The names that the token may give a right to read. */
  readonly #readable: readonly NameRange[];
  /** By pattern and last name: no later name before this place was readable. */
  readonly #places = new Map<string, string>();

  constructor(claims: Claims) {
    this.#claims = claims;
    this.#readable = rangesWith(claims, (right) => right !== 'w');
  }

  /** Returns the search for a question, and a function that makes the answer from its result. */
  begin(question: ListQuestion): readonly [Search, (found: Searched) => ListAnswer] {
    const { pattern, after, resumes } = question;
    const start = (resumes ? this.#places.get(`${pattern} ${after}`) : undefined) ?? after + BELOW;
    const ranges = within(this.#readable, pattern, start);
    const search = { claims: this.#claims, ranges: ranges.slice(0, RANGES_MAX) };
    const rest = ranges[RANGES_MAX]?.from;
    return [search, (found) =>
      ('code' in found ? found : this.#answer(question, found.names, found.until ?? rest))];
  }

  #answer(
    { pattern, after, limit }: ListQuestion, found: readonly SpaceId[], until: string | undefined,
  ): ListAnswer {
    const names = found.slice(0, limit);
    const place = found[limit] ?? until;
    const key = `${pattern} ${names.at(-1) ?? after}`;
    this.#places.delete(key);
    if (place !== undefined) this.#places.set(key, place);
    const [oldest = key] = this.#places.keys();
    if (this.#places.size > PLACES_MAX) this.#places.delete(oldest);
    return { names, isEnd: place === undefined };
  }
}

/**
 * Where a watch of heads must look. The ranges may have more names than the token lets the user
 * read. `asks` and `isPartial` are those of `HeadsNews`.
 */
export function watchedRanges(
  claims: Claims, pattern: string,
): { readonly ranges: readonly NameRange[]; readonly asks: boolean; readonly isPartial: boolean } {
  const all = within(rangesWith(claims, (right) => right !== 'w'), pattern);
  const [lastKept, last] = [all[RANGES_MAX - 1], all.at(-1)];
  const rest = lastKept && last ? [{ from: lastKept.from, to: last.to }] : [];
  return {
    ranges: [...all.slice(0, RANGES_MAX - 1), ...rest],
    asks: within(rangesWith(claims, (right) => right === 'ask'), pattern).length > 0,
    // reason: a pattern is a valid name, and an entry that matches it matches all its spaces.
    isPartial: !includesRead(rightTo(pattern as SpaceId, claims)),
  };
}

export const onlyName = (space: SpaceId): NameRange => ({ from: space, to: space + BELOW });

const rangesWith = (
  { spaces }: Claims, isMeant: (right: Claims['spaces'][string]) => boolean,
): readonly NameRange[] => merged(Object.entries(spaces)
  .flatMap(([pattern, right]) => (isMeant(right) ? rangeOf(pattern) ?? [] : [])));

/** The parts of the ranges that match the pattern, from the name `start` on. */
function within(ranges: readonly NameRange[], pattern: string, start = ''): NameRange[] {
  const wanted = rangeOf(pattern) ?? { from: '', to: '' };
  return ranges.map(({ from, to }) => ({
    from: later(later(from, wanted.from), start), to: to < wanted.to ? to : wanted.to,
  })).filter(({ from, to }) => from < to);
}

/** Undefined: the pattern matches no name. */
function rangeOf(pattern: string): NameRange | undefined {
  const isPrefix = pattern.endsWith('*');
  const from = isPrefix ? pattern.slice(0, -1) : pattern;
  if (from.length > limits.spaceCharsMax || !STEM.test(from)) return undefined;
  return { from, to: from + (isPrefix ? ABOVE : BELOW) };
}

function merged(ranges: readonly NameRange[]): readonly NameRange[] {
  const all: { from: string; to: string }[] = [];
  for (const { from, to } of ranges.toSorted((a, b) => (a.from < b.from ? -1 : 1))) {
    const last = all.at(-1);
    if (last === undefined || last.to < from) all.push({ from, to });
    else last.to = later(last.to, to);
  }
  return all;
}

const later = (a: string, b: string): string => (a > b ? a : b);
