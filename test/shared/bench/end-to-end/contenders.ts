/**
 * Starts the server of each product, with its defaults. The other products are installed once into
 * the folder .tmp, and the files of rivals/ are copied there, so that their imports resolve.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { Nodes } from '../../../servers/cluster/nodes.js';
import { fetchedPackages } from '../../../product/install/fetched-packages.js';
import { bundle } from '../bundle.js';
import { LEAST, weightsOf } from '../client/bundles.js';
import { freePorts } from '../free-ports.js';
import { scratch } from '../own-server.js';
import { MISSING, Postgres } from '../postgres.js';
import { killTree } from './process-trees.js';

export interface Running {
  readonly url: string;
  readonly client: string;
  readonly pids: readonly number[];
  readonly profiledPid?: number | undefined;
  stop(): Promise<void>;
}

const VERSIONS = {
  '@hocuspocus/provider': '4.8.0', '@hocuspocus/server': '4.8.0', '@rocicorp/zero': '1.11.3',
  pg: '8.16.3', 'y-indexeddb': '9.0.12', yjs: '13.6.33',
};
const RIVALS = join(scratch, 'sync-servers');

/** The fewest imports with which an app can sync and show rows, as in client/bundles.ts. */
const LEAST_OF_RIVALS: Readonly<Record<string, string>> = {
  zero: `import {
      createBuilder, createSchema, defineMutator, defineMutators, defineQueries, defineQuery, string, table, Zero,
    } from '@rocicorp/zero';
    globalThis.used = [
      createBuilder, createSchema, defineMutator, defineMutators, defineQueries, defineQuery, string, table, Zero,
    ];`,
  hocuspocus: `import { HocuspocusProvider } from '@hocuspocus/provider'; import { Doc } from 'yjs';
    import { IndexeddbPersistence } from 'y-indexeddb';
    globalThis.used = [HocuspocusProvider, Doc, IndexeddbPersistence];`,
};

/** What a first page loads for the product's client, in KiB with gzip. */
export async function clientWeight(name: string): Promise<number> {
  const least = LEAST_OF_RIVALS[name] ?? LEAST.oxbow ?? '';
  return (await weightsOf(least, join(RIVALS, 'node_modules'))).gzip_kib;
}

/** `profile` is the file for a CPU profile. Only Oxbow writes one. */
type Start = (folder: string, profile: string | undefined) => Promise<Running>;

export const contenders: Readonly<Record<string, Start>> = {
  oxbow: (folder, profile) => oxbow(folder, profile),
  oxbow_postgres: (folder, profile) => withPostgres(folder, [], (url) => oxbow(folder, profile, url)),
  zero: (folder) => withPostgres(folder, ['wal_level=logical'], (url) => zero(folder, url)),
  hocuspocus: (folder) => withPostgres(folder, [], hocuspocus),
};

/** Hocuspocus, with a hook that makes it wait for the disk as Oxbow does. */
export const syncedHocuspocus: Start = (folder) =>
  withPostgres(folder, [], (url) => hocuspocus(url, { SYNCED_LOG: join(folder, 'hocuspocus.log') }));

async function oxbow(folder: string, profile: string | undefined, engine?: string): Promise<Running> {
  const app = await bundle('bench-app.ts', scratch);
  const profiler = ['--import', new URL('profiler.mjs', import.meta.url).href];
  const nodes = await Nodes.start({
    folder, app, engine, count: 1, isAlone: true,
    ...(profile === undefined ? {} : { execArgv: profiler, env: { PROFILE_FILE: profile } }),
  });
  return {
    url: nodes.url(0), client: new URL('oxbow-client.ts', import.meta.url).href,
    pids: [nodes.pid(0) ?? NaN], profiledPid: profile === undefined ? undefined : nodes.pid(0),
    stop: () => {
      if (!nodes.isRunning(0)) console.error(`Oxbow's server has ended:\n${nodes.logs[0] ?? ''}`);
      return nodes.stop();
    },
  };
}

async function zero(folder: string, database: string): Promise<Running> {
  const [api = 0, port = 0, streamer = 0] = await freePorts(3);
  return rival('zero-client.mjs', `http://127.0.0.1:${port}`, [
    { file: 'zero-api.mjs', port: api, env: { PORT: String(api), DATABASE_URL: database } },
    {
      file: 'node_modules/@rocicorp/zero/out/zero/src/cli.js', port,
      env: {
        ZERO_UPSTREAM_DB: database, ZERO_REPLICA_FILE: join(folder, 'replica.db'),
        ZERO_PORT: String(port), ZERO_CHANGE_STREAMER_PORT: String(streamer),
        // Zero calls this deprecated, but would otherwise use the machine's outer address.
        ZERO_CHANGE_STREAMER_ADDRESS: `127.0.0.1:${streamer}`,
        ZERO_MUTATE_URL: `http://127.0.0.1:${api}/mutate`, ZERO_QUERY_URL: `http://127.0.0.1:${api}/query`,
        ZERO_ADMIN_PASSWORD: 'of-this-benchmark', ZERO_LOG_LEVEL: 'error',
        ZERO_WEBSOCKET_COMPRESSION: 'true',
        ZERO_ENABLE_TELEMETRY: 'false', DO_NOT_TRACK: '1',
        NODE_OPTIONS: `--import ${pathToFileURL(join(RIVALS, 'loopback.mjs')).href}`,
      },
    },
  ]);
}

async function hocuspocus(database: string, env: NodeJS.ProcessEnv = {}): Promise<Running> {
  const [port = 0] = await freePorts(1);
  return rival('hocuspocus-client.mjs', `ws://127.0.0.1:${port}`,
    [{ file: 'hocuspocus-server.mjs', port, env: { ...env, PORT: String(port), DATABASE_URL: database } }]);
}

interface Program {
  readonly file: string;
  /** It is ready when it answers HTTP there. */
  readonly port: number;
  readonly env: NodeJS.ProcessEnv;
}

async function rival(client: string, url: string, programs: readonly Program[]): Promise<Running> {
  fetchedPackages(RIVALS, VERSIONS);
  cpSync(new URL('rivals', import.meta.url), RIVALS, { recursive: true });
  const children: ChildProcess[] = [];
  const isRunning = (child: ChildProcess): boolean => (child.exitCode ?? child.signalCode) === null;
  const stop = async (): Promise<void> => {
    for (const child of children.filter(isRunning).reverse()) {
      killTree(child.pid ?? NaN);
      await once(child, 'exit');
    }
  };
  for (const { file, port, env } of programs) {
    const child = spawn(process.execPath, [file], {
      cwd: RIVALS, env: { ...process.env, ...env }, stdio: ['ignore', 2, 2],
    });
    children.push(child);
    while (!await fetch(`http://127.0.0.1:${port}/`).then(() => true, () => false)) {
      if (isRunning(child)) await sleep(200);
      else throw await stop().then(() => new Error(`${file} has ended. See above for why.`));
    }
  }
  const pids = children.map(({ pid }) => pid ?? NaN);
  return { url, client: pathToFileURL(join(RIVALS, client)).href, pids, stop };
}

async function withPostgres(
  folder: string, settings: readonly string[], start: (url: string) => Promise<Running>,
): Promise<Running> {
  const database = await Postgres.start(join(folder, '..'), { settings });
  if (database === undefined) throw new Error(MISSING);
  try {
    const running = await start(database.url);
    const stop = (): Promise<void> => running.stop().finally(() => database.stop());
    return { ...running, pids: [...running.pids, database.pid], stop };
  } catch (error) {
    database.stop();
    throw error;
  }
}
