/**
 * Makes sure that only one process has a store file open. The lock is taken before LMDB opens the
 * file, as LMDB itself breaks when two processes with the same id use one file (see
 * disk/folder-lock.ts).
 *
 * Some file systems take no local sockets, such as FAT and some folders that a desktop shares with
 * its containers. There this lock does not work. So there is a second check: the owner's process
 * id is a record in the store, and it counts while LMDB lists that process among the readers. That
 * check cannot tell two containers apart.
 */
import type { RootDatabase } from 'lmdb';
import { OxbowError } from '../../protocol/index.js';
import { lockFolder, type FolderLock } from '../disk/index.js';
import { keyBytes } from './key-bytes.js';

export type StoreLock = FolderLock;

const OWNER_KEY = keyBytes(0, 'owner');
/** The error codes for making a socket on a file system that has none. */
const NO_SOCKETS = new Set(['EPERM', 'ENOTSUP', 'EOPNOTSUPP', 'ENOSYS', 'EINVAL', 'EROFS']);

/**
 * The paths of the store files that are open in this process. They are kept on `globalThis`,
 * because an app may load this module twice (bundled and not).
 */
const HELD = Symbol.for('oxbow.openStoreFiles');

function heldPaths(): Set<string> {
  // reason: `globalThis` has no type for this symbol.
  const realm = globalThis as { [HELD]?: Set<string> };
  return (realm[HELD] ??= new Set());
}

/** Makes this process the only one that may open the file. Throws `store-in-use`. */
export async function lockStore(path: string): Promise<StoreLock> {
  const held = heldPaths();
  if (held.has(path)) throw inUse(path, String(process.pid));
  held.add(path);
  try {
    const lock = await lockWherePossible(`${path}-owner`);
    if ('holder' in lock) throw inUse(path, lock.holder);
    return { release: () => lock.release().finally(() => held.delete(path)) };
  } catch (error) {
    held.delete(path);
    throw error;
  }
}

async function lockWherePossible(folder: string): ReturnType<typeof lockFolder> {
  try {
    return await lockFolder(folder);
  } catch (error) {
    const hasSockets = !(error instanceof Error && 'code' in error && NO_SOCKETS.has(String(error.code)));
    if (hasSockets) throw error;
    return { release: () => Promise.resolve() };
  }
}

/** Records this process as the owner. The caller holds the lock. Throws `store-in-use`. */
export function takeOwnership(path: string, database: RootDatabase<string, Buffer>): void {
  // A read puts this process in the table of readers, where it stays until the database is closed.
  database.get(OWNER_KEY);
  const owner = database.transactionSync(() => {
    const recorded = Number(database.get(OWNER_KEY) ?? 0);
    // If the record has the id of this process, it is from an earlier process that had the same id,
    // because this process has not opened the store yet. In a container the id is always 1.
    if (recorded !== process.pid && liveReaders(database).has(recorded)) return recorded;
    void database.put(OWNER_KEY, String(process.pid));
    return process.pid;
  });
  if (owner !== process.pid) throw inUse(path, String(owner));
}

function liveReaders(database: RootDatabase<string, Buffer>): ReadonlySet<number> {
  database.readerCheck();
  // A head line, then lines of the form `pid thread txnid`.
  const lines = database.readerList().split('\n');
  return new Set(lines.map((line) => Number.parseInt(line.trim(), 10)));
}

function inUse(path: string, holder: string): OxbowError {
  const who = holder === 'unknown' ? 'another process' : `process ${holder}`;
  // Two processes in different containers can have the same id.
  const where = holder === String(process.pid) ? ' (this process, or one in another container)' : '';
  return new OxbowError(
    'store-in-use',
    `Cannot open the store file '${path}' as ${who}${where} has it open. ` +
      'Close its replica, use another path, or take turns with file(path, { waitForLock: true }).',
  );
}
