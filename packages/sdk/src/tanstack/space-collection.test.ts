import { createCollection, createLiveQueryCollection, createTransaction, eq } from '@tanstack/db';
import { afterEach, beforeEach, describe, expect, expectTypeOf, it, vi } from 'vitest';
import { memory } from '../drivers/storage/storage-memory.js';
import { systemClock } from '../drivers/system-clock.js';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import type { ReadTx } from '../model/index.js';
import { openReplica } from '../open-replica.js';
import { INSIDES } from '../api/insides.js';
import type { Replica } from '../api/replica.js';
import type { Space } from '../api/space.js';
import { TestServer } from '../host/testing/test-server.js';
import { shelfApp as app, type Counter, type Item } from '../replica/testing/shelf-app.js';
import { receiptsOf, spaceCollection, type SpaceCollectionOptions } from './index.js';

type Shelves = typeof app;

let server: TestServer;
let replicas: Replica<Shelves>[];
let space: Space<Shelves>;

async function opened({ offline = true } = {}): Promise<Replica<Shelves>> {
  const replica = await openReplica({
    app, dev: true, offline, storage: memory(),
    sync: [memoryTransport({ clock: systemClock, accept: server.accept })],
    onReport: (error) => { throw error; },
  });
  replicas.push(replica);
  return replica;
}

beforeEach(async () => {
  server = new TestServer(app);
  replicas = [];
  space = await (await opened()).open('room');
});
afterEach(() => Promise.all(replicas.map((replica) => replica.close({ discard: true }))));

const item = (id: string, shelf = 'a', rank = 1): Item => ({ id, shelf, rank });
const place = (row: Item, orElse: string[] = []) => ({ ...row, orElse, insist: false });

const KINDS = ['query', 'table'] as const;
let kind: typeof KINDS[number];
/** The tests of a group run for both kinds of collection. */
const describeBoth = (name: string, tests: () => void): void => describe.each(KINDS)(`${name}, by %s`, (its) => {
  beforeEach(() => void (kind = its));
  tests();
});
const source = () => (kind === 'table' ? { table: 'item' } : { query: (tx: ReadTx<Shelves>) => tx.item.all(), getKey: ({ id }: Item) => id }) as
  Pick<SpaceCollectionOptions<Shelves, Item, string>, 'query' | 'getKey'>;

function items(options: Partial<SpaceCollectionOptions<Shelves, Item, string>> = {}) {
  return createCollection(spaceCollection<Shelves, Item, string>({
    space,
    ...source(),
    insert: (mutate, row) => mutate.place(place(row, ['spare'])),
    update: (mutate, row) => mutate.move({ id: row.id, shelf: row.shelf }),
    delete: (mutate, { id }) => mutate.remove({ id }),
    ...options,
  }));
}

/** The rows as `id@shelf`, recorded at each change that the collection reports. */
function watched(collection: ReturnType<typeof items>) {
  const seen: string[][] = [];
  const rows = () => [...collection.values()].map(({ id, shelf }) => `${id}@${shelf}`).sort();
  const subscription = collection.subscribeChanges(() => seen.push(rows()), { includeInitialState: true });
  return { seen, rows, stop: () => subscription.unsubscribe() };
}

const code = async (promise: Promise<unknown>): Promise<unknown> => {
  try {
    return await promise;
  } catch (error) {
    return error instanceof Error && 'code' in error ? error.code : error;
  }
};

describeBoth('a collection over a space', () => {
  it('shows the rows of the space, and follows writes of the app and of others', async () => {
    space.mutate.put(item('x'));
    const collection = items();
    const { rows, stop } = watched(collection);
    expect(rows()).toEqual(['x@a']);
    const there = await opened();
    there.goOnline();
    await (await there.open('room')).mutate.put(item('y', 'b')).until('decided');
    replicas[0]?.goOnline();
    await space.mutate.put(item('z', 'c')).until('decided');
    await vi.waitFor(() => expect(rows()).toEqual(['x@a', 'y@b', 'z@c']));
    await space.mutate.remove({ id: 'x' }).until('decided');
    await vi.waitFor(() => expect(rows()).toEqual(['y@b', 'z@c']));
    stop();
  });

  it("replaces TanStack's guess for an insert without flicker or duplicates", async () => {
    const collection = items();
    const { seen, stop } = watched(collection);
    const transaction = collection.insert(item('x'));
    expect(space.query((tx) => tx.item.has('x'))).toBe(true);
    await transaction.isPersisted.promise;
    await space.pending()[0]?.receipt?.until('saved');
    expect(seen.every((rows, i) => i === 0 || rows.join() === 'x@a')).toBe(true);
    expect([...collection.keys()]).toEqual(['x']);
    expect(collection.get('x')).toMatchObject({ $synced: true });
    expect(receiptsOf(transaction).map(({ name }) => name)).toEqual(['place']);
    stop();
  });

  it('has the new view before its handler ends, whenever the space calls its listeners', async () => {
    vi.spyOn(space[INSIDES].parts.replica.lives, 'notify').mockImplementation(() => undefined);
    const collection = items();
    const { seen, rows, stop } = watched(collection);
    await collection.insert(item('x')).isPersisted.promise;
    expect(rows()).toEqual(['x@a']);
    expect(seen.slice(1).every((at) => at.join() === 'x@a')).toBe(true);
    stop();
  });

  it("replaces TanStack's guess for an update or a deletion in one step", async () => {
    space.mutate.put(item('x'));
    space.mutate.put(item('y'));
    const collection = items();
    const { seen, stop } = watched(collection);
    seen.length = 0;
    await collection.update('x', (draft) => { Object.assign(draft, { shelf: 'b' }); }).isPersisted.promise;
    await collection.delete('y').isPersisted.promise;
    await space.pending().at(-1)?.receipt?.until('saved');
    const steps = seen.map((rows) => rows.join(' ')).filter((rows, i, all) => rows !== all[i - 1]);
    expect(steps).toEqual(['x@b y@a', 'x@b']);
    expect(space.query((tx) => tx.item.all().map(({ id, shelf }) => id + shelf))).toEqual(['xb']);
    stop();
  });

  it("shows the alternative that the app chose instead of TanStack's guess", async () => {
    for (const id of ['o1', 'o2']) space.mutate.put(item(id, 'full'));
    const collection = items();
    const { seen, rows, stop } = watched(collection);
    await collection.insert(item('x', 'full')).isPersisted.promise;
    expect(rows()).toEqual(['o1@full', 'o2@full', 'x@spare']);
    expect(seen.every((at) => at.filter((row) => row.startsWith('x')).length <= 1)).toBe(true);
    stop();
  });

  it('takes back a change that the app refuses, and says why', async () => {
    for (const id of ['o1', 'o2']) space.mutate.put(item(id, 'full'));
    const collection = items({ insert: (mutate, row) => mutate.place(place(row)) });
    const { rows, stop } = watched(collection);
    const transaction = collection.insert(item('x', 'full'));
    expect(rows()).toContain('x@full');
    expect(await code(transaction.isPersisted.promise)).toBe('update-rejected');
    expect(rows()).toEqual(['o1@full', 'o2@full']);
    expect(receiptsOf(transaction)[0]?.outcome).toMatchObject({ kind: 'rejected', code: 'full' });
    stop();
  });

  it("shows the server's later decision, which the space reports", async () => {
    const there = await opened();
    there.goOnline();
    const other = await there.open('room');
    for (const id of ['o1', 'o2']) await other.mutate.place(place(item(id, 'full'))).until('decided');
    const collection = items({ insert: (mutate, row) => mutate.place(place(row)) });
    const { rows, stop } = watched(collection);
    const transaction = collection.insert(item('x', 'full'));
    await transaction.isPersisted.promise;
    expect(rows()).toEqual(['x@full']);
    replicas[0]?.goOnline();
    await receiptsOf(transaction)[0]?.until('decided');
    await vi.waitFor(() => expect(rows()).toEqual(['o1@full', 'o2@full']));
    expect(space.conflicts.map(({ outcome }) => outcome.kind)).toEqual(['rejected']);
    stop();
  });

  it('lets a transaction wait for the server on request', async () => {
    const collection = items({ until: 'committed' });
    const { rows, stop } = watched(collection);
    const transaction = collection.insert(item('x'));
    await receiptsOf(transaction)[0]?.until('saved');
    expect(transaction.state).toBe('persisting');
    replicas[0]?.goOnline();
    await transaction.isPersisted.promise;
    expect(rows()).toEqual(['x@a']);
    expect(receiptsOf(transaction)[0]?.stage).toBe('committed');
    stop();
  });

  it("shows what the app's own mutation function did", async () => {
    const collection = items();
    const { seen, stop } = watched(collection);
    const transaction = createTransaction({
      mutationFn: async () => {
        space.mutate.put(item('x', 'b'));
        collection.utils.takeOver();
      },
    });
    transaction.mutate(() => collection.insert(item('x')));
    await transaction.isPersisted.promise;
    expect(seen.map((rows) => rows.join()).filter((row) => row !== '')).toEqual(['x@a', 'x@b']);
    stop();
  });

  it('refuses changes for which the app has no mutation', () => {
    space.mutate.put(item('x'));
    const collection = createCollection(spaceCollection({
      space, query: (tx) => tx.item.all(), getKey: ({ id }) => id,
    }));
    collection.startSyncImmediate();
    expect(() => collection.delete('x')).toThrow(/onDelete/);
  });

  it('closes its live query when TanStack cleans it up', async () => {
    const live = vi.spyOn(space[INSIDES].parts.replica.lives, 'open');
    const collection = items();
    collection.startSyncImmediate();
    const [opening] = live.mock.results;
    expect(opening?.value.get()).toBeDefined();
    await collection.cleanup();
    expect(() => opening?.value.get()).toThrow('closed');
  });
});

describeBoth('a collection on a device that has no rows of the space yet', () => {
  const newDevice = async () => {
    const replica = await opened({ offline: false });
    space = await replica.open('room', { wait: false });
    return replica;
  };
  /** The server has a row and does not send it yet. */
  const loading = async () => {
    const there = await opened({ offline: false });
    await (await there.open('room')).mutate.put(item('x')).until('decided');
    server.space('room').isTelling = false;
    const replica = await newDevice();
    const collection = items();
    const ready = collection.toArrayWhenReady();
    await vi.waitFor(() => expect(space.health.behind).toBe(1));
    expect([collection.status, collection.size]).toEqual(['loading', 0]);
    return { replica, ready };
  };

  it('is loading until the first rows are here', async () => {
    const { ready } = await loading();
    server.space('room').isTelling = true;
    server.commit('room');
    expect((await ready).map(({ id }) => id)).toEqual(['x']);
  });

  it('is ready and empty when the server says that there are no rows', async () => {
    await newDevice();
    expect(await items().toArrayWhenReady()).toEqual([]);
    expect(space.health.loaded).toBe(true);
  });

  it.each<[string, () => void]>([
    ['cannot be reached', () => { server.isDown = true; }],
    ['refuses the app', () => { server.refuseHello = () => ({ code: 'app-newer', message: 'No.' }); }],
    ['refuses the space', () => { server.refuseOpen = () => ({ code: 'forbidden', message: 'No.' }); }],
  ])('is ready with the local rows, and can be changed, if the server %s', async (_, refuse) => {
    refuse();
    const replica = await openReplica({
      app, storage: memory(), onReport: () => undefined,
      sync: [memoryTransport({ clock: systemClock, accept: server.accept })],
    });
    replicas.push(replica);
    space = await replica.open('room');
    const collection = items();
    expect(await collection.toArrayWhenReady()).toEqual([]);
    expect(space.health.loaded).toBe(false);
    await collection.insert(item('x')).isPersisted.promise;
    expect([...collection.keys()]).toEqual(['x']);
  });

  it('is ready as soon as the app goes offline on purpose', async () => {
    const { replica, ready } = await loading();
    replica.goOffline();
    expect(await ready).toEqual([]);
  });
});

describeBoth('a live query of TanStack over collections of a space', () => {
  it('joins and filters the collections, and stays current', async () => {
    for (const [id, shelf] of [['x', 'a'], ['y', 'b'], ['z', 'a']] as const) space.mutate.put(item(id, shelf));
    const counters = createCollection(spaceCollection<Shelves, Counter, string>({
      space, query: (tx) => tx.counter.all(), getKey: ({ id }) => id,
      insert: (mutate, { id }) => mutate.bump({ id }),
    }));
    const all = items();
    const joined = createLiveQueryCollection((q) => q
      .from({ item: all })
      .join({ counter: counters }, ({ item, counter }) => eq(item.shelf, counter.id), 'inner')
      .where(({ counter }) => eq(counter.value, 1))
      .select(({ item, counter }) => ({ id: item.id, shelf: counter.id })));
    await joined.preload();
    const ids = () => joined.toArray.map(({ id }) => id).sort();
    expect(ids()).toEqual([]);
    await counters.insert({ id: 'a', value: 1 }).isPersisted.promise;
    expect(ids()).toEqual(['x', 'z']);
    await all.update('y', (draft) => { Object.assign(draft, { shelf: 'a' }); }).isPersisted.promise;
    expect(ids()).toEqual(['x', 'y', 'z']);
    await space.mutate.bump({ id: 'a' }).until('saved');
    expect(ids()).toEqual([]);
  });
});

describeBoth('a collection over many spaces', () => {
  it('is ready when all spaces are here, and writes each row to its own space', async () => {
    const other = await opened({ offline: false });
    await (await other.open('a')).mutate.put(item('x', 'a')).until('decided');
    await (await other.open('b')).mutate.put(item('y', 'b')).until('decided');
    server.refuseOpen = (name) => (name === 'c' ? { code: 'forbidden', message: 'No.' } : undefined);
    const replica = await openReplica({
      app, storage: memory(), onReport: () => undefined,
      sync: [memoryTransport({ clock: systemClock, accept: server.accept })],
    });
    replicas.push(replica);
    const across = replica.across(['a', 'b', 'c']);
    const collection = createCollection(spaceCollection({
      space: across,
      ...source(),
      spaceOf: ({ id, shelf }) => (id === 'x' ? across.spaceOf('item', id) : shelf),
      insert: (mutate, row) => mutate.put(row),
      update: (mutate, row) => mutate.move({ id: row.id, shelf: row.shelf }),
      delete: (mutate, { id }) => mutate.remove({ id }),
    }));
    await collection.preload();
    const { rows } = watched(collection);
    expect(rows()).toEqual(['x@a', 'y@b']);
    await collection.insert(item('z', 'b')).isPersisted.promise;
    await collection.update('y', (row) => { Object.assign(row, { shelf: 'a' }); }).isPersisted.promise;
    await collection.delete('x').isPersisted.promise;
    expect(await code(collection.insert(item('lost', 'd')).isPersisted.promise)).toBe('space-not-open');
    expect(rows()).toEqual(['y@a', 'z@b']);
    expect(across.query((tx) => ['a', 'b'].map((name) => tx.in(name).item.all().length))).toEqual([0, 2]);
  });

  it('refuses writes without `spaceOf`', async () => {
    const collection = createCollection(spaceCollection({
      space: (await opened()).across(['a']),
      query: (tx) => tx.item.all(),
      getKey: ({ id }) => id,
      insert: (mutate, row) => mutate.put(row),
    }));
    await collection.preload();
    expect(await code(collection.insert(item('x')).isPersisted.promise)).toBe('bad-argument');
  });
});

it('a table keeps a row that moves between spaces, whichever write comes first', async () => {
  const across = (await opened()).across(['a', 'b']);
  const collection = createCollection(spaceCollection({ space: across, table: 'item' }));
  await collection.preload();
  expectTypeOf(collection.get('x')?.shelf).toEqualTypeOf<string | undefined>();
  const [a, b] = [across.space('a').mutate, across.space('b').mutate];
  const shelfAfter = (...writes: unknown[]): string | undefined => {
    if (writes.length > 0) collection.utils.takeOver();
    return collection.get('x')?.shelf;
  };
  expect(shelfAfter(a.put(item('x', 'a')))).toBe('a');
  expect(shelfAfter(b.put(item('x', 'b')), a.remove({ id: 'x' }))).toBe('b');
  shelfAfter(a.put(item('x', 'a')));
  expect([shelfAfter(b.remove({ id: 'x' })), shelfAfter(a.remove({ id: 'x' }))]).toEqual(['a', undefined]);
  expect(() => spaceCollection({ space, table: 'missing' as 'item' })).toThrow(/table/);
});

describeBoth('after a logout', () => {
  it('a collection is empty', async () => {
    space.mutate.place(place(item('secret')));
    const items = createCollection(spaceCollection({ space, ...source() }));
    await items.preload();
    await replicas[0]?.close({ discard: true });
    expect(items.size).toBe(1);
    space.withdrawal.begin((error) => { throw error; });
    expect(items.size).toBe(0);
  });
});
