/**
 * One connection to the primary, whose errors name cause and cure. It keeps no state in the
 * session, so it works through a pooler in transaction mode.
 *
 * It never cancels a statement: PostgreSQL could then commit without its synchronous standby. After
 * too long a silence it closes the socket, and the outcome is unknown.
 */
import type { ConnectionOptions } from 'node:tls';
import type { Client, QueryResultRow } from 'pg';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { readPem } from '../../../drivers/settings/settings-file.js';
import type { Failure } from '../database.js';
import { databaseError, explained, failureOf, NO_TLS, sqlStateOf } from './failures.js';
import type { DatabaseHost, DatabaseUrl } from './url.js';

export interface ConnectOptions {
  /** For a reader that may be a little behind. */
  readonly mayBeStandby?: boolean | undefined;
  /** How long the database may say nothing while an answer is due. */
  readonly silenceMs?: number | undefined;
  /** Closes the connection, also while it opens. */
  readonly signal?: AbortSignal | undefined;
  /** Runs on each new connection. If it fails, the connection of another host may be taken. */
  readonly opened?: ((connection: Connection) => Promise<void>) | undefined;
}

export interface QueryOptions {
  /** Prepares the statement under this name. */
  readonly name?: string | undefined;
  readonly silenceMs?: number | undefined;
}

export const SILENCE_MS = 10_000;
const INT8 = 20;

export class Connection {
  readonly url: DatabaseUrl;
  readonly #client: Client;
  readonly #silenceMs: number;
  /** Why the connection has ended. */
  #ended: OxbowError | undefined;
  #silence: NodeJS.Timeout | undefined;
  #lacksStandby = false;

  /** Errors: `database-…`. */
  static open(url: DatabaseUrl, options: ConnectOptions = {}): Promise<Connection> {
    return Connection.#openAny(url, options).catch((error: unknown) => {
      const other = url.otherPassword?.();
      if (other === undefined || failureOf(error).error.code !== 'database-login') throw error;
      return Connection.#openAny({ ...url, password: () => other }, options);
    });
  }

  /** Tries all hosts at once, because a dead machine would hold up the others for 10 s. */
  static async #openAny(url: DatabaseUrl, options: ConnectOptions): Promise<Connection> {
    const attempts = url.hosts.map((host) => {
      const own = new AbortController();
      const signal = AbortSignal.any([own.signal, ...options.signal ? [options.signal] : []]);
      return { own, opened: Connection.#openAt(host, url, { ...options, signal }) };
    });
    const failures: Failure[] = [];
    const first = await Promise.any(attempts.map(async (attempt) => {
      try {
        await attempt.opened;
        return attempt;
      } catch (error) {
        failures.push(failureOf(error));
        throw error;
      }
    })).catch(() => {
      // All hosts but one are standbys on a good day, too.
      const telling = failures.find(({ kind }) => kind === 'fatal') ??
        failures.find(({ error }) => error.code !== 'database-standby');
      throw telling?.error ?? standby(url);
    });
    for (const attempt of attempts) if (attempt !== first) attempt.own.abort();
    return first.opened;
  }

  /** Opens a connection for one piece of work. */
  static async using<T>(
    url: DatabaseUrl, work: (connection: Connection) => Promise<T>, options?: ConnectOptions,
  ): Promise<T> {
    const connection = await Connection.open(url, options);
    try {
      return await work(connection);
    } finally {
      await connection.close();
    }
  }

  static async #openAt(
    host: DatabaseHost, url: DatabaseUrl, options: ConnectOptions,
  ): Promise<Connection> {
    const { default: pg } = await import('pg');
    let refusal: unknown;
    for (const ssl of tlsAttempts(host, url)) {
      if (options.signal?.aborted === true) throw closed(url);
      let isBound = false;
      const mustBeBound = (): void => {
        if (url.channelBinding !== 'require' || isBound) return;
        throw databaseError('database-tls', url, 'the server offers no channel binding');
      };
      const client = new pg.Client({
        ...host, user: url.user, database: url.database, ssl, options: url.options,
        application_name: url.applicationName, keepAlive: true,
        keepAliveInitialDelayMillis: SILENCE_MS,
        enableChannelBinding: ssl !== false && url.channelBinding !== 'disable',
        password: () => {
          mustBeBound();
          return url.password() ?? Promise.reject(
            databaseError('database-login', url, 'it asks for a password, and the URL has none'));
        },
      });
      client.connection.once('authenticationSASL', ({ mechanisms }: { mechanisms: string[] }) => {
        isBound = ssl !== false && mechanisms.includes('SCRAM-SHA-256-PLUS');
      });
      const connection = new Connection(client, url, options);
      try {
        await connection.#awaited(client.connect(), connection.#silenceMs, true);
        mustBeBound();
        // TLS has replaced the stream by now.
        client.connection.stream.on('data', () => connection.#silence?.refresh());
        await connection.#mustSuit(options);
        await options.opened?.(connection);
        return connection;
      } catch (error) {
        connection.#cut(closed(url));
        const dependsOnTls = lacksTls(error) || sqlStateOf(error) === '28000' ||
          (ssl === false && failureOf(error).error.code === 'database-tls');
        if (!dependsOnTls) throw error;
        if (refusal === undefined || lacksTls(refusal)) refusal = error;
      }
    }
    throw refusal;
  }

  private constructor(client: Client, url: DatabaseUrl, { silenceMs, signal }: ConnectOptions) {
    this.url = url;
    this.#client = client;
    this.#silenceMs = silenceMs ?? SILENCE_MS;
    client.setTypeParser(INT8, Number);
    client.on('error', (error) => this.#cut(explained(error, url)));
    // If an operator cancels the wait for the standby, PostgreSQL only warns, and reports success.
    client.on('notice', ({ routine }) => {
      if (routine === 'SyncRepWaitForLSN') this.#lacksStandby = true;
    });
    const abort = (): void => void this.close();
    signal?.addEventListener('abort', abort);
    client.once('end', () => signal?.removeEventListener('abort', abort));
  }

  get isOpen(): boolean {
    return this.#ended === undefined;
  }

  /** For programs that run their own statements (pool.ts). */
  get client(): Client {
    return this.#client;
  }

  get isInTransaction(): boolean {
    return this.#client.getTransactionStatus() === 'T';
  }

  /** One at a time. A `bigint` arrives as a number. Errors: `database-…`. */
  async query<Row extends QueryResultRow = QueryResultRow>(
    text: string, values: readonly unknown[] = [], { name, silenceMs }: QueryOptions = {},
  ): Promise<Row[]> {
    if (this.#ended !== undefined) throw this.#ended;
    this.#lacksStandby = false;
    const asked = this.#client.query<Row>({ text, values: [...values], name });
    const result = await this.#awaited(asked, silenceMs ?? this.#silenceMs);
    if (this.#lacksStandby) {
      throw databaseError('database-busy', this.url, 'its standby has not confirmed a commit');
    }
    // A text with several statements has a list of results.
    return Array.isArray(result) ? [] : result.rows;
  }

  /**
   * Each statement of `work` sees all that was committed before it, whatever the default isolation
   * level is. The idle timeout frees the locks of a frozen node. The operator's timeouts are
   * lifted, because work that they end would be repeated for ever. `transaction_timeout` is new in
   * 17.
   */
  async transaction<T>(work: () => Promise<T>): Promise<T> {
    try {
      await this.query('begin isolation level read committed; ' +
        "set local idle_in_transaction_session_timeout = '5s'; set local statement_timeout = 0; " +
        "select set_config('transaction_timeout', '0', true) " +
        "where current_setting('transaction_timeout', true) is not null");
      const result = await work();
      await this.query('commit');
      return result;
    } catch (error) {
      // Without its connection the transaction is rolled back, too.
      await this.query('rollback').catch(() => this.close());
      throw error;
    }
  }

  /** A statement that is under way fails, but may still take effect. */
  async close(): Promise<void> {
    if (this.#ended !== undefined) return;
    const { stream } = this.#client.connection;
    if (this.#silence !== undefined || stream.destroyed) return this.#cut(closed(this.url));
    this.#ended = closed(this.url);
    // A database that is away would never close its side.
    stream.once('finish', () => stream.destroy());
    await this.#client.end();
  }

  #cut(reason: OxbowError): void {
    this.#ended ??= reason;
    this.#client.connection.stream.destroy();
  }

  async #awaited<T>(answer: Promise<T>, silenceMs: number, isOpening = false): Promise<T> {
    this.#silence = setTimeout(() => {
      const cause = `it has not answered for ${silenceMs / 1000} s`;
      this.#cut(databaseError('database-away', this.url, cause));
    }, silenceMs);
    try {
      return await answer;
    } catch (thrown) {
      const error = this.#ended ?? explained(thrown, this.url, isOpening);
      // The next connection may find the new primary.
      if (error.code === 'database-away' || error.code === 'database-standby') this.#cut(error);
      throw error;
    } finally {
      clearTimeout(this.#silence);
      this.#silence = undefined;
    }
  }

  async #mustSuit({ mayBeStandby = false }: ConnectOptions): Promise<void> {
    const [found] = await this.query<{ standby: boolean; encoding: string; commit: string }>(
      `select pg_is_in_recovery() as standby, current_setting('server_encoding') as encoding,
        current_setting('synchronous_commit') as commit`);
    const unsuitable = (text: string): OxbowError => new OxbowError(
      'database-unsuitable', `Cannot use the database ${this.url.description}: ${text}`);
    if (found?.encoding !== 'UTF8') {
      throw unsuitable(`its encoding is ${found?.encoding}, which cannot hold every text. ` +
        "Create a database with ENCODING 'UTF8'.");
    }
    if (mayBeStandby) return;
    if (found.standby) throw standby(this.url);
    if (found.commit === 'off') {
      throw unsuitable('synchronous_commit is off, so a crash would lose acknowledged commits. ' +
        'Run ALTER ROLE user SET synchronous_commit = on.');
    }
  }
}

export const standby = (url: DatabaseUrl): OxbowError =>
  databaseError('database-standby', url, 'it is a standby');

const lacksTls = (error: unknown): boolean => errorMessage(error).includes(NO_TLS);

const closed = (url: DatabaseUrl): OxbowError =>
  databaseError('database-away', url, 'the connection was closed');

/** What to try, in order. The files are read each time, so renewing them needs no restart. */
function tlsAttempts({ host }: DatabaseHost, url: DatabaseUrl): (ConnectionOptions | false)[] {
  const { sslMode, tlsFiles } = url;
  if (sslMode === 'disable' || host.startsWith('/')) return [false];
  const read = (path: string | undefined, what: string): string | undefined => {
    try {
      return path === undefined ? undefined : readPem(path, what);
    } catch (error) {
      throw databaseError('database-tls', url, errorMessage(error).replace(/^C(.*?)\.?$/su, 'c$1'));
    }
  };
  const tls: ConnectionOptions = {
    ca: read(tlsFiles.ca, 'sslrootcert'), cert: read(tlsFiles.cert, 'sslcert'),
    key: read(tlsFiles.key, 'sslkey'),
    rejectUnauthorized: sslMode === 'verify-full' || tlsFiles.ca !== undefined,
    ...(sslMode === 'verify-full' ? {} : { checkServerIdentity: () => undefined }),
  };
  if (sslMode === 'allow') return [false, tls];
  return sslMode === 'prefer' ? [tls, false] : [tls];
}
