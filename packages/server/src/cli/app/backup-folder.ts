/**
 * The folder with an app's backups. Each is a subfolder that is named after its time, and all of
 * them share the subfolder `files`, so that an upload is stored only once. A clock can be wrong, so
 * each backup also has a number, which gives their order.
 */
import { createHash } from 'node:crypto';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { OxbowError } from '@oxbow/sdk/internal';
import { importingText } from '../../admin/import-doctor.js';
import { BackupReader, type BackupReport } from '../../backup/backup-file.js';
import type { PieceSource } from '../../backup/file-copying.js';
import { FolderStore } from '../../drivers/files/folder-store.js';
import { checkRows, verifyFiles } from '../files/backup-files.js';
import { complain, say } from '../program/terminal.js';
import { isPlainName, refusal } from './app-folder.js';

export const FILES = 'files';
export const ROWS = 'rows.backup.gz';
/** Lists the app's own files, in the format of `sha256sum`. The rows have their own checksums. */
const CHECKSUMS = 'SHA256SUMS';
/** No file of the app can have this name (`isPlainName`). */
const NUMBER = '@number';
const NAME = /^\d{4}-\d\d-\d\dT[\d.-]+Z(-damaged|-untested)?$/u;

/**
 * The ending of a backup's name. A damaged one lacks some rows or uploads. An untested one has them
 * all, but the trial of its restore has failed.
 */
export type Flaw = '' | '-damaged' | '-untested';

/** Returns the present time in UTC, in a form that every file system accepts as a name. */
export const timeAsName = (): string => new Date().toISOString().replaceAll(':', '-');

export const hasFlaw = (name: string, flaw: Flaw): boolean => name.endsWith(`Z${flaw}`);

/** Returns the names of all backups in the order in which they were taken. */
export function listBackups(backups: string): string[] {
  const names = fs.existsSync(backups) ? fs.readdirSync(backups) : [];
  return names.filter((name) => NAME.test(name)).sort()
    .map((name) => ({ name, number: numberOf(join(backups, name)) }))
    .sort((a, b) => a.number - b.number).map(({ name }) => name);
}

/** Returns 0 if the backup has no number, so that it counts as older than all that have one. */
export function numberOf(backup: string): number {
  const file = join(backup, NUMBER);
  const text = fs.existsSync(file) ? fs.readFileSync(file, 'utf8').trim() : '';
  return /^\d{1,15}$/u.test(text) ? Number(text) : 0;
}

export function writeNextNumber(backups: string, name: string): void {
  const last = listBackups(backups).at(-1);
  const number = (last === undefined ? 0 : numberOf(join(backups, last))) + 1;
  fs.writeFileSync(join(backups, name, NUMBER), `${number}\n`, { flush: true });
}

/**
 * Each restore begins a new history, and so does a server that starts without data
 * (space/ledger/history-ids.ts). Returns undefined if the backup's rows cannot be read.
 */
export async function historyOf(backup: string): Promise<string | undefined> {
  try {
    const rows = await BackupReader.open(join(backup, ROWS));
    await rows.close();
    return rows.head.cluster;
  } catch (error) {
    if (error instanceof OxbowError) return undefined;
    throw error;
  }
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

/**
 * Reads all of a backup, and throws if it is useless or cannot be read. It repairs damaged uploads
 * from the `originals`, which also repairs the older backups that share them.
 */
export async function checkBackup(
  backups: string, name: string, wanted: readonly string[], originals?: readonly PieceSource[],
): Promise<CheckedBackup> {
  const backup = join(backups, name);
  const ownFiles = await checkOwnFiles(backup, wanted);
  const rows = await checkRows(join(backup, ROWS));
  if (rows.caution !== undefined) complain(`CAREFUL: ${rows.caution}`);
  for (const space of rows.damaged) complain(`damaged: ${space}`);
  const uploads = await verifyFiles(rows.files, new FolderStore(join(backups, FILES)), originals);
  say(`Spaces: ${rows.spaces}. ${uploads.sentence}`);
  if (rows.importing.length > 0) say(importingText(rows.importing));
  const hasAllRows = rows.caution === undefined && rows.damaged.length === 0;
  return { rows, ownFiles, isWhole: hasAllRows && uploads.missing.length === 0 };
}
