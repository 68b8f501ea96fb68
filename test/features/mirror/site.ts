/** A real PostgreSQL and a real server for the app of this folder, with replicas and backends. */
import { execFile, fork, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { memory, openReplica, server, type OxbowError, type Replica } from '@oxbow/sdk/node';
import { SignJWT } from 'jose';
import pg from 'pg';
import {
  PostgresServer, type PostgresOptions,
} from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { bundle } from '../../shared/bench/bundle.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { appOf } from './app.js';

const here = fileURLToPath(new URL('.', import.meta.url));
const root = join(here, '../../..');
const SECRET = 'a-secret-that-signs-the-tokens-of-this-test';

export type Shop = Replica<ReturnType<typeof appOf>>;

export const tokenFor = (user: string, spaces: object): Promise<string> => new SignJWT({ spaces })
  .setProtectedHeader({ alg: 'HS256' }).setSubject(user).setExpirationTime('1h').sign(Buffer.from(SECRET));

export const oxbow = async (...args: string[]): Promise<string> =>
  (await promisify(execFile)(process.execPath, ['packages/server/bin/oxbow.js', ...args], { cwd: root })).stdout;

export function newFolder(): string {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const folder = mkdtempSync(join(root, '.tmp', 'mirror-'));
  writeFileSync(join(folder, 'secret'), SECRET, { mode: 0o600 });
  return folder;
}

export interface SiteOptions {
  /** `same-database`: the server keeps its own data in the mirrored database. */
  readonly engine?: 'embedded' | 'partitions' | 'same-database';
  readonly flags?: readonly string[];
  readonly postgres?: PostgresOptions;
  readonly env?: NodeJS.ProcessEnv;
}

export class Site {
  readonly #ends: (() => unknown)[] = [];
  #backend: Promise<string> | undefined;

  private constructor(readonly folder: string, readonly postgres: PostgresServer, readonly nodes: Nodes) {}

  static async start({ engine = 'embedded', flags = [], env = {}, ...options }: SiteOptions = {}): Promise<Site> {
    const folder = newFolder();
    const secret = join(folder, 'secret');
    const postgres = await PostgresServer.start(options.postgres);
    const isSpread = engine === 'partitions';
    return new Site(folder, postgres, await Nodes.start({
      folder, env, app: await bundle('app.ts', folder, here), count: isSpread ? 3 : 1, isAlone: !isSpread,
      engine: engine === 'same-database' ? postgres.url : undefined, auth: ['--jwt-secret-file', secret],
      flags: ['--admin-token-file', secret, ...(isSpread ? ['--partitions'] : []), ...flags],
    }));
  }

  /** The flags with which a command reaches the server. */
  get door(): string[] {
    return ['--url', this.nodes.http(0, ''), '--admin-token-file', join(this.folder, 'secret')];
  }

  /** The tests stop PostgreSQL, which ends idle connections with an error. */
  pool(url = this.postgres.url): pg.Pool {
    const pool = new pg.Pool({ connectionString: url }).on('error', () => undefined);
    this.#ends.push(() => pool.end());
    return pool;
  }

  /** Restarts the only node with the app in this file. */
  async serve(file: string): Promise<void> {
    const app = await bundle(file, this.folder, here);
    await this.nodes.signal(0, 'SIGTERM');
    this.nodes.spawn(0, { app });
    await this.nodes.ready();
  }

  async connect(
    user: string, rights: object, onReport: (error: OxbowError) => void = () => undefined, version = 1,
  ): Promise<Shop> {
    const sync = [server(this.nodes.urls, { token: await tokenFor(user, rights) })];
    const replica = await openReplica({ app: appOf(version), storage: memory(), dev: false, onReport, sync });
    this.#ends.push(() => replica.close({ discard: true }));
    return replica;
  }

  /** Starts backend.ts. */
  async startBackend(env: NodeJS.ProcessEnv, print: (text: string) => void): Promise<ChildProcess> {
    const child = fork(await (this.#backend ??= bundle('backend.ts', this.folder, here)), {
      execArgv: [], stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env: {
        DATABASE_URL: this.postgres.url, OXBOW_URL: this.nodes.url(0), NODE_ENV: 'production',
        OXBOW_TOKEN: await tokenFor('backend', { 'shop/*': 'rw', 'feeds/mirror-shop': 'all' }), ...env,
      },
    });
    child.stderr?.on('data', (text: Buffer) => print(text.toString()));
    this.#ends.push(() => child.kill('SIGKILL'));
    return child;
  }

  /** Ends all pools, replicas and backends. */
  async endClients(): Promise<void> {
    for (const end of this.#ends.splice(0).reverse()) await end();
  }

  async close(): Promise<void> {
    await this.endClients();
    await Promise.all([this.nodes.stop(), this.postgres.close()]);
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** All rows of the four tables in these spaces, as sorted lines. */
export async function linesInOxbow(replica: Shop, names: readonly string[]): Promise<string[]> {
  const lines = await replica.read(names, (tx) => names.flatMap((name) => {
    const { product, stock, order, item } = tx.in(name);
    return [
      ...product.all().map((row) => `${name} product ${row.id} ${row.name} ${row.cents}`),
      ...stock.all().map((row) => `${name} stock ${row.id} ${row.count}`),
      ...order.all().map((row) => `${name} order ${row.id} ${row.product} ${row.amount}`),
      ...item.all().map((row) => `${name} item ${row.id} ${row.text}`),
    ];
  }), { timeoutMs: 60_000 });
  return lines.sort();
}

export async function linesInDatabase(pool: pg.Pool, name: string): Promise<string[]> {
  const { rows } = await pool.query<{ line: string }>(`
    select concat_ws(' ', $1 || shop, 'product', id, name, cents) as line from products where shop is not null
    union all select concat_ws(' ', $1 || shop, 'stock', id, count) from stock where shop is not null
    union all select concat_ws(' ', space, 'order', id, product, amount) from orders where space is not null
    union all select concat_ws(' ', space, 'item', array_to_json(array[to_json(order_id), to_json(line)]), text)
    from items`, [`${name}/`]);
  return rows.map(({ line }) => line).sort();
}
