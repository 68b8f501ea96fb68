/**
 * Keeps the app, a backup and a restore out of each other's way. Node cannot lock a file, but
 * SQLite can, even between containers, and the system releases the lock when its process dies.
 */
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';

const SQLITE_BUSY = 5;

const STATEMENTS = {
  shared: 'begin; select * from sqlite_master',
  exclusive: 'begin exclusive',
};

/** The garbage collector would otherwise close these connections, and so release their locks. */
const held: unknown[] = [];

/** Locks the folder until this process ends. Returns false if another process is in the way. */
export function tryLock(folder: string, mode: keyof typeof STATEMENTS): boolean {
  // In its defensive mode, SQLite would keep its journal.
  const database = new DatabaseSync(join(folder, 'in-use'), { timeout: 200, defensive: false });
  try {
    // Nothing is ever written, so locking needs no journal, and works on a full disk.
    database.exec(`pragma journal_mode = off; ${STATEMENTS[mode]}`);
    held.push(database);
    return true;
  } catch (error) {
    database.close();
    if (error instanceof Error && 'errcode' in error && error.errcode === SQLITE_BUSY) return false;
    throw error;
  }
}
