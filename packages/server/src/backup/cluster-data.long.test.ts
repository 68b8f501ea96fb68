/**
 * Four nodes have three copies of each partition, so no node has a copy of every partition. Each
 * node must still list and show all spaces, and give a backup with all of them.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { saveBackup } from './backup-file.js';
import { adminTokenOf } from '../admin/admin-http.js';
import { silentLogger } from '../drivers/process/log.js';
import { fetchWhenLed, writeFirstRow } from '../drivers/testing/any-leader.js';
import { freeAddress } from '../drivers/testing/free-address.js';
import { RawClient } from '../drivers/testing/raw-client.js';
import { app } from '../drivers/testing/test-app.js';
import type { ClusterStatus } from '../cluster/status/cluster-status.js';
import { createServer } from '../host/create-server.js';
import type { OxbowServer } from '../host/server-options.js';

const SECRET = 'a secret that the four nodes of this test share';
const WAIT = { timeout: 60_000, interval: 200 };
const NAMES = ['a', 'b', 'c', 'd'];
const SPACES = Array.from({ length: 16 }, (_, i) => `home/${i}`);
const folder = mkdtempSync(join(tmpdir(), 'oxbow-cluster-data-'));
const servers = new Map<string, { readonly server: OxbowServer; readonly url: string }>();
afterEach(async () => {
  await Promise.all([...servers.values()].map(({ server }) => server.close()));
  rmSync(folder, { recursive: true, force: true });
});

test('each of four nodes lists, shows and backs up all spaces, also those that it has no copy of', async () => {
  const nodes = Object.fromEntries(await Promise.all(
    NAMES.map(async (name) => [name, { peer: await freeAddress() }] as const)));
  await Promise.all(NAMES.map(async (node) => {
    const server = createServer({
      app, data: join(folder, node), port: 0, auth: { devAuth: true }, logger: silentLogger,
      cluster: { node, nodes, secret: SECRET, partitions: {} },
    });
    servers.set(node, { server, url: (await server.listen()).url });
  }));
  for (const name of NAMES) {
    await expect.poll(async () => (await (await asked(name, 'status')).json() as ClusterStatus).partitions, WAIT)
      .toMatchObject({ count: 256, here: 192, leaderless: 0 });
  }
  const ann = await RawClient.connect({ url: servers.get('a')?.url ?? '', replica: 'replica-a', token: 'dev:ann' });
  for (const space of SPACES) await writeFirstRow(ann, space, `text of ${space}`);
  ann.close();

  for (const name of NAMES) {
    const { body } = await asked(name, 'backup');
    if (body === null) throw new Error('no backup');
    const { report } = await saveBackup(body, join(folder, `${name}.backup`), '');
    expect(report, name).toMatchObject({ spaces: SPACES.length, caution: undefined });
    const lines = (await (await asked(name, 'spaces')).text()).trim().split('\n');
    expect(lines.map((line) => (JSON.parse(line) as { space: string }).space), name).toEqual(SPACES.toSorted());
    for (const space of SPACES) {
      expect(await (await asked(name, `space/rows?name=${space}`)).text(), `${space} on ${name}`).toContain(`text of ${space}"`);
    }
    expect((await asked(name, 'space?name=home/none')).status).toBe(404);
  }
});

/** Gets one of the pages for operators from a node. */
function asked(name: string, page: string): Promise<Response> {
  const url = new URL(`/cluster/${page}`, servers.get(name)?.url.replace('ws:', 'http:'));
  return fetchWhenLed(url, { headers: { authorization: `Bearer ${adminTokenOf(SECRET)}` } });
}
