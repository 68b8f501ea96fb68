/**
 * The store of a Node process: one LMDB file. LMDB has everything that a store needs: ordered keys,
 * atomic batches, no recovery after a crash. It is an optional dependency and is loaded when a
 * store is opened, so that browsers, and servers without such a store, do not need it.
 */
import { chmodSync, existsSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Lmdb from 'lmdb';
import { OxbowError } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import {
  ensureFolder, isDiskFull, PageFile, removePath, syncFile, syncFolder,
} from '../disk/index.js';
import { folderChunks, type FolderChunks } from './folder-chunks.js';
import { keyBytes, keyOfBytes } from './key-bytes.js';
import { QueuedStore, type Pair } from './queued-store.js';
import type { Collection, Done, KeyRange, Storage, Store, StoreOp } from './storage.js';
import { failed, succeeded } from './store-queue.js';
import { lockStore, takeOwnership, type StoreLock } from './store-owner.js';

/** The options of {@link file}. */
export interface FileOptions {
  /**
   * With `strict` (the default), an update counts as saved once it is on disk. With `relaxed`, it
   * counts as saved once the operating system has it, so it survives a crash of the process but not
   * a power cut. On Windows, updates are always saved as with `strict`.
   */
  readonly durability?: 'strict' | 'relaxed';
  /**
   * If true and another process has the store open, `openReplica` waits until that process closes
   * it or ends, instead of failing with `store-in-use`. To limit the wait, pass `openReplica` a
   * `signal`. Default: false.
   */
  readonly waitForLock?: boolean;
}

type Result<T> = Parameters<Done<T>>[0];
type Database = Lmdb.RootDatabase<string, Buffer>;

/** The first byte of a key. 0 is for the store's own records. */
const PREFIX: Readonly<Record<Collection, number>> = { meta: 1, updates: 2, entries: 3, pages: 4 };
const FORMAT_KEY = keyBytes(0, 'format');
/** The mode of new files. The option is missing in lmdb's types. */
const RIGHTS = { permissionsMode: 0o600 };
/** Increase this when the file's content changes in a way that older versions would misread. */
const FORMAT = 1;
/** A killed process tells nobody, so a waiting one asks for the lock again after this time. */
const LOCK_RETRY_MS = 25;

/**
 * Stores a replica in a folder on this machine, which is created if necessary. It needs the package
 * `lmdb`. Only one thread of one process can have the store open at a time, and the store is
 * released if that process dies.
 *
 * Errors when it is opened: `store-in-use`, `store-newer`, `store-damaged`, and
 * `store-unavailable` if `lmdb` is not installed or the folder is not writable.
 *
 * @example
 * ```ts
 * const replica = await openReplica({
 *   app,
 *   storage: file('./data/kiosk'),
 *   sync: [server(url)],
 * });
 * ```
 */
export function file(path: string, options: FileOptions = {}): Storage {
  mustKnowOptions('file', options, { durability: true, waitForLock: true });
  return new FileStorage(resolve(path), options);
}

class FileStorage implements Storage {
  readonly #folder: string;
  readonly #options: FileOptions;
  readonly chunks: FolderChunks;
  readonly isRequired = true;

  constructor(folder: string, options: FileOptions) {
    this.#folder = folder;
    this.#options = options;
    const files = filesPath(folder);
    this.chunks = folderChunks(files, options.durability !== 'relaxed', (cause) => brokenError(files, cause));
  }

  open(done: Done<Store>, signal?: AbortSignal): void {
    this.#openInTurn(signal).then(
      (store) => done(succeeded(store)),
      (cause: unknown) => done(failed(unavailable(this.#folder, cause))),
    );
  }

  destroy(done: Done<void>): void {
    if (!existsSync(databasePath(this.#folder))) {
      queueMicrotask(() => done(succeeded(undefined)));
      return;
    }
    this.#destroy().then(done, (cause: unknown) => done(failed(unavailable(this.#folder, cause))));
  }

  async #destroy(): Promise<Result<void>> {
    try {
      // On some file systems, only the open store can tell whether another process is using it.
      const store = await this.#openStore();
      return await new Promise((done) => store.destroy(done));
    } catch (error) {
      if (!(error instanceof OxbowError && error.code === 'store-damaged')) throw error;
      const path = databasePath(this.#folder);
      const lock = await lockStore(path);
      const result = removeStore(path);
      await lock.release();
      return result;
    }
  }

  async #openInTurn(signal: AbortSignal | undefined): Promise<FileStore> {
    for (;;) {
      try {
        return await this.#openStore();
      } catch (error) {
        const isInUse = error instanceof OxbowError && error.code === 'store-in-use';
        if (!isInUse || this.#options.waitForLock !== true) throw error;
        await sleep(LOCK_RETRY_MS);
        if (signal?.aborted === true) throw error;
      }
    }
  }

  async #openStore(): Promise<FileStore> {
    const { open } = await loadLmdb();
    ensureFolder(this.#folder);
    const path = databasePath(this.#folder);
    const lock = await lockStore(path);
    let database: Database | undefined;
    try {
      closeToOthers(path);
      // With this, a write counts as done before it is on disk. On Windows, lmdb cannot tell a
      // crash of the process from a power cut, and would undo such writes after either.
      const overlappingSync = this.#options.durability === 'relaxed' && process.platform !== 'win32';
      const head = PageFile.open(path, damagedError(path), overlappingSync);
      head?.close();
      if (head === undefined) removePath(path);
      database = open<string, Buffer>({
        ...RIGHTS,
        path,
        noSubdir: true,
        encoding: 'string',
        keyEncoding: 'binary',
        overlappingSync,
        // If this is on, lmdb creates promises that no code can handle. The one of a failed commit
        // would end the process.
        eventTurnBatching: false,
      });
      await mustBeWhole(path, database);
      const fresh = isFresh(path, database);
      if (fresh) {
        // LMDB syncs neither the name of a new file, nor its meta pages before it writes others.
        syncFile(path);
        syncFolder(this.#folder);
      }
      takeOwnership(path, database);
      if (fresh) await database.put(FORMAT_KEY, String(FORMAT));
      return new FileStore({ path, lock, database, fresh, chunks: this.chunks });
    } catch (error) {
      await database?.close();
      await lock.release();
      throw error;
    }
  }
}

interface OpenFile {
  readonly path: string;
  readonly lock: StoreLock;
  readonly database: Database;
  readonly fresh: boolean;
  readonly chunks: FolderChunks;
}

class FileStore extends QueuedStore {
  readonly kind = 'file';
  readonly fresh: boolean;
  readonly #path: string;
  readonly #lock: StoreLock;
  readonly #database: Database;
  readonly #chunks: FolderChunks;
  #beforeUnlock: () => void = () => undefined;

  constructor({ path, lock, database, fresh, chunks }: OpenFile) {
    super(path);
    this.#path = path;
    this.#lock = lock;
    this.#database = database;
    this.#chunks = chunks;
    this.fresh = fresh;
  }

  protected override pairs(
    collection: Collection, { from, to }: KeyRange, settle: Done<readonly Pair[]>,
  ): void {
    settle(this.#read(PREFIX[collection], from, to));
  }

  protected override commit(ops: readonly StoreOp[], settle: Done<void>): void {
    const written = this.#database.batch(() => {
      for (const op of ops) {
        const key = keyBytes(PREFIX[op.collection], op.key);
        // This promise can be ignored, because the promise of the batch reports the same errors.
        (op.kind === 'put' ? this.#database.put(key, op.value) : this.#database.remove(key))
          .catch(() => undefined);
      }
    });
    written.then(
      () => settle(succeeded(undefined)),
      async (cause: unknown) =>
        this.#failed(brokenError(this.#path, await reasonOf(cause)), settle),
    );
  }

  /** Closes the store and deletes its files, before another process can open them. */
  destroy(done: Done<void>): void {
    let result: Result<void> = succeeded(undefined);
    this.#beforeUnlock = () => {
      result = removeStore(this.#path);
    };
    this.close(() => done(result));
  }

  protected override release(done: () => void): void {
    const finish = (): void => {
      this.#beforeUnlock();
      void this.#lock.release().then(done);
    };
    // The lock also covers the files, and Windows cannot delete a folder while one of them is open.
    void Promise.allSettled([this.#database.close(), this.#chunks.settled()]).then(finish);
  }

  #read(prefix: number, from: string, to: string): Result<readonly Pair[]> {
    try {
      const range = { start: keyBytes(prefix, from), end: keyBytes(prefix, to) };
      // `getRange` would pass each value through a buffer that all of a thread's reads share. If
      // the process loads a second copy of lmdb, that buffer goes stale, and whole records look
      // damaged. `get` makes its strings directly from the file.
      const keys = [...this.#database.getKeys(range)];
      return succeeded(keys.map((key): Pair => [keyOfBytes(key), this.#valueOf(key)]));
    } catch (cause) {
      return failed(brokenError(this.#path, cause));
    }
  }

  #valueOf(key: Buffer): string {
    const value = this.#database.get(key);
    if (value === undefined) throw new Error('a listed record cannot be found');
    return value;
  }

  /**
   * After a failed write nobody knows what is in the operating system's cache, so the store is not
   * used again. A full disk is the exception.
   */
  #failed(error: OxbowError, settle: Done<void>): void {
    settle(failed(error));
    if (error.code !== 'store-full') this.lose(error);
  }
}

/**
 * Reads the whole file before LMDB reads a record, because a damaged page would end the process
 * with a signal. LMDB must have opened the file, because only then has it dropped the writes that a
 * power cut has left incomplete. Throws `store-damaged`.
 */
async function mustBeWhole(path: string, database: Database): Promise<void> {
  // Where the lock does not work, another process may be writing (store-owner.ts).
  const snapshot = database.useReadTransaction();
  try {
    const pages = PageFile.open(path, damagedError(path));
    await pages?.check().finally(() => pages.close());
  } finally {
    snapshot.done();
  }
}

function removeStore(path: string): Result<void> {
  try {
    for (const each of [filesPath(dirname(path)), path, `${path}-lock`]) removePath(each);
    return succeeded(undefined);
  } catch (cause) {
    return failed(brokenError(path, cause));
  }
}

/**
 * Makes the files of the store readable only by their owner. Earlier versions left the mode to the
 * umask, and usually every user of the machine could read them. If only the owner and a group can
 * read a file, somebody chose that on purpose, and it stays so.
 */
function closeToOthers(path: string): void {
  for (const file of [path, `${path}-lock`]) {
    const found = statSync(file, { throwIfNoEntry: false });
    if (found === undefined || (found.mode & 0o007) === 0) continue;
    // Only the owner may change the mode. Windows has neither such owners nor such modes.
    if (found.uid === process.geteuid?.()) chmodSync(file, 0o600);
  }
}

const databasePath = (folder: string): string => join(folder, 'store.mdb');
const filesPath = (folder: string): string => `${databasePath(folder)}-files`;

async function loadLmdb(): Promise<typeof Lmdb> {
  try {
    return await import('lmdb');
  } catch (cause) {
    throw new OxbowError(
      'store-unavailable',
      "Cannot keep a store in a file as the package 'lmdb' does not load. Install it: npm install lmdb. " +
        'If node_modules comes from another system, delete that folder first.',
      { cause },
    );
  }
}

/** Whether the file is new, that is, has no format yet. Throws `store-newer`. */
function isFresh(path: string, database: Database): boolean {
  const format = database.get(FORMAT_KEY);
  if (format === undefined) return true;
  if (Number(format) <= FORMAT) return false;
  throw new OxbowError(
    'store-newer',
    `Cannot open the store file '${path}' as its format is newer: found ${format}, know ${FORMAT}. ` +
      'Update @oxbow/sdk.',
  );
}

const damagedError = (path: string) => (what: string): OxbowError => new OxbowError(
  'store-damaged',
  `The store file '${path}' is damaged: ${what}. It was kept, because it may hold updates that were never sent. ` +
    'Check the disk, move the folder away, and open the replica again, which downloads the committed data.',
);

function unavailable(folder: string, cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  return new OxbowError(
    'store-unavailable',
    `Cannot open a store in '${folder}' (${String(cause)}). Choose a folder that this process may write.`,
    { cause },
  );
}

/**
 * Finds the reason for a failed commit. lmdb gives it in a separate promise, as a property of the
 * error. If nobody handled that promise, its rejection would end the process.
 */
async function reasonOf(cause: unknown): Promise<unknown> {
  try {
    if (cause instanceof Error && 'commitError' in cause) await cause.commitError;
  } catch (reason) {
    return reason;
  }
  return cause;
}

function brokenError(path: string, cause: unknown): OxbowError {
  if (isDiskFull(cause)) {
    return new OxbowError(
      'store-full',
      `Cannot write to the store file '${path}' as the disk is full, or the quota of this user is used up. Free disk space.`,
      { cause },
    );
  }
  return new OxbowError(
    'store-failed',
    `The store file '${path}' failed (${String(cause)}). Check the disk, then open the replica again.`,
    { cause },
  );
}
