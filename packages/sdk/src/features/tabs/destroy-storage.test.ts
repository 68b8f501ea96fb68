import 'fake-indexeddb/auto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { file } from '../../drivers/storage/storage-file.js';
import { indexedDb } from '../../drivers/storage/storage-indexeddb.js';
import { memory } from '../../drivers/storage/storage-memory.js';
import { shelfApp as app } from '../../replica/testing/shelf-app.js';
import { destroyStorage } from './destroy-storage.js';
import { openReplica } from '../../open-replica.js';

const folder = mkdtempSync(join(tmpdir(), 'oxbow-destroy-'));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => vi.unstubAllGlobals());

describe.each([
  ['memory', memory()],
  ['a file', file(join(folder, 'kiosk'))],
  ['IndexedDB', indexedDb('rooms-ann')],
])('a replica in %s', (_kind, storage) => {
  it('can be deleted with all its data after it was closed', async () => {
    const replica = await openReplica({ app, storage });
    const room = await replica.open('room');
    await room.mutate.put({ id: 'x', shelf: 'a', rank: 1 }).until('saved');
    await expect(destroyStorage(storage)).rejects.toMatchObject({ code: 'store-in-use' });
    await replica.close();
    await destroyStorage(storage);
    await destroyStorage(storage);
    const next = await openReplica({ app, storage });
    expect((await next.open('room')).query((tx) => tx.item.all())).toEqual([]);
    expect(next.id).not.toBe(replica.id);
    await next.close();
  });
});

describe('a storage', () => {
  it('is not deleted while another tab has it open and does not answer', async () => {
    const storage = memory();
    const replica = await openReplica({ app, storage });
    await replica.close();
    const asked: string[] = [];
    const request = (name: string, _how: LockOptions, granted: LockGrantedCallback<unknown>) => {
      asked.push(name);
      return Promise.resolve(granted(null));
    };
    vi.stubGlobal('navigator', { locks: { request } });
    await expect(destroyStorage(storage)).rejects.toMatchObject({ code: 'store-in-use' });
    expect(new Set(asked)).toEqual(new Set([`oxbow:${storage.sharedName}:lead`]));
    vi.unstubAllGlobals();
    const again = await openReplica({ app, storage });
    expect(again.id).toBe(replica.id);
    await again.close();
  });

  it('rejects with `store-unavailable` if its driver has no function to delete it', async () => {
    const { open } = memory();
    await expect(destroyStorage({ open })).rejects.toMatchObject({ code: 'store-unavailable' });
  });
});
