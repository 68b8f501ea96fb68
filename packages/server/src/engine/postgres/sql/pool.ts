/**
 * Connections for a program that keeps tables of its own in Oxbow's database. `pg.Pool` would read
 * the same URL differently: it takes no TLS by default, gives `sslmode` other meanings, and knows
 * only one host.
 */
import { Connection } from './connection.js';
import { databaseError } from './failures.js';
import { readDatabaseUrl } from './url.js';

/** A connection from a {@link DatabasePool}: the part of a `pg` client that Kysely needs. */
export interface DatabaseClient {
  query<Row>(text: string, values?: readonly unknown[]): Promise<{
    command: 'SELECT' | 'INSERT' | 'UPDATE' | 'DELETE' | 'MERGE'; rowCount: number; rows: Row[];
  }>;
  query<Cursor extends object>(cursor: Cursor): Cursor;
  /** Returns the connection to the pool, or closes it if `destroy` is true. */
  release(destroy?: boolean): void;
}

/** A connection pool that you can pass as `pool` to Kysely's `PostgresDialect`. */
export interface DatabasePool {
  /** Always empty. Kysely's type of a pool requires it. */
  readonly options: object;
  /** Takes a connection from the pool, waiting if all are in use. Errors: `database-…`. */
  connect(): Promise<DatabaseClient>;
  /** Closes the idle connections, and the others when they are released. */
  end(): Promise<void>;
}

const CONNECTIONS_MAX = 4;
const WAITING_MAX = 1_000;

/**
 * Creates a pool of up to four PostgreSQL connections, which reach the database in the same way as
 * the `engine` option of `createServer`. It connects on first use.
 *
 * Errors: `database-url`.
 *
 * @example
 * ```ts
 * const pool = createDatabasePool(process.env.ENGINE);
 * const dialect = new PostgresDialect({ pool });
 * ```
 */
export function createDatabasePool(text: string): DatabasePool {
  const url = readDatabaseUrl(text);
  const idle: Connection[] = [];
  const waiting: (() => void)[] = [];
  let freePlaces = CONNECTIONS_MAX;
  let isEnded = false;

  async function takePlace(): Promise<void> {
    if (freePlaces > 0) freePlaces -= 1;
    else if (waiting.length < WAITING_MAX) await new Promise<void>((go) => waiting.push(go));
    else throw databaseError('database-busy', url, `${WAITING_MAX} requests wait for a connection`);
  }

  function givePlace(): void {
    const next = waiting.shift();
    if (next === undefined) freePlaces += 1;
    else next();
  }

  async function openConnection(): Promise<Connection> {
    if (isEnded) throw databaseError('database-away', url, 'the pool was closed');
    let connection = idle.pop();
    // A restart of the database has cut the idle connections.
    while (connection?.isOpen === false) connection = idle.pop();
    return connection ?? Connection.open(url);
  }

  function lend(connection: Connection): DatabaseClient {
    let isReleased = false;
    const { client } = connection;
    return {
      // reason: these are the overloads of `pg`, without a dependency on its types.
      query: client.query.bind(client) as DatabaseClient['query'],
      release(destroy = false) {
        if (isReleased) return;
        isReleased = true;
        if (isEnded || destroy) void connection.close();
        else idle.push(connection);
        givePlace();
      },
    };
  }

  return {
    options: {},
    async connect() {
      await takePlace();
      try {
        return lend(await openConnection());
      } catch (error) {
        givePlace();
        throw error;
      }
    },
    async end() {
      isEnded = true;
      await Promise.all(idle.splice(0).map((connection) => connection.close()));
    },
  };
}
