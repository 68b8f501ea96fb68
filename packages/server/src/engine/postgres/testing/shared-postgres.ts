/**
 * Databases on the one PostgreSQL that all test files of a run share (test/start-postgres.ts). A
 * test that stops the server, changes its settings or roles, or looks at all its connections starts
 * a `PostgresServer` of its own instead.
 */
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { inject } from 'vitest';
import { query } from './postgres-server.js';

declare module 'vitest' {
  interface ProvidedContext {
    /** The URL of a role that may create databases. */
    sharedPostgres: string;
    sharedSuperuser: pg.ClientConfig;
  }
}

export class SharedPostgres {
  readonly #server = inject('sharedPostgres');
  readonly #names: string[] = [];
  #url = '';

  static async join(): Promise<SharedPostgres> {
    const shared = new SharedPostgres();
    // Without a URL, pg would connect to whichever database listens on its default port.
    if (!shared.#server) throw new Error('No PostgreSQL was started. See test/start-postgres.ts.');
    shared.#url = await shared.createDatabase();
    return shared;
  }

  /** The URL of a database that is empty at first. */
  get url(): string {
    return this.#url;
  }

  /** Creates a further empty database, and returns its URL. */
  async createDatabase(): Promise<string> {
    const name = `oxbow_${randomUUID().replaceAll('-', '')}`;
    await query(this.#server, `create database ${name} template template0`);
    this.#names.push(name);
    return Object.assign(new URL(this.#server), { pathname: name }).href;
  }

  /**
   * Drops the databases, and ends the connections to them. Their owner cannot always do that,
   * because it may not end an autovacuum worker that happens to be in one of them.
   */
  async close(): Promise<void> {
    for (const name of this.#names.splice(0)) {
      await query(inject('sharedSuperuser'), `drop database ${name} with (force)`);
    }
  }
}
