/**
 * Builds restored data beside the app's present data. A restore then swaps the two, whereas each
 * backup only finds out whether this works, so that nobody learns the opposite on the worst day.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { ensureFolder, removePath, syncFile } from '@oxbow/sdk/internal/disk';
import { sizeOfFile } from '@oxbow/sdk/internal';
import { restoreData } from '../../backup/backup-data.js';
import type { BackupReport } from '../../backup/backup-file.js';
import { EmptiedTables } from '../../backup/emptied-tables.js';
import { FolderStore } from '../../drivers/files/folder-store.js';
import { reservedBytes, sizeText } from '../../drivers/process/disk-room.js';
import type { RecoveryMode } from '../../space/ledger/history-ids.js';
import { restoreFiles } from '../files/backup-files.js';
import { withProgress } from '../program/progress.js';
import { refusal, runHook, STAGED, SYNC, type AppFlags } from './app-folder.js';
import { FILES, ROWS, type CheckedBackup } from './backup-folder.js';

/** Fills the folder `STAGED`, and returns how many rows `--empty-tables` has left out. */
export async function stage(
  name: string, { rows, ownFiles }: CheckedBackup, mode: RecoveryMode | undefined,
  flags: AppFlags & { readonly acceptDamage?: boolean },
): Promise<number> {
  const { folder, backups, emptyTables, acceptDamage } = flags;
  const backup = join(backups, name);
  const staged = join(folder, STAGED);
  const data = join(staged, SYNC);
  ensureFolder(staged);
  const emptied = emptyTables && await EmptiedTables.in(join(backup, ROWS), emptyTables);
  await withProgress({ waiting: 'Restoring' }, (progress) =>
    restoreData(join(backup, ROWS), data, progress, { mode, emptied }));
  const uploads = await restoreFiles(rows.files, new FolderStore(join(backups, FILES)), data);
  // The uploads that the server had already lost were not part of the check.
  if (uploads.missing.some(({ file }) => !file.isLost) && acceptDamage !== true) {
    throw refusal(`Uploads have vanished from '${join(backups, FILES)}' since the check. Try again.`);
  }
  for (const file of ownFiles) {
    fs.copyFileSync(join(backup, file), join(staged, file));
    fs.chmodSync(join(staged, file), 0o600);
    syncFile(join(staged, file));
  }
  await runHook(flags, 'prepare', staged);
  return emptied?.rows ?? 0;
}

/** Restores the backup without the swap, and deletes the result. Throws if a restore would. */
export async function tryRestore(
  name: string, checked: CheckedBackup, flags: AppFlags,
): Promise<void> {
  const { folder, backups } = flags;
  const staged = join(folder, STAGED);
  // An upload that the server had lost is no fault of this backup.
  const files = checked.rows.files.filter(({ isLost }) => !isLost);
  const rows = { ...checked.rows, files };
  const ownBytes = checked.ownFiles
    .reduce((sum, file) => sum + fs.statSync(join(backups, name, file)).size, 0);
  try {
    removePath(staged);
    mustHaveRoom(folder, restoredBytes(rows) + ownBytes);
    await stage(name, { ...checked, rows }, 'recover', flags);
  } finally {
    removePath(staged);
  }
}

/** The pages of a state can be half empty. */
const restoredBytes = ({ bytes, files }: BackupReport): number =>
  files.reduce((sum, { id }) => sum + sizeOfFile(id), 2 * bytes);

/** The running app writes to the same disk, and would stop if the trial filled it. */
function mustHaveRoom(folder: string, bytes: number): void {
  const { blocks, bavail, bsize } = fs.statfsSync(folder);
  const needed = bytes + reservedBytes(blocks * bsize);
  const free = bavail * bsize;
  // A file system without a size limit reports 0 blocks.
  if (blocks === 0 || free >= needed) return;
  throw refusal(`There is no room for a restore in '${folder}'. It needs ${sizeText(needed)} with the ` +
    `server's reserve, and ${sizeText(free)} are free. Make room, or use a larger disk.`);
}
