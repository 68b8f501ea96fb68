/** Two people use the page of docs/forms.md in Chromium, with the code that the guide prints. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { exampleFilesOf, writeExamples } from '../docs/app-guides.js';
import { Stage } from '../stage/stage.js';
import { bundleForPage, chromiumFor, launchBrowser, servePage, type PageServer } from './browser.js';

const chromium = chromiumFor('the guide to forms');
const PATIENT = { timeout: 30_000, interval: 100 };
const PAGE = `
  import { indexedDb, openReplica, server } from '@oxbow/sdk';
  import { StrictMode } from 'react';
  import { createRoot } from 'react-dom/client';
  import app from './app.js';
  import { Customers } from './customers.js';
  const query = new URLSearchParams(location.search);
  const user = query.get('user');
  const replica = await openReplica({
    app, user, storage: indexedDb('crm'), sync: [server(query.get('url'), { token: user })], dev: true,
    onReport: (error) => console.error(error.code),
  });
  const team = await replica.open('team');
  Object.assign(window, { replica, team });
  createRoot(document.body.appendChild(document.createElement('div'))).render(<StrictMode><Customers team={team} /></StrictMode>);
`;

const press = (within: Page | Locator, name: string) => within.getByRole('button', { name, exact: true }).click();
const field = (within: Page | Locator, name: string) => within.getByRole('textbox', { name, exact: true });
const question = (page: Page) => page.locator('section[role=alert]');
const MINE = 'Use my earlier text';
const CURRENT = 'Keep it as it is now';
const goOffline = (page: Page) => page.evaluate('replica.goOffline()');
const synced = (page: Page) => page.waitForFunction('team.health.pending === 0');
const goOnline = (page: Page) => page.evaluate('replica.goOnline()').then(() => synced(page));

async function submit(within: Page | Locator, values: Record<string, string>, button = 'Save'): Promise<void> {
  for (const [name, value] of Object.entries(values)) await field(within, name).fill(value);
  await press(within, button);
  await within.locator('form').waitFor({ state: 'detached' });
}

async function edit(page: Page, values: Record<string, string>, opener = 'Edit'): Promise<void> {
  await press(page, opener);
  await submit(page, values);
}

describe.runIf(chromium !== undefined)('the forms of the guide', () => {
  let folder: string;
  let browser: Browser;
  let pages: PageServer;
  beforeAll(async () => {
    const own = { 'page.jsx': PAGE, 'tsconfig.json': '{ "compilerOptions": { "jsx": "react-jsx", "allowJs": true } }' };
    folder = writeExamples([...exampleFilesOf('forms'), ...Object.entries(own).map(([name, code]) => ({ name, code, output: '' }))]);
    pages = await servePage(await bundleForPage(pathToFileURL(join(folder, 'page.jsx'))));
    browser = await launchBrowser(chromium ?? '');
  });
  afterAll(async () => {
    await Promise.all([browser.close(), pages.close()]);
    rmSync(folder, { recursive: true, force: true });
  });

  /** Ann and Ben both see the customer Acme. */
  async function start() {
    const stage = await Stage.start((await import(join(folder, 'app.ts'))).default);
    const problems: string[] = [];
    async function arrive(user: string): Promise<Page> {
      const context = await browser.newContext();
      onTestFinished(() => context.close());
      const page = await context.newPage();
      page.on('pageerror', ({ message }) => problems.push(message));
      page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
      await page.goto(`${pages.url}?url=${stage.url}&user=${user}`);
      return page;
    }
    const ann = await arrive('ann');
    const ben = await arrive('ben');
    await edit(ann, { name: ' Acme ', phone: '1' }, 'New customer');
    await field(ben, 'note of Acme').waitFor();
    const watcher = Object(await (await stage.device('watcher')).open('team'));
    const rows = () => watcher.read((tx: typeof watcher) => tx.customer.index('byName').all());
    /** Checks the server's rows, and that no question is left. */
    async function mustEndWith(...expected: object[]): Promise<void> {
      await expect.poll(rows, PATIENT).toMatchObject(expected);
      for (const page of [ann, ben]) await synced(page);
      expect([await question(ann).count(), await question(ben).count(), problems]).toEqual([0, 0, []]);
    }
    return { stage, ann, ben, rows, mustEndWith };
  }

  test('keep the edits of two people to different fields, and refuse an invalid value', async () => {
    const { ann, ben, mustEndWith } = await start();
    await press(ann, 'Edit');
    await field(ann, 'name').fill(' ');
    await press(ann, 'Save');
    await ann.getByText('Enter a name.').waitFor();
    await edit(ben, { phone: '2' });
    await submit(ann, { name: 'Acme Ltd' });
    await mustEndWith({ name: 'Acme Ltd', phone: '2' });
  });

  test.each([[MINE, 'Ann’s'], [CURRENT, 'Ben’s']])('ask about a field that both have edited, even after a reload: %s', async (answer, phone) => {
    const { ann, ben, rows, mustEndWith } = await start();
    await goOffline(ann);
    await edit(ann, { phone: 'Ann’s', note: 'Call first' });
    await ann.getByText('Not synced yet').waitFor();
    await edit(ben, { phone: 'Ben’s' });
    await synced(ben);
    await goOnline(ann);
    await ann.getByText('Not synced yet').waitFor({ state: 'detached' });
    await ann.reload();
    expect(await question(ann).locator('p').textContent()).toContain('phone: you typed “Ann’s” earlier, and now it is “Ben’s”.');
    expect(await rows()).toMatchObject([{ phone: 'Ben’s', note: 'Call first' }]);
    await press(ann, answer);
    await mustEndWith({ phone, note: 'Call first' });
  });

  test('keep the draft of an autosaving field while a teammate writes, and ask once', async () => {
    const { ann, ben, mustEndWith } = await start();
    const note = field(ann, 'note of Acme');
    await goOffline(ann);
    await note.pressSequentially('Pays ');
    await ann.getByText('Not synced yet').waitFor();
    await field(ben, 'note of Acme').fill('Ben’s');
    await ben.waitForFunction('team.query((tx) => tx.customer.all()[0].note, { view: "committed" })');
    await goOnline(ann);
    await note.pressSequentially('in March');
    expect(await note.inputValue()).toBe('Pays in March');
    await question(ann).getByText('you typed “Pays in March” earlier, and now it is “Ben’s”').waitFor();
    await press(ann, MINE);
    await mustEndWith({ note: 'Pays in March' });
  });

  test('save the last keystrokes of an autosaving field when the page is reloaded', async () => {
    const { ann, mustEndWith } = await start();
    await ann.evaluate('{ const real = setTimeout; window.setTimeout = (run, ms) => real(run, ms === 500 ? 1e9 : ms); undefined; }');
    await field(ann, 'note of Acme').pressSequentially('Last words');
    await ann.reload();
    await field(ann, 'note of Acme').waitFor();
    await mustEndWith({ note: 'Last words' });
  });

  test('offer to restore a row that is deleted while its form is open', async () => {
    const { ann, ben, rows, mustEndWith } = await start();
    const [{ id }] = await rows();
    await press(ann, 'Edit');
    await field(ann, 'note').fill('Typed');
    await press(ben, 'Delete');
    await ann.getByText('This customer is no longer in the list.').waitFor();
    await submit(ann, {}, 'Restore and save');
    await mustEndWith({ id, name: 'Acme', phone: '1', note: 'Typed' });
  });

  test('keep what an autosaving field had not saved when its row was deleted', async () => {
    const { ann, ben, mustEndWith } = await start();
    await ann.evaluate('{ const real = setTimeout; window.setTimeout = (run, ms) => real(run, ms === 500 ? 1e9 : ms); undefined; }');
    await field(ann, 'note of Acme').pressSequentially('Typed');
    await press(ben, 'Delete');
    await question(ann).getByText('are not saved').waitFor();
    await submit(question(ann), {});
    await mustEndWith({ name: 'Acme', phone: '1', note: 'Typed' });
  });

  test('bring back a rejected create with all its edits, under its ID', async () => {
    const { ann, ben, mustEndWith } = await start();
    await goOffline(ann);
    await edit(ann, { name: 'Bolt' }, 'New customer');
    await field(ann, 'note of Bolt').fill('New lead');
    await press(ann.getByRole('listitem').filter({ hasText: 'Bolt' }), 'Edit');
    await submit(ann, { phone: '7' });
    const id = await ann.evaluate('team.pending()[0].args.id');
    await edit(ben, { name: 'Bolt' }, 'New customer');
    await synced(ben);
    await goOnline(ann);
    await press(question(ann), 'Save');
    await question(ann).getByText('Another customer has this name.').waitFor();
    await submit(question(ann), { name: 'Bolt North' });
    await mustEndWith({ name: 'Acme' }, { name: 'Bolt', phone: '' }, { id, name: 'Bolt North', phone: '7', note: 'New lead' });
  });

  test('say so if a teammate has taken the new name', async () => {
    const { ann, ben, mustEndWith } = await start();
    await goOffline(ann);
    await edit(ann, { name: 'Bolt', phone: '7' });
    await edit(ben, { name: 'Bolt' }, 'New customer');
    await synced(ben);
    await goOnline(ann);
    await question(ann).getByText('The name is taken.').waitFor();
    expect(await question(ann).getByRole('button').allTextContents()).toEqual([CURRENT]);
    await press(ben.getByRole('listitem').filter({ hasText: 'Bolt' }), 'Delete');
    await press(ann, MINE);
    await mustEndWith({ name: 'Bolt', phone: '7' });
  });

  test('keep the typing in a question when its row comes back', async () => {
    const { ann, ben, rows, mustEndWith } = await start();
    const [row] = await rows();
    await goOffline(ann);
    await edit(ann, { phone: '7' });
    await press(ben, 'Delete');
    await synced(ben);
    await goOnline(ann);
    await field(question(ann), 'note').fill('Typed');
    await ben.evaluate(`void team.mutate.add(${JSON.stringify(row)})`);
    await field(ann, 'note of Acme').waitFor();
    await submit(question(ann), {});
    await press(question(ann).locator('p', { hasText: 'note:' }), MINE);
    await press(ann, MINE);
    await mustEndWith({ phone: '7', note: 'Typed' });
  });

  test('let the user take one field from an old question, and keep their newer text in another', async () => {
    const { ann, ben, mustEndWith } = await start();
    await goOffline(ann);
    await edit(ann, { phone: 'Ann’s', note: 'Old' });
    await edit(ben, { phone: 'Ben’s', note: 'Ben’s' });
    await synced(ben);
    await goOnline(ann);
    await field(ann, 'note of Acme').fill('New');
    await question(ann).getByText('you typed “Old” earlier, and now it is “New”').waitFor();
    await press(question(ann).locator('p', { hasText: 'phone' }), MINE);
    await press(ann, CURRENT);
    await mustEndWith({ phone: 'Ann’s', note: 'New' });
  });

  test('refuse an offline deletion of a row that a teammate has edited since', async () => {
    const { ann, ben, mustEndWith } = await start();
    await goOffline(ann);
    await press(ann, 'Delete');
    await edit(ben, { note: 'Ben’s' });
    await synced(ben);
    await goOnline(ann);
    await question(ann).getByText('Acme was not deleted, because it has been edited.').waitFor();
    await press(ann, 'OK');
    await mustEndWith({ note: 'Ben’s' });
  });

  test('ask before a reload drops a draft, and keep an invalid one when its row is deleted', async () => {
    const { ann, ben, mustEndWith } = await start();
    async function mustAskBeforeReload(): Promise<void> {
      const asked = ann.waitForEvent('dialog');
      await ann.evaluate('void setTimeout(() => location.reload())');
      await (await asked).dismiss();
    }
    await press(ann, 'Edit');
    await field(ann, 'phone').fill('7');
    await mustAskBeforeReload();
    await submit(ann, {});
    await mustEndWith({ phone: '7' });
    await ben.waitForFunction('team.query((tx) => tx.customer.all()[0].phone) === "7"');
    const tooLong = 'x'.repeat(2001);
    await field(ann, 'note of Acme').fill(tooLong);
    await mustAskBeforeReload();
    await press(ben, 'Delete');
    expect(await field(question(ann), 'note').inputValue()).toBe(tooLong);
    await mustAskBeforeReload();
    await submit(question(ann), { note: 'Shorter' });
    await mustEndWith({ name: 'Acme', phone: '7', note: 'Shorter' });
  });

  test('blame nobody for what a restore has undone', async () => {
    const { stage, ann, rows } = await start();
    const backup = await stage.backUp();
    await edit(ann, { phone: '7' });
    await edit(ann, { name: 'Bolt' }, 'New customer');
    await synced(ann);
    await stage.restore(backup);
    await ann.reload();
    await question(ann).getByText('you typed “7” earlier, and now it is “1”').waitFor();
    await question(ann).locator('form').waitFor();
    expect(await ann.innerText('main')).not.toMatch(/deleted|somebody|theirs/i);
    await submit(question(ann), {});
    await press(ann, MINE);
    await expect.poll(rows, PATIENT).toMatchObject([{ phone: '7' }, { name: 'Bolt' }]);
  });

  test('send no argument that a schema strips, which would have to wait after a rollback of the app', async () => {
    writeFileSync(join(folder, 'schemas.ts'), `${readFileSync(join(folder, 'app.ts'), 'utf8')}\nexport { Customer, Edit };`);
    const { Customer, Edit } = await import(join(folder, 'schemas.ts'));
    const { ann } = await start();
    await goOffline(ann);
    await edit(ann, { phone: '7' });
    await field(ann, 'note of Acme').fill('Typed');
    await ann.waitForFunction('team.pending().length === 2');
    await press(ann, 'Delete');
    await edit(ann, { name: 'Bolt' }, 'New customer');
    const updates: { name: string; args: object }[] = await ann.evaluate('team.pending().map(({ name, args }) => ({ name, args }))');
    expect(updates.map(({ name }) => name)).toEqual(['edit', 'edit', 'remove', 'add']);
    for (const { name, args } of updates) expect((name === 'edit' ? Edit : Customer).parse(args)).toEqual(args);
  });
});
