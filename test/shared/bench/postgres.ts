/**
 * Runs PostgreSQL servers on this machine, so that Oxbow can be compared with them on the same
 * disk. They sync each commit to disk before they answer. If PostgreSQL is not installed, a
 * benchmark leaves out its figures, and `MISSING` says so.
 */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from './free-ports.js';

export const MISSING =
  "PostgreSQL is not installed, so its figures are missing. On Debian, install the package 'postgresql'.";

export interface PostgresOptions {
  /** Options of the server, such as `max_connections=20`. */
  readonly settings?: readonly string[];
  /** The new server copies this one, and confirms each of its commits. */
  readonly standbyOf?: Postgres;
}

/**
 * Returns the folder with PostgreSQL's programs, including pgbench. Returns undefined if they are
 * not installed.
 */
function programs(): string | undefined {
  const base = '/usr/lib/postgresql';
  if (!existsSync(base)) return undefined;
  const versions = readdirSync(base).sort((a, b) => Number(b) - Number(a));
  return versions.map((version) => join(base, version, 'bin')).find((bin) => existsSync(join(bin, 'pgbench')));
}

export class Postgres {
  readonly #bin: string;
  readonly #folder: string;
  readonly #port: number;
  readonly isStandby: boolean;

  private constructor(bin: string, folder: string, port: number, isStandby: boolean) {
    this.#bin = bin;
    this.#folder = folder;
    this.#port = port;
    this.isStandby = isStandby;
  }

  /** `root` is a folder on the disk to measure. Undefined: PostgreSQL is not installed. */
  static async start(
    root: string, { settings = [], standbyOf }: PostgresOptions = {},
  ): Promise<Postgres | undefined> {
    const bin = programs();
    if (bin === undefined) return undefined;
    mkdirSync(root, { recursive: true });
    const folder = mkdtempSync(join(root, 'postgres-'));
    // PostgreSQL refuses to run as root.
    if (isRoot) spawnSync('chown', ['postgres', folder]);
    chmodSync(folder, 0o755);
    const [port = 0] = await freePorts(1);
    const server = new Postgres(bin, folder, port, standbyOf !== undefined);
    try {
      if (standbyOf === undefined) server.#run('initdb', ['-D', server.#data, '-A', 'trust', '-U', 'postgres', '--no-sync', '--data-checksums']);
      else server.#run('pg_basebackup', ['-D', server.#data, ...standbyOf.#address, '-R', '-c', 'fast', '--no-sync']);
      const options = [
        `port=${port}`, 'listen_addresses=127.0.0.1', "unix_socket_directories=''",
        'synchronous_commit=on', 'fsync=on', 'shared_buffers=256MB', 'max_wal_size=4GB', ...settings,
      ].map((setting) => `-c ${setting}`).join(' ');
      server.#run('pg_ctl', ['-D', server.#data, '-w', '-l', join(folder, 'log'), '-o', options, 'start']);
      return server;
    } catch (error) {
      rmSync(folder, { recursive: true, force: true });
      throw error;
    }
  }

  get url(): string {
    return `postgres://postgres@127.0.0.1:${this.#port}/postgres`;
  }

  /** The process that has started all others of this server. */
  get pid(): number {
    return Number.parseInt(readFileSync(join(this.#data, 'postmaster.pid'), 'utf8'), 10);
  }

  /** Connects a client, which sends one command after the other. */
  connect(): PostgresClient {
    return new PostgresClient(spawn(join(this.#bin, 'psql'), [...this.#address, ...PLAIN, 'postgres']));
  }

  /**
   * Returns how many inserts of 200 bytes this many clients make in a second. Each waits for the
   * answer before its next insert.
   */
  insertsPerS(clients: number, seconds: number): number {
    execFileSync(join(this.#bin, 'psql'), [...this.#address, ...PLAIN, '-c', TABLE], { stdio: 'pipe' });
    const script = join(this.#folder, 'insert.sql');
    writeFileSync(script, `${INSERT};\n`);
    const args = ['-n', '-M', 'prepared', '-c', String(clients), '-j', '2', '-T', String(seconds), '-f', script];
    const out = execFileSync(join(this.#bin, 'pgbench'), [...this.#address, ...args, 'postgres'], { stdio: 'pipe' }).toString();
    return Number(/tps = ([\d.]+)/.exec(out)?.[1]);
  }

  stop(): void {
    try {
      this.#run('pg_ctl', ['-D', this.#data, '-m', 'immediate', 'stop']);
    } finally {
      rmSync(this.#folder, { recursive: true, force: true });
    }
  }

  get #data(): string {
    return join(this.#folder, 'data');
  }

  get #address(): readonly string[] {
    return ['-h', '127.0.0.1', '-p', String(this.#port), '-U', 'postgres'];
  }

  #run(program: string, args: readonly string[]): void {
    const command = [join(this.#bin, program), ...args] as const;
    const [first, ...rest] = isRoot ? ['runuser', '-u', 'postgres', '--', ...command] as const : command;
    execFileSync(first, rest, { cwd: this.#folder, stdio: 'pipe' });
  }
}

const isRoot = process.getuid?.() === 0;
const PLAIN = ['-X', '-q', '-v', 'ON_ERROR_STOP=1'];
export const TABLE = 'create table if not exists kv(id bigserial primary key, v text not null)';
export const INSERT = `insert into kv(v) values ('${'x1y2z3w4'.repeat(25)}')`;
const ANSWERED = 'answered\n';

export class PostgresClient {
  readonly #psql: ChildProcess;
  #answered = (): void => undefined;
  #failed: (error: Error) => void = () => undefined;

  constructor(psql: ChildProcess) {
    this.#psql = psql;
    psql.stdout?.on('data', (text: Buffer) => {
      if (text.toString().endsWith(ANSWERED)) this.#answered();
    });
    let errors = '';
    psql.stderr?.on('data', (text: Buffer) => (errors += text.toString()));
    psql.on('exit', () => this.#failed(new Error(`PostgreSQL has refused a command: ${errors}`)));
  }

  /** Sends all commands in one message. Resolves when the server has answered. */
  run(...commands: readonly string[]): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#answered = resolve;
      this.#failed = reject;
      this.#psql.stdin?.write(`${commands.join('\\; ')};\n\\echo ${ANSWERED}`);
    });
  }

  close(): void {
    this.#failed = () => undefined;
    this.#psql.kill();
  }
}
