/** The screens of an app from create-oxbow. OXBOW_SHOTS names a folder for screenshots. */
import type { ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Locator, Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import { freePort, printed } from '../e2e/processes.js';
import type { Workbench } from './programs.js';

export interface MadeApp {
  readonly bench: Workbench;
  readonly browser: Browser;
  readonly folder: string;
  readonly manager: string;
}

export const PASSWORD = 'a long password';
/** Two chunks. */
export const PLAN = { name: 'plan.txt', mimeType: 'text/plain', buffer: Buffer.from('Chairs to the left. '.repeat(60_000)) };

/** `npm start`, on the same port each time. */
export async function production({ bench, folder, manager }: MadeApp, variables = {}) {
  const port = await freePort();
  async function start() {
    const server = bench.start(folder, [manager, 'start'], { PORT: String(port), ...variables });
    onTestFinished(server.stop);
    await printed(server.child, /The app runs at/);
    return server;
  }
  return { origin: `http://localhost:${port}`, start };
}

export async function visit(browser: Browser, url: string): Promise<Page> {
  const context = await browser.newContext();
  onTestFinished(() => context.close());
  context.setDefaultTimeout(60_000);
  const page = await context.newPage();
  await page.goto(url);
  return page;
}

export const press = (page: Page, name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();

export async function submit(page: Page, email: string, button: string, password = PASSWORD): Promise<void> {
  await page.getByLabel('Email').fill(email);
  await page.getByLabel('Password').fill(password);
  await press(page, button);
}

/** Presses a button that asks a question, and answers it. Returns the question. */
export async function pressAndAnswer(page: Page, name: string, answer: 'accept' | 'dismiss'): Promise<string> {
  const asked = page.waitForEvent('dialog').then((dialog) => dialog[answer]().then(() => dialog.message()));
  await press(page, name);
  return asked;
}

/** The box follows the replica, so it changes a moment after the click. */
export async function setOffline(page: Page, isOffline: boolean): Promise<void> {
  await page.getByLabel('Work offline').click();
  await page.getByRole('checkbox', { name: 'Work offline', checked: isOffline }).waitFor();
}

export async function becomeGuest(page: Page): Promise<Page> {
  await press(page, 'Try it without an account');
  await page.getByRole('heading', { name: 'Who does what?' }).waitFor();
  return page;
}

export async function createAccount(page: Page, name: string, email: string): Promise<void> {
  // A guest has a link instead of the button.
  if (!page.url().includes('#invitation')) await page.getByText('Create an account', { exact: true }).click();
  await page.getByLabel('Name', { exact: true }).fill(name);
  await submit(page, email, 'Create an account');
}

/** For a server without mail, which verifies no addresses. */
export async function signUp(page: Page, name: string, email = `${name.toLowerCase()}@example.com`): Promise<Page> {
  await createAccount(page, name, email);
  await mustShow(page, `${name} · Online`);
  return page;
}

/** For the dev server, which prints the link that confirms an address. */
export async function signUpByPrintedLink(page: Page, server: ChildProcess, name: string): Promise<Page> {
  const email = `${name.toLowerCase()}@example.com`;
  const mailed = printed(server, /http:\S+#verify=\S+(?=\s)/);
  await createAccount(page, name, email);
  const [link] = await mailed;
  await page.getByText('the link is in the terminal').waitFor();
  await page.goto(link);
  await press(page, 'Confirm');
  await submit(page, email, 'Sign in');
  return page;
}

export async function found(page: Page, name: string): Promise<void> {
  await page.getByLabel('Workspace name').fill(name);
  await press(page, 'Create');
}

/** Returns the link when the server has the invitation, and all that came before. */
export async function invite(page: Page): Promise<string> {
  return inSettings(page, async () => {
    await page.getByRole('button', { name: 'Invite' }).click();
    await page.getByRole('list', { name: 'Invitations' }).getByRole('button', { name: 'Revoke' }).waitFor();
    await mustShow(page, '.* · Online');
    return page.getByLabel('This link').inputValue();
  });
}

export const openSettings = (page: Page): Promise<void> => page.getByRole('link', { name: 'Settings', exact: true }).click();

/** Returns to the list of jobs afterwards. */
export async function inSettings<T>(page: Page, act: () => Promise<T>): Promise<T> {
  await openSettings(page);
  const result = await act();
  await page.getByRole('link', { name: 'Close the settings' }).click();
  return result;
}

export const member = (page: Page, name: string): Locator => page.getByRole('list', { name: 'Members' }).getByText(name);

export const removeMember = (page: Page, name: string): Promise<void> => inSettings(page, async () => {
  await pressAndAnswer(page, `Remove ${name}`, 'accept');
  await member(page, name).waitFor({ state: 'detached' });
});

export const makeLink = (page: Page): Promise<string> => inSettings(page, async () => {
  await press(page, 'Make a link');
  return page.getByLabel('Copy the link').inputValue();
});

export const revokeLink = (page: Page): Promise<void> =>
  inSettings(page, () => page.getByRole('list', { name: 'Links' }).getByRole('button', { name: 'Revoke' }).click());

/** Unfolds the notice about several changes, and returns their entries. */
export async function eachChange(page: Page): Promise<Locator> {
  await page.getByText('Show each change').click();
  return page.locator('.notices .change');
}

export async function accept(browser: Browser, invitation: string, name: string): Promise<Page> {
  const page = await signUp(await visit(browser, invitation), name);
  await page.getByRole('button', { name: 'Join' }).click();
  return page;
}

export async function add(page: Page, title: string): Promise<void> {
  await page.getByLabel('New job').fill(title);
  await page.getByRole('button', { name: 'Add' }).click();
  await job(page, title).waitFor();
}

export async function opened(page: Page, title: string): Promise<Locator> {
  await job(page, title).locator('summary').click();
  return job(page, title);
}

export async function mustDownload(page: Page, title: string): Promise<void> {
  const link = (await opened(page, title)).getByRole('link', { name: PLAN.name });
  const [download] = await Promise.all([page.waitForEvent('download'), link.click()]);
  expect(readFileSync(await download.path()).equals(PLAN.buffer)).toBe(true);
}

/** Everything in the page's IndexedDB, as one text. */
export const stored = (page: Page): Promise<string> => page.evaluate(async () => {
  const done = <T>(request: IDBRequest<T>) => new Promise<T>((resolve, reject) => {
    Object.assign(request, { onsuccess: () => resolve(request.result), onerror: () => reject(request.error) });
  });
  const values: unknown[] = [];
  for (const { name = '' } of await indexedDB.databases()) {
    // Over plain HTTP, the SDK uses an empty database as a lock.
    if (name.startsWith('lock:')) continue;
    const database = await done(indexedDB.open(name));
    for (const store of Array.from(database.objectStoreNames)) {
      values.push(await done(database.transaction(store).objectStore(store).getAll()));
    }
    database.close();
  }
  // Pages of rows are stored as bytes.
  return JSON.stringify(values, (_, value) => (value instanceof Uint8Array ? new TextDecoder().decode(value) : value));
});

export const job = (page: Page, title: string): Locator => page.getByRole('listitem').filter({ hasText: title });

const BEHIND_MORE = ['Edit', 'New shift', 'Done', 'Give back', 'Free the job', 'Move up', 'Remove'];

export async function click(page: Page, title: string, name: string): Promise<void> {
  const button = job(page, title).getByRole('button', { name, exact: true });
  if (BEHIND_MORE.includes(name)) {
    const more = job(page, title).getByRole('button', { name: 'More' });
    await button.or(more).first().waitFor();
    if (!await button.isVisible()) await more.click();
  }
  await button.click();
}

export const titles = (page: Page): Promise<string[]> => page.locator('li summary').allTextContents();
export const mustShow = (page: Page, status: string): Promise<void> =>
  page.getByRole('status').filter({ hasText: new RegExp(`^${status}$`) }).waitFor();

export async function shoot(page: Page, name: string): Promise<void> {
  const folder = process.env['OXBOW_SHOTS'];
  if (folder === undefined) return;
  for (const [width, colorScheme] of [[375, 'light'], [375, 'dark'], [1100, 'dark'], [1100, 'light']] as const) {
    await page.setViewportSize({ width, height: 720 });
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: join(folder, `${name}-${width}-${colorScheme}.png`), fullPage: true });
  }
}
