/**
 * The part of `oxbow backup` and `oxbow restore` that is about files. Their bytes lie in a folder
 * beside the backups, which has the layout of a server's folder. Many backups share it.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { ensureFolder } from '@oxbow/sdk/internal/disk';
import { errorMessage, OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { give, ownerOf } from '../../backup/backup-data.js';
import {
  called, checkFile, copyFiles, deleteFolders, forAllFiles, skippingUnreadable, sourceOf,
  type FilesCopied, type PieceSource,
} from '../../backup/file-copying.js';
import type { BackedUpFile } from '../../backup/backup-contents.js';
import { verifyBackup, type BackupInput, type BackupReport } from '../../backup/backup-file.js';
import { dataOfProcess, otherProcesses } from '../../drivers/disk/process-data.js';
import { filesIn, FolderStore } from '../../drivers/files/folder-store.js';
import { folderKey, type ChunkStore } from '../../files/chunk-store.js';
import { complain } from '../program/terminal.js';
import { dataSources } from './sources.js';
import { withProgress } from '../program/progress.js';
import type { NamedFile } from './sources.js';

const EXIT_CAREFUL = 2;

/** A small file mostly waits for the disk, so a command writes several at once. */
const targetFolder = (path: string): FolderStore => new FolderStore(path, { writers: 16 });

/** Errors: `config-invalid`. */
export function openFolder(path: string, { isMade }: { isMade: boolean }): FolderStore {
  if (path.includes('://')) {
    throw new OxbowError('config-invalid', 'Here --files names a folder. The S3 store of the server is --files-store.');
  }
  try {
    if (isMade) ensureFolder(path);
    fs.opendirSync(path).closeSync();
    return targetFolder(path);
  } catch (cause) {
    throw new OxbowError('config-invalid', `Cannot use the folder '${path}' of --files: ${errorMessage(cause)}.`, { cause });
  }
}

/** The missing files have been named on standard error. */
export interface FilesDone extends Pick<FilesCopied<BackedUpFile>, 'missing'> {
  readonly sentence: string;
}

export async function saveFiles(
  files: readonly BackedUpFile[], from: readonly PieceSource[], to: ChunkStore,
): Promise<FilesDone> {
  const stored = files.filter(({ isLost }) => !isLost);
  const { copied, kept, missing } = await copy(stored, from.map(skippingUnreadable), to);
  return { missing, sentence: `Files: ${copied} copied, ${kept} were there already${tellMissing(missing)}.` };
}

/** `to`: a data directory, or an S3 store. */
export async function restoreFiles(
  files: readonly BackedUpFile[], from: ChunkStore | undefined, to: string | ChunkStore,
): Promise<FilesDone> {
  const store = typeof to === 'string' ? targetFolder(filesIn(to)) : to;
  const { copied, kept, missing } = await copy(files, from ? [backupSource(from)] : [], store)
    .finally(() => typeof to === 'string' && handOver(to));
  return { missing, sentence: `Files: ${copied} restored, ${kept} were there already${tellMissing(missing)}.` };
}

/** Only the operator may decide to do without a file that is there but cannot be read. */
const backupSource = (folder: ChunkStore): PieceSource => (file, piece) =>
  sourceOf(folder)(file, piece).catch((cause: unknown) => {
    if (!(cause instanceof OxbowError)) throw cause;
    const cure = `If that cannot be repaired, move '${folderKey(file)}' out of that folder, and the file counts as missing.`;
    throw new OxbowError(cause.code, `${cause.message} ${cure}`);
  });

/** Copies the files of a server's other processes into the folder of the first one. */
export async function gatherFiles(files: readonly BackedUpFile[], data: string): Promise<void> {
  const hasFiles = (number: number): boolean => fs.existsSync(filesIn(dataOfProcess(data, number)));
  if (!otherProcesses(data).some(hasFiles)) return;
  const { missing } = await copy(files, dataSources(data), targetFolder(filesIn(data)))
    .finally(() => handOver(data));
  tellMissing(missing);
}

/** The service runs as the owner of its data directory, also if root has restored it. */
function handOver(data: string): void {
  const folder = filesIn(data);
  if (!fs.existsSync(folder)) return;
  const names = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' });
  give(ownerOf(data), [folder, ...names.map((name) => join(folder, name))]);
}

export const checkRows = (backup: BackupInput): Promise<BackupReport> =>
  withProgress({ waiting: 'Checking' }, (progress) => verifyBackup(backup, progress));

/** Repairs the damaged files that are whole in one of the `originals`. */
export async function verifyFiles(
  files: readonly BackedUpFile[], folder: ChunkStore, originals: readonly PieceSource[] = [],
): Promise<FilesDone> {
  let bytes = 0;
  const { kept, copied, missing } = await withProgress({ waiting: 'Checking files' }, (progress) => {
    const read: PieceSource = async (file, piece) => {
      const found = await backupSource(folder)(file, piece);
      progress('reading', bytes += found?.length ?? 0);
      return found;
    };
    const stored = files.filter(({ isLost }) => !isLost);
    // Errors are counted for each file, because no number of failed repairs may cost the backup.
    return forAllFiles(stored, (file) =>
      checkFile(file, folder, read, originals.map(skippingUnreadable)));
  });
  if (copied > 0) complain(`Damaged files among the backups that were copied again: ${copied}. Check that disk.`);
  return { missing, sentence: `Files: ${kept + copied} are whole${tellMissing(missing)}.` };
}

/**
 * Deletes the files that none of these backups needs, and returns a sentence. A file that was saved
 * after all of them stays, because it belongs to a backup that is running or not listed.
 */
export async function pruneFiles(path: string, backups: readonly BackupInput[]): Promise<string> {
  const needed = new Set<string>();
  // A row that cannot be decoded may name any file of its space.
  const damaged = new Set<string>();
  for (const backup of backups) {
    const report = await checkRows(backup);
    for (const file of report.files) needed.add(folderKey(file));
    for (const space of report.damaged) damaged.add(space);
  }
  const folder = openFolder(path, { isMade: false });
  const savedAt = (file: string): number | undefined =>
    fs.statSync(file, { throwIfNoEntry: false })?.mtimeMs;
  // A backup from a pipe has no date.
  const lastAt = Math.max(...backups.map((backup) =>
    (typeof backup === 'string' ? savedAt(backup) : undefined) ?? Date.now()));
  let [deleted, newer] = [0, 0];
  for (const space of await called<readonly SpaceId[]>((done) => folder.spaces(done)) ?? []) {
    if (damaged.has(space)) continue;
    deleted += await deleteFolders(folder, space, (place) => {
      const key = folderKey({ space, place });
      if (needed.has(key)) return true;
      const isNewer = (savedAt(join(path, key)) ?? 0) > lastAt;
      if (isNewer) newer += 1;
      return isNewer;
    });
  }
  return `Files: ${deleted} deleted${newer === 0 ? '' : `, ${newer} kept because they are newer than these backups`}.`;
}

async function copy(
  files: readonly BackedUpFile[], from: readonly PieceSource[], to: ChunkStore,
): Promise<FilesCopied<BackedUpFile>> {
  let bytes = 0;
  try {
    return await withProgress({ waiting: 'Copying files' }, (progress) =>
      copyFiles(files, from, to, (more) => progress('writing', bytes += more)));
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    const what = error.code === 'files-disk-full' ? 'There is no room for all files' : 'Not all files were copied';
    throw new OxbowError(error.code, `${what}. ${error.message}`, { cause: error.cause });
  }
}

/** Returns the end of a sentence. */
export function tellMissing(missing: FilesCopied<NamedFile>['missing']): string {
  if (missing.length === 0) return '';
  for (const { file: { space, id, place }, why } of missing) {
    const folder = place === undefined ? '' : ` (${folderKey({ space, place })})`;
    complain(`missing: ${id} of '${space}'${folder}. ${why}`);
  }
  process.exitCode = EXIT_CAREFUL;
  complain(`CAREFUL: ${missing.length} files are missing.`);
  return `, ${missing.length} missing`;
}
