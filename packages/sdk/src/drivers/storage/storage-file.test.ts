/** A file store on a disk that has damaged it, or has lost power. */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { open } from 'lmdb';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { randomFor, runs } from '../../../../../test/chance.js';
import { pageBytesOf } from '../disk/lmdb-pages.js';
import { closed, openStore, put, read, refused, result, write } from '../laws/storage-laws.js';
import { file } from './storage-file.js';
import type { ChunkStore, Storage, Store, StoreOp } from './storage.js';

let [folder, path] = ['', ''];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-file-'));
  path = join(folder, 'store.mdb');
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Writes 40 records, and returns the bytes of the file. */
async function filled(storage: Storage): Promise<Buffer> {
  const store = await openStore(storage);
  await write(store, Array.from({ length: 40 }, (_, n) => put('updates', `${n}`, 'x'.repeat(n * 500))));
  await closed(store);
  return readFileSync(path);
}

describe.each(['strict', 'relaxed'] as const)('a file store with %s durability', (durability) => {
  const storage = (): Storage => file(folder, { durability });

  test.each<[string, (bytes: Buffer, page: number) => Buffer]>([
    ['is cut short', (bytes, page) => bytes.subarray(0, 6 * page)],
    ['has only its first page', (bytes, page) => bytes.subarray(0, page)],
    ['begins with zeros', (bytes, page) => bytes.fill(0, 0, page)],
    ['has other bytes in its pages', (bytes, page) => bytes.fill(7, 2 * page)],
    ['is a text', () => Buffer.from('Not a store')],
  ])('whose file %s is refused and kept, and can be destroyed', async (_what, damage) => {
    const whole = await filled(storage());
    const damaged = damage(whole, pageBytesOf(whole));
    writeFileSync(path, damaged);
    const error = await refused('store-damaged', result<Store>((done) => storage().open(done)));
    expect(error.message).toContain(path);
    // On Windows, LMDB makes a file as long as its map.
    expect(readFileSync(path).subarray(0, damaged.length).equals(damaged)).toBe(true);
    await result<void>((done) => storage().destroy?.(done));
    expect(existsSync(path)).toBe(false);
  });

  test('opens after a power cut has torn the first write of its file', async () => {
    await open({ path }).close();
    const first = readFileSync(path);
    const page = pageBytesOf(first);
    for (const torn of [first.subarray(0, page), Buffer.alloc(2 * page), Buffer.from(first).fill(0, 0, page), Buffer.from(first).fill(0, page)]) {
      writeFileSync(path, torn);
      const store = await openStore(storage());
      expect(store.fresh).toBe(true);
      await write(store, [put('meta', 'a', '1')]);
      await closed(store);
    }
  });

  test('is never taken for damaged, whatever was written, overwritten and deleted', async () => {
    const random = randomFor(`file store, ${durability}`);
    const sizes = new Map<string, number>();
    const change = (): StoreOp => {
      const key = random.pick([...'abcdefghij']).repeat(random.pick([1, 2, 3, 100, 200, 300]));
      const size = random.chance(0.25) ? undefined : random.pick([0, 10, 1_500, 3_000, 9_000, 40_000]);
      if (size === undefined) sizes.delete(key);
      else sizes.set(key, size);
      return size === undefined ? { kind: 'delete', collection: 'pages', key } : put('pages', key, 'x'.repeat(size));
    };
    for (let round = 0; round < runs(20); round++) {
      const store = await openStore(storage());
      expect(new Map((await read(store, 'pages')).map(([key, value]) => [key, value.length]))).toEqual(sizes);
      for (const length of [1, 5, 80]) await write(store, Array.from({ length }, change));
      await closed(store);
    }
  });
});

test('a file store closes only when the work on its files has ended', async () => {
  const storage = file(folder);
  const store = await openStore(storage);
  let written = 0;
  for (let count = 0; count < 10; count++) (storage.chunks as ChunkStore).note('photo', 'a note', () => (written += 1));
  await closed(store);
  expect(written).toBe(10);
});

test.skipIf(process.platform === 'win32')('a relaxed store whose last write a power cut has torn opens with the writes before it', async () => {
  const storage = file(folder, { durability: 'relaxed' });
  await filled(storage);
  const disk = readFileSync(path);
  const database = open({ path, overlappingSync: true });
  await database.put('lost', 'x'.repeat(100_000));
  await database.close();
  // Only the new meta page has reached the disk, and the machine has got another boot ID since.
  const [bootAt, metaBytes] = [160, 168];
  for (const at of [0, pageBytesOf(disk)]) {
    readFileSync(path).copy(disk, at, at, at + metaBytes);
    disk.fill(1, at + bootAt, at + metaBytes);
  }
  writeFileSync(path, disk);
  const store = await openStore(storage);
  expect(await read(store, 'updates')).toHaveLength(40);
  await closed(store);
});
