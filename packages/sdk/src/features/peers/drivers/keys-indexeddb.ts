/**
 * Keys in IndexedDB, which can store them although no program can read them. They have a database
 * of their own, because the replica's store takes only text.
 */
import type { IDBPDatabase } from 'idb';
import { openDatabase } from '../../../drivers/storage/open-database.js';
import { keysDatabaseOf } from '../../../drivers/storage/storage-indexeddb.js';
import type { KeyStore, ReplicaKey } from './replica-keys.js';

const KEYS = 'keys';

/** `name`: that of the replica's store. */
export function indexedDbKeys(name: string): KeyStore {
  // An open database could not be deleted with the store, so it is closed after each use.
  const use = async <T>(task: (database: IDBPDatabase) => Promise<T>): Promise<T> => {
    const database = await openDatabase(keysDatabaseOf(name), 1, (request) => {
      request.onupgradeneeded = () => request.result.createObjectStore(KEYS, { keyPath: 'replica' });
    });
    try {
      return await task(database);
    } finally {
      database.close();
    }
  };
  return {
    isFile: false,
    // reason: only `add` writes there.
    read: () => use(async (database) => await database.getAll(KEYS) as ReplicaKey[]),
    add: (key) => use(async (database) => { await database.put(KEYS, key); }),
  };
}
