/** Thousands of files on one device. */
import { fileIdOf, type OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { expect, test, vi } from 'vitest';
import { emptyRecords, MemoryStore } from '../../../packages/sdk/src/drivers/storage/memory-store.js';
import { recordChunks } from '../../../packages/sdk/src/features/files/drivers/record-chunks.js';
import { Cache } from '../../../packages/sdk/src/features/files/machine/cache.js';
import { Copies } from '../../../packages/sdk/src/features/files/machine/copies.js';
import type { Copy, FileOutputs } from '../../../packages/sdk/src/features/files/machine/outputs.js';
import { Uploads } from '../../../packages/sdk/src/features/files/machine/uploads.js';
import { content, deviceWorld, until } from './device-world.js';

test('an add gets its turn after thousands that fail at once', async ({ onTestFinished }) => {
  const { photos } = await (await deviceWorld({ onTestFinished })).device({ offline: true });
  const [small, large] = [content(1), content(5_001)];
  const contents = [small, small, small, small, ...Array<Uint8Array>(3_000).fill(large), small];
  const ends = await Promise.all(contents.map((bytes) =>
    photos.add(bytes).then(() => 'added', ({ code }: OxbowError) => code)));
  expect(new Set(ends)).toEqual(new Set(['added', 'file-too-large']));
  expect(ends.at(-1)).toBe('added');
});

test('removing a copy looks only at the other copies of its file', () => {
  const out = { store: { remove: () => undefined } } as unknown as FileOutputs;
  const copies: Copies = new Copies(out, (word) => copies.hear(word));
  const space = 'team' as SpaceId;
  const id = fileIdOf(3, new Uint8Array(32));
  const copy = (bytes: number): Copy => ({ place: `p${bytes}`, space, id, bytes, seat: 0, usedAt: 0, csn: 0 });
  copies.reset([1, 3, 2].map((bytes) => JSON.stringify(copy(bytes))));
  const walks = vi.spyOn(copies.all, 'values');
  const best = ['p3', 'p2', 'p1'].map((place) => {
    copies.remove(place);
    return copies.of(space, id)?.place;
  });
  expect(best).toEqual(['p2', 'p1', undefined]);
  expect(walks).not.toHaveBeenCalled();
});

test('health counts only the files that have changed since it was last read', async ({ onTestFinished }) => {
  const world = await deviceWorld({ onTestFinished });
  const { replica, team, photos } = await world.filled(...Array<number>(5).fill(10));
  await until(() => expect(replica.health.files).toMatchObject({ unsynced: 0, hereBytes: 50 }));
  const uploadsMayGo = Promise.withResolvers<void>();
  world.meddle = (_what, pass) => uploadsMayGo.promise.then(pass);
  await Promise.all(Array.from({ length: 30 }, () => photos.add(content(10))));
  const asked = vi.spyOn(Cache.prototype, 'isUnsent');
  onTestFinished(() => asked.mockRestore());
  const filesCounted = (): number => {
    asked.mockClear();
    expect(replica.health.files).toMatchObject({ unsynced: 30, unsyncedBytes: 300, hereBytes: 350 });
    return asked.mock.calls.length;
  };
  await until(() => expect(filesCounted()).toBe(0));

  await team.mutate.put({ id: 'without a photo' }).until('decided');
  expect(filesCounted()).toBe(0);

  uploadsMayGo.resolve();
  await until(() => expect(replica.health.files).toMatchObject({ unsynced: 0, unsyncedBytes: 0, hereBytes: 350 }));
});

test('the next upload begins without another look at all files', async ({ onTestFinished }) => {
  const { replica, photos } = await (await deviceWorld({ onTestFinished })).device({ offline: true });
  const ids = await Promise.all(Array.from({ length: 10 }, () => photos.add(content(10))));
  const { plan } = Uploads.prototype;
  const plans = vi.spyOn(Uploads.prototype, 'plan').mockImplementation(function (this: Uploads, unsent) {
    if (unsent.length === ids.length) plans.mockImplementation(() => undefined);
    plan.call(this, unsent);
  });
  onTestFinished(() => plans.mockRestore());
  replica.goOnline();
  await until(() => expect(ids.filter((id) => photos.state(id).server !== 'stored')).toEqual([]));
});

test('a store in memory finds a chunk without looking at the others', async () => {
  const records = emptyRecords();
  const store = new MemoryStore(records);
  const chunks = recordChunks({ beside: (use) => use(store, () => undefined) });
  const bytes = content(10);
  await new Promise((done) => chunks.put('place', 1, bytes, done));
  const walks = vi.spyOn(records.entries, 'forEach');
  const found = await Promise.all([1, 2].map((piece) => new Promise((done) => chunks.get('place', piece, done))));
  expect(found).toEqual([{ ok: true, value: bytes }, { ok: true, value: undefined }]);
  expect(walks).not.toHaveBeenCalled();
});
