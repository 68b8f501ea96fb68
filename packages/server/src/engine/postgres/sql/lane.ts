/**
 * A few connections and the queue of work for them. Each kind of work has its own lane, so that a
 * batch or a take-over never waits behind the load of a large space.
 */
import type { Connection } from './connection.js';
import { databaseError } from './failures.js';
import type { DatabaseUrl } from './url.js';

const WAITING_MAX = 100_000;

interface Job {
  /** Never rejects. */
  run(connection: Connection): Promise<void>;
  fail(error: unknown): void;
}

export class Lane {
  readonly #url: DatabaseUrl;
  readonly #size: number;
  readonly #connect: () => Promise<Connection>;
  readonly #waiting: Job[] = [];
  readonly #idle: Connection[] = [];
  readonly #workers = new Set<Promise<void>>();
  #running = 0;
  /** Counts the calls of `renew`. */
  #generation = 0;

  constructor(url: DatabaseUrl, size: number, connect: () => Promise<Connection>) {
    this.#url = url;
    this.#size = size;
    this.#connect = connect;
  }

  run<T>(work: (connection: Connection) => Promise<T>): Promise<T> {
    if (this.#waiting.length >= WAITING_MAX) {
      return Promise.reject(databaseError('database-busy', this.#url, 'too many statements wait'));
    }
    return new Promise((resolve, fail) => {
      this.#waiting.push({ run: (connection) => work(connection).then(resolve, fail), fail });
      if (this.#running === this.#size) return;
      this.#running += 1;
      const worker = this.#work().finally(() => this.#workers.delete(worker));
      this.#workers.add(worker);
    });
  }

  /** Later work gets new connections. Work that is under way goes on. */
  async renew(): Promise<void> {
    this.#generation += 1;
    await Promise.all(this.#idle.splice(0).map((connection) => connection.close()));
  }

  /** Resolves when no work is under way. */
  async drained(): Promise<void> {
    await Promise.all(this.#workers);
  }

  async #work(): Promise<void> {
    for (let job = this.#waiting.shift(); job !== undefined; job = this.#waiting.shift()) {
      const generation = this.#generation;
      let connection = this.#idle.pop();
      try {
        if (connection?.isOpen !== true) connection = await this.#connect();
      } catch (error) {
        // Otherwise each waiting job would take its own 10 s to find that the database is away.
        const others = this.#running === 1 ? this.#waiting.splice(0) : [];
        for (const failed of [job, ...others]) failed.fail(error);
        break;
      }
      await job.run(connection);
      if (generation === this.#generation) this.#idle.push(connection);
      else await connection.close();
    }
    this.#running -= 1;
  }
}
