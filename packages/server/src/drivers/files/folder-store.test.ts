/** How often many small files wait for the disk. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SpaceId } from '@oxbow/sdk/internal';
import { expect, onTestFinished, test, vi } from 'vitest';
import { changed } from '../../backup/file-copying.js';
import { spaceKey } from '../../files/chunk-store.js';
import { openFolder } from '../../cli/files/backup-files.js';
import { FolderStore } from './folder-store.js';

const space = 'team' as SpaceId;

function temporaryFolder(): string {
  const folder = fs.mkdtempSync(join(tmpdir(), 'oxbow-folders-'));
  onTestFinished(() => fs.rmSync(folder, { recursive: true }));
  return folder;
}

function put(store: FolderStore, file: number): Promise<unknown> {
  return changed((done) => store.put({ space, place: `${file}-a` }, 0, Uint8Array.of(1), done));
}

/** Lists the inode of each folder that is synced from now on. `before` may delay a sync. */
function watchSyncs(before: () => unknown = () => undefined): number[] {
  const { fsync } = fs;
  const synced: number[] = [];
  const spy = vi.spyOn(fs, 'fsync').mockImplementation((descriptor, done) => {
    const stats = fs.fstatSync(descriptor);
    if (stats.isDirectory()) synced.push(stats.ino);
    void Promise.resolve(before()).then(() => fsync(descriptor, done));
  });
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return synced;
}

const inodesOf = (...paths: string[]): number[] => paths.map((path) => fs.statSync(path).ino);

test('a further file of a space syncs only the folders that it changes', async () => {
  const root = temporaryFolder();
  const store = new FolderStore(root);
  await put(store, 1);
  const synced = watchSyncs();
  await put(store, 2);
  const ofSpace = join(root, spaceKey(space));
  expect(synced).toEqual(inodesOf(ofSpace, join(ofSpace, '2-a')));
});

test('the folder of a space is synced again after somebody has removed it', async () => {
  const root = temporaryFolder();
  const ofSpace = join(root, spaceKey(space));
  const store = new FolderStore(root);
  await put(store, 1);
  fs.rmSync(ofSpace, { recursive: true });
  const synced = watchSyncs();
  await put(store, 2);
  expect(synced).toEqual(inodesOf(root, ofSpace, join(ofSpace, '2-a')));
});

test('a backup writes the next file while one waits for the disk', async () => {
  const store = openFolder(temporaryFolder(), { isMade: true });
  const { promise: disk, resolve: release } = Promise.withResolvers<void>();
  const synced = watchSyncs(() => disk);
  const puts = Promise.all([1, 2, 3, 4].map((file) => put(store, file)));
  await expect.poll(() => synced.length, { timeout: 30_000 }).toBeGreaterThan(1);
  release();
  await puts;
}, 60_000);
