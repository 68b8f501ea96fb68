import { OUTCOME_TABLE, remarkKey } from '@oxbow/sdk/internal';
import { expect, it } from 'vitest';
import { replicaOf, TestServer } from '../../group/testing/test-server.js';
import { standInFor } from './unproved-ids.js';

const ADD = { id: 'c', by: 1 };
const FIRST_ID = { replica: replicaOf('1a04e6b1-01c1-8b2a-aa7f-948494d64734'), seq: 1 };

it('an update with a stand-in gets its remark under the real ID, but replaces none there', () => {
  const server = new TestServer().start();
  const remarksAfter = (replica: string, user: string) => {
    const client = server.client(replica, user).open('team');
    const order = { follows: [], isIncomplete: true };
    client.bring('team', client.update('add', ADD, { formerly: standInFor(FIRST_ID), order, at: 5 }));
    server.settle();
    const commit = client.entries('team').at(-1);
    expect(commit).toMatchObject({ id: { replica }, outcome: { kind: 'applied' } });
    return commit?.effects.filter(({ table }) => table === OUTCOME_TABLE).map(({ key }) => key);
  };

  expect(remarksAfter('r1', 'ann')).toEqual([remarkKey({ id: FIRST_ID, at: 5 })]);
  expect(remarksAfter('r2', 'mallory')).toEqual([]);
});
