/** The copies of files if all nodes share one store, such as a bucket. */
import { chunkCount, OxbowError, type Piece, type SpaceId } from '@oxbow/sdk/internal';
import type { ChunkStore, Done, Found } from './chunk-store.js';
import type { FileCopies, PlacedFile } from './file-copies.js';
import type { FileParts } from './file-parts.js';
import { inTurn } from './in-turn.js';

const PLACES_PER_REQUEST = 10_000;

export class OneStore implements FileCopies {
  readonly #parts: FileParts;

  constructor(parts: FileParts) {
    this.#parts = parts;
  }

  put(file: PlacedFile, piece: Piece, bytes: Uint8Array, done: Done): void {
    this.#parts.store.put(file, piece, bytes, done);
  }

  get(file: PlacedFile, piece: Piece, hash: string, done: Found<Uint8Array>): void {
    const { store, sha256, log } = this.#parts;
    store.get(file, piece, (bytes, error) => {
      if (bytes === undefined || sha256(bytes) === hash) return done(bytes, error);
      log('error', 'chunk-damaged', { space: file.space, place: file.place, piece });
      // It then counts as missing, so a device that has the file sends it again.
      store.delete(file, piece, (failure) => done(undefined, failure));
    });
  }

  missing(file: PlacedFile, done: Found<readonly Piece[]>): void {
    const { store, rules: { chunkBytes } } = this.#parts;
    store.pieces(file, (pieces, error) => {
      if (pieces === undefined) return done(undefined, error);
      const present = new Set(pieces);
      const all: Piece[] = ['list', ...Array<never>(chunkCount(file.id, chunkBytes)).keys()];
      done(all.filter((piece) => !present.has(piece)));
    });
  }

  sweep(space: SpaceId, done: Done): void {
    this.#parts.store.places(space, (places, error) =>
      (places === undefined ? done(error) : deleteUnused(this.#parts, space, places, done)));
  }

  spaces(done: Found<readonly SpaceId[]>): void {
    this.#parts.store.spaces(done);
  }
}

interface Deleting extends Pick<FileParts, 'ask' | 'generation'> {
  readonly store: Pick<ChunkStore, 'deleteFolder'>;
}

/** Deletes those of these folders that the leader finds unused. */
export function deleteUnused(
  { ask, store, generation }: Deleting,
  space: SpaceId, all: readonly string[], done: Done,
): void {
  const slices = Array.from({ length: Math.ceil(all.length / PLACES_PER_REQUEST) }, (_, at) =>
    all.slice(at * PLACES_PER_REQUEST, (at + 1) * PLACES_PER_REQUEST));
  inTurn(slices, (places, next) => ask(space, { kind: 'unused', places }, (answer) => {
    if ('code' in answer) return next(new OxbowError(answer.code, answer.message));
    const { places: unused = [] } = answer;
    const deleteAll = (): void =>
      inTurn(unused, (place, gone) => store.deleteFolder({ space, place }, gone), next);
    if (generation === undefined || unused.length === 0) return deleteAll();
    generation.mustBeOriginal((error) => (error === undefined ? deleteAll() : next(error)));
  }), done);
}
