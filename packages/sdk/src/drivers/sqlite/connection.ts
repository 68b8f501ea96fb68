/**
 * One way to call SQLite through each of the libraries that apps use. The SDK imports none of them:
 * the app opens the database, and the library is recognised by the methods of that object.
 */
import { OxbowError } from '../../protocol/index.js';

type Parameter = string | number;

/** The methods that Oxbow needs from a `SQLiteDatabase` of expo-sqlite. */
export interface ExpoDatabase {
  runAsync(sql: string, values: Parameter[]): Promise<unknown>;
  getAllAsync(sql: string, values: Parameter[]): Promise<unknown[]>;
}

/** The methods that Oxbow needs from a `SQLiteDBConnection` of `@capacitor-community/sqlite`. */
export interface CapacitorDatabase {
  executeSet(set: Statement[], transaction: boolean): Promise<unknown>;
  query(sql: string, values: Parameter[]): Promise<{ values?: unknown[] | undefined }>;
}

/**
 * The methods that Oxbow needs from a `DatabaseSync` of `node:sqlite` or a `Database` of
 * better-sqlite3.
 */
export interface SyncDatabase {
  prepare(sql: string): {
    /** Only in better-sqlite3, whose `all` refuses a statement that returns no rows. */
    readonly reader?: boolean;
    run(...values: Parameter[]): unknown;
    all(...values: Parameter[]): unknown[];
  };
}

/** An open database of expo-sqlite, Capacitor's SQLite, `node:sqlite` or better-sqlite3. */
export type SqliteDatabase = ExpoDatabase | CapacitorDatabase | SyncDatabase;

export interface Statement {
  readonly statement: string;
  readonly values: Parameter[];
}

export interface Connection {
  /** Runs a `SELECT` or a `PRAGMA`, and returns its rows. */
  query(sql: string, values?: Parameter[]): Promise<unknown[]>;
  /** Runs all statements or none. */
  transact(statements: Statement[]): Promise<unknown>;
}

/** The columns of a result in their order, each with its type. */
export type Columns = Readonly<Record<string, 'string' | 'number'>>;
export type RowOf<C extends Columns> = {
  readonly [N in keyof C]: C[N] extends 'string' ? string : number;
};

/**
 * Reads a row of a result. The app's options for the connection decide whether a row is an object
 * or a list, and whether an integer is a number or a bigint. Throws for any other form.
 */
export function rowOf<C extends Columns>(columns: C, given: unknown): RowOf<C> {
  const row: Record<string, unknown> = {};
  Object.entries(columns).forEach(([name, type], i) => {
    const value: unknown = Reflect.get(Object(given), Array.isArray(given) ? i : name);
    row[name] = typeof value === 'bigint' ? Number(value) : value;
    if (typeof row[name] === type) return;
    throw new Error(`the connection returns no ${type} for the column '${name}'; open it with default options`);
  });
  // reason: each column was checked above.
  return row as RowOf<C>;
}

/** Errors: `bad-argument`. */
export function connectionTo(db: SqliteDatabase): Connection {
  if (typeof db === 'object' && db !== null) {
    if ('getAllAsync' in db) return ofExpo(db);
    if ('executeSet' in db) return ofCapacitor(db);
    if ('prepare' in db) return ofSync(db);
  }
  throw new OxbowError(
    'bad-argument',
    'sqlite(db) takes an open database of expo-sqlite, Capacitor, node:sqlite or better-sqlite3. '
      + 'If you have a promise of one, await it.',
  );
}

/**
 * In older versions of expo-sqlite on Android, all objects for one file share a connection, which
 * dies when any of them is garbage-collected. Keeping them costs one small object for each login.
 */
const expoDatabases = new Set<ExpoDatabase>();

/** `withExclusiveTransactionAsync` opens a second connection, which our own lock would refuse. */
function ofExpo(db: ExpoDatabase): Connection {
  expoDatabases.add(db);
  return {
    query: (sql, values = []) => db.getAllAsync(sql, values),
    transact: (statements) => transactBy((sql, values) => db.runAsync(sql, values), statements),
  };
}

const ofCapacitor = (db: CapacitorDatabase): Connection => ({
  query: async (sql, values = []) => (await db.query(sql, values)).values ?? [],
  transact: (statements) => db.executeSet(statements, true),
});

const ofSync = (db: SyncDatabase): Connection => ({
  async query(sql, values = []) {
    const prepared = db.prepare(sql);
    if (prepared.reader !== false) return prepared.all(...values);
    prepared.run(...values);
    return [];
  },
  transact: (statements) => transactBy((sql, values) => db.prepare(sql).run(...values), statements),
});

async function transactBy(
  run: (sql: string, values: Parameter[]) => unknown, statements: readonly Statement[],
): Promise<void> {
  await run('BEGIN IMMEDIATE', []);
  try {
    for (const { statement, values } of statements) await run(statement, values);
    await run('COMMIT', []);
  } catch (cause) {
    try {
      await run('ROLLBACK', []);
    } catch {
      // On a full disk SQLite has rolled back by itself. The first error is the one that counts.
    }
    throw cause;
  }
}
