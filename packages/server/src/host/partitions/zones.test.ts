import { expect, test } from 'vitest';
import { diagnose } from '../../admin/cluster-doctor.js';
import { DividingCluster } from './testing/dividing-cluster.js';
import { SteadyWriter } from './testing/steady-writer.js';

const SPACES = Array.from({ length: 12 }, (_, i) => `home/${i}`);

/** The first letter of a node's name is its zone. */
function clusterOf(names: readonly string[], preferZone?: string, isPartitioned = true): DividingCluster {
  const zones = Object.fromEntries(names.map((name) => [name, name.slice(0, 1)]));
  const cluster = new DividingCluster(1, { names, zones, isPartitioned, ...(preferZone && { preferZone }) });
  cluster.pass(6_000);
  return cluster;
}

/** The spaces in which a client of the node cannot commit. */
function stoppedAt(cluster: DividingCluster, node: string): readonly string[] {
  const writer = new SteadyWriter(cluster, `r${cluster.now}`, SPACES, node);
  writer.write(50);
  return writer.finish(4_000);
}

/** The nodes that lead partitions. */
const leadersAt = (cluster: DividingCluster, node: string): readonly string[] =>
  cluster.statusOf(node)?.moves?.nodes.filter(({ leads }) => leads > 0).map(({ name }) => name) ?? [];

function findingsAt(cluster: DividingCluster, node: string): readonly string[] {
  const status = cluster.clusterStatusOf(node);
  return status === undefined ? [] : diagnose(status, {}).map(({ code }) => code);
}

test('with three zones, the map and all partitions outlive the loss of the zone with most nodes', () => {
  const cluster = clusterOf(['a1', 'a2', 'a3', 'b1', 'c1']);
  expect(cluster.clusterStatusOf('b1')).toMatchObject({ voters: 3 });
  for (const name of ['a1', 'a2', 'a3']) cluster.kill(name);
  expect(stoppedAt(cluster, 'b1')).toEqual([]);
  expect(cluster.clusterStatusOf('b1')?.leader).toMatch(/^[bc]1$/);
  expect(cluster.failures).toEqual([]);
});

test('with two zones, the loss of one stops the partitions that have two copies there', () => {
  const cluster = clusterOf(['a1', 'a2', 'b1', 'b2']);
  for (const name of ['a1', 'a2']) cluster.kill(name);
  const stopped = stoppedAt(cluster, 'b1');
  expect(stopped.length).toBeGreaterThan(0);
  expect(stopped.length).toBeLessThan(SPACES.length);
  for (const name of ['a1', 'a2']) cluster.start(name);
  expect(stoppedAt(cluster, 'b1')).toEqual([]);
});

test('the preferred zone leads, others lead while it is gone, and it leads again when it is back', () => {
  const cluster = clusterOf(['a1', 'b1', 'c1', 'c2'], 'c');
  expect(leadersAt(cluster, 'a1')).toEqual(['c1', 'c2']);
  expect(cluster.upNodes[0]).toMatch(/^c/);
  expect(findingsAt(cluster, 'a1')).not.toContain('preferred-zone-away');
  expect(cluster.command({ kind: 'transfer', name: 'a1' })).toBe('config-invalid');

  for (const name of ['c1', 'c2']) cluster.kill(name);
  expect(stoppedAt(cluster, 'a1')).toEqual([]);
  expect(findingsAt(cluster, 'a1')).toContain('preferred-zone-away');

  for (const name of ['c1', 'c2']) cluster.start(name);
  cluster.pass(6_000);
  expect(leadersAt(cluster, 'a1')).toEqual(['c1', 'c2']);
  expect(cluster.upNodes[0]).toMatch(/^c/);
  expect(cluster.failures).toEqual([]);
});

test.each(['a', 'b'])('a cluster without partitions has its leader in the preferred zone %s', (zone) => {
  expect(clusterOf(['a1', 'b1', 'c1'], zone, false).upNodes[0]).toBe(`${zone}1`);
});
