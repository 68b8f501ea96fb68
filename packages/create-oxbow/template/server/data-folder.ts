/** The folder that holds all of the app's data, unless ENGINE names a database. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryLock } from './folder-lock.ts';

/** The rows and the uploaded files. */
export const SYNC = 'sync';
export const ACCOUNTS = 'accounts.sqlite';
/** Signs the cookies, and encrypts the key that signs tokens. */
export const SECRET_FILE = 'secret';
export const ADMIN_TOKEN_FILE = 'admin-token';
/** Tells `npm run backup` and `npm run admin` where the running app listens for them. */
export const ADMIN_URL_FILE = 'admin-url';
/** Exists while a restore replaces the other files, which don't belong together meanwhile. */
export const RESTORE_MARK = 'restore-unfinished';

/** Creates the folder if necessary, and keeps a restore from changing it while the app runs. */
export function openDataFolder(folder: string): { secret: string; adminToken: string } {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  if (!tryLock(folder, 'shared')) {
    throw new Error(`A restore or a backup is using ${folder}. Start the app when it has ended.`);
  }
  if (existsSync(join(folder, RESTORE_MARK))) {
    throw new Error('A restore was interrupted. Run `npm run restore` again.');
  }
  const secretFile = join(folder, SECRET_FILE);
  if (existsSync(join(folder, ACCOUNTS)) && !existsSync(secretFile)) {
    throw new Error(
      `There are accounts, but ${secretFile} is missing, so nobody could sync. ` +
        'Copy that file back from any of your backups.',
    );
  }
  mustHaveAccounts(folder);
  return {
    secret: readOrGenerate(secretFile),
    adminToken: readOrGenerate(join(folder, ADMIN_TOKEN_FILE)),
  };
}

/**
 * The first start creates the secret, the accounts and the rows, in that order. SQLite takes a
 * missing or empty file for a new database, whose backups would then replace the good ones.
 */
export function mustHaveAccounts(folder: string): void {
  const file = join(folder, ACCOUNTS);
  const hasRun = [SECRET_FILE, SYNC].every((name) => existsSync(join(folder, name)));
  if (!hasRun || statSync(file, { throwIfNoEntry: false })?.size) return;
  throw new Error(
    `There are rows, but ${file} is missing or empty, so nobody could sign in. ` +
      'Copy that file back from your newest backup, or see "Lost accounts" in reference/backups.md.',
  );
}

function readOrGenerate(file: string): string {
  if (!existsSync(file)) {
    // Renaming ensures that a crash or a full disk leaves no half-written secret.
    writeFileSync(`${file}.new`, randomBytes(32).toString('hex'), { mode: 0o600, flush: true });
    renameSync(`${file}.new`, file);
  }
  const secret = readFileSync(file, 'utf8').trim();
  if (secret.length < 32) throw new Error(`${file} is damaged. Copy it back from a backup.`);
  return secret;
}
