import { expect, test } from 'vitest';
import { readChunk } from './backup-file.js';
import { decodeRecords } from '../store/records/state-chunks.js';
import { isSpaceKey, spaceOf } from '../store/records/store-keys.js';
import { MemoryDisk, MemoryStore } from '../drivers/testing/memory-store.js';
import { seen } from '../host/testing/seen-status.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { entry, put, space } from '../space/testing/store-calls.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { ClusterData } from './cluster-data.js';

const storeOf = (disk: MemoryDisk): MemoryStore =>
  new MemoryStore(disk, (task) => void setImmediate(task));

const snapshotOf = (disk: MemoryDisk): Promise<StateExport> => new Promise((resolve, reject) => {
  storeOf(disk).exportState((snapshot, error) => (snapshot === undefined ? reject(error ?? new Error('none')) : resolve(snapshot)));
});

test('a backup waits until a node that was just started knows the partitions', async () => {
  const [zero, one] = [new MemoryDisk({ history: 'zero' }), new MemoryDisk({ history: 'one' })];
  const map = [
    put('map', { id: 'map', partitions: 1, together: [] }, 'setting'),
    put('0', { id: '0', number: 0, group: 1 }, 'partition'),
  ];
  zero.apply(1, [{ space: MAP_SPACE, entries: [entry(1, { effects: map })] }]);
  one.apply(1, [{ space: space('home/ann'), entries: [entry(1)] }]);
  let allGroups: readonly number[] = [];
  const data = new ClusterData({
    name: 'a',
    storeOf: () => storeOf(zero),
    states: { exportAll: () => Promise.reject(new Error('this node has no partitions')) },
    node: {
      get allGroups() {
        return allGroups;
      },
      groups: [], isRegrouping: false,
      hasHeardOf: (group) => allGroups.includes(group),
      groupOf: () => 1, leaderOf: () => 'b', barrier: (_group, done) => done(1), quiet: (_number, _isBegin, done) => done(true),
      reads: { open: async () => [await snapshotOf(one)] },
    },
  });
  setTimeout(() => (allGroups = [1]), 100);
  const whole = await data.backup({
    status: () => seen({ a: 1, b: 1, c: 1 }), exportState: async () => ({ snapshot: await snapshotOf(zero), committedSlot: 1 }),
  });
  if (whole.kind === 'refused') throw new Error(whole.why.message);
  const names: string[] = [];
  let cursor: Uint8Array | undefined;
  do {
    const chunk = await readChunk(whole.snapshot, cursor);
    const keys = decodeRecords(chunk.bytes, undefined).map(({ key }) => key);
    names.push(...keys.filter(isSpaceKey).map(spaceOf));
    cursor = chunk.next;
  } while (cursor !== undefined);
  expect(names).toEqual(['home/ann']);
});
