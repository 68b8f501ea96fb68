import { afterEach, expect, it, vi } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { TestServer } from '../host/testing/test-server.js';
import { openReplica } from '../open-replica.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';

afterEach(() => void vi.useRealTimers());

/** A replica whose update has waited ten minutes for the server, which is back now. */
async function waiting() {
  const server = new TestServer(app);
  server.isDown = true;
  vi.useFakeTimers();
  const sync = [memoryTransport({ clock: systemClock, accept: server.accept })];
  const replica = await openReplica({ app, storage: memory(), sync, dev: false, onReport: () => undefined });
  const receipt = (await replica.open('room')).mutate.bump({ id: 'n' });
  await vi.advanceTimersByTimeAsync(600_000);
  server.isDown = false;
  const stageSoon = async () => vi.advanceTimersByTimeAsync(100).then(() => receipt.stage);
  return { replica, stageSoon };
}

it('wake connects at once, without waiting for the next attempt', async () => {
  const { replica, stageSoon } = await waiting();
  replica.wake();
  expect(await stageSoon()).toBe('committed');
  await replica.close({ discard: true });
});

it('wake does not undo goOffline, and does nothing after close', async () => {
  const { replica, stageSoon } = await waiting();
  replica.goOffline();
  replica.wake();
  expect(await stageSoon()).toBe('saved');
  await replica.close({ discard: true });
  replica.wake();
  expect(await stageSoon()).toBe('saved');
});
