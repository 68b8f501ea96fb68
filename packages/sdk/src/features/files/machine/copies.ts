/**
 * The files on this device. All tabs use one store directly, so that no bytes travel between them.
 * Each tab has the notes of all copies in memory, and tells the others what it changes. A piece is
 * written before the note that counts it, and is checked whenever it is read.
 */
import { bytesToHex } from '@noble/hashes/utils.js';
import { hashOfChunk, hashOfList, sizeOfFile } from '../../../protocol/files/file-id.js';
import { OxbowError, type FileId, type Piece, type SpaceId } from '../../../protocol/index.js';
import type { Bytes, Copy, FileOutputs, FileMessage, Move } from './outputs.js';
import { call, type Done, type Task } from './task.js';

export type NamedCopy = Copy & { readonly id: FileId };
export type MoveNote = Copy & { readonly move: Move };

export const hasId = (copy: Copy): copy is NamedCopy => copy.id !== undefined;

export const isWhole = (copy: Copy | undefined): copy is NamedCopy =>
  copy?.id !== undefined && copy.bytes === sizeOfFile(copy.id);

export const fileName = (space: SpaceId, id: FileId | undefined): string => `${space} ${id}`;

export class Copies {
  /** By their places. */
  readonly all = new Map<string, Copy>();
  /** The notes of moves, by the `fileName` of the copy that is due. */
  readonly moves = new Map<string, MoveNote>();
  readonly #out: FileOutputs;
  readonly #tell: (message: FileMessage) => void;
  /** The place of the best copy of each file. */
  readonly #best = new Map<string, string>();
  /** The places of all copies of each file. */
  readonly #places = new Map<string, Set<string>>();
  #deletions = 0;

  constructor(out: FileOutputs, tell: (message: FileMessage) => void) {
    this.#out = out;
    this.#tell = tell;
  }

  /** True while the store still has bytes of a copy that was removed. */
  get isDeleting(): boolean {
    return this.#deletions > 0;
  }

  /** If a file was added twice, or two tabs have fetched it, this is the copy that stays. */
  of(space: SpaceId, id: FileId | undefined): Copy | undefined {
    return this.all.get(this.#best.get(fileName(space, id)) ?? '');
  }

  /** The bytes of all copies of a file. */
  bytesOf(space: SpaceId, id: FileId): number {
    const places = [...this.#places.get(fileName(space, id)) ?? []];
    return places.reduce((sum, place) => sum + (this.all.get(place)?.bytes ?? 0), 0);
  }

  /** The `fileName` of each source of a move. It is cached, so a download survives a cut. */
  moving(): ReadonlySet<string> {
    return new Set([...this.moves.values()].map(({ move }) => fileName(move.from, move.id)));
  }

  reset(notes: readonly string[]): void {
    this.all.clear();
    this.moves.clear();
    this.#best.clear();
    this.#places.clear();
    for (const note of notes) {
      const copy = readNote(note);
      if (copy !== undefined) this.#set(copy);
    }
  }

  hear(message: FileMessage): void {
    if (message.kind === 'gone') {
      const gone = this.all.get(message.place);
      this.all.delete(message.place);
      if (gone !== undefined) this.#forget(gone);
      // Each tab deletes the copy, because a write of its own may have crossed this message.
      this.#deletions++;
      this.#out.store.remove(message.place, (result) => {
        this.#deletions--;
        this.#reportFailure(result);
      });
    } else if (message.kind === 'made' || message.kind === 'changed') {
      const { copy } = message;
      const known = this.all.get(copy.place);
      if (message.kind === 'changed' && known === undefined) return;
      this.#set({ ...copy, bytes: Math.max(copy.bytes, known?.bytes ?? 0) });
    }
  }

  /** The copy counts only when its note is on disk, because it may replace another one. */
  *make(copy: Copy): Task<void> {
    yield* call<void>((done) => this.#out.store.note(copy.place, JSON.stringify(copy), done));
    this.#tell({ kind: 'made', copy });
  }

  /** Like `make`, for a note that counts immediately. */
  note(copy: Copy): void {
    this.#tell({ kind: 'made', copy });
    this.#out.store.note(copy.place, JSON.stringify(copy), this.#reportFailure);
  }

  change(place: string, change: Partial<Copy>, done = this.#reportFailure): void {
    const known = this.all.get(place);
    if (known === undefined) return done({ ok: true, value: undefined });
    const copy = { ...known, ...change };
    this.#tell({ kind: 'changed', copy });
    this.#out.store.note(place, JSON.stringify(copy), done);
  }

  remove(place: string): void {
    this.#tell({ kind: 'gone', place });
  }

  /** Errors: `store-lost` if the copy was removed, and those of the store. */
  *put(place: string, piece: Piece, bytes: Bytes): Task<void> {
    const mustExist = (): void => {
      if (this.all.has(place)) return;
      throw new OxbowError('store-lost', 'The file was deleted while it was written. Add it again.');
    };
    mustExist();
    yield* call<void>((done) => this.#out.store.put(place, piece, bytes, done));
    mustExist();
  }

  /** Undefined if the piece is lost or damaged. The copy is removed then. */
  *get(copy: NamedCopy, piece: Piece, list?: Bytes): Task<Bytes | undefined> {
    const { place, id, space } = copy;
    const bytes = yield* call<Bytes | undefined>((done) => this.#out.store.get(place, piece, done));
    // A chunk was hashed before it was stored. Only the list ties the copy to its id.
    const check = bytes && piece !== 'list' ? this.#out.store.checkOf?.(bytes) : undefined;
    if (check?.isIntact === true) return bytes;
    if (bytes !== undefined && (yield* this.isRight(id, piece, bytes, list))) {
      check?.confirm();
      return bytes;
    }
    if (this.all.get(place)?.isUnsent === true) this.#out.report(damaged(space, id));
    this.remove(place);
    return undefined;
  }

  /** `list`: needed for a chunk. */
  *isRight(id: FileId, piece: Piece, bytes: Bytes, list = new Uint8Array()): Task<boolean> {
    const hash = yield* call<Uint8Array>((done) => this.#out.sha256(bytes, done));
    return bytesToHex(hash) === (piece === 'list' ? hashOfList(id) : hashOfChunk(list, piece));
  }

  #set(copy: Copy): void {
    const { place, space, id, move } = copy;
    this.all.set(place, copy);
    if (move !== undefined) this.moves.set(fileName(space, move.id), { ...copy, move });
    if (id === undefined) return;
    const name = fileName(space, id);
    this.#places.set(name, (this.#places.get(name) ?? new Set<string>()).add(place));
    if (compare(this.of(space, id) ?? copy, copy) <= 0) this.#best.set(name, place);
  }

  #forget({ place, space, id, move }: Copy): void {
    const due = fileName(space, move?.id);
    if (this.moves.get(due)?.place === place) this.moves.delete(due);
    const name = fileName(space, id);
    const places = this.#places.get(name) ?? new Set();
    places.delete(place);
    if (places.size === 0) this.#places.delete(name);
    if (this.#best.get(name) !== place) return;
    this.#best.delete(name);
    for (const other of places) {
      const copy = this.all.get(other);
      if (copy !== undefined) this.#set(copy);
    }
  }

  /** A later change writes the note again. If none does, the next start decides anew. */
  readonly #reportFailure: Done<void> = (result) => {
    if (!result.ok) this.#out.report(result.error);
  };
}

export const damaged = (space: SpaceId, id: FileId | undefined): OxbowError => new OxbowError(
  'file-damaged',
  `This device has lost the file ${id} of '${space}' before the server had it. Add it again.`,
);

/** Negative if `b` is better. The newer copy wins, so adding a file again repairs it. */
const compare = (a: Copy, b: Copy): number =>
  a.bytes - b.bytes || Number(a.isUnsent ?? 0) - Number(b.isUnsent ?? 0)
  || a.usedAt - b.usedAt;

function readNote(note: string): Copy | undefined {
  try {
    // reason: only this class writes notes.
    return JSON.parse(note) as Copy;
  } catch {
    // One damaged note must not make all other files unreadable.
    return undefined;
  }
}
