/**
 * Starts a private PostgreSQL, and PgBouncer, on free ports of the loopback interface. URLs name
 * the role `oxbow`, which owns its databases and has no other privilege. The superuser can connect
 * only through a socket in the private folder. A test file that uses this module must be named
 * `*.postgres.test.ts` or `*.postgres.long.test.ts` (scripts/programs.mjs). A test that starts
 * PgBouncer is declared with `test.skipIf(isLeftOut('pgbouncer'))`.
 */
import { existsSync, mkdirSync, mkdtempSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import pg from 'pg';
import { freePort } from '../../../../../../test/shared/bench/free-ports.js';
import type { TestCertificate } from '../../../drivers/testing/test-certificates.js';
import { PrivateFolder, programPath, run, type Daemon } from './private-folder.js';

export interface PostgresOptions {
  /** Entries of postgresql.conf, such as `{ max_connections: 5 }`. */
  readonly settings?: Readonly<Record<string, string | number>>;
  /** The password of the role `oxbow`. With it, all roles but the superuser need a password. */
  readonly password?: string;
  /** With a certificate, the server refuses connections without TLS. */
  readonly tls?: TestCertificate;
  /** A folder for the data, which is kept. By default the data is temporary. */
  readonly data?: string | undefined;
  /**
   * Default: the installed version. A test that asks for 18 needs
   * `test.skipIf(isLeftOut('postgres-18'))`.
   */
  readonly version?: 18 | undefined;
  /** Default: true. False needs a version before 18. */
  readonly hasChecksums?: boolean;
}

export type SqlRow = Record<string, unknown>;

/** A crash of a process loses no write that the kernel has, so tests need no `fsync`. */
const SETTINGS = { fsync: 'off', shared_buffers: '32MB', wal_keep_size: '256MB' };
/** `initdb` takes seconds on a busy machine, so its result is kept here and copied. */
const TEMPLATES = fileURLToPath(new URL('../../../../../../.tmp/postgres', import.meta.url));

/** Runs a statement on a connection of its own. Without `values`, `text` may have several. */
export async function query(
  to: string | pg.ClientConfig, text: string, values?: unknown[],
): Promise<SqlRow[]> {
  const client = new pg.Client(to);
  // A broken connection also makes the call fail that is under way.
  client.on('error', () => undefined);
  try {
    await client.connect();
    return [await client.query<SqlRow>(text, values)].flat().at(-1)?.rows ?? [];
  } finally {
    await client.end();
  }
}

export { freePort };

/** Returns the URL of the same database behind another port, such as that of a proxy. */
export function withPort(url: string, port: number): string {
  return Object.assign(new URL(url), { port: String(port) }).href;
}

export class PostgresServer {
  readonly port: number;
  readonly #options: PostgresOptions;
  readonly #folder: PrivateFolder;
  readonly #data: string;
  /** Standbys and poolers, which are closed with this server. */
  readonly #dependents: { close(): Promise<void> }[] = [];
  #daemon: Daemon | undefined;
  #databases = 0;

  private constructor(port: number, options: PostgresOptions) {
    this.port = port;
    this.#options = options;
    // The user `nobody` may be unable to follow a link within the clone.
    const bin = options.version && dirname(realpathSync(programPath(`postgres-${options.version}`)));
    this.#folder = new PrivateFolder({ bin });
    this.#data = options.data ?? join(this.#folder.path, 'data');
  }

  static async start(options: PostgresOptions = {}): Promise<PostgresServer> {
    const server = new PostgresServer(await freePort(), options);
    if (!existsSync(join(server.#data, 'PG_VERSION'))) await server.#initialize();
    await server.start();
    if ((await server.admin("select from pg_roles where rolname = 'oxbow'")).length === 0) {
      await server.admin('create role oxbow login');
      await server.admin('create database oxbow owner oxbow');
    }
    if (options.password !== undefined) {
      await server.admin(`alter role oxbow password ${pg.escapeLiteral(options.password)}`);
    }
    return server;
  }

  /** The URL of the database `oxbow`, which is empty at first. */
  get url(): string {
    return this.#urlOf('oxbow');
  }

  get superuser(): pg.ClientConfig {
    const host = this.#folder.path;
    return { host, port: this.port, user: 'postgres', database: 'postgres', ssl: false };
  }

  /** What the server has logged. */
  get log(): string {
    return this.#daemon?.log ?? '';
  }

  /** Creates an empty database, and returns its URL. */
  async createDatabase({ encoding = 'UTF8' } = {}): Promise<string> {
    const name = `oxbow_${++this.#databases}`;
    await this.admin(
      `create database ${name} owner oxbow template template0 encoding ${pg.escapeLiteral(encoding)}`,
    );
    return this.#urlOf(name);
  }

  /** Runs a statement as the superuser, in the database that `url` names. */
  admin(text: string, url?: string): Promise<SqlRow[]> {
    const database = url === undefined ? 'postgres' : new URL(url).pathname.slice(1);
    return query({ ...this.superuser, database }, text);
  }

  /** Starts the server again after `stop` or `crash`, on the same port. */
  async start(): Promise<void> {
    const { settings, password, tls } = this.#options;
    const folder = this.#folder;
    const method = password === undefined ? 'trust' : 'scram-sha-256';
    const all = {
      ...SETTINGS,
      port: this.port,
      listen_addresses: '127.0.0.1',
      unix_socket_directories: folder.path,
      hba_file: folder.write('pg_hba.conf', [
        'local all,replication postgres trust',
        'host all postgres 127.0.0.1/32 reject',
        `${tls === undefined ? 'host' : 'hostssl'} all all 127.0.0.1/32 ${method}`,
      ].join('\n')),
      ...(tls !== undefined && {
        ssl: 'on',
        ssl_cert_file: folder.write('server.crt', tls.cert),
        ssl_key_file: folder.write('server.key', tls.key),
      }),
      ...settings,
    };
    const flags = Object.entries(all).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
    this.#daemon = folder.start('postgres', ['-D', this.#data, ...flags], 'QUIT');
    await this.#daemon.until(() => this.admin('select'));
  }

  /** A fast shutdown: clients get the error 57P01, and the server writes a checkpoint. */
  async stop(): Promise<void> {
    await this.#daemon?.end('SIGINT');
  }

  /** All processes of the server exit at once. The next start recovers from the WAL. */
  async crash(): Promise<void> {
    await this.#daemon?.end('SIGQUIT');
  }

  /**
   * Starts an asynchronous standby. To let it fall behind, stop it; then crash this server before
   * the standby starts again.
   */
  async startStandby(): Promise<PostgresServer> {
    const standby = new PostgresServer(await freePort(), { ...this.#options, data: undefined });
    this.#dependents.push(standby);
    await standby.#folder.run('pg_basebackup', [
      '-D', standby.#data, '-h', this.#folder.path, '-p', String(this.port), '-U', 'postgres',
      '--write-recovery-conf', '--checkpoint=fast', '--no-sync',
    ]);
    await standby.start();
    return standby;
  }

  /** Waits until this standby has replayed all that `primary` has written so far. */
  async catchUpWith(primary: PostgresServer): Promise<void> {
    const [written] = await primary.admin('select pg_current_wal_flush_lsn() as lsn');
    const replayed = `select where pg_last_wal_replay_lsn() >= '${String(written?.['lsn'])}'`;
    await this.#daemon?.until(async () => {
      if ((await this.admin(replayed)).length === 0) throw new Error('The standby is behind.');
    });
  }

  /** Makes this standby a primary, on a new timeline. */
  async promote(): Promise<void> {
    if ((await this.admin('select where pg_promote()')).length === 0) {
      throw new Error(`The standby was not promoted:\n${this.log}`);
    }
  }

  /** Starts PgBouncer in transaction mode, for all databases. `withPort` makes its URLs. */
  async startPgBouncer({ poolSize = 10 } = {}): Promise<PgBouncer> {
    const { password } = this.#options;
    const [folder, port] = [new PrivateFolder(), await freePort()];
    const users = folder.write('users', `"oxbow" "${password?.replaceAll('"', '""') ?? ''}"\n`);
    const daemon = folder.start('pgbouncer', [folder.write('pgbouncer.ini', `
[databases]
* = host=127.0.0.1 port=${this.port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = ${password === undefined ? 'trust' : 'scram-sha-256'}
auth_file = ${users}
pool_mode = transaction
default_pool_size = ${poolSize}
max_client_conn = 500
server_round_robin = 1
server_login_retry = 1
`)], 'KILL');
    const close = async (): Promise<void> => {
      await daemon.end('SIGKILL');
      await folder.remove();
    };
    this.#dependents.push({ close });
    const url = withPort(this.url, port);
    await daemon.until(() => query(url, 'select'));
    return { port, url, close };
  }

  /** Ends the server with its standbys and poolers, and removes their temporary files. */
  async close(): Promise<void> {
    await Promise.all([this.crash(), ...this.#dependents.map((each) => each.close())]);
    await this.#folder.remove();
  }

  #urlOf(database: string): string {
    const { password } = this.#options;
    const login = password === undefined ? 'oxbow' : `oxbow:${encodeURIComponent(password)}`;
    return `postgres://${login}@127.0.0.1:${this.port}/${database}`;
  }

  /** Copies of the template have the same system identifier, unlike the results of `initdb`. */
  async #initialize(): Promise<void> {
    const version = await this.#folder.run('postgres', ['--version']);
    const flags = this.#options.hasChecksums === false ? [] : ['--data-checksums'];
    const template = join(TEMPLATES, [version.trim(), ...flags].join().replace(/[^\w.]+/gu, '-'));
    if (!existsSync(template)) {
      const made = join(this.#folder.path, 'template');
      await this.#folder.run('initdb', [made, '-U', 'postgres', '-E', 'UTF8', '--no-sync', ...flags]);
      mkdirSync(TEMPLATES, { recursive: true });
      const draft = mkdtempSync(`${template}-`);
      await run('cp', ['-R', `${made}/.`, draft]);
      try {
        renameSync(draft, template);
      } catch (error) {
        // Another test may have been faster.
        if (!existsSync(template)) throw error;
        rmSync(draft, { recursive: true });
      }
    }
    await run('cp', ['-R', template, this.#data]);
    await this.#folder.own(this.#data);
  }
}

export interface PgBouncer {
  readonly port: number;
  /** The URL of the database `oxbow`. */
  readonly url: string;
  close(): Promise<void>;
}
