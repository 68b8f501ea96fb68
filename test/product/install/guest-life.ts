/** Visitors try the built app without an account, and then sign up, sign in or leave. */
import { join } from 'node:path';
import type { BrowserContext, Page } from 'playwright-core';
import { expect } from 'vitest';
import { textsIn } from '../../features/spaces/workspace-site.js';
import {
  add, becomeGuest, click, inSettings, job, mustDownload, mustShow, opened, PASSWORD, PLAN, press, pressAndAnswer, production,
  shoot, stored, submit, titles, visit, type MadeApp,
} from './starter-page.js';

const PATIENT = { timeout: 60_000, interval: 300 };
const GUEST = 'Guest · Only on this device';

const follow = (page: Page, name: string) => page.getByRole('link', { name, exact: true }).click();
/** The IDs of the users who have a database for their rows or files in this browser. */
const stores = (page: Page) =>
  page.evaluate(async () => [...new Set((await indexedDB.databases()).map(({ name = '' }) => name.replace(/^.*-| files$/g, '')))]);
const workspaces = (page: Page) => page.getByLabel('Workspace', { exact: true }).locator('option').allTextContents();

async function guestOf(context: BrowserContext): Promise<{ id: string; secret: string } | undefined> {
  const { origins } = await context.storageState();
  const item = origins.flatMap(({ localStorage }) => localStorage).find(({ name }) => /(?<!former)-guest$/.test(name));
  return item && JSON.parse(item.value);
}

/** After its next load, the page can sign in but not sync. */
const withholdTokens = (page: Page) => page.addInitScript(() => {
  const send = fetch;
  globalThis.fetch = (url, init) =>
    (String(url).includes('/api/auth/token') ? Promise.reject(new TypeError('No network.')) : send(url, init));
});

/** Adds a job with an owner, a description and a file, and waits until the device has it all. */
async function work(page: Page, title: string): Promise<void> {
  await add(page, title);
  await click(page, title, 'Take');
  await (await opened(page, title)).getByLabel('Description').fill(`Notes on ${title}`);
  await job(page, title).getByLabel('Attachment').setInputFiles(PLAN);
  await job(page, title).getByRole('link', { name: PLAN.name }).waitFor();
  await expect.poll(() => stored(page), PATIENT).toContain(`Notes on ${title}`);
}

async function mustHaveWork(page: Page, title: string, owner: string): Promise<void> {
  await mustDownload(page, title);
  await expect.poll(() => job(page, title).getByLabel('Description').inputValue(), PATIENT).toBe(`Notes on ${title}`);
  await expect.poll(() => job(page, title).locator('.tag').textContent(), PATIENT).toBe(owner);
}

export async function liveAsGuests(app: MadeApp): Promise<void> {
  const DATA = join(app.bench.folder, 'data of guests');
  const { origin, start } = await production(app, { DATA });
  let server = await start();

  // Ann works as a guest, with and without the server, which hears nothing of it.
  const ann = await visit(app.browser, origin);
  // A socket opens while the token is asked for, but without one it must stay unused.
  const frames: unknown[] = [];
  ann.on('websocket', (socket) => socket.on('framesent', ({ payload }) => frames.push(payload)));
  await shoot(ann, 'welcome');
  await becomeGuest(ann);
  await work(ann, 'Book the hall');
  await ann.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
  await server.stop();
  await ann.reload();
  await work(ann, 'Bake a cake');
  await click(ann, 'Book the hall', 'Remove');
  await expect.poll(() => titles(ann)).toEqual(['Bake a cake']);
  await shoot(ann, 'guest');
  await press(ann, 'Undo');
  server = await start();
  const annsTab = await ann.context().newPage();
  await annsTab.goto(origin);
  await mustShow(annsTab, GUEST);
  expect([frames, textsIn(DATA, ['Book the hall', 'Bake a cake'])]).toEqual([[], []]);

  // She signs up, and all her tabs and devices have the work under her name.
  const annAsGuest = await guestOf(ann.context());
  await follow(ann, 'Create an account');
  await shoot(ann, 'guest-sign-up');
  await ann.getByLabel('Name', { exact: true }).fill('Ann');
  await submit(ann, 'ann@example.com', 'Create an account');
  for (const page of [ann, annsTab]) await mustShow(page, 'Ann · Online');
  await expect.poll(() => stores(ann)).toEqual([annAsGuest?.id]);
  const laptop = await visit(app.browser, origin);
  await submit(laptop, 'ann@example.com', 'Sign in');
  await expect.poll(() => titles(laptop), PATIENT).toEqual(['Book the hall', 'Bake a cake']);
  for (const title of await titles(laptop)) await mustHaveWork(laptop, title, 'Ann');
  await ann.context().close();

  await signInAndCloseEarly(app, origin, laptop, annAsGuest?.id);
  await leaveEarly(app, origin);

  // Neither her ID nor her secret gets anybody her ID, not even after she has deleted her account.
  async function idAfterSignUp(email: string, secret = ''): Promise<string> {
    const response = await fetch(`${origin}/api/auth/sign-up/email`, {
      method: 'POST', headers: { 'content-type': 'application/json', origin, 'x-guest-secret': secret },
      body: JSON.stringify({ id: annAsGuest?.id, name: 'Eve', email, password: PASSWORD }),
    });
    expect(response.status).toBe(200);
    return (await response.json() as { user: { id: string } }).user.id;
  }
  const ids = [await idAfterSignUp('a@example.com', annAsGuest?.id), await idAfterSignUp('b@example.com', annAsGuest?.secret)];
  await follow(laptop, 'Account');
  await laptop.getByLabel('Password').fill(PASSWORD);
  await press(laptop, 'Delete my account');
  await laptop.getByRole('button', { name: 'Try it without an account' }).waitFor();
  ids.push(await idAfterSignUp('c@example.com', annAsGuest?.secret));
  expect(ids).not.toContain(annAsGuest?.id);
  await laptop.context().close();
  await tryOverPlainHttp(app, origin);
  await server.stop();
}

/** Ann was a guest on her phone too. Each page there is closed a little later than the last. */
async function signInAndCloseEarly({ browser }: MadeApp, origin: string, laptop: Page, annsId?: string): Promise<void> {
  const first = await visit(browser, origin);
  const phone = first.context();
  await becomeGuest(first);
  await inSettings(first, async () => {
    await first.getByLabel('Name of the workspace').fill('On the train');
    await press(first, 'Rename');
  });
  const jobs = ['Buy candles', 'Call the band'];
  for (const title of jobs) await work(first, title);
  await add(first, 'A mistake');
  await click(first, 'A mistake', 'Remove');
  await follow(first, 'Sign in');
  await withholdTokens(first);
  await submit(first, 'ann@example.com', 'Sign in');
  await first.getByText('Adding your work as a guest').waitFor();
  await shoot(first, 'guest-copying');
  await first.close();

  let closedPages = 0;
  while (await guestOf(phone) !== undefined) {
    const page = await phone.newPage();
    let framesLeft = 2 * ++closedPages;
    const isTime = new Promise<void>((resolve) => page.on('websocket', (socket) => {
      const count = () => --framesLeft === 0 && resolve();
      socket.on('framesent', count).on('framereceived', count);
    }));
    await page.goto(origin, { waitUntil: 'commit' });
    await Promise.race([isTime, page.getByText('is now in your list of workspaces').waitFor()]);
    await page.close();
  }
  expect(closedPages).toBeGreaterThan(2);

  const last = await phone.newPage();
  await last.goto(origin);
  await mustShow(last, 'Ann · Online');
  await expect.poll(() => stores(last), PATIENT).toEqual([annsId]);
  expect(await last.getByRole('alert').allTextContents()).toEqual([]);
  await phone.close();
  await expect.poll(() => workspaces(laptop), PATIENT).toEqual(['My workspace', 'On the train (from guest)', 'New workspace…']);
  expect(await titles(laptop)).toEqual(['Book the hall', 'Bake a cake']);
  await laptop.getByLabel('Workspace', { exact: true }).selectOption({ label: 'On the train (from guest)' });
  await expect.poll(() => titles(laptop), PATIENT).toEqual(jobs);
  for (const title of jobs) await mustHaveWork(laptop, title, 'Ann');
}

/** Discarding a trial, and signing out before the copy is done, ask and leave nothing behind. */
async function leaveEarly({ browser }: MadeApp, origin: string): Promise<void> {
  const page = await visit(browser, origin);
  async function mustBeGone(): Promise<void> {
    await page.getByRole('button', { name: 'Try it without an account' }).waitFor();
    await expect.poll(() => stores(page), PATIENT).toEqual([]);
  }
  await becomeGuest(page);
  await add(page, 'Just looking');
  await pressAndAnswer(page, 'Discard', 'accept');
  await mustBeGone();

  await becomeGuest(page);
  expect(await titles(page)).toEqual([]);
  await add(page, 'Never sent');
  await expect.poll(() => stored(page), PATIENT).toContain('Never sent');
  await follow(page, 'Sign in');
  await withholdTokens(page);
  await submit(page, 'ann@example.com', 'Sign in');
  await page.getByText('Adding your work as a guest').waitFor();
  expect(await pressAndAnswer(page, 'Sign out', 'dismiss')).toContain('the work that you did as a guest');
  page.on('dialog', (dialog) => dialog.accept());
  await press(page, 'Sign out');
  await mustBeGone();
  await page.context().close();
}

/** A phone that opens the app by the computer's address has no `crypto.randomUUID` and no locks. */
async function tryOverPlainHttp({ browser }: MadeApp, origin: string): Promise<void> {
  const page = await visit(browser, 'about:blank');
  await page.route('**/*', async (route) =>
    route.fulfill({ response: await route.fetch({ url: origin + new URL(route.request().url()).pathname }) }));
  await page.goto('http://laptop.test/');
  expect(await page.evaluate(() => isSecureContext)).toBe(false);
  await becomeGuest(page);
  await work(page, 'Water the plants');
  await page.reload();
  await mustHaveWork(page, 'Water the plants', 'Guest');
  await page.context().close();
}
