import { expect, it } from 'vitest';
import { TestServer } from '../group/testing/test-server.js';
import type { TestClient } from '../group/testing/test-server.js';
import { UserQuotas } from './user-quotas.js';

const HOUR_MS = 3_600_000;

const write = (client: TestClient, space: string, updates: number): void => {
  for (let i = 0; i < updates; i++) {
    client.bring(space, client.update('add', { id: 'c', by: 1 }));
    client.server.settle();
  }
};

it('a user may write a limited number of updates in an hour, in all spaces together, and can write more a little later', () => {
  const server = new TestServer({ limits: { userUpdatesPerHourMax: 10 } }).start();
  const ann = server.client('r1', 'ann').open('a').open('b');
  write(ann, 'a', 6);
  const phone = server.client('r2', 'ann').open('b');
  write(phone, 'b', 5);
  expect(phone.all('fail')).toMatchObject([{ space: 'b', code: 'user-quota-used', sendingOnly: true }]);
  expect(server.machine.gauges().userQuotaUsed).toBe(1);
  const bob = server.client('r3', 'bob').open('b');
  write(bob, 'b', 1);
  expect(bob.fails).toEqual([]);
  expect(bob.entries('b')).toHaveLength(5);

  server.now += HOUR_MS / 5;
  const again = server.client('r2', 'ann').open('b');
  again.bring('b', { ...phone.update('add', { id: 'c', by: 1 }), id: { replica: again.replica, seq: 5 } });
  server.settle();
  expect(again.fails).toEqual([]);
  expect(again.entries('b')).toHaveLength(6);
});

it('updates with the right `all` neither wait nor count, but that right to another space exempts nobody', () => {
  const server = new TestServer({ limits: { userUpdatesPerHourMax: 2, userCharsPerHourMax: 2_000 } }).start();
  const backend = server.client('r1', 'robot', { spaces: { a: 'all' } }).open('a');
  write(backend, 'a', 30);
  expect([backend.fails, backend.entries('a').length]).toEqual([[], 30]);
  expect(server.machine.gauges().userQuotaUsed).toBe(0);

  const namesake = server.client('r2', 'backend', { spaces: { a: 'all', b: 'rw' } }).open('b');
  write(namesake, 'b', 3);
  expect(namesake.fails).toEqual(['user-quota-used']);
});

it('the limit for a user also counts characters, but not updates that arrive again', () => {
  const server = new TestServer({ limits: { userCharsPerHourMax: 1_000 } }).start();
  const ann = server.client('r1', 'ann').open('a');
  const first = ann.update('blow', { rows: 1, chars: 200 });
  for (let i = 0; i < 5; i++) ann.bring('a', first);
  server.settle();
  expect(ann.fails).toEqual([]);
  write(ann, 'a', 1);
  expect(ann.fails).toEqual(['user-quota-used']);
});

it('what a user has written in another process counts, too, and is not reported back', () => {
  const limits = { userUpdatesPerHourMax: 4, userCharsPerHourMax: 1_000 };
  const [here, there] = [new UserQuotas(limits), new UserQuotas(limits)];
  expect([...here.report(), ...there.report()]).toEqual([]);
  for (const quotas of [here, there, there]) quotas.spend('ann', 10, 0);
  const told = there.report();
  expect(told).toEqual([{ user: 'ann', updates: 2, chars: 20 }]);
  here.reported(told, 0);
  expect(here.isUsedUp('ann', 0)).toBe(false);
  here.spend('ann', 10, 0);
  expect(here.isUsedUp('ann', 0)).toBe(true);
  expect(here.report()).toEqual([{ user: 'ann', updates: 2, chars: 20 }]);
  expect(here.report()).toEqual([]);
});
