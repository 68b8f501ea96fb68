/** Users' accounts during a restore, without a mail server, and while their file is locked. */
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished } from 'vitest';
import {
  add, createAccount, found, job, mustShow, PASSWORD, press, pressAndAnswer, shoot, submit,
} from '../../../product/install/starter-page.js';
import { codeOf } from './manual.js';
import { addressOf, ORIGIN, type Site } from './site.js';

const ONLY_COPY = 'it may have the only copy of your latest work';
const NO_MAIL = 'We cannot send you an email at the moment.';

export async function signOutAroundRestore(site: Site): Promise<void> {
  const { machine } = site;
  const laptop = await site.signUp('Ann');
  await found(laptop, 'Shop');
  await add(laptop, 'Open the shop');
  await mustShow(laptop, 'Ann · Online');
  await laptop.context().close();
  await machine.run(codeOf('Back up', 'npm run backup'));
  const phone = await site.signIn('Ann');
  await add(phone, 'Count the stock');
  await mustShow(phone, 'Ann · Online');

  await machine.run(codeOf('Restore', 'npm run restore'));
  await mustShow(phone, 'Ann · Offline');
  expect(await pressAndAnswer(phone, 'Sign out', 'dismiss')).toContain(ONLY_COPY);
  await machine.run(codeOf('Restore', 'recovery status'));
  await phone.getByText('You are no longer signed in.').waitFor();
  expect(await pressAndAnswer(phone, 'Sign out', 'dismiss')).toContain(ONLY_COPY);

  await press(phone, 'Sign in again');
  await phone.getByLabel('Password').fill(PASSWORD);
  await press(phone, 'Sign in');
  await job(await site.signIn('Ann'), 'Count the stock').waitFor();
}

export async function loseMailServer(site: Site): Promise<void> {
  const ann = await site.newDevice();
  await site.setMailServer('down');
  await createAccount(ann, 'Ann', addressOf('Ann'));
  await ann.getByText(NO_MAIL).waitFor();
  await shoot(ann, 'no-mail');
  await expect.poll(() => site.machine.run('journalctl --unit my-app')).toContain('Check SMTP_URL');

  await site.setMailServer('up');
  await press(ann, 'Create an account');
  expect(await site.mailbox.nextLink(addressOf('Ann'))).toContain('#verify=');
  await shoot(ann, 'check-mail');

  // She has not confirmed her address, so signing in would send another link.
  await site.setMailServer('down');
  await press(ann, 'Back to sign-in');
  await submit(ann, addressOf('Ann'), 'Sign in');
  await ann.getByText(NO_MAIL).waitFor();
  // The answer doesn't reveal who has an account.
  for (const name of ['Ann', 'Nobody']) {
    await press(ann, 'Forgot your password?');
    await ann.getByLabel('Email').fill(addressOf(name));
    await press(ann, 'Send the link');
    await ann.getByText(NO_MAIL).waitFor();
    await press(ann, 'Back to sign-in');
  }
}

export async function lockAccounts(site: Site): Promise<void> {
  const { machine } = site;
  function signUp(name: string): Promise<number> {
    const body = JSON.stringify({ name, email: addressOf(name), password: PASSWORD });
    return site.statusOf(`${ORIGIN}/api/auth/sign-up/email`, `--header 'origin: ${ORIGIN}' --json '${body}'`);
  }
  const otherProgram = new DatabaseSync(machine.local('/srv/my-app/data/accounts.sqlite'));
  onTestFinished(() => otherProgram.close());

  otherProgram.exec('begin immediate');
  expect(await signUp('Ann')).not.toBe(200);
  otherProgram.exec('rollback');
  expect(await signUp('Ben')).toBe(200);
  expect(otherProgram.prepare('select name from user').all()).toEqual([{ name: 'Ben' }]);

  // Confirming an address is a single write, outside any transaction.
  const [, token] = (await site.mailbox.nextLink(addressOf('Ben'))).split('#verify=');
  const confirm = () => site.statusOf(`${ORIGIN}/api/auth/verify-email?token=${token}`);
  otherProgram.exec('begin immediate');
  expect(await confirm()).toBe(500);
  otherProgram.exec('rollback');
  expect(await confirm()).toBe(200);
  expect(otherProgram.prepare('select emailVerified from user').all()).toEqual([{ emailVerified: 1 }]);
}
