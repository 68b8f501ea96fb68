/** Clients have waited for seconds when a node is given up. Then they must not wait for timers. */
import { expect, it } from 'vitest';
import { spaceOf } from '../../group/testing/test-server.js';
import { DatabaseCluster } from './testing/database-cluster.js';

function twoNodes() {
  const cluster = new DatabaseCluster().start('a').start('b');
  cluster.pass(1_000);
  const [here, there] = [cluster.spaceOn('a'), cluster.spaceOn('b')];
  return { cluster, here, there, ann: cluster.client('a', 'ann').open(here) };
}

it('stops waiting for the answer of another node when it has taken over the space itself', () => {
  const { cluster, here, there, ann } = twoNodes();
  cluster.kill('b');
  cluster.pass(4_000);
  const follows = [{ space: spaceOf(there), replica: ann.replica, seq: 1, at: 5 }];
  ann.bring(here, ann.update('add', { id: 'c', by: 1 }, { order: { follows } }));
  cluster.pass(100);
  expect([cluster.shares, ann.fails]).toEqual([[8, 8], []]);
  cluster.pass(2_500);
  expect([cluster.shares, ann.fails]).toEqual([[16], ['update-waits']]);
});

it('lets clients open a space again at once when its loan was taken back', () => {
  const { cluster, here, there, ann } = twoNodes();
  const bob = cluster.client('b', 'bob').open(there);
  cluster.lets = ({ kind }) => kind !== 'outcome';
  ann.bring(here, ann.update('give', { to: there, amount: 1 }));
  cluster.pass(6_000);
  expect(bob.all('fail')).toMatchObject([{ code: 'space-contended', retryMs: 100 }]);
});
