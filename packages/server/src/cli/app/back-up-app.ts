/**
 * `oxbow app backup` saves an app's rows, uploads and own files. A backup gets its name only once
 * it has been read back, and older ones are deleted only after that.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { ensureFolder, removePath, renameOver, syncFile, syncFolder } from '@oxbow/sdk/internal/disk';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { backupData } from '../../backup/backup-data.js';
import { saveBackup, type BackupReport, type SavedBackup } from '../../backup/backup-file.js';
import type { PieceSource } from '../../backup/file-copying.js';
import { fetchBackup } from '../asking/fetch-backup.js';
import { openFolder, pruneFiles, saveFiles } from '../files/backup-files.js';
import { dataSources, nodeSource } from '../files/sources.js';
import { BACKUP_STEPS, withProgress } from '../program/progress.js';
import { complain, say } from '../program/terminal.js';
import {
  ADMIN_URL, checkFolders, ownFilesOf, refusal, RESTORE_MARK, runHook, SYNC, whileLocked,
  type AppFlags,
} from './app-folder.js';
import {
  checkBackup, DAMAGED, FILES, identityIn, isNamedWhole, listBackups, ROWS, timeAsName,
  writeChecksums,
} from './backup-folder.js';

export interface AppBackupFlags extends AppFlags {
  readonly backupsKept: string;
  readonly adminTokenFile?: string;
}

const UNFINISHED = 'unfinished';
const EXIT_CAREFUL = 2;

export async function backUpApp(flags: AppBackupFlags): Promise<void> {
  const { folder, backups, backupsKept } = flags;
  if (!/^[1-9]\d*$/u.test(backupsKept)) {
    throw new OxbowError('config-invalid', `Cannot keep '${backupsKept}' backups. Keep 1 or more.`);
  }
  checkFolders(flags);
  const isInterrupted = (): boolean => fs.existsSync(join(folder, RESTORE_MARK));
  if (!fs.existsSync(join(folder, SYNC)) && !isInterrupted()) {
    throw refusal(`There is no data in '${folder}'. Name the folder that the app uses.`);
  }
  await whileLocked(folder, async () => {
    if (isInterrupted()) throw refusal('A restore was interrupted. Finish it first.');
    if (listBackups(backups).length > 0 && backupsOfThisData(flags).length === 0) {
      throw refusal(`The backups in '${backups}' were made of other data than '${folder}' has now. If the data ` +
        'was lost, restore it. If you meant to start over, move those backups away.');
    }
    const name = await save(flags);
    await deleteOldBackups(name, flags);
    if (isNamedWhole(name)) return say(`Saved ${join(backups, name)}`);
    process.exitCode = EXIT_CAREFUL;
    complain(`CAREFUL: ${join(backups, name)} lacks what is listed above. No good backup was deleted.`);
  });
}

function backupsOfThisData({ folder, backups, identity }: AppFlags): string[] {
  const present = identityIn(folder, identity);
  return listBackups(backups)
    .filter((name) => identityIn(join(backups, name), identity) === present);
}

/** Returns the name of the new backup. */
async function save(flags: AppBackupFlags): Promise<string> {
  const { backups } = flags;
  const ownFiles = ownFilesOf(flags);
  const unfinished = join(backups, UNFINISHED);
  const time = timeAsName();
  try {
    ensureFolder(backups);
    removePath(unfinished);
    ensureFolder(unfinished);
    // The rows come first, so that each of their authors has an account in the backup.
    const { rows, sources } = await saveRows(join(unfinished, ROWS), flags);
    await saveFiles(rows.files, sources, openFolder(join(backups, FILES), { isMade: true }));
    await saveOwnFiles(unfinished, ownFiles, flags);
    const { isWhole } = await checkBackup(backups, UNFINISHED, ownFiles);
    const name = isWhole ? time : time + DAMAGED;
    renameOver(unfinished, join(backups, name));
    syncFolder(backups);
    return name;
  } finally {
    removePath(unfinished);
  }
}

/** Reads the data directory, or asks the app if that is using it. */
async function saveRows(
  to: string, { folder, adminTokenFile }: AppBackupFlags,
): Promise<{ rows: BackupReport; sources: readonly PieceSource[] }> {
  const data = join(folder, SYNC);
  try {
    const { report } = await withProgress(BACKUP_STEPS, (progress) =>
      backupData(data, to, new Date().toISOString(), { progress }));
    return { rows: report, sources: dataSources(data) };
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code !== 'data-in-use') throw error;
  }
  const urlFile = join(folder, ADMIN_URL);
  if (!fs.existsSync(urlFile)) {
    throw refusal(`The app is running, but has not written its address into '${urlFile}'. Stop it, and try again.`);
  }
  const node = { url: fs.readFileSync(urlFile, 'utf8').trim(), adminTokenFile };
  const { report } = await withProgress<SavedBackup>(BACKUP_STEPS, async (progress) =>
    saveBackup(await fetchBackup(node, ''), to, ROWS, { progress }));
  return { rows: report, sources: [nodeSource(node)] };
}

async function saveOwnFiles(
  backup: string, names: readonly string[], flags: AppFlags,
): Promise<void> {
  await runHook(flags, 'save', backup);
  for (const name of names) {
    const copy = join(backup, name);
    if (!fs.existsSync(copy)) fs.copyFileSync(join(flags.folder, name), copy);
    fs.chmodSync(copy, 0o600);
    syncFile(copy);
  }
  await writeChecksums(backup, names);
  syncFolder(backup);
}

/** A damaged backup replaces only other damaged ones. `latest` stays even if the clock is wrong. */
async function deleteOldBackups(latest: string, flags: AppBackupFlags): Promise<void> {
  const { backups, backupsKept } = flags;
  const others = backupsOfThisData(flags).filter((name) => name !== latest);
  const old = others.filter((name) => !isNamedWhole(name));
  if (isNamedWhole(latest)) {
    const newestFirst = others.filter(isNamedWhole).reverse();
    old.push(...newestFirst.slice(Number(backupsKept) - 1));
  }
  for (const name of old) removePath(join(backups, name));

  try {
    const kept = listBackups(backups).map((name) => join(backups, name, ROWS));
    await pruneFiles(join(backups, FILES), kept);
  } catch (cause) {
    throw refusal(`${latest} is saved, but unused uploads could not be deleted. ${errorMessage(cause)} ` +
      'If an older backup is damaged, delete its folder.');
  }
}
