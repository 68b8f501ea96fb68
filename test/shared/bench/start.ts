/**
 * How long an app with 20 tables and 50,000 rows takes until its first screen, in a new process of
 * Chromium, beside Dexie and Replicache. The libraries take turns, so that they share the noise.
 */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { memory, openReplica, server, type Space } from '@oxbow/sdk/node';
import type { Plugin } from 'esbuild';
import { fetchedPackages } from '../../product/install/fetched-packages.js';
import { pageScript } from './client/bundles.js';
import { versionOf } from './client/fetched-peers.js';
import { Sessions } from './client/sessions.js';
import { sdkOf } from './earlier-sdk.js';
import type { Step } from './large/page.js';
import { issueOf, newestOf, renamedIssues, renamesOf } from './large/tracker.js';
import { scratch, withServer } from './own-server.js';
import { app } from './start/app.js';
import { inChromium, inFirefox, type Run, type Visit } from './start/browsers.js';
import {
  FIRST_ADDED, ISSUES, LATER_COMMITS, LISTED_NOTICES, noticeOf, NOTICES, screenOf, SIZES, USER,
} from './start/rows.js';
import { median } from './statistics.js';

type Figures = Record<string, number>;

interface Options {
  readonly isQuick: boolean;
  readonly peers?: string | undefined;
  /** A commit whose SDK is measured too, with the same server. */
  readonly before?: string | undefined;
  /** Runs in Firefox instead of Chromium. */
  readonly firefox?: boolean | undefined;
  /** Compares one space with two, instead of Oxbow with other libraries. */
  readonly isSplit?: boolean;
}

const root = fileURLToPath(new URL('../../../', import.meta.url));
const RIVALS = ['dexie', 'replicache'];
const STARTS = 5;
const CHUNK = 500;

export async function measureStart(
  { isQuick, peers, before, firefox, isSplit = false }: Options,
): Promise<Figures> {
  const chosen = isSplit ? ['oxbow'] : peers?.split(',') ?? ['oxbow', ...RIVALS];
  const unknown = chosen.find((name) => name !== 'oxbow' && !RIVALS.includes(name));
  if (unknown !== undefined) throw new Error(`--peers takes oxbow, ${RIVALS.join(' and ')}, not ${unknown}`);
  const sessions = await Sessions.start(scratch);
  const samples: Record<string, number[]> = {};
  let expected = expectedScreen(0);

  await withServer(new URL('start/app.ts', import.meta.url), async ({ url, folder }) => {
    const profiles = new Map<string, string>();
    const add = async (name: string, library: string, modules: string, plugins?: Plugin[]): Promise<void> => {
      sessions.serve(name, await pageScript(`import './${library}.js';`, join(root, 'test/shared/bench/start'), modules, plugins));
      profiles.set(name, mkdtempSync(join(folder, 'profile-')));
    };
    for (const name of chosen) {
      await add(name, name, name === 'oxbow' ? root : fetchedPackages(join(scratch, name), { [name]: versionOf(name) }));
    }
    if (isSplit) await add('split', 'split', root);
    if (before !== undefined) await add('before', 'oxbow', root, [sdkOf(before, join(folder, 'before'))]);

    const inBrowser = (firefox ? inFirefox : inChromium)(sessions, url);
    const start = async (run: Run, figure: string): Promise<void> => {
      const { result, ms } = await run('open');
      if (result !== expected) throw new Error(`The first screen of ${figure} is wrong: ${String(result)}`);
      (samples[figure] ??= []).push(ms);
    };
    const inEach = async (times: number, task: (visit: Visit, name: string) => Promise<void>): Promise<void> => {
      for (let n = 0; n < times; n++) {
        for (const [name, profile] of profiles) await inBrowser(profile, name, (visit) => task(visit, name));
      }
    };
    const receive = (how: Step) => inEach(1, async ({ run }) => {
      for (const step of ['open', how, 'rest', 'close'] as const) await run(step);
    });
    const starts = isQuick ? 1 : STARTS;

    for (const space of isSplit ? ['team', 'lists', 'texts'] : ['team']) await asTeammate(url, space, fill);
    await receive('sync');
    await inEach(starts, async ({ run, secondTab }, name) => {
      await start(run, `${name}.start_ms`);
      await start(await secondTab(), `${name}.tab_ms`);
    });
    await inEach(firefox ? 0 : Math.ceil(starts / 2), async ({ run, throttle }, name) => {
      await throttle?.();
      await start(run, `${name}.phone_ms`);
    });

    if (isSplit) return;
    await asTeammate(url, 'team', work);
    await receive('catchUp');
    expected = expectedScreen(LATER_COMMITS);
    await inEach(starts, ({ run }, name) => start(run, `${name}.aged_ms`));
  }).finally(() => sessions.stop());

  const figures = Object.fromEntries(Object.entries(samples).map(([figure, values]) => [figure, median(values)]));
  for (const [figure, earlier] of Object.entries(figures).filter(([one]) => one.startsWith('before.'))) {
    figures[`oxbow_to_${figure}`] = (figures[figure.replace('before', 'oxbow')] ?? NaN) / earlier;
  }
  return figures;
}

/** The first screen, so many commits after the first load. */
function expectedScreen(commits: number): string {
  const issues = [...Array.from({ length: ISSUES }, (_, n) => issueOf(n)), ...renamedIssues(ISSUES, commits)];
  const notices = Array.from({ length: NOTICES }, (_, n) => noticeOf(n)).filter(({ user }) => user === USER).reverse();
  return screenOf(newestOf(issues), notices.slice(0, LISTED_NOTICES));
}

async function asTeammate(
  url: string, name: string, use: (space: Space<typeof app>) => Promise<void>,
): Promise<void> {
  const replica = await openReplica({ app, storage: memory(), dev: false, sync: [server(url, { token: 'dev:bob' })] });
  const space = await replica.open(name);
  await space.read(() => undefined, { timeoutMs: 900_000 });
  await use(space);
  await replica.close({ discard: true });
}

async function fill({ mutate }: Space<typeof app>): Promise<void> {
  for (const [name, size] of Object.entries(SIZES)) {
    for (let from = 0; from < size; from += CHUNK) {
      await mutate.fill({ name, from, to: Math.min(from + CHUNK, size) }).until('decided');
    }
  }
}

/** The team adds rows to the largest table, and renames some of the newest 1,000 issues. */
async function work({ mutate }: Space<typeof app>): Promise<void> {
  const receipts = renamesOf(ISSUES, LATER_COMMITS).flatMap((rename, n) =>
    [mutate.fill({ name: 'child0', from: FIRST_ADDED + n, to: FIRST_ADDED + n + 1 }), mutate.rename(rename)]);
  await Promise.all(receipts.map((receipt) => receipt.until('decided')));
}
