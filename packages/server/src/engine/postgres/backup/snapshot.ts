/**
 * One `repeatable read` transaction on a connection of its own. All its queries see the same
 * commits, and nothing waits for it. Results come from cursors, so their size does not matter.
 */
import type { QueryResultRow } from 'pg';
import { Connection } from '../sql/connection.js';
import { mustBeReady, quoted } from '../sql/schema.js';
import type { DatabaseUrl } from '../sql/url.js';

/** A query may have to sort a large table first. TCP's keepalive notices a lost database. */
export const LONG_SILENCE_MS = 600_000;
/** A page ends with the row that reaches one of these bounds. */
const PAGE = { rows: 2_000, bytes: 1024 * 1024 };

export class Snapshot {
  /** The name of the schema, as an identifier of SQL. */
  readonly schema: string;
  readonly #connection: Connection;
  #cursors = 0;

  /** Errors: `database-…`. `signal` closes it. */
  static async open(url: DatabaseUrl, signal: AbortSignal): Promise<Snapshot> {
    const connection = await Connection.open(url, { signal });
    try {
      // The node's timeout for a reader that has stalled applies, and not one of the database.
      await connection.query('begin isolation level repeatable read, read only; ' +
        `set local statement_timeout = 0; set local idle_in_transaction_session_timeout = ${LONG_SILENCE_MS}`);
      await mustBeReady(connection, url.schema);
      return new Snapshot(connection);
    } catch (error) {
      await connection.close();
      throw error;
    }
  }

  private constructor(connection: Connection) {
    this.#connection = connection;
    this.schema = quoted(connection.url.schema);
  }

  /** For a small result. One call at a time, also of `pages`. */
  query<Row extends QueryResultRow>(text: string, values: readonly unknown[] = []): Promise<Row[]> {
    return this.#connection.query<Row>(text, values, { silenceMs: LONG_SILENCE_MS });
  }

  /**
   * `text` must have an `order by` without ties. `large` names the column that may have megabytes.
   * A second cursor runs ahead and has only its sizes, which tell how many rows fit into a page.
   */
  async *pages<Row extends QueryResultRow>(
    text: string, values: readonly unknown[], large?: keyof Row & string,
  ): AsyncGenerator<readonly Row[]> {
    const rows = await this.#declare(text, values);
    const sizes = large === undefined ? undefined : await this.#declare(
      `select coalesce(octet_length(${large}), 0) as bytes from (${text}) as found`, values);
    for await (const count of this.#counts(sizes)) {
      const page = await this.query<Row>(`fetch ${count} from ${rows}`);
      if (page.length === 0) break;
      yield page;
    }
    await this.query(`close ${rows}${sizes === undefined ? '' : `; close ${sizes}`}`);
  }

  /** Ends the transaction, too. */
  close(): Promise<void> {
    return this.#connection.close();
  }

  async #declare(text: string, values: readonly unknown[]): Promise<string> {
    const name = `cursor_${++this.#cursors}`;
    await this.query(`declare ${name} no scroll cursor for ${text}`, values);
    return name;
  }

  /** How many rows each page has. */
  async *#counts(sizes: string | undefined): AsyncGenerator<number> {
    while (sizes === undefined) yield PAGE.rows;
    for (;;) {
      const found = await this.query<{ bytes: number }>(`fetch ${PAGE.rows} from ${sizes}`);
      let [count, sum] = [0, 0];
      for (const { bytes } of found) {
        count += 1;
        sum += bytes;
        if (sum < PAGE.bytes) continue;
        yield count;
        [count, sum] = [0, 0];
      }
      if (count > 0) yield count;
      if (found.length < PAGE.rows) return;
    }
  }
}
