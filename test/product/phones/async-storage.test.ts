/** A client whose database opens asynchronously. device.ts changes globalThis into a browser. */
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { newDevice } from '../../features/frameworks/device.js';
import { ids } from '../../features/frameworks/todo-app.js';

describe('a client whose storage is a promise', () => {
  test('asks for it once while users change, shares it among tabs, and deletes it at the sign-out', async () => {
    const { newTab, storage } = await newDevice();
    const later = vi.fn(async (user: string) => storage(user));
    const client = newTab({ storage: later, offline: true });
    const overtaken = Promise.allSettled([client.open('ann'), client.open('ben')]);
    await (await (await client.open('ann')).open('home')).mutate.add('milk').until('saved');
    expect(await overtaken).toMatchObject(Array(2).fill({ reason: { code: 'replica-closed' } }));
    expect(await client.unsentWork('ann')).toMatchObject({ updates: 1 });
    expect((await (await newTab({ offline: true }).open('ann')).open('home')).query(ids)).toEqual(['milk']);
    await client.signOut('ann', { discard: true });
    expect(later.mock.calls).toEqual([['ann'], ['ben']]);
    expect((await (await client.open('ann')).open('home')).query(ids)).toEqual([]);
  });

  test('passes on its failure, refuses what is no storage, and can try again', async () => {
    const { newTab, storage } = await newDevice();
    const client = newTab({
      storage: vi.fn().mockRejectedValueOnce(new Error('The phone is locked.')).mockResolvedValueOnce(undefined)
        .mockResolvedValueOnce({ runAsync: vi.fn() }).mockResolvedValue(storage('ann')),
    });
    await expect(client.open('ann')).rejects.toThrow('The phone is locked.');
    await expect(client.open('ann')).rejects.toMatchObject({ code: 'storage-missing' });
    await expect(client.open('ann')).rejects.toMatchObject({ code: 'bad-argument' });
    expect(await client.open('ann')).toBe(client.replicaOf('ann'));
  });

  test('does not open it if another tab has signed out while the page was loading', async () => {
    const { newTab, storage } = await newDevice();
    const items = new Map<string, string>();
    vi.stubGlobal('window', globalThis);
    vi.stubGlobal('location', new URL('https://app.example')).stubGlobal('localStorage', {
      getItem: items.get.bind(items), setItem: items.set.bind(items), removeItem: items.delete.bind(items),
    });
    await newTab().signOut('ann');
    const client = newTab({ storage: async (user) => storage(user) });
    onTestFinished(client.follow('ann', vi.fn()));
    await expect(client.open('ann')).rejects.toMatchObject({ code: 'replica-closed' });
  });
});
