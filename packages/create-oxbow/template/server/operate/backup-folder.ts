/**
 * The folder BACKUPS. Each backup is a subfolder that is named after its time, and all of them
 * share the subfolder `files`, so that an upload is stored only once.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { ACCOUNTS, ADMIN_TOKEN_FILE, SECRET_FILE } from '../data-folder.ts';
import { BACKUPS, DATA } from '../settings.ts';
import { oxbow } from './oxbow.ts';

export const FILES = join(BACKUPS, 'files');
export const ROWS = 'rows.backup.gz';
/** What a backup has besides its rows, which have checksums of their own. */
export const ACCOUNT_FILES = [ACCOUNTS, SECRET_FILE, ADMIN_TOKEN_FILE];
const CHECKSUMS = 'SHA256SUMS';
/** Ends the name of a backup that lacks some rows or files. */
export const DAMAGED = '-damaged';

/** Returns the present time in UTC, in a form that every file system accepts as a name. */
export function timeAsName(): string {
  return new Date().toISOString().replaceAll(':', '-');
}

/** Returns the names of all backups, with the oldest first. */
export function listBackups(): string[] {
  const names = fs.existsSync(BACKUPS) ? fs.readdirSync(BACKUPS) : [];
  return names.filter((name) => /^\d{4}-\d\d-\d\dT[\d.-]+Z(-damaged)?$/.test(name)).sort();
}

export const isWhole = (name: string): boolean => !name.endsWith(DAMAGED);

/** The secret tells the app's real data from what it created when it started on an empty folder. */
export function secretIn(folder: string): string | undefined {
  const file = join(folder, SECRET_FILE);
  return fs.existsSync(file) ? fs.readFileSync(file, 'utf8').trim() : undefined;
}

export function checkFolders(): void {
  if ((resolve(BACKUPS) + sep).startsWith(resolve(DATA) + sep)) {
    throw new Error(`Set BACKUPS to a folder outside ${DATA}, or you would lose both together.`);
  }
  // The app could not read what another user, such as root, has written.
  const owner = fs.statSync(DATA, { throwIfNoEntry: false })?.uid;
  if (owner !== undefined && process.getuid && owner !== process.getuid()) {
    throw new Error(`Run it as the user who owns ${DATA}, whose ID is ${owner}.`);
  }
}

function checksumsOf(backup: string): string {
  const lines = ACCOUNT_FILES.map((name) => {
    const hash = createHash('sha256').update(fs.readFileSync(join(backup, name)));
    return `${hash.digest('hex')}  ${name}\n`;
  });
  return lines.join('');
}

export function writeChecksums(backup: string): void {
  fs.writeFileSync(join(backup, CHECKSUMS), checksumsOf(backup), { flush: true });
}

/** Reads all of a backup. Throws if it is useless, and says whether anything is missing. */
export async function verify(backup: string): Promise<'whole' | 'damaged'> {
  if (fs.readFileSync(join(backup, CHECKSUMS), 'utf8') !== checksumsOf(backup)) {
    throw new Error(`The accounts or secrets in ${backup} are damaged.`);
  }
  // Some ways of copying a backup leave out an empty folder.
  fs.mkdirSync(FILES, { recursive: true });
  return oxbow(['backup', 'verify', join(backup, ROWS), '--files', FILES]);
}

/** Waits until a file, or the names in a folder, would survive a power cut. */
export function flush(path: string): void {
  // Windows can flush neither a folder nor a file that is only open for reading.
  if (process.platform === 'win32') return;
  const descriptor = fs.openSync(path, 'r');
  try {
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}
