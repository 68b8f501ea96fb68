/**
 * Servers with partitions are started on data that released builds have stored. The spaces must
 * move into their partitions while a client of the last release goes on writing.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type * as sdk from '@oxbow/sdk/node';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { openLmdbStore, partitionsIn, StateFile } from '../../../packages/server/src/store/lmdb/state-file.js';
import { MAP_SPACE } from '../../../packages/server/src/cluster/placement/map-space.js';
import type { StateStore } from '../../../packages/server/src/space/store/state-store.js';
import type { StateExport } from '../../../packages/server/src/snapshots/state-transfer.js';
import type { app } from './app.js';
import { Author } from './author.js';
import { buildsWith } from './accounts-scene.js';
import { releasedSdk } from './builds.js';
import { unpackFolder } from './packed-folder.js';
import { startCluster, statusOf } from './servers.js';

const WAIT = { timeout: 60_000, interval: 100 };
const SPACES = ['team', ...Array.from({ length: 8 }, (_, i) => `home/${i}`)];

let folder = '';
let started: { close(): Promise<void> }[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-divided-'));
  started = [];
});
afterEach(async () => {
  for (const one of started.reverse()) await one.close();
  rmSync(folder, { recursive: true, force: true });
});

const data = buildsWith('node.gz').flatMap((build) => [
  { build, what: 'one server', packed: 'node.gz', into: 'a', names: ['a'], commits: 18 },
  { build, what: 'a cluster of three', packed: 'cluster.gz', into: '', names: ['a', 'b', 'c'], commits: 6 },
]);

test.each(data)('$what of build $build is divided into partitions while a client of the last release writes', async (of) => {
  const { build, packed, into, names, commits } = of;
  unpackFolder(join(import.meta.dirname, build, packed), join(folder, into));
  const servers = await startCluster(folder, true, names);
  started.push(servers);
  const released = await releasedSdk<typeof sdk & { readonly app: typeof app }>();
  const replica = await released.openReplica({
    app: released.app, storage: released.memory(), sync: [released.server(servers.urls, { token: 'dev:ivy' })],
  });
  started.push({ close: () => replica.close({ discard: true }) });
  const author = await Author.open('ivy', replica);
  const spaces = await Promise.all(SPACES.map((name) => replica.open(name, { wait: false })));
  const receipts: sdk.Receipt[] = [];
  const isDivided = async (): Promise<boolean> => {
    const { partitions } = await statusOf(servers);
    return partitions?.count === 256 && partitions.undivided === 0 && partitions.here === 256;
  };
  for (let hour = 0; hour < 20 || !await isDivided(); hour++) {
    for (const space of spaces) receipts.push(author.book(space, { id: `ivy-${hour}`, hour }));
    await new Promise((done) => setTimeout(done, 200));
  }
  for (const receipt of receipts) expect(await receipt.until('committed')).toEqual({ kind: 'applied' });
  const made = receipts.length / SPACES.length;
  // Before a first download, the server stores the outcomes in a commit of its own.
  expect(spaces.map((space) => space.summary().csn)).toEqual([commits + 1 + made, ...SPACES.slice(1).map(() => made)]);
  await expect.poll(async () => (await statusOf(servers)).partitions?.isDivided, WAIT).toBe(true);

  await replica.close({ discard: true });
  await servers.close();
  started = [];
  for (let restarts = 0; ; restarts++) {
    const states = await Promise.all(names.map((name) => statesOf(join(folder, name))));
    const distinct = (pick: (copy: Copy) => string): number =>
      new Set(states.flatMap(({ copies }) => copies.map((copy, at) => `${at} ${pick(copy)}`))).size;
    expect(distinct(({ slot, digest }) => `${slot} ${digest}`), 'copies differ at the same slot').toBe(distinct(({ slot }) => `${slot}`));
    if (distinct(({ digest }) => digest) === states[0]?.copies.length) {
      for (const { homes } of states) expect(homes.filter((group) => group > 0).length).toBe(SPACES.length);
      return;
    }
    // A commit needs only two nodes, so the third may have been stopped before it got the last one.
    expect(restarts, 'a node does not catch up').toBeLessThan(5);
    const again = await startCluster(folder, true, names);
    started = [again];
    const partitionsOfAll = () => Promise.all(again.urls.map(async (url) => (await statusOf({ ...again, urls: [url] })).partitions));
    await expect.poll(partitionsOfAll, WAIT).toMatchObject(names.map(() => ({ here: 256, leaderless: 0, lagSlots: 0 })));
    await again.close();
    started = [];
  }
}, 300_000);

interface Copy { readonly slot: number; readonly digest: string }

/** The groups that have the spaces, and the states of all groups of a stopped node. */
async function statesOf(node: string): Promise<{ readonly homes: number[]; readonly copies: Copy[] }> {
  const zero = openLmdbStore({ path: join(node, 'state') });
  const partitions = new StateFile({ kind: 'partitions', path: partitionsIn(node) });
  const groups = await partitions.stored();
  const stores = [zero, ...groups.map((group) => partitions.store(group))];
  const copies: Copy[] = [];
  const homes: number[] = [];
  for (const [at, store] of stores.entries()) {
    copies.push(await copyIn(store));
    for (const name of SPACES) if (await hasSpace(store, name)) homes.push([0, ...groups][at] ?? 0);
  }
  expect(await hasSpace(zero, MAP_SPACE)).toBe(true);
  for (const store of stores) await new Promise<void>((done) => store.close(done));
  await new Promise<void>((done) => partitions.close(done));
  return { homes, copies };
}

const copyIn = (store: StateStore): Promise<Copy> => new Promise((resolve, reject) => {
  store.exportState((snapshot?: StateExport, error?: Error) => {
    if (snapshot === undefined) return reject(error ?? new Error('no snapshot'));
    snapshot.sharedDigest((hex, why) => {
      snapshot.close();
      if (hex === undefined) reject(why ?? new Error('no digest'));
      else resolve({ slot: snapshot.head.slot, digest: hex });
    });
  });
});

const hasSpace = (store: StateStore, space: string): Promise<boolean> => new Promise((resolve, reject) => {
  // reason: these names are valid.
  store.load(space as Parameters<StateStore['load']>[0], (stored, error) =>
    (error === undefined ? resolve(stored !== undefined) : reject(error)));
});
