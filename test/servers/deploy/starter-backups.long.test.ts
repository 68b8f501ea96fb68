/** The starter's `npm run backup` and `npm run restore`, on its real server. */
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startMailbox } from '../../product/install/mailbox.js';
import { INSTALL_MS, root } from '../../product/install/programs.js';
import {
  addJob, buildStarterServer, failure, found, newSite, PATIENT, readJob, success, workspacesOf,
} from './starter-site.js';

const TEST_MS = 180_000;
let built: string;
beforeAll(async () => {
  built = await buildStarterServer();
}, INSTALL_MS);
afterAll(() => fs.rmSync(built, { recursive: true }));

test('a backup of the starter of 0.10 restores with its account, text and photo, and new backups join it', async () => {
  const site = await newSite(built);
  fs.cpSync(join(root, 'test/product/released/54f7f68c/starter-backups'), site.backups, { recursive: true });
  const [released] = site.saved();
  expect(await site.run('npm run restore')).toEqual(success(`Restored ${site.backups}`));
  await site.start();

  const ann = await site.signIn('Ann');
  await expect.poll(() => workspacesOf(ann), PATIENT).toMatchObject([{ name: 'Archive' }]);
  const job = await readJob(ann, workspacesOf(ann)[0]?.id ?? '');
  expect(job).toEqual({ text: 'Bring the long ladder.', photo: Buffer.from('a photo of the roof') });
  expect(await site.run('npm run backup')).toEqual(success('Saved '));
  expect(site.saved()).toEqual([released, expect.any(String)]);
}, TEST_MS);

test('a restore that has no room for its last step says why, without a stack trace', async () => {
  const site = await newSite(built);
  fs.cpSync(join(root, 'test/product/released/54f7f68c/starter-backups'), site.backups, { recursive: true });
  // The rows fit into 4 MB, but the first file of the server's log doesn't.
  const result = await site.run('ulimit -f 8192 && npm run restore');
  expect(result).toEqual(failure('Your data is unchanged'));
  expect(result.output).toMatch(/log-0+1.*EFBIG/);
  expect(result.output).not.toContain('"stack"');
}, TEST_MS);

test('a restore repeats a deletion, unless it leaves out the recovery', async () => {
  const site = await newSite(built);
  let running = await site.start();
  const ann = await site.signUp('Ann');
  const { id } = await found(ann, 'Archive');
  const job = { text: 'Bring the ladder.', photo: randomBytes(100) };
  await addJob(ann, id, job);
  await site.run('npm run backup');
  await ann.home.mutate.deleteWorkspace({ workspace: id }).until('decided');
  expect(await site.run('npm run restore')).toEqual(failure('The app is running'));

  async function restoreWith(line: string) {
    await running.stop();
    expect(await site.run(line)).toEqual(success('Restored '));
    running = await site.start();
    await ann.home.mutate.dismissNotice({ workspace: 'none' }).until('decided');
    const phone = await site.device(ann);
    await phone.home.read(() => undefined);
    return phone;
  }
  expect(workspacesOf(await restoreWith('npm run restore'))).toEqual([]);
  expect(await site.run('npm run restore --without-recovery')).toEqual(failure('Put -- before the flag'));
  const phone = await restoreWith(`npm run restore -- ${site.saved()[0]} --without-recovery && npm run backup`);
  expect(workspacesOf(phone)).toEqual([{ id, name: 'Archive' }]);
  expect(await readJob(phone, id)).toEqual(job);
  expect(ann.home.conflicts.map(({ outcome }) => outcome.kind)).toContain('rolled-back');
}, TEST_MS);

test('the operator gets an email with the cause if a backup fails or hangs, and none otherwise', async () => {
  const site = await newSite(built);
  const mailbox = await startMailbox();
  const mail = { SMTP_URL: mailbox.url, MAIL_FROM: 'app@example.com', OPERATOR_EMAIL: 'olga@example.com' };
  const running = await site.start();
  expect(await site.run('npm run backup')).toEqual(success('set OPERATOR_EMAIL'));
  expect((await site.run('npm run backup', mail)).output).not.toMatch(/email/i);

  expect(await site.run('BACKUPS_KEPT=0 npm run backup', mail)).toEqual(failure('was sent to olga@example.com'));
  expect(await mailbox.next('olga@example.com')).toMatch(/Subject: The backup of .* has failed.*Keep 1 or more/s);
  const unsent = await site.run('BACKUPS_KEPT=0 npm run backup', { ...mail, SMTP_URL: 'smtp://127.0.0.1:1' });
  expect(unsent).toEqual(failure('was not sent'));

  running.child.kill('SIGSTOP');
  try {
    const hanging = site.begin(process.execPath, ['dist/server/operate.js', 'backup'], mail);
    await expect.poll(() => fs.readdirSync(site.backups), PATIENT).toContain('unfinished');
    expect(await hanging.stop()).toEqual(failure('was sent to olga@example.com'));
    expect(await mailbox.next('olga@example.com')).toContain('was ended by SIGTERM');
  } finally {
    running.child.kill('SIGCONT');
  }
  expect(await site.run('npm run backup', mail)).toEqual(success('Saved '));
}, TEST_MS);

test('the commands say what can be typed, even while the app is stopped', async () => {
  const site = await newSite(built);
  const help = await site.run('npm run admin');
  for (const command of ['person ADDRESS', 'restore-workspace BACKUP', 'recovery']) expect(help).toEqual(success(command));
  expect(await site.run('npm run restore -- --without-recovry'))
    .toEqual(failure('It has no flag --without-recovry. Its flags are --accept-damage and --without-recovery.'));
  expect(await site.run('npm run restore --dry-run')).toEqual(failure('It has no flag --dry-run.'));
}, TEST_MS);
