/** The whole story of the page: a backup, its copy, a drill, and a restore on a new machine. */
import { cpSync, existsSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { expect, onTestFinished } from 'vitest';
import { findChromium, launchBrowser } from '../../../product/e2e/browser.js';
import { freePort, printed } from '../../../product/e2e/processes.js';
import {
  add, found, job, makeLink, mustDownload, mustShow, PASSWORD, press, removeMember, revokeLink, setOffline, shoot, stored,
  submit, titles, visit,
} from '../../../product/install/starter-page.js';
import { replaceIn, type HostMachine } from '../host-machine.js';
import { codeOf } from './manual.js';
import { addressOf, addWithPhoto, ADMINS_ADDRESS, ORIGIN, PATIENT, whileAdding, type Site } from './site.js';

const ENDED = 'This link is not active';
const LOST = 'The server has lost your account';

export async function loseMachine(site: Site): Promise<void> {
  const { machine } = site;
  const ann = await site.signUp('Ann');
  await found(ann, 'Party');
  await addWithPhoto(ann, 'Book the hall');
  const ben = await site.newMember('Ben', ann);
  const eve = await site.newMember('Eve', ann);
  const visitor = await site.newDevice(await makeLink(ann));
  await visitor.getByText('Book the hall').waitFor();
  const chairs = await backUpDuringWrites(machine, ann);
  const copy = await copyAndDrill(machine);

  // None of this is in the backup. Ben's last job has not even reached the server.
  await revokeLink(ann);
  await visitor.getByRole('heading', { name: ENDED }).waitFor();
  const cid = await site.newMember('Cid', ann);
  await addWithPhoto(cid, 'Copy the scores');
  await mustShow(cid, 'Cid · Online');
  await add(eve, 'Fetch the ice');
  await job(ann, 'Fetch the ice').waitFor();
  await add(ann, 'Bake a cake');
  await removeMember(ann, 'Eve');
  await mustShow(ann, 'Ann · Online');
  await setOffline(ben, true);
  await addWithPhoto(ben, 'Hang the lights');

  await startEmptyByMistake(machine, ann, copy);

  // On the new machine, nobody reaches an app before the restore.
  await machine.wipe();
  await site.configure();
  expect(await site.statusOf(ORIGIN)).toBe(502);
  expect(existsSync(machine.local('/srv/my-app/data'))).toBe(false);
  cpSync(copy, machine.local('/srv/my-app/backups'), { recursive: true });
  await machine.run(codeOf('Restore', 'chown'));
  const restored = await machine.run(codeOf('Restore', 'npm run restore'));
  expect(restored).toContain('Rows of shareLink that are left out: 1');
  expect(restored).toContain('Was anybody removed from a workspace');

  // These are the page's three steps for locking out a removed member.
  replaceIn(machine.local('/etc/caddy/Caddyfile'), /# (@others .*)\n\t# /, '$1\n\t');
  await machine.run('systemctl reload caddy');
  expect(await machine.run(codeOf('Restore', 'recovery status'))).toContain('The waiting period ends at');
  expect(await site.statusOf(ORIGIN)).toBe(503);
  const witness = await site.signIn('Ann', ORIGIN, ADMINS_ADDRESS);
  // Ann's own device, which has the revocation, is still locked out.
  await (await site.newDevice(visitor.url(), ADMINS_ADDRESS)).getByRole('heading', { name: ENDED }).waitFor();
  await removeMember(witness, 'Eve');
  await add(witness, 'Plan a surprise');
  await mustShow(witness, 'Ann · Online');
  await machine.run('cp deploy/Caddyfile /etc/caddy/Caddyfile\nsystemctl reload caddy');
  // The original removal is not back yet, because it waits behind Cid's work.
  const evesLaptop = await site.signIn('Eve');
  await evesLaptop.getByText('You were removed from “Party”.').waitFor();
  expect(await stored(evesLaptop)).not.toContain('Plan a surprise');
  for (const page of [ann, cid, eve]) await page.reload();

  await ann.getByLabel('Password').fill(PASSWORD);
  await press(ann, 'Sign in');
  await setOffline(ben, false);
  await press(cid, 'Create the account again');
  await cid.getByLabel('Password').fill(PASSWORD);
  await press(cid, 'Create the account again');
  await site.confirmAddress(cid, 'Cid');
  await cid.getByText('You are no longer signed in.').waitFor();
  await press(cid, 'Sign in again');
  await cid.getByLabel('Password').fill(PASSWORD);
  await press(cid, 'Sign in');
  await job(witness, 'Copy the scores').waitFor();
  expect(await machine.run(codeOf('Restore', 'recovery status'))).toContain('They wait for the work of');
  await machine.run(codeOf('Restore', 'recovery end'));

  const all = ['Book the hall', ...chairs, 'Copy the scores', 'Bake a cake', 'Hang the lights', 'Plan a surprise'].sort();
  const cidsLaptop = await site.signIn('Cid');
  for (const page of [witness, cidsLaptop, ann, ben, cid]) {
    await expect.poll(async () => (await titles(page)).sort(), PATIENT).toEqual(all);
  }
  for (const [page, name] of [[ann, 'Ann'], [ben, 'Ben'], [cid, 'Cid']] as const) await mustShow(page, `${name} · Online`);
  for (const title of ['Book the hall', 'Copy the scores', 'Hang the lights']) await mustDownload(cidsLaptop, title);
  await shoot(cid, 'recovered');
  await expect.poll(() => titles(eve), PATIENT).toEqual([]);
  await machine.run('systemctl is-active my-app-backup.timer\nsystemctl start my-app-backup');
}

/** Returns the jobs that Ann has added meanwhile. */
async function backUpDuringWrites(machine: HostMachine, ann: Page): Promise<string[]> {
  async function updateAccount(): Promise<void> {
    const status = await ann.evaluate(async () => {
      const options = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"name":"Ann"}' };
      return (await fetch('/api/auth/update-user', options)).status;
    });
    expect(status).toBe(200);
  }
  const [output, added] = await whileAdding(ann, machine.run(codeOf('Back up', 'npm run backup')), updateAccount);
  expect(output).toContain('Files: 1 are whole.');
  return added;
}

/** Copies the backups out of the machine, and restores them there. Returns the copy. */
async function copyAndDrill(machine: HostMachine): Promise<string> {
  const { bench } = machine;
  const other = join(bench.folder, 'other');
  const app = join(other, 'app');
  mkdirSync(app, { recursive: true });
  for (const name of ['package.json', 'dist', 'node_modules']) symlinkSync(machine.local(`/srv/my-app/app/${name}`), join(app, name));
  await bench.run(other, 'sh', '-ec', codeOf('Keep a copy on another machine', 'rsync').replace('root@app.example:', machine.local('')));

  const [restore = '', start = ''] = codeOf('Test a restore', 'npm run restore').split('\n');
  await bench.run(app, 'sh', '-ec', restore);
  const port = await freePort();
  const drill = bench.start(app, ['sh', '-ec', start], { PORT: String(port) });
  onTestFinished(drill.stop);
  await printed(drill.child, /The app runs at/);
  const browser = await launchBrowser(findChromium() ?? '');
  onTestFinished(() => browser.close());
  const ann = await visit(browser, `http://localhost:${port}`);
  await submit(ann, addressOf('Ann'), 'Sign in');
  await mustDownload(ann, 'Book the hall');
  await ann.context().close();
  await drill.stop();
  return join(other, 'backups');
}

/** The disk is lost first, and the app starts without data. Ann ends up at the sign-in form. */
async function startEmptyByMistake(machine: HostMachine, ann: Page, copy: string): Promise<void> {
  await machine.run('systemctl stop my-app\nrm -r /srv/my-app/data /srv/my-app/backups\nsystemctl start my-app');
  await ann.getByRole('heading', { name: LOST }).waitFor();
  await shoot(ann, 'account-lost');
  await press(ann, 'Create the account again');
  await ann.getByLabel('Password').fill(PASSWORD);
  await press(ann, 'Create the account again');
  await ann.getByText('It may not have been restored yet').waitFor();
  await shoot(ann, 'create-again');
  expect(await ann.getByRole('button', { name: 'Sign out' }).count()).toBe(0);
  await press(ann, 'Sign in instead');
  await ann.getByRole('link', { name: 'Go back' }).click();
  await ann.getByRole('heading', { name: LOST }).waitFor();
  await ann.getByRole('link', { name: 'Sign in' }).click();

  cpSync(copy, machine.local('/srv/my-app/backups'), { recursive: true });
  await machine.run(codeOf('Restore', 'chown'));
  await expect(machine.run('systemctl start my-app-backup')).rejects.toThrow('Job for my-app-backup.service failed');
  await expect.poll(() => machine.run('journalctl --unit my-app-backup')).toContain('were made of other data');
}
