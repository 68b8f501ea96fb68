import { describe, expect, it } from 'vitest';
import {
  COLLECTIONS, type Done, type KeyRange, type Storage, type Store, type StoreOp,
} from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { promised } from '../../host/promised.js';
import { OxbowError } from '../../protocol/index.js';
import { StoredSpaces } from './stored-spaces.js';
import { id, world } from './testing/world.js';

/** Gives a storage a quota that it doesn't tell, as in Chrome. */
function withQuota(storage: Required<Pick<Storage, 'share'>>): { chars: number; used(): number } {
  const sizes = new Map<string, number>();
  const sum = (all: Iterable<number>): number => [...all].reduce((a, b) => a + b, 0);
  const quota = { chars: Infinity, used: () => sum(sizes.values()) };
  const sizeOf = (op: StoreOp): number => (op.kind === 'put' ? op.value.length : 0);
  const limit = (store: Store): void => {
    const plain = store.write.bind(store);
    const write: Store['write'] = (ops, done, unless) => {
      const added = sum(ops.map(sizeOf));
      if (added > 0 && quota.used() + added > quota.chars) {
        return queueMicrotask(() => done(failed(new OxbowError('store-full', 'No room.'))));
      }
      for (const op of ops) sizes.set(`${op.collection} ${op.key}`, sizeOf(op));
      plain(ops, done, unless);
    };
    const free = async (range: KeyRange, done: Done<void>): Promise<void> => {
      const ops = await Promise.all(COLLECTIONS.map(async (collection) => {
        const records = await promised<readonly (readonly [string, string])[]>(
          (read) => store.read(collection, range, read));
        return records.map(([key]): StoreOp => ({ kind: 'delete', collection, key }));
      }));
      write(ops.flat(), done);
    };
    const condition: Store['condition'] = (done) =>
      queueMicrotask(() => done(succeeded({ usageBytes: quota.used() })));
    Object.assign(store, { write, free, condition });
  };
  const share = storage.share.bind(storage);
  storage.share = (done) => share((opened) => {
    if (opened.ok) limit(opened.value);
    done(opened);
  });
  return quota;
}

describe('an update that finds no room', () => {
  async function fullDevice() {
    const { device, fill, pass } = world();
    await fill('downloaded', 'edited');
    const { tab, storage } = device();
    const quota = withQuota(storage);
    const one = await tab();
    await one.put('mine', 'edited');
    await one.close('edited');
    await one.open();
    StoredSpaces.of(one.host).refreshes.ask({ space: id('downloaded') }, () => undefined);
    await pass(1_000);
    one.host.goOffline();
    quota.chars = quota.used();
    return { one, quota, pass };
  }

  it('gets the reserve, and the downloads stay and pause', async () => {
    const { one, pass } = await fullDevice();
    const receipt = await one.put('note');
    await pass(300);
    expect(receipt.stage).toBe('saved');
    expect(await one.stored()).toEqual(['downloaded', 'edited', 'room']);
    expect(StoredSpaces.of(one.host).refresher.room.obstacle?.code).toBe('store-full');
  });

  it('for its commit costs the downloaded spaces too, so that the device can save again', async () => {
    const { one, quota, pass } = await fullDevice();
    const receipt = await one.put('note');
    await pass(300);
    expect(receipt.stage).toBe('saved');
    quota.chars = 0;
    one.host.goOnline();
    await pass(1_000);
    expect(receipt.stage).toBe('committed');
    expect(await one.stored()).toEqual(['edited', 'room']);
  });

  it('then costs the downloaded spaces, but none in which the device has written', async () => {
    const { one, quota, pass } = await fullDevice();
    quota.chars = 0;
    const receipt = await one.put('note');
    await pass(1_000);
    expect(receipt.stage).toBe('local');
    expect(await one.stored()).toEqual(['edited', 'room']);
  });
});
