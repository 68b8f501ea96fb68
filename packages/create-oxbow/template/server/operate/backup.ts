/** `npm run backup` runs `oxbow app backup`, and sends the operator an email if that fails. */
import { mkdirSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { createTransport } from 'nodemailer';
import { ACCOUNTS, mustHaveAccounts } from '../data-folder.ts';
import { tryLock } from '../folder-lock.ts';
import { BACKUPS, BACKUPS_KEPT, DATA } from '../settings.ts';
import { MAIL_FROM, OPERATOR_EMAIL, ORIGIN, SMTP_URL } from '../settings.ts';
import { APP_FLAGS, oxbow, TOKEN_SOURCE } from './oxbow.ts';

const CAN_MAIL = Boolean(OPERATOR_EMAIL && SMTP_URL && MAIL_FROM);
const MAILED_CHARS_MAX = 10_000;

export async function backUp(): Promise<void> {
  if (!CAN_MAIL) {
    console.warn('To get an email if a backup fails, set OPERATOR_EMAIL, SMTP_URL and MAIL_FROM.');
  }
  let errors = '';
  function onErrors(text: string): void {
    process.stderr.write(text);
    errors = (errors + text).slice(-MAILED_CHARS_MAX);
  }

  try {
    lockBackups();
    const flags = [`--backups-kept=${BACKUPS_KEPT}`, `--admin-token-file=${TOKEN_SOURCE}`];
    const result = await oxbow(['app', 'backup', ...flags, ...APP_FLAGS], { onErrors });
    if (result === 'damaged') throw new Error('The backup is incomplete or failed its trial.');
  } catch (error) {
    if (CAN_MAIL) await mailOperator(`${errors}\n${String(error)}`);
    throw error;
  }
}

/** Keeps a backup from deleting an older one that another of these commands is reading. */
export function lockBackups(): void {
  // The app's user could not open a lock that another user, such as root, has created.
  const owner = statSync(DATA, { throwIfNoEntry: false })?.uid;
  if (owner !== undefined && process.getuid && owner !== process.getuid()) {
    throw new Error(`Run it as the user who owns ${DATA}, whose ID is ${owner}.`);
  }
  mkdirSync(BACKUPS, { recursive: true });
  if (!tryLock(BACKUPS, 'exclusive')) throw new Error('Another backup or a restore is running.');
}

/** A plain copy of a database that is in use could be corrupt. */
export function saveAccounts(backup: string): void {
  mustHaveAccounts(DATA);
  const file = join(DATA, ACCOUNTS);
  // Opening a missing database would create an empty one.
  statSync(file);
  const database = new DatabaseSync(file, { timeout: 30_000 });
  try {
    database.prepare('vacuum into ?').run(join(backup, ACCOUNTS));
  } finally {
    database.close();
  }
}

async function mailOperator(report: string): Promise<void> {
  const subject = `The backup of ${ORIGIN} has failed`;
  const text = `\`npm run backup\` has failed on ${hostname()}:\n\n${report.trim()}\n`;
  try {
    await createTransport(SMTP_URL).sendMail({
      from: MAIL_FROM,
      to: OPERATOR_EMAIL,
      subject,
      text,
    });
    console.error(`An email about this was sent to ${OPERATOR_EMAIL}.`);
  } catch (error) {
    console.error(`The email to ${OPERATOR_EMAIL} was not sent. ${String(error)}`);
  }
}
