import { expect, it } from 'vitest';
import { spaceOf } from '../../group/testing/test-server.js';
import { DividingCluster } from './testing/dividing-cluster.js';
import { GROUPS, NODES } from './testing/division.js';
import { replace } from './testing/moving.js';
import { PartitionCluster } from './testing/partition-cluster.js';
import { SteadyWriter } from './testing/steady-writer.js';

const PEOPLE = ['ann', 'bob', 'cal', 'dan', 'eve'];
const HOMES = PEOPLE.map((person) => `home/${person}`);

/** For each space, the keys of the rows that its commits have written, in order. */
function keysAt(cluster: PartitionCluster, node: string, replica: string): string[][] {
  const reader = cluster.client(node, replica);
  return HOMES.map((space) =>
    reader.open(space).entries(space).flatMap(({ effects }) => effects.map(({ key }) => key)));
}

it('commits an invitation in the calendars of five people in five partitions', () => {
  const cluster = new PartitionCluster(16);
  cluster.pass(8_000);
  expect(new Set(HOMES.map((space) => cluster.map.groupOf(spaceOf(space)))).size).toBe(5);
  const ann = cluster.client('a', 'r1').open('home/ann');
  ann.bring('home/ann', ann.update('invite', { id: 'm1', people: PEOPLE.slice(1), hour: 9 }));
  cluster.pass(1_000);
  expect(keysAt(cluster, 'b', 'r2')).toEqual(HOMES.map(() => ['m1']));
  expect(cluster.failures).toEqual([]);
});

it('rejects an update if no message between nodes has room for what it has read, and goes on', () => {
  const cluster = new PartitionCluster(16);
  cluster.pass(8_000);
  const leaderOf = (space: string): string | undefined =>
    cluster.upNodes.find((node) => cluster.ledBy(node).includes(cluster.map.groupOf(spaceOf(space))));
  const within = HOMES.find((space) => leaderOf(space) !== leaderOf('home/ann'));
  const ann = cluster.client('a', 'r1').open('home/ann');
  ann.bring('home/ann', ann.update('seek', { within, rows: 14_000 }), ann.update('add', { id: 'c', by: 1 }));
  cluster.pass(3_000);
  expect(ann.entries('home/ann').map(({ outcome }) => outcome)).toEqual([
    { kind: 'rejected', code: 'limit-exceeded', detail: { message: expect.stringContaining('too large') } },
    { kind: 'applied' },
  ]);
  expect(cluster.failures).toEqual([]);
});

it('commits invitations everywhere or nowhere while nodes are killed, one after the other', () => {
  const cluster = new PartitionCluster(16);
  cluster.pass(8_000);
  let ann = cluster.client('a', 'r1').open('home/ann');
  const updates = Array.from({ length: 30 }, (_, i) =>
    ann.update('invite', { id: `m${i}`, people: PEOPLE.slice(1), hour: i }));
  for (const [i, killed] of ['a', 'b', 'c'].entries()) {
    ann.bring('home/ann', ...updates.slice(0, (i + 1) * 10));
    // The node is killed while some of them are under way.
    cluster.pass(3 + 2 * i);
    cluster.kill(killed);
    cluster.pass(3_000);
    cluster.start(killed);
    cluster.pass(3_000);
    const at = killed === 'a' ? 'b' : 'a';
    const keys = keysAt(cluster, at, `r-${killed}`);
    for (const other of keys) expect(other, `after ${killed} was killed`).toEqual(keys[0]);
    ann = cluster.client(at, 'r1').open('home/ann');
  }
  ann.bring('home/ann', ...updates);
  cluster.pass(5_000);
  expect(keysAt(cluster, 'b', 'r2')).toEqual(HOMES.map(() => updates.map((_, i) => `m${i}`)));
  expect(cluster.failures).toEqual([]);
});

it('moves money between spaces while a cluster is divided into partitions, and loses none', () => {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  // Each space gives money to the next one, and at first each has ten.
  const writer = new SteadyWriter(cluster, 'r1', HOMES, undefined, (space) =>
    ({ name: 'give', args: { to: HOMES[(HOMES.indexOf(space) + 1) % HOMES.length], amount: 1 } }));
  writer.write(1_000);
  for (const name of NODES) {
    cluster.kill(name);
    cluster.start(name);
  }
  writer.write(8_000);
  expect(writer.finish(30_000)).toEqual([]);
  for (let i = 0; i < 60 && cluster.statusOf('a')?.isDivided !== true; i++) cluster.pass(500);
  cluster.pass(3_000);
  const found = HOMES.map((space) =>
    GROUPS.flatMap((group) => cluster.stateOf('b', group).read(spaceOf(space))?.rows ?? []));
  expect(found.flat().reduce((sum, { row }) => sum + Number(row['total']), 0)).toBe(10 * HOMES.length);
  expect(found.map((rows) => rows.length)).toEqual(HOMES.map(() => 1));
  expect(cluster.failures).toEqual([]);
});

it('moves money between partitions while their nodes are replaced and killed, and then rests with all of it', () => {
  const cluster = new PartitionCluster(8);
  cluster.add('d');
  cluster.pass(4_000);
  const writer = new SteadyWriter(cluster, 'r1', HOMES, undefined, (space) =>
    ({ name: 'give', args: { to: HOMES[(HOMES.indexOf(space) + 1) % HOMES.length], amount: 1 } }));
  writer.write(1_000);
  cluster.wish(replace('a', 'd'));
  writer.write(3_000);
  cluster.kill('b');
  writer.write(2_000);
  cluster.start('b');
  cluster.wish(replace('c', 'a'));
  writer.write(5_000);
  expect(writer.finish(30_000)).toEqual([]);
  cluster.pass(25_000);
  const before = cluster.frames;
  cluster.pass(5_000);
  expect(cluster.frames - before).toBe(0);
  const found = HOMES.map((space) => {
    const group = cluster.map.groupOf(spaceOf(space));
    const row = [...cluster.map.rows].find((one) => one.group === group);
    const states = row?.wish.map((name) => cluster.stateOf(name, group)) ?? [];
    expect(new Set(states.map((state) => state?.records.sharedDigest())).size, space).toBe(1);
    return Number(states[0]?.read(spaceOf(space))?.rows[0]?.row['total']);
  });
  expect(found.reduce((sum, total) => sum + total)).toBe(10 * HOMES.length);
  expect(cluster.failures).toEqual([]);
});
