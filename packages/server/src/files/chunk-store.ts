/**
 * Where a node keeps the bytes of files. Each upload has a folder with the file's list and chunks.
 * A store checks no hashes and decides nothing. It takes callbacks, so that the simulation can run
 * its callers.
 */
import {
  bytesIn, fromUtf8, isSpaceId, toUtf8, type OxbowError, type Piece, type SpaceId,
} from '@oxbow/sdk/internal';
import { base32nopad } from '@scure/base';

export interface Folder {
  readonly space: SpaceId;
  /** See `FileRow.place`. */
  readonly place: string;
}

/** The code of the error is `files-disk-full` or `files-unavailable`. */
export type Done = (error?: OxbowError) => void;
/** With an error, the value is undefined. */
export type Found<T> = (value: T | undefined, error?: OxbowError) => void;

export interface ChunkStore {
  /** True: all nodes use the same store, so one `put` counts as a majority. */
  readonly isShared: boolean;
  /** How much more it would take, as of its last `put`. Undefined: it does not know. */
  readonly freeBytes?: number | undefined;
  /** The piece is durable when `done` is called. A crash never leaves a part of it. */
  put(folder: Folder, piece: Piece, bytes: Uint8Array, done: Done): void;
  /** Undefined without an error: the store lacks the piece. */
  get(folder: Folder, piece: Piece, done: Found<Uint8Array>): void;
  /** The three lists have no order, and are empty for what does not exist. */
  pieces(folder: Folder, done: Found<readonly Piece[]>): void;
  places(space: SpaceId, done: Found<readonly string[]>): void;
  spaces(done: Found<readonly SpaceId[]>): void;
  /** For a damaged piece. It is no error to delete what does not exist. */
  delete(folder: Folder, piece: Piece, done: Done): void;
  /** With the last folder of a space, the name of the space goes, too. */
  deleteFolder(folder: Folder, done: Done): void;
}

/** A piece has the key `SPACE/PLACE/PIECE`, in a file system and in a bucket. */
export const folderKey = ({ space, place }: Folder): string => `${spaceKey(space)}/${place}`;

/**
 * The name in base32 (RFC 4648), in lower case and without padding. That is safe on file systems
 * that ignore case, and 128 chars stay below their limit of 255. Unlike a hash, it lets a node see
 * which spaces have files.
 */
export const spaceKey = (space: SpaceId): string => base32nopad.encode(toUtf8(space)).toLowerCase();

/** Undefined: `spaceKey` has not made this name. */
export function spaceOfKey(key: string): SpaceId | undefined {
  const bytes = bytesIn(base32nopad, key.toUpperCase());
  const space = bytes && fromUtf8(bytes);
  return isSpaceId(space) && spaceKey(space) === key ? space : undefined;
}

export const isPlace = (name: string): boolean => /^[1-9]\d{0,15}-[0-9a-f]{1,32}$/.test(name);

export { csnOfPlace } from '../space/file-requests.js';

/** Undefined: this is not the name of a piece. */
export function pieceOfName(name: string): Piece | undefined {
  if (name === 'list') return name;
  return /^(?:0|[1-9]\d{0,14})$/.test(name) ? Number(name) : undefined;
}
