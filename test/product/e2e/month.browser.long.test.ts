/** A tenth of the month in fast motion (test/servers/month), for a React page in Chromium. */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { pageScript } from '../../shared/bench/client/bundles.js';
import { expectFlat, liveMonth, startWorld, type MeasuredDevice } from '../../servers/month/month.js';
import { chromiumFor, launchBrowser, servePage } from './browser.js';

const here = fileURLToPath(new URL('.', import.meta.url));
const chromium = chromiumFor('the memory of a page');

test.runIf(chromium !== undefined)('a React page needs no more memory after a month than after a week', { timeout: 1_800_000 }, async ({ annotate }) => {
  const world = await startWorld();
  const pages = await servePage(await pageScript("import '../../servers/month/react.page.js';", here, join(here, '../../../node_modules')));
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(async () => { await Promise.all([browser.close(), pages.close()]); });
  const page = await browser.newPage();
  const errors: Error[] = [];
  page.on('pageerror', (error) => errors.push(error));
  await page.goto(`${pages.url}?url=${world.url}`);
  await page.waitForSelector('#team', { state: 'attached' });
  const devTools = await page.context().newCDPSession(page);

  /** Leaves out compiled code, which V8 still adds in the second of these short weeks. */
  async function heapBytes(): Promise<number> {
    const chunks: string[] = [];
    const keep = ({ chunk }: { chunk: string }) => chunks.push(chunk);
    devTools.on('HeapProfiler.addHeapSnapshotChunk', keep);
    await devTools.send('HeapProfiler.takeHeapSnapshot');
    devTools.off('HeapProfiler.addHeapSnapshotChunk', keep);
    const { snapshot: { meta }, nodes } = JSON.parse(chunks.join(''));
    const sizeAt = meta.node_fields.indexOf('self_size');
    const bytes = { code: 0, data: 0 };
    for (let at = 0; at < nodes.length; at += meta.node_fields.length) {
      bytes[meta.node_types[0][nodes[at]] === 'code' ? 'code' : 'data'] += nodes[at + sizeAt];
    }
    await annotate(`The page's heap in bytes: ${JSON.stringify(bytes)}`);
    return bytes.data;
  }
  const device = ((name: string, argument?: number) =>
    (name === 'heapBytes' ? heapBytes() : page.evaluate(`device.${name}(${argument})`))) as MeasuredDevice;

  const heaps = await liveMonth(world, device, 0.1);
  expect(errors).toEqual([]);
  expectFlat('the page', heaps.device);
});
