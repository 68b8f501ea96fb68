import { describe, expect, onTestFinished, test } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import type { Storage } from '../drivers/storage/storage.js';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { openReplica } from '../open-replica.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { TestServer } from './testing/test-server.js';
// Without this, the first chore could still be waiting for its code when a test looks.
import '../parts/offline.js';

/** A store that answers reads of pages only after `release`. */
function slowStorage() {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => { release = resolve; });
  const plain = memory();
  const storage: Storage = {
    ...plain,
    open: (done) => plain.open((opened) => {
      if (!opened.ok) return done(opened);
      const store = opened.value;
      const read = store.read.bind(store);
      store.read = (collection, range, answer) => read(collection, range, (result) => {
        if (collection === 'pages') void released.then(() => answer(result));
        else answer(result);
      });
      store.condition = (answer) => answer({ ok: true, value: { persisted: true } });
      done(opened);
    }),
  };
  return { storage, release };
}

const someTasks = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 50));

describe('the chores of openReplica', () => {
  test('wait until the first space is open', async () => {
    const { storage, release } = slowStorage();
    const replica = await openReplica({ app, storage });
    onTestFinished(() => replica.close({ discard: true }));
    const opening = replica.open('room');
    await someTasks();
    expect(replica.unfinished).toBeUndefined();
    expect(replica.health.storage.persisted).not.toBe(true);

    release();
    await opening;
    await expect.poll(() => replica.unfinished).toEqual([]);
    expect(replica.health.storage.persisted).toBe(true);
  });

  test('begin if the app gives up on its first space', async () => {
    const { storage, release } = slowStorage();
    const replica = await openReplica({ app, storage });
    onTestFinished(() => replica.close({ discard: true }));
    onTestFinished(() => release());
    await expect(replica.open('room', { signal: AbortSignal.timeout(1) })).rejects.toThrow();
    await expect.poll(() => replica.unfinished).toEqual([]);
  });

  test('begin in an app that opens no space, which also sends its stored updates', async () => {
    const storage = memory();
    const first = await openReplica({ app, storage });
    await (await first.open('room')).mutate.put({ id: 'x', shelf: 'a', rank: 1 }).until('saved');
    await first.close({ discard: true });

    const { accept } = new TestServer(app);
    const replica = await openReplica({ app, storage, sync: [memoryTransport({ clock: systemClock, accept })] });
    onTestFinished(() => replica.close({ discard: true }));
    expect(replica.health.unsynced).toBe(1);
    await expect.poll(() => replica.health.unsynced).toBe(0);
    await expect.poll(() => replica.unfinished).toEqual([]);
  });
});
