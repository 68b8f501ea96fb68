/**
 * Clients of the last release work with a cluster with partitions, and the backups of all releases
 * can be restored into one. Data directories are in divided.long.test.ts.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type * as sdk from '@oxbow/sdk/node';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { restoreData } from '../../../packages/server/src/backup/backup-data.js';
import { buildsWith } from './accounts-scene.js';
import type { app } from './app.js';
import { Author } from './author.js';
import { pathIn, releasedSdk } from './builds.js';
import { rowsOf } from './contents.js';
import { committedRows } from './expected.js';
import { startCluster, statusOf, type Servers } from './servers.js';

type Replica = sdk.Replica<typeof app>;

const WAIT = { timeout: 60_000, interval: 50 };

let folder = '';
let started: { close(): Promise<void> }[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-released-'));
  started = [];
});
afterEach(async () => {
  for (const one of started.reverse()) await one.close();
  rmSync(folder, { recursive: true, force: true });
});

/** Opens a replica with the last release's SDK. `first` is the number of the node that it uses. */
async function released(user: string, { urls }: Servers, first: number): Promise<Replica> {
  const old = await releasedSdk<typeof sdk & { readonly app: typeof app }>();
  const order = [...urls.slice(first), ...urls.slice(0, first)];
  const replica = await old.openReplica({
    app: old.app, storage: old.memory(), sync: [old.server(order, { token: `dev:${user}` })],
  });
  started.push({ close: () => replica.close({ discard: true }) });
  return replica;
}

test('clients of the last release write to twenty spaces over one link, also after a node has stopped', async () => {
  const servers = await running(startCluster(folder, true));
  const [ann, bob] = [await released('ann', servers, 0), await released('bob', servers, 1)];
  const names = Array.from({ length: 20 }, (_, i) => `team-${i}`);
  const book = async (replica: Replica, user: string, hour: number): Promise<void> => {
    const author = await Author.open(user, replica);
    const receipts = await Promise.all(names.map(async (name) =>
      author.book(await replica.open(name), { id: `${user}-${hour}`, hour })));
    for (const receipt of receipts) expect(await receipt.until('committed')).toEqual({ kind: 'applied' });
  };
  await book(ann, 'ann', 9);
  await book(bob, 'bob', 9);
  expect((await statusOf(servers)).partitions?.count).toBe(256);
  await servers.all[1]?.close();
  await book(ann, 'ann', 10);
  await book(bob, 'bob', 10);
  for (const name of names) {
    const [here, there] = [await ann.open(name), await bob.open(name)];
    await expect.poll(() => rowsOf(here, 'committed').length, WAIT).toBe(4);
    await expect.poll(() => rowsOf(there, 'committed'), WAIT).toEqual(rowsOf(here, 'committed'));
  }
});

test.each(buildsWith('node.backup'))('a backup of build %s is restored, and then divided while it is served', async (build) => {
  await restoreData(pathIn(build, 'node.backup'), join(folder, 'a'));
  const servers = await running(startCluster(folder, true, ['a']));
  const team = await (await released('gus', servers, 0)).open('team');
  await expect.poll(async () => (await statusOf(servers)).partitions, WAIT)
    .toMatchObject({ count: 256, undivided: 0 });
  const later = await (await released('hal', servers, 0)).open('team');
  for (const space of [team, later]) {
    await expect.poll(() => rowsOf(space, 'committed'), WAIT).toEqual(committedRows(['ann', 'bob', 'cem']));
  }
});

async function running(starting: Promise<Servers>): Promise<Servers> {
  const servers = await starting;
  started.push(servers);
  return servers;
}
