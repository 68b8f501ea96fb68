/**
 * The files of one node. The leader of a space says which files exist, as the master of GFS does,
 * and `FileCopies` has the bytes. This class joins the two. The bytes never enter the log.
 */
import {
  hashOfChunk, hashOfList, OxbowError, type FileId, type Piece, type SpaceId,
} from '@oxbow/sdk/internal';
import type { Done, Found } from './chunk-store.js';
import type { FileCopies, PlacedFile } from './file-copies.js';
import type { AskLeader, FileParts } from './file-parts.js';
import { inTurn } from './in-turn.js';

/** No list is longer than a chunk, and that of a file of 1 GiB has 32 KiB. */
const LISTS_BYTES_MAX = 4 * 1_048_576;
const LISTS_MAX = 1_024;
const ABSENT = 'Rows refer to files that this space does not have. A device may still upload them. If the rows came ' +
  'from another space, call copyIn before that space deletes the files.';

export class FileService {
  readonly copies: FileCopies;
  readonly ask: AskLeader;
  readonly #parts: FileParts;
  /** The lists that were read last. Each chunk is checked against one. */
  readonly #lists = new Map<FileId, Uint8Array>();
  #listsBytes = 0;

  constructor(parts: FileParts, copies: FileCopies) {
    this.#parts = parts;
    this.copies = copies;
    this.ask = parts.ask;
  }

  /** Gets a checked piece from any node. Undefined without an error: no node has it. */
  read(file: PlacedFile, piece: Piece, done: Found<Uint8Array>): void {
    this.hashOf(file, piece, (hash, error) =>
      (hash === undefined ? done(undefined, error) : this.#get(file, piece, hash, done)));
  }

  /** The SHA-256 that a piece must have. Undefined without an error: no node has the list. */
  hashOf(file: PlacedFile, piece: Piece, done: Found<string>): void {
    const { id } = file;
    if (piece === 'list') return done(hashOfList(id));
    const known = this.#lists.get(id);
    if (known !== undefined) return done(hashOfChunk(known, piece));
    this.#get(file, 'list', hashOfList(id), (list, error) => {
      if (list !== undefined) this.#remember(id, list);
      done(list && hashOfChunk(list, piece), error);
    });
  }

  /** Finds the pieces that are missing. If none is, the file is `stored` when `done` is called. */
  complete(file: PlacedFile, done: Found<readonly Piece[]>): void {
    const { space, id, place } = file;
    this.copies.missing(file, (missing, error) => {
      if (missing?.length !== 0) return done(missing, error);
      this.ask(space, { kind: 'set', id, place, state: 'stored' }, (answer) => {
        if ('code' in answer) done(undefined, new OxbowError(answer.code, answer.message));
        else if (answer.files[0]?.place === place) done(missing);
        else done(undefined, new OxbowError('file-missing', 'The file was deleted meanwhile.'));
      });
    });
  }

  /**
   * Collects the garbage of a space, and sweeps it. `isAtOnce`: without the grace time. `done` gets
   * the time from which it may find more although the space has not changed.
   */
  collect(space: SpaceId, isAtOnce: boolean, done: Found<number>): void {
    this.ask(space, { kind: 'collect', isAtOnce }, (answer) => {
      if ('code' in answer) return done(undefined, new OxbowError(answer.code, answer.message));
      const files = answer.absent?.join(' ');
      if (files) this.#parts.log('warn', 'files-absent', { space, files, message: ABSENT });
      const end: Done = (error) => done(error ? undefined : answer.dueAt ?? Infinity, error);
      this.sweep(space, (error) => {
        if (error !== undefined) return end(error);
        // A device may have gone for good after its last chunk, or a lost folder has come back.
        inTurn(answer.files, ({ id, place }, next) =>
          this.complete({ space, id, place }, (_, failure) => next(failure)), end);
      });
    });
  }

  /** See `FileCopies.sweep`. */
  sweep(space: SpaceId, done: Done): void {
    this.copies.sweep(space, done);
  }

  #get(file: PlacedFile, piece: Piece, hash: string, done: Found<Uint8Array>): void {
    this.copies.get(file, piece, hash, (bytes, error) => {
      if (bytes === undefined && error === undefined) this.#maybeLost(file, piece, done);
      else done(bytes, error);
    });
  }

  /** Sets a `stored` file back to `coming`, so that the devices that have it upload it again. */
  #maybeLost(file: PlacedFile, piece: Piece, done: Found<Uint8Array>): void {
    const { space, id, place } = file;
    this.ask(space, { kind: 'find', id }, (answer) => {
      const [row] = 'code' in answer ? [] : answer.files;
      if (row?.place !== place || row.state !== 'stored') return done(undefined);
      // The piece may have come since it was missed, and completed the file.
      this.copies.missing(file, (missing, error) => {
        if (missing?.includes(piece) !== true) return done(undefined, error);
        this.#parts.log('error', 'file-lost', { space, file: id, piece });
        this.ask(space, { kind: 'set', id, place, state: 'coming' }, () => done(undefined));
      });
    });
  }

  #remember(id: FileId, list: Uint8Array): void {
    if (this.#lists.has(id)) return;
    this.#lists.set(id, list);
    this.#listsBytes += list.length;
    for (const [oldest, { length }] of this.#lists) {
      if (this.#lists.size <= LISTS_MAX && this.#listsBytes <= LISTS_BYTES_MAX) return;
      this.#lists.delete(oldest);
      this.#listsBytes -= length;
    }
  }
}
