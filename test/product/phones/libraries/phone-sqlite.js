/**
 * Stands in for the native code of the libraries for phones: a real SQLite, with the limits that
 * their sources for iOS and Android show.
 */
import { DatabaseSync } from 'node:sqlite';
import { setImmediate } from 'node:timers/promises';

const CURSOR_WINDOW_BYTES = 2 * 1024 * 1024;

/** Returns a function that runs one statement, in a later turn. */
export function phoneSqlite(path) {
  const db = new DatabaseSync(path);
  return async (sql, values = []) => {
    await setImmediate();
    const cutAtNul = values.map((value) => (typeof value === 'string' ? value.split('\0')[0] : value));
    const rows = db.prepare(sql).all(...cutAtNul);
    const isTooBig = (row) => Buffer.byteLength(Object.values(row).join('')) > CURSOR_WINDOW_BYTES;
    if (rows.some(isTooBig)) throw new Error('Row too big to fit into CursorWindow');
    return rows;
  };
}
