/** Starts servers on this machine with the app of app.ts: one node, or a cluster of three. */
import { join } from 'node:path';
import { createServer, silentLogger, type OxbowServer, type ServerOptions } from '../../packages/server/src/index.js';
import { freePorts } from '../bench/free-ports.js';
import { app } from './app.js';

const START = { app, port: 0, auth: { devAuth: true }, logger: silentLogger } as const;
const NAMES = ['a', 'b', 'c'];
export const CLUSTER_SECRET = 'the secret of a cluster that is a fixture';

export interface Servers {
  readonly urls: readonly string[];
  readonly all: readonly OxbowServer[];
  close(): Promise<void>;
}

export const startNode = (
  data: string, limits: ServerOptions['limits'] = {}, peers?: ServerOptions['peers'],
): Promise<Servers> => started([createServer({ ...START, data, limits, ...(peers && { peers }) })]);

/**
 * Starts the nodes of a cluster. `folder` has the data directory of each node, under the node's
 * name. With `isPartitioned`, the nodes share the work.
 */
export async function startCluster(
  folder: string, isPartitioned = false, names: readonly string[] = NAMES,
): Promise<Servers> {
  const ports = await freePorts(names.length);
  const nodes = Object.fromEntries(names.map((name, i) => [name, { peer: `127.0.0.1:${ports[i] ?? 0}` }]));
  return started(names.map((node) => createServer({
    ...START, data: join(folder, node),
    cluster: { node, nodes, secret: CLUSTER_SECRET, ...(isPartitioned ? { partitions: {} } : {}) },
  })));
}

async function started(all: readonly OxbowServer[]): Promise<Servers> {
  const urls = (await Promise.all(all.map((one) => one.listen()))).map(({ url }) => url);
  return { urls, all, close: async () => void (await Promise.all(all.map((one) => one.close()))) };
}
