/** What every `ChunkStore` must do. Each test gets an empty store. */
import { expect, test } from 'vitest';
import type { Piece, SpaceId } from '@oxbow/sdk/internal';
import { bytesFrom, randomFor } from '../../../../../test/chance.js';
import { called, changed } from '../../backup/file-copying.js';
import type { ChunkStore, Folder } from '../chunk-store.js';

const random = randomFor('chunk store laws');

export const folderOf = (space: string, place = '1-ab'): Folder => ({ space: space as SpaceId, place });

/** The same store with promises. Lists are sorted. */
export function promised(store: ChunkStore) {
  const sorted = async <T>(list: Promise<readonly T[] | undefined>) => [...await list ?? ['no list']].sort();
  return {
    put: (folder: Folder, piece: Piece, bytes: Uint8Array | string = 'bytes') =>
      changed((done) => store.put(folder, piece, Buffer.from(bytes), done)),
    get: async (folder: Folder, piece: Piece) => {
      const bytes = await called<Uint8Array>((done) => store.get(folder, piece, done));
      return bytes && Buffer.from(bytes);
    },
    pieces: (folder: Folder) => sorted(called<readonly Piece[]>((done) => store.pieces(folder, done))),
    places: ({ space }: Folder) => sorted(called<readonly string[]>((done) => store.places(space, done))),
    spaces: () => sorted(called<readonly SpaceId[]>((done) => store.spaces(done))),
    delete: (folder: Folder, piece: Piece) => changed((done) => store.delete(folder, piece, done)),
    deleteFolder: (folder: Folder) => changed((done) => store.deleteFolder(folder, done)),
  };
}

export function chunkStoreLaws(open: () => ChunkStore | Promise<ChunkStore>): void {
  const folder = folderOf('team');

  test('an empty store has nothing, and deleting in it is no error', async () => {
    const store = promised(await open());
    await store.delete(folder, 0);
    await store.deleteFolder(folder);
    expect(await store.get(folder, 0)).toBeUndefined();
    expect([await store.pieces(folder), await store.places(folder), await store.spaces()]).toEqual([[], [], []]);
  });

  test('a store returns the bytes that it got, also none and a whole chunk', async () => {
    const store = promised(await open());
    const chunk = bytesFrom(random, 2 ** 20);
    await Promise.all([store.put(folder, 'list', ''), store.put(folder, 0, chunk), store.put(folder, 10, 'old')]);
    await store.put(folder, 10, 'new');
    expect(await store.get(folder, 'list')).toHaveLength(0);
    expect((await store.get(folder, 0))?.equals(chunk)).toBe(true);
    expect(String(await store.get(folder, 10))).toBe('new');
    expect(await store.get(folder, 1)).toBeUndefined();
    expect(await store.pieces(folder)).toEqual([0, 10, 'list']);
  });

  test('a store keeps only the viewed part of a buffer', async () => {
    const store = await open();
    await changed((done) => store.put(folder, 0, Uint8Array.of(1, 2, 3, 4).subarray(1, 3), done));
    expect([...await promised(store).get(folder, 0) ?? []]).toEqual([2, 3]);
  });

  test('a deleted piece is missing until it is put again', async () => {
    const store = promised(await open());
    await Promise.all([store.put(folder, 1), store.put(folder, 10)]);
    await store.delete(folder, 1);
    expect([await store.get(folder, 1), await store.pieces(folder)]).toEqual([undefined, [10]]);
    await store.put(folder, 1);
    expect(await store.pieces(folder)).toEqual([1, 10]);
  });

  test('spaces with similar, long or odd names stay apart', async () => {
    const store = promised(await open());
    // The key of the first name is the start of the key of the second.
    const names = ['teams', 'teams/1', 'Teams', '../..', '%2F?#*', 'x'.repeat(128)];
    await Promise.all(names.map((name) => store.put(folderOf(name), 0, name)));
    expect(await store.spaces()).toEqual([...names].sort());
    for (const name of names) {
      expect(await store.places(folderOf(name))).toEqual(['1-ab']);
      expect(String(await store.get(folderOf(name), 0))).toBe(name);
    }
  });

  test('deleting a folder leaves the others, and the last one takes the name of its space along', async () => {
    const store = promised(await open());
    const [similar, foreign] = [folderOf('team', '1-abc'), folderOf('other')];
    for (const one of [folder, similar, foreign]) await Promise.all([store.put(one, 'list'), store.put(one, 0)]);
    await store.deleteFolder(folder);
    expect([await store.pieces(folder), await store.places(folder)]).toEqual([[], ['1-abc']]);
    expect(await store.pieces(similar)).toEqual([0, 'list']);
    await store.delete(similar, 0);
    await store.deleteFolder(similar);
    expect(await store.spaces()).toEqual(['other']);
    await store.put(folder, 0);
    expect(await store.pieces(folder)).toEqual([0]);
  });
}
