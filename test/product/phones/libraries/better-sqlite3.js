import Database from 'better-sqlite3';

export const openDatabase = async (path) => new Database(path, { timeout: 0 });
