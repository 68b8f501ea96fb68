/**
 * Tests that take turns in CI, because all of them together would take too long. They are the
 * planted bugs, which test the simulation and not the product, and the files below. No seed of a
 * sweep takes turns. `npm test -- --all --part 2/8` runs the second eighth, and `.ci/run` picks
 * the part by the commit's hash.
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

/** For tests that run in every second part. Neighbours in a list, by `place`, run in turn. */
export const inEverySecond = (place: number, { index, count }: Part): boolean =>
  count === 1 || (place + index) % 2 === 0;

/** The files that take turns and belong to the part. All others, and new ones, run every time. */
export const filesIn = (part: Part): string[] => [
  ...inPart(ROTATING_FILES, part), ...ALTERNATING_FILES.filter((_, place) => inEverySecond(place, part)),
];

/** Each run has one file of each pair. Shorter tests of their features run every time. */
export const ALTERNATING_FILES: readonly string[] = [
  'test/released/accounts.long.test.ts', 'test/released/regrouping.long.test.ts',
  'test/released/divided.long.test.ts', 'test/released/merged.long.test.ts',
  'test/mirror/faults.postgres.long.test.ts', 'test/install/creating.postgres.long.test.ts',
  'test/e2e/inspections.long.test.ts', 'test/e2e/left-pages.browser.long.test.ts',
  'test/e2e/text.browser.long.test.ts', 'test/e2e/calendar-agenda.long.test.ts',
  'test/e2e/inspector.long.test.ts', 'test/monitoring/servers.prometheus.long.test.ts',
  'packages/server/src/store/lmdb/lmdb-rot.long.test.ts', 'test/reports/exact-sum.long.test.ts',
];

/** Each of these is in one part. */
export const ROTATING_FILES: readonly string[] = [
  // These spend minutes in the tools of others. test/install/creating.postgres.long.test.ts and
  // test/phones/sqlite.test.ts cover the usual cases.
  'test/install/installing.long.test.ts', 'test/phones/hermes.long.test.ts', 'test/phones/libraries.long.test.ts',
  'test/install/creating.long.test.ts',
  // So do these, in buildah and Next.js. The other tests of test/deploy run each time.
  'test/deploy/servers.containers.long.test.ts', 'test/e2e/recipes.long.test.ts',
  // The calendar on further kinds of links and servers. test/peers and test/ways cover those.
  'test/e2e/by-hand.long.test.ts', 'test/e2e/partitions.long.test.ts', 'test/e2e/cluster.postgres.long.test.ts',
  // test/released/accounts.long.test.ts updates released clusters node by node, too.
  'test/cluster/released.long.test.ts',
  // test/docs/pages.test.ts follows the links of the Markdown files in each run.
  'test/e2e/site.long.test.ts',
  ...[
    'board', 'demo', 'drag', 'installed', 'import', 'invitations', 'month', 'office', 'presence',
    'restored', 'series', 'rights', 'undo',
  ].map((name) => `test/e2e/calendar-${name}.long.test.ts`),
];
