/**
 * Commits the same change in the databases of two PostgreSQL servers, in both or in none. It uses
 * `PREPARE TRANSACTION` and `COMMIT PREPARED`, as a transaction manager does. A manager must also
 * log its decision between the two steps. This one does not, so it is faster than a real one.
 */
import { INSERT, Postgres, TABLE, type PostgresClient } from './postgres.js';

/** Both servers of a pair, or none if PostgreSQL is not installed. */
export class PostgresPair {
  readonly #servers: readonly Postgres[];
  readonly #clients: readonly PostgresClient[];
  #last = 0;

  private constructor(servers: readonly Postgres[]) {
    this.#servers = servers;
    this.#clients = servers.filter(({ isStandby }) => !isStandby).map((server) => server.connect());
  }

  /**
   * `isCopied`: each server has a standby, and answers when both have synced the commit to disk.
   * Returns undefined if PostgreSQL is not installed.
   */
  static async start(scratch: string, isCopied: boolean): Promise<PostgresPair | undefined> {
    const servers: Postgres[] = [];
    const settings = ['max_prepared_transactions=10'];
    try {
      for (let i = 0; i < 2; i++) {
        const server = await Postgres.start(scratch, {
          settings: isCopied ? [...settings, "synchronous_standby_names='*'"] : settings,
        });
        if (server === undefined) return undefined;
        servers.push(server);
        const standby = isCopied ? await Postgres.start(scratch, { settings, standbyOf: server }) : undefined;
        if (standby !== undefined) servers.push(standby);
      }
      const pair = new PostgresPair(servers);
      await Promise.all(pair.#clients.map((client) => client.run(TABLE)));
      return pair;
    } catch (error) {
      for (const server of servers) server.stop();
      throw error;
    }
  }

  /** Inserts a row of 200 bytes into both databases. */
  async commit(): Promise<void> {
    const id = `'${++this.#last}'`;
    await Promise.all(this.#clients.map((client) => client.run('begin', INSERT, `prepare transaction ${id}`)));
    await Promise.all(this.#clients.map((client) => client.run(`commit prepared ${id}`)));
  }

  stop(): void {
    for (const client of this.#clients) client.close();
    for (const server of this.#servers) server.stop();
  }
}
