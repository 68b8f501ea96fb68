import { afterEach, expect, it, vi } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { TestServer } from '../host/testing/test-server.js';
import { openReplica } from '../open-replica.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';

afterEach(() => void vi.useRealTimers());

it('a space is not loading during further attempts to reach a server that is down', async () => {
  const server = new TestServer(app);
  server.isDown = true;
  vi.useFakeTimers();
  const sync = [memoryTransport({ clock: systemClock, accept: server.accept })];
  const replica = await openReplica({ app, storage: memory(), sync, onReport: () => undefined });
  const { health } = await replica.open('room');
  await vi.advanceTimersByTimeAsync(10_000);

  const duringAttempts: boolean[] = [];
  health.subscribe(() => {
    if (health.links[0]?.state === 'connecting') duringAttempts.push(health.loading);
  });
  await vi.advanceTimersByTimeAsync(120_000);
  expect(new Set(duringAttempts)).toEqual(new Set([false]));
  await replica.close({ discard: true });
});
