import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, expectTypeOf, it, vi } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import type { Replica } from '../../api/replica.js';
import { INSPECTION, type Inspection } from '../../api/inspection.js';
import { memory } from '../../drivers/storage/storage-memory.js';
import { systemClock } from '../../drivers/system-clock.js';
import { MemoryTabs } from '../../drivers/testing/memory-tabs.js';
import { memoryTransport } from '../../drivers/transport/transport-memory.js';
import { TestServer } from '../../host/testing/test-server.js';
import {
  defineApp, keyText, mutation, reject, runQuery, table, Tables, unchecked, words, type ReadTx,
} from '../../model/index.js';
import { openReplica } from '../../open-replica.js';
import { spacesOpenMax } from '../../protocol/data/limits.js';
import type { OxbowError } from '../../protocol/index.js';
import { Across } from '../../api/across.js';
import { loaded } from '../../host/on-demand.js';
import { tabs } from '../tabs/tabs.js';

interface Item {
  readonly id: string;
  readonly shelf: string;
  readonly rank: number;
}
const tables = {
  item: table<Item>()({
    key: 'id',
    indexes: { byShelf: ['shelf', 'rank'], byRank: ['rank'], byWord: [words('shelf'), 'rank'] },
  }),
};
const declared = mutation<typeof tables>();
const mutations = {
  put: declared({ args: unchecked<Item>(), apply: (tx, row) => tx.item.put(row) }),
  remove: declared({ args: unchecked<{ id: string }>(), apply: (tx, { id }) => tx.item.delete(id) }),
  refuse: declared({ args: unchecked<null>(), apply: () => reject('never') }),
};
const app = defineApp({ name: 'shelves', version: 1, tables, mutations });
type Shelves = typeof app;

/** The machine may be busy. */
const WAIT = { timeout: 20_000, interval: 2 };
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const failing = (code: string): unknown => expect.objectContaining({ code });
const item = (id: string, rank = 1, shelf = 'a') => ({ id, shelf, rank });
const ids = (tx: ReadTx<Shelves>): string => tx.item.all().map(({ id }) => id).join('');

let server: TestServer;
let replica: Replica<Shelves>;
let reports: OxbowError[];

const opening = (offline: boolean) => openReplica({
  app, storage: memory(), offline, dev: true, onReport: (error) => reports.push(error),
  sync: [memoryTransport({ clock: systemClock, accept: server.accept })],
});
beforeEach(async () => {
  server = new TestServer(app);
  reports = [];
  replica = await opening(true);
});
afterEach(() => replica.close({ discard: true }));

const inMemory = () => [...(replica[INSPECTION] as Inspection).host.machine.spaces.keys()];

/** A list that the test changes. */
function listOf(names: readonly string[]) {
  const listeners = new Set<() => void>();
  return {
    get: () => names,
    subscribe: (fn: () => void) => {
      listeners.add(fn);
      return () => void listeners.delete(fn);
    },
    set: (next: readonly string[]) => {
      names = next;
      for (const fn of listeners) fn();
    },
  };
}

/** Offline, `loading` ends when all spaces are open. */
async function settled<T extends { readonly loading: boolean }>(across: T): Promise<T> {
  await vi.waitFor(() => expect(across.loading).toBe(false), WAIT);
  await turn();
  return across;
}

describe('a query across spaces', () => {
  const NAMES = ['p', 'q', 'r', 's', 't'];
  const QUERIES: readonly ((tx: ReadTx<Shelves>) => unknown)[] = [
    (tx) => tx.item.all(),
    (tx) => tx.item.scan().reverse().limit(2).all(),
    (tx) => tx.item.index('byRank').limit(3).all(),
    (tx) => tx.item.index('byRank').reverse().all(),
    (tx) => tx.item.index('byRank').between([1], [3]).reverse().first(),
    (tx) => tx.item.index('byShelf').get('a').count(),
    (tx) => tx.item.index('byShelf').from(['b', 1]).none(),
    (tx) => tx.item.index('byWord').reverse().limit(4).all(),
    (tx) => tx.item.index('byWord').search('a b').all(),
    (tx) => tx.item.index('byWord').reverse().limit(4).all(),
    (tx) => tx.item.index('byWord').search('1 A').all(),
    (tx) => [tx.item.get('0p'), tx.item.has('1r')],
  ];
  const space = fc.constantFrom(...NAMES);
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.record({
      kind: fc.constantFrom('put', 'put', 'put', 'remove'), isOwn: fc.boolean(), space,
      key: fc.nat(2), rank: fc.nat(3), shelf: fc.constantFrom('a', 'b', 'a b', 'b ab ac'),
    }) },
    { weight: 1, arbitrary: fc.record({ list: fc.shuffledSubarray(NAMES) }) },
    { weight: 1, arbitrary: fc.record({ isOnline: fc.boolean() }) },
  );

  it('equals the same query on the union of the rows, and tells every change', async () => {
    await fc.assert(fc.asyncProperty(fc.array(step, { minLength: 30 }), async (steps) => {
      server = new TestServer(app);
      const [mine, other] = [await opening(false), await opening(false)];
      const list = listOf(NAMES);
      const across = mine.across(list);
      const told = (['tentative', 'committed'] as const).flatMap((view) => QUERIES.map((query) => {
        const live = across.live(query, { view });
        const seen = { view, query, result: live.get() };
        live.subscribe(() => (seen.result = live.get()));
        return seen;
      }));
      await settled(across);
      for (const one of steps) {
        if ('list' in one) list.set(one.list);
        else if ('isOnline' in one) mine[one.isOnline ? 'goOnline' : 'goOffline']();
        else {
          const { mutate } = await (one.isOwn ? mine : other).open(one.space);
          const id = `${one.key}${one.space}`;
          if (one.kind === 'put') mutate.put(item(id, one.rank, one.shelf));
          else mutate.remove({ id });
        }
        const spaces = await Promise.all(list.get().map((name) => mine.open(name)));
        await turn();
        const unions = { tentative: new Tables(app), committed: new Tables(app) };
        for (const view of ['tentative', 'committed'] as const) {
          const rows = spaces.flatMap((of) => of.query((tx) => tx.item.all(), { view }));
          unions[view].apply(rows.map((row) => ({ table: 'item', key: keyText(row.id), row })));
        }
        const expected = told.map(({ view, query }) => runQuery(app, unions[view], query).result);
        expect(JSON.stringify(told.map(({ result }) => result))).toBe(JSON.stringify(expected));
        for (const opened of spaces) opened.close();
      }
      await Promise.all([mine, other].map((one) => one.close({ discard: true })));
    }), { numRuns: runs(8) });
  });

  it('has the types of the app, and no rows before its code is loaded', () => {
    const across = replica.across(['p', 'p']);
    const rows = across.live((tx) => [...tx.item.all(), ...tx.in('p').item.all()]);
    expectTypeOf(rows.get()).toEqualTypeOf<Readonly<Item>[]>();
    expect([rows.get(), across.missing, across.loading]).toEqual([[], ['p'], true]);
    // @ts-expect-error: the keys of this table are texts.
    expect(() => across.spaceOf('item', 1)).toThrow(failing('row-missing'));
    // @ts-expect-error: one name is not a list.
    expect(() => replica.across('p')).toThrow(failing('bad-argument'));
  });

  it('shows equal keys in the order of the list, and `get` finds the first', async () => {
    const list = listOf(['p', 'q']);
    const across = await settled(replica.across(list));
    across.space('p').mutate.put(item('x', 1));
    across.space('q').mutate.put(item('x', 2));
    const ranks = across.live((tx) => [tx.item.get('x'), ...tx.item.all(), ...tx.item.scan().reverse()]
      .map((row) => row?.rank));
    expect([ranks.get(), across.spaceOf('item', 'x').id]).toEqual([[1, 1, 2, 2, 1], 'p']);
    list.set(['q', 'p']);
    expect([ranks.get(), across.spaceOf('item', 'x').id]).toEqual([[2, 2, 1, 1, 2], 'q']);
    expect(() => across.spaceOf('item', 'x', { view: 'committed' })).toThrow(failing('row-missing'));
  });

  it('follows what it has read by `tx.in`, which finds no rows outside the list', async () => {
    const across = await settled(replica.across(['p', 'q']));
    (await replica.open('r')).mutate.put(item('z'));
    const live = across.live((tx) => [ids(tx.in('q')), tx.in('p').item.has('c'), ids(tx.in('r'))]);
    expect(live.get()).toEqual(['', false, '']);
    across.space('p').mutate.put(item('x'));
    across.space('q').mutate.put(item('y'));
    expect(live.get()).toEqual(['y', false, '']);
    across.space('p').mutate.put(item('c'));
    expect(live.get()).toEqual(['y', true, '']);
  });

  it('runs once for changes in many spaces, and not for rows behind its limit', async () => {
    const across = await settled(replica.across(NAMES));
    const query = vi.fn((tx: ReadTx<Shelves>) => tx.item.index('byRank').limit(2).all());
    const listener = vi.fn();
    across.live(query).subscribe(listener);
    for (const name of NAMES) across.space(name).mutate.put(item(name));
    await turn();
    across.space('t').mutate.put(item('late', 9));
    await turn();
    expect([query.mock.calls.length, listener.mock.calls.length]).toEqual([2, 1]);
  });

  it('shows a row that moves between two spaces in exactly one', async () => {
    const moving = await openReplica({
      storage: memory(),
      app: defineApp({ name: 'moving', version: 1, tables, mutations: {
        send: declared({
          args: unchecked<{ to: string }>(),
          spaces: ({ to }) => [to],
          apply: (tx, { to }) => {
            tx.item.delete('x');
            tx.in(to).item.put(item('x'));
          },
        }),
      } }),
    });
    const across = await settled(moving.across(['p', 'q']));
    across.space('p').mutate.send({ to: 'q' });
    const live = across.live((tx) => [tx.item.all().length, tx.in('p').item.has('x')]);
    const seen: unknown[] = [];
    live.subscribe(() => seen.push(live.get()), { isPrompt: true });
    for (const to of ['p', 'q']) {
      across.spaceOf('item', 'x').mutate.send({ to });
      expect(seen.at(-1)).toEqual([1, to === 'p']);
      await turn();
    }
    expect(seen).toHaveLength(2);
    await moving.close({ discard: true });
  });

  it('lists the waiting updates and the conflicts of all spaces', async () => {
    const across = await settled(replica.across(['p', 'q']));
    const listener = vi.fn();
    across.subscribe(listener);
    across.space('q').mutate.refuse(null);
    across.space('p').mutate.put(item('x'));
    expect(across.pending().map(({ name }) => name)).toEqual(['put', 'refuse']);
    expect(across.pending()).toBe(across.pending());
    await turn();
    expect(listener).toHaveBeenCalled();
    replica.goOnline();
    await vi.waitFor(() => expect(across.pending()).toEqual([]), WAIT);
    expect(across.conflicts.map(({ name }) => name)).toEqual(['refuse']);
  });
});

describe('the list of spaces', () => {
  it('may be a live query, and spaces that leave it are closed', async () => {
    replica.goOnline();
    const home = await replica.open('home');
    const names = home.live((tx) => tx.item.all().map(({ id }) => id));
    const across = replica.across(names);
    const live = across.live(ids);
    home.mutate.put(item('p'));
    await vi.waitFor(() => expect([across.names, across.missing]).toEqual([['p'], []]), WAIT);
    across.space('p').mutate.put(item('x'));
    expect(live.get()).toBe('x');
    home.mutate.remove({ id: 'p' });
    await vi.waitFor(() => expect(inMemory()).toEqual(['home']), WAIT);
    expect(live.get()).toBe('');
    expect(() => across.space('p')).toThrow(failing('space-not-open'));
  });

  it('leaves nothing open, however fast it changes and whenever it is closed', async () => {
    const own = await replica.open('own');
    for (let wait = 0; wait < 12; wait++) {
      const list = listOf(['own']);
      const across = replica.across(list);
      const live = across.live(ids);
      if (wait > 0) await settled(across);
      for (const names of [['p', 'q'], ['q', 'own'], [], ['p', 'r']]) {
        list.set(names);
        for (let i = 0; i < wait; i++) await Promise.resolve();
      }
      across.close();
      across.close();
      expect(() => live.get()).toThrow(failing('live-closed'));
      expect(() => across.query(ids)).toThrow(failing('live-closed'));
    }
    await vi.waitFor(() => expect(inMemory()).toEqual(['own']), WAIT);
    expect([own.query(ids), reports]).toEqual(['', []]);
  });

  it('keeps its spaces if its query fails', async () => {
    const list = listOf(['p']);
    const across = await settled(replica.across(list));
    list.get = () => { throw new Error('Broken'); };
    list.set([]);
    expect([across.space('p').id, reports]).toEqual(['p', [failing('listener-failed')]]);
  });

  it('goes on without spaces that are refused or cannot be opened, and says why', async () => {
    server.refuseOpen = (name) => (name === 'secret' ? { code: 'forbidden', message: 'No.' } : undefined);
    replica.goOnline();
    const across = replica.across(['no name', 'secret', 'p']);
    const missing = across.live(() => across.missing);
    expect(missing.get()).toHaveLength(3);
    await settled(across);
    across.space('p').mutate.put(item('x'));
    expect([across.query(ids), missing.get()]).toEqual(['x', ['no name', 'secret']]);
    expect(across.names.map((name) => across.stalled(name)?.code))
      .toEqual(['bad-space', 'forbidden', undefined]);
    expect(reports).toContainEqual(failing('bad-space'));
  });

  it('loses the rows of a space while the right to read it has ended', async () => {
    replica.goOnline();
    const across = await settled(replica.across(['p', 'q']));
    for (const name of across.names) await across.space(name).mutate.put(item(name)).until('decided');
    const live = across.live((tx) => [ids(tx), ...across.missing]);
    let told = live.get();
    live.subscribe(() => (told = live.get()));
    server.deny('p');
    await vi.waitFor(() => expect(told).toEqual(['q', 'p']), WAIT);
    expect([across.loading, across.stalled('p')?.code]).toEqual([false, 'access-ended']);
    server.grant('p');
    await vi.waitFor(() => expect(told).toEqual(['pq']), WAIT);
  });

  it('follows another tab, also after it has taken over the store from that tab', async () => {
    const [storage, browser] = [memory(), new MemoryTabs()];
    const tab = () => openReplica({
      app, storage, sync: [
        memoryTransport({ clock: systemClock, accept: server.accept }),
        tabs({ driver: browser.tab((task) => void setImmediate(task)) }),
      ],
    });
    const [first, second] = [await tab(), await tab()];
    const live = second.across(['p', 'q']).live(ids);
    let told = live.get();
    live.subscribe(() => (told = live.get()));
    await (await first.open('q')).mutate.put(item('x')).until('decided');
    await vi.waitFor(() => expect(told).toBe('x'), WAIT);
    await first.close({ discard: true });
    replica.goOnline();
    (await replica.open('p')).mutate.put(item('y'));
    await vi.waitFor(() => expect(told).toBe('xy'), WAIT);
    await second.close({ discard: true });
  });

  it('opens the first spaces of a list that is too long, and the rest when there is room', async () => {
    const own = [await replica.open('a'), await replica.open('b')];
    const names = Array.from({ length: spacesOpenMax + 1 }, (_, i) => `s${i}`);
    const list = listOf(names);
    const across = await settled(replica.across(list));
    const without = () => across.names.filter((name) => across.stalled(name)?.code === 'too-many-spaces');
    expect([without(), reports]).toEqual([names.slice(-3), [failing('too-many-spaces')]]);
    list.set(names.slice(1));
    await vi.waitFor(() => expect(without()).toEqual(names.slice(-2)), WAIT);
    for (const space of own) space.close();
    await vi.waitFor(() => expect(without()).toEqual([]), WAIT);
    expect(reports).toHaveLength(1);
  });

  it('fails its queries with `part-unavailable` if its code cannot be loaded', async () => {
    const across = new Across<Shelves>(['p'], {
      app, dev: true, report: (error) => reports.push(error),
      load: () => loaded<never>('it', Promise.reject(new Error('Offline'))),
    });
    const live = across.live(ids);
    const listener = vi.fn();
    live.subscribe(listener);
    await settled(across);
    expect([listener.mock.calls.length, reports]).toEqual([1, [failing('part-unavailable')]]);
    expect(() => live.get()).toThrow(failing('part-unavailable'));
  });
});
