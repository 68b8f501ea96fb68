/**
 * Reads the pieces of files: from this device, or else from a source such as the server. No source
 * is trusted, so each piece is checked against the id. A file is read from its start, and what
 * arrives goes into the cache. So a download that was cut goes on where it stopped.
 */
import { backoffMs } from '../../../protocol/data/backoff.js';
import { OxbowError, type FileId, type Piece, type SpaceId } from '../../../protocol/index.js';
import { pieceBytes } from '../../../protocol/files/file-id.js';
import { fileName, isWhole, type Copies } from './copies.js';
import type { Bytes, Copy, FileOutputs, FilePiece } from './outputs.js';
import { attempt, call, run, Shared, type Task } from './task.js';

/** Where files come from. The server is the first source. */
export interface FileSource {
  /** True if it is worth asking for the file now. */
  has(space: SpaceId, id: FileId): boolean;
  /** True if only asking tells whether the source has a file. Then a failure is no accident. */
  readonly isGuess?: boolean;
  /** The bytes need not be checked. Undefined: the source lacks them. `list`: given for a chunk. */
  get(space: SpaceId, id: FileId, piece: Piece, list?: Bytes): Task<Bytes | undefined>;
}

export interface DownloadParts {
  readonly out: FileOutputs;
  readonly copies: Copies;
  readonly sources: readonly FileSource[];
  readonly chunkBytes: number;
  /** See `FileServer.partsMoved`. */
  partsMoved(): number;
  /** False if the file is not to be cached. */
  fits(space: SpaceId, id: FileId): boolean;
  /** The error for a file that no source has. */
  absent(space: SpaceId, id: FileId): OxbowError;
  newCopy(space: SpaceId): Copy;
  /** Runs a write, and makes room for it if the disk is full. */
  withRoom(write: () => Task<void>): Task<void>;
  sleep(delayMs: number): Task<void>;
  /** `plan` should be called after this time. */
  wake(delayMs: number): void;
}

const PAUSES = { baseMs: 50, maxMs: 1_000 };
const KEPT_RETRY_MS = 15_000;
const GUESS_PAUSES = { baseMs: 1_000, maxMs: KEPT_RETRY_MS };
/** Fewer than the requests that may be under way, so that a file that the user looks at passes. */
const KEPT_AT_ONCE = 2;
const LISTS_MAX = 16;
/** A use is written to disk if the last one is older. */
const USE_MS = 1_000;

export class Downloads {
  readonly #parts: DownloadParts;
  readonly #fetching = new Shared<Bytes>();
  readonly #lists = new Map<FileId, Bytes>();
  readonly #running = new Set<string>();
  readonly #pausedUntil = new Map<string, number>();
  /** How often peers have lacked each kept file. */
  readonly #failedGuesses = new Map<string, number>();
  #wanted = new Set<string>();
  /** The kept files that are still to be fetched, the next one last. */
  #due: (readonly [SpaceId, FileId])[] = [];

  constructor(parts: DownloadParts) {
    this.#parts = parts;
  }

  /** Tries again for `timeoutMs` after a failure. A download that gets further has not failed. */
  *patiently<T>(timeoutMs: number, newTask: () => Task<T>): Task<T> {
    const { out, sleep, partsMoved } = this.#parts;
    let endMs: number | undefined;
    for (let failures = 0; ; failures++) {
      const moved = partsMoved();
      const result = yield* attempt(newTask());
      if (result.ok) return result.value;
      if (result.error.code === 'files-unavailable' && partsMoved() > moved) endMs = undefined;
      endMs ??= out.now() + timeoutMs;
      if (out.now() >= endMs) throw result.error;
      yield* sleep(backoffMs(PAUSES, failures));
    }
  }

  /** Errors: `file-missing`, `file-hash-wrong`, those of the sources and those of the store. */
  *read(space: SpaceId, id: FileId, piece: Piece): Task<Bytes> {
    const known = piece === 'list' && this.#lists.get(id);
    if (known) return known;
    const list = piece === 'list' ? undefined : yield* this.read(space, id, 'list');
    const bytes = (yield* this.#here(space, id, piece, list)) ?? (yield* this.#fetching.get(
      `${fileName(space, id)} ${piece}`, this.#fetch(space, id, piece, list)));
    if (piece !== 'list') return bytes;
    for (const old of [...this.#lists.keys()].slice(0, -LISTS_MAX)) this.#lists.delete(old);
    this.#lists.set(id, bytes);
    return bytes;
  }

  /** Only from this device's copy in this space. */
  *readHere({ space, id, piece }: FilePiece): Task<Bytes | undefined> {
    const list = yield* this.#here(space, id, 'list');
    return list && piece !== 'list' ? yield* this.#here(space, id, piece, list) : list;
  }

  /** `lacking`: all files that `keep` names, and that are not here. */
  plan(lacking: readonly (readonly [SpaceId, FileId])[]): void {
    const { out, sources, wake } = this.#parts;
    const due = lacking.filter(([space, id]) => sources.some((source) => source.has(space, id)));
    this.#wanted = new Set(due.map(([space, id]) => fileName(space, id)));
    for (const [name, untilMs] of this.#pausedUntil) {
      if (untilMs > out.now() && this.#wanted.has(name)) wake(untilMs - out.now());
      else this.#pausedUntil.delete(name);
    }
    for (const name of this.#failedGuesses.keys()) {
      if (!this.#wanted.has(name)) this.#failedGuesses.delete(name);
    }
    this.#due = due.reverse();
    this.#fetchKept();
  }

  #fetchKept(): void {
    const { out, sources, wake } = this.#parts;
    while (this.#running.size < KEPT_AT_ONCE) {
      const next = this.#due.pop();
      if (next === undefined) return;
      const name = fileName(...next);
      if (this.#running.has(name) || this.#pausedUntil.has(name)) continue;
      this.#running.add(name);
      // Files that no peer has must not hold up the others. But a peer may have one in a moment.
      const isGuess = sources.find((source) => source.has(...next))?.isGuess === true;
      run(this.#complete(...next, isGuess ? 0 : PAUSES.maxMs), (result) => {
        this.#running.delete(name);
        let pauseMs = KEPT_RETRY_MS;
        if (isGuess && !result.ok) {
          const failures = this.#failedGuesses.get(name) ?? 0;
          this.#failedGuesses.set(name, failures + 1);
          pauseMs = backoffMs(GUESS_PAUSES, failures);
        }
        this.#pausedUntil.set(name, out.now() + pauseMs);
        if (!result.ok && result.error.code === 'file-hash-wrong') out.report(result.error);
        wake(pauseMs);
        this.#fetchKept();
      });
    }
  }

  /** Ends early if a chunk cannot be saved. */
  *#complete(space: SpaceId, id: FileId, timeoutMs: number): Task<void> {
    const { copies, chunkBytes } = this.#parts;
    for (let last = -1; this.#wanted.has(fileName(space, id));) {
      const copy = copies.of(space, id);
      const chunk = (copy?.bytes ?? 0) / chunkBytes;
      if (isWhole(copy) || chunk <= last) return;
      yield* this.patiently(timeoutMs, () => this.read(space, id, last = chunk));
    }
  }

  *#here(space: SpaceId, id: FileId, piece: Piece, list?: Bytes): Task<Bytes | undefined> {
    const { out, copies, chunkBytes } = this.#parts;
    const copy = copies.of(space, id);
    if (!copy || copy.bytes <= (piece === 'list' ? 0 : piece * chunkBytes)) return undefined;
    const usedAt = out.wallNow();
    if (piece === 0 && usedAt - copy.usedAt > USE_MS) copies.change(copy.place, { usedAt });
    // If this copy is gone, a second one may have replaced it.
    return (yield* copies.get({ ...copy, id }, piece, list)) ?? (copies.all.has(copy.place)
      ? undefined : yield* this.#here(space, id, piece, list));
  }

  *#fetch(space: SpaceId, id: FileId, piece: Piece, list?: Bytes): Task<Bytes> {
    const { out, copies, sources, chunkBytes, absent, withRoom } = this.#parts;
    let error = absent(space, id);
    for (const source of sources) {
      if (!source.has(space, id)) continue;
      const got = yield* attempt(source.get(space, id, piece, list));
      if (!got.ok) ({ error } = got);
      const bytes = got.ok ? got.value : undefined;
      if (bytes === undefined) continue;
      const isRight = bytes.length === pieceBytes(id, piece, chunkBytes)
        && (yield* copies.isRight(id, piece, bytes, list));
      if (!isRight) {
        error = hashWrong(id);
        continue;
      }
      if (list === undefined || piece === 'list') return bytes;
      // The caller gets the bytes even if the cache cannot take them.
      const save = (): Task<void> => this.#save({ space, id }, piece, bytes, list);
      const saved = yield* attempt(withRoom(save));
      if (!saved.ok && saved.error.code !== 'store-lost') out.report(saved.error);
      return bytes;
    }
    throw error;
  }

  *#save(
    { space, id }: Omit<FilePiece, 'piece'>, chunk: number, bytes: Bytes, list: Bytes,
  ): Task<void> {
    const { out, copies, chunkBytes, fits, newCopy } = this.#parts;
    const known = copies.of(space, id);
    if ((known?.bytes ?? 0) !== chunk * chunkBytes || !fits(space, id)) return;
    const copy = known ?? { ...newCopy(space), id };
    const { place } = copy;
    if (known === undefined) yield* copies.make(copy);
    if (chunk === 0) yield* copies.put(place, 'list', list);
    yield* copies.put(place, chunk, bytes);
    const change = { bytes: copy.bytes + bytes.length, usedAt: out.wallNow() };
    yield* call<void>((done) => copies.change(place, change, done));
  }
}

const hashWrong = (id: FileId): OxbowError => new OxbowError(
  'file-hash-wrong', `The bytes that have arrived are not those of ${id}. Check the proxies.`,
);
