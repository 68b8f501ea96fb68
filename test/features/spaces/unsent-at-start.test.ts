/** A replica starts with unsent updates in closed spaces, and its store is busy or fails. */
import { expect, test } from 'vitest';
import { memory } from '@oxbow/sdk';
import type { Storage } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { failed } from '../../../packages/sdk/src/drivers/storage/store-queue.js';
import { joinSpaces } from '../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import { promised } from '../../../packages/sdk/src/host/promised.js';
import { ReplicaHost, type Use } from '../../../packages/sdk/src/host/replica-host.js';
import { ManualClock, seededEntropy } from '../../../packages/sdk/src/host/testing/manual-clock.js';
import { storeJobsMax } from '../../../packages/sdk/src/protocol/data/limits.js';
import { OxbowError } from '../../../packages/sdk/src/protocol/index.js';
import type { SpaceReplica } from '../../../packages/sdk/src/replica/space/space.js';
import { app } from './cards-app.js';

/** A device that has written to `index` from the last of so many pages, and was then shut down. */
async function deviceWithPages(count: number) {
  const [clock, disk] = [new ManualClock(), memory()];
  const reports: string[] = [];
  const faults = { isUnreadable: (_from: string): boolean => false };
  const storage: Storage = {
    open: (done) => disk.open((opened) => {
      if (!opened.ok) return done(opened);
      const read = opened.value.read.bind(opened.value);
      opened.value.read = (collection, range, answer) => read(collection, range, (result) => answer(
        collection === 'updates' && faults.isUnreadable(range.from) ? failed(new OxbowError('store-failed', 'As told.')) : result));
      done(opened);
    }),
  };
  const pass = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 100) {
      await new Promise(setImmediate);
      clock.pass(100);
    }
  };
  const within = <T>(ms: number, promise: Promise<T>): Promise<T> => Promise.allSettled([promise, pass(ms)]).then(() => promise);
  const start = async () => {
    const host = new ReplicaHost({
      app, clock, storage, joinSpaces, entropy: seededEntropy(1), dev: false, transports: [], onReport: ({ code }) => reports.push(code),
    });
    await within(300, promised<void>((done) => host.start(done)));
    const open = (space: string, use?: Use) => promised<SpaceReplica<typeof app>>((done) => host.open(space, done, use));
    return { host, open, close: () => within(1_000, promised<void>((done) => host.close(done))) };
  };
  const first = await start();
  const pages = await within(300, Promise.all(Array.from({ length: count }, (_, i) => first.open(`page/${1_001 + i}`, 'call'))));
  for (const page of pages) page.mutate('put', { id: 'title', title: 'old' }, clock.now());
  pages.at(-1)?.mutate('send', { to: 'index', id: 'title', title: 'old' }, clock.now());
  await first.close();
  /** Makes an update, and returns the spaces of the updates that it follows. */
  const overwrite = (index: SpaceReplica<typeof app>) => {
    index.mutate('put', { id: 'title', title: 'new' }, clock.now());
    return index.insides.state.layers.log.entries.at(-1)?.update.order?.follows.map(({ space }) => space);
  };
  return { start, within, pass, faults, reports, overwrite };
}

test('a new update follows an unsent one, even if more spaces have work than the store can queue', async () => {
  const count = storeJobsMax / 4 + 10;
  const { start, within, reports, overwrite } = await deviceWithPages(count);
  const { open } = await start();
  expect(overwrite(await within(300, open('index')))).toEqual([`page/${1_000 + count}`]);
  expect(reports).toEqual([]);
});

test.each([
  ['a space', (from: string) => from.startsWith('page/1002')],
  ['the list of spaces', (from: string) => from === ''],
])('nothing is written or sent until %s with unsent updates can be read', async (_, isUnreadable) => {
  const { start, within, faults, reports, overwrite } = await deviceWithPages(2);
  faults.isUnreadable = isUnreadable;
  const { host, open } = await start();
  const forExport = open('page/1001', 'call');
  await expect(within(5_000, open('index'))).rejects.toMatchObject({ code: 'store-failed' });
  expect((await forExport).pending()).toHaveLength(1);
  expect([host.machine.joint?.order.isHeld, reports[0]]).toEqual([true, 'store-failed']);

  faults.isUnreadable = () => false;
  expect(overwrite(await within(5_000, open('index')))).toEqual(['page/1002']);
  expect(host.machine.joint?.order.isHeld).toBe(false);
});

test('closing the replica ends an `open` that waits for a failing store', async () => {
  const { start, pass, faults } = await deviceWithPages(1);
  faults.isUnreadable = (from) => from.startsWith('page/');
  const { open, close } = await start();
  const refused = expect(open('index')).rejects.toMatchObject({ code: 'replica-closed' });
  await pass(300);
  await close();
  await refused;
});
