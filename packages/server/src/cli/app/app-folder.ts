/**
 * The folder in which an app with its own server keeps everything. Beside the app's own files, such
 * as its accounts and secrets, it has the entries that are named here. The app has to know these
 * names too, so they are a stored format (docs/reference/backups.md).
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { lockFolder } from '@oxbow/sdk/internal/disk';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';

/** The data directory of the sync server. */
export const SYNC = 'sync';
/** The running app writes the address of its admin routes into this file. */
export const ADMIN_URL = 'admin-url';
/**
 * Exists while a restore replaces the other entries, which don't belong together meanwhile. It has
 * the name of the folder into which the earlier data goes.
 */
export const RESTORE_MARK = 'restore-unfinished';
/** A restore, or a trial of one, builds the restored data here. */
export const STAGED = 'restoring';
const LOCK = 'backup-lock';

export interface AppFlags {
  readonly folder: string;
  readonly backups: string;
  readonly identity: string;
  readonly include?: readonly string[];
  readonly emptyTables?: readonly string[];
  readonly hook?: string;
}

export const refusal = (message: string): OxbowError => new OxbowError('backup-failed', message);

export const isPlainName = (name: string): boolean => /^\w[\w.-]*$/u.test(name);

/** Returns the names of the app's own files. Errors: `config-invalid`. */
export function ownFilesOf({ identity, include = [] }: AppFlags): string[] {
  const names = [...new Set([...include, identity])];
  const wrong = names.find((name) => !isPlainName(name) || name === SYNC);
  if (wrong === undefined) return names;
  const message = `Cannot take '${wrong}' along. Name a file that is directly in the app's folder.`;
  throw new OxbowError('config-invalid', message);
}

/** Errors: `config-invalid`. */
export function checkFolders({ folder, backups }: AppFlags): void {
  if ((resolve(backups) + sep).startsWith(resolve(folder) + sep)) {
    const message = `Keep the backups in a folder outside '${folder}', or you would lose both together.`;
    throw new OxbowError('config-invalid', message);
  }
  // The app could not read what another user, such as root, has written.
  const owner = fs.statSync(folder, { throwIfNoEntry: false })?.uid;
  if (owner !== undefined && process.getuid && owner !== process.getuid()) {
    throw new OxbowError('config-invalid', `Run this as the user who owns '${folder}', whose ID is ${owner}.`);
  }
}

/**
 * Lets only one backup or restore work on the folder. The lock is not among the backups, because
 * it is a socket, which would get in the way of copying them.
 */
export async function whileLocked(folder: string, work: () => Promise<void>): Promise<void> {
  try {
    const lock = await lockFolder(join(folder, LOCK));
    if ('holder' in lock) throw refusal('Another backup or restore is running. Wait until it has ended.');
    await work().finally(() => lock.release());
  } catch (error) {
    throw explained(error);
  }
}

/** Turns an error of the file system into one with a cure, and leaves all others as they are. */
export function explained(error: unknown): unknown {
  if (error instanceof OxbowError || !(error instanceof Error) || !('syscall' in error)) return error;
  return refusal(`${errorMessage(error)}. Check that the disk has room, and that this user may use it.`);
}

/** Runs the app's own part of a backup or a restore. Errors: `backup-failed`. */
export async function runHook(
  { hook }: AppFlags, step: 'save' | 'prepare', folder: string,
): Promise<void> {
  if (hook === undefined) return;
  const child = spawn(process.execPath, [resolve(hook), step, resolve(folder)], { stdio: 'inherit' });
  await once(child, 'exit');
  if (child.exitCode === 0) return;
  const how = child.signalCode === null ? 'has failed' : `was ended by ${child.signalCode}`;
  throw refusal(`The step '${step}' of '${hook}' ${how}.`);
}
