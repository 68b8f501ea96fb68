/** The inspector in a tab that reaches the disk and the network only through another tab. */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { MemoryTabs } from '../../drivers/testing/memory-tabs.js';
import { memory } from '../../drivers/storage/storage-memory.js';
import { systemClock } from '../../drivers/system-clock.js';
import { memoryTransport } from '../../drivers/transport/transport-memory.js';
import { openReplica } from '../../open-replica.js';
import { tabs } from '../../features/tabs/tabs.js';
import { TestServer } from '../../host/testing/test-server.js';
import { shelfApp as app } from '../../replica/testing/shelf-app.js';
import { inspect } from '../index.js';

const profile = () => {
  const [server, browser, storage] = [new TestServer(app), new MemoryTabs(), memory()];
  return () => openReplica({
    app, dev: true, storage, onReport: (error) => { throw error; },
    sync: [
      memoryTransport({ clock: systemClock, accept: server.accept }),
      tabs({ driver: browser.tab(systemClock.soon) }),
    ],
  });
};
type Tab = Awaited<ReturnType<ReturnType<typeof profile>>>;

let leading: Tab;
let other: Tab;
beforeEach(async () => {
  const open = profile();
  leading = await open();
  other = await open();
  await (await leading.open('room')).mutate.put({ id: 'x', shelf: 'a', rank: 1 }).until('decided');
  await other.open('room');
});
afterEach(async () => {
  inspect(other).close();
  await other.close({ discard: true });
  await leading.close({ discard: true });
});

const link = () => inspect(other).connections().find(({ isOfKeeper }) => isOfKeeper);

it('a tab asks the tab with the disk and the network for its links and its store', async () => {
  expect(link()).toMatchObject({ state: 'live', flow: undefined });
  await expect.poll(() => link()?.flow?.received).toBeGreaterThan(0);
  const [there] = inspect(leading).connections();
  expect(link()).toEqual({ ...there, isOfKeeper: true, liveSince: expect.any(Number) });
  expect(link()?.spaces).toEqual([{ space: 'room', behind: 0, refusal: undefined }]);
  await expect.poll(() => inspect(other).storage().isSaved).toBe(true);
  const { savedAt, spaces } = inspect(other).storage();
  expect(savedAt).toEqual(expect.any(Number));
  expect(spaces).toEqual([expect.objectContaining({ space: 'room', csn: 1, rows: expect.objectContaining({ item: 1 }) })]);
  inspect(leading).close();
});

it('a later read shows changes, and the tab with the network sends the ping', async () => {
  let looks = 0;
  const stop = inspect(other).subscribe(() => { looks += 1; link(); });
  await expect.poll(() => link()?.flow).toBeDefined();
  const before = link()?.flow?.received ?? 0;
  await (await leading.open('room')).mutate.put({ id: 'y', shelf: 'a', rank: 2 }).until('decided');
  await expect.poll(() => link()?.flow?.received).toBeGreaterThan(before);
  expect(looks).toBeGreaterThan(1);
  inspect(other).ping();
  await expect.poll(() => link()?.roundTripMs).toBeDefined();
  stop();
});

it('a tab without the disk counts the records of the store itself', async () => {
  const count = async (): Promise<number | undefined> => {
    const { spaces } = await inspect(other).contents();
    return spaces.find(({ space }) => space === 'room')?.collections.entries.records;
  };
  await expect.poll(count).toBe(1);
});

it('a tab without the disk lists the updates of all tabs', async () => {
  leading.goOffline();
  const { id } = (await leading.open('room')).mutate.put({ id: 'z', shelf: 'a', rank: 3 });
  const kinds = () => inspect(other).updates('room').map(({ id: { seq }, stage, own }) => [seq, stage, own]);
  await expect.poll(kinds).toEqual([[id.seq, 'saved', true], [1, 'committed', true]]);
});

it('when the tab with the network closes, the answers that it gave are dropped', async () => {
  await expect.poll(() => link()?.flow).toBeDefined();
  await leading.close({ discard: true });
  await expect.poll(() => inspect(other).connections())
    .toEqual(expect.arrayContaining([expect.objectContaining({ isOfKeeper: false, state: 'live', flow: expect.any(Object) })]));
  await expect.poll(() => inspect(other).connections().every(({ isOfKeeper }) => !isOfKeeper)).toBe(true);
});
