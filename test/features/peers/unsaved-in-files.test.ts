/**
 * A file can take an update to other devices before its author's disk has it. Work that builds on
 * such an update must still follow it, or somebody must be told.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tabs } from '@oxbow/sdk';
import { defineApp, keysFile, mutation, table, unchecked, type Replica, type Space } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../packages/sdk/src/drivers/system-clock.js';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { ManualStorage } from '../../../packages/sdk/src/host/testing/manual-storage.js';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { Stage, type DeviceOptions } from '../../shared/stage/stage.js';

/** No mutation names another space, because updates would then also wait for their predecessors. */
const app = defineApp({
  name: 'sums', version: 1,
  tables: { cell: table<{ id: string; value: number }>()({ key: 'id' }) },
  mutations: {
    set: mutation({ args: unchecked<{ id: string; value: number }>(), apply: (tx, cell) => tx.cell.put(cell, { overwrite: true }) }),
    add: mutation({
      args: unchecked<number>(),
      apply: (tx, by) => tx.cell.put({ id: 'sum', value: (tx.cell.get('sum')?.value ?? 0) + by }),
    }),
  },
});
type App = typeof app;
type Device = Replica<App>;

const sumIn = (space: Space<App>) => space.read((tx) => tx.cell.get('sum')?.value);

async function start() {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-unsaved-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  addPeersKey(join(folder, 'peers.json'));
  const stage = await Stage.start(app, { server: { peers: { file: join(folder, 'peers.json') } } });
  const office = await (await stage.device('cid')).open('site');
  await office.mutate.set({ id: 'sum', value: 100 }).until('decided');

  async function device(user: string, options: DeviceOptions<App> = {}): Promise<Device> {
    const opened = await stage.device(user, options);
    await sumIn(await opened.open('site'));
    return opened;
  }

  async function peer(user: string, options: DeviceOptions<App> = {}): Promise<Device> {
    const keys = keysFile(join(mkdtempSync(join(folder, 'keys-')), 'keys'));
    const opened = await device(user, { ...options, sync: [peers({ keys })] });
    await expect.poll(() => opened.peers.isCertified).toBe(true);
    return opened;
  }

  const disk = new ManualStorage(systemClock);
  const browser = new MemoryTabs();
  const storage = { open: disk.open, share: disk.open, sharedName: 'laptop' };
  const tab = () => device('ann', { storage, sync: [tabs({ driver: browser.tab((task) => void setTimeout(task)) })] });
  onTestFinished(() => disk.release());
  return { office, disk, device, peer, tab };
}

/** Adds 1 to the sum while the disk does not answer, and returns the file with that update. */
async function addUnsaved(author: Device, disk: ManualStorage): Promise<Uint8Array> {
  disk.isHeld = true;
  (await author.open('site')).mutate.add(1);
  return author.exportUnsynced();
}

/** Sets the sum to 0 after seeing the file, and returns the file with both updates. */
async function resetAfter(file: Uint8Array, device: Device, signedOnly = false): Promise<Uint8Array> {
  device.goOffline();
  await device.importUnsynced(file, { signedOnly });
  const site = await device.open('site');
  expect(site.query((tx) => tx.cell.get('sum')?.value)).toBe(101);
  await site.mutate.set({ id: 'sum', value: 0 }).until('saved');
  return device.exportUnsynced();
}

/** The disk answers only when the server has committed the reset. */
async function outcomeAt(device: Device, disk: ManualStorage) {
  const site = await device.open('site');
  await expect.poll(() => site.pending().map(({ name }) => name)).not.toContain('set');
  disk.release();
  await expect.poll(() => site.pending()).toEqual([]);
  return { sum: await sumIn(site), conflicts: site.conflicts.map(({ changed }) => changed) };
}

const IN_ORDER = { sum: 0, conflicts: [] };

describe('an unsaved update is committed before the work that builds on it', () => {
  test.each(['leader', 'follower'])('if the %s tab has made it, and the follower imports that work', async (author) => {
    const { disk, device, tab } = await start();
    const leader = await tab();
    const follower = await tab();
    const tablet = await device('ann');
    const file = await addUnsaved(author === 'leader' ? leader : follower, disk);

    await follower.importUnsynced(await resetAfter(file, tablet), { signedOnly: false });

    expect(await outcomeAt(follower, disk)).toEqual(IN_ORDER);
  });

  test('if both travel in signed files', async () => {
    const { disk, peer } = await start();
    const ann = await peer('ann', { storage: disk });
    const bob = await peer('bob');
    const file = await addUnsaved(ann, disk);

    await ann.importUnsynced(await resetAfter(file, bob, true), { signedOnly: true });

    expect(await outcomeAt(ann, disk)).toEqual(IN_ORDER);
  });

  test('if only that work is signed', async () => {
    const { disk, device, peer } = await start();
    const laptop = await peer('ann', { storage: disk });
    const tablet = await peer('ann');
    // A device without peers passes the update on without its signature.
    const phone = await device('ann');
    phone.goOffline();
    await phone.importUnsynced(await addUnsaved(laptop, disk), { signedOnly: false });

    await laptop.importUnsynced(await resetAfter(await phone.exportUnsynced(), tablet), { signedOnly: true });

    expect(await outcomeAt(laptop, disk)).toEqual(IN_ORDER);
  });
});

test('the device that has imported an update is told if it came late, because its author may be gone', async () => {
  const { office, disk, device, peer } = await start();
  const laptop = await device('ann', { storage: disk });
  const tablet = await peer('ann');
  const bob = await peer('bob');
  // The laptop never saves its update, and never connects again.
  laptop.goOffline();
  const file = await resetAfter(await addUnsaved(laptop, disk), tablet);
  await bob.importUnsynced(file, { signedOnly: true });
  await (await bob.open('site')).mutate.set({ id: 'last', value: 1 }).until('decided');
  expect(await sumIn(office)).toBe(0);

  tablet.goOnline();

  const site = await tablet.open('site');
  await expect.poll(() => site.pending()).toEqual([]);
  expect(await sumIn(site)).toBe(1);
  expect(site.conflicts).toMatchObject([{ name: 'add', changed: 'order' }]);
  await site.conflicts[0]?.retry().until('decided');
  expect([await sumIn(site), site.conflicts]).toEqual([1, []]);
});
