/**
 * Keeps the app, a backup and a restore out of each other's way. Node cannot lock a file, but
 * SQLite can, even between containers, and the system releases the lock when its process dies.
 */
import { join } from 'node:path';
import Sqlite from 'libsql';

const STATEMENTS = {
  shared: 'begin; select * from sqlite_master',
  exclusive: 'begin exclusive',
};

/** The garbage collector would otherwise close these connections, and so release their locks. */
const held: unknown[] = [];

/** Locks the folder until this process ends. Returns false if another process is in the way. */
export function tryLock(folder: string, mode: keyof typeof STATEMENTS): boolean {
  const database = new Sqlite(join(folder, 'in-use'));
  try {
    // Nothing is ever written, so locking needs no journal, and works on a full disk.
    database.exec(`pragma busy_timeout = 200; pragma journal_mode = off; ${STATEMENTS[mode]}`);
    held.push(database);
    return true;
  } catch (error) {
    database.close();
    if (error instanceof Error && 'code' in error && error.code === 'SQLITE_BUSY') return false;
    throw error;
  }
}
