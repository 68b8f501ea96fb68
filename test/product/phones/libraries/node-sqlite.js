import { DatabaseSync } from 'node:sqlite';

export const openDatabase = async (path) => new DatabaseSync(path);
