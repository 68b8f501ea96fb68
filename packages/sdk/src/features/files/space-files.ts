/** The files of a space, as the app uses them. */
import { base64 } from '@scure/base';
import { mustBeFunction, mustBeOptions } from '../../api/arguments.js';
import { INSIDES } from '../../api/insides.js';
import type { Space, SpaceInsides } from '../../api/space.js';
import { isReactNative } from '../../drivers/react-native.js';
import type { Done } from '../../drivers/storage/storage.js';
import type { ReadOptions, Waiting } from '../../host/closing.js';
import { spaceClosed } from '../../host/host-errors.js';
import type { AppDefinition, ReadTx } from '../../model/index.js';
import {
  chunkCount, fileIdsIn, fileRules, isFileId, sizeOfFile,
} from '../../protocol/files/file-id.js';
import { errorMessage, OxbowError, type FileId } from '../../protocol/index.js';
import { safeType } from '../../protocol/files/routes.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import type { LiveQuery } from '../../replica/space/live.js';
import type { FileMachine, FileState } from './machine/file-machine.js';
import type { FileAddress } from './machine/file-server.js';
import type { Bytes } from './machine/outputs.js';

/** Options of `files`. */
export interface FilesOptions {
  /**
   * How much room the files of all spaces may take on this device. Beyond that, the least recently
   * used files are removed, unless you keep them or they are not uploaded yet. Default: 500 MB.
   */
  readonly cacheBytes?: number;
}

/** Options of calls that read a file. `timeoutMs` counts only while nothing arrives. */
export interface FileReadOptions extends ReadOptions {
  /**
   * The media type, such as `image/jpeg`. A type that could run a script, such as SVG or HTML,
   * becomes `application/octet-stream`.
   */
  readonly type?: string | undefined;
}

/** What `url` returns. */
export interface FileUrl {
  readonly url: string;
  /**
   * When a server URL expires, in milliseconds since 1970 on this device's clock. Ask for a new URL
   * then. A `blob:` or `data:` URL doesn't expire.
   */
  readonly endsAt?: number;
  /** Frees the memory behind a `blob:` URL, which then no longer works. */
  release(): void;
}

/** A larger file is not fetched for its URL. */
const BLOB_BYTES_MAX = 16 * 1_048_576;
/** Only a person can remove the cause of these. */
const REFUSALS =
  /^(file-too-large|files-(off|quota-used|disk-full)|forbidden|upload-cancelled)$/;

const made = new WeakMap<object, unknown>();

/**
 * Returns the attached files of a space. The same space always gives you the same object.
 *
 * Errors: `files-off` if the app doesn't declare `files`, and `bad-argument`.
 *
 * @example
 * ```ts
 * const photos = files(team, { cacheBytes: 500e6 });
 * const photo = await photos.add(input.files[0]);
 * team.mutate.report({ id, photo });
 * ```
 */
export function files<A extends AppDefinition>(
  space: Space<A>, options: FilesOptions = {},
): Files<A> {
  const usage = 'files(space, { cacheBytes: 500e6 })';
  mustBeOptions(options, usage);
  mustKnowOptions('files', options, { cacheBytes: true });
  const { cacheBytes } = options;
  const insides: SpaceInsides<A> | undefined = Object(space)[INSIDES];
  if (insides === undefined || !((cacheBytes ?? 0) >= 0)) throw badArgument(usage);
  if (!made.has(space)) made.set(space, new Files(space, insides));
  // A component may render once more after its space was closed.
  if (insides.parts.isOpen()) machineOf(insides).setBudget(cacheBytes);
  // reason: the object was made for this space.
  return made.get(space) as Files<A>;
}

/**
 * The attached files of one space. Each file has an ID, a string derived from its content, which
 * you store in a row. All methods throw `bad-argument` if the string is not a file ID, and
 * `space-not-open` if the space is closed.
 */
export class Files<A extends AppDefinition = AppDefinition> {
  readonly #space: Space<A>;
  readonly #insides: SpaceInsides<A>;
  readonly #kept = new Map<object, readonly FileId[]>();
  #isKeepDue = false;

  /** @internal */
  constructor(space: Space<A>, insides: SpaceInsides<A>) {
    this.#space = space;
    this.#insides = insides;
  }

  /**
   * Saves the content on this device, even offline, and returns its ID. The file is then uploaded
   * automatically. A `Blob` is read chunk by chunk, so a large one doesn't need much memory.
   *
   * Errors: `file-too-large`, `file-unreadable`, `store-full`, `store-failed`, `store-unavailable`,
   * `replica-closed`, or the signal's reason.
   */
  async add(content: Blob | Uint8Array | ArrayBuffer, waiting: Waiting = {}): Promise<string> {
    mustKnowOptions('files.add', waiting, { signal: true });
    const { size, byteLength }: { size?: number; byteLength?: number } = Object(content);
    if ((size ?? byteLength) === undefined) throw badArgument('add(blob), or add(bytes)');
    const part = async (from: number, to: number): Promise<Bytes> => {
      if ('size' in content) {
        const slice = content.slice(from, to);
        // React Native's blobs can be read only through a response.
        const readable = typeof slice.arrayBuffer === 'function' ? slice : new Response(slice);
        const bytes = new Uint8Array(await readable.arrayBuffer());
        // Firefox gives what is left of a file that has become shorter on disk.
        if (bytes.length !== to - from) throw new Error('its size has changed');
        return bytes;
      }
      const { buffer, byteOffset } = 'buffer' in content ? content : new Uint8Array(content);
      return new Uint8Array(buffer, byteOffset + from, to - from).slice();
    };
    return this.#wait<FileId>(waiting, (machine, added) => {
      let isOver = false;
      const read = (from: number, to: number, done: Done<Bytes>): void => {
        (isOver ? Promise.reject(new Error('the call has ended')) : part(from, to)).then(
          (value) => done({ ok: true, value }),
          (cause: unknown) => done({ ok: false, error: unreadable(cause) }),
        );
      };
      machine.add(this.#space.id, { size: size ?? byteLength ?? 0, read }, added);
      return () => { isOver = true; };
    });
  }

  /**
   * Copies a file from another space into this one, under the same ID. The bytes come from this
   * device or through a space that is open here. It does nothing if this space already has the
   * file.
   *
   * Errors: the same as for `add` and `bytes`.
   */
  async copyIn(id: string, options: ReadOptions = {}): Promise<void> {
    mustKnowOptions('files.copyIn', options, { timeoutMs: true, signal: true });
    const [file, { timeoutMs = 5_000 }] = [checked(id), options];
    await this.#wait(options, (machine, done) =>
      machine.copyIn(this.#space.id, file, timeoutMs, done));
  }

  /**
   * Stops uploading a file that the user has removed. Take its ID out of your rows first, because
   * while a row refers to it, this does nothing and resolves to false. The bytes are deleted from
   * this device once no update or conflict refers to them. If the removal is rejected, the file is
   * uploaded after all.
   *
   * @example
   * ```ts
   * team.mutate.removePhoto({ id });
   * await photos.cancel(photo);
   * ```
   */
  async cancel(id: string): Promise<boolean> {
    const file = checked(id);
    this.#insides.parts.closing.writeDrafts();
    return this.#wait<boolean>({}, (machine, done) => machine.cancel(this.#space.id, file, done));
  }

  /**
   * Returns a URL for an `<img>`, a `<video>` or a link. If the file is on this device or no larger
   * than 16 MiB, you get a `blob:` URL. Otherwise, you get a server URL, which supports `Range`
   * requests and expires with the token or within an hour. `name` is the file name under which the
   * server's response is saved.
   *
   * In React Native, you get a `data:` URL for up to 16 MiB, and a server URL for any larger file.
   *
   * Errors: the same as for `bytes`.
   */
  async url(
    id: string, options: FileReadOptions & { readonly name?: string | undefined } = {},
  ): Promise<FileUrl> {
    mustKnowOptions('files.url', options, {
      type: true, name: true, timeoutMs: true, signal: true,
    });
    const { type, name, timeoutMs = 5_000, signal } = options;
    // A video as a `data:` URL would use up the memory of a phone.
    const what = { id: checked(id), type, name, isRemote: isReactNative() };
    const remote = sizeOfFile(what.id) > BLOB_BYTES_MAX
      && await this.#wait<FileAddress | undefined>(
        options, (machine, done) => machine.address(this.#space.id, what, timeoutMs, done));
    if (remote) return { ...remote, release: () => undefined };
    if (isReactNative()) {
      const text = base64.encode(await this.bytes(id, { timeoutMs, signal }));
      return { url: `data:${safeType(type)};base64,${text}`, release: () => undefined };
    }
    const url = URL.createObjectURL(await this.blob(id, { type, timeoutMs, signal }));
    return { url, release: () => URL.revokeObjectURL(url) };
  }

  /**
   * Returns the whole file, from this device or from the server. Each chunk is verified against the
   * ID.
   *
   * If nothing arrives for `timeoutMs` (default 5,000), it rejects with `file-missing` if the
   * server doesn't have the file, or `files-unavailable` if the server is unreachable. Other
   * errors: `not-leader` while the space moves to another node, `server-busy`, `file-hash-wrong`,
   * `forbidden`, `files-off`, `replica-closed`, or the signal's reason.
   */
  async bytes(id: string, options: ReadOptions = {}): Promise<Uint8Array<ArrayBuffer>> {
    mustKnowOptions('files.bytes', options, { timeoutMs: true, signal: true });
    const next = this.#reader(id, options);
    // Any writer can put an ID with a huge size into a row, so memory is taken only for real bytes.
    let chunk = await next();
    const whole = new Uint8Array(sizeOfFile(checked(id)));
    for (let at = 0; chunk; chunk = await next()) {
      whole.set(chunk, at);
      at += chunk.length;
    }
    return whole;
  }

  /**
   * Returns the whole file as a `Blob`, which a browser need not keep in memory.
   *
   * Errors: the same as for `bytes`, and `platform-unsupported` in React Native.
   */
  async blob(id: string, options: FileReadOptions = {}): Promise<Blob> {
    mustKnowOptions('files.blob', options, { type: true, timeoutMs: true, signal: true });
    const next = this.#reader(id, options);
    // Browsers can move a `Blob` out of the memory, but no array.
    const parts: Blob[] = [];
    for (let bytes = await next(); bytes; bytes = await next()) parts.push(blobOf(bytes));
    return new Blob(parts, { type: safeType(options.type) });
  }

  /**
   * Streams the file chunk by chunk, using little memory. The stream fails with the errors of
   * `bytes`. The call throws `platform-unsupported` if there is no `ReadableStream`.
   */
  stream(id: string, options: ReadOptions = {}): ReadableStream<Uint8Array<ArrayBuffer>> {
    mustKnowOptions('files.stream', options, { timeoutMs: true, signal: true });
    const next = this.#reader(id, options);
    if (typeof ReadableStream === 'undefined') throw cannotMake('ReadableStream');
    return new ReadableStream({
      pull: async (controller) => {
        const bytes = await next();
        if (bytes === undefined) controller.close();
        else controller.enqueue(bytes);
      },
    });
  }

  /** Where the file is now. Right after `openReplica`, `hereBytes` may still be 0. */
  state(id: string): FileState {
    return machineOf(this.#insides).state(this.#space.id, checked(id));
  }

  /** Calls `fn` whenever `state(id)` changes. Returns a function that unsubscribes. */
  subscribe(id: string, fn: (state: FileState) => void): () => void {
    mustBeFunction(fn, 'subscribe(id, (state) => …)');
    let last = JSON.stringify(this.state(id));
    const look = (): void => {
      const state = this.state(id);
      const before = last;
      last = JSON.stringify(state);
      if (last !== before) fn(state);
    };
    const stops = [this.#space.subscribe(look), this.#space.health.subscribe(look)];
    return this.#insides.untilClosed(() => { for (const stop of stops) stop(); });
  }

  /**
   * Waits until the server has the file, and keeps waiting while the device is offline.
   *
   * It rejects if the server refuses the upload, with `file-too-large`, `files-quota-used`,
   * `files-disk-full`, `files-off` or `forbidden`, although the upload is still
   * retried later. Other errors: `upload-cancelled`, `replica-closed`, or the signal's reason.
   */
  async stored(id: string, waiting: Waiting = {}): Promise<void> {
    mustKnowOptions('files.stored', waiting, { signal: true });
    return this.#wait<void>(waiting, (_machine, done) => {
      const look = ({ server, error }: FileState): void => {
        if (server === 'stored') done({ ok: true, value: undefined });
        else if (error !== undefined && REFUSALS.test(error.code)) {
          done({ ok: false, error: new OxbowError(error.code, error.message) });
        }
      };
      look(this.state(id));
      return this.subscribe(id, look);
    });
  }

  /**
   * Downloads the files that a live query refers to, and keeps them on this device regardless of
   * the cache size. The query returns strings that contain file IDs. Call the returned function to
   * stop. If the space or the page is closed instead, the files stay until the next `keep` in this
   * space.
   *
   * @example
   * ```ts
   * const stop = photos.keep((tx) => tx.report.all().map((row) => row.photo));
   * ```
   */
  keep(query: (tx: ReadTx<A>) => readonly (string | null | undefined)[]): () => void {
    const live: LiveQuery<ReturnType<typeof query>> = this.#space.live(query);
    const look = (): void => this.#keep(live, fileIdsIn(live.get().join(' ')));
    try {
      look();
    } catch (error) {
      live.close();
      throw error;
    }
    live.subscribe(look);
    return () => {
      live.close();
      this.#keep(live, undefined);
    };
  }

  /** Changes of one turn are told together. Otherwise a first query would unkeep the others. */
  #keep(query: object, ids: readonly FileId[] | undefined): void {
    if (ids === undefined) this.#kept.delete(query);
    else this.#kept.set(query, ids);
    if (this.#isKeepDue) return;
    this.#isKeepDue = true;
    const { parts } = this.#insides;
    parts.clock.soon(() => {
      this.#isKeepDue = false;
      if (parts.isOpen()) machineOf(this.#insides).keep(parts.id, [...this.#kept.values()].flat());
    });
  }

  /** The returned function gives the next chunk. */
  #reader(text: string, options: ReadOptions): () => Promise<Bytes | undefined> {
    const id = checked(text);
    const { timeoutMs = 5_000 } = options;
    const count = chunkCount(id, fileRules(this.#insides.parts.app.files ?? {}).chunkBytes);
    let chunk = 0;
    return async () => {
      if (chunk === count) return undefined;
      const what = { space: this.#space.id, id, piece: chunk++ };
      return this.#wait<Bytes>(options, (machine, done) => machine.read(what, timeoutMs, done));
    };
  }

  /**
   * `begin` may return a function, which is called when the wait ends. If the page goes into the
   * back/forward cache, its machine stops, and `begin` is called again with the next one.
   */
  #wait<T>(
    waiting: Waiting, begin: (machine: FileMachine, done: Done<T>) => (() => void) | void,
  ): Promise<T> {
    const { parts: { closing, id, page }, untilClosed } = this.#insides;
    closing.check();
    return closing.race<T>((resolve, reject) => {
      const stop = page.ask((host) => {
        const machine = machineOf(this.#insides);
        return begin(machine, (result) => {
          if (result.ok) resolve(result.value);
          // A page that has lost its store may never get another machine.
          else if (!machine.isStopped || host.storage.loss !== undefined) reject(result.error);
        }) ?? (() => undefined);
      });
      return untilClosed(() => {
        stop();
        // This does nothing if the wait has ended in another way.
        reject(spaceClosed(id));
      });
    }, waiting);
  }
}

function machineOf<A extends AppDefinition>({ parts }: SpaceInsides<A>): FileMachine {
  if (!parts.isOpen()) throw spaceClosed(parts.id);
  const { files: machine } = parts.page.present;
  // reason: only `startFiles` sets this field.
  if (machine !== undefined) return machine as FileMachine;
  throw new OxbowError('files-off', 'This app takes no files. Add `files: {}` to defineApp.');
}

function checked(id: string): FileId {
  if (isFileId(id)) return id;
  throw badArgument('the id that add() has returned');
}

function blobOf(bytes: Bytes): Blob {
  try {
    return new Blob([bytes]);
  } catch (cause) {
    throw cannotMake('Blob', cause);
  }
}

const cannotMake = (kind: string, cause?: unknown): OxbowError => new OxbowError(
  'platform-unsupported', `This runtime can't make a ${kind} from bytes. Use bytes(id).`, { cause },
);

const badArgument = (usage: string): OxbowError =>
  new OxbowError('bad-argument', `A call for files has a wrong argument. Use ${usage}.`);

const unreadable = (cause: unknown): OxbowError => new OxbowError(
  'file-unreadable', `Cannot read the file (${errorMessage(cause)}). Choose it again.`, { cause },
);
