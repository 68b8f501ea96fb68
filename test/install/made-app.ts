/** What people do with an app from create-oxbow. OXBOW_SHOTS names a folder for screenshots. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import { freePort, printed } from '../e2e/processes.js';
import type { Workbench } from './programs.js';

export interface MadeApp {
  readonly bench: Workbench;
  readonly browser: Browser;
  readonly folder: string;
  readonly manager: string;
}

const INVITATION = /http:\S+#invitation=\S+/;
const PASSWORD = 'a long password';

/** Ann joins under the dev server. A change of a mutation then takes effect on the server. */
export async function develop({ bench, browser, folder, manager }: MadeApp): Promise<void> {
  const flags = [...(manager === 'npm' ? ['--'] : []), '--port', String(await freePort())];
  const dev = bench.start(folder, [manager, 'run', 'dev', ...flags]);
  onTestFinished(dev.stop);
  const [link] = await printed(dev.child, INVITATION);
  const ann = await accept(browser, link, 'Ann');
  await add(ann, 'Book the hall');
  await mustShow(ann, 'Ann · Online');
  for (const path of ['/.data/accounts.json', `/@fs${folder}/.data/accounts.json`, '/.data/accounts.json?raw']) {
    expect(await (await fetch(new URL(path, link))).text()).not.toContain('secret');
  }

  const file = join(folder, 'src/app.ts');
  const source = readFileSync(file, 'utf8');
  const reloaded = ann.waitForEvent('load');
  writeFileSync(file, source.replace('{ id, title, owner: null', '{ id, title: title.toUpperCase(), owner: null'));
  await reloaded;
  await add(ann, 'Bake a cake');
  // Nothing waits any more, so the row is the one that the server wrote.
  await ann.getByText('BAKE A CAKE', { exact: true }).waitFor();
  await mustShow(ann, 'Ann · Online');
  expect(await titles(ann)).toEqual(['Book the hall', 'BAKE A CAKE']);
  await ann.context().close();
  await dev.stop();
  writeFileSync(file, source);
}

/** Goes on with the data of `develop`. Ann invites Ben, who loses a job that he took offline. */
export async function produce({ bench, browser, folder, manager }: MadeApp): Promise<void> {
  const port = await freePort();
  const origin = `http://localhost:${port}`;
  async function start() {
    const server = bench.start(folder, [manager, 'start'], { PORT: String(port) });
    onTestFinished(server.stop);
    await printed(server.child, /The app runs at/);
    return server;
  }
  const first = await start();
  const chunk = await fetch(`${origin}/sync/files/any`, { method: 'POST', body: new Uint8Array(2 ** 20) });
  expect(await chunk.json()).toMatchObject({ code: 'files-off' });
  const ann = await visit(browser, origin);
  await shoot(ann, 'sign-in');
  await submit(ann, 'ann', 'Sign in');
  await ann.getByRole('button', { name: 'Invite' }).click();
  const ben = await accept(browser, await ann.getByLabel('This link').inputValue(), 'Ben');
  await expect.poll(() => titles(ben)).toEqual(['Book the hall', 'BAKE A CAKE']);
  await ben.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));

  await first.stop();
  await take(ben, 'Book the hall');
  await add(ben, 'Hang the lights');
  await mustShow(ben, 'Ben · Offline · 2 waiting');
  await ben.reload();
  await mustShow(ben, 'Ben · Offline · 2 waiting');
  expect(await titles(ben)).toEqual(['Book the hall', 'BAKE A CAKE', 'Hang the lights']);

  await ben.getByLabel('Work offline').check();
  await start();
  await take(ann, 'Book the hall');
  await mustShow(ann, 'Ann · Online');
  await ben.getByLabel('Work offline').uncheck();
  await ben.getByText('Your change to “Book the hall” was undone. Ann took it first.').waitFor();
  await expect.poll(() => titles(ann)).toEqual(['Book the hall', 'BAKE A CAKE', 'Hang the lights']);
  await take(ben, 'Hang the lights');
  await mustShow(ben, 'Ben · Online');
  await shoot(ben, 'loser');
  await shoot(ann, 'inviter');

  await ben.getByRole('button', { name: 'Sign out' }).click();
  await ben.getByRole('heading', { name: 'Sign in' }).waitFor();
  expect(await ben.evaluate(() => indexedDB.databases())).toEqual([]);
  // Development tokens open nothing here.
  const refusal = await bench.run(folder, process.execPath, '--input-type=module', '-e', `
    import { defineApp, memory, openReplica, server } from '@oxbow/sdk/node';
    const app = defineApp({ name: 'my-app', version: 1, tables: {}, mutations: {} });
    const sync = [server('${origin}/sync', { token: 'dev:Ann' })];
    const replica = await openReplica({ app, storage: memory(), sync, onReport: ({ code }) => { console.log(code); process.exit(); } });
    await replica.open('team');`);
  expect(refusal).toBe('token-invalid\n');
}

async function visit(browser: Browser, url: string): Promise<Page> {
  const context = await browser.newContext();
  onTestFinished(() => context.close());
  context.setDefaultTimeout(60_000);
  const page = await context.newPage();
  await page.goto(url);
  return page;
}

async function accept(browser: Browser, invitation: string, name: string): Promise<Page> {
  const page = await visit(browser, invitation);
  await submit(page, name, 'Join');
  await mustShow(page, `${name} · Online`);
  return page;
}

async function submit(page: Page, name: string, button: string): Promise<void> {
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Password').fill(PASSWORD);
  await page.getByRole('button', { name: button }).click();
}

async function add(page: Page, title: string): Promise<void> {
  await page.getByLabel('New job').fill(title);
  await page.getByRole('button', { name: 'Add' }).click();
  await page.getByRole('listitem').filter({ hasText: title }).waitFor();
}

const take = (page: Page, title: string): Promise<void> =>
  page.getByRole('listitem').filter({ hasText: title }).getByRole('button', { name: 'Take' }).click();
const titles = (page: Page): Promise<string[]> => page.locator('li > span').allTextContents();
const mustShow = (page: Page, status: string): Promise<void> =>
  page.getByRole('status').filter({ hasText: new RegExp(`^${status}$`) }).waitFor();

async function shoot(page: Page, name: string): Promise<void> {
  const folder = process.env['OXBOW_SHOTS'];
  if (folder === undefined) return;
  for (const [width, colorScheme] of [[375, 'light'], [375, 'dark'], [1100, 'dark'], [1100, 'light']] as const) {
    await page.setViewportSize({ width, height: 620 });
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: join(folder, `${name}-${width}-${colorScheme}.png`) });
  }
}
