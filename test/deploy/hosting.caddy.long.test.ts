/** Follows docs/operate/hosting.md from an empty machine to a restore, with people in browsers. */
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { request, type Browser, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { chromiumFor, launchBrowser } from '../e2e/browser.js';
import { freePort, printed } from '../e2e/processes.js';
import { startMailbox } from '../install/mailbox.js';
import { INSTALL_MS, root } from '../install/programs.js';
import {
  add, createAccount, found, inSettings, invite, job, makeLink, mustDownload, mustShow, opened, PASSWORD, PLAN, press,
  removeMember, revokeLink, setOffline, shoot,
  submit, titles,
} from '../install/starter-page.js';
import { testBackupFaults } from './backup-faults.js';
import { blocksOf, HostMachine } from './host-machine.js';

const PATIENT = { timeout: 90_000, interval: 300 };
const ENDED = 'This link is not active';
const LOST = 'The server has lost your account';
const [BUILD = '', SETTINGS = '', START = ''] = blocksOf('Install');
const [RESTORE = '', START_AGAIN = '', END_THE_WAIT = ''] = blocksOf('Restore');
const [, STATUS = ''] = START_AGAIN.split('\n');

const chromium = chromiumFor('docs/operate/hosting.md');
let machine: HostMachine;
let browser: Browser;
let mailbox: Awaited<ReturnType<typeof startMailbox>>;

beforeAll(async () => {
  machine = await HostMachine.create();
  await machine.bench.run(root, 'npm', 'run', 'create', '--', machine.repository, '--no-install');
  await machine.bench.run(machine.repository, 'git', 'init');
  await commit();
  await machine.follow(BUILD);
}, INSTALL_MS);
afterAll(() => machine.close());

async function commit(): Promise<void> {
  const git = (...args: string[]) => machine.bench.run(machine.repository, 'git', ...args);
  await git('add', '.');
  await git('-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false', 'commit', '-m', 'Release');
}

function replaceIn(file: string, from: string | RegExp, to: string): void {
  const text = readFileSync(file, 'utf8');
  expect(text).toMatch(from);
  writeFileSync(file, text.replace(from, to));
}

async function newDevice(url = machine.origin): Promise<Page> {
  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  context.setDefaultTimeout(PATIENT.timeout);
  const page = await context.newPage();
  await page.goto(url);
  return page;
}

const addressOf = (name: string) => `${name.toLowerCase()}@example.com`;

async function confirmAddress(page: Page, name: string): Promise<void> {
  await page.getByRole('heading', { name: 'Check your email' }).waitFor();
  await page.goto(await mailbox.nextLink(addressOf(name)));
  await press(page, 'Confirm');
}

async function signUp(name: string, url?: string): Promise<Page> {
  const page = await newDevice(url);
  await createAccount(page, name, addressOf(name));
  await confirmAddress(page, name);
  await submit(page, addressOf(name), 'Sign in');
  await mustShow(page, `${name} · Online`);
  return page;
}

async function newMember(name: string, admin: Page): Promise<Page> {
  const page = await signUp(name, await invite(admin));
  await press(page, 'Join');
  await job(page, 'Book the hall').waitFor();
  await inSettings(admin, () => admin.getByRole('list', { name: 'Invitations' }).getByRole('listitem').waitFor({ state: 'detached' }));
  return page;
}

async function signIn(name: string, url?: string): Promise<Page> {
  const page = await newDevice(url);
  await submit(page, addressOf(name), 'Sign in');
  await mustShow(page, `${name} · Online`);
  return page;
}

async function addWithPhoto(page: Page, title: string): Promise<void> {
  await add(page, title);
  await (await opened(page, title)).getByLabel('Attachment').setInputFiles(PLAN);
  await job(page, title).getByRole('link', { name: PLAN.name }).waitFor();
}

/** Returns the jobs that Ann has added meanwhile. */
async function backUpDuringWrites(ann: Page): Promise<string[]> {
  const backup = { isRunning: true };
  const ended = machine.follow(blocksOf('Back up').join('\n')).finally(() => { backup.isRunning = false; });
  async function write(): Promise<string[]> {
    const added: string[] = [];
    while (backup.isRunning) {
      const title = `Chair ${String(added.length).padStart(3, '0')}`;
      await add(ann, title);
      added.push(title);
      const options = { data: { name: 'Ann' }, headers: { origin: machine.origin } };
      expect((await ann.request.post(`${machine.origin}/api/auth/update-user`, options)).status()).toBe(200);
      await sleep(200);
    }
    return added;
  }
  const [output, added] = await Promise.all([ended, write()]);
  expect(output).toContain('Files: 1 are whole.');
  expect(added.length).toBeGreaterThan(1);
  return added;
}

/** Copies the backups to the other machine, and restores them there. Returns the copy. */
async function copyAndDrill(): Promise<string> {
  const { bench } = machine;
  const other = join(bench.folder, 'other');
  const app = join(other, 'app');
  mkdirSync(app, { recursive: true });
  for (const name of ['package.json', 'dist', 'node_modules']) symlinkSync(machine.local(`/srv/my-app/app/${name}`), join(app, name));
  await bench.run(other, 'sh', '-ec', machine.local(blocksOf('Keep a copy on another machine').join('\n')));

  const [restore = '', start = ''] = blocksOf('Test a restore').join('\n').split('\n');
  await bench.run(app, 'sh', '-ec', restore);
  const port = await freePort();
  const drill = bench.start(app, ['sh', '-ec', start], { PORT: String(port) });
  onTestFinished(drill.stop);
  await printed(drill.child, /The app runs at/);
  const ann = await signIn('Ann', `http://localhost:${port}`);
  await mustDownload(ann, 'Book the hall');
  await ann.context().close();
  await drill.stop();
  return join(other, 'backups');
}

/** Enables the lines of the Caddyfile that let in only this address. */
async function letInOnly(address: string | undefined): Promise<void> {
  await machine.follow('cp deploy/Caddyfile /etc/caddy/Caddyfile');
  const file = machine.local('/etc/caddy/Caddyfile');
  if (address !== undefined) replaceIn(file, /# (@others .* )192\.0\.2\.1\n\t# /, `$1${address}\n\t`);
  await machine.follow('systemctl reload caddy');
}

async function startServices(): Promise<void> {
  mailbox = await startMailbox();
  const settings = machine.local('/srv/my-app/app/.env');
  writeFileSync(settings, machine.local(SETTINGS).replace(/smtps:.*/, mailbox.url));
  onTestFinished(() => rmSync(settings));
  await machine.follow(START);
  onTestFinished(async () => void await machine.follow('systemctl stop my-app'));
}

test('accounts, photos and unsent work come back after the machine is lost, also for a user who is newer than the backup', async () => {
  browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close());
  await startServices();

  const ann = await signUp('Ann');
  await found(ann, 'Party');
  await addWithPhoto(ann, 'Book the hall');
  const ben = await newMember('Ben', ann);
  const eve = await newMember('Eve', ann);
  const visitor = await newDevice(await makeLink(ann));
  await visitor.getByText('Book the hall').waitFor();
  const chairs = await backUpDuringWrites(ann);
  const copy = await copyAndDrill();

  // None of this is in the backup. Ben's last job has not even reached the server.
  await revokeLink(ann);
  await visitor.getByRole('heading', { name: ENDED }).waitFor();
  const cid = await newMember('Cid', ann);
  await addWithPhoto(cid, 'Copy the scores');
  await mustShow(cid, 'Cid · Online');
  await add(eve, 'Fetch the ice');
  await job(ann, 'Fetch the ice').waitFor();
  await add(ann, 'Bake a cake');
  await removeMember(ann, 'Eve');
  await mustShow(ann, 'Ann · Online');
  await setOffline(ben, true);
  await addWithPhoto(ben, 'Hang the lights');

  // The new machine starts empty, and Ann comes before the restore.
  await machine.follow('systemctl stop my-app\nrm -r /srv/my-app/data /srv/my-app/backups\nsystemctl start my-app');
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
  await expect(machine.runNightlyBackup()).rejects.toThrow('were made of other data');
  const restored = await machine.follow(RESTORE);
  expect(restored).toContain('Share links that end: 1');
  expect(restored).toContain('Was anybody removed from a workspace');

  // All browsers have the same address here, so the others stay away until Eve is removed again.
  const devices = [ann, cid, eve];
  const urls = devices.map((page) => page.url());
  for (const page of devices) await page.goto('about:blank');
  await letInOnly('192.0.2.1');
  expect(await machine.follow(START_AGAIN)).toContain('The waiting period ends at');
  expect((await ann.request.get(machine.origin)).status()).toBe(503);
  await letInOnly('127.0.0.1');
  const witness = await signIn('Ann');
  // Ann's own device, which has the revocation, is still away.
  await (await newDevice(visitor.url())).getByRole('heading', { name: ENDED }).waitFor();
  await removeMember(witness, 'Eve');
  await mustShow(witness, 'Ann · Online');
  await letInOnly(undefined);
  for (const [index, page] of devices.entries()) await page.goto(urls[index] ?? '');

  await ann.getByLabel('Password').fill(PASSWORD);
  await press(ann, 'Sign in');
  await setOffline(ben, false);
  await press(cid, 'Create the account again');
  await cid.getByLabel('Password').fill(PASSWORD);
  await press(cid, 'Create the account again');
  await confirmAddress(cid, 'Cid');
  await press(cid, 'Sign in again');
  await cid.getByLabel('Password').fill(PASSWORD);
  await press(cid, 'Sign in');
  await job(witness, 'Copy the scores').waitFor();
  expect(await machine.follow(STATUS)).toContain('They wait for the work of');
  await machine.follow(END_THE_WAIT);

  const all = ['Book the hall', ...chairs, 'Copy the scores', 'Bake a cake', 'Hang the lights'].sort();
  const cidsLaptop = await signIn('Cid');
  for (const page of [witness, cidsLaptop, ann, ben, cid]) {
    await expect.poll(async () => (await titles(page)).sort(), PATIENT).toEqual(all);
  }
  for (const [page, name] of [[ann, 'Ann'], [ben, 'Ben'], [cid, 'Cid']] as const) await mustShow(page, `${name} · Online`);
  for (const title of ['Book the hall', 'Copy the scores', 'Hang the lights']) await mustDownload(cidsLaptop, title);
  await shoot(cid, 'recovered');
  await expect.poll(() => titles(eve), PATIENT).toEqual([]);
  expect(await machine.runNightlyBackup()).toContain('Saved ');
}, INSTALL_MS);

test('visitors get the old version during an upgrade, and the new one after the restart', async () => {
  await startServices();
  const visitor = await request.newContext({ ignoreHTTPSErrors: true });
  onTestFinished(() => visitor.dispose());
  replaceIn(join(machine.repository, 'index.html'), '<title>my-app', '<title>The next version');
  await commit();
  const [build = '', restart = ''] = blocksOf('Upgrade').join('\n').split(' && ');
  const load = async () => {
    const html = await (await visitor.get(machine.origin)).text();
    const script = await visitor.get(machine.origin + /\/assets\/[^"]+\.js/.exec(html)?.[0]);
    return `${/<title>(.*)<\/title>/.exec(html)?.[1]}: ${script.status()}`;
  };
  const upgrade = { isRunning: true };
  const built = machine.follow(build).finally(() => { upgrade.isRunning = false; });
  const seen = new Set<string>();
  while (upgrade.isRunning) {
    seen.add(await load());
    await sleep(300);
  }
  await built;
  expect([...seen, await load()]).toEqual(['my-app: 200', 'my-app: 200']);
  await machine.follow(restart);
  expect(await load()).toBe('The next version: 200');
}, INSTALL_MS);

describe('when something goes wrong', () => testBackupFaults(() => machine));

// This test comes last, because it changes the machine's app.
test('an app whose share links were removed as the manual says still backs up and restores', async () => {
  const app = machine.local('/srv/my-app/app');
  const run = (command: string) => machine.bench.run(app, 'sh', '-ec', `export DATA=../plain BACKUPS=../plain-backups; ${command}`);
  await run('rm -r src/sharing server/share-links.ts');
  replaceIn(join(app, 'src/app/base.ts'), /import \{ withShareLinks .*\n/, '');
  replaceIn(join(app, 'src/app/base.ts'), 'withShareLinks(', '(');
  await expect(run('npm run build')).rejects.toThrow(/server\/accounts\.ts.*server\/operate\/restore\.ts/s);
  replaceIn(join(app, 'server/accounts.ts'), /.*(visitorOf|return visitor).*\n/g, '');
  replaceIn(join(app, 'server/operate/restore.ts'), /.*endAllLinksInFolder.*\n/g, '');
  await run('npx vite build --ssr');

  const server = machine.bench.start(app, ['npm', 'start'], { DATA: '../plain', PORT: String(await freePort()) });
  onTestFinished(server.stop);
  await printed(server.child, /The app runs at/);
  await run('npm run backup');
  await server.stop();
  const restored = await run('npm run restore');
  expect(restored).toContain('Restored ');
  expect(restored).not.toMatch(/share link/i);
}, INSTALL_MS);
