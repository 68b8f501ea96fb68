/**
 * Allows only one process per data directory, also when the processes run in different containers.
 */
import * as fs from 'node:fs';
import { join, resolve } from 'node:path';
import { lockFolder, type FolderLock } from '@oxbow/sdk/internal/disk';
import { OxbowError } from '@oxbow/sdk/internal';
import { shellWord } from '../process/printable.js';
import { ensureData } from './process-data.js';

export type DataLock = FolderLock;

const FOLDER = 'lock';

/**
 * Locks the directory, and creates it if it is missing. Errors: `data-in-use` (names the process
 * id), `data-unavailable`.
 */
export async function lockData(directory: string): Promise<DataLock> {
  try {
    ensureData(directory);
    const lock = await lockFolder(join(directory, FOLDER));
    if ('holder' in lock) throw inUse(directory, lock.holder);
    return lock;
  } catch (error) {
    if (error instanceof OxbowError) throw error;
    const why = error instanceof Error ? error.message : String(error);
    const message = `Cannot use the data directory '${directory}': ` + (ofAnother(directory, error) ??
      `${why}. It must be a writable folder on a local file system.`);
    throw new OxbowError('data-unavailable', message, { cause: error });
  }
}

/**
 * Explains why access was denied, because the system does not. Usually root has run a command that
 * created the folder.
 */
function ofAnother(directory: string, error: unknown): string | undefined {
  const isDenied = error instanceof Error && 'code' in error && error.code === 'EACCES';
  const path = [join(directory, FOLDER), directory].find((each) => fs.existsSync(each));
  if (!isDenied || path === undefined) return undefined;
  const [user, group, owner] = [process.geteuid?.(), process.getegid?.(), fs.statSync(path).uid];
  if (owner === user) return undefined;
  return `'${resolve(path)}' belongs to user ${owner}, and this process runs as user ${user}. ` +
    `Give it the directory: \`chown -R ${user}:${group} ${shellWord(resolve(directory))}\`.`;
}

function inUse(directory: string, holder: string): OxbowError {
  return new OxbowError(
    'data-in-use',
    `Cannot open the data directory '${directory}': process ${holder} is using it. ` +
      `Stop that process, or give this one a directory of its own.`,
  );
}
