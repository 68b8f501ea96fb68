/**
 * Keeps chunks in a folder: `SPACE/PLACE/N`. A chunk is written beside its name, synced and
 * renamed, so a crash leaves it whole or absent.
 *
 * In a server, one change and one read run at a time. Node has four threads for the disk, and the
 * log must always find a free one, or commits would wait behind files.
 */
import * as fs from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { crc32 } from 'node:zlib';
import {
  ensureSubfolder, fileModeIn, isDiskFull, removePathAsync, renameOverAsync, syncBusyFolder,
} from '@oxbow/sdk/internal/disk';
import { errorMessage, invariant, OxbowError, type Piece, type SpaceId } from '@oxbow/sdk/internal';
import { folderKey, isPlace, pieceOfName, spaceKey, spaceOfKey } from '../../files/chunk-store.js';
import type { ChunkStore, Done, Folder, Found } from '../../files/chunk-store.js';
import { reservedBytes, sizeText } from '../process/disk-room.js';

/** The folder of files in a data directory. */
export const filesIn = (data: string): string => join(data, 'files');

/** The folder in which a node keeps updates while their spaces cannot commit. */
export const keptIn = (data: string): string => join(data, 'kept');

export type MeasureDisk =
  (path: string) => Promise<{ bavail: number; blocks: number; bsize: number }>;

export interface FolderStoreOptions {
  readonly measure?: MeasureDisk;
  /**
   * How many folders may be written at the same time, by a command that has no log to protect.
   * It must not put while it deletes, because a deletion may remove the folder of the space too.
   */
  readonly writers?: number;
}

const WAITING_MAX = 4_096;
const SYNCED_FOLDERS_MAX = 1_024;

export class FolderStore implements ChunkStore {
  readonly isShared = false;
  freeBytes: number | undefined;
  readonly #root: string;
  readonly #measure: MeasureDisk;
  /** All changes of one folder take the same lane, so they keep their order. */
  readonly #changes: readonly Lane[];
  readonly #reads = new Lane();
  /** Folders whose names are known to be on disk. */
  readonly #synced = new Set<string>();

  /** Creates nothing before the first `put`. */
  constructor(root: string, { measure = fs.statfs, writers = 1 }: FolderStoreOptions = {}) {
    this.#root = resolve(root);
    this.#measure = measure;
    this.#changes = Array.from({ length: writers }, () => new Lane());
  }

  put(folder: Folder, piece: Piece, bytes: Uint8Array, done: Done): void {
    this.#change(folder, async () => {
      const path = this.#pathOf(folder);
      await this.#mustHaveRoom(bytes.length);
      await this.#make(path);
      const beside = join(path, `${piece}.new`);
      try {
        await fs.writeFile(beside, bytes, { flush: true, mode: fileModeIn(path) });
        await renameOverAsync(beside, join(path, String(piece)));
      } catch (error) {
        await removePathAsync(beside);
        throw error;
      }
      await syncBusyFolder(path);
    }, done);
  }

  get(folder: Folder, piece: Piece, done: Found<Uint8Array>): void {
    const path = join(this.#pathOf(folder), String(piece));
    this.#reads.run(() => unless('ENOENT', fs.readFile(path)), done);
  }

  pieces(folder: Folder, done: Found<readonly Piece[]>): void {
    this.#list(this.#pathOf(folder), pieceOfName, done);
  }

  places(space: SpaceId, done: Found<readonly string[]>): void {
    const path = join(this.#root, spaceKey(space));
    this.#list(path, (name) => (isPlace(name) ? name : undefined), done);
  }

  spaces(done: Found<readonly SpaceId[]>): void {
    this.#list(this.#root, spaceOfKey, done);
  }

  /** Keeps the bytes as `N.damaged`: a photo with one wrong bit is still worth something. */
  delete(folder: Folder, piece: Piece, done: Done): void {
    const path = join(this.#pathOf(folder), String(piece));
    this.#change(folder, () => unless('ENOENT', renameOverAsync(path, `${path}.damaged`)), done);
  }

  deleteFolder(folder: Folder, done: Done): void {
    this.#change(folder, async () => {
      const path = this.#pathOf(folder);
      const ofSpace = dirname(path);
      await removePathAsync(path);
      await unless('ENOENT', syncBusyFolder(ofSpace));
      await unless('ENOENT ENOTEMPTY EEXIST', fs.rmdir(ofSpace).then(() => syncBusyFolder(this.#root)));
    }, done);
  }

  /** Resolves when all calls so far have ended. */
  async close(): Promise<void> {
    await Promise.all([...this.#changes, this.#reads].map(({ last }) => last));
  }

  #pathOf(folder: Folder): string {
    return join(this.#root, folderKey(folder));
  }

  #change({ place }: Folder, task: () => Promise<void>, done: Done): void {
    const lane = this.#changes[crc32(place) % this.#changes.length];
    invariant(lane !== undefined, 'a store has at least one writer');
    lane.run(task, (_, error) => done(error));
  }

  #list<T>(path: string, read: (name: string) => T | undefined, done: Found<readonly T[]>): void {
    this.#reads.run(async () => {
      const names = await unless('ENOENT', fs.readdir(path)) ?? [];
      return names.map(read).filter((one) => one !== undefined);
    }, done);
  }

  async #mustHaveRoom(bytes: number): Promise<void> {
    ensureSubfolder(this.#root);
    const { bavail, blocks, bsize } = await this.#measure(this.#root);
    const reserved = reservedBytes(blocks * bsize);
    this.freeBytes = bavail * bsize - bytes - reserved;
    if (this.freeBytes >= 0) return;
    const message = `Only ${sizeText(bavail * bsize)} are free for '${this.#root}', and ` +
      `${sizeText(reserved)} are kept for the log. Uploads wait until you make room.`;
    throw new OxbowError('files-disk-full', message);
  }

  async #make(path: string): Promise<void> {
    // An operator may have removed the folder.
    if (await unless('ENOENT', fs.stat(path)) !== undefined && this.#synced.has(path)) return;
    if (this.#synced.size >= SYNCED_FOLDERS_MAX) this.#synced.clear();
    this.#synced.delete(path);
    if (path !== this.#root) await this.#make(dirname(path));
    ensureSubfolder(path, { syncs: false });
    await syncBusyFolder(dirname(path));
    this.#synced.add(path);
  }
}

/** Runs tasks one after the other. */
class Lane {
  last: Promise<void> = Promise.resolve();
  #waiting = 0;

  run<T>(task: () => Promise<T | undefined>, done: Found<T>): void {
    if (this.#waiting >= WAITING_MAX) {
      return queueMicrotask(() => done(undefined, storeError('too many calls wait for the disk')));
    }
    this.#waiting += 1;
    // Outside the chain, a bug in `done` is an uncaught error, and does not block the lane.
    const end: Found<T> = (value, error) => {
      this.#waiting -= 1;
      queueMicrotask(() => done(value, error));
    };
    this.last = this.last.then(task).then(end, (cause) => end(undefined, storeError(cause)));
  }
}

/** Undefined if the call fails with one of these codes of the system. */
const unless = <T>(codes: string, call: Promise<T>): Promise<T | undefined> =>
  call.catch((error: unknown) => {
    const code = error instanceof Error && 'code' in error ? String(error.code) : '';
    if (codes.split(' ').includes(code)) return undefined;
    throw error;
  });

function storeError(cause: unknown): OxbowError {
  if (cause instanceof OxbowError) return cause;
  const message = `Cannot use the folder of files: ${errorMessage(cause)}. Check its disk and rights.`;
  return isDiskFull(cause) ? new OxbowError('files-disk-full', message, { cause })
    : new OxbowError('files-unavailable', message, { cause });
}
