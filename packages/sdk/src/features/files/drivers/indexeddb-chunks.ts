/**
 * Files in a database of their own, so that no update waits for a chunk. Pieces are
 * `ArrayBuffer`s, because Safari's private windows refuse `Blob`s.
 */
import type { IDBPObjectStore } from 'idb';
import { IndexedDbConnection, type Attempt } from '../../../drivers/storage/indexeddb-connection.js';
import { errorName } from '../../../drivers/storage/open-database.js';
import type { ChunkStore, Done } from '../../../drivers/storage/storage.js';
import { OxbowError } from '../../../protocol/index.js';

const NOTES = 'meta';
const PIECES = 'pages';

type Records = Pick<IDBPObjectStore<unknown, string[], string, 'readwrite'>, 'put' | 'delete'>;

export function indexedDbChunks(name: string): ChunkStore {
  let isLost = false;
  const connection = new IndexedDbConnection(name, {
    lost: ({ code }) => {
      if (code !== 'store-lost' || isLost) return;
      isLost = true;
      store.onLost?.();
    },
    doubted: () => store.get('', 0, () => undefined),
  });
  /** All requests are made at once, so that a frozen tab holds no transaction open. */
  const write = (
    change: (notes: Records, pieces: Records) => Promise<unknown>[], done: Done<void>,
  ): void => connection.run(async (database) => {
    const transaction = database.transaction([NOTES, PIECES], 'readwrite');
    const requests = change(transaction.objectStore(NOTES), transaction.objectStore(PIECES));
    transaction.commit();
    await Promise.all([...requests, transaction.done]).catch((cause: unknown) => {
      // Firefox gives the reason to the request, and Chromium to the transaction.
      throw errorName(cause) === 'AbortError' ? transaction.error ?? cause : cause;
    });
  }, done);
  const store: ChunkStore = {
    notes: (done) => {
      const read: Attempt<string[]> = (database) => database.getAll(NOTES);
      if (!isLost) return connection.run(read, done);
      isLost = false;
      connection.renew(() => connection.run(read, done));
    },
    note: (place, text, done) => write((notes) => [notes.put(text, place)], done),
    get: (place, piece, done) => connection.run(async (database) => {
      const found: unknown = await database.get(PIECES, `${place} ${piece}`).catch(ifUnreadable);
      // reason: only `put` writes there.
      return found === undefined ? found : new Uint8Array(found as ArrayBuffer);
    }, done),
    put: (place, piece, bytes, done) => {
      // A view would be stored with all of its buffer.
      const { buffer } = bytes.length === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes);
      write((_notes, pieces) => [pieces.put(buffer, `${place} ${piece}`)], done);
    },
    remove: (place, done) => write((notes, pieces) =>
      [notes.delete(place), pieces.delete(IDBKeyRange.bound(`${place} `, `${place}!`))], done),
    close: () => connection.end(new OxbowError('store-closed', `'${name}' is closed.`)),
  };
  return store;
}

/** Chromium keeps large values in separate files, which can get lost. */
function ifUnreadable(cause: unknown): undefined {
  if (!['NotReadableError', 'DataError'].includes(errorName(cause))) throw cause;
}
