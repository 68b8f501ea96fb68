import 'fake-indexeddb/auto';
import { forceCloseDatabase, IDBFactory, IDBTransaction as FakeTransaction } from 'fake-indexeddb';
import { deleteDB, openDB } from 'idb';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { indexedDb } from './storage-indexeddb.js';
import {
  closed, lawsFor, openStore, put, read, refused, result, write,
} from '../laws/storage-laws.js';
import type { StorageBench } from '../laws/storage-laws.js';
import type { Store } from './storage.js';
import type { OxbowError } from '../../protocol/index.js';

const bench: StorageBench = {
  kind: 'indexeddb',
  storage: (place) => indexedDb(place),
  writtenByNewerCode: async (place) => {
    (await openDB(`oxbow/${place}`, 99)).close();
  },
};

afterEach(() => vi.restoreAllMocks());

describe('indexedDb:', () => {
  for (const law of lawsFor(bench)) test(law.name, () => law.run(bench));
});

describe('indexedDb with strict durability:', () => {
  const strict: StorageBench = {
    kind: 'indexeddb',
    storage: (place) => indexedDb(`strict/${place}`, { durability: 'strict', persist: false }),
  };
  for (const law of lawsFor(strict)) test(law.name, () => law.run(strict));
});

test('a write has the requested durability, by default the relaxed one, and is committed explicitly', async () => {
  const transactions = vi.spyOn(IDBDatabase.prototype, 'transaction');
  const commits = vi.spyOn(FakeTransaction.prototype, 'commit');
  for (const options of [{}, { durability: 'strict' as const }]) {
    const store = await openStore(indexedDb('durability', options));
    await write(store, [put('meta', 'a', '1'), put('updates', 'b', '2')]);
    await closed(store);
  }
  const writes = transactions.mock.calls.filter(([, mode]) => mode === 'readwrite');
  expect(writes.map(([stores, , options]) => [stores, options])).toEqual([
    [['meta', 'updates'], { durability: 'relaxed' }],
    [['meta', 'updates'], { durability: 'strict' }],
  ]);
  expect(commits).toHaveBeenCalledTimes(2);
});

test('a connection that the browser has closed is opened again, and the write is repeated', async () => {
  const store = await openStore(indexedDb('closing'));
  await write(store, [put('meta', 'a', '1')]);
  const transaction = vi.spyOn(IDBDatabase.prototype, 'transaction').mockImplementationOnce(() => {
    throw new DOMException('The database connection is closing.', 'InvalidStateError');
  });
  await write(store, [put('meta', 'b', '2')]);
  expect(transaction).toHaveBeenCalledTimes(2);
  expect(await read(store, 'meta')).toEqual([['a', '1'], ['b', '2']]);
  await closed(store);
});

test('a damaged page of rows is read as an empty text', async () => {
  const store = await openStore(indexedDb('bytes'));
  await write(store, [put('pages', 'a', 'first'), put('pages', 'b', 'second')]);
  await closed(store);
  const database = await openDB('oxbow/bytes');
  // reason: pages are stored as bytes.
  const bytes = await database.get('pages', 'a') as Uint8Array;
  bytes[12] = 0;
  await database.put('pages', bytes, 'a');
  database.close();
  const again = await openStore(indexedDb('bytes'));
  expect(await read(again, 'pages')).toEqual([['a', ''], ['b', 'second']]);
  await closed(again);
});

test('a write whose transaction was aborted is repeated completely', async () => {
  const store = await openStore(indexedDb('aborted'));
  vi.spyOn(FakeTransaction.prototype, 'commit').mockImplementationOnce(function (this: IDBTransaction) {
    this.abort();
  });
  await write(store, [put('meta', 'a', '1'), put('pages', 'b', '2')]);
  expect(await read(store, 'meta')).toEqual([['a', '1']]);
  expect(await read(store, 'pages')).toEqual([['b', '2']]);
  await closed(store);
});

test('a write is repeated if its connection was closed and no event told its outcome', async () => {
  const store = await openStore(indexedDb('unheard'));
  const databases: IDBDatabase[] = [];
  const { transaction } = IDBDatabase.prototype;
  vi.spyOn(IDBDatabase.prototype, 'transaction').mockImplementationOnce(function begin(this: IDBDatabase, ...asked) {
    databases.push(this);
    const unheard = transaction.apply(this, asked);
    Object.defineProperty(unheard, 'addEventListener', { value: () => undefined });
    return unheard;
  });
  const written = write(store, [put('meta', 'a', '1')]);
  await vi.waitFor(() => expect(databases).toHaveLength(1));
  // reason: the parameter has the type of the class, although the function takes an instance.
  for (const database of databases) forceCloseDatabase(database as never);
  await written;
  expect(databases).toHaveLength(1);
  expect(await read(store, 'meta')).toEqual([['a', '1']]);
  await closed(store);
});

test('a job fails if the connection fails again and again, and the next job tries again', async () => {
  const store = await openStore(indexedDb('failing'));
  const transaction = vi.spyOn(IDBDatabase.prototype, 'transaction').mockImplementation(() => {
    throw new DOMException('Connection to Indexed Database server lost.', 'UnknownError');
  });
  const error = await refused('store-failed', result<void>((done) => store.write([put('meta', 'a', '1')], done)));
  expect(error.message).toContain('Connection to Indexed Database server lost');
  expect(transaction).toHaveBeenCalledTimes(4);
  transaction.mockRestore();
  await write(store, [put('meta', 'a', '1')]);
  await closed(store);
});

describe('records that cannot be read', () => {
  const readPages = (store: Store) => result((done) => store.read('pages', { from: 'a', to: 'z' }, done));

  function failReadsOf(isBroken: (collection: string) => boolean): void {
    const { getAll } = IDBObjectStore.prototype;
    vi.spyOn(IDBObjectStore.prototype, 'getAll').mockImplementation(function (this: IDBObjectStore, ...asked) {
      if (isBroken(this.name)) throw new DOMException('Seek failure', 'UnknownError');
      return getAll.apply(this, asked);
    });
  }

  test('cost the store, but not its other records, if they are rows', async () => {
    const store = await openStore(indexedDb('unreadable'));
    await write(store, [put('meta', 'a', '1'), put('updates', 'b', '2'), put('pages', 'c', '3')]);
    failReadsOf((collection) => collection === 'pages');
    await refused('store-lost', readPages(store));
    expect(store.salvaged).toEqual({ meta: [['a', '1']], updates: [['b', '2']] });
    vi.restoreAllMocks();
    await result((done) => store.renew?.(done));
    expect(await read(store, 'pages')).toEqual([]);
    await closed(store);
  });

  async function storeWithUnreadableUpdate(name: string, message: string): Promise<Store> {
    const store = await openStore(indexedDb(name));
    await write(store, [put('meta', 'a', '1'), ...['b', 'c', 'd'].map((key) => put('updates', key, key))]);
    const { getAll } = IDBObjectStore.prototype;
    vi.spyOn(IDBObjectStore.prototype, 'getAll').mockImplementation(function (this: IDBObjectStore, ...asked) {
      if (asked[0] instanceof IDBKeyRange && asked[0].includes('c') && this.name === 'updates') throw new DOMException(message, 'UnknownError');
      return getAll.apply(this, asked);
    });
    return store;
  }
  const readUpdates = (store: Store) => result((done) => store.read('updates', { from: 'a', to: 'z' }, done));

  test('cost only themselves if they are updates', async () => {
    const store = await storeWithUnreadableUpdate('undecodable', 'Corruption detected, unable to continue');
    await refused('store-lost', readUpdates(store));
    expect(store.salvaged).toEqual({ meta: [['a', '1']], updates: [['b', 'b'], ['c', ''], ['d', 'd']] });
    vi.restoreAllMocks();
    await closed(store);
  });

  test('stay if they are updates for which the browser may only lack the memory', async () => {
    const store = await storeWithUnreadableUpdate('too large', 'Failed to read large IndexedDB value');
    await refused('store-failed', readUpdates(store));
    vi.restoreAllMocks();
    expect(await read(store, 'updates')).toHaveLength(3);
    await closed(store);
  });

  test('stay if nothing else can be read either', async () => {
    const store = await openStore(indexedDb('disconnected'));
    await write(store, [put('pages', 'c', '3')]);
    failReadsOf(() => true);
    await refused('store-failed', readPages(store));
    vi.restoreAllMocks();
    expect(await read(store, 'pages')).toEqual([['c', '3']]);
    await closed(store);
  });
});

test('a write without room on the disk fails at once with store-full and leaves nothing behind', async () => {
  const store = await openStore(indexedDb('full'));
  const puts = vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(() => {
    throw new DOMException('The quota has been exceeded.', 'QuotaExceededError');
  });
  const ops = [{ kind: 'delete', collection: 'meta', key: 'x' } as const, put('meta', 'a', '1')];
  await refused('store-full', result<void>((done) => store.write(ops, done)));
  expect(puts).toHaveBeenCalledTimes(1);
  puts.mockRestore();
  expect(await read(store, 'meta')).toEqual([]);
  await closed(store);
});

test('a database that is deleted while it is open is reported as lost, and not taken for an empty one', async () => {
  const store = await openStore(indexedDb('evicted'));
  const losses: OxbowError[] = [];
  store.onLost = (error) => losses.push(error);
  await write(store, [put('meta', 'a', '1')]);
  await deleteDB('oxbow/evicted');
  // The loss is noticed without a write.
  await expect.poll(() => losses).toHaveLength(1);
  const first = result<void>((done) => store.write([put('meta', 'b', '2')], done));
  const second = result((done) => store.read('meta', { from: '', to: 'z' }, done));
  await refused('store-lost', first);
  await refused('store-lost', second);
  expect(losses.map((error) => error.code)).toEqual(['store-lost']);
  await closed(store);
  const again = await openStore(indexedDb('evicted'));
  expect(again.fresh).toBe(true);
  await closed(again);
});

test('several reads that find the database deleted report it only once, until it is created again', async () => {
  const store = await openStore(indexedDb('side-by-side'));
  let losses = 0;
  store.onLost = () => losses++;
  for (const times of [1, 2]) {
    await deleteDB('oxbow/side-by-side');
    await Promise.all((['meta', 'updates', 'entries'] as const).map((collection) =>
      refused('store-lost', result((done) => store.read(collection, { from: '', to: 'z' }, done)))));
    expect(losses).toBe(times);
    expect(await result<void>((done) => store.renew?.(done))).toEqual({ ok: true, value: undefined });
  }
  await closed(store);
});

test('a database that newer code upgrades is closed, and then reported as store-newer', async () => {
  const store = await openStore(indexedDb('upgraded'));
  (await openDB('oxbow/upgraded', 99)).close();
  await refused('store-newer', result<void>((done) => store.write([put('meta', 'b', '2')], done)));
  await closed(store);
});

test('with waitForLock a store opens as soon as the other one has closed', async () => {
  const store = await openStore(indexedDb('waiting'));
  const events: string[] = [];
  const waiting = openStore(indexedDb('waiting', { waitForLock: true })).then((next) => {
    events.push('opened');
    return next;
  });
  await write(store, [put('meta', 'a', '1')]);
  events.push('written');
  await closed(store);
  const next = await waiting;
  expect(events).toEqual(['written', 'opened']);
  expect(await read(next, 'meta')).toEqual([['a', '1']]);
  await closed(next);
});

test('without IndexedDB opening fails with store-unavailable, and the lock is free again', async () => {
  vi.stubGlobal('indexedDB', undefined);
  const error = await refused('store-unavailable', result<Store>((done) => indexedDb('absent').open(done)));
  expect(error.message).toContain('memory()');
  // Nothing was stored, so a user can still sign out.
  await expect(result<void>((done) => indexedDb('absent').destroy?.(done))).resolves.toMatchObject({ ok: true });
  vi.stubGlobal('indexedDB', new IDBFactory());
  await closed(await openStore(indexedDb('absent')));
  vi.unstubAllGlobals();
});

test('a browser that never answers is reported as store-unavailable', async () => {
  vi.useFakeTimers();
  const request = (name: string, _how: LockOptions, granted: LockGrantedCallback<unknown>) =>
    Promise.resolve(granted({ name, mode: 'exclusive' }));
  vi.stubGlobal('navigator', { locks: { request } });
  vi.spyOn(IDBFactory.prototype, 'open').mockImplementationOnce(() => new IDBOpenDBRequest());
  const opening = result<Store>((done) => indexedDb('silent').open(done));
  await vi.advanceTimersByTimeAsync(15_000);
  await refused('store-unavailable', opening);
  vi.useRealTimers();
  await closed(await openStore(indexedDb('silent')));
  vi.unstubAllGlobals();
});

test('the browser is asked to keep the store on request, unless it keeps it already', async () => {
  let isKept = false;
  const persist = vi.fn(() => Promise.resolve(isKept = true));
  const storage = { persist, persisted: () => Promise.resolve(isKept), estimate: () => Promise.resolve({ usage: 5, quota: 9 }) };
  vi.stubGlobal('navigator', { storage });
  const store = await openStore(indexedDb('kept'));
  await write(store, [put('meta', 'a', '1')]);
  expect(persist).not.toHaveBeenCalled();
  expect(store.asksToBeKept).toBe(true);
  for (let times = 0; times < 2; times++) {
    const condition = await result((done) => store.keep?.(done));
    expect(condition).toEqual({ ok: true, value: { persisted: true, usageBytes: 5, quotaBytes: 9 } });
    expect(persist).toHaveBeenCalledTimes(1);
  }
  await closed(store);
  const quiet = await openStore(indexedDb('kept', { persist: false }));
  expect(quiet.asksToBeKept).toBe(false);
  await closed(quiet);
  vi.unstubAllGlobals();
});

test('the condition of the store is empty if the browser says nothing about its storage', async () => {
  vi.stubGlobal('navigator', {});
  const store = await openStore(indexedDb('unsaid'));
  expect(await result((done) => store.condition?.(done))).toEqual({ ok: true, value: {} });
  await closed(store);
  vi.unstubAllGlobals();
});

test('a lost store can be created again in the same place, empty', async () => {
  const store = await openStore(indexedDb('renewed'));
  await write(store, [put('meta', 'a', '1')]);
  await deleteDB('oxbow/renewed');
  await refused('store-lost', result<void>((done) => store.write([put('meta', 'b', '2')], done)));
  expect(await result<void>((done) => store.renew?.(done))).toEqual({ ok: true, value: undefined });
  expect(await read(store, 'meta')).toEqual([]);
  await write(store, [put('meta', 'c', '3')]);
  await closed(store);
  const again = await openStore(indexedDb('renewed'));
  expect(await read(again, 'meta')).toEqual([['c', '3']]);
  await closed(again);
});

async function sharedStore(name: string): Promise<Store> {
  const shared = await result<Store>((done) => indexedDb(name).share?.(done));
  if (!shared.ok) throw shared.error;
  return shared.value;
}

describe('the note in localStorage about an IndexedDB store', () => {
  afterEach(() => vi.unstubAllGlobals());

  /** Provides the `localStorage` of a browser. */
  function stubLocalStorage(): Map<string, string> {
    const items = new Map<string, string>();
    vi.stubGlobal('window', globalThis);
    vi.stubGlobal('localStorage', {
      getItem: (key: string) => items.get(key) ?? null,
      setItem: (key: string, value: string) => items.set(key, value),
      removeItem: (key: string) => items.delete(key),
    });
    return items;
  }

  test('names the spaces with unsettled updates in a store that is gone', async () => {
    stubLocalStorage();
    const first = await openStore(indexedDb('witnessed'));
    expect(first.vanished).toBeUndefined();
    for (const space of ['ann', 'bob', 'cy']) first.noteUnsettled?.(space, true);
    first.noteUnsettled?.('bob', false);
    await closed(first);
    await deleteDB('oxbow/witnessed');
    const second = await openStore(indexedDb('witnessed'));
    expect(second.vanished).toEqual(['ann', 'cy']);
    await closed(second);
    // The page may have crashed before it told anybody of the loss, so it is reported again.
    const third = await openStore(indexedDb('witnessed'));
    expect(third.vanished).toEqual(['ann', 'cy']);
    third.noteUnsettled?.('ann', false);
    await closed(third);
    const fourth = await openStore(indexedDb('witnessed'));
    expect(fourth.vanished).toBeUndefined();
    await closed(fourth);
  });

  test('has the last saved updates of each tab while their space is unsettled and the store exists', async () => {
    const items = stubLocalStorage();
    const first = await openStore(indexedDb('saved'));
    first.noteUnsettled?.('ann', true);
    first.noteSaved?.(new Map([['ann', { abcdefgh: 3 }], ['bob', { abcdefgh: 9 }]]));
    first.noteSaved?.(new Map([['ann', { abcdefgh_1: 2 }]]));
    await closed(first);
    const second = await openStore(indexedDb('saved'));
    expect(second.lastSaved?.()).toEqual(new Map([['ann', { abcdefgh: 3, abcdefgh_1: 2 }]]));
    second.noteUnsettled?.('ann', false);
    expect(second.lastSaved?.()).toEqual(new Map());
    await closed(second);
    await deleteDB('oxbow/saved');
    await closed(await openStore(indexedDb('saved')));
    expect([...items.keys()]).toEqual(['oxbow/saved']);
  });

  test('keeps the last saved updates of a space when they have become conflicts', async () => {
    stubLocalStorage();
    const store = await openStore(indexedDb('rejected'));
    store.noteUnsettled?.('ann', true);
    store.noteSaved?.(new Map([['ann', { abcdefgh: 3 }]]));
    store.noteUnsettled?.('the conflicts of ann', true);
    store.noteUnsettled?.('ann', false);
    store.noteSaved?.(new Map([['ann', { abcdefgh_1: 2 }]]));
    expect(store.lastSaved?.()).toEqual(new Map([['the conflicts of ann', { abcdefgh: 3, abcdefgh_1: 2 }]]));
    await closed(store);
  });

  test('names the spaces of all tabs that had the store open', async () => {
    stubLocalStorage();
    const [one, other] = [await sharedStore('tabs'), await sharedStore('tabs')];
    one.noteUnsettled?.('ann', true);
    other.noteUnsettled?.('bob', true);
    await closed(one);
    await closed(other);
    await deleteDB('oxbow/tabs');
    const after = await openStore(indexedDb('tabs'));
    expect(after.vanished).toEqual(['ann', 'bob']);
    await closed(after);
  });

  test('names nothing for a store that was destroyed on purpose or had no unsettled updates', async () => {
    const items = stubLocalStorage();
    const first = await openStore(indexedDb('purpose'));
    first.noteUnsettled?.('ann', true);
    await closed(first);
    await result<void>((done) => indexedDb('purpose').destroy?.(done));
    expect([...items].join()).not.toContain('purpose');
    const second = await openStore(indexedDb('purpose'));
    expect(second.vanished).toBeUndefined();
    await closed(second);
    await deleteDB('oxbow/purpose');
    const third = await openStore(indexedDb('purpose'));
    expect(third.vanished).toEqual([]);
    await closed(third);
  });

  test('does no harm if `localStorage` is blocked or contains nonsense', async () => {
    const items = stubLocalStorage();
    items.set('oxbow/odd', '{');
    const first = await openStore(indexedDb('odd'));
    expect(first.vanished).toEqual([]);
    await closed(first);
    const blocked = () => {
      throw new DOMException('Access is denied for this document.', 'SecurityError');
    };
    vi.stubGlobal('localStorage', { getItem: blocked, setItem: blocked, removeItem: blocked });
    const second = await openStore(indexedDb('odd'));
    expect(second.vanished).toBeUndefined();
    second.noteUnsettled?.('ann', true);
    await closed(second);
  });
});
