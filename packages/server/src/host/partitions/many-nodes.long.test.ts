import { expect, test } from 'vitest';
import { DividingCluster } from './testing/dividing-cluster.js';
import { SteadyWriter } from './testing/steady-writer.js';

test('64 nodes in three zones share the partitions, and go on without the leader of the map', () => {
  const names = Array.from({ length: 64 }, (_, i) => `n${i + 10}`);
  const zones = Object.fromEntries(names.map((name, i) => [name, `z${Math.floor(i / 22)}`]));
  const cluster = new DividingCluster(1, { names, zones, isPartitioned: true, count: 256 });
  for (let i = 0; i < 20 && cluster.statusOf('n73')?.moves?.isAtRest !== true; i++) cluster.pass(250);
  expect(cluster.statusOf('n73')).toMatchObject({ groups: 64, moves: { isAtRest: true, nodes: { length: 64 } } });
  const voters = cluster.clusterStatusOf('n73')?.nodes.filter(({ role }) => role !== 'learner') ?? [];
  expect(voters.map(({ name }) => zones[name])).toEqual(['z0', 'z0', 'z0', 'z1', 'z1', 'z2', 'z2']);

  const [leader = ''] = cluster.upNodes;
  cluster.kill(leader);
  const writer = new SteadyWriter(cluster, 'r1', Array.from({ length: 100 }, (_, i) => `home/${i}`), 'n73');
  writer.write(50);
  expect(writer.finish(5_000)).toEqual([]);
  // A change of the members shows that all nodes take a list of this length.
  expect(cluster.command({ kind: 'remove', name: leader })).toBe('done');
  cluster.pass(100);
  expect(cluster.clusterStatusOf('n73')?.nodes.filter(({ role }) => role !== 'missing')).toHaveLength(63);
  expect(cluster.logged.filter((line) => /bad-message|unsound/.test(line))).toEqual([]);
  expect(cluster.failures).toEqual([]);
}, 180_000);
