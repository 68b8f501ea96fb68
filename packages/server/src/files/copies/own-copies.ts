/**
 * The pieces on this node's disk. Each read checks the hash, and deletes a piece that is damaged.
 * So damage looks like a missing copy, and one repair mends both.
 */
import {
  chunkCount, hashOfChunk, hashOfList, OxbowError, type FileId, type Piece, type SpaceId,
} from '@oxbow/sdk/internal';
import { folderKey, type Done, type Folder, type Found } from '../chunk-store.js';
import type { PlacedFile } from '../file-copies.js';
import { inTurn } from '../in-turn.js';
import { deleteUnused } from '../one-store.js';
import type { Surroundings } from './surroundings.js';

export const allPieces = (id: FileId, chunkBytes: number): readonly Piece[] =>
  ['list', ...Array.from({ length: chunkCount(id, chunkBytes) }, (_, chunk) => chunk)];

export class OwnCopies {
  readonly #around: Surroundings;
  readonly #damaged: (file: PlacedFile) => void;
  /** The keys of the folders that are being deleted. Nobody may count on their pieces. */
  readonly #deleting = new Set<string>();

  constructor(around: Surroundings, damaged: (file: PlacedFile) => void) {
    this.#around = around;
    this.#damaged = damaged;
  }

  put(file: PlacedFile, piece: Piece, bytes: Uint8Array, done: Done): void {
    if (this.#deleting.has(folderKey(file))) done(beingDeleted());
    else this.#around.store.put(file, piece, bytes, done);
  }

  /** Undefined without an error: this node has no right copy. */
  get(file: PlacedFile, piece: Piece, hash: string, done: Found<Uint8Array>): void {
    const { store, sha256, log } = this.#around;
    store.get(file, piece, (bytes, error) => {
      const isDamaged = bytes === undefined ? isBadSector(error) : sha256(bytes) !== hash;
      if (!isDamaged) return done(bytes, error);
      log('error', 'chunk-damaged', { space: file.space, place: file.place, piece });
      store.delete(file, piece, (failure) => {
        this.#damaged(file);
        done(undefined, failure);
      });
    });
  }

  pieces(folder: Folder, done: Found<readonly Piece[]>): void {
    if (this.#deleting.has(folderKey(folder))) done(undefined, beingDeleted());
    else this.#around.store.pieces(folder, done);
  }

  /** The pieces of the file that are not here, the list first. */
  lacking(file: PlacedFile, done: Found<readonly Piece[]>): void {
    this.pieces(file, (pieces, error) => {
      const here = new Set(pieces);
      const all = allPieces(file.id, this.#around.rules.chunkBytes);
      done(pieces && all.filter((piece) => !here.has(piece)), error);
    });
  }

  /** Reads these pieces, and finds those that are right. Without its list, no chunk is. */
  check(file: PlacedFile, pieces: readonly Piece[], done: (right: readonly Piece[]) => void): void {
    if (this.#deleting.has(folderKey(file))) return done([]);
    this.get(file, 'list', hashOfList(file.id), (list) => {
      if (list === undefined) return done([]);
      const right: Piece[] = pieces.filter((piece) => piece === 'list');
      inTurn(pieces.filter((piece) => piece !== 'list'), (chunk, next) => {
        this.get(file, chunk, hashOfChunk(list, chunk), (bytes) => {
          if (bytes !== undefined) right.push(chunk);
          next();
        });
      }, () => done(right));
    });
  }

  deleteUnused(space: SpaceId, places: readonly string[], done: Done): void {
    deleteUnused({ ask: this.#around.ask, store: this }, space, places, done);
  }

  deleteFolder(folder: Folder, done: Done): void {
    const key = folderKey(folder);
    this.#deleting.add(key);
    this.#around.store.deleteFolder(folder, (error) => {
      this.#deleting.delete(key);
      done(error);
    });
  }
}

/** Other errors, such as too many open files, say nothing about the piece. */
function isBadSector(error: OxbowError | undefined): boolean {
  const cause = error?.cause;
  return cause instanceof Error && 'code' in cause && cause.code === 'EIO';
}

const beingDeleted = (): OxbowError =>
  new OxbowError('files-unavailable', 'This copy of the file is being deleted. Try again.');
