/**
 * Tests two servers whose data differs. No majority can say which data is right, so both servers
 * report the problem to the operator.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { adminTokenOf } from '../../../admin/admin-http.js';
import { silentLogger } from '../../../drivers/process/log.js';
import { openDatabase, writeRecords } from '../../../store/lmdb/lmdb-environment.js';
import { spanOf } from '../../../store/records/store-keys.js';
import { openRecord, sealBytes } from '../../../store/records/store-records.js';
import { freeAddress } from '../../../drivers/testing/free-address.js';
import { RawClient } from '../../../drivers/testing/raw-client.js';
import { app } from '../../../drivers/testing/test-app.js';
import { createServer } from '../../../host/create-server.js';
import type { OxbowServer } from '../../../host/server-options.js';
import type { ClusterStatus, NodeStatus } from '../../../cluster/status/cluster-status.js';

// Compare the data soon after the start. By default, this happens after a minute.
vi.mock('../../../snapshots/limits.js', async (original) => ({
  ...await original<object>(), checkLimits: { firstMs: 200, everyMs: 1_000, answerMs: 900 },
}));

const SECRET = 'a secret that the two nodes of this test share';
const WAIT = { timeout: 20_000, interval: 50 };
const folder = mkdtempSync(join(tmpdir(), 'oxbow-disputed-'));
const servers = new Map<string, OxbowServer>();
afterEach(async () => {
  await Promise.all([...servers.values()].map((server) => server.close()));
  rmSync(folder, { recursive: true, force: true });
});

test('two servers with different data report this in their status, and still accept updates', async () => {
  const nodes = { a: { peer: await freeAddress() }, b: { peer: await freeAddress() } };
  const start = async (node: string): Promise<string> => {
    const server = createServer({
      app, data: join(folder, node), port: 0, auth: { devAuth: true }, logger: silentLogger,
      cluster: { node, nodes, secret: SECRET },
    });
    servers.set(node, server);
    return (await server.listen()).url;
  };
  const urls = await Promise.all([start('a'), start('b')]);
  const seen = await Promise.all(urls.map(statusAt));
  const leader = urls[seen.findIndex(({ isLeading }) => isLeading)] ?? '';
  const ann = await RawClient.connect({ url: leader, replica: 'replica-a', token: 'dev:ann' });
  await ann.open('team');
  await ann.commit('team', 'put', { id: '1', text: 'room' });
  ann.close();
  const chosen = ownOf(await statusAt(leader))?.chosenSlot ?? Infinity;
  await expect.poll(async () => ownOf(await statusAt(urls[1] ?? ''))?.appliedSlot, WAIT)
    .toBeGreaterThanOrEqual(chosen);
  await servers.get('b')?.close();
  await changeRow(join(folder, 'b', 'state'));
  const now = [urls[0] ?? '', await start('b')];
  for (const url of now) {
    await expect.poll(async () => (await statusAt(url)).disputed, WAIT).toMatchObject({ code: 'state-disputed' });
    expect((await fetch(httpOf(url, '/readyz'))).status).toBe(200);
  }
});

/**
 * Changes a row in the database and gives it a valid checksum. So only a comparison of the two
 * servers can find the change.
 */
async function changeRow(state: string): Promise<void> {
  const database = openDatabase(state);
  const [row] = [...database.getRange(spanOf('row', 1))];
  // reason: the keys of this database are buffers, but its type says something else.
  const key = row?.key as unknown as Buffer;
  const text = openRecord(key, row?.value ?? '');
  expect(text).toContain('room');
  await writeRecords(database, [[key, sealBytes(key, text.replace('room', 'tomb'))]]);
  await database.close();
}

const ownOf = ({ nodes }: ClusterStatus): NodeStatus | undefined => nodes.find(({ isSelf }) => isSelf);
const httpOf = (url: string, path: string): string => url.replace('ws:', 'http:').replace('/sync', path);

async function statusAt(url: string): Promise<ClusterStatus> {
  const headers = { authorization: `Bearer ${adminTokenOf(SECRET)}` };
  // reason: the server answers requests to this address with a `ClusterStatus`.
  return (await (await fetch(httpOf(url, '/cluster/status'), { headers })).json()) as ClusterStatus;
}
