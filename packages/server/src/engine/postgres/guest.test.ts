/** What other programs and other versions of the app do to nodes on one database. */
import { expect, it } from 'vitest';
import { spaceOf } from '../../group/testing/test-server.js';
import { DatabaseCluster } from './testing/database-cluster.js';

it('closes a space whose rows are locked, commits in the others, and opens it when they are free', () => {
  const cluster = new DatabaseCluster().start('a');
  cluster.database.lockedSpaces.add(spaceOf('locked'));
  const write = (space: string, replica: string) => {
    const client = cluster.client('a', replica).open(space);
    client.bring(space, client.update('add', { id: 'c', by: 1 }));
    cluster.pass(1_000);
    return client.entries(space).length;
  };
  expect(write('locked', 'ann')).toBe(0);
  const waiting = cluster.client('a', 'cal').open('locked');
  expect([write('other', 'bob'), waiting.fails]).toEqual([1, []]);
  expect(cluster.logged.filter((line) => line === 'a spaces-locked')).toHaveLength(1);

  cluster.database.lockedSpaces.clear();
  cluster.pass(1_000);
  expect([write('locked', 'ann'), waiting.entries('locked').length, cluster.failures]).toEqual([1, 1, []]);
});

it('serves readers and keeps its spaces while the disk is full, and then writes what has waited', () => {
  const cluster = new DatabaseCluster().start('a').start('b');
  cluster.pass(1_000);
  const written = cluster.spaceOn('a');
  const read = cluster.spaceOn('a', written);
  const ann = cluster.client('a', 'ann').open(read).open(written);
  ann.bring(read, ann.update('add', { id: 'c', by: 1 }));
  cluster.pass(100);
  cluster.stop('a');
  cluster.start('a').pass(2_000);

  cluster.database.isFull = true;
  const bob = cluster.client('a', 'bob').open(written);
  bob.bring(written, bob.update('add', { id: 'c', by: 1 }));
  cluster.pass(20_000);
  const cal = cluster.client('a', 'cal').open(read);
  cluster.pass(1_000);
  expect([cal.entries(read).length, bob.entries(written).length, cluster.shares]).toEqual([1, 0, [8, 8]]);
  expect(['a', 'b'].map((name) => cluster.node(name).readiness().ready)).toEqual([true, true]);

  cluster.database.isFull = false;
  cluster.pass(2_000);
  expect([bob.entries(written).length, cluster.failures]).toEqual([1, []]);
});

const running = (node: string, version: string) => ({ member: { node, address: node, clientUrl: '', version } });

it('lets one version of an app with migrations serve, until its last node has stopped', () => {
  const cluster = new DatabaseCluster().start('a', running('a', '1+app.1')).start('b', running('b', '1+app.1'));
  cluster.start('c', running('c', '1+app.2.migrates')).pass(3_000);
  expect(cluster.shares).toEqual([0, 8, 8]);
  cluster.stop('a');
  cluster.pass(3_000);
  expect([cluster.shares, cluster.ownerOf('home', 'c')]).toEqual([[0, 16], 'b']);
  cluster.stop('b');
  cluster.pass(3_000);
  // An old node that comes back by mistake could not serve what was migrated.
  cluster.start('a', running('a', '1+app.1')).pass(3_000);
  expect([cluster.shares, cluster.ownerOf('home', 'a')]).toEqual([[0, 16], 'c']);
});

it.each([['1+app.1', '1+app.2'], ['0.11.0+1a2b3c4d+app.1', '0.12.0+5e6f7a8b+app.1']])('lets nodes of %s and %s share the spaces', (old, next) => {
  const cluster = new DatabaseCluster().start('a', running('a', old)).start('b', running('b', next));
  cluster.pass(3_000);
  expect(cluster.shares).toEqual([8, 8]);
});
