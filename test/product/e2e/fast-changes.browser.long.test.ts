/** Moves the slider of docs/examples/fast-changes.md with a real mouse in Chromium. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { exampleFilesOf, writeExamples } from '../docs/app-guides.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { bundleForPage, chromiumFor, launchBrowser, servePage, type PageServer } from './browser.js';

const chromium = chromiumFor('the recipe for drags');
const PAGE = `
  import { indexedDb, openReplica, server, tabs } from '@oxbow/sdk';
  import { undoStack } from '@oxbow/sdk/undo';
  import { app } from './board.js';
  import { bindWidth } from './slider.js';
  const query = new URLSearchParams(location.search);
  const reports = [];
  const replica = await openReplica({
    app, user: 'ann', storage: indexedDb('board'), sync: [server(query.get('url'), { token: 'ann' }), tabs()],
    dev: !query.has('production'), offline: query.has('offline'), onReport: ({ code }) => reports.push(code),
  });
  const board = await replica.open('s');
  const steps = undoStack(board);
  const input = Object.assign(document.createElement('input'), { type: 'range', max: 500 });
  input.style = 'position: fixed; left: 0; top: 0; width: 500px; height: 20px';
  bindWidth(board, steps, 'a', input);
  Object.assign(window, { board, steps, reports, width: () => board.query((tx) => tx.shape.get('a')?.width) });
  document.body.append(input);
`;

describe.runIf(chromium !== undefined)('the slider of the guide', () => {
  let folder: string;
  let browser: Browser;
  let pages: PageServer;
  beforeAll(async () => {
    folder = writeExamples([...exampleFilesOf('examples/fast-changes'), { name: 'page.js', code: PAGE, output: '' }]);
    pages = await servePage(await bundleForPage(pathToFileURL(join(folder, 'page.js'))));
    browser = await launchBrowser(chromium ?? '');
  });
  afterAll(async () => {
    await Promise.all([browser.close(), pages.close()]);
    rmSync(folder, { recursive: true, force: true });
  });

  async function start(flags = '') {
    const stage = await Stage.start((await import(join(folder, 'board.ts'))).app);
    const context = await browser.newContext();
    onTestFinished(() => context.close());
    const open = async (): Promise<Page> => {
      const page = await context.newPage();
      await page.goto(`${pages.url}?url=${stage.url}&${flags}`);
      await page.waitForSelector('input');
      return page;
    };
    return { stage, open, page: await open() };
  }

  /** Leaves the button pressed, and returns the value that the slider shows. */
  async function drag(page: Page, steps: number): Promise<number> {
    await page.mouse.move(20, 12);
    await page.mouse.down();
    await page.mouse.move(400, 12, { steps });
    const value = Number(await page.inputValue('input'));
    expect(value).toBeGreaterThan(390);
    return value;
  }

  /** The recipe's timer now waits, so only an event can write what the recipe holds back. */
  const stopTimers = (page: Page) => page.evaluate(`{
    const real = setTimeout;
    window.setTimeout = (run, ms, ...rest) => real(run, ms === 100 ? 1e9 : ms, ...rest);
    undefined;
  }`);

  test('is seen by others during the gesture, causes no warning, and is undone in one step', async () => {
    const { stage, page } = await start();
    const bobs = Object(await (await stage.device('bob')).open('s'));
    const seen = () => expect.poll(() => bobs.query((tx: typeof bobs) => tx.shape.get('a')), PATIENT);
    bobs.mutate.edit([{ id: 'a', width: 7 }]);
    await expect.poll(() => page.inputValue('input'), PATIENT).toBe('7');
    const width = await drag(page, 150);
    bobs.mutate.edit([{ id: 'a', colour: 'red' }]);
    await seen().toMatchObject({ width, colour: 'red' });
    await page.mouse.up();
    await page.evaluate('void steps.undo()');
    await seen().toMatchObject({ width: 7, colour: 'red' });
    expect([await page.inputValue('input'), await page.evaluate('reports')]).toEqual(['7', []]);
  });

  test.each<[string, (page: Page) => Promise<unknown>]>([
    // A headless page is always visible, so the test sends the event itself.
    ['hidden', (page) => page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")],
    ['reloaded', (page) => page.reload()],
    ['left', (page) => page.goto('about:blank')],
    ['closed', (page) => Promise.all([page.waitForEvent('close'), page.close({ runBeforeUnload: true })])],
  ])('loses nothing if an offline page is %s during the gesture', async (_, leave) => {
    const { page, open } = await start('offline');
    await stopTimers(page);
    const width = await drag(page, 10);
    expect(await page.evaluate('width()')).toBeUndefined();
    await leave(page);
    const again = await open();
    await expect.poll(() => again.evaluate('[width(), board.health.pending]')).toEqual([width, 1]);
  });

  test.each([['development', ['mutation-every-frame']], ['production', []]])('an update for every frame in %s reports %j', async (mode, codes) => {
    const { page } = await start(mode);
    // The clock follows the frames, so that a busy machine makes no pause in the gesture.
    await page.evaluate(`(async () => {
      const start = Date.now();
      for (let width = 0; width < 150; width++) {
        Date.now = () => start + 16 * width;
        board.mutate.edit([{ id: 'a', width }]);
        await new Promise(requestAnimationFrame);
      }
    })()`);
    expect(await page.evaluate('reports')).toEqual(codes);
  });
});
