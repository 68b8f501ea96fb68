/**
 * Says what is measured in which browser session. Every scenario has its own browser profile. A new
 * session in the same profile means that the browser was closed and started again.
 */
import type { Page } from 'playwright-core';
import { firstEventOf } from './document.js';
import type { MetricName } from './metrics.js';
import type { Figures, Workload } from './page.js';
import { storedBytes, type InBrowser, type Seed } from './sessions.js';

const APPLIED = 10_000;
const DURABLE = 2_000;
const PIPELINED = 5_000;
const SMALL = 10_000;
const LARGE = 50_000;
const HUGE = 300_000;
/** A rate that was measured for so many seconds is the mean of thousands of writes already. */
export const STEADY_S = 5;

type Measured = Partial<Record<MetricName, number>>;

export interface Scenario {
  readonly metrics: readonly MetricName[];
  /** The scenario begins with a copy of this profile. Default: an empty profile. */
  readonly seed?: Seed;
  /** True if the first run with these figures makes further ones needless. */
  readonly isSteady?: (figures: Measured) => boolean;
  readonly run: (visit: Visit) => Promise<Measured>;
}

export interface Visit {
  readonly profile: string;
  /** Runs `task` in a new browser process with the profile of the scenario. */
  readonly inBrowser: InBrowser;
  /** False if the figure was not asked for, or if the library has none. */
  readonly isWanted: (metric: MetricName) => boolean;
}

/** Returns a scenario that measures the rate of `count` writes. */
const writes = (
  metric: MetricName, task: 'applied' | 'durable' | 'pipelined', count: number,
): Scenario => ({
  metrics: [metric],
  isSteady: (figures) => count / (figures[metric] ?? Infinity) > STEADY_S,
  run: ({ inBrowser }) => inBrowser((page) => call(page, task, count)),
});

const stored = (count: number): Seed => ({
  name: String(count),
  fill: (inBrowser) => inBrowser((page) => call(page, 'bulk', count)),
  check: (page) => call(page, 'openAll', count),
});

const VARIED: Seed = {
  name: 'varied',
  async fill(inBrowser) {
    await inBrowser((page) => call(page, 'bulk', SMALL, { varied: true }));
    // Start and close the browser once more, so that its database can remove old data from the
    // disk.
    await inBrowser(async (page) => {
      await call(page, 'openAll', SMALL);
      await call(page, 'close');
    });
  },
};

export const scenarios: readonly Scenario[] = [
  writes('applied_per_s', 'applied', APPLIED),
  writes('durable_per_s', 'durable', DURABLE),
  writes('durable_pipelined_per_s', 'pipelined', PIPELINED),
  {
    metrics: ['bulk_10k_ms', 'rebase_1000_ms'],
    run: ({ inBrowser, isWanted }) => inBrowser(async (page) => ({
      ...only('bulk_10k_ms', await call(page, 'firstLoad', SMALL)),
      ...(isWanted('rebase_1000_ms') && only('rebase_1000_ms', await call(page, 'rebase'))),
    })),
  },
  {
    metrics: ['open_10k_all_ms', 'heap_mib', 'live_p50_ms', 'rebase_1000_restarted_ms'],
    seed: stored(SMALL),
    async run({ inBrowser, isWanted }) {
      const opened = await inBrowser(async (page) => ({
        ...only('open_10k_all_ms', await call(page, 'openAll', SMALL)),
        ...(await call(page, 'heap')),
        ...(await call(page, 'live')),
        ...(await call(page, 'close')),
      }));
      if (!isWanted('rebase_1000_restarted_ms')) return opened;
      const rebased = await inBrowser(async (page) => {
        await call(page, 'openAll', SMALL);
        return call(page, 'rebase');
      });
      return { ...opened, ...only('rebase_1000_restarted_ms', rebased) };
    },
  },
  {
    metrics: ['open_50k_day_ms', 'open_50k_all_ms'],
    seed: stored(LARGE),
    async run({ inBrowser, isWanted }) {
      const day = only('open_50k_day_ms', await inBrowser((page) => call(page, 'openDay')));
      if (!isWanted('open_50k_all_ms')) return day;
      const all = await inBrowser((page) => call(page, 'openAll', LARGE));
      return { ...day, ...only('open_50k_all_ms', all) };
    },
  },
  {
    metrics: ['open_300k_day_ms'],
    seed: { name: 'years', fill: storeYears },
    run: async ({ inBrowser }) =>
      only('open_300k_day_ms', await inBrowser((page) => call(page, 'openDayOfYears'))),
  },
  {
    metrics: ['live_20_spaces_p50_ms'],
    async run({ inBrowser }) {
      await inBrowser((page) => call(page, 'bulkSites', SMALL));
      return only('live_20_spaces_p50_ms', await inBrowser((page) => call(page, 'liveOverSites')));
    },
  },
  {
    metrics: ['disk_bytes_per_row'],
    seed: VARIED,
    isSteady: () => true,
    run: async ({ profile }) => ({ disk_bytes_per_row: storedBytes(profile) / SMALL }),
  },
];

async function storeYears(inBrowser: InBrowser): Promise<void> {
  await inBrowser(async (page) => {
    for (let year = 0; firstEventOf(year) < HUGE; year++) await call(page, 'bulkYear', year, HUGE);
  });
  // At the first start after many writes, the browser's database replays its log.
  await inBrowser((page) => call(page, 'openDayOfYears'));
}

/**
 * Returns the measured value under the name `metric`. Returns an empty object if the library does
 * not offer what is measured.
 */
function only(metric: MetricName, figures: Figures): Measured {
  const [figure] = Object.values(figures);
  return figure === undefined ? {} : { [metric]: figure };
}

async function call<N extends keyof Workload>(
  page: Page, name: N, ...args: Parameters<Workload[N]>
): Promise<Figures> {
  const answer = await page.evaluate(
    // reason: the type of `call` guarantees that this function exists and takes these arguments.
    async ([task, given]) => await (globalThis.workload as unknown as Record<string, (...all: unknown[]) => Promise<Record<string, number> | undefined>>)[task as string]?.(...given as unknown[]),
    [name, args] as const,
  );
  return answer ?? {};
}
