/** One account of the built app goes from sign-up to deletion, with mail over SMTP. */
import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Dialog, Page } from 'playwright-core';
import { expect } from 'vitest';
import { textsIn } from '../../features/spaces/workspace-site.js';
import { startMailbox } from './mailbox.js';
import {
  add, click, createAccount, eachChange, found, inSettings, invite, job, mustShow, opened, openSettings, PASSWORD, press,
  pressAndAnswer, production, removeMember, setOffline, shoot, stored, submit, titles, visit, type MadeApp,
} from './starter-page.js';

const ZOLTAN = { name: 'Zoltan Quill', email: 'zoltan.quill@example.com' };
const NEW_PASSWORD = 'another long password';
const PRIVATE = { workspace: 'Private diary', job: 'Buy a unicycle', file: 'Contents of a private file' };
const PATIENT = { timeout: 60_000, interval: 300 };

async function newTab(beside: Page, url: string): Promise<Page> {
  const page = await beside.context().newPage();
  await page.goto(url);
  return page;
}

const mustHaveHeading = (page: Page, name: string) => page.getByRole('heading', { name, exact: true }).waitFor();
const choose = (page: Page, label: string) => page.getByLabel('Workspace', { exact: true }).selectOption({ label });

async function joinBy(page: Page, link: string): Promise<void> {
  await page.goto(link);
  await press(page, 'Join');
  await mustHaveHeading(page, 'Who does what?');
}

async function askToDeleteAccount(page: Page, password: string): Promise<void> {
  await page.getByRole('link', { name: 'Account' }).click();
  await page.getByLabel('Password').fill(password);
  await press(page, 'Delete my account');
}

export async function liveWholeLife(app: MadeApp): Promise<void> {
  const mailbox = await startMailbox();
  const DATA = join(app.bench.folder, 'data of a whole life');
  const { origin, start } = await production(app, { DATA, SMTP_URL: mailbox.url, MAIL_FROM: 'app@example.com' });
  let server = await start();
  const tokenStatus = async (page: Page) => (await page.context().request.get(`${origin}/api/auth/token`)).status();
  const tokenOf = async (page: Page) =>
    (await (await page.context().request.get(`${origin}/api/auth/token`)).json() as { token: string }).token;
  const callWith = async (token: string) => (await fetch(`${origin}/sync/call/add`, {
    method: 'POST', headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
    body: JSON.stringify({ space: 'nobody', args: { id: 'a', title: 'A' } }),
  })).status;

  const ann = await visit(app.browser, origin);
  await createAccount(ann, 'Ann', 'ann@example.com');
  await ann.goto(await mailbox.nextLink('ann@example.com'));
  await press(ann, 'Confirm');
  await submit(ann, 'ann@example.com', 'Sign in');
  await found(ann, 'Choir');

  // He is invited and signs up. Only the link in the mail lets him in, and leads to the invitation.
  const first = await visit(app.browser, await invite(ann));
  await shoot(first, 'sign-up');
  await createAccount(first, ZOLTAN.name, ZOLTAN.email);
  await mustHaveHeading(first, 'Check your email');
  await shoot(first, 'check-mail');
  await mailbox.next(ZOLTAN.email);
  await press(first, 'Back to sign-in');
  await submit(first, ZOLTAN.email, 'Sign in');
  await mustHaveHeading(first, 'Check your email');
  expect(await tokenStatus(first)).toBe(401);
  const laptop = await newTab(first, await mailbox.nextLink(ZOLTAN.email));
  await first.close();
  await shoot(laptop, 'verify');
  await press(laptop, 'Confirm');
  await laptop.getByText('Your email address is confirmed.').waitFor();
  await submit(laptop, ZOLTAN.email, 'Sign in');
  await press(laptop, 'Join');
  await add(laptop, 'Copy the scores');
  await click(laptop, 'Copy the scores', 'Take');
  await job(ann, 'Copy the scores').getByText(ZOLTAN.name).waitFor();

  await choose(laptop, 'New workspace…');
  await found(laptop, PRIVATE.workspace);
  await add(laptop, PRIVATE.job);
  await click(laptop, PRIVATE.job, 'Take');
  await (await opened(laptop, PRIVATE.job)).getByLabel('Attachment')
    .setInputFiles({ name: 'diary.txt', mimeType: 'text/plain', buffer: Buffer.from(PRIVATE.file) });
  await laptop.getByRole('link', { name: 'diary.txt' }).waitFor();
  await mustShow(laptop, `${ZOLTAN.name} · Online`);

  // On his phone he has forgotten that he has an account, and then his password.
  const phone = await visit(app.browser, origin);
  await createAccount(phone, 'Somebody', ZOLTAN.email);
  const olderLink = await mailbox.nextLink(ZOLTAN.email);
  expect(olderLink).toContain('#reset=');
  await press(phone, 'Back to sign-in');
  await press(phone, 'Forgot your password?');
  await shoot(phone, 'forgot');
  await phone.getByLabel('Email').fill(ZOLTAN.email);
  await press(phone, 'Send the link');
  const oldToken = await tokenOf(laptop);
  expect(await callWith(oldToken)).toBe(403);
  const resetLink = await mailbox.nextLink(ZOLTAN.email);
  const isUsed = 'This link was used already';
  for (const [link, answer] of [[resetLink, 'Your password has been changed.'], [resetLink, isUsed], [olderLink, isUsed]] as const) {
    await phone.goto(link);
    await phone.getByLabel('Password').fill(NEW_PASSWORD);
    await press(phone, 'Change password');
    await phone.getByText(answer).waitFor();
  }
  await shoot(phone, 'reset');
  expect(await callWith(oldToken)).toBe(401);
  await phone.getByRole('link', { name: 'Go to sign-in' }).click();
  await submit(phone, ZOLTAN.email, 'Sign in', PASSWORD);
  await phone.getByText('Invalid email or password').waitFor();
  await submit(phone, ZOLTAN.email, 'Sign in', NEW_PASSWORD);
  await mustShow(phone, `${ZOLTAN.name} · Online`);

  // That has ended the laptop's session. Its work waits, and every tab says so.
  await laptop.getByText('You are no longer signed in.').waitFor();
  await choose(laptop, 'Choir');
  await add(laptop, 'Tune the piano');
  const secondTab = await newTab(laptop, origin);
  await secondTab.getByText('This device keeps 1 unsent change until you sign in.').waitFor();
  await shoot(secondTab, 'expired');
  await press(secondTab, 'Sign in again');
  await secondTab.getByLabel('Password').fill(NEW_PASSWORD);
  await press(secondTab, 'Sign in');
  await job(ann, 'Tune the piano').waitFor();
  await secondTab.close();

  // Offline, the phone has both workspaces. He signs out there, and the session ends later.
  await phone.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
  await phone.reload();
  await mustShow(phone, `${ZOLTAN.name} · Online`);
  await expect.poll(() => stored(phone), PATIENT).toContain(PRIVATE.job);
  const phonesTab = await newTab(phone, origin);
  await mustShow(phonesTab, `${ZOLTAN.name} · Online`);
  await server.stop();
  await choose(phone, PRIVATE.workspace);
  await job(phone, PRIVATE.job).waitFor();
  await add(phone, 'Never sent');
  expect(await inSettings(phone, () => phone.getByRole('button', { name: 'Delete this workspace' }).isDisabled())).toBe(false);
  await expect.poll(() => pressAndAnswer(phone, 'Sign out', 'dismiss')).toContain('1 unsent change');
  await pressAndAnswer(phone, 'Sign out', 'accept');
  for (const page of [phone, phonesTab]) await mustHaveHeading(page, 'Sign in');
  await expect.poll(() => phone.evaluate(() => indexedDB.databases())).toEqual([]);
  await phonesTab.close();

  // The server returns with a new version of the page.
  const worker = join(app.folder, 'dist/page/sw.js');
  appendFileSync(worker, '\n// A new version.\n');
  for (const ending of ['.br', '.gz']) rmSync(worker + ending, { force: true });
  server = await start();
  await expect.poll(() => tokenStatus(phone), PATIENT).toBe(401);
  await submit(phone, ZOLTAN.email, 'Sign in', NEW_PASSWORD);
  await mustShow(phone, `${ZOLTAN.name} · Online`);
  await setOffline(phone, true);
  await laptop.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await laptop.getByText('There is a new version of this app.').waitFor();
  await shoot(laptop, 'new-version');
  await Promise.all([laptop.waitForEvent('load'), press(laptop, 'Reload')]);

  // He is removed while he works offline, and gives that work up.
  await choose(laptop, 'Choir');
  await mustShow(laptop, `${ZOLTAN.name} · Online`);
  const otherTab = await newTab(laptop, origin);
  await mustShow(otherTab, `${ZOLTAN.name} · Online`);
  await setOffline(laptop, true);
  await expect.poll(() => otherTab.getByLabel('Work offline').isChecked(), PATIENT).toBe(true);
  await otherTab.close();
  await add(laptop, 'Too late');
  await laptop.getByRole('link', { name: 'Account' }).click();
  await laptop.getByLabel('Password').fill(NEW_PASSWORD);
  expect(await pressAndAnswer(laptop, 'Delete my account', 'dismiss')).toContain('You will lose 1 unsent change.');
  await laptop.getByRole('link', { name: 'Go back' }).click();
  await ann.reload();
  await removeMember(ann, ZOLTAN.name);
  await mustShow(ann, 'Ann · Online');
  await setOffline(laptop, false);
  await laptop.getByText('You were removed from “Choir”.').waitFor();
  await laptop.getByText('1 change cannot be sent').waitFor();
  await (await eachChange(laptop)).getByText('Add “Too late”.').waitFor();
  await shoot(laptop, 'lost-work');
  await pressAndAnswer(laptop, 'Discard', 'accept');
  await mustShow(laptop, `${ZOLTAN.name} · Online`);

  // As the only admin he can neither leave nor delete his account. As a viewer he can leave.
  await joinBy(laptop, await invite(ann));
  for (const page of [ann, laptop]) await openSettings(page);
  await ann.getByLabel(`Role of ${ZOLTAN.name}`).selectOption('admin');
  await ann.getByLabel('Role of Ann').selectOption('member');
  await laptop.getByText('To leave, first make another member an admin.').waitFor();
  await laptop.getByLabel('Name of the workspace').fill('Chamber choir');
  await press(laptop, 'Rename');
  await ann.getByRole('option', { name: 'Chamber choir' }).waitFor({ state: 'attached' });
  await askToDeleteAccount(laptop, NEW_PASSWORD);
  await laptop.getByText('Nobody else manages “Chamber choir”.').waitFor();
  await shoot(laptop, 'account');
  await laptop.getByRole('link', { name: 'Go back' }).click();
  await openSettings(laptop);
  await laptop.getByLabel('Role of Ann').selectOption('admin');
  await shoot(laptop, 'settings');
  await laptop.getByLabel(`Role of ${ZOLTAN.name}`).selectOption('viewer');
  await pressAndAnswer(laptop, 'Leave this workspace', 'accept');
  await ann.getByRole('list', { name: 'Members' }).getByText(ZOLTAN.name).waitFor({ state: 'detached' });

  // Ann deletes another workspace, in which he is a member.
  await choose(ann, 'New workspace…');
  await found(ann, 'Picnic');
  await add(ann, 'Pack the basket');
  await joinBy(laptop, await invite(ann));
  await openSettings(ann);
  await pressAndAnswer(ann, 'Delete this workspace', 'accept');
  await laptop.getByText('“Picnic” was deleted.').waitFor();
  await expect.poll(() => textsIn(DATA, ['Pack the basket']), PATIENT).toEqual([]);

  const his = [ZOLTAN.name, ZOLTAN.email, ...Object.values(PRIVATE)];
  expect(textsIn(DATA, his)).toEqual(his);
  await askToDeleteAccount(laptop, PASSWORD);
  await laptop.getByText('Invalid password').waitFor();
  await askToDeleteAccount(laptop, NEW_PASSWORD);
  await mustHaveHeading(laptop, 'Sign in');
  await expect.poll(() => textsIn(DATA, his), PATIENT).toEqual([]);
  await expect.poll(() => laptop.evaluate(() => indexedDB.databases())).toEqual([]);
  expect(await laptop.evaluate(() => JSON.stringify(localStorage))).not.toMatch(/zoltan/i);
  await submit(laptop, ZOLTAN.email, 'Sign in', NEW_PASSWORD);
  await laptop.getByText('Invalid email or password').waitFor();
  expect((await titles(ann)).sort()).toEqual(['Copy the scores', 'Tune the piano']);
  await job(ann, 'Copy the scores').getByText('A former member').waitFor();

  // His phone was offline meanwhile. A frozen tab delays the deletion, but not the sign-out.
  await phone.getByLabel('Work offline').click();
  await mustHaveHeading(phone, 'This account no longer exists');
  await shoot(phone, 'account-deleted');
  expect(await pressAndAnswer(phone, 'Sign out', 'dismiss')).toContain('the only copy of your work');
  const frozen = await newTab(phone, origin);
  await mustHaveHeading(frozen, 'This account no longer exists');
  const pause = await frozen.context().newCDPSession(frozen);
  await pause.send('Debugger.enable');
  await pause.send('Debugger.pause');
  const asked: string[] = [];
  const accept = (dialog: Dialog) => dialog.accept().then(() => asked.push(dialog.message()));
  phone.on('dialog', accept);
  await press(phone, 'Sign out');
  await expect.poll(() => asked, PATIENT).toEqual([expect.stringContaining('the only copy'), expect.stringContaining('Close the other tabs')]);
  phone.off('dialog', accept);
  await mustHaveHeading(phone, 'Sign in');
  await frozen.close();
  await expect.poll(() => phone.evaluate(() => indexedDB.databases()), PATIENT).toEqual([]);

  // The address is free again, and the new account has nothing of the old one.
  await createAccount(phone, 'Newcomer', ZOLTAN.email);
  await phone.goto(await mailbox.nextLink(ZOLTAN.email));
  await press(phone, 'Confirm');
  await submit(phone, ZOLTAN.email, 'Sign in');
  await mustShow(phone, 'Newcomer · Online');
  await mustHaveHeading(phone, 'A new workspace');

  for (const page of [ann, laptop, phone]) await page.context().close();
  await server.stop();
}
