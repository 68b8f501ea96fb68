/**
 * A lock for browsers without Web Locks. The browser raises a database to its next version only if
 * no other page has it open, and it closes the connections of a dead tab. So the page that has
 * raised the version and keeps the database open holds the lock. A frozen page keeps the lock, too.
 */
import { openDB, type IDBPDatabase } from 'idb';
import { errorName } from './open-database.js';

/**
 * After this time the lock counts as held by another page. The browser reports only to the first
 * waiting page that the database is in use. All other pages wait behind that page's request, which
 * cannot be cancelled.
 */
const ANSWER_WAIT_MS = 5_000;

/**
 * What can happen to a lock that was requested. Either `held` or `taken` is called, once and in a
 * later turn. `taken` is called only if the request had the option `ifAvailable`.
 */
export interface NameEvents {
  held(release: () => void): void;
  taken(): void;
  /** Called after `held`: the browser has taken the lock from us, and another page may have it. */
  lost(): void;
}

export function holdDatabase(
  name: string, { mode, ifAvailable }: LockOptions, events: NameEvents,
): void {
  // Tabs share a store only in browsers with Web Locks, so nothing needs to be locked here.
  if (mode === 'shared') return queueMicrotask(() => events.held(() => undefined));
  let isRefused = false;
  const refuse = (): void => {
    if (!isRefused) events.taken();
    isRefused = true;
  };
  const timer = ifAvailable === true ? setTimeout(refuse, ANSWER_WAIT_MS) : undefined;
  raised(`lock:${name}`, ifAvailable === true ? refuse : undefined).then((database) => {
    clearTimeout(timer);
    let release = (): void => database?.close();
    if (isRefused) return release();
    // The browser can close the connection at any time. The lock is free then, so try to get it
    // again at once.
    database?.addEventListener('close', () => {
      const again = (next: () => void): void => { release = next; };
      const { lost } = events;
      holdDatabase(name, { ifAvailable: true }, { held: again, taken: lost, lost });
    });
    events.held(() => release());
  });
}

/**
 * Raises the version of the database and keeps it open. Undefined if no database can be opened.
 * Then there is no store to protect either.
 */
async function raised(
  name: string, blocked: (() => void) | undefined,
): Promise<IDBPDatabase | undefined> {
  let isRaised = false;
  try {
    const found = await openDB(name);
    found.close();
    const database = await openDB(name, found.version + 1, {
      ...(blocked && { blocked }),
      upgrade: (_database, _oldVersion, _newVersion, transaction) => {
        // If the upgrade fails, opening fails as well, and says why.
        transaction.done.catch(() => undefined);
        isRaised = true;
      },
    });
    if (isRaised) return database;
    database.close();
  } catch (cause) {
    if (errorName(cause) !== 'VersionError') return undefined;
  }
  // Another page has raised the version first, so try again.
  return raised(name, blocked);
}
