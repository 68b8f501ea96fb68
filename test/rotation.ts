/**
 * Tests that take turns in CI, because all of them together would take too long. Planted bugs test
 * the simulation, and the files below test details of an example. What tests the product runs each
 * time. `npm test -- --all --part 2/4` runs the second quarter, and `.ci/run` picks the part by the
 * commit's hash.
 */

/** The `index`th of `count` equal parts. The first has the index 1. */
export interface Part {
  readonly index: number;
  readonly count: number;
}

/** Reads `2/4`. Returns undefined if the text names no part. */
export function partOf(text: string): Part | undefined {
  const [index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.slice(1).map(Number) ?? [];
  return index >= 1 && index <= count ? { index, count } : undefined;
}

export const inPart = <T>(items: readonly T[], { index, count }: Part): T[] =>
  items.filter((_, at) => at % count === index - 1);

/** The part whose turn it is in this run: all tests, unless `npm test` was given `--part`. */
export function partOfThisRun(): Part {
  const text = process.env['OXBOW_PART'] ?? '1/1';
  const part = partOf(text);
  if (part === undefined) throw new Error(`A part is I/N, with I from 1 to N, not '${text}'.`);
  return part;
}

/** The calendar's lesser browser files. Its other files, and each new one, run every time. */
export const ROTATING_FILES: readonly string[] = [
  'board', 'demo', 'drag', 'import', 'installed', 'invitations', 'month', 'office', 'presence',
  'restored', 'rights', 'series', 'undo',
].map((name) => `test/e2e/calendar-${name}.long.test.ts`);
