/** A connection that returns each row as a list, and each integer as a bigint. */
import { DatabaseSync } from 'node:sqlite';

export const openDatabase = async (path) =>
  new DatabaseSync(path, { readBigInts: true, returnArrays: true });
