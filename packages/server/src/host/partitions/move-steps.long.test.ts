import { expect, test } from 'vitest';
import { entry, put, space } from '../../space/testing/store-calls.js';
import { begin, check, replace, SPACES } from './testing/moving.js';
import { PartitionCluster } from './testing/partition-cluster.js';
import { SteadyWriter } from './testing/steady-writer.js';

test('a fourth node gets its share of the groups while clients write', () => {
  const cluster = new PartitionCluster(8);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(4_000);
  cluster.add('d');
  writer.write(1_000);
  const givers = ['a', 'b', 'c', 'a', 'b', 'c'];
  cluster.wish((row) => replace(givers[row.number] ?? '', 'd')(row));
  writer.write(10_000);
  check(cluster, writer);
  expect(cluster.groupsOn('d')).toHaveLength(6);
});

test('a node gives all its groups to others while clients write, also those that it leads', () => {
  const { cluster, writer } = begin();
  expect(cluster.ledBy('a')).not.toEqual([]);
  cluster.wish(replace('a', 'd'));
  writer.write(8_000);
  check(cluster, writer);
  expect(cluster.groupsOn('a')).toEqual([]);
});

test('a node is lost for good, and another one takes its place', () => {
  const { cluster, writer } = begin();
  cluster.kill('b');
  writer.write(3_000);
  cluster.wish(replace('b', 'd'));
  writer.write(8_000);
  check(cluster, writer);
});

test('a client that is connected to a node without groups is served, also while other nodes are killed', () => {
  const { cluster, writer } = begin('d');
  expect(cluster.groupsOn('d')).toEqual([]);
  for (const name of ['a', 'b', 'c']) {
    cluster.kill(name);
    writer.write(2_500);
    cluster.start(name);
    writer.write(2_500);
  }
  check(cluster, writer);
});

test('a node that was down while its groups moved away deletes them when it comes back', () => {
  const { cluster, writer } = begin();
  cluster.kill('c');
  cluster.wish(replace('c', 'd'));
  writer.write(10_000);
  expect(cluster.groupsOn('c')).toHaveLength(4);
  cluster.start('c');
  writer.write(1_000);
  check(cluster, writer);
  expect(cluster.groupsOn('c')).toEqual([]);
});

test('a node finds out that a group has removed it, even if the group has only new members by then', () => {
  const cluster = new PartitionCluster(2);
  for (const name of ['d', 'e', 'f']) cluster.add(name);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(4_000);
  cluster.kill('c');
  cluster.wish(() => ['d', 'e', 'f']);
  writer.write(10_000);
  cluster.start('c');
  writer.write(3_000);
  check(cluster, writer);
});

test('a group that nobody uses can move, and stops its heartbeats again after that', () => {
  const { cluster, writer } = begin();
  expect(writer.finish(5_000)).toEqual([]);
  cluster.pass(12_000);
  cluster.wish(replace('b', 'd'));
  cluster.pass(20_000);
  const before = cluster.frames;
  cluster.pass(5_000);
  expect(cluster.frames - before).toBe(0);
  check(cluster, writer);
});

test('a node that joins a group also gets the copies of spaces with which the group began', () => {
  const first = entry(1, { replica: 'r0', effects: [put('x', { id: 'x', total: 0 }, 'counter')] });
  const copied = SPACES.map((name) => ({ space: space(name), entries: [first] }));
  const cluster = new PartitionCluster(2, {}, copied);
  cluster.add('d');
  cluster.pass(2_000);
  cluster.wish(replace('c', 'd'));
  cluster.pass(4_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(2_000);
  check(cluster, writer);
  cluster.kill('a');
  writer.write(3_000);
  cluster.start('a');
  check(cluster, writer);
});

test('a node that joins a group after a deletion removes the deleted data from its log', () => {
  const copied = [{ space: space('home/0'), entries: [entry(1, { replica: 'r0', effects: [] })] }];
  const cluster = new PartitionCluster(1, {}, copied);
  cluster.add('d');
  const work = { name: 'add', args: { id: 'secret', by: 1 } };
  const writer = new SteadyWriter(cluster, 'r1', ['home/0'], undefined, () => work);
  writer.write(1_000);
  expect(writer.finish(5_000)).toEqual([]);
  // Until the old members have removed the data, they send its log entries to new ones.
  cluster.rewriteMs = 20_000;
  const slot = cluster.erase('home/0');
  cluster.wish(replace('c', 'd'));
  cluster.pass(4_000);
  expect(cluster.isInLog('d', 'secret')).toBe(true);
  expect(cluster.erasedSlot('d', 1)).toBeUndefined();
  cluster.pass(2_000);
  expect(cluster.erasedSlot('d', 1)).toBeGreaterThanOrEqual(slot ?? Infinity);
  expect(cluster.isInLog('d', 'secret')).toBe(false);
});

test('a move that is cancelled leaves no data behind, however far it has come', () => {
  for (const afterMs of [0, 5, 10, 20, 40, 300, 700]) {
    const { cluster, writer } = begin();
    cluster.wish(replace('c', 'd'));
    cluster.pass(afterMs);
    cluster.wish(replace('d', 'c'));
    check(cluster, writer);
  }
});

test('a node that leaves a group and comes back has a new id in it', () => {
  const { cluster, writer } = begin();
  cluster.wish(replace('b', 'd'));
  writer.write(8_000);
  check(cluster, writer);
  cluster.wish(replace('d', 'b'));
  writer.write(8_000);
  check(cluster, writer);
  for (const { group } of cluster.map.rows) {
    expect(cluster.voters('a', group)).toEqual(['a.12345671', 'b.12345671x1', 'c.12345671']);
  }
  cluster.kill('b');
  cluster.start('b');
  writer.write(3_000);
  check(cluster, writer);
});

test('a node that joins a group gets its state if the old log entries are deleted', () => {
  const cluster = new PartitionCluster(2, { keptSlotsMax: 8, keptBytesMax: 1_000 });
  cluster.add('d');
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(10_000, 100);
  cluster.wish(replace('c', 'd'));
  writer.write(5_000);
  check(cluster, writer);
});

test('a new leader with an old map does not remove a node that has just come to the group', () => {
  for (const afterMs of [50, 150, 300]) {
    const { cluster, writer } = begin();
    cluster.wish(replace('c', 'd'), (name) => (name === 'a' || name === 'd' ? 0 : 4_000));
    cluster.pass(afterMs);
    cluster.kill('a');
    writer.write(8_000);
    cluster.start('a');
    writer.write(2_000);
    check(cluster, writer);
  }
});

test('a node learns who leads, also if its links had no room when the leaders changed', () => {
  const { cluster, writer } = begin('d');
  cluster.slow.add('d');
  cluster.kill('a');
  cluster.pass(3_000);
  cluster.slow.delete('d');
  writer.write(2_000);
  expect(writer.finish(5_000)).toEqual([]);
  cluster.start('a');
  check(cluster, writer);
});

test('a node that has lost its states gets them back from idle groups, and is then their last node', () => {
  const cluster = new PartitionCluster(4, { keptSlotsMax: 0 });
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(4_000);
  expect(writer.finish(5_000)).toEqual([]);
  cluster.pass(8_000);
  cluster.stop('c');
  cluster.loseStates('c');
  cluster.start('c');
  cluster.wish(() => ['c']);
  check(cluster, writer);
});
