import { expect, test } from 'vitest';
import { DividingCluster } from './testing/dividing-cluster.js';
import { SteadyWriter } from './testing/steady-writer.js';

const SPACES = Array.from({ length: 40 }, (_, i) => `home/${i}`);

test('the first map does not name two nodes that have lost their disks before their links timed out', () => {
  const cluster = new DividingCluster(1, { names: ['a', 'b', 'c', 'd', 'e'] });
  cluster.pass(3_000);
  for (const name of cluster.upNodes) cluster.kill(name);
  for (const name of ['a', 'b', 'c', 'd']) cluster.start(name);
  cluster.pass(4_000);
  const lost = cluster.upNodes.slice(-2);

  for (const name of lost) cluster.silence(name);
  cluster.start('e');
  cluster.pass(2_000);
  for (const name of lost) {
    cluster.kill(name);
    cluster.wipe(name);
    cluster.start(name);
  }
  cluster.pass(10_000);

  const writer = new SteadyWriter(cluster, 'writer', SPACES, 'e');
  writer.write(50);
  expect(writer.finish(4_000)).toEqual([]);
  expect(cluster.failures).toEqual([]);
});
