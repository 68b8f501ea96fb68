/**
 * `oxbow app restore` brings back a backup, and deletes nothing. It builds the new data beside the
 * present data, and swaps them only when that has worked. It swaps what is in the app's folder
 * rather than the folder itself, which may be a mounted volume.
 */
import * as fs from 'node:fs';
import { basename, join } from 'node:path';
import { ensureFolder, removePath, renameOver, syncFile, syncFolder } from '@oxbow/sdk/internal/disk';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { restoreData } from '../../backup/backup-data.js';
import { lockData, type DataLock } from '../../drivers/disk/data-lock.js';
import { filesIn, FolderStore } from '../../drivers/files/folder-store.js';
import type { RecoveryMode } from '../../space/ledger/history-ids.js';
import { restoreFiles } from '../files/backup-files.js';
import { withProgress } from '../program/progress.js';
import { say } from '../program/terminal.js';
import {
  ADMIN_URL, checkFolders, explained, ownFilesOf, refusal, RESTORE_MARK, runHook, SYNC, whileLocked,
  type AppFlags,
} from './app-folder.js';
import {
  checkBackup, FILES, identityIn, isNamedWhole, listBackups, ROWS, timeAsName, type CheckedBackup,
} from './backup-folder.js';

export interface AppRestoreFlags extends AppFlags {
  readonly acceptDamage?: boolean;
  readonly withoutRecovery?: boolean;
  readonly hold?: boolean;
  readonly dryRun?: boolean;
}

const STAGED = 'restoring';
/** SQLite would apply a journal that a crash has left behind to the restored database. */
const JOURNALS = ['-journal', '-wal', '-shm'];

export async function restoreApp(asked: string | undefined, flags: AppRestoreFlags): Promise<void> {
  const { folder, backups } = flags;
  const mode = recoveryModeOf(flags);
  checkFolders(flags);
  mustHaveNoLinks(flags);
  const name = chooseBackup(asked, flags);
  if (flags.dryRun === true) {
    await mustBeUsable(name, flags);
    return say('The backup can be restored. Nothing was changed.');
  }

  await whileLocked(folder, async () => {
    const staged = join(folder, STAGED);
    const lock = await lockOutApp(folder);
    try {
      removePath(staged);
      const ownFiles = await stage(name, staged, mode, flags).catch((error: unknown) => {
        throw withUnchangedData(explained(error));
      });
      swapIn(staged, ownFiles, folder);
    } finally {
      removePath(staged);
      await lock.release();
    }
  });
  say(`Restored ${join(backups, name)}`);
  if (mode === 'hold') say('New work is held until you end the recovery, or its waiting period is over.');
}

function recoveryModeOf({ withoutRecovery, hold }: AppRestoreFlags): RecoveryMode | undefined {
  if (withoutRecovery !== true) return hold === true ? 'hold' : 'recover';
  if (hold === true) throw new OxbowError('config-invalid', 'Give either --hold or --without-recovery.');
  return undefined;
}

/** The swap would replace a link by a plain entry, and so move the data to another disk unasked. */
function mustHaveNoLinks(flags: AppFlags): void {
  const data = join(flags.folder, SYNC);
  const ownFiles = ownFilesOf(flags).map((name) => join(flags.folder, name));
  const link = [data, filesIn(data), ...ownFiles]
    .find((path) => fs.lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink());
  if (link === undefined) return;
  throw refusal(`'${link}' is a symbolic link to '${fs.readlinkSync(link)}', and a restore would replace the ` +
    'link instead of writing there. Stop the app, remove only the link, and restore again. Before you start ' +
    `the app, you can move the restored '${basename(link)}' to a new place and link to it. Your data is unchanged.`);
}

function chooseBackup(asked: string | undefined, { backups, identity }: AppFlags): string {
  const names = listBackups(backups);
  // Never fall back to an older backup silently, because that would lose more than is necessary.
  const name = asked === undefined ? names.at(-1) : basename(asked);
  if (name === undefined) throw refusal(`There is no backup in '${backups}'. Copy yours there.`);
  if (!names.includes(name)) throw refusal(`'${backups}' has no backup ${name}. ${howToChoose(backups)}`);
  const identities = new Set(names.map((each) => identityIn(join(backups, each), identity)));
  if (asked === undefined && identities.size > 1) {
    throw refusal(`These backups have different secrets or IDs in '${identity}', so the newest may be of an ` +
      `app that had started empty. ${howToChoose(backups)}`);
  }
  return name;
}

const howToChoose = (backups: string): string =>
  ['To choose a backup, add its name to the command:', ...listBackups(backups)].join('\n  ');

async function lockOutApp(folder: string): Promise<DataLock> {
  try {
    return await lockData(join(folder, SYNC));
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code !== 'data-in-use') throw error;
    throw new OxbowError(error.code, 'The app is running. Stop it first.');
  }
}

const withUnchangedData = (error: unknown): unknown => (error instanceof OxbowError
  ? new OxbowError(error.code, `${error.message}\nYour data is unchanged.`, { cause: error.cause })
  : error);

async function mustBeUsable(name: string, flags: AppRestoreFlags): Promise<CheckedBackup> {
  const { backups, acceptDamage } = flags;
  const backup = join(backups, name);
  say(`Checking ${backup}`);
  const checked = await checkBackup(backups, name, ownFilesOf(flags));
  if ((checked.isWhole && isNamedWhole(name)) || acceptDamage === true) return checked;
  throw refusal(`${backup} lacks some rows or uploads. To restore the rest, add --accept-damage. ` +
    howToChoose(backups));
}

/** Builds the restored data in `staged`, and returns the names of the app's own files there. */
async function stage(
  name: string, staged: string, mode: RecoveryMode | undefined, flags: AppRestoreFlags,
): Promise<readonly string[]> {
  const { backups, acceptDamage } = flags;
  const backup = join(backups, name);
  const { rows, ownFiles } = await mustBeUsable(name, flags);

  ensureFolder(staged);
  const data = join(staged, SYNC);
  await withProgress({ waiting: 'Restoring' }, (progress) =>
    restoreData(join(backup, ROWS), data, progress, mode));
  const uploads = await restoreFiles(rows.files, new FolderStore(join(backups, FILES)), data);
  // The uploads that the server had already lost were not part of the check.
  if (uploads.missing.some(({ file }) => !file.isLost) && acceptDamage !== true) {
    throw refusal(`Uploads have vanished from '${join(backups, FILES)}' since the check. Restore again.`);
  }
  for (const file of ownFiles) {
    fs.copyFileSync(join(backup, file), join(staged, file));
    fs.chmodSync(join(staged, file), 0o600);
    syncFile(join(staged, file));
  }
  await runHook(flags, 'prepare', staged);
  return ownFiles;
}

function swapIn(staged: string, ownFiles: readonly string[], folder: string): void {
  const mark = join(folder, RESTORE_MARK);
  const wasInterrupted = fs.existsSync(mark);
  fs.writeFileSync(mark, '');
  syncFolder(folder);
  const obstacle = moveAside(ownFiles, folder);
  if (obstacle !== undefined) {
    // The mark would keep the app from starting, although its data is as before.
    if (!wasInterrupted) fs.unlinkSync(mark);
    syncFolder(folder);
    throw withUnchangedData(obstacle);
  }
  for (const name of [SYNC, ...ownFiles]) renameOver(join(staged, name), join(folder, name));
  syncFolder(folder);
  fs.unlinkSync(mark);
  syncFolder(folder);
}

/** Moves all of the present data, or else none of it and returns why. */
function moveAside(ownFiles: readonly string[], folder: string): OxbowError | undefined {
  const journals = ownFiles.flatMap((name) => JOURNALS.map((ending) => name + ending));
  const present = [SYNC, ...ownFiles, ...journals, ADMIN_URL]
    .filter((name) => fs.existsSync(join(folder, name)));
  const aside = join(folder, `before-restore-${timeAsName()}`);
  const moved: string[] = [];
  try {
    ensureFolder(aside);
    for (const name of present) {
      renameOver(join(folder, name), join(aside, name));
      moved.push(name);
    }
  } catch (error) {
    for (const name of moved) renameOver(join(aside, name), join(folder, name));
    removePath(aside);
    return refusal(`Cannot move the present data aside: ${errorMessage(error)}. If a volume or a file is ` +
      `mounted inside '${folder}', unmount it, and mount that whole folder instead.`);
  }
  syncFolder(aside);
  // On a new machine, the data directory has nothing but the lock of this command.
  const isNew = moved.length === 1 && fs.readdirSync(join(aside, SYNC)).every((name) => name === 'lock');
  if (isNew) removePath(aside);
  else say(`The earlier data is in ${aside}. Delete it when you no longer need it.`);
  return undefined;
}
