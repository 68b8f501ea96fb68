/** An admin deletes a workspace by mistake, and the operator brings it back while the app runs. */
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import {
  found, job, mustDownload, mustShow, opened, openSettings, pressAndAnswer, removeMember, shoot, titles,
} from '../../../product/install/starter-page.js';
import { codeOf } from './manual.js';
import { addWithPhoto, PATIENT, whileAdding, type Site } from './site.js';

const TEXT = 'For 40 people, from six on.';

export async function bringBackWorkspace(site: Site): Promise<void> {
  const { machine } = site;
  const ann = await site.signUp('Ann');
  await found(ann, 'Party');
  await addWithPhoto(ann, 'Book the hall');
  await job(ann, 'Book the hall').getByLabel('Description').fill(TEXT);
  const eve = await site.newMember('Eve', ann);
  const evesText = (await opened(eve, 'Book the hall')).getByLabel('Description');
  await expect.poll(() => evesText.inputValue(), PATIENT).toBe(TEXT);
  const olga = await site.signUp('Olga');
  await found(olga, 'Shop');
  await machine.run(codeOf('Back up', 'npm run backup'));

  await removeMember(ann, 'Eve');
  await openSettings(ann);
  await pressAndAnswer(ann, 'Delete this workspace', 'accept');
  await ann.getByRole('heading', { name: 'A new workspace' }).waitFor();
  await mustShow(ann, 'Ann · Online');
  await ann.context().close();

  const processOfApp = () => machine.run('systemctl show --value --property MainPID my-app');
  const before = await processOfApp();
  const [copy, added] = await whileAdding(olga, followPage(site), () => mustShow(olga, 'Olga · Online'));
  expect(await processOfApp()).toBe(before);
  const olgasPhone = await site.signIn('Olga');
  await expect.poll(async () => (await titles(olgasPhone)).sort(), PATIENT).toEqual(added);

  // A new device can get the text and the photo only from the server.
  const phone = await site.signIn('Ann');
  await phone.getByRole('option', { name: 'Party (restored)' }).waitFor({ state: 'attached' });
  await mustDownload(phone, 'Book the hall');
  await expect.poll(() => phone.getByLabel('Description').inputValue(), PATIENT).toBe(TEXT);
  await shoot(phone, 'workspace-restored');

  await eve.goto(new URL(`#workspace=${copy}`, eve.url()).href);
  await eve.getByText('You were removed from “Party”.').waitFor();
  await eve.getByRole('heading', { name: 'A new workspace' }).waitFor();
  expect(await statusOfWriting(eve, copy)).toBe(403);
  expect(await statusOfWriting(phone, copy)).toBe(200);
}

/** Returns the ID of the copy. */
async function followPage({ machine }: Site): Promise<string> {
  const [lookUp = '', restore = ''] = codeOf('Bring back one workspace', 'restore-workspace').split('\n');
  const listed = await machine.run(lookUp);
  const [, id, backup] = /(\S+) +"Party" is deleted\. Last backup: (\S+),/.exec(listed) ?? [];
  expect(backup, listed).toBeDefined();
  const restored = await machine.run(restore.replace('NAME WORKSPACE', `${backup} ${id}`));
  return /has the ID (\S+)\./.exec(restored)?.[1] ?? '';
}

/** Asks the server itself, because the page offers only the workspaces in the user's list. */
function statusOfWriting(page: Page, workspace: string): Promise<number> {
  return page.evaluate(async (space) => {
    const { token } = await (await fetch('/api/auth/token')).json();
    const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
    const body = JSON.stringify({ space, args: { id: 'cake', title: 'Order the cake' } });
    return (await fetch('/sync/call/add', { method: 'POST', headers, body })).status;
  }, `{${workspace}}/team`);
}
