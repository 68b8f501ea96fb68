/**
 * The store of a native app: two tables in a SQLite database. Two replicas on one store would give
 * two updates the same id, so an open store keeps SQLite's lock on the file, which the system frees
 * when the process dies.
 */
import { errorMessage, OxbowError } from '../../protocol/index.js';
import { QueuedStore, type Pair } from '../storage/queued-store.js';
import type { Collection, Done, KeyRange, Storage, Store, StoreOp } from '../storage/storage.js';
import { failed, succeeded } from '../storage/store-queue.js';
import { connectionTo, rowOf } from './connection.js';
import type { Columns, Connection, RowOf, SqliteDatabase, Statement } from './connection.js';
import { quickSum } from './quick-sum.js';
import {
  CREATE_RECORDS, keysQuery, needsSum, pairsOf, PART_COLUMNS, rangeQuery, statementsOf, sumsOf,
  sumStatement,
} from './records.js';

/** Increase this when the tables change in a way that older versions would misread. */
const FORMAT = 1;

const DATABASE_COLUMNS = { seq: 'number', name: 'string', file: 'string' } as const;

const PRAGMAS = [
  'locking_mode = EXCLUSIVE',
  // With a write-ahead log, some libraries default to a mode that loses commits in a power cut.
  'synchronous = FULL',
  // Deleted rows must not stay in free pages, or in a journal that the lock keeps open.
  'secure_delete = ON', 'journal_size_limit = 0',
];

/**
 * The paths of the open stores, or their database objects if they are in memory. The lock of a file
 * does not keep out a second user of the same connection, and Expo hands out each one many times.
 */
const inUse = new Set<unknown>();

/**
 * Stores a replica in a SQLite database from expo-sqlite, `@capacitor-community/sqlite`,
 * `node:sqlite` or better-sqlite3.
 *
 * Give the replica a database of its own, because the file is locked while the replica is open, and
 * your own transactions on this connection would include the replica's writes. Close the replica
 * before you close the database.
 *
 * Errors: `bad-argument`. When it is opened: `store-in-use`, `store-newer`, `store-damaged`,
 * `store-unavailable`.
 *
 * @example
 * ```ts
 * const storage = sqlite(await openDatabaseAsync('rooms-ann.db'));
 * ```
 */
export function sqlite(db: SqliteDatabase): Storage {
  const connection = connectionTo(db);
  return {
    isRequired: true,
    open: (done) => tell<Store>(openStore(db, connection), unavailable, done),
    destroy: (done) => tell(destroyStore(db, connection), unavailable, done),
  };
}

async function openStore(db: SqliteDatabase, connection: Connection): Promise<SqliteStore> {
  // A first read before the pragmas: otherwise a database with a write-ahead log stays locked.
  await hasTables(connection);
  const files = await rowsOf(connection, DATABASE_COLUMNS, 'PRAGMA database_list');
  const place = files.find(({ name }) => name === 'main')?.file || db;
  if (inUse.has(place)) throw storeInUse();
  inUse.add(place);
  const unlock = async (): Promise<void> => {
    try {
      await connection.query('PRAGMA locking_mode = NORMAL');
      // SQLite frees the lock at the next access.
      await hasTables(connection);
    } finally {
      inUse.delete(place);
    }
  };
  try {
    for (const pragma of PRAGMAS) await connection.query(`PRAGMA ${pragma}`);
    const fresh = !await hasTables(connection);
    if (!fresh) await mustKnowFormat(connection);
    // This write takes the lock.
    await connection.transact([
      'CREATE TABLE IF NOT EXISTS oxbow_format (id INTEGER PRIMARY KEY, format INTEGER NOT NULL)',
      CREATE_RECORDS,
      `INSERT OR REPLACE INTO oxbow_format VALUES (1, ${FORMAT})`,
    ].map((statement) => ({ statement, values: [] })));
    return new SqliteStore(connection, fresh, unlock);
  } catch (cause) {
    await Promise.allSettled([unlock()]);
    throw cause;
  }
}

async function destroyStore(db: SqliteDatabase, connection: Connection): Promise<void> {
  const store = await openStore(db, connection);
  try {
    await connection.transact(['oxbow_records', 'oxbow_format']
      .map((table) => ({ statement: `DROP TABLE ${table}`, values: [] })));
    // A write-ahead log still has the rows.
    await connection.query('PRAGMA wal_checkpoint(TRUNCATE)');
  } finally {
    await new Promise((resolve) => store.close(resolve));
  }
}

class SqliteStore extends QueuedStore {
  readonly kind = 'sqlite';
  readonly fresh: boolean;
  readonly #connection: Connection;
  readonly #unlock: () => Promise<void>;
  readonly #dueSums: Statement[] = [];

  constructor(connection: Connection, fresh: boolean, unlock: () => Promise<void>) {
    super('sqlite');
    this.#connection = connection;
    this.fresh = fresh;
    this.#unlock = unlock;
  }

  protected override pairs(
    collection: Collection, range: KeyRange, settle: Done<readonly Pair[]>,
  ): void {
    tell(this.#checkedPairs(collection, range), broken, settle);
  }

  async #checkedPairs(collection: Collection, range: KeyRange): Promise<Pair[]> {
    const pairs = await this.#select(collection, range);
    if (!pairs.some(([, value]) => needsSum(value))) return pairs;
    const sums = new Map(await this.#select(sumsOf(collection), range));
    return pairs.map((pair) => {
      const [key, value] = pair;
      if (!needsSum(value)) return pair;
      const sum = quickSum(value);
      const check = {
        isIntact: sum === sums.get(key),
        confirm: (): void => {
          check.isIntact = true;
          this.#addSum(sumStatement(collection, key, sum));
        },
      };
      // The property is hidden, so that the pair still equals a plain one.
      return Object.defineProperty(pair, 'check', { value: check });
    });
  }

  /** In a damaged file, records are read one by one, so that the intact updates are still sent. */
  async #select(collection: string, range: KeyRange): Promise<Pair[]> {
    const all = await this.#query(rangeQuery(collection, range)).catch(unlessCorrupt);
    if (all !== undefined) return all;
    const pairs: Pair[] = [];
    for (const [key] of await this.#query(keysQuery(collection, range))) {
      const one = rangeQuery(collection, { from: key, to: `${key}\0` });
      pairs.push((await this.#query(one).catch(unlessCorrupt))?.[0] ?? [key, '']);
    }
    return pairs;
  }

  async #query({ statement, values }: Statement): Promise<Pair[]> {
    return pairsOf(await rowsOf(this.#connection, PART_COLUMNS, statement, values));
  }

  /** The sums of one turn share a write. If it fails, the next reader checks the records again. */
  #addSum(statement: Statement): void {
    if (this.#dueSums.push(statement) > 1) return;
    queueMicrotask(() => {
      const statements = this.#dueSums.splice(0);
      this.enqueue((settle) => tell(this.#connection.transact(statements), broken, settle));
    });
  }

  /** SQLite rolls back a write that has failed, so the store can still be used. */
  protected override commit(ops: readonly StoreOp[], settle: Done<void>): void {
    tell(this.#connection.transact(statementsOf(ops)).then(() => undefined), broken, settle);
  }

  /** Unlocking fails if the app has closed the database already, which has freed the lock, too. */
  protected override release(done: () => void): void {
    this.#unlock().then(done, done);
  }
}

const rowsOf = async <C extends Columns>(
  connection: Connection, columns: C, ...query: Parameters<Connection['query']>
): Promise<RowOf<C>[]> => (await connection.query(...query)).map((row) => rowOf(columns, row));

const hasTables = async (connection: Connection): Promise<boolean> =>
  (await connection.query("SELECT name FROM sqlite_master WHERE name = 'oxbow_format'")).length > 0;

async function mustKnowFormat(connection: Connection): Promise<void> {
  const [row] = await rowsOf(connection, { format: 'number' }, 'SELECT format FROM oxbow_format');
  if (row === undefined || row.format <= FORMAT) return;
  throw new OxbowError(
    'store-newer',
    `Cannot open the SQLite store as its format is newer: found ${row.format}, know ${FORMAT}. `
      + 'Update @oxbow/sdk.',
  );
}

function tell<T>(work: Promise<T>, errorOf: (cause: unknown) => OxbowError, done: Done<T>): void {
  work.then((value) => done(succeeded(value)), (cause: unknown) => done(failed(errorOf(cause))));
}

const storeInUse = (cause?: unknown): OxbowError => new OxbowError(
  'store-in-use',
  'This SQLite database is in use, by another replica or connection. Close that one first.',
  { cause },
);

// The libraries for phones pass on SQLite's message, but not its code.

const isCorrupt = (cause: unknown): boolean =>
  /image is malformed|malformed database schema|not a database/i.test(errorMessage(cause));

function unlessCorrupt(cause: unknown): undefined {
  if (!isCorrupt(cause)) throw cause;
}

/** SQL can neither repair such a file nor drop its tables, and only the app can delete it. */
const damaged = (cause: unknown): OxbowError => new OxbowError(
  'store-damaged',
  `The SQLite file is damaged, or encrypted with another key (${errorMessage(cause)}). `
    + 'To start again without the unsent updates, close the database and delete its file.',
  { cause },
);

function unavailable(cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  if (/database is locked/i.test(errorMessage(cause))) return storeInUse(cause);
  if (isCorrupt(cause)) return damaged(cause);
  return new OxbowError(
    'store-unavailable',
    `Cannot keep a store in this SQLite database (${errorMessage(cause)}). It must be open and writable.`,
    { cause },
  );
}

function broken(cause: unknown): OxbowError {
  if (isCorrupt(cause)) return damaged(cause);
  if (/disk is full/i.test(errorMessage(cause))) {
    return new OxbowError('store-full', 'Cannot write to the SQLite store as the disk is full. Free disk space.', { cause });
  }
  return new OxbowError(
    'store-failed',
    `The SQLite store failed (${errorMessage(cause)}). Keep the database open until the replica is closed, and check the disk.`,
    { cause },
  );
}
