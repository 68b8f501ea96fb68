import { expect, test } from 'vitest';
import { spaceOf } from '../group/testing/test-server.js';
import { paxosLimits } from '../paxos/data/limits.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { DividingCluster } from '../host/partitions/testing/dividing-cluster.js';
import { beginDivision, checkDivided, GROUPS, NODES, SLOTS, SPACES } from '../host/partitions/testing/division.js';
import { SteadyWriter } from '../host/partitions/testing/steady-writer.js';

test('a cluster that has spaces is divided into partitions while a client writes to all spaces', () => {
  const { cluster, writer } = beginDivision();
  writer.write(6_000);
  checkDivided(cluster, writer);
  expect(GROUPS.filter((group) => cluster.spacesIn('a', group).length > 0)).toEqual(GROUPS);
});

test('a node that is started with another --together after the division says that this has no effect', () => {
  const { cluster, writer } = beginDivision();
  checkDivided(cluster, writer);
  for (const [name, together] of [['a', ['rooms']], ['b', []], ['c', ['home/*']]] as const) {
    cluster.kill(name);
    cluster.together = together;
    cluster.start(name);
    cluster.pass(3_000);
  }
  expect(cluster.logged.filter((line) => line.includes('together'))).toEqual([expect.stringContaining(' c together-ignored')]);
  expect(NODES.map((name) => cluster.statusOf(name)?.togetherIgnored)).toEqual([
    undefined, undefined, expect.stringContaining("--together 'home/*' has no effect, because the partitions were made with --together 'rooms'"),
  ]);
});

test('a space that moves into its partition does not wait for an election timeout', () => {
  const { cluster, writer } = beginDivision(['home/1']);
  const status = (): ReturnType<typeof cluster.statusOf> => cluster.statusOf('a');
  for (let ms = 0; ms < 20_000 && status()?.count === 0; ms += 50) writer.write(50, 50);
  let [longestMs, sinceMs, { done }] = [0, cluster.now, writer];
  for (let ms = 0; ms < 20_000 && status()?.isDivided !== true; ms += 50) {
    writer.write(50, 50);
    if (writer.done > done) [sinceMs, done] = [cluster.now, writer.done];
    longestMs = Math.max(longestMs, cluster.now - sinceMs);
  }
  expect(status()?.isDivided).toBe(true);
  expect(longestMs).toBeLessThan(paxosLimits.electionCutMs);
});

test('clients are served while the nodes are started again with partitions, one after the other', () => {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(1_000);
  for (const name of NODES) {
    cluster.kill(name);
    writer.write(1_500);
    cluster.start(name);
    writer.write(2_000);
    const before = writer.done;
    writer.write(1_000);
    expect(writer.done, `commits after ${name} was started`).toBeGreaterThan(before + SPACES.length);
  }
  writer.write(4_000);
  checkDivided(cluster, writer);
});

test('a cluster is divided without a node that was removed before', () => {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(1_000);
  cluster.kill('c');
  cluster.pass(2_000);
  cluster.remove('c');
  for (const name of ['a', 'b']) {
    cluster.kill(name);
    cluster.start(name);
  }
  writer.write(10_000);
  expect(writer.finish(10_000)).toEqual([]);
  cluster.pass(5_000);
  for (const name of ['a', 'b']) {
    expect(cluster.statusOf(name), name).toMatchObject({ awaited: [], undivided: 0, here: SLOTS });
  }
  expect(cluster.failures).toEqual([]);
});

test('no partitions are made while a voter is down, also if it is not on the list', () => {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(1_000);
  cluster.kill('c');
  for (const name of ['a', 'b']) {
    cluster.kill(name);
    cluster.start(name, true, ['a', 'b']);
  }
  writer.write(4_000);
  expect(cluster.statusOf('a')).toMatchObject({ awaited: ['c'], count: 0 });
  cluster.start('c');
  writer.write(4_000);
  checkDivided(cluster, writer);
});

test('nothing is divided while a node runs without partitions, also if the leader has them', () => {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(1_000);
  const [, , first = ''] = cluster.upNodes;
  cluster.kill(first);
  cluster.start(first);
  writer.write(2_000);
  expect(cluster.command({ kind: 'transfer', name: first })).toBe('done');
  writer.write(5_000);
  expect(cluster.upNodes[0]).toBe(first);
  const awaited = NODES.filter((name) => name !== first);
  expect(cluster.statusOf(first)).toMatchObject({ count: 0, awaited });
  expect(writer.finish(5_000)).toEqual([]);
});

test('a division waits for a lost node until it is removed, and then goes on, also if the clock was set back', () => {
  const { cluster } = beginDivision();
  const isBegun = (): boolean => (cluster.statusOf(cluster.upNodes[0] ?? '')?.count ?? 0) > 0;
  for (let ms = 0; ms < 20_000 && !isBegun(); ms += 5) cluster.pass(5);
  const [leader = '', , lost = ''] = cluster.upNodes;
  cluster.kill(lost);
  cluster.pass(3_000);
  expect(cluster.statusOf(leader)).toMatchObject({ undivided: SLOTS, awaited: [lost] });
  cluster.setBackMs = 3_600_000;
  cluster.pass(1_000);
  expect(cluster.command({ kind: 'remove', name: lost })).toBe('done');
  for (let ms = 0; ms < 20_000 && cluster.statusOf(leader)?.isDivided !== true; ms += 500) cluster.pass(500);
  expect(cluster.statusOf(leader)).toMatchObject({ undivided: 0, isDivided: true });
  expect(cluster.spacesIn(leader, 0)).toEqual(['rooms']);
});

test('a space is erased only when group 0 has no old copy of it, and the map of the partitions never', () => {
  const { cluster, writer } = beginDivision();
  const home = spaceOf('home/1');
  const isMoved = (): boolean =>
    GROUPS.some((group) => cluster.spacesIn(cluster.upNodes[0] ?? '', group).includes(home));
  for (let ms = 0; ms < 20_000 && !isMoved(); ms += 5) cluster.pass(5);
  expect(cluster.erase({ kind: 'delete-space', name: home })).toBe('change-under-way');
  checkDivided(cluster, writer);
  expect(cluster.erase({ kind: 'delete-space', name: home })).toBe('done');
  cluster.pass(1_000);
  const stored = GROUPS.flatMap((group) => cluster.stateOf('b', group).read(home) ?? []);
  expect(stored.map(({ rows }) => rows.filter(({ table }) => table === 'counter'))).toEqual([[]]);
  expect(cluster.erase({ kind: 'delete-space', name: MAP_SPACE })).toBe('space-unknown');
  expect(cluster.stateOf('b', 0).read(MAP_SPACE)?.deleted).toBeUndefined();
});

test('a node can be replaced only if others have copies of its partitions', () => {
  const { cluster } = beginDivision(SPACES, { machine: 'm1' });
  const canBeReplaced = (): readonly unknown[] =>
    [false, true].map((isLogLost) => cluster.canBeReplaced('a', isLogLost));
  expect(canBeReplaced()).toEqual([true, true]);
  for (let ms = 0; ms < 20_000 && cluster.statusOf('a')?.isDivided !== true; ms += 500) cluster.pass(500);
  expect(cluster.statusOf('a')).toMatchObject({ undivided: 0, isDivided: true });
  expect(canBeReplaced()).toEqual([false, false]);
});
