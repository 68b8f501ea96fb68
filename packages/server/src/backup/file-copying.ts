/**
 * Copies the bytes of files for backups, restores and exports. A folder never changes, because each
 * upload has a place of its own. So a copy skips what its target has already, and one that was cut
 * goes on where it ended. Each piece that is read is checked against the id of its file.
 */
import { hash } from 'node:crypto';
import {
  HASH_BYTES, hashOfChunk, hashOfList, OxbowError, type Piece, type SpaceId,
} from '@oxbow/sdk/internal';
import type { ChunkStore, Found } from '../files/chunk-store.js';
import type { PlacedFile } from '../files/file-copies.js';
import { inParallel } from './in-parallel.js';

/** Gets a piece, which may be damaged. Undefined: this place lacks it. */
export type PieceSource<F = PlacedFile> =
  (file: F, piece: Piece) => Promise<Uint8Array | undefined>;

export interface FilesCopied<F> {
  /** How many files were whole in the target before. */
  readonly kept: number;
  readonly copied: number;
  readonly missing: readonly { readonly file: F; readonly why: string }[];
}

/** After so many errors in a row, the cause is not in single files. */
const FAILURES_MAX = 32;

export const sourceOf = (store: ChunkStore): PieceSource => (file, piece) =>
  called((done) => store.get(file, piece, done));

export function called<T>(call: (done: Found<T>) => void): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    call((value, error) => (error === undefined ? resolve(value) : reject(error)));
  });
}

export const changed = (call: (done: (error?: OxbowError) => void) => void): Promise<unknown> =>
  called((done) => call((error) => done(undefined, error)));

/** `tell` gets the size of each piece that was written. Errors: as `forAllFiles`. */
export function copyFiles<F extends PlacedFile>(
  files: readonly F[], from: readonly PieceSource[], to: ChunkStore, tell: (bytes: number) => void,
): Promise<FilesCopied<F>> {
  return forAllFiles(files, async (file) => {
    const present = new Set(await called<readonly Piece[]>((done) => to.pieces(file, done)));
    const put = async (piece: Piece, bytes: Uint8Array): Promise<void> => {
      await changed((done) => to.put(file, piece, bytes, done));
      tell(bytes.length);
    };
    const listHash = hashOfList(file.id);
    const own = present.has('list')
      ? await rightPiece([sourceOf(to)], file, 'list', listHash) : undefined;
    const list = own ?? await mustRead(from, file, 'list', listHash);
    if (own === undefined) await put('list', list);
    const lacking = chunksOf(list).filter((chunk) => !present.has(chunk));
    for (const chunk of lacking) {
      await put(chunk, await mustRead(from, file, chunk, hashOfChunk(list, chunk)));
    }
    return own === undefined || lacking.length > 0 ? 'copied' : 'kept';
  });
}

/**
 * Reads all of a file in `store` through `read`, and replaces each missing or damaged piece for
 * which the originals have the right bytes. Errors: `file-missing`, and those of store and sources.
 */
export async function checkFile(
  file: PlacedFile, store: ChunkStore, read: PieceSource, originals: readonly PieceSource[],
): Promise<'kept' | 'copied'> {
  let outcome: 'kept' | 'copied' = 'kept';
  async function check(piece: Piece, wanted: string): Promise<Uint8Array> {
    const present = await rightPiece([read], file, piece, wanted);
    if (present !== undefined) return present;
    const original = await mustRead(originals, file, piece, wanted);
    await changed((done) => store.put(file, piece, original, done));
    outcome = 'copied';
    return mustRead([read], file, piece, wanted);
  }
  const list = await check('list', hashOfList(file.id));
  for (const chunk of chunksOf(list)) await check(chunk, hashOfChunk(list, chunk));
  return outcome;
}

/** The chunks of a file in order. Errors: `file-missing`, and those of the sources. */
export async function* readFile<F extends Pick<PlacedFile, 'id'>>(
  file: F, from: readonly PieceSource<F>[],
): AsyncGenerator<Uint8Array> {
  const list = await mustRead(from, file, 'list', hashOfList(file.id));
  for (const chunk of chunksOf(list)) {
    yield await mustRead(from, file, chunk, hashOfChunk(list, chunk));
  }
}

/**
 * Goes on if a file is missing or damaged (`file-missing`), and stops at any other error. A file
 * that cannot be read or written is not missing, and an operator who took it for that would give
 * it up.
 */
export async function forAllFiles<F>(
  files: readonly F[], task: (file: F) => Promise<'kept' | 'copied'>,
): Promise<FilesCopied<F>> {
  const counts = { kept: 0, copied: 0 };
  const missing: { file: F; why: string }[] = [];
  // The error is thrown only when no task writes any more.
  const failures: unknown[] = [];
  await inParallel(files, async (file) => {
    if (failures.length > 0) return;
    try {
      const outcome = await task(file);
      counts[outcome] += 1;
    } catch (error) {
      const isMissing = error instanceof OxbowError && error.code === 'file-missing';
      if (isMissing) missing.push({ file, why: error.message });
      else failures.push(error);
    }
  });
  if (failures.length > 0) throw failures[0];
  return { ...counts, missing };
}

/**
 * Reports a file that the server cannot read as missing, with the cause, so that one bad sector
 * cannot keep all other files out of a backup. The backup does lack that file.
 */
export function skippingUnreadable(source: PieceSource): PieceSource {
  let failuresInRow = 0;
  return async (file, piece) => {
    try {
      const bytes = await source(file, piece);
      failuresInRow = 0;
      return bytes;
    } catch (cause) {
      failuresInRow += 1;
      if (!(cause instanceof OxbowError) || failuresInRow >= FAILURES_MAX) throw cause;
      throw new OxbowError('file-missing', `It could not be read. ${cause.message}`, { cause });
    }
  };
}

/** Returns how many folders it has deleted. Errors: those of the store. */
export async function deleteFolders(
  store: ChunkStore, space: SpaceId, isKept: (place: string) => boolean,
): Promise<number> {
  const places = await called<readonly string[]>((done) => store.places(space, done)) ?? [];
  const unused = places.filter((place) => !isKept(place));
  for (const place of unused) await changed((done) => store.deleteFolder({ space, place }, done));
  return unused.length;
}

const chunksOf = (list: Uint8Array): number[] =>
  Array.from({ length: list.length / HASH_BYTES }, (_, chunk) => chunk);

async function mustRead<F>(
  from: readonly PieceSource<F>[], file: F, piece: Piece, hash: string,
): Promise<Uint8Array> {
  const bytes = await rightPiece(from, file, piece, hash);
  if (bytes !== undefined) return bytes;
  const what = piece === 'list' ? 'Its list' : `Chunk ${piece}`;
  throw new OxbowError('file-missing', `${what} is missing or damaged.`);
}

async function rightPiece<F>(
  from: readonly PieceSource<F>[], file: F, piece: Piece, wanted: string,
): Promise<Uint8Array | undefined> {
  for (const source of from) {
    const bytes = await source(file, piece);
    if (bytes && hash('sha256', bytes) === wanted) return bytes;
  }
  return undefined;
}
