import { describe, expect, it } from 'vitest';
import type { Update } from '@oxbow/sdk/internal';
import { spaceOf } from '../../group/testing/test-server.js';
import { PartitionCluster } from './testing/partition-cluster.js';

/** Spaces that lie in different partitions. */
const SPACES = Array.from({ length: 12 }, (_, i) => `home/${i}`);
const NODES = ['a', 'b', 'c'];

describe('a partitioned cluster', () => {
  it('lets every node lead its share of the groups, and serves all spaces at every node', () => {
    const cluster = new PartitionCluster(8);
    cluster.pass(8_000);
    expect(NODES.map((name) => cluster.ledBy(name).length).toSorted()).toEqual([2, 3, 3]);
    const [ann, bob] = [cluster.client('a', 'r1'), cluster.client('b', 'r2')];
    for (const space of SPACES) {
      ann.open(space);
      bob.open(space);
    }
    for (const space of SPACES) ann.bring(space, { ...ann.update('add', { id: 'x', by: 1 }), id: { replica: ann.replica, seq: 1 } });
    cluster.settle();
    for (const space of SPACES) {
      expect([ann.entries(space).length, bob.entries(space).length], space).toEqual([1, 1]);
    }
    expect(cluster.failures).toEqual([]);
  });

  it('loses no update and runs none twice while its nodes are killed, one after the other', () => {
    const cluster = new PartitionCluster(4);
    cluster.pass(6_000);
    const home = cluster.client('a', 'r1');
    const updates = new Map<string, Update>(SPACES.map((space) => [space, {
      ...home.update('add', { id: 'x', by: 1 }), id: { replica: home.replica, seq: 1 },
    }]));
    for (const space of SPACES) home.open(space);
    for (const [space, update] of updates) home.bring(space, update);
    cluster.settle();
    for (const killed of NODES) {
      cluster.kill(killed);
      cluster.pass(3_000);
      const other = NODES.find((name) => name !== killed) ?? '';
      const reader = cluster.client(other, `r-${killed}`);
      for (const space of SPACES) {
        reader.open(space);
        expect(reader.entries(space), `${space} without ${killed}`).toHaveLength(1);
      }
      cluster.start(killed);
      cluster.pass(3_000);
    }
    const again = cluster.client('b', 'r1');
    for (const [space, update] of updates) {
      again.open(space);
      again.bring(space, update);
    }
    cluster.settle();
    for (const space of SPACES) expect(again.entries(space), space).toHaveLength(1);
    expect(cluster.failures).toEqual([]);
  });

  it('replaces a node that has lost its disk, and then survives the loss of another one', () => {
    const cluster = new PartitionCluster(4);
    cluster.pass(4_000);
    const ann = cluster.client('a', 'r1');
    const first = { ...ann.update('add', { id: 'x', by: 1 }), id: { replica: ann.replica, seq: 1 } };
    for (const space of SPACES) ann.open(space).bring(space, first);
    cluster.settle();
    cluster.kill('c');
    cluster.loseDisk('c');
    cluster.pass(2_000);
    cluster.start('c');
    cluster.pass(15_000);
    for (const { group } of cluster.map.rows) {
      expect(cluster.voters('b', group)).toEqual(['a.12345671', 'b.12345671', 'c.12345672']);
    }
    cluster.kill('a');
    cluster.pass(3_000);
    const bob = cluster.client('c', 'r2');
    for (const space of SPACES) expect(bob.open(space).entries(space), space).toHaveLength(1);
    expect(cluster.failures).toEqual([]);
  });

  it('sends nothing while nobody uses it, and then serves clients at once, also if a leader was killed meanwhile', () => {
    const cluster = new PartitionCluster(4);
    const ann = cluster.client('a', 'r1').open('home/1');
    cluster.pass(12_000);
    const before = cluster.frames;
    cluster.pass(5_000);
    expect(cluster.frames - before).toBe(0);
    expect(NODES.flatMap((name) => cluster.ledBy(name))).toHaveLength(4);

    ann.open('home/1');
    ann.bring('home/1', ann.update('add', { id: 'x', by: 1 }));
    cluster.settle();
    expect(ann.entries('home/1')).toHaveLength(1);

    cluster.pass(12_000);
    const group = cluster.map.groupOf(spaceOf('home/1'));
    const leader = NODES.find((name) => cluster.ledBy(name).includes(group)) ?? '';
    const other = NODES.find((name) => name !== leader) ?? '';
    cluster.kill(leader);
    cluster.pass(2_000);
    expect(cluster.client(other, 'r2').open('home/1').entries('home/1')).toHaveLength(1);
    expect(cluster.failures).toEqual([]);
  });

  it('sends the state of a group to a node that was away for too long', () => {
    const cluster = new PartitionCluster(2, { keptSlotsMax: 8, keptBytesMax: 1_000 });
    cluster.pass(4_000);
    const ann = cluster.client('a', 'r1').open('home/1');
    const group = cluster.map.groupOf(spaceOf('home/1'));
    cluster.kill('c');
    cluster.pass(3_000);
    ann.open('home/1');
    for (let n = 0; n < 40; n++) {
      ann.bring('home/1', ann.update('add', { id: 'x', by: 1 }));
      cluster.settle();
    }
    const slot = cluster.appliedSlot('a', group);
    expect(slot).toBeGreaterThan(40);
    cluster.start('c');
    cluster.pass(10_000);
    expect(cluster.appliedSlot('c', group)).toBeGreaterThanOrEqual(slot);
    expect(cluster.failures).toEqual([]);
  });
});
