/**
 * Creates folders that only their owner can read, whatever the umask is, because they contain data
 * of users.
 *
 * Node's own `recursive` option never returns if a parent exists but accepts no folders, as under
 * `/proc` (v20.20 tries the parent again and again). So the parents are created one by one.
 */
import * as fs from 'node:fs';
import { dirname, resolve } from 'node:path';
import { syncFolder } from './disk-sync.js';

const OWNER_ONLY = 0o700;

interface FolderOptions {
  /**
   * By default, the parent of a new folder is synced, because a power cut could otherwise take the
   * folder away with all that was synced in it. That blocks, so busy callers do it themselves.
   */
  readonly syncs?: boolean;
}

/**
 * Creates the folder, readable only by its owner. Missing parents get the mode that the umask
 * gives. Does nothing if the folder exists. Throws the system's error, such as EACCES or ENOTDIR.
 */
export const ensureFolder = (path: string, options: FolderOptions = {}): void =>
  ensure(path, () => OWNER_ONLY, options);

/**
 * Like `ensureFolder`, for a folder inside one that this program has created. If the operator lets
 * a group read the outer folder, the group can read this one, too.
 */
export const ensureSubfolder = (path: string, options: FolderOptions = {}): void =>
  ensure(path, (parent) => OWNER_ONLY | (groupBits(parent) & 0o050), options);

/** The mode for new files in a folder that this program has created. */
export const fileModeIn = (folder: string): number => 0o600 | (groupBits(folder) & 0o040);

function ensure(path: string, modeIn: (parent: string) => number, options: FolderOptions): void {
  const full = resolve(path);
  if (isFolder(full)) return;
  const parent = dirname(full);
  if (parent !== full) ensure(parent, () => 0o777, options);
  try {
    fs.mkdirSync(full, { mode: modeIn(parent) });
  } catch (error) {
    // Another process may have created it in the meantime.
    if (!isFolder(full)) throw error;
  }
  try {
    if (options.syncs !== false) syncFolder(parent);
  } catch (error) {
    // Only a user who may list a folder can sync it.
    if (Object(error).code !== 'EACCES') throw error;
  }
}

const isFolder = (path: string): boolean =>
  fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === true;

/**
 * The rights that the operator has given to the folder's group. 0 if every user can read the
 * folder, because then nobody has chosen the rights of the group.
 */
function groupBits(folder: string): number {
  const { mode } = fs.statSync(folder);
  return (mode & 0o007) === 0 ? mode & 0o070 : 0;
}
