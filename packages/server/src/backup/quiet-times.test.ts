import { expect, test } from 'vitest';
import { readChunk } from './backup-file.js';
import { mergeStates } from './merged-state.js';
import { decodeRecords } from '../store/records/state-chunks.js';
import { MemoryRecords } from '../drivers/testing/memory-disk.js';
import { MemoryDisk, MemoryStore } from '../drivers/testing/memory-store.js';
import { spaceOf } from '../group/testing/test-server.js';
import type { StateExport } from '../snapshots/state-transfer.js';
import { PartitionCluster } from '../host/partitions/testing/partition-cluster.js';
import { SteadyWriter } from '../host/partitions/testing/steady-writer.js';

/** Each update writes the same amount to all of them. */
const ACCOUNTS = Array.from({ length: 4 }, (_, i) => `money/${i}`);
const BACKUPS = 3;

/**
 * Copies the groups one after the other, while a client writes. Returns how many different amounts
 * each copy of the cluster has.
 */
async function amountsInBackups(isQuiet: boolean): Promise<readonly number[]> {
  const cluster = new PartitionCluster(8);
  cluster.pass(4_000);
  let amount = 0;
  const writer = new SteadyWriter(cluster, 'r1', ACCOUNTS.slice(0, 1), undefined, () => {
    amount += 1;
    return { name: 'setMoney', args: Object.fromEntries(ACCOUNTS.map((account) => [account, amount])) };
  });
  const found: number[] = [];
  for (let n = 0; n < BACKUPS; n++) {
    writer.write(500);
    if (isQuiet) expect(cluster.quiet('a', true)).toBe(true);
    const snapshots: StateExport[] = [];
    for (const { group } of cluster.map.rows) {
      const disk = cluster.stateOf('b', group) ?? new MemoryDisk({ history: '' });
      new MemoryStore(disk, (task) => task()).exportState((snapshot) => snapshot && snapshots.push(snapshot));
      writer.write(50);
    }
    if (isQuiet) expect(cluster.quiet('a', false)).toBe(true);
    found.push(new Set(await amountsIn(snapshots)).size);
  }
  expect(writer.finish(30_000)).toEqual([]);
  expect(cluster.failures).toEqual([]);
  return found;
}

async function amountsIn([first, ...others]: readonly StateExport[]): Promise<readonly unknown[]> {
  if (first === undefined) throw new Error('no group was copied');
  const { snapshot: merged } = await mergeStates([first, ...others]);
  const records = new MemoryRecords();
  let cursor: Uint8Array | undefined;
  do {
    const chunk = await readChunk(merged, cursor);
    records.write(decodeRecords(chunk.bytes, undefined).map(({ key, value }) => [key.toString('latin1'), value.toString()]));
    cursor = chunk.next;
  } while (cursor !== undefined);
  const disk = new MemoryDisk({ history: '' });
  disk.replace(records, { slot: 1, cluster: '', base: undefined });
  return ACCOUNTS.map((account) => disk.read(spaceOf(account))?.rows[0]?.row['total']);
}

test('copies that are taken in a quiet time have updates as a whole, although they are not taken at the same moment', async () => {
  expect(await amountsInBackups(true)).toEqual([1, 1, 1]);
  // Without a quiet time, a copy has a part of an update and lacks the rest.
  expect(Math.max(...await amountsInBackups(false))).toBeGreaterThan(1);
});
