/**
 * The id of a file is made from its content: `oxfile:SIZE:HASH`. The file is cut into chunks. Its
 * *list* is the SHA-256 of each chunk, in order, and HASH is the SHA-256 of the list in hex. With a
 * plain hash of the file, no chunk could be checked before the last one has arrived.
 *
 * Nothing here calculates a hash. The caller does, with WebCrypto or with Node.
 */
import { bytesToHex } from '@noble/hashes/utils.js';

declare const brand: unique symbol;
export type FileId = string & { readonly [brand]: 'FileId' };

/** A file is sent and stored in pieces: its list, and its chunks with numbers from 0. */
export type Piece = 'list' | number;

/** `files` of an app. */
export interface FileOptions {
  readonly bytesMax?: number | undefined;
  /** Only for simulations: with another size, the same content has another id. */
  readonly chunkBytes?: number | undefined;
}

export interface FileRules {
  readonly bytesMax: number;
  readonly chunkBytes: number;
}

export const HASH_BYTES = 32;
const CHUNK_BYTES = 1_048_576;

/** The list of the largest possible file is as long as one chunk. So a file has at most 32 GiB. */
export const fileRules = (options: FileOptions): FileRules => ({
  bytesMax: Math.min(options.bytesMax ?? 1_024 * CHUNK_BYTES, CHUNK_BYTES ** 2 / HASH_BYTES),
  chunkBytes: options.chunkBytes ?? CHUNK_BYTES,
});

const IDS = /oxfile:(?:0|[1-9]\d{0,14}):[0-9a-f]{64}/g;

/** All ids that stand anywhere in a text, such as the JSON of a row. An id may come twice. */
export const fileIdsIn = (text: string): readonly FileId[] =>
  // reason: the pattern is the definition of an id.
  (text.match(IDS) ?? []) as FileId[];

export const isFileId = (value: unknown): value is FileId =>
  typeof value === 'string' && fileIdsIn(value)[0] === value;

export const fileIdOf = (size: number, hashOfList: Uint8Array): FileId =>
  // reason: this is the form of an id.
  `oxfile:${size}:${bytesToHex(hashOfList)}` as FileId;

/** In bytes. */
export const sizeOfFile = (id: FileId): number => Number(id.split(':')[1]);

/** An empty file has no chunk. */
export const chunkCount = (id: FileId, chunkBytes: number): number =>
  Math.ceil(sizeOfFile(id) / chunkBytes);

/** The length that a piece must have. Only the last chunk may be short. */
export const pieceBytes = (id: FileId, piece: Piece, chunkBytes: number): number =>
  (piece === 'list' ? chunkCount(id, chunkBytes) * HASH_BYTES
    : Math.min(chunkBytes, sizeOfFile(id) - piece * chunkBytes));

/** The SHA-256 that the list must have, in hex. */
export const hashOfList = (id: FileId): string => id.slice(-2 * HASH_BYTES);

/** The SHA-256 that a chunk must have, in hex. */
export const hashOfChunk = (list: Uint8Array, chunk: number): string =>
  bytesToHex(list.subarray(chunk * HASH_BYTES, (chunk + 1) * HASH_BYTES));
