import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { CommitEntry, Row } from '@oxbow/sdk/protocol';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { foundPartitions } from '../cluster/placement/partition-map.js';
import type { SpaceEntries, StateStore } from '../space/state-store.js';
import { apply, close, entry, gone, load, mustLoad, opened, put, readPast, space } from '../space/testing/store-calls.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { GroupCopies } from './group-copies.js';
import type { LmdbStore } from '../store/lmdb/lmdb-store.js';
import { openLmdbStore, StateFile } from '../store/lmdb/state-file.js';
import { findOldCopies, measureSpaces } from './moving-spaces.js';

const SPACES = Array.from({ length: 20 }, (_, i) => space(`home/${i}`));
const KEPT = space('rooms');
const GROUPS = new Set([1, 2, 3, 4]);

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-moving-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

const mapWith = (groups: number, csn = 1): SpaceEntries => {
  const rows = foundPartitions({ table: [[], [], [], []], nodes: new Map(), firstGroup: 1 }).slice(0, groups);
  // reason: the map stores such rows, too.
  const stored = rows.map((row) => put(String(row.number), row as unknown as Row, 'partition'));
  const setting = put('map', { id: 'map', partitions: 4, together: ['rooms'] }, 'setting');
  return { space: MAP_SPACE, entries: [entry(csn, { effects: [setting, ...stored] })] };
};

/** `keptEntriesMax`: nodes may keep different numbers of commits. */
async function groupZero(name: string, keptEntriesMax = 3): Promise<LmdbStore> {
  const store = openLmdbStore({ path: join(folder, name, 'state'), applyDelayMs: 1, keptEntriesMax });
  await apply(store, 1, [...SPACES, KEPT].map((one, i) => ({
    space: one, entries: [1, 2, 3, 4].map((n) => entry(n, { replica: `r${n % 2}`, effects: [put(`a${n}`, { n, i })] })),
  })));
  await apply(store, 2, [{ space: SPACES[3] ?? KEPT, entries: [], erasure: { space: SPACES[3] ?? KEPT, what: 'space', at: 9 } }]);
  return store;
}

const digestOf = (store: StateStore): Promise<string | undefined> => new Promise((resolve, reject) => {
  store.exportState((picture?: StateExport, error?: Error) => {
    if (picture === undefined) reject(error ?? new Error('no picture'));
    else picture.sharedDigest((hex, why) => (why === undefined ? resolve(hex) : reject(why)));
  });
});

test('a copied space is the same as before, on all nodes, and takes the next commit', async () => {
  const digests: (string | undefined)[][] = [];
  for (const [node, kept] of [['a', 3], ['b', 2]] as const) {
    const zero = await groupZero(node, kept);
    const states = new StateFile({ kind: 'partitions', path: join(folder, node, 'partitions'), applyDelayMs: 1 });
    expect(await new GroupCopies(zero, states).copy(GROUPS), 'without a map').toEqual({ copied: new Set(), gone: new Set() });
    await apply(zero, 3, [mapWith(4)]);
    expect(await new GroupCopies(zero, states).copy(GROUPS)).toEqual({ copied: GROUPS, gone: new Set() });
    const stores = [...GROUPS].map((group) => states.store(group));
    for (const store of stores) expect(await opened(store)).toMatchObject({ appliedSlot: 1, isBound: false });
    const homes = await Promise.all(SPACES.map(async (one) => {
      const found = await Promise.all(stores.map((store) => load(store, one)));
      expect(found.filter((stored) => stored !== undefined)).toEqual([await mustLoad(zero, one)]);
      return stores[found.findIndex((stored) => stored !== undefined)];
    }));
    expect(new Set(homes).size).toBe(4);
    expect(await Promise.all(stores.map((store) => load(store, KEPT)))).toEqual([undefined, undefined, undefined, undefined]);
    digests.push(await Promise.all(stores.map(digestOf)));
    const [home] = homes;
    if (home === undefined) throw new Error('a space has a home');
    await apply(home, 2, [
      { space: SPACES[0] ?? KEPT, entries: [entry(5, { effects: [put('a1', { n: 5 })] })] },
      { space: space('new'), entries: [entry(1, { effects: [put('b', { n: 1 })] })] },
    ]);
    expect((await mustLoad(home, SPACES[0] ?? KEPT)).rows).toHaveLength(4);
    expect((await mustLoad(home, space('new'))).rows).toHaveLength(1);
    for (const store of [zero, ...stores]) await close(store);
    await new Promise<void>((done) => states.close(done));
  }
  expect(digests[0]).toEqual(digests[1]);
});

test('spaces that change after they were prepared have the same copies as without preparation', async () => {
  const [still, busy, wild, erasedBefore, erasedLater] = SPACES;
  if (!still || !busy || !wild || !erasedBefore || !erasedLater) throw new Error('there are spaces');
  const digests: (string | undefined)[][] = [];
  for (const isPrepared of [true, false]) {
    const path = join(folder, String(isPrepared));
    const zero = await groupZero(String(isPrepared));
    let abandoned = 0;
    const states = new StateFile({
      kind: 'partitions', path: join(path, 'partitions'), applyDelayMs: 1, abandoned: () => (abandoned += 1),
    });
    const copies = new GroupCopies(zero, states);
    await apply(zero, 3, [mapWith(0)]);
    if (isPrepared) await copies.prepare(new Set([0, 1, 2]));
    expect(abandoned).toBe(0);
    const changes = (from: number, count: number): CommitEntry[] => Array.from({ length: count }, (_, i) =>
      entry(from + i, { replica: `r${i}`, effects: [put('a1', { n: i }), gone('a2'), put(`b${i}`, { n: i })] }));
    await apply(zero, 4, [
      { space: busy, entries: changes(5, 2) },
      // More commits than the state keeps.
      { space: wild, entries: changes(5, 9) },
      { space: space('new'), entries: changes(1, 2) },
    ]);
    await apply(zero, 5, [{ space: erasedLater, entries: [], erasure: { space: erasedLater, what: 'space', at: 9 } }]);
    await apply(zero, 6, [mapWith(4, 2)]);
    expect(await copies.copy(GROUPS)).toEqual({ copied: GROUPS, gone: new Set() });
    // The file must be written anew, because it may still have rows of the erased space.
    expect(abandoned > 0).toBe(isPrepared);
    const stores = [...GROUPS].map((group) => states.store(group));
    for (const one of [still, busy, wild, erasedBefore, erasedLater, space('new')]) {
      const found = await Promise.all(stores.map((store) => load(store, one)));
      expect(found.filter((stored) => stored !== undefined), one).toEqual([await mustLoad(zero, one)]);
    }
    digests.push(await Promise.all(stores.map(digestOf)));
    for (const store of [zero, ...stores]) await close(store);
    await new Promise<void>((done) => states.close(done));
  }
  expect(digests[0]).toEqual(digests[1]);
});

test('after a division, the past of a space begins with the last commit of group 0', async () => {
  const [home = KEPT] = SPACES;
  const zero = await groupZero('a');
  await apply(zero, 3, [mapWith(4)], 50);
  const states = new StateFile({ kind: 'partitions', path: join(folder, 'partitions'), applyDelayMs: 1, historyMs: 1_000 });
  await new GroupCopies(zero, states).copy(GROUPS);
  const stores = [...GROUPS].map((group) => states.store(group));
  const found = await Promise.all(stores.map((store) => readPast(store, home, 50)));
  expect(found.flatMap((past) => (past.kind === 'rows' ? past.rows : []))).toHaveLength(4);
  for (const store of stores) {
    expect(await readPast(store, home, 49)).toEqual({ kind: 'missing', sinceUs: 50 });
    await close(store);
  }
  await close(zero);
  await new Promise<void>((done) => states.close(done));
});

test('old copies of moved spaces are found until they are deleted, and cannot be copied after that', async () => {
  const zero = await groupZero('a');
  await apply(zero, 3, [mapWith(2)]);
  const sizes = await zero.read(measureSpaces);
  expect([...sizes.keys()].toSorted()).toEqual([2, 3]);
  expect(Math.min(...sizes.values())).toBeGreaterThan(500);
  const old = await zero.read(findOldCopies);
  expect(old.isLast).toBe(true);
  expect(old.spaces.length).toBeGreaterThan(3);
  expect(old.spaces).not.toContain(KEPT);
  await apply(zero, 4, old.spaces.map((one) => ({ space: one, entries: [], isMoved: true })));
  expect(await zero.read(findOldCopies)).toEqual({ spaces: [], isLast: true });
  expect(await zero.read(measureSpaces)).toEqual(sizes);
  const states = new StateFile({ kind: 'partitions', path: join(folder, 'partitions'), applyDelayMs: 1 });
  expect(await new GroupCopies(zero, states).copy(GROUPS)).toEqual({ copied: new Set(), gone: new Set([1, 2]) });
  expect(await states.stored()).toEqual([]);
  await close(zero);
  await new Promise<void>((done) => states.close(done));
});
