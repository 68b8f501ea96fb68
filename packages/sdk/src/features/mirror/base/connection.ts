/**
 * A connection that notices when the network has dropped it without a word, as after a failover.
 * TCP would take minutes or hours for that. A plain timeout will not do, because a statement over a
 * whole table may run for long. So when an answer is late, a second connection asks whether the
 * session is still in its transaction.
 */
import type { Clock } from '../../../drivers/clock.js';

/** What `query` of `pg` returns. */
export interface SqlResult {
  readonly rows: unknown[];
  readonly fields: readonly { readonly name: string; readonly dataTypeID: number }[];
}

/** What the mirror needs of a connection of `pg`. */
export interface PoolClient {
  query(text: string, values?: unknown[]): Promise<SqlResult>;
  release(isBroken?: boolean): void;
  on(event: 'error', listener: () => void): unknown;
  off(event: 'error', listener: () => void): unknown;
}

/** What the mirror needs of a `Pool` of `pg`. */
export interface Pool {
  query(text: string, values?: unknown[]): Promise<SqlResult>;
  connect(): Promise<PoolClient>;
}

export interface ConnectionParts {
  readonly pool: Pool;
  readonly clock: Clock;
  /** After this time, an answer is late. */
  readonly patienceMs: number;
}

/** SQL for a text that names one database from one start of PostgreSQL to the next. */
export const INSTANCE = `concat_ws(' ', extract(epoch from pg_postmaster_start_time()),
  (select oid from pg_database where datname = current_database()))`;

/** Runs one statement that takes no lock and little time. */
export async function quickQuery(parts: ConnectionParts, text: string): Promise<SqlResult> {
  const connection = await Connection.open(parts);
  return connection.query(text).finally(() => connection.release());
}

const guardedPools = new WeakSet<Pool>();

/**
 * If PostgreSQL ends a session that it has just accepted, `pg` can emit the error before `connect`
 * resolves, which would end the process. With a listener, the first statement fails instead.
 */
function guardNewClients(
  pool: Pool & { on?(event: 'connect', listener: (client: PoolClient) => void): unknown },
): void {
  if (guardedPools.has(pool)) return;
  guardedPools.add(pool);
  pool.on?.('connect', (client) => client.on('error', () => undefined));
}

export class Connection {
  readonly #parts: ConnectionParts;
  readonly #client: PoolClient;
  /** The process of the transaction. Before one has begun, a late answer counts as lost. */
  #pid: number | undefined;
  #isBroken = false;
  /** Without a listener, a broken connection would end the process. */
  readonly #onError = (): void => void (this.#isBroken = true);

  private constructor(parts: ConnectionParts, client: PoolClient) {
    this.#parts = parts;
    this.#client = client;
    client.on('error', this.#onError);
  }

  static async open(parts: ConnectionParts): Promise<Connection> {
    guardNewClients(parts.pool);
    return new Connection(parts, await parts.pool.connect());
  }

  /** Returns the `INSTANCE`. Behind a pooler, each transaction may have another process. */
  async begin(statements: string): Promise<string> {
    const results = await this.query(`${statements}; select pg_backend_pid() as pid, ${INSTANCE} as instance`);
    // reason: several statements have several results, and the last has one row.
    const found = [results].flat().at(-1)?.rows[0] as { pid: unknown; instance: string };
    this.#pid = Number(found.pid);
    return found.instance;
  }

  query(text: string, values?: unknown[]): Promise<SqlResult> {
    const { clock, patienceMs } = this.#parts;
    return new Promise((resolve, reject) => {
      let isAnswered = false;
      const check = (): void => void this.#isLost().then((isLost) => {
        if (isAnswered) return;
        if (!isLost) return void (cancel = clock.after(patienceMs, check));
        this.#isBroken = true;
        reject(new Error('a connection has stopped answering'));
      });
      let cancel = clock.after(patienceMs, check);
      this.#client.query(text, values).finally(() => {
        isAnswered = true;
        cancel();
      }).then(resolve, reject);
    });
  }

  async rollBack(): Promise<void> {
    if (!this.#isBroken) await this.query('rollback').catch(this.#onError);
  }

  release(): void {
    if (!this.#isBroken) this.#client.off('error', this.#onError);
    this.#client.release(this.#isBroken);
  }

  /**
   * PostgreSQL ends a session that idles in its transaction. If the question fails too, it is asked
   * again later, on yet another connection.
   */
  async #isLost(): Promise<boolean> {
    if (this.#pid === undefined) return true;
    return quickQuery(this.#parts, `select from pg_stat_activity where pid = ${this.#pid} and state is distinct from 'idle'`)
      .then(({ rows }) => rows.length === 0, () => false);
  }
}
