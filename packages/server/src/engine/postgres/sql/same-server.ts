/**
 * Keeps all connections of a node on one primary. After a standby was promoted, the old primary may
 * still run, and a new connection reaches whichever answers first. Reading from one and committing
 * to the other would lose commits without a trace.
 *
 * The connection for batches decides. A term begins on it, and ends when it reaches another server.
 * All other connections must reach the server of the term.
 */
import type { Connection } from './connection.js';
import { databaseError } from './failures.js';
import { SYSTEM_ID, TIMELINE, type Probes } from './schema.js';

export class SameServer {
  readonly #query: string;
  readonly #reached = new WeakMap<Connection, string>();
  /** Undefined: no term has begun. */
  #ofTerm: string | undefined;

  constructor({ hasSystemId, hasTimelines }: Probes) {
    this.#query = `select ${hasSystemId ? SYSTEM_ID : "''"} || '/' || ${hasTimelines ? TIMELINE : "''"} as id`;
  }

  /** Call this for each new connection. */
  async identify(connection: Connection): Promise<void> {
    const [found] = await connection.query<{ id: string }>(this.#query);
    this.#reached.set(connection, found?.id ?? '');
  }

  /** A term begins on this connection. Returns true if the last one had another server. */
  async begin(connection: Connection): Promise<boolean> {
    // A pooler may have moved the connection.
    await this.identify(connection);
    const before = this.#ofTerm;
    this.#ofTerm = this.#reached.get(connection);
    return before !== this.#ofTerm;
  }

  isOfTerm(connection: Connection): boolean {
    return this.#ofTerm === undefined || this.#reached.get(connection) === this.#ofTerm;
  }

  /** Errors: `database-away`. */
  mustBeOfTerm(connection: Connection): void {
    if (this.isOfTerm(connection)) return;
    const cause = 'it is another primary than the one to which this node writes. If two run, stop the old one';
    throw databaseError('database-away', connection.url, cause);
  }
}
