/** The library's own JavaScript, on a stand-in for its native plugin. */
import { join } from 'node:path';
import { SQLiteConnection, SQLiteDBConnection } from '@capacitor-community/sqlite/dist/esm/definitions.js';
import { phoneSqlite } from './phone-sqlite.js';

export const openDatabase = async (path) => new SQLiteDBConnection(path, false, nativeDatabase(path));

/** What the manual imports from the library. The plugin lists its connections as on Android. */
export function importsIn(folder) {
  const connections = new Map();
  const CapacitorSQLite = {
    async createConnection({ database }) {
      if (connections.has(database)) throw new Error(`Connection ${database} already exists`);
      connections.set(database, undefined);
    },
    async checkConnectionsConsistency({ dbNames }) {
      const result = dbNames.length > 0 && dbNames.every((name) => connections.has(name));
      if (!result) connections.clear();
      return { result };
    },
    open: async ({ database }) => void connections.set(database, nativeDatabase(join(folder, database))),
    isDBOpen: async ({ database }) => ({ result: connections.get(database) !== undefined }),
    query: (call) => connections.get(call.database).query(call),
    executeSet: (call) => connections.get(call.database).executeSet(call),
  };
  return { CapacitorSQLite, SQLiteConnection };
}

function nativeDatabase(path) {
  const run = phoneSqlite(path);
  return {
    async query({ statement, values }) {
      const rows = await run(statement, values);
      return { values: rows.length === 0 ? [] : [{ ios_columns: Object.keys(rows[0]) }, ...rows] };
    },
    async executeSet({ set, transaction }) {
      if (transaction) await run('BEGIN');
      try {
        for (const { statement, values } of set) await run(statement, values);
        if (transaction) await run('COMMIT');
      } catch (error) {
        await Promise.allSettled([run('ROLLBACK')]);
        throw error;
      }
      return { changes: { changes: 0, lastId: 0 } };
    },
  };
}
