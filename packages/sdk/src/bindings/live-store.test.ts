/**
 * Nobody tells a query without listeners that rows have changed. It notices this by the revision
 * number of the space.
 */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import { openReplica } from '../open-replica.js';
import type { Replica } from '../api/replica.js';
import { TestServer } from '../host/testing/test-server.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { LiveStore } from './live-store.js';

let server: TestServer;
let replicas: Replica<typeof app>[];

const opened = async () => {
  const replica = await openReplica({
    app, dev: true, offline: true, storage: memory(),
    sync: [memoryTransport({ clock: systemClock, accept: server.accept })],
    onReport: (error) => { throw error; },
  });
  replicas.push(replica);
  return { replica, space: await replica.open('room') };
};

beforeEach(() => {
  server = new TestServer(app);
  replicas = [];
});
afterEach(() => Promise.all(replicas.map((replica) => replica.close({ discard: true }))));

it('a query without listeners is current after own writes, commits, rebases and a full transfer', async () => {
  const [ann, bob] = await Promise.all([opened(), opened()]);
  const query = (tx: Parameters<Parameters<typeof bob.space.query>[0]>[0]) =>
    tx.item.all().map(({ id, shelf }) => `${id}@${shelf}`);
  const views = (['tentative', 'committed'] as const)
    .map((view) => ({ view, store: new LiveStore({ space: bob.space, query, view }) }));
  const seen = new Set<string>();
  const check = (): void => {
    for (const { view, store } of views) {
      expect(store.get()).toEqual(bob.space.query(query, { view }));
      expect(store.get()).toBe(store.get());
      seen.add(`${view} ${store.get().join()}`);
    }
  };
  check();
  const place = (id: string) => ({ id, shelf: 'x', rank: 1, orElse: ['y'], insist: false });
  const moved = bob.space.mutate.place(place('b1'));
  check();
  ann.replica.goOnline();
  for (const id of ['a1', 'a2']) await ann.space.mutate.place(place(id)).until('decided');
  // Bob has missed too much, so he gets all rows anew, below his own unsent updates.
  server.space('room').keptFrom = 1;
  bob.replica.goOnline();
  await moved.until('decided');
  check();
  await ann.space.mutate.remove({ id: 'a1' }).until('decided');
  await vi.waitFor(() => expect(bob.space.query((tx) => tx.item.has('a1'))).toBe(false));
  check();
  expect(seen).toContain('tentative b1@x');
  expect(seen).toContain('committed a2@x,b1@y');
});

it('a query without listeners is current after a full transfer with nothing waiting', async () => {
  const [ann, bob] = await Promise.all([opened(), opened()]);
  const query = (tx: Parameters<Parameters<typeof bob.space.query>[0]>[0]) => tx.item.all().length;
  const store = new LiveStore({ space: bob.space, query, view: 'committed' });
  expect(store.get()).toBe(0);
  ann.replica.goOnline();
  for (const id of ['a1', 'a2']) {
    await ann.space.mutate.put({ id, shelf: 'x', rank: 1 }).until('decided');
  }
  server.space('room').keptFrom = 2;
  bob.replica.goOnline();
  await vi.waitFor(() => expect(bob.space.query(query)).toBe(2));
  expect(store.get()).toBe(2);
});

it('results are frozen in development, with and without a listener', async () => {
  const { space } = await opened();
  const store = new LiveStore({ space, query: () => [1, 2], view: 'tentative' });
  expect(() => store.get().reverse()).toThrow(TypeError);
  const stop = store.subscribe(() => undefined);
  expect(() => store.get().reverse()).toThrow(TypeError);
  stop();
});

it('the query runs once while nothing has changed', async () => {
  const { space } = await opened();
  const query = vi.fn(() => 1);
  const store = new LiveStore({ space, query, view: 'tentative' });
  for (let i = 0; i < 5; i++) store.get();
  expect(query).toHaveBeenCalledTimes(1);
  space.mutate.put({ id: 'x', shelf: 'a', rank: 1 });
  store.get();
  expect(query).toHaveBeenCalledTimes(2);
});
