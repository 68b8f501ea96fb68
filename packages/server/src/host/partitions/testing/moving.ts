/** What the tests of moves share: how they begin, and what must be true at the end. */
import { expect } from 'vitest';
import { spaceOf } from '../../../group/testing/test-server.js';
import type { PartitionRow } from '../../../cluster/placement/partition-map.js';
import { PartitionCluster } from './partition-cluster.js';
import { SteadyWriter } from './steady-writer.js';

/** Spaces in different partitions. */
export const SPACES = Array.from({ length: 8 }, (_, i) => `home/${i}`);

/** Waits until all groups are where they should be, and checks their data on all disks. */
export function check(cluster: PartitionCluster, writer: SteadyWriter): void {
  expect(writer.finish(20_000)).toEqual([]);
  cluster.pass(8_000);
  const rows = [...cluster.map.rows];
  for (const name of cluster.upNodes) {
    const reports = cluster.reports(name);
    for (const { group, wish } of rows) {
      const { voters = [], isSettled } = reports.get(group) ?? {};
      expect([voters.toSorted(), isSettled], `group ${group}, as ${name} knows it`)
        .toEqual([wish.toSorted(), true]);
    }
    const own = rows.filter(({ wish }) => wish.includes(name)).map(({ group }) => group);
    expect(cluster.groupsOn(name), `groups on the disk of ${name}`).toEqual(own);
  }
  for (const { group, wish } of rows) {
    const digests = wish.map((name) => cluster.stateOf(name, group)?.records.sharedDigest());
    expect(new Set(digests).size, `states of group ${group}`).toBe(1);
  }
  for (const [space, made] of writer.made) {
    const group = cluster.map.groupOf(spaceOf(space));
    const [name = ''] = rows.find((row) => row.group === group)?.wish ?? [];
    const stored = cluster.stateOf(name, group)?.read(spaceOf(space));
    expect(stored?.rows.map(({ row }) => row['total']), space).toEqual([made]);
  }
  expect(cluster.failures).toEqual([]);
}

type Wished = Pick<PartitionRow, 'wish'>;

/** In each group that the node `from` holds, the node `to` takes its place. */
export const replace = (from: string, to: string) => ({ wish }: Wished): readonly string[] =>
  (wish.includes(to) ? wish : wish.map((name) => (name === from ? to : name)));

/** Three nodes hold the groups. A fourth one, `d`, has just joined. */
export function begin(home?: string): { readonly cluster: PartitionCluster; readonly writer: SteadyWriter } {
  const cluster = new PartitionCluster(4);
  cluster.add('d');
  cluster.pass(1_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES, home);
  writer.write(4_000);
  return { cluster, writer };
}
