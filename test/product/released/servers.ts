/**
 * Starts servers on this machine: one node, a cluster of three, or a node on PostgreSQL. They have
 * the app of app.ts, unless `other` names another one.
 */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import { giveThrough, type Give } from '../../../packages/server/src/cli/import/import-file.js';
import type { ClusterStatus } from '../../../packages/server/src/cluster/status/cluster-status.js';
import { createServer, silentLogger, type OxbowServer, type ServerOptions } from '../../../packages/server/src/index.js';
import { freePorts } from '../../shared/bench/free-ports.js';
import { app } from './app.js';

const START = { app, port: 0, auth: { devAuth: true }, logger: silentLogger } as const;
const NAMES = ['a', 'b', 'c'];
export const CLUSTER_SECRET = 'the secret of a cluster that is a fixture';

export interface Servers {
  readonly urls: readonly string[];
  readonly all: readonly OxbowServer[];
  close(): Promise<void>;
}

type Other = Partial<Pick<ServerOptions, 'app' | 'auth' | 'limits' | 'logger' | 'peers' | 'keep' | 'adminToken' | 'calls'>>;

export const startNode = (
  data: string, limits: ServerOptions['limits'] = {}, peers?: ServerOptions['peers'], other: Other = {},
): Promise<Servers> => started([createServer({ ...START, data, limits, ...(peers && { peers }), ...other })]);

/** Starts an empty server in `folder`. `give` is for `importFile`. */
export async function startForImport(folder: string, other: Other): Promise<Servers & { readonly give: Give }> {
  const [adminToken, adminTokenFile] = [adminTokenOf(CLUSTER_SECRET), join(folder, 'admin-token')];
  writeFileSync(adminTokenFile, adminToken);
  const servers = await startNode(join(folder, 'node'), {}, undefined, { ...other, adminToken });
  return { ...servers, give: giveThrough({ url: servers.urls[0] ?? '', adminTokenFile }) };
}

export const startOnDatabase = (url: string, schema: string, other: Other): Promise<Servers> =>
  started([createServer({ ...START, ...other, engine: { url, schema, node: 'a' } })]);

/**
 * Starts the nodes of a cluster. `folder` has the data directory of each node, under the node's
 * name. With `isPartitioned`, the nodes share the work, except for the spaces in `together`.
 */
export async function startCluster(
  folder: string, isPartitioned = false, names: readonly string[] = NAMES,
  { together = [], ...other }: Other & { readonly together?: readonly string[] } = {},
): Promise<Servers> {
  const ports = await freePorts(names.length);
  const nodes = Object.fromEntries(names.map((name, i) => [name, { peer: `127.0.0.1:${ports[i] ?? 0}` }]));
  return started(names.map((node) => createServer({
    ...START, ...other, data: join(folder, node),
    cluster: { node, nodes, secret: CLUSTER_SECRET, ...(isPartitioned ? { partitions: { together } } : {}) },
  })));
}

export async function statusOf({ urls: [url = ''] }: Servers): Promise<ClusterStatus> {
  const headers = { authorization: `Bearer ${adminTokenOf(CLUSTER_SECRET)}` };
  const answer = await fetch(new URL('/cluster/status', url.replace('ws:', 'http:')), { headers });
  // reason: the route answers with this type.
  return await answer.json() as ClusterStatus;
}

/** Runs the command `oxbow` of the built package. Throws if it fails. */
export const oxbow = (...args: readonly string[]): Promise<unknown> =>
  promisify(execFile)(process.execPath, ['packages/server/bin/oxbow.js', ...args]);

async function started(all: readonly OxbowServer[]): Promise<Servers> {
  const urls = (await Promise.all(all.map((one) => one.listen()))).map(({ url }) => url);
  return { urls, all, close: async () => void (await Promise.all(all.map((one) => one.close()))) };
}
