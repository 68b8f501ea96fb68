/**
 * The starter's form and notices in Chromium, with the additions of docs/build/forms.md. The page
 * is bundled from the template's source, so that no app has to be installed.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Replica } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { acceptInvitation, createInvitation, foundWorkspace, homeSpace, workspaceSpace } from '@oxbow/sdk/workspaces';
import { build } from 'esbuild';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type starter from '../../../packages/create-oxbow/template/src/app/app.js';
import { rightsOf, teamSpace } from '../../../packages/create-oxbow/template/src/app/base.js';
import { exampleFilesOf, writeExamples } from '../docs/app-guides.js';
import { root } from '../docs/examples.js';
import {
  add, becomeGuest, click, eachChange, found, inSettings, job, makeLink, mustShow, opened, openSettings, press, pressAndAnswer,
  removeMember, revokeLink, setOffline, shoot, stored, titles,
} from '../install/starter-page.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { chromiumFor, launchBrowser, servePage, type PageServer } from './browser.js';

const chromium = chromiumFor('the forms of the starter');
const ANN = JSON.stringify({ id: 'ann', name: 'Ann', email: '' });

const STYLE = readFileSync(join(root, 'packages/create-oxbow/template/src/style.css'), 'utf8');
const PHOTO = { name: 'hall.png', mimeType: 'image/png', buffer: readFileSync(join(root, 'docs/images/tutorial-table.png')) };

const notices = (page: Page) => page.locator('.notices').getByRole('alert');
const title = (page: Page) => page.getByLabel('Title', { exact: true });

async function bundleStarter(folder: string): Promise<string> {
  cpSync(join(root, 'packages/create-oxbow/template/src'), join(folder, 'src'), { recursive: true });
  function edit(file: string, from: string, to: string) {
    const source = readFileSync(join(folder, 'src', file), 'utf8');
    expect(source).toContain(from);
    writeFileSync(join(folder, 'src', file), source.replace(from, to));
  }
  edit('account/session.ts', "url: '/sync', token: fetchToken", 'url: window.syncUrl, token: (id) => rememberedUser() ? id : fetchToken(id)');
  edit('app/JobRow.tsx', 'import { Details }', "import { AutoTitle } from './AutoTitle.tsx';\nimport { Details }");
  edit('app/JobRow.tsx', '{due &&', '<AutoTitle team={(window.team = team)} job={job} />{due &&');
  // The job's form also creates a job, with the rule that no two have the same title.
  edit('app/app.ts', '    setDone: mutation({', `
    create: mutation({
      args: Fields.extend({ id }),
      check: (tx, job) => !tx.job.all().some(({ title }) => title === job.title) || reject('listed', 'It is listed.'),
      apply: (tx, job) => tx.job.put({ ...job, owner: null, rank: place(tx.job, 'byRank', [], job) }),
    }),
    setDone: mutation({`);
  edit('app/forms.ts', "edit: 'edit',", "edit: 'edit', create: 'create',");
  edit('app/List.tsx', 'mutateOrThrow, ', 'mutateOrThrow, openForm, ');
  edit('app/List.tsx', '{jobId &&', '<button onClick={() => openForm(team, jobForm, uuid())}>New</button>{jobId &&');
  edit('app/JobForm.tsx', 'inWords:', "initial: { due: '2030-05-01' }, inWords:");
  edit('main.tsx', "import './style.css';", `document.head.append(Object.assign(document.createElement('style'), { textContent: ${JSON.stringify(STYLE)} }));
    document.body.append(Object.assign(document.createElement('main'), { id: 'root' }));`);
  const worker = join(folder, 'no-worker.js');
  writeFileSync(worker, 'export const useRegisterSW = () => ({ needRefresh: [false] });');
  const { outputFiles } = await build({
    entryPoints: [join(folder, 'src/main.tsx')], bundle: true, write: false, format: 'esm', jsx: 'automatic',
    alias: { 'virtual:pwa-register/react': worker }, external: ['better-auth/*'],
    conditions: ['oxbow-source'], define: { 'process.env.NODE_ENV': '"production"' }, logLevel: 'error',
  });
  return outputFiles[0]?.text ?? '';
}

describe.runIf(chromium !== undefined)('the starter', () => {
  let folder: string;
  let app: typeof starter;
  let browser: Browser;
  let pages: PageServer;
  beforeAll(async () => {
    folder = writeExamples(exampleFilesOf('build/forms'));
    pages = await servePage(await bundleStarter(folder));
    ({ default: app } = await import(/* @vite-ignore */ join(folder, 'src/app/app.ts')) as { default: typeof starter });
    browser = await launchBrowser(chromium ?? '');
  });
  afterAll(async () => {
    await Promise.all([browser.close(), pages.close()]);
    rmSync(folder, { recursive: true, force: true });
  });

  async function open(syncUrl: string, script = ''): Promise<Page> {
    const context = await browser.newContext();
    onTestFinished(() => context.close());
    await context.addInitScript(`window.syncUrl = '${syncUrl}'; ${script}`);
    const page = await context.newPage();
    await page.goto(pages.url);
    return page;
  }

  /** Ann has the job "Hall" in a browser, and `other` is the same space on another device. */
  async function start() {
    const stage = await Stage.start(app, { rightsOf });
    const replica = await stage.device('ann');
    const home = await replica.open(homeSpace('ann'));
    const { id } = foundWorkspace(home, { name: 'Party', memberName: 'Ann' });
    const other = await replica.open(teamSpace(id));
    await other.mutate.add({ id: 'hall', title: 'Hall' }).until('decided');
    const page = await open(stage.url, `localStorage.setItem('oxbow-app-user', '${ANN}')`);
    await job(page, 'Hall').waitFor();
    const mustEndWith = (row: object) => expect.poll(() => other.read((tx) => tx.job.get('hall')), PATIENT).toMatchObject(row);
    return { stage, replica, page, other, home, id, mustEndWith };
  }

  /** Makes Bob an admin, and returns the members' space on his device. */
  async function addBob(stage: Stage<typeof app>, anns: Replica<typeof app>, id: string) {
    const { code, receipt } = createInvitation(await anns.open(workspaceSpace(id)), 'admin');
    await receipt.until('decided');
    const bob = await stage.device('bob');
    await acceptInvitation(await bob.open(homeSpace('bob')), { code, memberName: 'Bob' }).receipt.until('decided');
    const people = await bob.open(workspaceSpace(id));
    await people.read(() => undefined);
    return people;
  }

  test('keeps a change to another field, and asks about one to the same field', async () => {
    const { page, other, mustEndWith } = await start();
    await click(page, 'Hall', 'Edit');
    await title(page).fill(' ');
    await press(page, 'Save');
    await page.locator('form').getByText('Enter a title of up to 100 characters.').waitFor();
    await title(page).fill(' Mine ');
    await page.getByLabel('Helper').selectOption('ann');
    other.mutate.edit({ id: 'hall', from: { title: 'Hall' }, to: { title: 'Theirs', due: '2030-05-01' } });
    await page.getByText('this has become Theirs').waitFor();
    await press(page, 'Save');
    await page.getByText('Choose which version to keep').waitFor();
    await press(page, 'Replace my typing');
    await press(page, 'Save');
    await mustEndWith({ title: 'Theirs', due: '2030-05-01', helper: 'ann' });
    expect(await page.getByRole('alert').count()).toBe(0);
  });

  test('restores a job that is removed while its form is open, with the fields that the form lacks', async () => {
    const { page, other, mustEndWith } = await start();
    await click(page, 'Hall', 'Edit');
    await title(page).fill('Typed');
    other.mutate.take({ id: 'hall' });
    other.mutate.remove({ id: 'hall' });
    await press(page, 'Restore and save');
    await mustEndWith({ title: 'Typed', owner: 'ann', isRemoved: false });
  });

  test('offers a new row that the server refuses in one form, with the edits that were made to it', async () => {
    const { page, other } = await start();
    await setOffline(page, true);
    await press(page, 'New');
    await title(page).fill('Cake');
    await press(page, 'Save');
    await title(page).waitFor({ state: 'detached' });
    await click(page, 'Cake', 'Edit');
    await page.getByLabel('Helper').selectOption('ann');
    await press(page, 'Save');
    await other.mutate.add({ id: 'cake', title: 'Cake' }).until('decided');
    await setOffline(page, false);
    await mustShow(page, 'Ann · Online');

    await (await eachChange(page)).filter({ hasText: 'It is listed.' }).getByRole('button', { name: 'Edit again' }).click();
    expect(await title(page).inputValue()).toBe('Cake');
    await title(page).fill('Second cake');
    await press(page, 'Save');
    const newest = () => other.read((tx) => tx.job.all().find((one) => one.title === 'Second cake'));
    await expect.poll(newest, PATIENT).toMatchObject({ due: '2030-05-01', helper: 'ann' });
    expect(await notices(page).count()).toBe(0);
  });

  test('keeps the newest typing if an older edit of the row is tried again and refused again', async () => {
    const { page, other } = await start();
    await setOffline(page, true);
    await page.evaluate("void team.mutate.create({ id: 'new', title: 'Cake' })");
    await click(page, 'Cake', 'Edit');
    await title(page).fill('Second cake');
    await page.getByLabel('Helper').selectOption('ann');
    await press(page, 'Save');
    await other.mutate.add({ id: 'cake', title: 'Cake' }).until('decided');
    await setOffline(page, false);
    await mustShow(page, 'Ann · Online');

    await page.evaluate('void (window.first = team.conflicts[0].id.seq)');
    await (await eachChange(page)).filter({ hasText: 'It is listed.' }).getByRole('button', { name: 'Try again' }).click();
    await page.waitForFunction('team.conflicts.length === 2 && team.conflicts.every(({ id }) => id.seq !== first)');
    const ofEdit = (await eachChange(page)).filter({ hasText: 'The job is not in the list.' });
    await ofEdit.getByText('Rename “Cake” to “Second cake”. Let Ann help with “Cake”.').waitFor();
    await ofEdit.getByRole('button', { name: 'Edit again' }).click();
    expect(await title(page).inputValue()).toBe('Second cake');
  });

  test('asks about the typing in a form when another tab signs out', async () => {
    const { page } = await start();
    const second = await page.context().newPage();
    await second.goto(pages.url);
    await job(second, 'Hall').waitFor();
    await mustShow(second, 'Ann · Online');
    await click(page, 'Hall', 'Edit');
    await title(page).fill('Typed');
    page.on('dialog', (dialog) => void dialog.dismiss());
    await Promise.all([page.waitForEvent('dialog'), press(second, 'Sign out')]);
    await page.getByRole('alert').getByText('Rename “Hall” to “Typed”.').waitFor();
    await page.getByRole('heading', { name: 'You are signed out' }).waitFor();
  });

  test('asks before signing out if the server does not answer, although the page still shows Online', async () => {
    const { stage } = await start();
    const link = await stage.link();
    const page = await open(link.url, `localStorage.setItem('oxbow-app-user', '${ANN}')`);
    await job(page, 'Hall').waitFor();
    await mustShow(page, 'Ann · Online');
    link.holdsAnswers = true;
    expect(await pressAndAnswer(page, 'Sign out', 'dismiss')).toContain('it may have the only copy of your latest work');
    expect(await titles(page)).toEqual(['Hall']);
  });

  test('marks refused typing in a form, keeps it without its notice, and names the rows in a notice', async () => {
    const { page, other, mustEndWith } = await start();
    await setOffline(page, true);
    await page.evaluate(`
      team.mutate.edit({ id: 'hall', from: { title: 'Hall' }, to: { title: 'First' } });
      team.mutate.edit({ id: 'hall', from: { title: 'First' }, to: { title: 'Second' } });
      void team.mutate.addShift({ id: 'early', job: 'hall', hours: 2, days: ['Sat'] });`);
    await other.mutate.setDone({ id: 'hall', isDone: true }).until('decided');
    await setOffline(page, false);
    await notices(page).getByText('3 changes were not saved.').waitFor();
    const changes = await eachChange(page);
    await changes.getByText('Add a shift of 2 h on Sat to “Hall”.').waitFor();
    expect(await changes.filter({ hasText: 'the form has your later typing' }).innerText()).toContain('Rename “Hall” to “First”.');

    other.mutate.setDone({ id: 'hall', isDone: false });
    await click(page, 'Hall', 'Edit');
    await page.getByText('You entered this in a change that was refused. Right now, it is Hall').waitFor();
    await pressAndAnswer(page, 'Discard 3 changes', 'accept');
    await notices(page).waitFor({ state: 'detached' });
    expect(await title(page).inputValue()).toBe('Second');
    await press(page, 'Drop my earlier typing');
    await page.getByLabel('Helper').selectOption('ann');
    await press(page, 'Save');
    await mustEndWith({ title: 'Hall', helper: 'ann' });
  });

  test.each(['a form', 'the settings'])('shows the one-line text of a member who is removed in %s, and offers no form', async (screen) => {
    const { stage, replica, page, id } = await start();
    const people = await addBob(stage, replica, id);
    await page.evaluate("void team.mutate.edit({ id: 'hall', from: { title: 'Old' }, to: { title: 'Refused' } })");
    await notices(page).getByRole('button', { name: 'Edit again' }).waitFor();

    await page.getByLabel('New job').fill('Half a th');
    if (screen === 'a form') await click(page, 'Hall', 'Edit');
    else await page.getByRole('link', { name: 'Settings' }).click();
    people.mutate.removeMember({ user: 'ann' });
    await page.getByText('You were removed').waitFor();
    await notices(page).getByText('New job: Half a th').waitFor();
    expect(await notices(page).filter({ hasText: 'was not saved' }).getByRole('button').allTextContents()).toEqual(['Discard the change']);
  });

  test('shows the typing of a form when the server has lost the account', async () => {
    const { page } = await start();
    await click(page, 'Hall', 'Edit');
    await title(page).fill('Typed');
    await page.evaluate("localStorage.setItem('oxbow-app-account-missing', 'lost'); dispatchEvent(new StorageEvent('storage'))");
    await page.getByRole('heading', { name: 'The server has lost your account' }).waitFor();
    await page.getByRole('alert').getByText('Rename “Hall” to “Typed”.').waitFor();
  });

  test('explains a change that a recovery has saved with another result, and offers no retry of an ended link', async () => {
    const { stage, replica, page, other } = await start();
    const backup = await stage.backUp();
    await other.mutate.add({ id: 'ice', title: 'Ice' }).until('decided');
    await job(page, 'Ice').waitFor();
    // This job is placed behind one that never comes back, so it gets another rank.
    await add(page, 'Cake');
    await makeLink(page);
    await revokeLink(page);
    await page.waitForFunction('team.pending().length === 0');
    await mustShow(page, 'Ann · Online');
    replica.goOffline();
    await setOffline(page, true);
    await stage.restore(backup, '--recover');
    await stage.oxbow('recovery', 'end', ...stage.accessFlags);
    await setOffline(page, false);

    const cameBack = notices(page).filter({ hasText: 'has saved 1 change of yours again' });
    await cameBack.getByText('Add “Cake”.').waitFor();
    const ended = notices(page).filter({ hasText: 'has ended your link' });
    await ended.waitFor();
    expect(await ended.getByRole('button').allTextContents()).toEqual(['Discard the change']);
    expect(await notices(page).count()).toBe(2);
  });

  test('shows no message for developers while it cannot sync, not even as a tooltip', async () => {
    const { stage, replica, page, other, id } = await start();
    const backup = await stage.backUp();
    await other.mutate.add({ id: 'ice', title: 'Ice' }).until('decided');
    await click(page, 'Ice', 'Done');
    await page.waitForFunction('team.pending().length === 0');
    replica.goOffline();
    await setOffline(page, true);
    await stage.restore(backup, '--recover');
    await setOffline(page, false);

    await mustShow(page, 'Ann · Not syncing · 1 pending');
    for (const part of ['header', '.notices']) {
      expect(await page.locator(part).innerHTML()).not.toContain(id);
    }
  });

  test('asks before it leaves a form with typing', async () => {
    const { page } = await start();
    await click(page, 'Hall', 'Edit');
    await title(page).fill('Typed');
    for (const leave of [
      () => page.getByRole('link', { name: 'Cancel' }).click(),
      () => page.getByRole('link', { name: 'Account' }).click(),
      () => press(page, 'Sign out'),
      () => page.evaluate('void setTimeout(() => location.reload())'),
    ]) {
      await Promise.all([page.waitForEvent('dialog').then((dialog) => dialog.dismiss()), leave()]);
      expect(await title(page).inputValue()).toBe('Typed');
    }
    page.once('dialog', (dialog) => void dialog.accept());
    await page.getByRole('link', { name: 'Cancel' }).click();
    await title(page).waitFor({ state: 'detached' });
    expect(await notices(page).count()).toBe(0);
  });

  test('shows the typing of a form whose workspace is deleted', async () => {
    const { page, home, id } = await start();
    await click(page, 'Hall', 'Edit');
    await title(page).fill('Typed');
    home.mutate.deleteWorkspace({ workspace: id });
    await page.getByRole('heading', { name: 'A new workspace' }).waitFor();
    // The notice is on every screen, so only signing out asks about it.
    await found(page, 'Choir');
    await page.getByLabel('New job').waitFor();
    expect(await pressAndAnswer(page, 'Sign out', 'dismiss')).toBe('Discard what you have typed?');
    await notices(page).getByText('Rename “Hall” to “Typed”.').waitFor();
    await press(page, 'Discard my typing');
    expect(await notices(page).count()).toBe(0);
  });

  test('says that a change which the device refuses may still be saved, and offers to discard it only once it is not', async () => {
    const { page } = await start();
    await setOffline(page, true);
    await click(page, 'Hall', 'Done');
    await page.evaluate("void team.mutate.take({ id: 'hall' })");
    await notices(page).getByText('may still be saved when you sync. “Hall” is done').waitFor();
    expect(await notices(page).getByRole('button').allTextContents()).toEqual(['Hide']);
    await press(page, 'Hide');
    await notices(page).waitFor({ state: 'detached' });
    await setOffline(page, false);
    await notices(page).getByText('Your change was not saved. “Hall” is done').waitFor();
    await press(page, 'Discard the change');
    await notices(page).waitFor({ state: 'detached' });
  });

  test('ignores the second half of a double click, and keeps the text of its one-line form', async () => {
    const { page, mustEndWith } = await start();
    await job(page, 'Hall').getByRole('button', { name: 'Take' }).dblclick();
    await mustEndWith({ owner: 'ann' });
    await job(page, 'Hall').getByRole('button', { name: 'Done' }).waitFor();

    await click(page, 'Hall', 'Edit');
    await page.getByRole('link', { name: 'Cancel' }).dispatchEvent('click', { detail: 2 });
    expect(page.url()).toContain('form=job');
    await page.getByRole('link', { name: 'Cancel' }).click();

    await page.getByLabel('New job').fill('Half a th');
    await inSettings(page, () => page.getByRole('heading', { name: 'Members' }).waitFor());
    expect(await page.getByLabel('New job').inputValue()).toBe('Half a th');
    expect(await notices(page).count()).toBe(0);
  });

  test('lets a viewer read but not write, and lists the unsent work of a removed member', async () => {
    const { stage, replica, page, id } = await start();
    const people = await addBob(stage, replica, id);

    await page.getByLabel('New job').fill('Cake');
    people.mutate.setRole({ user: 'ann', role: 'viewer' });
    await job(page, 'Hall').getByRole('button').first().waitFor({ state: 'detached' });
    const description = (await opened(page, 'Hall')).getByLabel('Description');
    expect([await description.isEnabled(), await description.isEditable()]).toEqual([true, false]);
    expect(await page.getByRole('button', { name: 'Add' }).isDisabled()).toBe(true);

    people.mutate.setRole({ user: 'ann', role: 'member' });
    await job(page, 'Hall').getByRole('button', { name: 'Take' }).waitFor();
    await setOffline(page, true);
    await press(page, 'Add');
    await add(page, 'Music');
    expect(await titles(page)).toEqual(['Hall', 'Cake', 'Music']);
    await people.mutate.removeMember({ user: 'ann' }).until('decided');
    await setOffline(page, false);
    await notices(page).getByText('2 changes cannot be sent').waitFor();
    const changes = await eachChange(page);
    for (const text of ['Add “Cake”.', 'Add “Music”.']) await changes.getByText(text).waitFor();
  });

  /** Ann types a description and attaches a photo while she is offline. */
  async function workOffline(page: Page) {
    const hall = await opened(page, 'Hall');
    await hall.getByLabel('Description').waitFor();
    await setOffline(page, true);
    await hall.getByLabel('Description').pressSequentially('Bring lemonade', { delay: 60 });
    await hall.getByLabel('Description').blur();
    return hall;
  }

  const isShown = (picture: Locator) => picture.evaluate((image: HTMLImageElement) => image.decode().then(() => image.naturalWidth > 0));

  test('shows a refused description as one change with its words', async () => {
    const { page, other } = await start();
    await workOffline(page);
    await other.mutate.setDone({ id: 'hall', isDone: true }).until('decided');
    await setOffline(page, false);
    await mustShow(page, 'Ann · Online');
    expect(await page.evaluate('team.conflicts.length')).toBeGreaterThan(1);
    expect(await notices(page).locator('span').allInnerTexts()).toEqual([
      'Your change was not saved. “Hall” is done, so reopen it first.', 'Change the description of “Hall”.\nBring lemonade',
    ]);
    await shoot(page, 'refused-description');
  });

  test('previews and removes a file, and shows the photo that came too late', async () => {
    const { page, other, mustEndWith } = await start();
    const hall = await opened(page, 'Hall');
    await hall.getByLabel('Attachment').setInputFiles({ ...PHOTO, buffer: Buffer.alloc(10_000_001) });
    expect(await hall.getByRole('alert').innerText()).toBe('Choose a file of up to 10 MB.');
    await setOffline(page, true);
    await hall.getByLabel('Attachment').setInputFiles(PHOTO);
    expect(await isShown(hall.locator('img'))).toBe(true);
    const file = await files(other).add(new TextEncoder().encode('Chairs'));
    await other.mutate.attach({ id: 'hall', attachment: { file, name: 'plan.txt' } }).until('committed');
    await setOffline(page, false);

    await notices(page).getByText('Your change was not saved. “Hall” has got the file “plan.txt” meanwhile.').waitFor();
    expect(await isShown(notices(page).getByRole('link', { name: PHOTO.name }).locator('img'))).toBe(true);
    await shoot(page, 'refused-photo');
    await pressAndAnswer(page, 'Remove the file', 'accept');
    await press(page, 'Try again');
    await mustEndWith({ attachment: { name: PHOTO.name } });
    await shoot(page, 'photo');
  });

  test('has nothing pending once a viewer has discarded their refused photo', async () => {
    const { stage, replica, page, id } = await start();
    const people = await addBob(stage, replica, id);
    // The server rejects a viewer's changes only if their device has written before.
    await page.evaluate("team.mutate.take({ id: 'hall' }).until('committed')");
    const hall = await opened(page, 'Hall');
    await setOffline(page, true);
    await hall.getByLabel('Attachment').setInputFiles(PHOTO);
    await hall.getByRole('link', { name: PHOTO.name }).waitFor();
    await people.mutate.setRole({ user: 'ann', role: 'viewer' }).until('committed');
    await setOffline(page, false);
    await press(page, 'Discard the change');
    await mustShow(page, 'Ann · Online');
  });

  test('names the job in the unsent work of a removed member, whose other workspace still syncs', async () => {
    const { stage, replica, page, home, id } = await start();
    const people = await addBob(stage, replica, id);
    await foundWorkspace(home, { name: 'Zoo', memberName: 'Ann' }).receipt.until('committed');
    await page.getByRole('option', { name: 'Zoo' }).waitFor({ state: 'attached' });
    const hall = await workOffline(page);
    await hall.getByLabel('Attachment').setInputFiles(PHOTO);
    await hall.getByRole('link', { name: PHOTO.name }).waitFor();
    await click(page, 'Hall', 'Edit');
    await people.mutate.removeMember({ user: 'ann' }).until('committed');
    await setOffline(page, false);

    await page.getByText('You were removed').waitFor();
    await notices(page).getByText('2 changes cannot be sent').waitFor();
    await expect.poll(() => stored(page), PATIENT).not.toContain('"Hall"');
    const changes = await eachChange(page);
    expect(await isShown(changes.locator('img'))).toBe(true);
    expect(await changes.allInnerTexts()).toEqual(['Change the description of “Hall”.\nBring lemonade', 'Attach a file to “Hall”.\nhall.png']);
    await mustShow(page, 'Ann · Online · \\d+ pending');
    await page.getByLabel('New job').waitFor();
    expect(await title(page).count()).toBe(0);
    await shoot(page, 'unsent-work');
  });

  test('lets an admin free the job of a removed member', async () => {
    const { stage, replica, page, id, mustEndWith } = await start();
    await addBob(stage, replica, id);
    const bobs = await (await stage.device('bob')).open(teamSpace(id));
    await bobs.mutate.take({ id: 'hall' }).until('committed');
    await removeMember(page, 'Bob');
    await job(page, 'Hall').getByText('A former member').waitFor();
    await click(page, 'Hall', 'Free the job');
    await mustEndWith({ owner: null });
  });

  test('takes the link of an invitation away once it is used or revoked', async () => {
    const { stage, page } = await start();
    const link = page.getByLabel('This link');
    await openSettings(page);
    await press(page, 'Invite');
    await link.waitFor();
    await press(page, 'Revoke');
    await link.waitFor({ state: 'detached' });

    await press(page, 'Invite');
    const [, code = ''] = (await link.inputValue()).split('#invitation=');
    await mustShow(page, 'Ann · Online');
    acceptInvitation(await (await stage.device('bob')).open(homeSpace('bob')), { code, memberName: 'Bob' });
    await link.waitFor({ state: 'detached' });
  });

  test('tells the user of an empty account where their work as a guest is', async () => {
    const stage = await Stage.start(app, { rightsOf });
    const page = await open(stage.url, `localStorage.setItem('oxbow-app-user', '${ANN}')`);
    const hint = page.getByText('Did you try the app as a guest on another device');
    await hint.waitFor();
    await shoot(page, 'empty-account');
    foundWorkspace(await (await stage.device('ann')).open(homeSpace('ann')), { name: 'Party', memberName: 'Ann' });
    await hint.waitFor({ state: 'detached' });
  });

  test('shows a guest a refusal, with what they typed', async () => {
    const page = await becomeGuest(await open('ws://127.0.0.1:1/sync'));
    await add(page, 'Hall');
    await click(page, 'Hall', 'Done');
    await page.getByLabel('Title of Hall').fill('Typed');
    await notices(page).getByText('Rename “Hall” to “Typed”.').waitFor();
    await press(page, 'Hide');
    await page.reload();
    await job(page, 'Hall').waitFor();
    expect(await notices(page).count()).toBe(0);
  });

  test('shows 300 conflicts as one notice, and asks before it discards them', async () => {
    const { page, other } = await start();
    const ids = Array.from({ length: 300 }, (_, index) => `job-${index}`);
    for (const id of ids) other.mutate.add({ id, title: id });
    await job(page, 'job-299').waitFor();
    await setOffline(page, true);
    await page.evaluate(`for (const id of ${JSON.stringify(ids)}) team.mutate.edit({ id, from: { title: id }, to: { title: 'Imported' } })`);
    await Promise.all(ids.map((id) => other.mutate.setDone({ id, isDone: true }).until('decided')));
    await setOffline(page, false);
    await mustShow(page, 'Ann · Online');
    await page.getByText('300 changes were not saved.').waitFor();
    expect(await notices(page).count()).toBe(1);
    expect(await pressAndAnswer(page, 'Discard 300 changes', 'accept')).toBe('Permanently discard 300 changes?');
    await notices(page).waitFor({ state: 'detached' });
  });

  test('keeps the draft of an autosaving field while a teammate writes, and offers it in the form', async () => {
    const { page, other, mustEndWith } = await start();
    const field = page.getByLabel('Title of');
    await setOffline(page, true);
    await field.fill('Town ');
    await mustShow(page, 'Ann · Offline · 1 pending');
    await field.pressSequentially('hall');
    expect(await field.inputValue()).toBe('Town hall');
    await other.mutate.edit({ id: 'hall', from: { title: 'Hall' }, to: { title: 'Theirs' } }).until('decided');
    await setOffline(page, false);
    await mustShow(page, 'Ann · Online');
    await (await eachChange(page)).first().getByRole('button', { name: 'Edit again' }).click();
    await press(page, 'Keep my typing');
    await press(page, 'Save');
    await mustEndWith({ title: 'Town hall' });
    expect(await notices(page).count()).toBe(0);
  });

  test('saves the last keystrokes of an autosaving field when the page is reloaded', async () => {
    const { page, mustEndWith } = await start();
    await page.evaluate('{ const real = setTimeout; window.setTimeout = (run, ms) => real(run, ms === 500 ? 1e9 : ms); undefined; }');
    await page.getByLabel('Title of').fill('Last words');
    await page.reload();
    await mustEndWith({ title: 'Last words' });
  });
});
