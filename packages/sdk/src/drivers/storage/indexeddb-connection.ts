/**
 * A connection to one database that is opened again when it is lost. Browsers close connections on
 * their own (memory pressure, a sleeping phone, Safari's "Connection to Indexed Database server
 * lost"). So each job opens the database if necessary, and a job whose transaction died is
 * repeated. This is safe because puts and deletes may be done twice. But a database that was
 * emptied in the meantime must not be used as if it were the old one: that is `store-lost`.
 */
import type { IDBPDatabase } from 'idb';
import { OxbowError } from '../../protocol/index.js';
import { withCure } from '../../protocol/data/with-cure.js';
import { explain } from '../../protocol/data/explain.js';
import { moveLocks } from '../page/moved-locks.js';
import { errorName, openDatabase } from './open-database.js';
import { COLLECTIONS } from './storage.js';
import type { Done } from './storage.js';
import { failed, succeeded } from './store-queue.js';
import { systemEntropy } from '../system-entropy.js';

/**
 * Increase this when the object stores change. A database with a higher version was written by
 * newer code.
 */
const DATABASE_VERSION = 1;

/** The pauses before a job is tried again, in ms. After the last one the job has failed. */
const RETRY_PAUSES_MS = [0, 100, 500] as const;

/** Errors that may be gone a moment later. Others are permanent. */
const RETRIED_CODES: ReadonlySet<string> = new Set(['store-failed', 'store-unavailable']);

/**
 * How long to wait for the browser to open the database. Safari sometimes never answers after a
 * reload.
 */
const OPEN_WAIT_MS = 15_000;

/** The work of one transaction. Rejects unless the transaction has completed. */
export type Attempt<T> = (database: IDBPDatabase) => Promise<T>;

export interface ConnectionEvents {
  /** The database can no longer be used. */
  lost(error: OxbowError): void;
  /**
   * The browser has closed the connection, or somebody wants to delete the database. Start a job to
   * see whether the database still exists: an idle app would notice a loss too late.
   */
  doubted(): void;
}

export class IndexedDbConnection {
  readonly #name: string;
  readonly #events: ConnectionEvents;
  #database: IDBPDatabase | undefined;
  #wasOpen = false;
  /**
   * The names of the database's object stores. One of them is empty and has a random name, which
   * identifies this database.
   */
  #stores: string | undefined;
  /**
   * One function for each job with a running transaction. It tells the job that the transaction is
   * lost.
   */
  readonly #running = new Set<(cause?: unknown) => void>();
  /** Jobs that wait for the connection. One is opened for all of them. */
  readonly #waiting: Done<IDBPDatabase>[] = [];
  /** Set if the database must no longer be used. Contains the reason. */
  #ended: OxbowError | undefined;
  fresh = false;

  constructor(name: string, events: ConnectionEvents) {
    this.#name = name;
    this.#events = events;
  }

  open(done: Done<void>): void {
    this.#connected((result) => done(result.ok ? succeeded(undefined) : result));
  }

  /** Runs `attempt`, and repeats it if the connection was lost in the meantime. */
  run<T>(attempt: Attempt<T>, settle: Done<T>, tries = 0): void {
    const again = (cause: unknown): void => {
      const pauseMs = this.#ended ? undefined : RETRY_PAUSES_MS[tries];
      const error = storeError(this.#name, cause);
      if (pauseMs === undefined || !RETRIED_CODES.has(error.code)) {
        settle(failed(error));
        return;
      }
      this.close();
      setTimeout(() => this.run(attempt, settle, tries + 1), pauseMs);
    };
    const lost = (cause: unknown): void => { if (this.#running.delete(lost)) again(cause); };
    this.#connected((result) => {
      if (!result.ok) {
        if (RETRIED_CODES.has(result.error.code)) again(result.error);
        else this.#giveUp(result.error, settle);
        return;
      }
      this.#running.add(lost);
      attempt(result.value).then((value) => {
        if (this.#running.delete(lost)) settle(succeeded(value));
      }, lost);
    });
  }

  runOnce<T>(attempt: Attempt<T>, settle: Done<T>): void {
    // The failure before may have closed the connection, and its event may not have come yet.
    this.close();
    this.run(attempt, settle, RETRY_PAUSES_MS.length);
  }

  close(): void {
    this.#database?.close();
    this.#database = undefined;
  }

  /** Stops using the database, because another page may have it now. No job is repeated. */
  end(why: OxbowError): void {
    this.#ended = why;
    this.close();
  }

  /**
   * Creates an empty database in place of the one that is gone. If `fresh` is false after that,
   * another program has created the database first.
   */
  renew(done: Done<void>): void {
    this.close();
    this.#wasOpen = this.fresh = false;
    this.open(done);
  }

  #giveUp<T>(error: OxbowError, settle: Done<T>): void {
    settle(failed(error));
    this.#events.lost(error);
  }

  #connected(done: Done<IDBPDatabase>): void {
    if (this.#ended !== undefined) return done(failed(this.#ended));
    if (this.#database !== undefined) return done(succeeded(this.#database));
    this.#waiting.push(done);
    if (this.#waiting.length > 1) return;
    this.#connect((result) => {
      for (const waiting of this.#waiting.splice(0)) waiting(result);
    });
  }

  #connect(done: Done<IDBPDatabase>): void {
    // If the data of the site was cleared, this page has lost its locks as well.
    if (this.#wasOpen) moveLocks().catch(() => undefined);
    let isWaiting = true;
    const answer: Done<IDBPDatabase> = (result) => {
      if (!isWaiting) {
        if (result.ok) result.value.close();
        return;
      }
      isWaiting = false;
      clearTimeout(timer);
      if (result.ok) {
        this.#database = result.value;
        this.#wasOpen = true;
      }
      done(result);
    };
    const timer = setTimeout(() => answer(failed(openError(this.#name, undefined))), OPEN_WAIT_MS);
    this.#openDatabase().then(
      (database) => answer(succeeded(database)),
      (cause: unknown) => answer(failed(openError(this.#name, cause))),
    );
  }

  async #openDatabase(): Promise<IDBPDatabase> {
    let isGone = false;
    const forget = (): void => {
      if (this.#database === database) this.#database = undefined;
    };
    const doubt = (): void => {
      forget();
      this.#events.doubted();
    };
    const opening = openDatabase(this.#name, DATABASE_VERSION, (request) => {
      request.onupgradeneeded = ({ oldVersion }) => {
        isGone = oldVersion === 0 && this.#wasOpen;
        if (isGone) return request.transaction?.abort();
        this.fresh = oldVersion === 0;
        for (const collection of COLLECTIONS) request.result.createObjectStore(collection);
        // This random name identifies the database whenever it is opened, without reading a record.
        request.result.createObjectStore(systemEntropy.id());
      };
    });
    const database = await opening.catch((cause: unknown) => {
      throw isGone ? lostError(this.#name) : cause;
    });
    // Somebody wants to delete or upgrade the database, which an open connection would block.
    database.addEventListener('versionchange', ({ newVersion }) => {
      database.close();
      if (newVersion === null) doubt();
      else forget();
    });
    database.addEventListener('close', () => {
      // Chromium sends no event for a transaction that was just being committed.
      for (const lost of this.#running) lost();
      doubt();
    });
    const stores = [...database.objectStoreNames].join();
    if (this.#wasOpen && stores !== this.#stores) {
      database.close();
      throw lostError(this.#name);
    }
    this.#stores = stores;
    return database;
  }
}

/** The error of a transaction or request that did not complete. */
function storeError(name: string, cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  if (errorName(cause) === 'QuotaExceededError') {
    return new OxbowError(
      'store-full',
      `The browser has no more space for IndexedDB '${name}'. Free disk space.`,
      { cause },
    );
  }
  return new OxbowError(
    'store-failed',
    `IndexedDB '${name}' keeps failing (${errorText(cause)}). ` +
      'Keep the page open until its changes have synced, and then restart the browser.',
    { cause },
  );
}

function openError(name: string, cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  if (errorName(cause) === 'VersionError') {
    return new OxbowError(
      'store-newer',
      `Newer code wrote IndexedDB '${name}': this one knows version ${DATABASE_VERSION}. ` +
        'Reload the page once its changes have synced.',
      { cause },
    );
  }
  return new OxbowError(
    'store-unavailable',
    withCure(
      `Cannot open IndexedDB '${name}' (${errorText(cause)}). Keep the page open until it has synced.`,
      explain('Allow storage for this site, free disk space, or use memory().'),
    ),
    { cause },
  );
}

const lostError = (name: string): OxbowError =>
  new OxbowError(
    'store-lost',
    withCure(
      `IndexedDB '${name}' was deleted while it was open.`,
      explain('The data in memory is written again.'),
    ),
  );

const errorText = (cause: unknown): string =>
  cause instanceof Error ? `${cause.name}: ${cause.message}` : 'no answer';
