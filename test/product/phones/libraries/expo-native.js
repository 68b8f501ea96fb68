import { phoneSqlite } from './phone-sqlite.js';

class NativeDatabase {
  constructor(path) {
    this.run = phoneSqlite(path);
  }

  async initAsync() {}

  async prepareAsync(statement, sql) {
    statement.sql = sql;
  }
}

class NativeStatement {
  async runAsync(database, values) {
    this.rows = await database.run(this.sql, Object.values(values));
    return { lastInsertRowId: 0, changes: 0, firstRowValues: Object.values(this.rows[0] ?? {}) };
  }

  async getAllAsync() {
    return this.rows.slice(1).map(Object.values);
  }

  async getColumnNamesAsync() {
    return Object.keys(this.rows[0] ?? {});
  }

  async finalizeAsync() {}
}

export const Platform = { OS: 'ios' };
export const requireNativeModule = () =>
  ({ NativeDatabase, NativeStatement, ensureDatabasePathExistsAsync: async () => undefined });
