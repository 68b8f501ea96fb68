/**
 * The seam between serving files and keeping copies of them. `FileService` touches bytes only
 * through it, and so need not know whether nodes share one store or each has its own.
 */
import type { FileId, Piece, SpaceId } from '@oxbow/sdk/internal';
import type { Done, Folder, Found } from './chunk-store.js';

/** A file that has a row. */
export interface PlacedFile extends Folder {
  readonly id: FileId;
}

export interface FileCopies {
  /**
   * The caller has checked the hash. Calls `done` when a majority has the piece on disk. From then
   * on, the caller may overwrite `bytes`.
   */
  put(file: PlacedFile, piece: Piece, bytes: Uint8Array, done: Done): void;
  /**
   * Gets a piece from wherever it is. `hash` is the SHA-256 that it must have, in hex. Undefined
   * without an error: it is certain that no node has a right copy.
   */
  get(file: PlacedFile, piece: Piece, hash: string, done: Found<Uint8Array>): void;
  /** The pieces that must still be put: the list first, then chunks in order. None: `stored`. */
  missing(file: PlacedFile, done: Found<readonly Piece[]>): void;
  /** Deletes the folders of the space that no row has, as far as this node keeps them. */
  sweep(space: SpaceId, done: Done): void;
  /** The spaces that may have files. */
  spaces(done: Found<readonly SpaceId[]>): void;
}
