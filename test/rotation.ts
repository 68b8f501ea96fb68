/**
 * Tests that take turns in CI, because all of them together would take too long. They are the
 * planted bugs, which test the simulation and not the product, and the files below. No seed of a
 * sweep takes turns, and no test of released data. `npm test -- --all --part 2/8` runs the second
 * eighth, and `--part 2/8+text` also runs the slow files of that area. pick-part.ts chooses for CI.
 */

/** The `index`th of `count` equal parts. The first has the index 1. */
export interface Part {
  readonly index: number;
  readonly count: number;
  /** The names of the areas whose files run although it is not their turn. */
  readonly areas: readonly string[];
}

/** Reads `2/4` or `2/4+text+mirror`. Returns undefined if the text names no part. */
export function partOf(text: string): Part | undefined {
  const [fraction = '', ...areas] = text.split('+');
  const [index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(fraction)?.slice(1).map(Number) ?? [];
  const areKnown = areas.every((area) => AREAS.some(({ name }) => name === area));
  return index >= 1 && index <= count && areKnown ? { index, count, areas } : undefined;
}

export const inPart = <T>(items: readonly T[], { index, count }: Part): T[] =>
  items.filter((_, at) => at % count === index - 1);

/** The part whose turn it is in this run: all tests, unless `npm test` was given `--part`. */
export function partOfThisRun(): Part {
  const text = process.env['OXBOW_PART'] ?? '1/1';
  const part = partOf(text);
  if (part === undefined) throw new Error(`A part is I/N, with I from 1 to N, and then +AREA for each area, not '${text}'.`);
  return part;
}

/** For tests that run in every second part. Neighbours in a list, by `place`, run in turn. */
export const inEverySecond = (place: number, { index, count }: Part): boolean =>
  count === 1 || (place + index) % 2 === 0;

/** The files that take turns and belong to the part. All others, and new ones, run every time. */
export const filesIn = (part: Part): string[] => [...new Set([
  ...inPart(ROTATING_FILES, part),
  ...ALTERNATING_FILES.filter((_, place) => inEverySecond(place, part)),
  ...AREAS.filter(({ name }) => part.areas.includes(name)).flatMap(({ files }) => files),
])];

const LESSER_CALENDAR_FILES = [
  'board', 'demo', 'drag', 'installed', 'import', 'invitations', 'month', 'office', 'presence',
  'restored', 'series', 'rights', 'undo',
].map((name) => `test/e2e/calendar-${name}.long.test.ts`);

/** Each run has one file of each pair. Shorter tests of their features run every time. */
export const ALTERNATING_FILES: readonly string[] = [
  'test/mirror/faults.postgres.long.test.ts', 'test/install/creating.postgres.long.test.ts',
  'test/e2e/inspections.long.test.ts', 'test/e2e/left-pages.browser.long.test.ts',
  'test/e2e/text.browser.long.test.ts', 'test/e2e/calendar-agenda.long.test.ts',
  'test/e2e/inspector.long.test.ts', 'test/monitoring/servers.prometheus.long.test.ts',
  'packages/server/src/store/lmdb/lmdb-rot.long.test.ts', 'test/reports/exact-sum.long.test.ts',
  'test/e2e/calendar-nearby.long.test.ts', 'test/e2e/calendar-group.long.test.ts',
];

/** Each of these is in exactly one of the eight parts. */
export const ROTATING_FILES: readonly string[] = [
  // These spend minutes in the tools of others. test/install/creating.postgres.long.test.ts and
  // test/phones/sqlite.test.ts cover the usual cases.
  'test/install/installing.long.test.ts', 'test/phones/hermes.long.test.ts', 'test/phones/libraries.long.test.ts',
  'test/install/creating.long.test.ts',
  // So do these, in buildah and Next.js. The other tests of test/deploy run each time.
  'test/deploy/servers.containers.long.test.ts', 'test/e2e/recipes.long.test.ts',
  // The calendar on further kinds of links and servers. test/peers and test/ways cover those.
  'test/e2e/by-hand.long.test.ts', 'test/e2e/partitions.long.test.ts', 'test/e2e/cluster.postgres.long.test.ts',
  // test/docs/pages.test.ts follows the links of the Markdown files in each run.
  'test/e2e/site.long.test.ts',
  ...LESSER_CALENDAR_FILES,
  // It downloads 5,000 spaces. test/spaces/offline.test.ts covers the feature in each run.
  'test/e2e/offline-spaces.browser.long.test.ts',
  // It installs another starter. test/install/tutorial.test.ts checks its edits in each run.
  'test/install/tutorial.long.test.ts',
];

/** A part of the product, and the files above that test it. */
export interface Area {
  readonly name: string;
  /** The beginnings of the paths of its source files. */
  readonly sources: readonly string[];
  readonly files: readonly string[];
  /** Roughly how long the files take on two cores. */
  readonly minutes: number;
}

const SDK = 'packages/sdk/src';
const SERVER = 'packages/server/src';

export const AREAS: readonly Area[] = [
  {
    name: 'text', sources: [`${SDK}/features/text/`], minutes: 2,
    files: ['test/e2e/text.browser.long.test.ts', 'test/e2e/calendar-agenda.long.test.ts'],
  },
  { name: 'mirror', sources: [`${SDK}/features/mirror/`], minutes: 2, files: ['test/mirror/faults.postgres.long.test.ts'] },
  { name: 'tabs', sources: [`${SDK}/features/tabs/`, `${SDK}/features/page-cache/`], minutes: 1, files: ['test/e2e/left-pages.browser.long.test.ts'] },
  { name: 'offline', sources: [`${SDK}/features/offline/`], minutes: 1, files: ['test/e2e/offline-spaces.browser.long.test.ts'] },
  {
    name: 'peers', sources: [`${SDK}/features/peers/`], minutes: 2,
    files: ['test/e2e/by-hand.long.test.ts', 'test/e2e/calendar-nearby.long.test.ts'],
  },
  { name: 'groups', sources: [`${SDK}/features/group/`], minutes: 1, files: ['test/e2e/calendar-group.long.test.ts'] },
  { name: 'inspector', sources: [`${SDK}/inspector/`], minutes: 1, files: ['test/e2e/inspector.long.test.ts'] },
  { name: 'frameworks', sources: [`${SDK}/react/`], minutes: 2, files: ['test/e2e/recipes.long.test.ts'] },
  {
    name: 'phones', sources: [`${SDK}/drivers/sqlite/`], minutes: 3,
    files: ['test/phones/hermes.long.test.ts', 'test/phones/libraries.long.test.ts'],
  },
  { name: 'store', sources: [`${SERVER}/store/`], minutes: 1, files: [`${SERVER}/store/lmdb/lmdb-rot.long.test.ts`] },
  { name: 'reports', sources: [`${SERVER}/group/tasks/`], minutes: 1, files: ['test/reports/exact-sum.long.test.ts'] },
  { name: 'routing', sources: [`${SERVER}/clients/router/`], minutes: 1, files: ['test/e2e/partitions.long.test.ts'] },
  { name: 'postgres', sources: [`${SERVER}/engine/postgres/`], minutes: 1, files: ['test/e2e/cluster.postgres.long.test.ts'] },
  { name: 'monitoring', sources: ['deploy/monitoring/'], minutes: 1, files: ['test/monitoring/servers.prometheus.long.test.ts'] },
  {
    name: 'containers', sources: ['deploy/Dockerfile', 'deploy/compose/', 'deploy/helm/oxbow/templates/'], minutes: 4,
    files: ['test/deploy/servers.containers.long.test.ts'],
  },
  {
    name: 'starter', sources: ['packages/create-oxbow/src/', 'packages/create-oxbow/template/'], minutes: 4,
    files: ['test/install/creating.long.test.ts', 'test/install/creating.postgres.long.test.ts'],
  },
  {
    name: 'tutorial', sources: ['test/install/tutorial.long.test.ts', 'packages/create-oxbow/template/'], minutes: 2,
    files: ['test/install/tutorial.long.test.ts'],
  },
  {
    name: 'packaging', sources: ['scripts/prepack.mjs', 'scripts/prepare.mjs', 'scripts/build-package.mjs'], minutes: 4,
    files: ['test/install/installing.long.test.ts'],
  },
  { name: 'site', sources: ['site/'], minutes: 2, files: ['test/e2e/site.long.test.ts'] },
  { name: 'inspections', sources: ['packages/examples/inspections/src/'], minutes: 1, files: ['test/e2e/inspections.long.test.ts'] },
  { name: 'calendar', sources: ['packages/examples/calendar/src/'], minutes: 9, files: LESSER_CALENDAR_FILES },
];
