/** `clearDevice` deletes synced work without asking only if the server has just answered. */
import { clearDevice } from '@oxbow/sdk/pages';
import { expect, test, vi } from 'vitest';
import { newDevice } from './device.js';

/** Logs in Ann, whose work has all synced, and who answers any question with "Cancel". */
async function annsPage() {
  const { stage, newTab } = await newDevice();
  const client = newTab();
  const replica = await client.open('ann');
  const team = await replica.open('team');
  await team.mutate.add('milk').until('decided');
  const dialogs = { confirmLoss: vi.fn(() => false), onError: vi.fn() };
  return { stage, client, replica, dialogs };
}

test('a logout asks nothing if the server has all the work', async () => {
  const { client, dialogs } = await annsPage();
  expect(await clearDevice(client, 'ann', dialogs)).toBe(true);
  expect(dialogs.confirmLoss).not.toHaveBeenCalled();
  expect(dialogs.onError).not.toHaveBeenCalled();
  expect(client.replicaOf('ann')).toBeUndefined();
});

test('a logout asks while offline, because a restore may have lost synced work', async () => {
  const { client, replica, dialogs } = await annsPage();
  replica.goOffline();

  expect(await clearDevice(client, 'ann', dialogs)).toBe(false);
  expect(dialogs.confirmLoss).toHaveBeenCalledExactlyOnceWith(
    expect.objectContaining({ updates: 0, recovering: 0, isCounted: false }));
  expect(await replica.stored()).toEqual(['team']);

  expect(await clearDevice(client, 'ann', { ...dialogs, confirmLoss: () => true })).toBe(true);
  expect(dialogs.onError).not.toHaveBeenCalled();
  expect(client.replicaOf('ann')).toBeUndefined();
});

test('a logout asks if the replica is closed, because nothing has reached the server', async () => {
  const { client, replica, dialogs } = await annsPage();
  await replica.close({ discard: true });
  expect(await clearDevice(client, 'ann', dialogs)).toBe(false);
});
