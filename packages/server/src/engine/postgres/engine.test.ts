import { expect, it, vi } from 'vitest';
import { spaceOf } from '../../group/testing/test-server.js';
import { DatabaseCluster } from './testing/database-cluster.js';
import { NO_FAULTS } from './testing/memory-database.js';

function add(cluster: DatabaseCluster, node: string, space: string, replica: string, times = 1) {
  const client = cluster.client(node, replica).open(space);
  client.bring(space, ...Array.from({ length: times }, () => client.update('add', { id: 'c', by: 1 })));
  cluster.pass(300);
  return client;
}

const csns = (client: ReturnType<typeof add>, space: string) => client.entries(space).map(({ csn }) => csn);
const historyOf = (cluster: DatabaseCluster, node: string) => cluster.node(node).engine.term?.history;

it('shares the partitions evenly, and commits through a node that does not own the space', () => {
  const cluster = new DatabaseCluster().start('a').start('b').start('c');
  cluster.pass(2_000);
  expect(cluster.shares).toEqual([5, 5, 6]);
  const space = cluster.spaceOn('c');
  expect(csns(add(cluster, 'a', space, 'r1', 2), space)).toEqual([1, 2]);
  expect(cluster.failures).toEqual([]);
});

it('takes over from a killed node within 7 s, and from a stopped one at once', () => {
  const cluster = new DatabaseCluster().start('a').start('b').start('c');
  const space = cluster.spaceOn('c');
  add(cluster, 'a', space, 'r1');
  cluster.kill('c');
  cluster.pass(7_000);
  expect(cluster.shares).toEqual([8, 8]);
  expect(cluster.stop('b')).toBeLessThan(100);
  cluster.pass(200);
  expect(cluster.shares).toEqual([16]);
  expect(csns(add(cluster, 'a', space, 'r2'), space)).toEqual([1, 2]);
  expect(cluster.failures).toEqual([]);
});

it('gives a new node without links no partitions until the others have stopped, and warns once', () => {
  const cluster = new DatabaseCluster().setLinks('cut', 'b', 'a', 'c').start('a').start('b').start('c');
  expect([cluster.shares, cluster.node('b').readiness().ready]).toEqual([[0, 8, 8], false]);
  cluster.pass(30_000);
  expect(cluster.shares).toEqual([0, 8, 8]);
  expect(cluster.logged.filter((line) => line === 'a node-unreachable')).toHaveLength(1);
  expect(cluster.node('b').readiness()).toMatchObject({ ready: false, reason: 'node-unreachable' });
  cluster.stop('a');
  cluster.stop('c');
  cluster.pass(2_000);
  expect(csns(add(cluster, 'b', 'home/x', 'r1'), 'home/x')).toEqual([1]);
});

it('moves the partitions away from a node whose links stay cut, and back afterwards', () => {
  const cluster = new DatabaseCluster().start('a').start('b').start('c');
  const space = cluster.spaceOn('a');
  cluster.setLinks('cut', 'a', 'b', 'c').pass(4_000);
  expect(cluster.shares).toEqual([5, 5, 6]);
  cluster.pass(6_000);
  expect(cluster.shares).toEqual([0, 8, 8]);
  expect(csns(add(cluster, 'b', space, 'r1'), space)).toEqual([1]);
  cluster.setLinks('heal', 'a', 'b').pass(3_000);
  expect([cluster.shares, cluster.node('a').readiness().ready]).toEqual([[5, 5, 6], true]);
});

it.each([2, 3, 4])('lets exactly one of %i nodes serve if all links are cut', (count) => {
  const [cluster, names] = [new DatabaseCluster({ partitions: 1_024 }), ['a', 'b', 'c', 'd'].slice(0, count)];
  for (const name of names) cluster.start(name).pass(2_000);
  for (const name of names) cluster.setLinks('cut', name, ...names);
  cluster.pass(12_000);
  expect(cluster.shares.at(-1)).toBe(1_024);
  expect(names.filter((name) => cluster.node(name).readiness().ready)).toHaveLength(1);
});

it('writes a batch once if its answer is lost', () => {
  const cluster = new DatabaseCluster().start('a');
  const client = cluster.client('a', 'r1').open('home/x');
  cluster.database.faults = { ...NO_FAULTS, lostAfter: 1 };
  client.bring('home/x', client.update('add', { id: 'c', by: 1 }));
  cluster.pass(200);
  expect(client.entries('home/x')).toEqual([]);
  cluster.database.faults = NO_FAULTS;
  cluster.pass(1_000);
  expect(csns(client, 'home/x')).toEqual([1]);
  expect(cluster.logged).not.toContain('a term-ended');
});

it('is not ready during an outage of the database, and takes nobody for dead afterwards', () => {
  const cluster = new DatabaseCluster().start('a').start('b');
  cluster.database.outage(30_000);
  cluster.pass(29_000);
  expect(cluster.node('a').readiness().ready).toBe(false);
  cluster.pass(15_000);
  expect(cluster.node('a').readiness().ready).toBe(true);
  expect(cluster.logged.filter((line) => /taking-over|term-ended/.test(line))).toEqual([]);
});

it('stops although the database is away', () => {
  const cluster = new DatabaseCluster().start('a');
  cluster.database.outage(60_000);
  expect(cluster.stop('a')).toBeLessThan(5_000);
});

it.each([
  [false, 0, true], [true, 0, false], [false, 3_000, true], [true, 3_000, true],
])('after a failover (synchronous: %s, %i ms lost), the history is new: %s', (isSynchronous, lagMs, isNew) => {
  const cluster = new DatabaseCluster().start('a', { isSynchronous });
  cluster.pass(5_000);
  const before = historyOf(cluster, 'a');
  cluster.database.promote({ lagMs, skewMs: 0, downMs: 500 });
  cluster.pass(4_000);
  expect(historyOf(cluster, 'a') !== before).toBe(isNew);
  // A new history stores the outcome of an update from before a first sync, in a second commit.
  expect(csns(add(cluster, 'a', 'home/x', 'r1'), 'home/x')).toEqual(isNew ? [1, 2] : [1]);
});

it('makes all nodes follow the settings of the one that started last, and refuses another app', () => {
  const settings = { app: 'test', together: ['home/*'], historyMs: 60_000 };
  const cluster = new DatabaseCluster().start('a').start('b', { settings });
  cluster.pass(3_000);
  expect(cluster.node('a').engine.term?.settings).toEqual(settings);
  expect(new Set(['1', '2', '3', '4', '5'].map((n) => cluster.ownerOf(`home/${n}`, 'a'))).size).toBe(1);
  cluster.start('c', { settings: { ...settings, app: 'other' } });
  expect(cluster.failures).toEqual([expect.stringMatching(/^c data-other-app/)]);
});

it('keeps the past if a node starts without the flag, and ends it only if told so', () => {
  const settings = { app: 'test', together: [], historyMs: 60_000 };
  const cluster = new DatabaseCluster().start('a', { settings }).start('b');
  expect(cluster.node('b').engine.term?.settings.historyMs).toBe(60_000);
  cluster.start('c', { endsPast: true }).pass(3_000);
  expect(cluster.node('a').engine.term?.settings.historyMs).toBe(0);
});

it('trims old commits, and still knows which updates it has executed', () => {
  const kept = { entries: 4, chars: 1_000_000 };
  const cluster = new DatabaseCluster().start('a', { kept });
  add(cluster, 'a', 'home/x', 'r1', 2);
  add(cluster, 'a', 'home/x', 'r2', 10);
  cluster.stop('a');
  cluster.start('a', { kept });
  add(cluster, 'a', 'home/x', 'r1', 3);
  const found: number[] = [];
  cluster.database.connect().loadCommits(spaceOf('home/x'), (answer) => {
    if (answer.kind === 'done') found.push(...answer.value.map(({ csn }) => csn));
  });
  cluster.pass(100);
  expect(found).toEqual([9, 10, 11, 12, 13]);
});

it('keeps the commits that are not covered, and does not try to trim them again and again', () => {
  const cluster = new DatabaseCluster().start('a', { kept: { entries: 2, chars: 1_000_000 } });
  const client = cluster.client('a', 'r1').open('home/x');
  // An update whose time steps back makes the server cover the commits so far.
  const updates = [9_000, 1_000].map((at) => ({ ...client.update('add', { id: 'c', by: 1 }), at }));
  client.bring('home/x', ...updates);
  cluster.pass(300);
  add(cluster, 'a', 'home/x', 'r2', 4);
  const { tables } = cluster.database;
  expect(tables.loadCommits(spaceOf('home/x')).map(({ csn }) => csn)).toEqual([4, 5, 6, 7]);
  const trim = vi.spyOn(tables, 'trim');
  cluster.pass(1_000);
  expect(trim).not.toHaveBeenCalled();
});

it('passes an erasure on to the owner of the space', () => {
  const cluster = new DatabaseCluster().start('a').start('b');
  const space = cluster.spaceOn('b');
  add(cluster, 'a', space, 'r1');
  const codes: string[] = [];
  cluster.node('a').engine.erase({ kind: 'delete-space', name: spaceOf(space) }, ({ code }) => codes.push(code));
  cluster.pass(500);
  expect(codes).toEqual(['done']);
  expect(JSON.stringify(cluster.database.tables.rows(spaceOf(space)))).not.toContain('counter');
  expect(cluster.failures).toEqual([]);
});
