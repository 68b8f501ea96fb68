/** What people do with an app from create-oxbow. */
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import limits from '../../../scripts/size-limits.json' with { type: 'json' };
import { chromiumFor, launchBrowser } from '../e2e/browser.js';
import { freePort, printed } from '../e2e/processes.js';
import { root, Workbench } from './programs.js';
import {
  accept, add, becomeGuest, click, found, inSettings, invite, job, member, mustDownload, mustShow, opened, PASSWORD, PLAN, press,
  pressAndAnswer, production, removeMember, setOffline, shoot, signUp, signUpByPrintedLink, stored, submit, titles, visit, type MadeApp,
} from './starter-page.js';

const chromium = chromiumFor('the app that create-oxbow makes');
export async function newWorkplace(): Promise<Pick<MadeApp, 'bench' | 'browser'>> {
  const bench = new Workbench();
  onTestFinished(() => bench.close());
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close());
  return { bench, browser };
}

/** Tests and builds the app, and uses it under the dev server and as in production. */
export async function mustWork(app: MadeApp, lockFile: string): Promise<void> {
  const { bench, folder, manager } = app;
  const locked = readFileSync(join(folder, lockFile), 'utf8');
  expect(locked).toContain('file:vendor/oxbow-sdk.tgz');
  expect(locked).not.toContain(root.slice(0, -1));
  await bench.run(folder, manager, 'exec', '--', 'prettier', '--check', '.');
  await bench.run(folder, manager, 'test');
  await bench.run(folder, manager, 'run', 'build');
  expect(existsSync(join(folder, '.data'))).toBe(false);
  await develop(app);
  await produce(app);

  await bench.run(folder, 'git', 'init');
  expect(await bench.run(folder, 'git', 'ls-files', '--others', '--exclude-standard')).not.toMatch(/\.data|node_modules|dist/);
}

/** Replaces a text in a file of the app. The returned function takes that back. */
function edit(folder: string, file: string, from: string | RegExp, to: string): () => void {
  const source = readFileSync(join(folder, file), 'utf8');
  expect(source).toMatch(from);
  writeFileSync(join(folder, file), source.replace(from, to));
  return () => writeFileSync(join(folder, file), source);
}

/** Ann founds a workspace under the dev server. Changes of app and backend take effect. */
async function develop({ bench, browser, folder, manager }: MadeApp): Promise<void> {
  const port = await freePort();
  const dev = bench.start(folder, [manager, 'run', 'dev', ...(manager === 'npm' ? ['--'] : []), '--port', String(port)]);
  onTestFinished(dev.stop);
  const [origin] = await printed(dev.child, /http:\/\/localhost:\d+/);
  const ann = await signUpByPrintedLink(await visit(browser, origin), dev.child, 'Ann');
  await found(ann, 'Summer party');
  await add(ann, 'Book the hall');
  await mustShow(ann, 'Ann · Online');
  const secret = readFileSync(join(folder, '.data/secret'), 'utf8');
  for (const path of ['/.data/secret', `/@fs${folder}/.data/secret`, '/.data/secret?raw']) {
    expect(await (await fetch(new URL(path, origin))).text()).not.toContain(secret);
  }
  expect(statSync(join(folder, '.data')).mode & 0o777).toBe(0o700);

  const reloaded = ann.waitForEvent('load');
  const undo = [
    edit(folder, 'src/app/tasks.ts', 'Announcement:', 'Hear ye:'),
    edit(folder, 'src/app/app.ts', '{ ...job, owner: null', '{ ...job, title: job.title.toUpperCase(), owner: null'),
  ];
  await reloaded;
  await add(ann, 'Bake a cake');
  const announced = printed(dev.child, /Hear ye: the job .* is taken/);
  await click(ann, 'Bake a cake', 'Take');
  await announced;
  await mustShow(ann, 'Ann · Online');
  expect(await titles(ann)).toEqual(['Book the hall', 'BAKE A CAKE']);
  await ann.context().close();

  // Cid starts as a guest, and has to confirm his address.
  const cid = await becomeGuest(await visit(browser, origin));
  await add(cid, 'Copy the scores');
  await signUpByPrintedLink(cid, dev.child, 'Cid');
  await inSettings(cid, () => member(cid, 'Cid').waitFor());
  await mustShow(cid, 'Cid · Online');
  expect(await titles(cid)).toEqual(['COPY THE SCORES']);
  await mustHideWhoHasAccount(origin, 'cid@example.com');
  await cid.getByLabel('Workspace', { exact: true }).selectOption({ label: 'New workspace…' });
  await found(cid, 'Choir');
  await mustAddOverHttp(cid);
  await cid.getByRole('link', { name: 'Account' }).click();
  await cid.getByLabel('Password').fill(PASSWORD);
  await press(cid, 'Delete my account');
  await cid.getByRole('heading', { name: 'Sign in' }).waitFor();
  await cid.context().close();
  await dev.stop();
  for (const step of undo) step();
}

/** Goes on with the data of `develop`. Ann invites Ben, both work offline, and Ann removes him. */
async function produce(app: MadeApp): Promise<void> {
  const { origin, start } = await production(app);
  const first = await start();
  await mustServeWell(origin);
  const ann = await visit(app.browser, origin);
  await shoot(ann, 'sign-in');
  await submit(ann, 'ann@example.com', 'Sign in');
  const link = await invite(ann);
  await mustBeLight(app.browser, ann);
  const ben = await accept(app.browser, link, 'Ben');
  await expect.poll(() => titles(ben)).toEqual(['Book the hall', 'BAKE A CAKE']);
  await ben.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));

  await first.stop();
  await click(ben, 'Book the hall', 'Take');
  await add(ben, 'Hang the lights');
  await (await opened(ben, 'Hang the lights')).getByLabel('Attachment').setInputFiles(PLAN);
  // Three updates and the file.
  await mustShow(ben, 'Ben · Offline · 4 pending');
  await ben.reload();
  await mustShow(ben, 'Ben · Offline · 4 pending');
  await expect.poll(() => pressAndAnswer(ben, 'Sign out', 'dismiss')).toContain('You will lose 4 unsent changes.');
  await setOffline(ben, true);
  await click(ben, 'Hang the lights', 'Move up');
  await (await opened(ben, 'Book the hall')).getByLabel('Description').fill('For 40 people. ');
  await click(ann, 'Book the hall', 'Take');
  await (await opened(ann, 'Book the hall')).getByLabel('Description').fill('From six on. ');
  await mustShow(ann, 'Ann · Offline · 2 pending');

  const second = await start();
  await ann.reload();
  await opened(ann, 'Book the hall');
  await mustShow(ann, 'Ann · Online');
  await setOffline(ben, false);
  await ben.getByText('Your change was not saved. Somebody else took “Book the hall” first.').waitFor();
  await mustShow(ben, 'Ben · Online');
  expect(await pressAndAnswer(ben, 'Sign out', 'dismiss')).toContain('You will lose 1 unread conflict.');
  const description = (page: Page) => page.getByLabel('Description').inputValue();
  await expect.poll(() => description(ann)).toMatch(/^(For 40 people. From six on. |From six on. For 40 people. )$/);
  expect(await description(ben)).toBe(await description(ann));
  for (const page of [ann, ben]) {
    await expect.poll(() => titles(page)).toEqual(['Book the hall', 'Hang the lights', 'BAKE A CAKE']);
    expect(await job(page, 'Book the hall').locator('.tag').textContent()).toBe('Ann');
  }
  await mustDownload(ann, 'Hang the lights');
  await shoot(ben, 'member');
  await press(ben, 'Discard the change');
  await invite(ann);
  await inSettings(ann, () => shoot(ann, 'admin'));

  // A name is no identity, and a link works once.
  const other = await signUp(await visit(app.browser, link), 'Ben', 'another.ben@example.com');
  await other.getByRole('button', { name: 'Join' }).click();
  await other.getByText('This invitation is not active').waitFor();
  await shoot(other, 'invitation');
  await other.getByRole('link', { name: 'Go back' }).click();
  await other.getByRole('heading', { name: 'A new workspace' }).waitFor();

  await inSettings(ann, () => ann.getByLabel('Role of Ben').selectOption('viewer'));
  await ben.getByLabel('New job').waitFor({ state: 'detached' });
  expect(await stored(ben)).toContain('BAKE A CAKE');
  await removeMember(ann, 'Ben');
  await ben.getByRole('heading', { name: 'A new workspace' }).waitFor();
  await expect.poll(() => stored(ben)).not.toContain('BAKE A CAKE');
  await ben.getByText('You were removed from “Summer party”.').waitFor();
  await shoot(ben, 'removed');
  await ben.getByRole('button', { name: 'Sign out' }).click();
  await ben.getByRole('heading', { name: 'Sign in' }).waitFor();
  await expect.poll(() => ben.evaluate(() => indexedDB.databases())).toEqual([]);
  await mustRefuseStrangers(app, origin);
  for (const page of [ann, ben, other]) await page.context().close();
  await second.stop();
}

/** The build of `produce` with `ENGINE`. After a restart, accounts, rows and the file are there. */
export async function produceOn(engine: string, app: MadeApp): Promise<void> {
  const DATA = join(app.folder, 'unused');
  const { origin, start } = await production(app, { ENGINE: engine, SECRET: 's'.repeat(32), DATA });
  const first = await start();
  const ann = await becomeGuest(await visit(app.browser, origin));
  await ann.getByLabel('Workspace', { exact: true }).selectOption({ label: 'New workspace…' });
  await found(ann, 'A summer party');
  await add(ann, 'Book the hall');
  await signUp(ann, 'Ann');
  await ann.getByLabel('Workspace', { exact: true }).selectOption({ label: 'A summer party' });
  await (await opened(ann, 'Book the hall')).getByLabel('Attachment').setInputFiles(PLAN);
  await ann.getByRole('link', { name: PLAN.name }).waitFor();
  const announced = printed(first.child, /Announcement: the job .* is taken/);
  await click(ann, 'Book the hall', 'Take');
  await announced;
  await mustAddOverHttp(ann);
  const link = await invite(ann);
  await ann.context().close();
  await first.stop();

  const second = await start();
  await mustDownload(await accept(app.browser, link, 'Ben'), 'Book the hall');
  const again = await visit(app.browser, origin);
  await submit(again, 'ann@example.com', 'Sign in');
  await job(again, 'Book the hall').locator('.tag').getByText('Ann').waitFor();
  expect((await fetch(`${origin}/healthz`)).status).toBe(200);
  expect(existsSync(DATA)).toBe(false);
  await second.stop();
}

/** Without the check of `take`, the app's own test must find the second owner. */
export async function fuzzWithoutCheck({ bench, folder, manager }: MadeApp): Promise<void> {
  const undo = edit(folder, 'src/app/app.ts', /^ *if \(job\.owner !== null\) .*\n/m, '');
  const failure = await bench.run(folder, manager, 'exec', '--', 'vitest', 'run', '-t', 'a job has one owner').then(() => 'It passed.', String);
  undo();
  const steps = new Set(failure.match(/^ +\d+\. \w+: .*/gm));
  expect([...steps].filter((step) => /take\(.*-> applied/.test(step)), failure).toHaveLength(2);
  expect(steps.size).toBeLessThanOrEqual(5);
}

/** A guest knows which ID a new account would get, so the answer to a sign-up must have none. */
async function mustHideWhoHasAccount(origin: string, known: string): Promise<void> {
  for (const email of [known, 'unknown@example.com']) {
    const response = await fetch(`${origin}/api/auth/sign-up/email`, {
      method: 'POST', headers: { 'content-type': 'application/json', origin, 'x-guest-secret': `secret of ${email}` },
      body: JSON.stringify({ name: 'Eve', email, password: PASSWORD }),
    });
    expect([response.status, await response.json()]).toEqual([200, { token: null, user: null }]);
  }
}

/** Does what the app's README shows with curl. */
async function mustAddOverHttp(page: Page): Promise<void> {
  const { origin, hash } = new URL(page.url());
  const { request } = page.context();
  const { token } = await (await request.get(`${origin}/api/auth/token`)).json() as { token: string };
  const data = { space: `{${hash.slice('#workspace='.length)}}/team`, args: { id: 'job-1', title: 'Order the cake' } };
  await expect.poll(async () =>
    (await request.post(`${origin}/sync/call/add`, { data, headers: { authorization: `Bearer ${token}` } })).status()).toBe(200);
  await job(page, 'Order the cake').waitFor();
}

async function mustServeWell(origin: string): Promise<void> {
  const index = await fetch(origin);
  expect(index.headers.get('cache-control')).toBe('no-cache');
  const [script] = /\/assets\/[^"]+\.js/.exec(await index.text()) ?? [];
  for (const encoding of ['br', 'gzip']) {
    const { headers } = await fetch(`${origin}${script}`, { method: 'HEAD', headers: { 'accept-encoding': encoding } });
    expect(Object.fromEntries(headers)).toMatchObject({ 'content-encoding': encoding, 'cache-control': 'max-age=31536000, immutable' });
    expect(Number(headers.get('content-length'))).toBeLessThan(1024 * limits['all that the starter loads']);
  }
  const statusOf = async (path: string) => (await fetch(origin + path)).status;
  expect(await Promise.all(['/healthz', '/metrics', '/api/auth/token'].map(statusOf))).toEqual([200, 404, 401]);
  const { headers } = await fetch(`${origin}/api/auth/token`);
  expect(Object.fromEntries(headers)).toMatchObject({ 'cache-control': 'no-store', 'keep-alive': 'timeout=920' });
}

/**
 * Weighs what a signed-in browser with an empty cache and store loads until it shows the jobs. The
 * manual quotes these figures. The margin is for new versions of the template's libraries.
 */
async function mustBeLight(browser: Browser, signedIn: Page): Promise<void> {
  const context = await browser.newContext({ storageState: await signedIn.context().storageState(), serviceWorkers: 'block' });
  onTestFinished(() => context.close());
  const page = await context.newPage();
  const urls: string[] = [];
  page.on('request', (request) => {
    if (['document', 'stylesheet', 'script'].includes(request.resourceType())) urls.push(request.url());
  });
  await page.goto(signedIn.url());
  await job(page, 'Book the hall').waitFor();
  await context.close();
  const files = await Promise.all(urls.map(async (url) => {
    const { headers } = await fetch(url, { method: 'HEAD', headers: { 'accept-encoding': 'gzip' } });
    return { path: new URL(url).pathname, kib: Number(headers.get('content-length')) / 1024 };
  }));
  const kib = files.reduce((sum, file) => sum + file.kib, 0);
  const report = `The starter loads ${kib.toFixed(1)} KiB gzip: ${files.map((file) => `${file.path} ${file.kib.toFixed(1)}`).join(', ')}`;
  process.stdout.write(`${report}\n`);
  expect(files.length, report).toBeLessThanOrEqual(6);
  expect(kib, report).toBeLessThanOrEqual(limits['all that the starter loads']);
}

async function mustRefuseStrangers({ bench, folder }: MadeApp, origin: string): Promise<void> {
  const refusal = await bench.run(folder, process.execPath, '--input-type=module', '-e', `
    import { defineApp, memory, openReplica, server } from '@oxbow/sdk/node';
    const app = defineApp({ name: 'my-app', version: 1, tables: {}, mutations: {} });
    const sync = [server('${origin}/sync', { token: 'dev:Ann' })];
    const replica = await openReplica({ app, storage: memory(), sync, onReport: ({ code }) => { console.log(code); process.exit(); } });
    await replica.open('outbox');`);
  expect(refusal).toBe('token-invalid\n');
  const signIn = async (password: string, from = 0) => (await fetch(`${origin}/api/auth/sign-in/email`, {
    method: 'POST', body: JSON.stringify({ email: 'ann@example.com', password }),
    headers: { 'content-type': 'application/json', origin, 'x-forwarded-for': `192.0.2.${from}` },
  })).status;
  expect(await signIn('x'.repeat(20_000))).toBe(413);
  const answers: number[] = [];
  for (let attempt = 0; attempt < 11; attempt++) answers.push(await signIn('a wrong password', attempt));
  expect(new Set(answers)).toEqual(new Set([401, 429]));
}
