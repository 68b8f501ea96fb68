/**
 * A real server and its devices in the test's own process, with the things that happen to them:
 * restarts, restores, erasure and bad links. Everything is closed and deleted when the test ends.
 * For several nodes and for crashes, use test/servers/ways, whose servers are processes of their
 * own.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { OxbowError } from '@oxbow/sdk';
import { deleteSpace, forgetHistory } from '@oxbow/sdk/backend';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { memory, openReplica, server, type OpenOptions, type Replica } from '@oxbow/sdk/node';
import { createServer, type Authorized, type OxbowServer, type ServerOptions } from '@oxbow/server';
import { expect, onTestFinished } from 'vitest';
import { closeAtOnce } from '../../../packages/server/src/app-tests/users.js';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { freePort } from '../bench/free-ports.js';
import { BadLink, type LinkQuality } from './bad-link.js';
import { copyData } from './copy-data.js';

const OXBOW = fileURLToPath(new URL('../../../packages/server/bin/oxbow.js', import.meta.url));
const ADMIN_TOKEN = 'a-token-for-the-operators-of-this-test';
const CLUSTER_SECRET = 'a-secret-for-the-nodes-of-this-test';
export const PATIENT = { timeout: 120_000, interval: 100 };

/** `partitions` is one node with a router. `PostgreSQL` needs `.postgres.` in the file's name. */
export const SERVER_KINDS = ['a single server', 'partitions', 'PostgreSQL'] as const;
export type ServerKind = typeof SERVER_KINDS[number];

export interface StageOptions {
  readonly kind?: ServerKind;
  readonly server?: Partial<ServerOptions>;
  /** Default: each user has every right in all spaces. */
  readonly rightsOf?: (user: string) => Authorized['spaces'];
  /** A concurrent test must pass the hook from its own context. */
  readonly onTestFinished?: typeof onTestFinished;
}

export interface DeviceOptions<A extends AppDefinition> extends Partial<Omit<OpenOptions<A>, 'user'>> {
  /** The device reaches the server over this link. The transports in `sync` are added to it. */
  readonly link?: BadLink;
}

export class Stage<A extends AppDefinition> {
  /** What the devices have passed to `onReport`. */
  readonly reports: { readonly user: string; readonly error: OxbowError }[] = [];
  /** What the server has logged. */
  readonly log: { readonly level: string; readonly event: string; readonly fields: object }[] = [];
  readonly #folder = mkdtempSync(join(tmpdir(), 'oxbow-stage-'));
  readonly #opened: { close(): Promise<void> }[] = [];
  #postgres: SharedPostgres | undefined;
  #server: OxbowServer | undefined;
  /** The server's data folder. On PostgreSQL it has only the files. */
  data = '';
  /** The URL of the server's database, if it has one. */
  engine: string | undefined;

  private constructor(readonly app: A, readonly options: StageOptions, readonly port: number) {}

  static async start<A extends AppDefinition>(app: A, options: StageOptions = {}): Promise<Stage<A>> {
    const stage = new Stage(app, options, await freePort());
    (options.onTestFinished ?? onTestFinished)(() => stage.#close());
    writeFileSync(stage.path('admin-token'), ADMIN_TOKEN, { mode: 0o600 });
    if (options.kind === 'PostgreSQL') stage.#postgres = new SharedPostgres();
    await stage.#takeEmptyStorage();
    await stage.restart();
    return stage;
  }

  /** The address stays the same across restarts and restores. A user's token is their name. */
  get url(): string {
    return `ws://127.0.0.1:${this.port}/sync`;
  }

  get server(): OxbowServer {
    if (this.#server === undefined) throw new Error('The server is stopped.');
    return this.#server;
  }

  /** What the functions of `@oxbow/sdk/backend` need to reach the server as an operator. */
  get access(): { readonly url: string; readonly token: string } {
    return { url: this.url, token: ADMIN_TOKEN };
  }

  /** What a command needs to reach the server as an operator. */
  get accessFlags(): readonly string[] {
    return ['--url', `http://127.0.0.1:${this.port}`, '--admin-token-file', this.path('admin-token')];
  }

  /** A path in the test's temporary folder, for example for a device's `file()` store. */
  path(name: string): string {
    return join(this.#folder, name);
  }

  async device(user: string, { link, sync = [], ...options }: DeviceOptions<A> = {}): Promise<Replica<A>> {
    const device = await openReplica<A>({
      app: this.app, user, storage: memory(), onReport: (error) => this.reports.push({ user, error }), ...options,
      sync: [server(link?.url ?? this.url, { token: user }), ...sync],
    });
    this.#opened.push({ close: () => closeAtOnce(device) });
    return device;
  }

  async link(quality: LinkQuality = {}): Promise<BadLink> {
    const link = await BadLink.to(this.url, quality);
    this.#opened.push(link);
    return link;
  }

  async stop(): Promise<void> {
    await this.#server?.close();
    this.#server = undefined;
  }

  /** Stops the server if it runs, and starts it on the same data. */
  async restart(changes: Partial<ServerOptions> = {}): Promise<void> {
    await this.stop();
    const { app, port, data, engine, options: { kind, rightsOf } } = this;
    const nodes = { a: { peer: `127.0.0.1:${port + 1}` } };
    this.#server = createServer({
      app, port, host: '127.0.0.1', adminToken: ADMIN_TOKEN,
      auth: { authorize: (user = '') => ({ user, spaces: rightsOf?.(user) ?? { '*': 'all' } }) },
      logger: { log: (level, event, fields) => this.log.push({ level, event, fields }) },
      ...(engine === undefined ? { data } : { engine, files: { folder: data } }),
      ...(kind === 'partitions' && { cluster: { node: 'a', nodes, secret: CLUSTER_SECRET, partitions: {} } }),
      ...this.options.server, ...changes,
    });
    await this.#server.listen();
    if (kind === 'partitions') {
      await expect.poll(() => this.#status(), PATIENT).toMatchObject({ partitions: { isDivided: true, leaderless: 0 } });
    }
  }

  /** Backs up the running server with its files, and returns the path of the backup. */
  async backUp(): Promise<string> {
    const backup = join(mkdtempSync(this.path('backup-')), 'state.backup');
    await this.oxbow('backup', '--to', backup, '--files', this.path('backup-files'), ...this.accessFlags);
    return backup;
  }

  /** Restores a backup into an empty folder or database, and starts the server there. */
  async restore(backup: string, ...flags: readonly string[]): Promise<void> {
    await this.stop();
    await this.#takeEmptyStorage();
    const { data, engine } = this;
    const place = engine === undefined ? ['--data', data] : ['--engine', engine, '--files-store', data];
    await this.oxbow('restore', '--from', backup, '--files', this.path('backup-files'), ...place, ...flags);
    await this.restart();
  }

  /** Copies the data folder during a restart, and returns the path of the copy. */
  async copyData(): Promise<string> {
    const copy = mkdtempSync(this.path('copy-'));
    await this.stop();
    copyData(this.data, copy);
    await this.restart();
    return copy;
  }

  /** Starts the server on another data folder, without telling it. */
  restartOn(data: string): Promise<void> {
    this.data = data;
    return this.restart();
  }

  /** Runs `oxbow accept` during a restart. */
  async accept(...flags: readonly string[]): Promise<void> {
    await this.stop();
    await this.oxbow('accept', ...this.engine === undefined ? ['--data', this.data] : ['--engine', this.engine], ...flags);
    await this.restart();
  }

  deleteSpace(space: string): Promise<void> {
    return deleteSpace(this.access, space);
  }

  forgetHistory(space: string): Promise<void> {
    return forgetHistory(this.access, space);
  }

  /** Runs the built command, which must succeed, and returns what it has printed. */
  async oxbow(...args: readonly string[]): Promise<string> {
    const { stdout, stderr } = await promisify(execFile)(process.execPath, [OXBOW, ...args]);
    return stdout + stderr;
  }

  async #status(): Promise<unknown> {
    const headers = { authorization: `Bearer ${ADMIN_TOKEN}` };
    return (await fetch(`http://127.0.0.1:${this.port}/cluster/status`, { headers })).json();
  }

  async #takeEmptyStorage(): Promise<void> {
    this.data = mkdtempSync(this.path('data-'));
    this.engine = await this.#postgres?.createDatabase();
  }

  async #close(): Promise<void> {
    for (const opened of this.#opened.reverse()) await opened.close();
    await this.stop();
    await this.#postgres?.close();
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
  }
}
