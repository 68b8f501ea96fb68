/**
 * Opens and deletes IndexedDB databases, even after iOS has ended Safari's storage process. From
 * then on, every request of the page's own document fails. A new document gets a working
 * connection, so the page continues through an empty iframe.
 */
import { wrap, type IDBPDatabase } from 'idb';

/** `idb` and `errorName` recognise objects of these classes with `instanceof`. */
const CLASSES = ['IDBRequest', 'IDBDatabase', 'IDBTransaction', 'IDBObjectStore', 'DOMException'] as const;

/** The newest iframe that has worked. Older ones stay, because they may have connections. */
let replacement: HTMLIFrameElement | undefined;

/** `listen` adds the listeners for upgrades to the request, and may be called twice. */
export const openDatabase = (
  name: string, version: number, listen: (request: IDBOpenDBRequest) => void,
): Promise<IDBPDatabase> => withFactory((factory) => {
  const request = factory.open(name, version);
  listen(request);
  // reason: only a request that deletes a database has no result.
  return wrap(request) as Promise<IDBPDatabase>;
});

export const deleteDatabase = (name: string): Promise<unknown> =>
  withFactory((factory) => wrap(factory.deleteDatabase(name)));

export const errorName = (cause: unknown): string => (cause instanceof Error ? cause.name : '');

async function withFactory<T>(use: (factory: IDBFactory) => Promise<T>): Promise<T> {
  try {
    return await use(replacement?.contentWindow?.indexedDB ?? indexedDB);
  } catch (cause) {
    if (errorName(cause) !== 'UnknownError' || typeof document === 'undefined') throw cause;
  }
  const frame = document.createElement('iframe');
  frame.style.display = 'none';
  document.documentElement.append(frame);
  try {
    const result = await use(factoryOf(frame));
    replacement = frame;
    return result;
  } catch (cause) {
    frame.remove();
    throw cause;
  }
}

function factoryOf({ contentWindow }: HTMLIFrameElement): IDBFactory {
  // reason: an attached frame without an address has a window of the same origin.
  const theirs = contentWindow as Window & typeof globalThis;
  for (const name of CLASSES) {
    Object.setPrototypeOf(theirs[name].prototype, globalThis[name].prototype);
  }
  return theirs.indexedDB;
}
