import { randomInt } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { defineConfig, type Plugin } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { testsLeftOut } from './scripts/programs.mjs';
import { filesOf, FUZZERS, type TestSet } from './test/sets.js';
import { OPTIMIZING_LATE } from './test/v8-flags.js';

/** Long tests run in the gate and the extended set, and when one of them is named. */
const withLong = process.env.OXBOW_TESTS === 'all' || process.argv.some((arg) => arg.includes('.long'));
// reason: scripts/test.mjs sets the variable.
const set = (process.env.OXBOW_SET ?? 'all') as TestSet;
const inSet = new Set(filesOf(set));
const exclude = [
  '**/node_modules/**', '**/dist/**', ...(withLong ? [] : ['**/*.long.test.ts']),
  // Where CI is set, a test that lacks its program runs and fails.
  ...(process.env.CI ? [] : testsLeftOut().map(({ files }) => files)),
  ...filesOf('all').filter((file) => !inSet.has(file)),
];
/**
 * These must not run beside the browsers. The first ones add network interfaces, which makes
 * Chromium cancel its requests. The others need whole cores: `busy` burns them, and the rest run
 * clusters of version 0.2, whose 256 groups lose their leaders if they get too little time.
 */
const last = [
  'test/**/*.{netns,containers}.long.test.ts',
  'test/cluster/{busy,released,throttled}.long.test.ts', 'test/released/{accounts,merged,regrouping}.long.test.ts',
];
const inBrowsers = [
  'test/e2e/**/*.test.ts', 'test/released/*.browser.test.ts', 'test/install/{creating,demo,releases}*.test.ts',
  'test/docs/frameworks.long.test.ts',
];
const long = ['{packages/*/src,packages/examples/*/src,test}/**/*.long.test.ts'];
const simulated = ['test/sim/**/*.test.ts'];
/**
 * Code without timers and I/O. Its tests must leave the globals as they found them. Fuzzers do not:
 * once an array has got a property `constructor`, V8 is slow with all arrays of the process.
 */
const pure = [
  'packages/sdk/src/{protocol,model/{define,rows,values},replica,features/*/machine}/**/!(*fuzz).test.ts',
  'packages/server/src/{paxos,log,time,transactions,snapshots,space,cluster,clients,group}/**/!(*fuzz).test.ts',
  'packages/examples/calendar/src/{ics,time}/**/*.test.ts',
  'test/checkers/*.test.ts',
];
/**
 * The other short tests in these folders share processes, too, unless they change what the whole
 * process sees. Loading the SDK and the server anew would take longer than most of them. The tests
 * of the LMDB store do not share: after 5,000 commits a process writes in another thread.
 */
const SHARING_FOLDERS = [
  'packages/sdk/src', 'packages/server/src', 'packages/examples/calendar/src', 'packages/examples/inspections/src',
  ...[
    'backends', 'bench', 'calls', 'docs', 'files', 'groups', 'house', 'import', 'in-page', 'install', 'keep', 'peers', 'presence',
    'queries', 'released', 'reports', 'spaces', 'stage', 'text',
  ].map((name) => `test/${name}`),
];
const NEEDS_OWN_PROCESS = new RegExp([
  'vi\\.(mock|stub|useFakeTimers)', '@vitest-environment', 'globalThis', 'process\\.(env|chdir|on)', '(Object|Array)\\.prototype',
  'fake-browser', 'kept-in-session', 'node-datachannel',
].join('|'), 'u');
const inRoot = (path: string): URL => new URL(path, import.meta.url);
const sharing = SHARING_FOLDERS
  .flatMap((folder) => readdirSync(inRoot(folder), { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file.replaceAll('\\', '/')}`))
  .filter((file) => /(?<!fuzz|\.long)\.test\.ts$/u.test(file) && !file.includes('/store/lmdb/'))
  .filter((file) => !NEEDS_OWN_PROCESS.test(readFileSync(inRoot(file), 'utf8')));
/** By default there is one worker fewer than there are cores, but most tests wait much of their time. */
const inParallel = { maxWorkers: availableParallelism(), sequence: { groupOrder: 0 } };
/** `npm test` gives these tests only the processor time that the others leave (scripts/test.mjs). */
const computing = { ...inParallel, testTimeout: 3_600_000 };
/** In a brief run the computing tests end first, and then a core would be idle while a test waits. */
const waiting = { maxWorkers: availableParallelism() + (withLong ? 0 : 1), sequence: { groupOrder: 1 } };

/** The length and the seed of the fuzzers, as test/chance.ts reads them. */
function variablesOfFuzzers(): Record<string, string> {
  if (set === 'gate' || set === 'short') return { OXBOW_TESTS: 'brief' };
  if (process.env.OXBOW_TESTS !== 'all') return {};
  return { SEED: process.env.SEED ?? String(randomInt(2, 2 ** 31)) };
}

/**
 * Starts the files first that take minutes. Vitest begins with the largest files, so these small
 * ones would run alone at the end.
 */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const ranks = [/\/(sweep|(ways|rest)(\.s3)?|installing)\.long\./u, /\/test\/(sim|ways|cluster)\/|\.long\./u, /./u];
    const rankOf = ({ moduleId }: TestSpecification): number => ranks.findIndex((rank) => rank.test(moduleId));
    return sorted.sort((a, b) => rankOf(a) - rankOf(b));
  }
}

/** A cached module has the paths that its imports resolved to, and those follow from `exports`. */
const exported = ['sdk', 'server'].map((name) => readFileSync(inRoot(`packages/${name}/package.json`), 'utf8')).join();
const cacheByExports: Plugin = {
  name: 'cache-by-exports',
  configureVitest: (context) => context.experimental_defineCacheKeyGenerator(() => exported),
};

export default defineConfig({
  plugins: [cacheByExports],
  resolve: { conditions: ['oxbow-source'] },
  ssr: { resolve: { conditions: ['oxbow-source'], externalConditions: ['oxbow-source'] } },
  test: {
    pool: 'forks',
    execArgv: [OPTIMIZING_LATE],
    testTimeout: 300_000,
    // Some build a page and start a browser first, on machines that are busy with other tests.
    hookTimeout: 300_000,
    // `expect.poll` would give up after one second, which is too short for a page on a busy machine.
    expect: { poll: { timeout: 30_000 } },
    // Without this, each project transforms all sources again.
    experimental: { fsModuleCache: true },
    // The dev loop bundles a test's backend with the whole SDK. On a busy machine, Vitest would
    // need longer to transform that bundle than the dev loop waits for it.
    server: { deps: { external: [/\/oxbow-dev-[^/]+\/backend\.mjs$/u] } },
    setupFiles: ['test/setup.ts'],
    globalSetup: ['test/start-postgres.ts'],
    sequence: { sequencer: SlowFirst },
    projects: [
      // These files share their processes, and so the thread of test/sim/bundled.ts.
      { extends: true, test: { name: 'simulation', include: simulated, exclude, isolate: false, ...computing } },
      {
        extends: true,
        // These files share their processes: loading the modules would take longer than the tests.
        test: { name: 'pure', include: pure, exclude: [...exclude, ...FUZZERS], isolate: false, restoreMocks: true, ...computing },
      },
      {
        extends: true,
        test: {
          name: 'shared', include: sharing, exclude: [...exclude, ...pure, ...FUZZERS, ...inBrowsers], isolate: false, restoreMocks: true, ...waiting,
        },
      },
      { extends: true, test: { name: 'fuzzers', include: [...FUZZERS], exclude, env: variablesOfFuzzers(), ...waiting } },
      {
        extends: true,
        test: {
          name: 'node',
          include: ['packages/*/src/**/*.test.ts', 'packages/examples/*/src/**/*.test.ts', 'test/**/*.test.ts'],
          exclude: [...exclude, ...simulated, ...pure, ...FUZZERS, ...sharing, ...inBrowsers, ...long],
          ...waiting,
        },
      },
      {
        extends: true,
        test: { name: 'long', include: long, exclude: [...exclude, ...simulated, ...pure, ...inBrowsers, ...last], ...waiting },
      },
      {
        extends: true,
        // A browser keeps several cores busy, and some of these tests follow the mouse.
        test: { name: 'browsers', include: inBrowsers, exclude: [...exclude, ...last], maxWorkers: 1, sequence: { groupOrder: 2 } },
      },
      { extends: true, test: { name: 'last', include: last, exclude, ...inParallel, sequence: { groupOrder: 3 } } },
    ],
  },
});
