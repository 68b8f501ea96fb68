/** The storage for native apps, and for programs that use SQLite already. */
export { sqlite } from '../drivers/sqlite/storage-sqlite.js';
export type {
  CapacitorDatabase, ExpoDatabase, SqliteDatabase, SyncDatabase,
} from '../drivers/sqlite/connection.js';
