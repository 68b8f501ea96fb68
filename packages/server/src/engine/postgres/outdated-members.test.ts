import { expect, it } from 'vitest';
import { DatabaseCluster } from './testing/database-cluster.js';

function startOld(cluster: DatabaseCluster): void {
  cluster.disguises.set('old', '0.10.0+1a2b3c4d+app.1');
  cluster.start('old');
}

function commit(cluster: DatabaseCluster, node: string, replica: string): readonly number[] {
  const client = cluster.client(node, replica).open('team');
  client.bring('team', client.update('add', { id: 'c', by: 1 }));
  cluster.pass(500);
  return client.entries('team').map(({ csn }) => csn);
}

const refusalsOf = (cluster: DatabaseCluster) => cluster.logged.filter((line) => line === 'new nodes-outdated');

it('a node stays out while a node of a release before 0.11 runs, and says so once', () => {
  const cluster = new DatabaseCluster();
  startOld(cluster);
  cluster.start('new').pass(20_000);
  expect(cluster.shares).toEqual([16]);
  expect(refusalsOf(cluster)).toHaveLength(1);
  const { engine } = cluster.node('new');
  expect(engine.readiness()).toEqual({ ready: false, reason: 'nodes-outdated' });
  expect(engine.trouble?.message).toMatch(/before 0\.11: old\..*Stop them/);
  expect(cluster.logged).not.toContain('old term-ended');
});

it.each(['stop', 'kill'] as const)('a node goes on with the commits of such a node after a %s', (end) => {
  const cluster = new DatabaseCluster();
  startOld(cluster);
  cluster.start('new').pass(3_000);
  expect(commit(cluster, 'old', 'r1')).toEqual([1]);
  cluster[end]('old');
  cluster.pass(9_000);
  expect(cluster.node('new').engine.readiness().ready).toBe(true);
  expect(commit(cluster, 'new', 'r2').at(-1)).toBe(2);
  expect(cluster.failures).toEqual([]);
});

it('a node stops serving when such a node joins later', () => {
  const cluster = new DatabaseCluster().start('new');
  expect(commit(cluster, 'new', 'r1')).toEqual([1]);
  startOld(cluster);
  cluster.pass(10_000);
  expect(cluster.shares).toEqual([16]);
  expect(refusalsOf(cluster)).toHaveLength(1);
  expect(commit(cluster, 'old', 'r2').at(-1)).toBe(2);
  expect(cluster.failures).toEqual([]);
});
