/**
 * Makes sure that files and their names are on disk (fsync). Most of these functions block the
 * event loop, because they are called rarely and the caller waits anyway. Those for large files and
 * busy folders do not.
 */
import * as fs from 'node:fs';
import { open, type FileHandle } from 'node:fs/promises';
import { promisify } from 'node:util';

export function syncFile(path: string): void {
  const descriptor = fs.openSync(path, 'r+');
  try {
    fs.fsyncSync(descriptor);
  } finally {
    fs.closeSync(descriptor);
  }
}

/** Yarn's Plug'n'Play replaces Node's `FileHandle` by one without `sync` and `datasync`. */
const syncOpenFile = (file: FileHandle): Promise<void> => promisify(fs.fsync)(file.fd);

export async function syncLargeFile(path: string): Promise<void> {
  const file = await open(path, 'r+');
  try {
    await syncOpenFile(file);
  } finally {
    await file.close();
  }
}

/**
 * Makes sure that changes of the names in this folder are on disk: files that were created, renamed
 * or removed there.
 */
export function syncFolder(path: string): void {
  let descriptor: number | undefined;
  try {
    descriptor = fs.openSync(path, 'r');
    fs.fsyncSync(descriptor);
  } catch (error) {
    if (!hasNoFolderSync(error)) throw error;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}

/** Like `syncFolder`, but does not block the event loop. */
export async function syncBusyFolder(path: string): Promise<void> {
  let folder: Awaited<ReturnType<typeof open>> | undefined;
  try {
    folder = await open(path, 'r');
    await syncOpenFile(folder);
  } catch (error) {
    if (!hasNoFolderSync(error)) throw error;
  } finally {
    await folder?.close();
  }
}

/**
 * The codes of systems that cannot sync a folder: Windows (EPERM), and some network and shared
 * folders elsewhere (EINVAL). There a program has no other way to make sure that new file names are
 * on disk, so these errors are ignored. NTFS keeps file names in its own journal. Errors of the
 * disk itself have other codes, such as EIO and ENOSPC.
 */
const NO_FOLDER_SYNC = new Set(['EPERM', 'EISDIR', 'EINVAL', 'ENOTSUP']);

function hasNoFolderSync(error: unknown): boolean {
  return error instanceof Error && 'code' in error && NO_FOLDER_SYNC.has(String(error.code));
}
