/**
 * The kept files on this node's disk, one for each space, user and replica. Only their names and
 * versions are in memory. Changes run one after the other, so a file is never deleted or replaced
 * on the strength of an older version.
 */
import {
  decodeStoredFile, OxbowError,
  type FoundFile, type KeptOwner, type NameAndVersion, type SpaceId, type StoredFile,
} from '@oxbow/sdk/internal';
import type { Folder } from '../files/chunk-store.js';
import { inTurn } from '../files/in-turn.js';
import { unavailable, type KeepRefusal, type Surroundings } from './surroundings.js';

export interface Shelved {
  readonly space: SpaceId;
  readonly name: string;
  readonly version: number;
  readonly owner: KeptOwner;
  readonly bytes: number;
}

type Place = Pick<Shelved, 'space' | 'name'>;

/** The version of the format stands in the name of a file's folder. Others are left alone. */
const FORMAT = '1-';
const LOAD_AGAIN_MS = 5_000;

export class Shelf {
  readonly #around: Surroundings;
  readonly #spaces = new Map<SpaceId, Map<string, Shelved>>();
  readonly #bytesByUser = new Map<string, number>();
  #bytes = 0;
  #count = 0;
  #isLoaded = false;
  #isStopped = false;
  #cancelLoad: (() => void) | undefined;
  /** The first one is running. */
  readonly #changes: ((next: () => void) => void)[] = [];
  #waitingBytes = 0;
  /** The code of the last trouble. Devices try again and again, so it is logged only once. */
  #trouble: string | undefined;

  constructor(around: Surroundings) {
    this.#around = around;
  }

  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  get figures(): { readonly files: number; readonly bytes: number } {
    return { files: this.#count, bytes: this.#bytes };
  }

  get all(): readonly Shelved[] {
    return [...this.#spaces.values()].flatMap((files) => [...files.values()]);
  }

  of(space: SpaceId): readonly Shelved[] {
    return [...this.#spaces.get(space)?.values() ?? []];
  }

  /** Reads all files that are on the disk. Until then the node takes no new ones. */
  start(): void {
    const { store, clock } = this.#around;
    const loadSpace = (space: SpaceId, done: (error?: OxbowError) => void): void =>
      store.places(space, (places = [], error) => {
        if (error !== undefined) return done(error);
        const names = places.filter((place) => place.startsWith(FORMAT)).sort()
          .map((place) => place.slice(FORMAT.length));
        inTurn(names, (name, next) => this.#load(space, name, next), done);
      });
    const end = (error?: OxbowError): void => {
      this.#isLoaded = error === undefined;
      if (error === undefined || this.#isStopped) return;
      this.#failed(error);
      this.#cancelLoad = clock.after(LOAD_AGAIN_MS, () => this.start());
    };
    store.spaces((spaces = [], error) =>
      (error === undefined ? inTurn([...spaces].sort(), loadSpace, end) : end(error)));
  }

  #load(space: SpaceId, name: string, done: (error?: OxbowError) => void): void {
    const { store } = this.#around;
    if (this.#isStopped) return;
    this.#read({ space, name }, (found, bytes) => {
      if (found instanceof OxbowError) return done(found);
      if (found === undefined) return store.deleteFolder(folderOf({ space, name }), done);
      this.#note({ space, name, version: found.version, owner: found.owner, bytes });
      done();
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelLoad?.();
  }

  /** Calls `done` without a refusal when this version or a later one is on the disk. */
  put(stored: StoredFile, done: (refusal?: KeepRefusal) => void): void {
    const { limits, utf8, name: node } = this.#around;
    if (!this.#isLoaded) return done(unavailable(`${node} has not read its kept files yet.`));
    const bytes = utf8.encode(JSON.stringify(stored));
    const size = this.#sizeOf(bytes);
    if (this.#waitingBytes + size > limits.waitingBytesMax) {
      return done(unavailable(`Too many files wait for the disk of ${node}.`));
    }
    this.#waitingBytes += size;
    this.#change((next) => {
      const end = (refusal?: KeepRefusal): void => {
        this.#waitingBytes -= size;
        done(refusal);
        next();
      };
      const former = this.#get(stored);
      if (former !== undefined && former.version >= stored.version) return end();
      const full = this.#whyFull(stored.owner.user, size - (former?.bytes ?? 0));
      if (full !== undefined) return end(full);
      this.#write(stored, bytes, end);
    });
  }

  #whyFull(user: string, more: number): KeepRefusal | undefined {
    const { limits: { userBytesMax, nodeBytesMax }, name: node } = this.#around;
    if ((this.#bytesByUser.get(user) ?? 0) + more > userBytesMax) {
      return { code: 'keep-full', message: `${node} keeps at most ${userBytesMax} bytes of one user.` };
    }
    if (this.#bytes + more <= nodeBytesMax) return undefined;
    const message = `${node} keeps at most ${nodeBytesMax} bytes of updates.`;
    this.#failed({ code: 'keep-full', message });
    return { code: 'keep-full', message };
  }

  #write(stored: StoredFile, bytes: Uint8Array, done: (refusal?: KeepRefusal) => void): void {
    const { store, count, name: node } = this.#around;
    const { space, name, version, owner } = stored;
    store.put(folderOf(stored), 0, bytes, (error) => {
      if (error !== undefined) {
        this.#failed(error);
        // The error names paths, which are not for clients.
        return done(error.code === 'files-disk-full'
          ? { code: 'keep-full', message: `The disk of ${node} is full.` }
          : unavailable(`${node} cannot write to its disk.`));
      }
      this.#trouble = undefined;
      this.#note({ space, name, version, owner, bytes: this.#sizeOf(bytes) });
      count('kept_writes');
      done();
    });
  }

  /** Finds a file of which `have` names no version, or an earlier one. */
  find(space: SpaceId, have: readonly NameAndVersion[], done: (found?: FoundFile) => void): void {
    const versions = new Map(have);
    const wanted = this.of(space).find(({ name, version }) => version > (versions.get(name) ?? -1));
    if (wanted === undefined) return done();
    this.read(wanted, (stored) =>
      done(stored && { space, name: stored.name, version: stored.version, file: stored.file }));
  }

  /** The file may be newer than `shelved` by now. Undefined: it is gone, or cannot be read. */
  read(shelved: Shelved, done: (stored?: StoredFile) => void): void {
    this.#read(shelved, (found) => {
      if (found === undefined) return this.shrink(shelved, undefined, () => done());
      if (!(found instanceof OxbowError)) return done(found);
      this.#failed(found);
      done();
    });
  }

  #read(
    at: Place, done: (found: StoredFile | OxbowError | undefined, bytes: number) => void,
  ): void {
    this.#around.store.get(folderOf(at), 0, (bytes, error) =>
      (bytes === undefined ? done(error, 0) : done(this.#decode(at, bytes), this.#sizeOf(bytes))));
  }

  #decode({ space, name }: Place, bytes: Uint8Array): StoredFile | undefined {
    try {
      const stored = decodeStoredFile(this.#around.utf8.decode(bytes));
      if (stored.space === space && stored.name === name) return stored;
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
    }
    this.#around.log('error', 'kept-file-damaged', { space, name });
    return undefined;
  }

  /**
   * Replaces a file by what is left of it, or deletes it. Does nothing if a later version has
   * arrived meanwhile. `done` gets false if the disk has failed.
   */
  shrink(
    read: Pick<Shelved, 'space' | 'name' | 'version'>, rest: StoredFile | undefined,
    done: (isDone: boolean) => void,
  ): void {
    const { store, utf8 } = this.#around;
    this.#change((next) => {
      const end = (isDone: boolean): void => {
        done(isDone);
        next();
      };
      const present = this.#get(read);
      if (present === undefined || present.version > read.version) return end(true);
      if (rest !== undefined) {
        return this.#write(rest, utf8.encode(JSON.stringify(rest)), (refusal) => end(!refusal));
      }
      // The file may be gone even if the call fails. The next `read` notices that.
      store.deleteFolder(folderOf(read), (error) => {
        if (error === undefined) this.#forget(read);
        else this.#failed(error);
        end(error === undefined);
      });
    });
  }

  #change(task: (next: () => void) => void): void {
    const next = (): void => {
      this.#changes.shift();
      if (!this.#isStopped) this.#changes[0]?.(next);
    };
    if (this.#changes.push(task) === 1 && !this.#isStopped) task(next);
  }

  #sizeOf(bytes: Uint8Array): number {
    return Math.max(bytes.length, this.#around.limits.fileBytesMin);
  }

  #get({ space, name }: Place): Shelved | undefined {
    return this.#spaces.get(space)?.get(name);
  }

  #note(shelved: Shelved): void {
    this.#forget(shelved);
    const files = this.#spaces.get(shelved.space) ?? new Map<string, Shelved>();
    this.#spaces.set(shelved.space, files.set(shelved.name, shelved));
    this.#add(shelved, 1);
  }

  #forget(at: Place): void {
    const [files, former] = [this.#spaces.get(at.space), this.#get(at)];
    if (files === undefined || former === undefined) return;
    files.delete(at.name);
    if (files.size === 0) this.#spaces.delete(at.space);
    this.#add(former, -1);
  }

  #add({ owner: { user }, bytes }: Shelved, sign: 1 | -1): void {
    const ofUser = (this.#bytesByUser.get(user) ?? 0) + sign * bytes;
    if (ofUser === 0) this.#bytesByUser.delete(user);
    else this.#bytesByUser.set(user, ofUser);
    this.#bytes += sign * bytes;
    this.#count += sign;
  }

  #failed({ code, message }: Pick<OxbowError, 'code' | 'message'>): void {
    if (code !== this.#trouble) this.#around.log('warn', 'keep-failed', { code, message });
    this.#trouble = code;
  }
}

const folderOf = ({ space, name }: Place): Folder => ({ space, place: FORMAT + name });
