/**
 * `oxbow app backup` saves an app's rows, uploads and own files. A backup gets its name only once
 * it has been read back and restored on trial, and older ones are deleted only after that.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { ensureFolder, removePath, renameOver, syncFile, syncFolder } from '@oxbow/sdk/internal/disk';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { backupData } from '../../backup/backup-data.js';
import { saveBackup, type BackupReport, type SavedBackup } from '../../backup/backup-file.js';
import type { PieceSource } from '../../backup/file-copying.js';
import { isFirstHistory } from '../../space/ledger/history-ids.js';
import { fetchBackup } from '../asking/fetch-backup.js';
import { openFolder, pruneFiles, saveFiles } from '../files/backup-files.js';
import { dataSources, nodeSource } from '../files/sources.js';
import { BACKUP_STEPS, withProgress } from '../program/progress.js';
import { complain, say } from '../program/terminal.js';
import {
  ADMIN_URL, checkFolders, explained, ownFilesOf, refusal, RESTORE_MARK, runHook, SYNC, whileLocked,
  type AppFlags,
} from './app-folder.js';
import {
  checkBackup, FILES, hasFlaw, historyOf, identityIn, listBackups, ROWS, timeAsName,
  writeChecksums, writeNextNumber, type CheckedBackup, type Flaw,
} from './backup-folder.js';
import { tryRestore } from './staging.js';

export interface AppBackupFlags extends AppFlags {
  readonly backupsKept: string;
  readonly adminTokenFile?: string;
}

interface Saved {
  readonly name: string;
  readonly flaw: Flaw;
  readonly history: string;
}

/** A backup has this name while it is written or deleted. */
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
      throw ofOtherData(flags);
    }
    const saved = await save(flags);
    await deleteOldBackups(saved, flags);
    const path = join(backups, saved.name);
    if (saved.flaw === '') return say(`Saved ${path}`);
    process.exitCode = EXIT_CAREFUL;
    const what = saved.flaw === '-damaged' ? 'lacks what is listed above' : 'is saved, but the trial of its restore has failed';
    complain(`CAREFUL: ${path} ${what}. No good backup was deleted.`);
  });
}

const ofOtherData = ({ folder, backups }: AppFlags): OxbowError =>
  refusal(`The backups in '${backups}' were made of other data than '${folder}' has now. If the data ` +
    'was lost, restore it. If you meant to start over, move those backups away.');

function backupsOfThisData({ folder, backups, identity }: AppFlags): string[] {
  const present = identityIn(folder, identity);
  return listBackups(backups)
    .filter((name) => identityIn(join(backups, name), identity) === present);
}

/** Returns the names of the readable backups with the app's identity, by their histories. */
async function historiesOfThisData(flags: AppFlags): Promise<ReadonlyMap<string, string[]>> {
  const histories = new Map<string, string[]>();
  for (const name of backupsOfThisData(flags)) {
    const history = await historyOf(join(flags.backups, name));
    if (history !== undefined) histories.set(history, [...histories.get(history) ?? [], name]);
  }
  return histories;
}

/** The app keeps its identity if it loses only its data directory. */
async function mustNotHaveStartedEmpty(history: string, flags: AppFlags): Promise<void> {
  if (!isFirstHistory(history)) return;
  const histories = await historiesOfThisData(flags);
  if (histories.size > 0 && !histories.has(history)) throw ofOtherData(flags);
}

async function save(flags: AppBackupFlags): Promise<Saved> {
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
    await mustNotHaveStartedEmpty(rows.cluster, flags);
    await saveFiles(rows.files, sources, openFolder(join(backups, FILES), { isMade: true }));
    writeNextNumber(backups, UNFINISHED);
    await saveOwnFiles(unfinished, ownFiles, flags);
    const flaw = await flawOf(await checkBackup(backups, UNFINISHED, ownFiles, sources), flags);
    const name = time + flaw;
    renameOver(unfinished, join(backups, name));
    syncFolder(backups);
    return { name, flaw, history: rows.cluster };
  } finally {
    removePath(unfinished);
  }
}

/** A backup whose trial fails is kept, because the cause may be only the hook or the disk. */
async function flawOf(checked: CheckedBackup, flags: AppFlags): Promise<Flaw> {
  if (!checked.isWhole) return '-damaged';
  try {
    await tryRestore(UNFINISHED, checked, flags);
    say('A trial restore has succeeded.');
    return '';
  } catch (error) {
    complain(errorMessage(explained(error)));
    return '-untested';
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

/**
 * A backup replaces only those of its own history, because another one has work that it lacks. If
 * it has a flaw, it replaces only those with the same flaw.
 */
async function deleteOldBackups(
  { name: latest, flaw, history }: Saved, flags: AppBackupFlags,
): Promise<void> {
  const { backups, backupsKept } = flags;
  const histories = await historiesOfThisData(flags);
  const others = histories.get(history)?.filter((name) => name !== latest) ?? [];
  const newestGood = others.filter((name) => hasFlaw(name, '')).reverse().slice(0, Number(backupsKept) - 1);
  const old = others.filter((name) => (flaw === '' ? !newestGood.includes(name) : hasFlaw(name, flaw)));
  for (const name of old) {
    // A folder that is half deleted must not have the name of a backup.
    renameOver(join(backups, name), join(backups, UNFINISHED));
    syncFolder(backups);
    removePath(join(backups, UNFINISHED));
  }

  const kept = listBackups(backups);
  const foreign = kept.filter((name) => name !== latest && !others.includes(name));
  if (foreign.length > 0) {
    say(`These backups are from before a restore, of other data or unreadable, so they stay until you delete them: ${foreign.join(', ')}`);
  }
  try {
    const rows = kept.map((name) => join(backups, name, ROWS));
    await pruneFiles(join(backups, FILES), rows.filter((file) => fs.existsSync(file)));
  } catch (cause) {
    throw refusal(`${latest} is saved, but unused uploads could not be deleted. ${errorMessage(cause)} ` +
      'If an older backup is damaged, delete its folder.');
  }
}
