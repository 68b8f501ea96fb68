/**
 * Follows the quick start and the starter's page in a browser. Their commands run as printed, in a
 * fresh copy of the repository, and neither the terminal nor a page may show a warning.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { commandsOf, filesOf } from '../docs/quick-start.js';
import { printed } from '../e2e/processes.js';
import { newWorkplace } from './made-app.js';
import { INSTALL_MS, type Workbench } from './programs.js';
import {
  found, job, press, setOffline, shoot, signUpByPrintedLink, visit,
} from './starter-page.js';

async function cloneIn(bench: Workbench): Promise<string> {
  const clone = join(bench.folder, 'oxbow');
  await bench.copyRepository(clone);
  return clone;
}

/** Runs commands of which the last one starts Vite, and collects the warnings of that one. */
async function startVite(bench: Workbench, folder: string, commands: string) {
  const { child, stop } = bench.start(folder, ['sh', '-ec', commands]);
  onTestFinished(stop);
  const warnings: string[] = [];
  const address = printed(child, /http:\/\/localhost:\d+\//);
  const started = printed(child, /^> vite$/m).then(() => {
    child.stderr?.on('data', (text) => warnings.push(String(text)));
  });
  const [[url]] = await Promise.all([address, started]);
  return { child, url, warnings };
}

const mustList = (page: Page, ...bookings: string[]): Promise<void> =>
  expect.poll(() => page.getByRole('listitem').allTextContents()).toEqual(bookings);

test('the quick start syncs two windows, and moves the second of two offline bookings', async () => {
  const { bench, browser } = await newWorkplace();
  const commands = commandsOf('quick-start').join('\n');
  const { url, warnings } = await startVite(bench, await cloneIn(bench), commands);
  const profile = await browser.newContext();
  profile.on('weberror', (error) => warnings.push(error.error().message));
  profile.on('console', (message) => {
    if (['warning', 'error'].includes(message.type())) warnings.push(message.text());
  });
  const [ann, ben] = [await profile.newPage(), await profile.newPage()];
  await ann.goto(url);
  await ben.goto(`${url}?user=ben`);
  await press(ann, 'Book 9:00');
  const first = 'blue room, 9:00, ann';
  await mustList(ben, first);

  for (const page of [ann, ben]) await setOffline(page, true);
  for (const page of [ann, ben]) await press(page, 'Book 10:00');
  await mustList(ann, first, 'blue room, 10:00, ann');
  await mustList(ben, first, 'blue room, 10:00, ben');
  await setOffline(ann, false);
  // A test clicks faster than a person, so let a third user confirm that Ann has synced.
  await mustList(await visit(browser, `${url}?user=cid`), first, 'blue room, 10:00, ann');
  await setOffline(ben, false);
  await ben.getByText('The blue room was taken, so you have the red one.').waitFor();
  for (const page of [ann, ben]) {
    await mustList(page, first, 'blue room, 10:00, ann', 'red room, 10:00, ben');
  }
  await shoot(ben, 'quick-start');
  await press(ann, 'Book 10:00');
  await ann.getByText('You did not get a room at 10:00.').waitFor();
  await press(ann, 'Discard');
  await ann.getByRole('alert').waitFor({ state: 'detached' });
  expect(warnings).toEqual([]);
  await bench.run(join(bench.folder, 'rooms'), 'npm', 'run', 'build');
  expect(readFileSync(join(bench.folder, 'rooms/dist/index.html'), 'utf8')).toContain('/assets/');
}, INSTALL_MS);

test('a new starter becomes a shopping list', async () => {
  const { bench, browser } = await newWorkplace();
  const [create = '', check = ''] = commandsOf('starter');
  await bench.run(await cloneIn(bench), 'sh', '-ec', create);
  const folder = join(bench.folder, 'my-app');
  for (const [name, code] of filesOf('starter')) writeFileSync(join(folder, name), code);
  expect(await bench.run(folder, 'sh', '-ec', check)).toMatch(/Tests +2 passed/);

  const { child, url, warnings } = await startVite(bench, folder, 'npm run dev');
  const ann = await signUpByPrintedLink(await visit(browser, url), child, 'Ann');
  await found(ann, 'Home');
  for (const name of ['milk', 'Milk']) {
    await ann.getByLabel('New item').fill(name);
    await press(ann, 'Add');
    await job(ann, 'milk').waitFor();
  }
  await ann.getByText('The list already has milk.').waitFor();
  await shoot(ann, 'shopping');
  expect(warnings).toEqual([]);
}, INSTALL_MS);
