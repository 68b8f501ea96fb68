/**
 * An installation of Oxbow in real processes. Tests reach it as users and operators do: through
 * replicas, the command line, HTTP, signals and the files on its disks.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Transport } from '@oxbow/sdk';
import { memory, openReplica, server, type OpenOptions, type Receipt, type Replica } from '@oxbow/sdk/node';
import { SignJWT } from 'jose';
import { expect } from 'vitest';
import { closeAtOnce } from '../../../packages/server/src/app-tests/users.js';
import type { ClusterStatus } from '../../../packages/server/src/cluster/status/cluster-status.js';
import { saveBackup } from '../../../packages/server/src/backup/backup-file.js';
import type { S3Options } from '../../../packages/server/src/drivers/files/s3-options.js';
import { S3Server } from '../../../packages/server/src/drivers/files/testing/s3-server.js';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { bundledApp } from '../cluster/bundled-app.js';
import { nameOf, Nodes } from '../cluster/nodes.js';
import { evenlyShared } from '../postgres/tables.js';
import { app } from '../../features/spaces/cards-app.js';
import { overheard } from '../../features/spaces/overheard.js';
import { INHERITED_FLAGS } from '../../v8-flags.js';
import { OverHttp } from './over-http.js';
import type { Way } from './ways.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const ADMIN_TOKEN = 'a-token-for-the-operators-of-this-test';
const JWT_SECRET = 'a-secret-that-signs-the-tokens-of-this-test';
const FILES_KEY = 'a-secret-for-the-tickets-of-this-test';
const DATABASE_PASSWORD = 'a-password-of-the-database-of-this-test';
export const SPACE_QUOTA_MB = 1;
export const USER_QUOTA = 1_000;
export const PATIENT = { timeout: 60_000, interval: 100 };

export type Device = Replica<typeof app>;

interface DeviceOptions extends Partial<Omit<OpenOptions<typeof app>, 'app' | 'user'>> {
  /** Default: every right in all spaces. Each token has what this object says then. */
  readonly rights?: Readonly<Record<string, string>>;
  /** More claims of the token. */
  readonly claims?: Readonly<Record<string, string>>;
  /** Default: the addresses of all nodes. */
  readonly urls?: readonly string[];
  /** Gets each frame that the server sends to the device. */
  readonly onFrame?: (frame: string) => void;
  /** Changes the transport to the server. */
  readonly around?: (transport: Transport) => Transport;
}

export class Site {
  folder = '';
  /** The URL of the database. Undefined: the nodes use the embedded engine. */
  engine: string | undefined;
  /** Where nodes on a database keep files. */
  s3: { readonly server: S3Server; readonly place: Required<S3Options> } | undefined;
  #database: PostgresServer | undefined;
  #nodes: Nodes | undefined;
  #overHttp: OverHttp | undefined;
  #test = 0;
  readonly #devices: Device[] = [];

  constructor(readonly way: Way) {}

  get nodes(): Nodes {
    if (this.#nodes === undefined) throw new Error('the site is not installed');
    return this.#nodes;
  }

  async install(): Promise<void> {
    this.folder = mkdtempSync(join(tmpdir(), 'oxbow-ways-'));
    writeFileSync(this.path('admin-token'), ADMIN_TOKEN, { mode: 0o600 });
    writeFileSync(this.path('jwt-secret'), JWT_SECRET, { mode: 0o600 });
    await this.must('peers-key', this.path('peers.json'));
    await bundledApp(this.folder, 'cards-server');
    if (this.way.database !== undefined) {
      const [database, s3] = await Promise.all([PostgresServer.start({ password: DATABASE_PASSWORD }), S3Server.start()]);
      this.#database = database;
      this.s3 = { server: s3, place: s3.newPlace() };
      writeFileSync(this.path('files-key'), FILES_KEY, { mode: 0o600 });
      this.engine = (this.way.database === 'directly' ? this.#database : await this.#database.startPgBouncer()).url;
    }
    this.#nodes = await this.start(this.way, this.folder, this.engine);
  }

  /** Starts servers with the app and keys of this site. The data is in `folder` or `engine`. */
  start({ nodes, flags }: Pick<Way, 'nodes' | 'flags'>, folder: string, engine?: string): Promise<Nodes> {
    const s3 = engine === undefined ? undefined : this.s3;
    return Nodes.start({
      folder, engine, app: this.path('cards-server.mjs'), count: nodes, isAlone: nodes === 1,
      auth: ['--jwt-secret-file', this.path('jwt-secret')],
      flags: [
        ...flags, '--admin-token-file', this.path('admin-token'), '--peers', this.path('peers.json'),
        ...(engine === undefined ? ['--keep', 'n=3,w=1,r=2'] : []),
        '--calls', '--history', '1h', '--space-quota', `${SPACE_QUOTA_MB}`, '--user-quota', `${USER_QUOTA}`,
        ...(s3 ? ['--files', s3.place.url, ...s3.server.flagsOf(s3.place), '--files-key-file', this.path('files-key')] : []),
      ],
    });
  }

  /** From now on, no WebSocket of a device gets through. */
  async blockSockets(): Promise<void> {
    this.#overHttp = await OverHttp.start();
  }

  async remove(): Promise<void> {
    if (this.#nodes !== undefined) await this.stop();
    await Promise.all([this.#database?.close(), this.s3?.server.close()]);
    rmSync(this.folder, { recursive: true, force: true });
    await this.#overHttp?.close();
  }

  async beginTest(): Promise<void> {
    this.#test += 1;
    this.nodes.logs.length = 0;
    await this.resume();
  }

  async endTest(): Promise<void> {
    await Promise.all(this.#devices.splice(0).map(closeAtOnce));
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** A name for a space, user or file that no other test has. */
  own(name: string): string {
    return `${name}-${this.#test}`;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await Promise.all(this.nodes.numbers.map((node) => this.nodes.signal(node, signal)));
  }

  /** Starts the nodes that do not run, and does not wait for them. */
  spawn(): void {
    for (const node of this.nodes.numbers) if (!this.nodes.isRunning(node)) this.nodes.spawn(node);
  }

  /** Starts the nodes that do not run. Waits until all have their data, and nothing has to move. */
  async resume(): Promise<void> {
    const { nodes, partitionedOver } = this.way;
    this.spawn();
    if (this.engine !== undefined) {
      await this.nodes.ready();
      return evenlyShared(this.engine, this.nodes.numbers.map(nameOf));
    }
    const partitions = partitionedOver !== undefined && {
      isDivided: true, leaderless: 0, lacking: 0,
      moves: { isAtRest: true, nodes: { length: partitionedOver } },
    };
    for (const node of this.nodes.numbers) {
      await expect.poll(async () => JSON.parse(await this.get('/cluster/status', node)) as ClusterStatus, PATIENT)
        .toMatchObject({ state: 'ready', votersLevel: nodes, ...(partitions && { partitions }) });
    }
    await this.nodes.ready();
  }

  /** Waits until the backups of all nodes have the same rows. */
  async agree(): Promise<void> {
    const digestOf = async (node: number): Promise<string> => {
      const response = await this.request('/cluster/backup', node);
      if (!response.ok || response.body === null) throw new Error(await response.text());
      const into = mkdtempSync(this.path('digest-'));
      const { report } = await saveBackup(response.body, into, 'state');
      rmSync(into, { recursive: true });
      return report.digest;
    };
    await expect.poll(async () => {
      const digests = new Set<string>();
      for (const node of this.nodes.numbers) digests.add(await digestOf(node));
      return digests.size;
    }, PATIENT).toBe(1);
  }

  request(path: string, node = 0, method = 'GET'): Promise<Response> {
    return fetch(this.nodes.http(node, path), { method, headers: { authorization: `Bearer ${ADMIN_TOKEN}` } });
  }

  async get(path: string, node = 0): Promise<string> {
    return (await this.request(path, node)).text();
  }

  /** The flags with which a command reaches a node. */
  door(node = 0): readonly string[] {
    return ['--url', this.nodes.http(node, ''), '--admin-token-file', this.path('admin-token')];
  }

  /** Runs a command. Returns its exit code and all that it has printed. */
  oxbow(...args: readonly string[]): Promise<{ readonly code: unknown; readonly out: string }> {
    return new Promise((resolve) => {
      execFile(process.execPath, [...INHERITED_FLAGS, 'packages/server/bin/oxbow.js', ...args], { cwd: root }, (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : error.code, out: stdout + stderr }));
    });
  }

  /** Runs a command that must succeed. */
  async must(...args: readonly string[]): Promise<string> {
    const { code, out } = await this.oxbow(...args);
    expect(code, out).toBe(0);
    return out;
  }

  /** A token for a user of this test, with the right to write to all spaces. */
  token(name: string): Promise<string> {
    return tokenOf(this.own(name), { spaces: { '*': 'rw' } });
  }

  /** Opens a replica for a user of this test. It is closed when the test ends. */
  async device(name: string, options: DeviceOptions = {}): Promise<Device> {
    const {
      rights = { '*': 'all' }, claims, urls = this.nodes.urls, sync = [], onFrame, around, ...rest
    } = options;
    const user = this.own(name);
    const token = () => tokenOf(user, { ...claims, spaces: rights });
    const direct = server(urls, { token });
    const plain = this.#overHttp?.around(direct) ?? direct;
    const transport = around?.(plain) ?? plain;
    const device = await openReplica({
      app, user, storage: memory(), onReport: () => undefined, ...rest,
      sync: [onFrame === undefined ? transport : overheard(transport, onFrame), ...sync],
    });
    this.#devices.push(device);
    return device;
  }
}

const tokenOf = (user: string, claims: Record<string, unknown>): Promise<string> => new SignJWT(claims)
  .setProtectedHeader({ alg: 'HS256' }).setSubject(user).setExpirationTime('1h').sign(Buffer.from(JWT_SECRET));

/** Waits for the commits. Returns the code of each rejection, and the kind of other outcomes. */
export const endsOf = (receipts: readonly Receipt[]): Promise<string[]> =>
  Promise.all(receipts.map(async (receipt) => {
    const outcome = await receipt.until('decided');
    return outcome.kind === 'rejected' ? outcome.code : outcome.kind;
  }));

/** Commits a card in a space. */
export async function put(device: Device, space: string, id: string, title = id): Promise<void> {
  expect(await endsOf([(await device.open(space)).mutate.put({ id, title })])).toEqual(['applied']);
}

export async function grant(device: Device, space: string, user: string, right: string): Promise<void> {
  const receipt = (await device.open(space)).mutate.grant({ to: space, id: user, title: right });
  expect(await endsOf([receipt])).toEqual(['applied']);
}

/** Asks the server for the titles of all cards in a space. */
export const titlesIn = (device: Device, space: string): Promise<string[]> =>
  device.read([space], (tx) => tx.in(space).card.all().map(({ title }) => title), { timeoutMs: PATIENT.timeout });
