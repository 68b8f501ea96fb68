/**
 * The folder with an app's backups. Each is a subfolder that is named after its time, and all of
 * them share the subfolder `files`, so that an upload is stored only once.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { BackupReport } from '../../backup/backup-file.js';
import { FolderStore } from '../../drivers/files/folder-store.js';
import { checkRows, verifyFiles } from '../files/backup-files.js';
import { complain, say } from '../program/terminal.js';
import { isPlainName, refusal } from './app-folder.js';

export const FILES = 'files';
export const ROWS = 'rows.backup.gz';
/** Lists the app's own files, in the format of `sha256sum`. The rows have their own checksums. */
const CHECKSUMS = 'SHA256SUMS';
/** Ends the name of a backup that lacks some rows or uploads. */
export const DAMAGED = '-damaged';

/** Returns the present time in UTC, in a form that every file system accepts as a name. */
export const timeAsName = (): string => new Date().toISOString().replaceAll(':', '-');

export const isNamedWhole = (name: string): boolean => !name.endsWith(DAMAGED);

/** Returns the names of all backups, with the oldest first. */
export function listBackups(backups: string): string[] {
  const names = fs.existsSync(backups) ? fs.readdirSync(backups) : [];
  return names.filter((name) => /^\d{4}-\d\d-\d\dT[\d.-]+Z(-damaged)?$/u.test(name)).sort();
}

/** Tells the app's real data from what it has created after a start on an empty folder. */
export function identityIn(folder: string, name: string): string | undefined {
  const file = join(folder, name);
  return fs.existsSync(file) ? fs.readFileSync(file, 'utf8').trim() : undefined;
}

async function checksumLine(backup: string, name: string): Promise<string> {
  const hash = createHash('sha256');
  await pipeline(fs.createReadStream(join(backup, name)), hash);
  return `${hash.digest('hex')}  ${name}`;
}

export async function writeChecksums(backup: string, names: readonly string[]): Promise<void> {
  const lines = await Promise.all(names.map((name) => checksumLine(backup, name)));
  fs.writeFileSync(join(backup, CHECKSUMS), `${lines.join('\n')}\n`, { flush: true });
}

/** Returns the names of the app's own files in a backup. Errors: `backup-failed`. */
async function checkOwnFiles(backup: string, wanted: readonly string[]): Promise<string[]> {
  const list = join(backup, CHECKSUMS);
  if (!fs.existsSync(list)) throw refusal(`'${list}' is missing. Copy the backup again, or use another.`);
  const names: string[] = [];
  for (const line of fs.readFileSync(list, 'utf8').trimEnd().split('\n')) {
    const [, name = ''] = line.split('  ');
    const isThere = isPlainName(name) && fs.existsSync(join(backup, name));
    if (!isThere || line !== await checksumLine(backup, name)) {
      throw refusal(`'${join(backup, name)}' is missing or damaged. Copy the backup again, or use another.`);
    }
    names.push(name);
  }
  const lacking = wanted.find((name) => !names.includes(name));
  if (lacking === undefined) return names;
  throw refusal(`'${backup}' was made without '${lacking}'. Use another backup, or leave that file out of --include.`);
}

export interface CheckedBackup {
  readonly rows: BackupReport;
  readonly ownFiles: readonly string[];
  /** False if some rows or uploads are missing, which the check has printed. */
  readonly isWhole: boolean;
}

/** Reads all of a backup, and throws if it is useless or cannot be read. */
export async function checkBackup(
  backups: string, name: string, wanted: readonly string[],
): Promise<CheckedBackup> {
  const backup = join(backups, name);
  const ownFiles = await checkOwnFiles(backup, wanted);
  const rows = await checkRows(join(backup, ROWS));
  if (rows.caution !== undefined) complain(`CAREFUL: ${rows.caution}`);
  for (const space of rows.damaged) complain(`damaged: ${space}`);
  const uploads = await verifyFiles(rows.files, new FolderStore(join(backups, FILES)));
  say(`Spaces: ${rows.spaces}. ${uploads.sentence}`);
  const hasAllRows = rows.caution === undefined && rows.damaged.length === 0;
  return { rows, ownFiles, isWhole: hasAllRows && uploads.missing.length === 0 };
}
