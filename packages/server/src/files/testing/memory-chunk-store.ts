/** A store of chunks in memory. It does each call when `later` runs it. */
import { OxbowError, type Piece, type SpaceId } from '@oxbow/sdk/internal';
import {
  folderKey, pieceOfName, spaceKey, spaceOfKey,
} from '../chunk-store.js';
import type { ChunkStore, Done, Folder, Found } from '../chunk-store.js';

export class MemoryChunkStore implements ChunkStore {
  readonly isShared: boolean;
  /** By key. Tests may damage and delete them. */
  readonly bytes = new Map<string, Uint8Array>();
  /** While this is set, all calls fail with this code. A full disk fails only `put`. */
  failure: 'files-disk-full' | 'files-unavailable' | undefined;
  readonly #later: (task: () => void) => void;

  constructor(later: (task: () => void) => void, isShared = false) {
    this.#later = later;
    this.isShared = isShared;
  }

  put(folder: Folder, piece: Piece, bytes: Uint8Array, done: Done): void {
    this.#later(() => {
      if (this.failure !== undefined) return done(new OxbowError(this.failure, 'As planned.'));
      this.bytes.set(`${folderKey(folder)}/${piece}`, Uint8Array.from(bytes));
      done();
    });
  }

  get(folder: Folder, piece: Piece, done: Found<Uint8Array>): void {
    this.#call(() => this.bytes.get(`${folderKey(folder)}/${piece}`)?.slice(), done);
  }

  pieces(folder: Folder, done: Found<readonly Piece[]>): void {
    this.#call(() => this.#in(`${folderKey(folder)}/`).flatMap((one) => pieceOfName(one) ?? []), done);
  }

  places(space: SpaceId, done: Found<readonly string[]>): void {
    this.#call(() => this.#in(`${spaceKey(space)}/`), done);
  }

  spaces(done: Found<readonly SpaceId[]>): void {
    this.#call(() => this.#in('').flatMap((key) => spaceOfKey(key) ?? []), done);
  }

  delete(folder: Folder, piece: Piece, done: Done): void {
    this.#call(() => this.bytes.delete(`${folderKey(folder)}/${piece}`), (_, error) => done(error));
  }

  deleteFolder(folder: Folder, done: Done): void {
    const prefix = `${folderKey(folder)}/`;
    this.#call(() => {
      for (const name of this.#in(prefix)) this.bytes.delete(prefix + name);
    }, (_, error) => done(error));
  }

  #call<T>(task: () => T | undefined, done: Found<T>): void {
    this.#later(() => (this.failure === 'files-unavailable'
      ? done(undefined, new OxbowError(this.failure, 'As planned.')) : done(task())));
  }

  #in(prefix: string): string[] {
    const keys = [...this.bytes.keys()].filter((key) => key.startsWith(prefix));
    return [...new Set(keys.map((key) => key.slice(prefix.length).replace(/\/.*/, '')))];
  }
}
