/** Finds the longest task of a page during `prepareSearch`, in Chromium's own trace. */
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { bundleForPage, findChromium, launchBrowser, servePage } from '../../../product/e2e/browser.js';
import { withServer } from '../own-server.js';
import type {} from './page.js';
import { app, type Page } from './search-app.js';

interface TraceEvent {
  readonly name: string;
  readonly pid: number;
  readonly tid: number;
  /** The duration, and the processor time of the thread within it, in µs. */
  readonly dur?: number;
  readonly tdur?: number;
  readonly args?: { readonly name?: string };
}

export async function measureInBrowser(pages: readonly Page[]): Promise<Record<string, number>> {
  const executable = findChromium();
  if (executable === undefined) {
    console.error('Chromium was not found, so the figures of the browser are missing.');
    return {};
  }
  const figures: Record<string, number> = {};
  const site = await servePage(await bundleForPage(new URL('page.ts', import.meta.url)));
  const browser = await launchBrowser(executable);
  try {
    const page = await browser.newPage();
    const measure = async (name: string): Promise<void> => {
      await browser.startTracing(page, { categories: ['disabled-by-default-devtools.timeline'] });
      const count = await page.evaluate(() => window.searchPage.prepareAndSearch());
      const tasks = mainThreadTasks(await browser.stopTracing());
      if (count !== pages.length || tasks.length === 0) throw new Error(`found ${count} pages and ${tasks.length} tasks`);
      figures[`${name}.longest_ms`] = Math.max(...tasks.map(({ dur = 0 }) => dur)) / 1_000;
      figures[`${name}.longest_cpu_ms`] = Math.max(...tasks.map(({ tdur = 0 }) => tdur)) / 1_000;
      figures[`${name}.cpu_ms`] = tasks.reduce((sum, { tdur = 0 }) => sum + tdur, 0) / 1_000;
    };

    await page.goto(site.url);
    await withServer(new URL('search-app.ts', import.meta.url), async ({ url }) => {
      await commit(url, pages);
      await page.evaluate((address) => window.searchPage.load(address), url);
    });
    await page.reload();
    await page.evaluate(() => window.searchPage.openStored());
    await measure('stored');

    await page.reload();
    await page.evaluate((json) => window.searchPage.writeUnsent(json), JSON.stringify(pages));
    await measure('unsent');
    return figures;
  } finally {
    await browser.close();
    await site.close();
  }
}

async function commit(url: string, pages: readonly Page[]): Promise<void> {
  const replica = await openReplica({ app, storage: memory(), dev: false, sync: [server(url, { token: 'dev:ann' })] });
  const wiki = await replica.open('wiki');
  for (let at = 0; at < pages.length; at += 100) await wiki.mutate.put(pages.slice(at, at + 100)).until('decided');
  await replica.close({ discard: true });
}

function mainThreadTasks(trace: Buffer): TraceEvent[] {
  const { traceEvents } = JSON.parse(trace.toString()) as { traceEvents: TraceEvent[] };
  const threads = traceEvents.filter(({ name, args }) => name === 'thread_name' && args?.name === 'CrRendererMain');
  return traceEvents.filter(({ name, pid, tid }) => name === 'RunTask' && threads.some((one) => one.pid === pid && one.tid === tid));
}
