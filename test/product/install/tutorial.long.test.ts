/**
 * Follows docs/start/tutorial.md from start to finish in Chromium, with the edits and commands that
 * the page prints. With OXBOW_PICTURES=1 it also writes the page's screenshots to docs/images.
 */
import { join } from 'node:path';
import type { Locator, Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { freePort, printed } from '../e2e/processes.js';
import { newWorkplace } from './made-app.js';
import { INSTALL_MS, root } from './programs.js';
import {
  click, found, inSettings, invite, job, member, mustShow, press, production, setOffline, signUpByPrintedLink, stored, submit, visit,
  type MadeApp,
} from './starter-page.js';
import { TutorialPage } from './tutorial-page.js';

const PATIENT = { timeout: 60_000 };

interface Reader {
  readonly app: MadeApp;
  readonly tutorial: TutorialPage;
  readonly dev: ReturnType<MadeApp['bench']['start']>;
  readonly ann: Page;
  readonly ben: Page;
}

test('the tutorial works from start to finish as it is printed', async () => {
  const reader = await getStarted();
  await addTable(reader);
  await addRule(reader);
  await addPermissions(reader);
  await testRule(reader);
  await migrate(reader);
  await deploy(reader);
  expect(reader.tutorial.remaining).toEqual([]);
}, INSTALL_MS);

async function getStarted(): Promise<Reader> {
  const { bench, browser } = await newWorkplace();
  const folder = join(bench.folder, 'my-app');
  const tutorial = new TutorialPage(folder);
  const [create = '', changeFolder, serve] = tutorial.next('sh').replaceAll('../my-app', `'${folder}'`).split('\n');
  await bench.run(root, 'sh', '-ec', create);
  const dev = bench.start(root, ['sh', '-ec', `${changeFolder}; ${serve} -- --port ${await freePort()}`]);
  onTestFinished(dev.stop);
  const [origin] = await printed(dev.child, /http:\/\/localhost:\d+/);

  const ann = await signUpByPrintedLink(await visit(browser, origin), dev.child, 'Ann');
  await found(ann, 'Summer party');
  const ben = await signUpByPrintedLink(await visit(browser, await invite(ann)), dev.child, 'Ben');
  await press(ben, 'Join');
  for (const page of [ann, ben]) await inSettings(page, () => member(page, 'Ben').waitFor());
  return { app: { bench, browser, folder, manager: 'npm' }, tutorial, dev, ann, ben };
}

async function addTable(reader: Reader): Promise<void> {
  const { tutorial, ann, ben } = reader;
  await editAndReload(reader, 'Define the table and a mutation');
  tutorial.edit('Show the expenses');
  await spend(ann, 'Cake', 30);
  await mustList(ben, ['Cake, €30'], 30);
  await picture(reader, ben, 'table');
}

async function addRule(reader: Reader): Promise<void> {
  const { ann, ben } = reader;
  await editAndReload(reader, 'Check the budget');
  for (const page of [ann, ben]) await setOffline(page, true);
  await spend(ann, 'Music', 50);
  await spend(ben, 'Drinks', 40);
  await mustList(ben, ['Cake, €30', 'Drinks, €40'], 70);
  await mustShow(ben, 'Ben · Offline · 1 pending');
  await picture(reader, ben, 'pending');

  await setOffline(ann, false);
  await mustShow(ann, 'Ann · Online');
  await setOffline(ben, false);
  await ben.getByText('Your change was not saved. Only €20 was left for Drinks.').waitFor();
  for (const page of [ann, ben]) await mustList(page, ['Cake, €30', 'Music, €50'], 80);
  await picture(reader, ben, 'conflict');
  await press(ben, 'Discard the change');
}

async function addPermissions(reader: Reader): Promise<void> {
  const { ann, ben } = reader;
  await editAndReload(reader, 'Authorize a mutation on the server');
  await click(ben, 'Cake', 'Remove');
  await ben.getByText('Your change was not saved. Only an admin can do that.').waitFor();
  await mustList(ben, ['Cake, €30', 'Music, €50'], 80);
  await picture(reader, ben, 'permission');
  await press(ben, 'Discard the change');

  // Both the owner of an expense and an admin may remove it.
  for (const remover of [ben, ann]) {
    await spend(ben, 'Balloons', 5);
    await job(ann, 'Balloons').waitFor();
    await click(remover, 'Balloons', 'Remove');
    for (const page of [ann, ben]) await mustList(page, ['Cake, €30', 'Music, €50'], 80);
  }
}

async function testRule(reader: Reader): Promise<void> {
  const { app: { bench, folder }, tutorial } = reader;
  tutorial.edit('Write the tests');
  expect(await bench.run(folder, 'sh', '-ec', tutorial.next('sh'))).toMatch(/Tests +6 passed/);

  await editAndReload(reader, 'Watch the fuzzer find a bug');
  const failingRun = bench.run(folder, 'sh', '-ec', tutorial.next('sh'));
  await expect(failingRun).rejects.toThrow(tutorial.next('text'));
  await editAndReload(reader, 'Watch the fuzzer find a bug');
}

async function migrate(reader: Reader): Promise<void> {
  const { tutorial, dev, ann, ben } = reader;
  const complaint = printed(dev.child, /rows-outdated/);
  tutorial.edit('Change the schema');
  await complaint;
  await ann.locator('vite-error-overlay').getByText('rows-outdated').first().waitFor();

  tutorial.edit('Migrate the existing rows');
  const category = (page: Page, title: string): Locator => job(page, title).getByLabel('Category');
  for (const page of [ann, ben]) {
    for (const title of ['Cake', 'Music']) await expect.poll(() => category(page, title).inputValue(), PATIENT).toBe('other');
    await mustShow(page, '.* · Online');
  }
  await category(ann, 'Cake').selectOption('food');
  await expect.poll(() => category(ben, 'Cake').inputValue(), PATIENT).toBe('food');
  await picture(reader, ben, 'migration');
}

async function deploy(reader: Reader): Promise<void> {
  const { app, tutorial, dev, ann, ben } = reader;
  await ben.context().close();
  await dev.stop();
  const [check, build, serve] = tutorial.next('sh').split('\n');
  await app.bench.run(app.folder, 'sh', '-ec', `${check}; ${build}`);
  // `production` runs this command on a free port.
  expect(serve).toBe('npm start');
  const { origin, start } = await production(app);
  const server = await start();
  await ann.goto(origin);
  await submit(ann, 'ann@example.com', 'Sign in');
  await mustList(ann, ['Cake, €30', 'Music, €50'], 80);
  await ann.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));

  await server.stop();
  await ann.reload();
  await spend(ann, 'Candles', 10);
  await expect.poll(() => stored(ann), PATIENT).toContain('Candles');
  await ann.reload();
  await mustList(ann, ['Cake, €30', 'Candles, €10', 'Music, €50'], 90);
  await mustShow(ann, 'Ann · Offline · 1 pending');
  await picture(reader, ann, 'offline');
  await start();
  await mustShow(ann, 'Ann · Online');
}

/** A change to the app's module makes Vite reload both pages. */
async function editAndReload({ tutorial, ann, ben }: Reader, heading: string): Promise<void> {
  const reloads = [ann, ben].map((page) => page.waitForEvent('load'));
  tutorial.edit(heading);
  await Promise.all(reloads);
  for (const page of [ann, ben]) {
    await mustShow(page, '.* · Online');
    // React can miss the hot update of a component that it is just rendering for the first time.
    await page.getByRole('heading', { name: 'Who does what?' }).waitFor();
  }
}

async function spend(page: Page, title: string, euros: number): Promise<void> {
  await page.getByPlaceholder('What did you buy?').fill(title);
  await page.getByPlaceholder('€').fill(String(euros));
  await press(page, 'Spend');
  await job(page, title).waitFor();
}

const expensesOf = (page: Page): Locator => page.getByRole('list', { name: 'Expenses' });

async function mustList(page: Page, expenses: readonly string[], total: number): Promise<void> {
  const listed = async () => (await expensesOf(page).locator('span').allTextContents()).sort();
  await expect.poll(listed, PATIENT).toEqual(expenses);
  await page.getByRole('heading', { name: `Expenses: €${total}`, exact: true }).waitFor();
}

/** Takes a screenshot from the top of the page to the end of the expenses. */
async function picture({ tutorial }: Reader, page: Page, name: string): Promise<void> {
  const file = `images/tutorial-${name}.png`;
  expect(tutorial.text).toContain(`](../${file})`);
  if (process.env['OXBOW_PICTURES'] === undefined) return;
  const width = 560;
  await page.setViewportSize({ width, height: 900 });
  await page.evaluate('document.activeElement.blur(); scrollTo(0, 0)');
  await page.mouse.move(0, 0);
  const bottom = await expensesOf(page).evaluate((list) => list.getBoundingClientRect().bottom);
  await page.screenshot({ path: join(root, 'docs', file), clip: { x: 0, y: 0, width, height: Math.ceil(bottom) + 16 } });
}
