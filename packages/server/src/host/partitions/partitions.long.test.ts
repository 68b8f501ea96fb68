import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { CommitEntry } from '@oxbow/sdk/internal';
import { freePorts } from '../../../../../test/shared/bench/free-ports.js';
import { saveBackup } from '../../backup/backup-file.js';
import { adminTokenOf } from '../../admin/admin-http.js';
import type { SpaceFigures } from '../../backup/space-figures.js';
import { silentLogger } from '../../drivers/process/log.js';
import { fetchWhenLed, openedIn, writeFirstRow } from '../../drivers/testing/any-leader.js';
import { RawClient } from '../../drivers/testing/raw-client.js';
import { app } from '../../drivers/testing/test-app.js';
import type { ClusterOptions } from '../../engine/embedded/cluster-options.js';
import type { ClusterStatus } from '../../cluster/status/cluster-status.js';
import { createServer } from '../create-server.js';
import type { OxbowServer } from '../server-options.js';

const SECRET = 'a secret that the three nodes of this test share';
const WAIT = { timeout: 60_000, interval: 200 };
const NAMES = ['a', 'b', 'c'];
const SPACES = Array.from({ length: 12 }, (_, i) => `home/${i}`);

let folder = '';
let servers = new Map<string, { readonly server: OxbowServer; readonly url: string }>();
let clients: RawClient[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-partitions-'));
  servers = new Map();
});
afterEach(async () => {
  for (const client of clients) client.close();
  clients = [];
  await Promise.all([...servers.values()].map(({ server }) => server.close()));
  rmSync(folder, { recursive: true, force: true });
});

test('three nodes with 256 partitions serve all spaces, also after one of them has stopped', async () => {
  const nodes = await freeAddresses();
  await Promise.all(NAMES.map((name) => start(name, nodes)));
  const ann = await connected('a', 'replica-a');
  for (const space of SPACES) await writeFirstRow(ann, space, space);
  // Leaders are still handed over, so a partition may be without one for a moment.
  await expect.poll(async () => (await (await asked('a', 'status')).json() as ClusterStatus).partitions, WAIT)
    .toMatchObject({ count: 256, here: 256, leaderless: 0, stopped: 0, frail: 0 });
  // A follower must wait until it has all commits.
  const { body } = await asked('c', 'backup');
  if (body === null) throw new Error('no backup');
  const { report } = await saveBackup(body, join(folder, 'all.backup'), '');
  expect(report).toMatchObject({ spaces: SPACES.length, caution: undefined });
  const spaces = (await (await asked('b', 'spaces')).text()).trim().split('\n');
  expect(spaces.map((line) => (JSON.parse(line) as SpaceFigures).space)).toEqual(SPACES.toSorted());

  await servers.get('b')?.server.close();
  servers.delete('b');
  const bob = await connected('c', 'replica-b');
  for (const space of SPACES) expect((await openedIn(bob, space)).summary.csn).toBe(1);
  await start('b', nodes);
  const cal = await connected('b', 'replica-c');
  for (const space of SPACES) expect((await openedIn(cal, space)).summary.csn).toBe(1);
});

test('a cluster that had spaces before is divided into partitions', async () => {
  const nodes = await freeAddresses();
  await Promise.all(NAMES.map((name) => start(name, nodes, null)));
  const statusOf = async (name: string) => await (await asked(name, 'status')).json() as ClusterStatus;
  await expect.poll(async () => (await statusOf('a')).leader, WAIT).toBeDefined();
  const first = await connected((await statusOf('a')).leader ?? '', 'replica-first');
  for (const space of SPACES) await writeFirstRow(first, space, 'old');
  await Promise.all([...servers.values()].map(({ server }) => server.close()));

  await Promise.all(NAMES.map((name) => start(name, nodes)));
  await expect.poll(async () => (await statusOf('b')).partitions, WAIT)
    .toMatchObject({ count: 256, undivided: 0, here: 256, leaderless: 0 });
  const later = await connected('c', 'replica-later');
  for (const space of SPACES) expect((await openedIn(later, space)).summary.csn).toBe(1);
});

test('the first commit of a group has a timestamp, also if a node has been down since the start', async () => {
  const nodes = await freeAddresses();
  const allAreLed = () => expect.poll(async () => (await (await asked('a', 'status')).json() as ClusterStatus).partitions, WAIT)
    .toMatchObject({ here: 256, leaderless: 0 });
  await Promise.all(NAMES.map((name) => start(name, nodes)));
  await allAreLed();
  await Promise.all([...servers.values()].map(({ server }) => server.close()));
  servers.clear();

  await Promise.all(['a', 'b'].map((name) => start(name, nodes)));
  await allAreLed();
  const ann = await connected('a', 'replica-a');
  // An answer is lost if the leader changes.
  let entry: CommitEntry | undefined;
  for (const space of SPACES) entry ??= await writeFirstRow(ann, space, space);
  expect(entry?.timestampUs).toBeGreaterThan(0);
});

async function start(
  name: string, nodes: Record<string, { peer: string }>, partitions: ClusterOptions['partitions'] | null = {},
): Promise<void> {
  const server = createServer({
    app, data: join(folder, name), port: 0, auth: { devAuth: true }, logger: silentLogger,
    cluster: { node: name, nodes, secret: SECRET, ...(partitions && { partitions }) },
  });
  servers.set(name, { server, url: '' });
  const { url } = await server.listen();
  servers.set(name, { server, url });
}

/** Gets one of the pages for operators from a node. */
function asked(name: string, page: string): Promise<Response> {
  const url = new URL(`/cluster/${page}`, servers.get(name)?.url.replace('ws:', 'http:'));
  return fetchWhenLed(url, { headers: { authorization: `Bearer ${adminTokenOf(SECRET)}` } });
}

/** Until the cluster has its map, clients are told to come back. */
async function connected(name: string, replica: string): Promise<RawClient> {
  const url = servers.get(name)?.url ?? '';
  let client: RawClient | undefined;
  await expect.poll(async () => {
    client = await RawClient.connect({ url, replica, token: 'dev:ann' }).catch(() => undefined);
    return client !== undefined;
  }, WAIT).toBe(true);
  if (client === undefined) throw new Error('not connected');
  clients.push(client);
  return client;
}

async function freeAddresses(): Promise<Record<string, { peer: string }>> {
  const ports = await freePorts(NAMES.length);
  return Object.fromEntries(NAMES.map((name, i) => [name, { peer: `127.0.0.1:${ports[i] ?? 0}` }]));
}
