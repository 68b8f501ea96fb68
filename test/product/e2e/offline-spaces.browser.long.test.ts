/** Chromium makes 5,000 small spaces available offline. `OXBOW_SPACES` sets another number. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { createServer, silentLogger } from '@oxbow/server';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { zlibReader } from '../../../packages/sdk/src/drivers/transport/inflate-node.js';
import { bundleForPage, chromiumFor, launchProfile, servePage } from './browser.js';
import { PAGES_PER_UPDATE, textOf, wikiApp } from './offline-spaces-app.js';
import type { WikiPage } from './offline-spaces.page.js';

declare const wiki: WikiPage;

const COUNT = Number(process.env['OXBOW_SPACES'] ?? 5_000);
const HEAP_BYTES_MAX = 20e6;
/** The check of closed spaces begins three seconds after a device has connected. */
const CHECK_BEGUN_MS = 4_000;
const chromium = chromiumFor('spaces that are kept offline');

async function write(writer: Replica<typeof wikiApp>, names: readonly string[], id: string): Promise<void> {
  const home = await writer.open('home');
  for (let from = 0; from < names.length; from += PAGES_PER_UPDATE) {
    await home.mutate.write({ id, pages: names.slice(from, from + PAGES_PER_UPDATE) }).until('decided');
  }
}

/** For each kind of frame, the spaces about which the page receives one from now on. */
function spacesInFrames(page: Page): Map<string, Set<string>> {
  const byKind = new Map<string, Set<string>>();
  page.on('websocket', (socket) => {
    const readBinary = zlibReader();
    socket.on('framereceived', ({ payload }) => {
      const text = typeof payload === 'string' ? payload : readBinary(payload);
      if (typeof text !== 'string') return;
      const { kind, space } = JSON.parse(text);
      if (space !== undefined) byKind.set(kind, (byKind.get(kind) ?? new Set<string>()).add(space));
    });
  });
  return byKind;
}

/** Another tab signs out. The download must end quietly, and must not create the store again. */
async function signOutDuringDownload(page: Page, url: string): Promise<void> {
  const other = await page.context().newPage();
  await other.goto(page.url());
  await page.evaluate((to) => wiki.start(to, false), url);
  await page.evaluate((count) => wiki.keep(count), COUNT);
  const ended = page.evaluate(() => wiki.whenCurrent().then(() => 'current', ({ code }) => code));
  await page.waitForFunction(() => wiki.progress().available > 0, null, { polling: 50 });
  await other.evaluate(() => wiki.signOut());
  expect([await ended, await page.evaluate(() => wiki.reports)]).toEqual(['replica-closed', ['store-deleted']]);
  await sleep(1_000);
  expect(await other.evaluate(() => indexedDB.databases())).toEqual([]);
  await other.close();
}

test.runIf(chromium)('a device downloads many spaces with little memory, opens them offline, and later fetches only the changed ones', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-offline-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }));
  const node = createServer({ app: wikiApp, data: join(folder, 'data'), port: 0, auth: { devAuth: true }, logger: silentLogger });
  onTestFinished(() => node.close());
  const { url } = await node.listen();
  const writer = await openReplica({ app: wikiApp, storage: memory(), dev: false, sync: [server(url, { token: 'dev:ann' })] });
  onTestFinished(() => writer.close({ discard: true }));
  await write(writer, Array.from({ length: COUNT }, (_, n) => `page/${n}`), 'body');

  const site = await servePage(await bundleForPage(new URL('offline-spaces.page.ts', import.meta.url)));
  onTestFinished(() => site.close());
  const profile = await launchProfile(chromium ?? '', join(folder, 'profile'));
  onTestFinished(() => profile.close());
  const page = await profile.newPage();
  const devtools = await profile.newCDPSession(page);
  const heapBytes = async (): Promise<number> => {
    await devtools.send('HeapProfiler.collectGarbage');
    return (await devtools.send('Runtime.getHeapUsage')).usedSize;
  };
  await page.goto(site.url);
  await signOutDuringDownload(page, url);
  await page.reload();
  await page.evaluate((to) => wiki.start(to, false), url);
  const before = await heapBytes();
  const begunMs = performance.now();
  await page.evaluate((count) => wiki.keep(count), COUNT);
  let most = before;
  for (let isCurrent = false; !isCurrent;) {
    await sleep(2_000);
    isCurrent = await page.evaluate(() => wiki.progress().current);
    most = Math.max(most, await heapBytes());
  }
  const seconds = (performance.now() - begunMs) / 1_000;
  process.stdout.write(`${COUNT} spaces took ${seconds.toFixed(0)} s, with at most ${((most - before) / 1e6).toFixed(1)} MB more heap\n`);
  expect(most - before).toBeLessThan(HEAP_BYTES_MAX);
  expect(await page.evaluate(() => [wiki.progress().available, wiki.reports])).toEqual([COUNT, []]);

  await page.evaluate(() => wiki.setOnline(false));
  const frames = spacesInFrames(page);
  await page.reload();
  await page.evaluate((to) => wiki.start(to, true), url);
  await page.evaluate((count) => wiki.keep(count), COUNT);
  await page.waitForFunction((count) => wiki.progress().available === count, COUNT);
  for (let n = COUNT - 1; n >= 0; n -= 53) {
    expect(await page.evaluate((name) => wiki.textsOf(name), `page/${n}`)).toEqual([textOf('body', `page/${n}`)]);
  }
  expect(frames.size).toBe(0);

  const names = Array.from({ length: 10 }, (_, tenth) => `page/${Math.floor(tenth * COUNT / 10) + 1}`).sort();
  await write(writer, names, 'news');
  await page.evaluate(() => wiki.setOnline(true));
  expect(await page.evaluate(() => wiki.whenCurrent())).toMatchObject({ available: COUNT, waiting: 0 });
  await sleep(CHECK_BEGUN_MS);
  const spacesIn = (...kinds: string[]): string[] =>
    [...new Set(kinds.flatMap((kind) => [...frames.get(kind) ?? []]))].sort();
  expect(spacesIn('commits', 'page')).toEqual(names);
  expect(spacesIn(...frames.keys())).toEqual(names);
  await page.evaluate(() => wiki.setOnline(false));
  for (const changed of names) {
    expect(await page.evaluate((name) => wiki.textsOf(name), changed))
      .toEqual([textOf('body', changed), textOf('news', changed)]);
  }
  expect(await page.evaluate(() => wiki.reports)).toEqual([]);
}, 600_000);
