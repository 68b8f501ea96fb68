/**
 * Takes backups of a partitioned cluster while clients move money between spaces of different
 * partitions. Each backup must have as much money as there was at first. It would have more or less
 * if it had a part of an update and lacked the rest.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { memory, openReplica, type Replica } from '@oxbow/sdk';
import { server as connected } from '@oxbow/sdk/node';
import { restoreData } from './backup-data.js';
import { saveBackup } from './backup-file.js';
import { adminTokenOf } from '../admin/admin-http.js';
import { silentLogger } from '../drivers/process/log.js';
import { openLmdbStore } from '../store/lmdb/state-file.js';
import { fetchWhenLed } from '../drivers/testing/any-leader.js';
import { freeAddress } from '../drivers/testing/free-address.js';
import { app, FIRST_MONEY } from '../drivers/testing/test-app.js';
import type { ClusterStatus } from '../cluster/status/cluster-status.js';
import { createServer, type OxbowServer } from '../host/create-server.js';
import { close, load, space, unsettled } from '../space/testing/store-calls.js';

const SECRET = 'a secret that the three nodes of this test share';
const WAIT = { timeout: 90_000, interval: 200 };
const NAMES = ['a', 'b', 'c'];
const ACCOUNTS = ['ann', 'bob', 'cal', 'dan', 'eve', 'fay'].map((name) => `money/${name}`);
const BACKUPS = 2;

const folder = mkdtempSync(join(tmpdir(), 'oxbow-transactions-backup-'));
const servers = new Map<string, { readonly server: OxbowServer; readonly url: string }>();
const replicas: Replica<typeof app>[] = [];
afterEach(async () => {
  for (const replica of replicas) await replica.close();
  await Promise.all([...servers.values()].map(({ server }) => server.close()));
  rmSync(folder, { recursive: true, force: true });
});

test('backups that are taken while money moves between partitions have all of it', async () => {
  const nodes = Object.fromEntries(await Promise.all(
    NAMES.map(async (name) => [name, { peer: await freeAddress() }] as const)));
  await Promise.all(NAMES.map(async (node) => {
    const server = createServer({
      app, data: join(folder, node), port: 0, auth: { devAuth: true }, logger: silentLogger,
      cluster: { node, nodes, secret: SECRET, partitions: {} },
    });
    servers.set(node, { server, url: (await server.listen()).url });
  }));
  await expect.poll(async () => (await (await asked('a', 'status')).json() as ClusterStatus).partitions, WAIT)
    .toMatchObject({ count: 256, leaderless: 0 });

  let isOver = false;
  let moved = 0;
  const writers = ACCOUNTS.map(async (account, at) => {
    const { url = '' } = servers.get(NAMES[at % NAMES.length] ?? '') ?? {};
    const replica = await openReplica({
      app, storage: memory(), sync: [connected(url, { token: `dev:user-${at}` })],
    });
    replicas.push(replica);
    const own = await replica.open(account);
    for (let n = 1; !isOver; n++) {
      const to = ACCOUNTS[(at + 1 + n % (ACCOUNTS.length - 1)) % ACCOUNTS.length] ?? '';
      await own.mutate.give({ to, amount: 1 + n % 7 }).until('committed');
      moved += 1;
    }
  });
  // If the test fails, the replicas are closed while they wait.
  const written = Promise.allSettled(writers);
  await expect.poll(() => moved, WAIT).toBeGreaterThan(ACCOUNTS.length);
  for (let n = 0; n < BACKUPS; n++) {
    const before = moved;
    const { body } = await asked(NAMES[n % NAMES.length] ?? '', 'backup');
    if (body === null) throw new Error('no backup');
    const file = join(folder, `${n}.backup`);
    const { report } = await saveBackup(body, file, '');
    expect(report.caution).toBeUndefined();
    expect(await moneyOf(file, join(folder, `restored-${n}`))).toBe(ACCOUNTS.length * FIRST_MONEY);
    await expect.poll(() => moved, WAIT).toBeGreaterThan(before);
  }
  isOver = true;
  expect((await written).filter(({ status }) => status === 'rejected')).toEqual([]);
}, 300_000);

async function moneyOf(backup: string, data: string): Promise<number> {
  await restoreData(backup, data);
  const store = openLmdbStore({ path: join(data, 'state') });
  expect(await unsettled(store)).toEqual([]);
  let sum = 0;
  for (const account of ACCOUNTS) {
    const rows = (await load(store, space(account)))?.rows ?? [];
    const money = rows.find(({ table, key }) => table === 'item' && key === 'money');
    sum += Number(money?.row.text ?? FIRST_MONEY);
  }
  await close(store);
  return sum;
}

/** Gets one of the pages for operators from a node. */
function asked(name: string, page: string): Promise<Response> {
  const url = new URL(`/cluster/${page}`, servers.get(name)?.url.replace('ws:', 'http:'));
  return fetchWhenLed(url, { headers: { authorization: `Bearer ${adminTokenOf(SECRET)}` } });
}
