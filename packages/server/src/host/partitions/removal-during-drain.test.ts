import { expect, test } from 'vitest';
import { DividingCluster } from './testing/dividing-cluster.js';
import { SteadyWriter } from './testing/steady-writer.js';

const SPACES = Array.from({ length: 12 }, (_, i) => `home/${i}`);

/** Node a goes down just before c is drained, so that all groups wait to shrink to a and b. */
function drainingCluster(): DividingCluster {
  const cluster = new DividingCluster(1, { names: ['a', 'b', 'c'], isPartitioned: true });
  cluster.pass(6_000);
  cluster.kill('a');
  cluster.pass(4_000);
  expect(cluster.drain('c')).toBe('done');
  cluster.pass(2_000);
  return cluster;
}

/** The spaces in which a client of node b cannot commit. */
function stoppedSpaces(cluster: DividingCluster): readonly string[] {
  const writer = new SteadyWriter(cluster, `r${cluster.now}`, SPACES, 'b');
  writer.write(50);
  return writer.finish(4_000);
}

test('a node that a drain leaves as one of two copies is not removed, and the drain ends when it is back', () => {
  const cluster = drainingCluster();
  expect(cluster.command({ kind: 'remove', name: 'a' })).toBe('quorum-at-risk');
  cluster.start('a');
  cluster.pass(10_000);
  expect(cluster.command({ kind: 'remove', name: 'c' })).toBe('done');
  expect(stoppedSpaces(cluster)).toEqual([]);
});

test('such a node is removed by force, also through a node that does not lead, and all partitions go on', () => {
  const cluster = drainingCluster();
  const [, follower = ''] = cluster.upNodes;
  expect(cluster.commandAt(follower, { kind: 'remove', name: 'a' })).toBe('quorum-at-risk');
  expect(cluster.commandAt(follower, { kind: 'remove', name: 'a', isForced: true })).toBe('done');
  cluster.pass(10_000);
  expect(cluster.statusOf('b')?.moves).toMatchObject({ isAtRest: true });
  expect(stoppedSpaces(cluster)).toEqual([]);
  expect(cluster.failures).toEqual([]);
});
