import { randomInt } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig, type Plugin } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { testsLeftOut } from './scripts/programs.mjs';
import { filesOf, FUZZERS, isOfGate, SHARING } from './test/sets.js';
import { COLLECTING_LATE, OPTIMIZING_LATE } from './test/v8-flags.js';

/** scripts/test.mjs names the set. */
const set = process.env.OXBOW_SET ?? 'all';
const isAtLength = process.env.OXBOW_TESTS === 'all';
/** An editor uses Vitest's API, and must see every file. */
const isInEditor = !/vitest(\.mjs)?$/u.test(process.argv[1] ?? '');
/** On the command line, the name of a folder selects only its short tests. */
const withLong = isAtLength || isInEditor || process.argv.some((arg) => arg.includes('.long'));
const inSet = new Set(filesOf(set));
const exclude = [
  '**/node_modules/**', '**/dist/**', '.tmp/**', ...(withLong ? [] : ['**/*.long.test.ts']),
  // Where CI is set, a test that lacks its program runs and fails.
  ...(process.env.CI ? [] : testsLeftOut().map(({ files }) => files)),
  ...filesOf('all').filter((file) => !inSet.has(file)),
];
/**
 * These must not run beside the browsers. The first ones add network interfaces, which makes
 * Chromium cancel its requests. The others need whole cores: `busy` burns them, and the rest open
 * the clusters that version 0.2 stored, whose 256 groups lose their leaders if they get too little time.
 */
const last = [
  'test/**/*.{netns,containers}.long.test.ts',
  'test/servers/cluster/{busy,throttled}.long.test.ts', 'test/product/released/{accounts,merged,regrouping}.long.test.ts',
];
const inBrowsers = [
  'test/product/e2e/**/*.test.ts', 'test/product/released/*.browser.test.ts', 'test/product/install/{creating,demo,releases}*.test.ts',
  'test/product/docs/frameworks.long.test.ts',
];
/** With a slash between braces, the search for files would go through the whole repository. */
const everywhere = (name: string): string[] =>
  ['packages/*/src', 'packages/examples/*/src', 'test'].map((folder) => `${folder}/**/${name}`);
const long = everywhere('*.long.test.ts');
const simulated = ['test/shared/{sim,planted}/**/*.test.ts'];
/**
 * Code without timers and I/O. Its tests must leave the globals as they found them. Fuzzers do not:
 * once an array has got a property `constructor`, V8 is slow with all arrays of the process.
 */
const pure = [
  'packages/sdk/src/{protocol,model/{define,rows,values},replica,features/*/machine}/**/!(*fuzz).test.ts',
  'packages/server/src/{paxos,log,time,transactions,snapshots,space,cluster,clients,group}/**/!(*fuzz).test.ts',
  'packages/examples/calendar/src/{ics,time}/**/*.test.ts',
  'test/shared/checkers/*.test.ts',
];
const inRoot = (path: string): URL => new URL(path, import.meta.url);

/**
 * Vitest runs one group after the other. A brief run has a single group, with one worker more than
 * there are cores, because many tests wait for timers and disks.
 */
const cores = availableParallelism();
const group = (groupOrder: number, maxWorkers: number) =>
  (set === 'quick' ? { maxWorkers: cores + 1, sequence: { groupOrder: 0 } } : { maxWorkers, sequence: { groupOrder } });
/** The gate gives these tests only the processor time that the others leave (scripts/test.mjs). */
const computing = { ...group(0, cores), testTimeout: 3_600_000 };
/** A browser keeps several cores busy, and some of these tests follow the mouse. */
const oneBrowser = group(1, 1);
const waiting = group(2, cores + 1);
const isolated = group(3, cores);

/** The length and the seed of the fuzzers, as test/chance.ts reads them. */
function variablesOfFuzzers(): Record<string, string> {
  if (isOfGate(set)) return { OXBOW_TESTS: 'brief' };
  if (!isAtLength) return {};
  return { SEED: process.env.SEED ?? String(randomInt(2, 2 ** 31)) };
}

/**
 * Starts the files first that take minutes. Vitest begins with the largest files, so these small
 * ones would run alone at the end.
 */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const ranks = [/\/(sweep|(ways|rest)(\.s3)?|installing)\.long\./u, /\/test\/\w+\/(sim|ways|cluster)\/|\.long\./u, /./u];
    const rankOf = ({ moduleId }: TestSpecification): number => ranks.findIndex((rank) => rank.test(moduleId));
    return sorted.sort((a, b) => rankOf(a) - rankOf(b));
  }
}

/** A cached module has the paths that its imports resolved to, and those follow from `exports`. */
const exported = ['sdk', 'server'].map((name) => readFileSync(inRoot(`packages/${name}/package.json`), 'utf8')).join();
const cacheByExports: Plugin = {
  name: 'cache-by-exports',
  configureVitest: (context) => context.defineCacheKeyGenerator(() => exported),
};

export default defineConfig({
  plugins: [cacheByExports],
  resolve: { conditions: ['oxbow-source'] },
  ssr: { resolve: { conditions: ['oxbow-source'], externalConditions: ['oxbow-source'] } },
  test: {
    pool: 'forks',
    execArgv: [OPTIMIZING_LATE, COLLECTING_LATE],
    silent: 'passed-only',
    testTimeout: 300_000,
    // Some build a page and start a browser first, on machines that are busy with other tests.
    hookTimeout: 300_000,
    // `expect.poll` would give up after one second, which is too short for a page on a busy machine.
    expect: { poll: { timeout: 30_000 } },
    // Without this, each project transforms all sources again.
    fsModuleCache: true,
    // These are bundles with the whole SDK, which Vitest would need seconds to transform. On a busy
    // machine, that is longer than the dev loop waits for a test's backend.
    server: { deps: { external: [/\/oxbow-dev-[^/]+\/backend\.mjs$/u, /\/test\/product\/released\/\w+\/client\.mjs$/u] } },
    setupFiles: ['test/setup.ts'],
    globalSetup: ['scripts/build-for-tests.mjs', 'test/start-postgres.ts'],
    sequence: { sequencer: SlowFirst },
    projects: [
      // These files share their processes, and so the thread of test/shared/sim/bundled.ts.
      { extends: true, test: { name: 'simulation', include: simulated, exclude, isolate: false, ...computing } },
      {
        extends: true,
        // These files share their processes: loading the modules would take longer than the tests.
        test: { name: 'pure', include: pure, exclude: [...exclude, ...FUZZERS], isolate: false, restoreMocks: true, ...computing },
      },
      {
        extends: true,
        test: {
          name: 'shared', include: [...SHARING], exclude: [...exclude, ...pure, ...FUZZERS, ...inBrowsers], isolate: false, restoreMocks: true, ...waiting,
        },
      },
      { extends: true, test: { name: 'fuzzers', include: [...FUZZERS], exclude, env: variablesOfFuzzers(), ...isolated } },
      {
        extends: true,
        test: {
          name: 'node',
          include: everywhere('*.test.ts'),
          exclude: [...exclude, ...simulated, ...pure, ...FUZZERS, ...SHARING, ...inBrowsers, ...long],
          ...isolated,
        },
      },
      {
        extends: true,
        test: { name: 'long', include: long, exclude: [...exclude, ...simulated, ...pure, ...inBrowsers, ...last], ...waiting },
      },
      { extends: true, test: { name: 'browsers', include: inBrowsers, exclude: [...exclude, ...last], ...oneBrowser } },
      { extends: true, test: { name: 'last', include: last, exclude, ...group(4, cores) } },
    ],
  },
});
