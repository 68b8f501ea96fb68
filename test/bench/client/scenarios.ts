/**
 * Says what is measured in which browser session. Every scenario has its own browser profile. A new
 * session in the same profile means that the browser was closed and started again.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { firstEventOf } from './document.js';
import { absences, type MetricName, type PeerName } from './metrics.js';
import type { Figures, Workload } from './page.js';
import { storedBytes, type Sessions } from './sessions.js';

const APPLIED = 10_000;
const DURABLE = 2_000;
const PIPELINED = 5_000;
const SMALL = 10_000;
const LARGE = 50_000;
const HUGE = 300_000;

type Measured = Partial<Record<MetricName, number>>;

export interface Scenario {
  readonly metrics: readonly MetricName[];
  run(sessions: Sessions, peer: PeerName): Promise<Measured>;
}

/** Returns a scenario with a single browser session in a new profile. */
const single = (metric: MetricName, task: (page: Page) => Promise<Figures>): Scenario => ({
  metrics: [metric],
  run: (sessions, peer) => sessions.inProfile((profile) => sessions.inBrowser(profile, peer, task)),
});

export const scenarios: readonly Scenario[] = [
  single('applied_per_s', (page) => call(page, 'applied', APPLIED)),
  single('durable_per_s', (page) => call(page, 'durable', DURABLE)),
  single('durable_pipelined_per_s', (page) => call(page, 'pipelined', PIPELINED)),
  {
    metrics: ['bulk_10k_ms', 'open_10k_all_ms', 'heap_mib', 'live_p50_ms', 'rebase_1000_restarted_ms'],
    run: (sessions, peer) => sessions.inProfile(async (profile) => {
      const inBrowser = (task: (page: Page) => Promise<Measured>): Promise<Measured> =>
        sessions.inBrowser(profile, peer, task);
      const loaded = await inBrowser(async (page) =>
        only('bulk_10k_ms', await call(page, 'bulk', SMALL)));
      const opened = await inBrowser(async (page) => ({
        ...only('open_10k_all_ms', await call(page, 'openAll', SMALL)),
        ...(await call(page, 'heap')),
        ...(await call(page, 'live')),
        ...(await call(page, 'close')),
      }));
      const rebased = await inBrowser(async (page) => {
        await call(page, 'openAll', SMALL);
        return only('rebase_1000_restarted_ms', await call(page, 'rebase'));
      });
      return { ...loaded, ...opened, ...rebased };
    }),
  },
  {
    metrics: ['rebase_1000_ms'],
    run: (sessions, peer) => sessions.inProfile(async (profile) => only(
      'rebase_1000_ms',
      await sessions.inBrowser(profile, peer, (page) => call(page, 'rebaseFresh', SMALL)),
    )),
  },
  {
    metrics: ['open_50k_day_ms', 'open_50k_all_ms'],
    run: (sessions, peer) => sessions.inProfile(async (profile) => {
      await sessions.inBrowser(profile, peer, (page) => call(page, 'bulk', LARGE));
      const day = await sessions.inBrowser(profile, peer, (page) => call(page, 'openDay'));
      const all = await sessions.inBrowser(profile, peer, (page) => call(page, 'openAll', LARGE));
      return { ...only('open_50k_day_ms', day), ...only('open_50k_all_ms', all) };
    }),
  },
  {
    metrics: ['open_300k_day_ms'],
    run: async (sessions, peer) => {
      if (absences[peer]?.open_300k_day_ms !== undefined) return {};
      const measure = (profile: string): Promise<Measured> => dayOfYears(sessions, profile, peer);
      // Dexie needs minutes to store the events. Our layout may have changed since the last run.
      return peer === 'oxbow' ? sessions.inProfile(measure) : measure(sessions.keptProfile(peer));
    },
  },
  {
    metrics: ['live_20_spaces_p50_ms'],
    run: async (sessions, peer) => (peer !== 'oxbow' ? {} : sessions.inProfile(async (profile) => {
      await sessions.inBrowser(profile, peer, (page) => call(page, 'bulkSites', SMALL));
      const live = await sessions.inBrowser(profile, peer, (page) => call(page, 'liveOverSites'));
      return only('live_20_spaces_p50_ms', live);
    })),
  },
  {
    metrics: ['disk_bytes_per_row'],
    run: (sessions, peer) => sessions.inProfile(async (profile) => {
      await sessions.inBrowser(profile, peer, (page) => call(page, 'bulk', SMALL, { varied: true }));
      // Start and close the browser once more, so that its database can remove old data from the
      // disk.
      await sessions.inBrowser(profile, peer, async (page) => {
        await call(page, 'openAll', SMALL);
        await call(page, 'close');
      });
      return { disk_bytes_per_row: storedBytes(profile) / SMALL };
    }),
  },
];

/** Stores the years that the profile lacks, and reads one day in a new browser process. */
async function dayOfYears(sessions: Sessions, profile: string, peer: PeerName): Promise<Measured> {
  await sessions.inBrowser(profile, peer, async (page) => {
    for (let year = 0; firstEventOf(year) < HUGE; year++) {
      const stamp = join(profile, `year-${year}`);
      if (existsSync(stamp)) continue;
      await call(page, 'bulkYear', year, HUGE);
      writeFileSync(stamp, '');
    }
  });
  const open = (): Promise<Figures> =>
    sessions.inBrowser(profile, peer, (page) => call(page, 'openDayOfYears'));
  // At the first start after many writes, the browser's database replays its log.
  await open();
  return only('open_300k_day_ms', await open());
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
