/**
 * An issue tracker with 100,000 rows in one space, in Chromium, beside Dexie and Replicache. The
 * length of a task is the processor time of the page's main thread in Chromium's own trace, which
 * other programs on the machine change far less than they change the elapsed time.
 */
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
import { CountingProxy } from './end-to-end/counting-proxy.js';
import { app } from './large/app.js';
import { REPEATS, type Chunk, type Step } from './large/page.js';
import { commentOf, issueId, issueOf, listOf, newestOf, renamedIssues, renamesOf } from './large/tracker.js';
import { scratch, withServer } from './own-server.js';
import { median } from './statistics.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const RIVALS = ['dexie', 'replicache'];
/** So many issues, and as many comments, are written or fetched together. */
const CHUNK = 500;
const MISSED_COMMITS = 5_000;
/** A single start varies too much, so its figures are the medians of this many. */
const STARTS = 5;
/** Chromium's developer tools slow the processor down this much for a mid-range phone. */
const PHONE_SLOWDOWN = 4;
const COMPARED = [
  'load_ms', 'load_cpu_ms', 'loaded_mb', 'edit_ms', 'edit_cpu_ms',
  'open_ms', 'open_cpu_ms', 'list_cpu_ms', 'lookups_ms', 'repeated_cpu_ms', 'tab_ms',
  'catch_up_cpu_ms', 'aged_open_ms', 'aged_open_cpu_ms', 'aged_list_cpu_ms',
];

interface Options {
  readonly isQuick: boolean;
  readonly peers?: string | undefined;
  /** A commit whose SDK is measured too, with this checkout's server. */
  readonly before?: string | undefined;
}
type Figures = Record<string, number>;

export async function measureLarge({ isQuick, peers, before }: Options): Promise<Figures> {
  const count = isQuick ? 15_000 : 50_000;
  const chosen = peers?.split(',') ?? [...RIVALS, 'oxbow'];
  const unknown = chosen.find((name) => name !== 'oxbow' && !RIVALS.includes(name));
  if (unknown !== undefined) throw new Error(`--peers takes oxbow, ${RIVALS.join(' and ')}, not ${unknown}`);
  const sessions = await Sessions.start(scratch);
  const rivals = RIVALS.filter((name) => chosen.includes(name));
  if (rivals.length > 0) serveRows(sessions, count);
  const figures: Figures = {};
  const samples: Record<string, number[]> = {};
  const sample = (figure: string, value: number): void => {
    const values = samples[figure] ??= [];
    values.push(value);
    figures[figure] = median(values);
  };

  // The libraries take turns after each visit, because a machine's speed drifts within minutes.
  let lastTurn: Promise<unknown> = Promise.resolve();
  const inTurn = (task: () => Promise<void>): Promise<void> => (lastTurn = lastTurn.then(task)).then(() => undefined);

  const measure = (name: string, script: string, serverUrl = ''): Promise<void> => sessions.inProfile(async (profile) => {
    sessions.serve(name, script);
    let expected = expectedOf(count, 0);
    const proxy = name === 'oxbow' ? await CountingProxy.to(serverUrl) : undefined;
    const run = async (page: Page, step: Step) => {
      const done = await page.evaluate(([which, url]) => window.runStep(which, url), [step, proxy?.url ?? serverUrl] as const);
      if (done.result !== expected[step]) throw new Error(`${name} has the wrong rows in '${step}': ${String(done.result)}`);
      return done;
    };
    const note = async (page: Page, figure: string, step: Step, then?: Step): Promise<void> => {
      const times = step === 'repeated' ? REPEATS : 1;
      const tasks = await tasksDuring(page, async () => {
        sample(`${name}.${figure}_ms`, (await run(page, step)).ms / times);
        if (then !== undefined) await run(page, then);
      });
      sample(`${name}.${figure}_longest_ms`, tasks.reduce((a, b) => Math.max(a, b)));
      sample(`${name}.${figure}_cpu_ms`, tasks.reduce((a, b) => a + b) / times);
      console.error(`${name}, ${figure}: the longest task took ${figures[`${name}.${figure}_longest_ms`]} ms`);
    };
    const start = async (page: Page, device = ''): Promise<void> => {
      for (const step of ['open', 'list', 'issues', 'lookups'] as const) await note(page, device + step, step);
    };
    const visit = (task: (page: Page) => Promise<void>): Promise<void> => inTurn(() => sessions.inBrowser(profile, name, task));

    // Two builds differ too little for a single first load to show it.
    for (let n = 1; n < STARTS && before !== undefined && serverUrl !== ''; n++) {
      await inTurn(() => sessions.inProfile((spare) => sessions.inBrowser(spare, name, async (page) => {
        await run(page, 'open');
        await note(page, 'load', 'sync', 'rest');
        await note(page, 'edit', 'edit');
      })));
    }
    await proxy?.cut();
    proxy?.resume();
    await visit(async (page) => {
      await run(page, 'open');
      await note(page, 'load', 'sync', 'rest');
      figures[`${name}.loaded_mb`] = await heapMb(page);
      await run(page, 'close');
    });
    for (let n = 1; n < STARTS; n++) await visit(start);
    for (const device of ['', 'phone_']) {
      await visit(async (page) => {
        if (device === 'phone_') {
          await throttle(page);
          await start(page, device);
        } else await run(page, 'open');
        const second = await page.context().newPage();
        await second.goto(page.url());
        if (device === 'phone_') await throttle(second);
        await note(second, `${device}tab`, 'open');
        await run(second, 'list');
      });
    }
    await visit(async (page) => {
      await start(page);
      // An index counts as often used after a few hundred lookups.
      for (let n = 0; n < 5; n++) await run(page, 'lookups');
      await run(page, 'rest');
      await note(page, 'repeated', 'repeated');
      figures[`${name}.used_mb`] = await heapMb(page);
      if (proxy !== undefined) {
        figures[`${name}.load_mb`] = await proxy.cut() / 1e6;
        proxy.resume();
      }
      if (serverUrl !== '') await asTeammate(serverUrl, (space) => work(space, count));
      await note(page, 'catch_up', 'catchUp');
      const { writtenBytes } = await run(page, 'rest');
      await run(page, 'close');
      if (proxy === undefined) return;
      figures[`${name}.catch_up_written_mb`] = writtenBytes / 1e6;
      figures[`${name}.catch_up_mb`] = await proxy.cut() / 1e6;
    });
    expected = expectedOf(count, MISSED_COMMITS);
    for (let n = 0; n < STARTS; n++) {
      await visit(async (page) => {
        for (const step of ['open', 'list'] as const) await note(page, `aged_${step}`, step);
      });
    }
  });

  // Each SDK gets a server of its own, because a measurement changes the rows.
  const measureOxbow = (commit?: string): Promise<void> => withServer(new URL('large/app.ts', import.meta.url), async ({ url, folder }) => {
    const script = await scriptOf('oxbow', root, commit ? [sdkOf(commit, join(folder, 'before'))] : []);
    await inTurn(() => asTeammate(url, async (space) => {
      for (let from = 0; from < count; from += CHUNK) await space.mutate.fill({ from, to: from + CHUNK }).until('committed');
    }));
    await measure(commit ? 'before' : 'oxbow', script, url);
  });

  try {
    const scripts = await Promise.all(rivals.map(async (name) =>
      ({ name, script: await scriptOf(name, fetchedPackages(join(scratch, name), { [name]: versionOf(name) })) })));
    const commits = before ? [before, undefined] : [undefined];
    await Promise.all([
      ...chosen.includes('oxbow') ? commits.map((commit) => measureOxbow(commit)) : [],
      ...scripts.map(({ name, script }) => measure(name, script)),
    ]);
    if (!chosen.includes('oxbow')) return figures;
    for (const figure of before ? COMPARED : []) {
      figures[`oxbow_to_before.${figure}`] = (figures[`oxbow.${figure}`] ?? NaN) / (figures[`before.${figure}`] ?? NaN);
    }
    return figures;
  } finally {
    await sessions.stop();
  }
}

const scriptOf = (library: string, modules: string, plugins?: Plugin[]): Promise<string> =>
  pageScript(`import './${library}.js';`, join(root, 'test/shared/bench/large'), modules, plugins);

/** Offers the rows in key order, as Oxbow's server does. */
function serveRows(sessions: Sessions, count: number): void {
  const sorted = <R extends { id: string }>(rowOf: (n: number) => R): R[] =>
    Array.from({ length: count }, (_, n) => rowOf(n)).sort((a, b) => (a.id < b.id ? -1 : 1));
  const [issues, comments] = [sorted(issueOf), sorted(commentOf)];
  for (let from = 0; from < count; from += CHUNK) {
    const to = from + CHUNK;
    const chunk: Chunk = { issues: issues.slice(from, to), comments: comments.slice(from, to), isLast: to >= count };
    sessions.serve(`rows-${from / CHUNK}`, JSON.stringify(chunk));
  }
  const added = Array.from({ length: MISSED_COMMITS / 2 }, (_, n) => commentOf(count + n));
  const later: Chunk = { issues: renamedIssues(count, MISSED_COMMITS), comments: added, isLast: true };
  sessions.serve('rows-later', JSON.stringify(later));
}

/** What the steps must find, so many commits after the first load. */
function expectedOf(count: number, commits: number): Partial<Record<Step, string>> {
  // An issue was last modified before the thousandth one after it was created.
  const issues = Array.from({ length: 2_000 }, (_, n) => issueOf(count - 1 - n));
  return {
    list: listOf(newestOf([...issues, ...renamedIssues(count, commits)])),
    issues: [4, 8, 12, 16, 20].flatMap((n) => [issueId(n), ...[0, 1, 2, 3].map((nth) => commentOf(n + nth).id)]).join(),
    lookups: Array.from({ length: 50 }, (_, n) => (n % 4 === 0 ? 4 : 0)).join(),
  };
}

async function asTeammate(url: string, use: (space: Space<typeof app>) => Promise<void>): Promise<void> {
  const replica = await openReplica({ app, storage: memory(), dev: false, sync: [server(url, { token: 'dev:bob' })] });
  const space = await replica.open('team');
  await space.read(() => undefined, { timeoutMs: 900_000 });
  await use(space);
  await replica.close({ discard: true });
}

/** The team adds comments, and renames some of the newest 1,000 issues. */
async function work({ mutate }: Space<typeof app>, count: number): Promise<void> {
  const receipts = renamesOf(count, MISSED_COMMITS).flatMap((rename, n) =>
    [mutate.say(commentOf(count + n)), mutate.rename(rename)]);
  await Promise.all(receipts.map((receipt) => receipt.until('committed')));
}

/** The processor time of each task of the page's main thread, in ms. */
async function tasksDuring(page: Page, act: () => Promise<void>): Promise<number[]> {
  const session = await page.context().newCDPSession(page);
  const events: Readonly<Record<string, unknown>>[] = [];
  session.on('Tracing.dataCollected', ({ value }) => {
    for (const event of value) if (event['name'] === 'RunTask' || event['name'] === 'step') events.push(event);
  });
  const includedCategories = ['disabled-by-default-devtools.timeline', 'blink.user_timing'];
  await session.send('Tracing.start', { traceConfig: { includedCategories, excludedCategories: ['*'] } });
  await act();
  const completed = new Promise<{ dataLossOccurred: boolean }>((resolve) => session.once('Tracing.tracingComplete', resolve));
  await session.send('Tracing.end');
  if ((await completed).dataLossOccurred) throw new Error('The trace is incomplete, so it may lack the longest task.');
  await session.detach();
  const mark = events.find(({ name }) => name === 'step');
  return events.filter(({ pid, tid }) => pid === mark?.['pid'] && tid === mark?.['tid']).map(({ tdur = 0 }) => Number(tdur) / 1_000);
}

export async function throttle(page: Page): Promise<void> {
  const session = await page.context().newCDPSession(page);
  await session.send('Emulation.setCPUThrottlingRate', { rate: PHONE_SLOWDOWN });
}

/** Includes strings and buffers that lie outside V8's heap. */
async function heapMb(page: Page): Promise<number> {
  const session = await page.context().newCDPSession(page);
  await session.send('HeapProfiler.collectGarbage');
  const { usedSize, backingStorageSize } = await session.send('Runtime.getHeapUsage');
  await session.detach();
  return (usedSize + backingStorageSize) / 1e6;
}
