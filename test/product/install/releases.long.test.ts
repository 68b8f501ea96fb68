/**
 * Ships releases of the starter and takes them back, in Chromium. Ann follows each release but
 * leaves her first tab open, and Ben's device stays offline with the first version until the end.
 */
import { cpSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { newWorkplace } from './made-app.js';
import { INSTALL_MS, root } from './programs.js';
import {
  accept, add, click, eachChange, found, invite, job, mustShow, opened, press, production, setOffline, shoot, signUp, titles, visit,
  type MadeApp,
} from './starter-page.js';
import { applyEdits, RELEASES } from './starter-releases.js';

test('the starter adds a field, renames one and takes back a faulty release without losing a value', async () => {
  const { bench, browser } = await newWorkplace();
  const app = { bench, browser, folder: join(bench.folder, 'my-app'), manager: 'npm' };
  await bench.run(root, 'npm', 'run', 'create', app.folder);
  await buildReleases(app);
  await shipReleases(app);
}, 2 * INSTALL_MS);

/** The app's own tests refuse each release until it has what they ask for. */
async function buildReleases({ bench, folder }: MadeApp): Promise<void> {
  const npm = (...args: string[]) => bench.run(folder, 'npm', ...args);
  async function build(version: number): Promise<void> {
    await npm('run', 'build');
    renameSync(join(folder, 'dist'), join(folder, `../build-${version}`));
  }
  await build(1);
  for (const [at, { edits, refusal, cure }] of RELEASES.entries()) {
    applyEdits(folder, edits);
    await expect(npm('test', '--', 'release')).rejects.toThrow(refusal);
    applyEdits(folder, cure);
    await npm('run', 'record');
    await build(at + 2);
  }
}

async function shipReleases(app: MadeApp): Promise<void> {
  const { browser, folder } = app;
  const { origin, start } = await production(app);
  let server: Awaited<ReturnType<typeof start>> | undefined;
  async function deploy(version: number): Promise<void> {
    await server?.stop();
    rmSync(join(folder, 'dist'), { recursive: true, force: true });
    cpSync(join(folder, `../build-${version}`), join(folder, 'dist'), { recursive: true });
    server = await start();
  }

  await deploy(1);
  const oldTab = await signUp(await visit(browser, origin), 'Ann');
  const errors: Error[] = [];
  oldTab.context().on('weberror', (error) => errors.push(error.error()));
  await found(oldTab, 'Summer party');
  for (const title of ['Hall', 'Cake']) await add(oldTab, title);
  const ben = await accept(browser, await invite(oldTab), 'Ben');
  const description = (await opened(ben, 'Cake')).getByLabel('Description');
  await description.waitFor();
  await mustShow(ben, 'Ben · Online');
  await setOffline(ben, true);
  await description.fill('With lemon');
  await click(ben, 'Cake', 'Take');
  await oldTab.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
  const ann = await oldTab.context().newPage();
  await ann.goto(oldTab.url());
  await mustShow(ann, 'Ann · Online');

  // The new field survives an edit by the old tab on a server that was rolled back.
  await deploy(2);
  await reloadAfter(ann, 'There is a new version');
  await click(ann, 'Hall', 'Flag');
  await job(ann, 'Hall').getByText('Urgent').waitFor();
  await mustShow(ann, 'Ann · Online');
  await deploy(1);
  await click(oldTab, 'Hall', 'Take');
  await job(oldTab, 'Hall').locator('.tag').waitFor();
  await mustShow(oldTab, 'Ann · Online');

  // After the rename, pages that would misread the rows no longer offer to edit them.
  await deploy(3);
  await reloadAfter(ann, 'This page is out of date');
  await expect.poll(() => titles(ann)).toEqual(['Hall', 'Cake']);
  await oldTab.getByText('This page is out of date').waitFor();
  expect(await oldTab.getByLabel('New job').count()).toBe(0);
  await shoot(oldTab, 'outdated');
  await add(ben, 'Lights');

  // The faulty release rejects one change, and two more are unsent when it is taken back.
  await deploy(4);
  await reloadAfter(ann, 'There is a new version');
  await ann.getByLabel('New job').fill('Music');
  await press(ann, 'Add');
  await ann.getByText('The app ran into an error').waitFor();
  await server?.stop();
  await click(ann, 'Cake', 'Unflag');
  await click(ann, 'Cake', 'Flag');
  await mustShow(ann, 'Ann · Offline · 2 pending');
  await deploy(3);
  await mustShow(ann, 'Ann · Not syncing · 2 pending');
  await reloadAfter(ann, /runs an earlier version|There is a new version/);
  await ann.getByText('2 changes cannot be sent').waitFor();
  await mustShow(ann, 'Ann · Not syncing · 2 pending');
  await shoot(ann, 'stuck');
  await press(ann, 'Skip');
  const withdrawn = (await eachChange(ann)).filter({ hasText: 'It needs a feature that has been withdrawn' });
  await withdrawn.getByRole('button', { name: 'Discard the change' }).click();
  await answer(ann, 'The app ran into an error', 'Try again');
  await job(ann, 'Music').waitFor();
  await mustShow(ann, 'Ann · Online');

  await setOffline(ben, false);
  await job(ann, 'Lights').waitFor();
  for (const page of [ben, oldTab]) await reloadAfter(page, 'This page is out of date');
  for (const page of [ann, ben, oldTab]) {
    await mustShow(page, '.* · Online');
    await expect.poll(() => titles(page)).toEqual(['Hall', 'Cake', 'Music', 'Lights']);
    expect(await job(page, 'Hall').textContent()).toContain('UrgentAnn');
    expect(await job(page, 'Cake').textContent()).toContain('UrgentBen');
    expect(await (await opened(page, 'Cake')).getByLabel('Description').inputValue()).toBe('With lemon');
    expect(await page.getByRole('alert').allTextContents()).toEqual([]);
  }
  expect(errors).toEqual([]);
}

const answer = (page: Page, notice: string | RegExp, name: string): Promise<void> =>
  page.getByRole('alert').filter({ hasText: notice }).getByRole('button', { name }).click();

async function reloadAfter(page: Page, notice: string | RegExp): Promise<void> {
  // The page looks for a new version when the user returns to it.
  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await Promise.all([page.waitForEvent('load'), answer(page, notice, 'Reload')]);
}
