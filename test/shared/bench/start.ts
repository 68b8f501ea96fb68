/**
 * How long an app with 20 tables and 50,000 rows takes until its first screen, in a new process of
 * Chromium, beside Dexie and Replicache. The libraries take turns, so that they share the noise.
 */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { memory, openReplica, server, type Space } from '@oxbow/sdk/node';
import type { Plugin } from 'esbuild';
import type { Page } from 'playwright-core';
import { fetchedPackages } from '../../product/install/fetched-packages.js';
import { pageScript } from './client/bundles.js';
import { versionOf } from './client/fetched-peers.js';
import { Sessions } from './client/sessions.js';
import { sdkOf } from './earlier-sdk.js';
import { throttle } from './large.js';
import type { Step } from './large/page.js';
import { issueId, issueOf, pick, prose } from './large/tracker.js';
import { scratch, withServer } from './own-server.js';
import { app } from './start/app.js';
import { ISSUES, LISTED_ISSUES, LISTED_NOTICES, noticeOf, NOTICES, screenOf, SIZES, USER } from './start/rows.js';
import { median } from './statistics.js';

type Figures = Record<string, number>;

interface Options {
  readonly isQuick: boolean;
  readonly peers?: string | undefined;
  /** A commit whose SDK is measured too, with the same server. */
  readonly before?: string | undefined;
  /** Compares one space with two, instead of Oxbow with other libraries. */
  readonly isSplit?: boolean;
}

const root = fileURLToPath(new URL('../../../', import.meta.url));
const RIVALS = ['dexie', 'replicache'];
const STARTS = 5;
const CHUNK = 500;
const LATER_COMMITS = 3_500;

export async function measureStart(
  { isQuick, peers, before, isSplit = false }: Options,
): Promise<Figures> {
  const chosen = isSplit ? ['oxbow'] : peers?.split(',') ?? ['oxbow', ...RIVALS];
  const unknown = chosen.find((name) => name !== 'oxbow' && !RIVALS.includes(name));
  if (unknown !== undefined) throw new Error(`--peers takes oxbow, ${RIVALS.join(' and ')}, not ${unknown}`);
  const sessions = await Sessions.start(scratch);
  const samples: Record<string, number[]> = {};
  const expected = expectedScreen();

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

    const run = (page: Page, step: Step) => page.evaluate(([which, to]) => window.runStep(which, to), [step, url] as const);
    const start = async (page: Page, figure: string): Promise<void> => {
      const { result, ms } = await run(page, 'open');
      if (result !== expected) throw new Error(`The first screen of ${figure} is wrong: ${String(result)}`);
      (samples[figure] ??= []).push(ms);
    };
    const inEach = async (times: number, task: (page: Page, name: string) => Promise<void>): Promise<void> => {
      for (let n = 0; n < times; n++) {
        for (const [name, profile] of profiles) await sessions.inBrowser(profile, name, (page) => task(page, name));
      }
    };
    const sync = async (page: Page): Promise<void> => {
      for (const step of ['open', 'sync', 'rest', 'close'] as const) await run(page, step);
    };
    const starts = isQuick ? 1 : STARTS;

    for (const space of isSplit ? ['team', 'lists', 'texts'] : ['team']) await asTeammate(url, space, fill);
    await inEach(1, sync);
    await inEach(starts, async (page, name) => {
      await start(page, `${name}.start_ms`);
      const second = await page.context().newPage();
      await second.goto(page.url());
      await start(second, `${name}.tab_ms`);
    });
    await inEach(Math.ceil(starts / 2), async (page, name) => {
      await throttle(page);
      await start(page, `${name}.phone_ms`);
    });

    if (isSplit) return;
    // The other libraries keep no log of commits, and have no server here.
    for (const name of RIVALS) profiles.delete(name);
    await asTeammate(url, 'team', work);
    await inEach(1, sync);
    await inEach(starts, (page, name) => start(page, `${name}.aged_ms`));
  }).finally(() => sessions.stop());

  const figures = Object.fromEntries(Object.entries(samples).map(([figure, values]) => [figure, median(values)]));
  for (const [figure, earlier] of Object.entries(figures).filter(([one]) => one.startsWith('before.'))) {
    figures[`oxbow_to_${figure}`] = (figures[figure.replace('before', 'oxbow')] ?? NaN) / earlier;
  }
  return figures;
}

function expectedScreen(): string {
  const issues = Array.from({ length: ISSUES }, (_, n) => issueOf(n)).sort((a, b) => b.modified - a.modified);
  const notices = Array.from({ length: NOTICES }, (_, n) => noticeOf(n)).filter(({ user }) => user === USER).reverse();
  return screenOf(issues.slice(0, LISTED_ISSUES), notices.slice(0, LISTED_NOTICES));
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
  await Promise.all(Array.from({ length: LATER_COMMITS }, (_, n) => (n % 2 === 0
    ? mutate.fill({ name: 'child0', from: 500_000 + n, to: 500_001 + n })
    : mutate.rename({ id: issueId(ISSUES - 1 - pick(n, 1_000)), title: prose(n, 8) })).until('decided')));
}
