import { afterEach, beforeEach, expect, expectTypeOf, it, vi } from 'vitest';
import type { Replica } from '../../api/replica.js';
import type { Space } from '../../api/space.js';
import { memory } from '../../drivers/storage/storage-memory.js';
import { systemClock } from '../../drivers/system-clock.js';
import { MemoryTabs } from '../../drivers/testing/memory-tabs.js';
import { memoryTransport } from '../../drivers/transport/transport-memory.js';
import { TestServer } from '../../host/testing/test-server.js';
import { openReplica, type OpenOptions } from '../../open-replica.js';
import { liveQueriesMax } from '../../protocol/data/limits.js';
import { shelfApp as app, type Item } from '../../replica/testing/shelf-app.js';
import { tabs } from '../tabs/tabs.js';
import type { Watch } from './machine/changed-rows.js';
import { watch } from './watch.js';

let server: TestServer;
let replicas: Replica<typeof app>[];
let reports: string[];
let space: Space<typeof app>;

async function opened(options: Partial<OpenOptions<typeof app>> = {}): Promise<Replica<typeof app>> {
  const sync = [memoryTransport({ clock: systemClock, accept: server.accept }), ...options.sync ?? []];
  const replica = await openReplica({ app, dev: true, user: 'ann', storage: memory(), onReport: ({ code }) => reports.push(code), ...options, sync });
  replicas.push(replica);
  return replica;
}
beforeEach(async () => {
  [server, replicas, reports] = [new TestServer(app), [], []];
  space = await (await opened()).open('room');
  await space.read(() => undefined);
});
afterEach(() => Promise.all(replicas.map((replica) => replica.close({ discard: true }))));

const item = (id: string, shelf = 'a') => ({ id, shelf, rank: 1 });
const failing = (code: string): unknown => expect.objectContaining({ code });
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function taken(items: Watch<Item, string>): string[] {
  const news = items.take();
  return news.kind === 'all' ? ['all', ...news.rows.map(({ id }) => id)]
    : news.changes.map(({ key, before, now }) => `${key}: ${before?.shelf} ${now?.shelf}`);
}

it('gives all rows first, and then each key once, with its first and last state', async () => {
  for (const id of ['x', 'y']) space.mutate.put(item(id));
  const items = watch(space, 'item');
  expectTypeOf(items).toEqualTypeOf<Watch<Readonly<Item>, string>>();
  expect(taken(items)).toEqual(['all', 'x', 'y']);
  for (const shelf of ['b', 'c']) space.mutate.move({ id: 'x', shelf });
  for (const id of ['new', 'fleeting']) space.mutate.put(item(id));
  for (const id of ['y', 'fleeting']) space.mutate.remove({ id });
  const last = space.mutate.bump({ id: 'other table' });
  expect(taken(items)).toEqual(['x: a c', 'new: undefined a', 'y: a undefined']);
  await last.until('decided');
  expect(taken(items)).toEqual([]);
});

it('follows a rebase in both views, and only keys that begin as asked', async () => {
  const [shown, committed] = [watch(space, 'item', { startsWith: 'k' }), watch(space, 'item', { view: 'committed' })];
  [shown, committed].forEach(taken);
  replicas[0]?.goOffline();
  const late = space.mutate.place({ ...item('k3'), orElse: ['spare'], insist: false });
  expect([taken(shown), taken(committed)]).toEqual([['k3: undefined a'], []]);
  const there = await (await opened()).open('room');
  await Promise.all(['j1', 'k2'].map((id) => there.mutate.put(item(id)).until('decided')));
  replicas[0]?.goOnline();
  await late.until('decided');
  expect(taken(shown).sort()).toEqual(['k2: undefined a', 'k3: a spare']);
  expect(taken(committed).sort()).toEqual(['j1: undefined a', 'k2: undefined a', 'k3: undefined spare']);
});

it('calls its listeners once per turn with news, also if one writes or throws', async () => {
  const items = watch(space, 'item');
  const seen: string[][] = [taken(items)];
  items.subscribe(() => { throw new Error('careless'); });
  items.subscribe(() => {
    if (seen.push(taken(items)) === 2) space.mutate.put(item('echo'));
  });
  for (const id of ['x', 'y']) space.mutate.put(item(id));
  await vi.waitFor(() => expect(seen).toHaveLength(3));
  await space.mutate.bump({ id: 'other table' }).until('decided');
  await turn();
  expect(seen).toEqual([['all'], ['x: undefined a', 'y: undefined a'], ['echo: undefined a']]);
  expect(reports).toEqual(['listener-failed', 'listener-failed']);
});

it('goes on in a tab that becomes the leader tab', async () => {
  const [locks, storage] = [new MemoryTabs(), memory()];
  const tab = () => opened({ storage, offline: true, sync: [tabs({ driver: locks.tab((task) => void setImmediate(task)) })] });
  const [leader, second] = [await tab(), await tab()];
  const [there, here] = [await leader.open('room'), await second.open('room')];
  const items = watch(here, 'item');
  const copy = new Set<string>();
  items.subscribe(() => {
    const news = items.take();
    for (const { id } of news.kind === 'all' ? news.rows : news.changes.flatMap(({ now }) => now ?? [])) copy.add(id);
  });
  there.mutate.put(item('x'));
  await leader.close({ discard: true });
  await here.mutate.put(item('y')).until('saved');
  await expect.poll(() => [...copy].sort()).toEqual(['x', 'y']);
});

it('names the space of each change over many spaces, and gives all rows when one leaves', async () => {
  for (const id of ['a', 'b']) space.mutate.put(item(id));
  const across = (replicas[0] as Replica<typeof app>).across(space.live((tx) => tx.item.all().map(({ id }) => id)));
  const items = watch(across, 'item');
  await vi.waitFor(() => expect(across.missing).toEqual([]));
  taken(items);
  for (const name of ['a', 'b']) across.space(name).mutate.put(item('x', name));
  expect(items.take()).toMatchObject({ changes: [{ space: 'a', key: 'x' }, { space: 'b', key: 'x' }] });
  space.mutate.remove({ id: 'a' });
  await vi.waitFor(() => expect(across.names).toEqual(['b']));
  expect(items.take()).toMatchObject({ kind: 'all', bySpace: new Map([['b', [item('x', 'b')]]]) });
  across.close();
  expect(() => items.take()).toThrow(failing('live-closed'));
});

it('counts as a live query, ends with its space, and refuses an unknown table', () => {
  const all = Array.from({ length: liveQueriesMax }, () => watch(space, 'item'));
  expect(() => space.live(() => 0)).toThrow(failing('too-many-queries'));
  all.pop()?.close();
  expect(() => watch(space, 'missing' as 'item')).toThrow(failing('bad-argument'));
  const last = watch(space, 'item');
  space.close();
  expect(() => last.take()).toThrow(failing('live-closed'));
});
