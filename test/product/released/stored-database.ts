/**
 * Converts an IndexedDB database to JSON and back. It uses only the standard API, so it works in a
 * page and with `fake-indexeddb`. Each record is a text, or bytes that are written as base64.
 */

type StoredRecord = readonly [key: string, value: string | StoredBytes];

interface StoredBytes {
  readonly base64: string;
  /** True: an `ArrayBuffer`, like the chunks of files. Otherwise a `Uint8Array`. */
  readonly isBuffer?: true;
}

export interface StoredDatabase {
  readonly name: string;
  readonly version: number;
  readonly stores: Readonly<Record<string, readonly StoredRecord[]>>;
}

export async function readDatabase(name: string): Promise<StoredDatabase> {
  const database = await answer(indexedDB.open(name));
  const stores: Record<string, StoredRecord[]> = {};
  for (const store of database.objectStoreNames) {
    const records = database.transaction(store).objectStore(store);
    if (records.keyPath !== null || records.autoIncrement || records.indexNames.length > 0) {
      throw new Error(`'${store}' has more than plain keys: write that into the dump, too`);
    }
    const [keys, values] = await Promise.all([answer(records.getAllKeys()), answer(records.getAll())]);
    stores[store] = keys.map((key, i) => [mustBeText(key), asJson(values[i])]);
  }
  const { version } = database;
  database.close();
  return { name, version, stores };
}

/** Creates the database, which must not exist yet. */
export async function writeDatabase({ name, version, stores }: StoredDatabase): Promise<void> {
  const opening = indexedDB.open(name, version);
  opening.onupgradeneeded = () => {
    for (const [store, records] of Object.entries(stores)) {
      const into = opening.result.createObjectStore(store);
      for (const [key, value] of records) into.put(fromJson(value), key);
    }
  };
  (await answer(opening)).close();
}

function asJson(value: unknown): StoredRecord[1] {
  if (typeof value === 'string') return value;
  if (value instanceof ArrayBuffer) return { base64: base64Of(new Uint8Array(value)), isBuffer: true };
  if (!(value instanceof Uint8Array)) throw new Error(`cannot write ${String(value)} into a dump`);
  return { base64: base64Of(value) };
}

const base64Of = (bytes: Uint8Array): string => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));

function fromJson(value: StoredRecord[1]): string | Uint8Array | ArrayBuffer {
  if (typeof value === 'string') return value;
  const bytes = Uint8Array.from(atob(value.base64), (char) => char.charCodeAt(0));
  return value.isBuffer === true ? bytes.buffer : bytes;
}

function mustBeText(key: IDBValidKey): string {
  if (typeof key !== 'string') throw new Error(`the key ${String(key)} is no text`);
  return key;
}

function answer<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error ?? new Error('no reason given'));
  });
}
