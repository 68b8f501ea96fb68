/**
 * The files of one replica. It extends the replica's state machine, from which it reads the rows
 * and over whose link it gets tickets. An update only waits for files if it ends the user's access.
 *
 * Each tab adds and reads files itself. The leader tab also does the work in the background, in
 * `#plan`: it decides what stays (cache.ts), sends what is unsent (uploads.ts), fetches what is
 * kept (downloads.ts), and copies the files of rows that have moved (moves.ts).
 */
import { fileIdOf, HASH_BYTES, sizeOfFile } from '../../../protocol/files/file-id.js';
import {
  OxbowError, type FileId, type FileRequest, type FileRules, type Piece, type SpaceId,
} from '../../../protocol/index.js';
import type { FilesHealth } from '../../../replica/health.js';
import type { FilesExtension } from '../../../replica/extensions.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import { Cache, DAY_MS } from './cache.js';
import { Copies, damaged, fileName, isWhole, type NamedCopy } from './copies.js';
import { Downloads, type FileSource } from './downloads.js';
import {
  FileServer, HOPELESS, stateOnServer, unavailable, type FileAddress,
} from './file-server.js';
import { Moves } from './moves.js';
import { NamedFiles } from './named-files.js';
import type {
  Bytes, Copy, FileOutputs, FilePiece, FileMessage, Move, Progress,
} from './outputs.js';
import type { NewPeerFiles, PeerFiles } from './peer-files.js';
import { attempt, call, OK, run, Slots, type Done, type Task } from './task.js';
import { Totals } from './totals.js';
import { Uploads } from './uploads.js';

/** Where a file is, and how far its upload or download has got. */
export interface FileState extends Progress {
  /**
   * What this device last heard from the server. `coming` means that an upload has started, and
   * `stored` means that a majority of the servers have the whole file on disk.
   */
  readonly server: 'missing' | 'coming' | 'stored';
  /** The size of the file. */
  readonly bytes: number;
  /** How much of it this device has. */
  readonly hereBytes: number;
  /** How much of it the server has. Only the uploading device sees values in between. */
  readonly sentBytes: number;
}

/** What `add` reads. */
export interface FileContent {
  readonly size: number;
  read(from: number, to: number, done: Done<Bytes>): void;
}

/** What the app has asked for in this tab. It outlives the machine if the page comes back. */
export interface FileWishes {
  budget?: number;
  readonly keeps: Map<SpaceId, readonly FileId[]>;
}

const BUDGET_BYTES = 500e6;
const PLAN_MS = 20;
const ROUND_MS = 60_000;
const RETRY_MS = 1_000;
/** How much of the cache goes when the disk is full. */
const ROOM_CHUNKS = 64;
const CANCELLED = {
  code: 'upload-cancelled', message: 'The app has cancelled the upload. Add the file again.',
};

interface WantedAddress extends Pick<FileRequest, 'id' | 'type' | 'name'> {
  /** Asks for the server's address even if this device or a peer has the file. */
  readonly isRemote: boolean;
}

export class FileMachine implements FilesExtension {
  readonly #machine: ReplicaMachine;
  readonly #out: FileOutputs;
  readonly #rules: FileRules;
  readonly #wishes: FileWishes;
  readonly #copies: Copies;
  readonly #server: FileServer;
  readonly #cache: Cache;
  readonly #totals: Totals;
  readonly #uploads: Uploads;
  readonly #downloads: Downloads;
  readonly #moves: Moves;
  readonly #peers: PeerFiles | undefined;
  readonly #progress = new Map<string, Progress>();
  /** What each tab keeps in each space. */
  readonly #keeps = new Map<SpaceId, Map<number, readonly FileId[]>>();
  /** The pinned files that are being fetched in each space. */
  readonly #pins = new Map<SpaceId, readonly FileId[]>();
  /** Set while the notes are read. What happens in that time waits here. */
  #afterLoad: (() => void)[] | undefined;
  #unsentIn = new Set<SpaceId>();
  /** The spaces that have unsent files, or between which files are moving. */
  #needed = new Set<SpaceId>();
  /** Closed spaces that were asked for in this round. */
  readonly #asked = new Set<SpaceId>();
  /** Nothing is dropped before the app has named a budget. */
  #budget = Infinity;
  /** Set if the cache may be too large: how large it may be. */
  #shrinkTo: number | undefined;
  #isShrinking = false;
  /** Then the replica goes on without its earlier files, and tries again in each round. */
  #isLoadFailed = false;
  readonly #adding: SpaceId[] = [];
  /** Each add holds a chunk in memory, and a user may choose hundreds of photos at once. */
  readonly #addSlots = new Slots(4);
  #isLeaderTab = false;
  #isStopped = false;
  #timer: { readonly atMs: number; readonly cancel: () => void } | undefined;
  #roundMs = 0;
  readonly #reported = new Set<string>();

  constructor(
    machine: ReplicaMachine,
    { newPeerFiles, ...outputs }: FileOutputs & { newPeerFiles?: NewPeerFiles | undefined },
    rules: FileRules, wishes: FileWishes,
  ) {
    const out = this.#out = { ...outputs, report: (error: OxbowError) => {
      // A disk that fails does so for each chunk.
      if (this.#isStopped || this.#reported.has(error.message)) return;
      this.#reported.add(error.message);
      outputs.report(error);
    } };
    this.#machine = machine;
    this.#rules = rules;
    this.#wishes = wishes;
    const { chunkBytes } = rules;
    const copies = this.#copies = new Copies(out, (message) => this.#tell(message));
    const server = this.#server = new FileServer(machine, out, chunkBytes);
    const sources: FileSource[] = [server];
    const wake = (delayMs?: number): void => this.#wake(delayMs);
    const named = new NamedFiles({ machine, now: out.now, wake });
    this.#moves = new Moves({
      machine, out, copies, named, wake, newCopy: (space) => this.#newCopy(space),
      copy: (move, to) => call((done) => this.#copy(move, to, 0, done)),
      partsMoved: () => server.partsMoved, whenLoaded: (task) => this.#whenLoaded(task),
    });
    this.#cache = new Cache({
      machine, out, copies, named, kept: (space) => this.#kept(space),
      isConfirmed: (place) => this.#uploads.isConfirmed(place),
    });
    this.#totals = new Totals({
      machine, copies, cache: this.#cache,
      sentBytes: (place) => this.#progress.get(place)?.sentBytes ?? 0,
    });
    this.#uploads = new Uploads({
      out, copies, server, chunkBytes, wake, maySend: (copy) => this.#cache.maySend(copy),
      progress: (place, progress) => this.#tell({ kind: 'progress', place, progress }),
    });
    const downloads = this.#downloads = new Downloads({
      out, copies, sources, chunkBytes, wake, partsMoved: () => server.partsMoved,
      fits: (space, id) => !this.#isStopped && this.#afterLoad === undefined
        && (sizeOfFile(id) <= this.#budget || this.#wanted(space).has(id)
          || copies.moving().has(fileName(space, id))),
      absent: (space, id) => this.#absent(space, id),
      newCopy: (space) =>
        ({ ...this.#newCopy(space), ...(this.#pins.has(space) && { isPinned: true }) }),
      withRoom: (write) => this.#withRoom(write),
      sleep: (delayMs) => this.#sleep(delayMs),
    });
    this.#peers = newPeerFiles?.({ machine, out, copies, downloads, chunkBytes, wake });
    if (this.#peers !== undefined) sources.push(this.#peers);
    this.#load(0);
    this.#tell({ kind: 'hello', seat: out.tabNumber });
  }

  get isStopped(): boolean {
    return this.#isStopped;
  }

  // ---- called for the app

  /** Errors: `file-too-large`, `replica-closed`, those of the content and those of the store. */
  add(space: SpaceId, content: FileContent, done: Done<FileId>): void {
    const draft = this.#newCopy(space);
    this.#adding.push(space);
    this.#machine.onHealth();
    this.#whenLoaded(() => run(this.#addSlots.use(this.#add(draft, content)), (added) => {
      this.#adding.splice(this.#adding.indexOf(space), 1);
      if (!added.ok && !this.#isStopped) this.#copies.remove(draft.place);
      done(added);
    }));
  }

  /** Adds a file of another space, unless this space has it. */
  copyIn(space: SpaceId, id: FileId, timeoutMs: number, done: Done<unknown>): void {
    this.#whenLoaded(() => {
      const has = (one: SpaceId): boolean => isWhole(this.#copies.of(one, id));
      const onServer = (one: SpaceId): FileState['server'] => stateOnServer(this.#machine.space(one), id);
      if (has(space) || onServer(space) === 'stored') return done(OK);
      const copies = [...this.#copies.all.values()];
      const source = copies.find((copy) => copy.id === id && isWhole(copy))?.space
        ?? [...this.#machine.spaces.keys()].find((one) => onServer(one) === 'stored');
      if (source === undefined) {
        return done(onServer(space) === 'coming' ? OK : { ok: false, error: nowhere(id) });
      }
      this.#copy({ id, from: source }, space, timeoutMs, done);
    });
  }

  /** Gives false if a row still names the file. */
  cancel(space: SpaceId, id: FileId, done: Done<boolean>): void {
    this.#whenLoaded(() => {
      const open = this.#machine.spaces.get(space);
      if (open === undefined) done({ ok: false, error: unavailable('the space is closed') });
      else done({ ok: true, value: this.#cache.cancel(open, id) });
    });
  }

  /** Deletes the files of an open space that the server does not have. */
  discard(space: SpaceId): void {
    const replica = this.#machine.space(space);
    for (const { place, space: of, move, id = move?.id } of [...this.#copies.all.values()]) {
      if (of !== space || id === undefined || stateOnServer(replica, id) === 'stored') continue;
      this.#copies.remove(place);
    }
  }

  pin(space: SpaceId, fetches: boolean): boolean {
    const open = this.#machine.spaces.get(space);
    if (open === undefined || this.#afterLoad !== undefined) return false;
    const lacking = this.#cache.pin(open);
    if (lacking.length === 0) this.#pins.delete(space);
    else if (fetches) {
      if (lacking.join() !== this.#pins.get(space)?.join()) this.#wake(0);
      this.#pins.set(space, lacking);
    }
    return lacking.length === 0;
  }

  /** Gives one checked piece. `timeoutMs`: how long to try again after a failure. */
  read({ space, id, piece }: FilePiece, timeoutMs: number, done: Done<Bytes>): void {
    this.#patiently(
      timeoutMs, () => this.#downloads.read(this.#moves.sourceOf(space, id), id, piece), done);
  }

  /** The address at which the server gives the whole file. Undefined: use `read`. */
  address(
    space: SpaceId, what: WantedAddress, timeoutMs: number, done: Done<FileAddress | undefined>,
  ): void {
    this.#patiently(
      timeoutMs, () => this.#address(this.#moves.sourceOf(space, what.id), what), done);
  }

  /** Grows while chunks cross a bad link in parts, long before `health` shows that. */
  get partsMoved(): number {
    return this.#server.partsMoved;
  }

  get uploadError(): Progress['error'] {
    for (const [place, { error }] of this.#progress) {
      if (error !== undefined && this.#copies.all.get(place)?.isUnsent === true) return error;
    }
    return undefined;
  }

  state(space: SpaceId, id: FileId): FileState {
    const server = stateOnServer(this.#machine.space(space), id);
    const copy = this.#copies.of(space, id);
    const bytes = sizeOfFile(id);
    const progress = copy?.isUnsent === true ? this.#progress.get(copy.place) : undefined;
    const isCancelled = copy?.isCancelled === true && copy.isUnnamed === true;
    return {
      server, bytes, hereBytes: copy?.bytes ?? 0,
      sentBytes: server === 'stored' ? bytes : progress?.sentBytes ?? 0,
      error: server === 'stored' ? undefined : isCancelled ? CANCELLED : progress?.error,
    };
  }

  /** All files that this tab keeps in the space from now on. */
  keep(space: SpaceId, ids: readonly FileId[]): void {
    this.#wishes.keeps.set(space, ids);
    this.#tell({ kind: 'keep', seat: this.#out.tabNumber, space, ids });
  }

  /** For all tabs. Without `bytes`, a budget that is known stays. */
  setBudget(bytes = this.#wishes.budget ?? BUDGET_BYTES): void {
    if (bytes === this.#wishes.budget) return;
    this.#tell({ kind: 'budget', bytes: this.#wishes.budget = bytes });
  }

  /** Of one space, or of all. Undefined until the notes are read. */
  health(space?: SpaceId): FilesHealth | undefined {
    if (this.#afterLoad !== undefined) return undefined;
    const adding = this.#adding.filter((of) => of === (space ?? of)).length;
    const totals = this.#totals.of(space);
    let { unsynced, unsyncedBytes } = totals;
    unsynced += adding;
    for (const { space: to, move } of this.#copies.moves.values()) {
      if (to !== (space ?? to) || move.isReported === true) continue;
      unsynced += 1;
      unsyncedBytes += sizeOfFile(move.id);
    }
    const unsaved = this.#out.isVolatile() ? unsynced : adding;
    return { unsynced, unsaved, unsyncedBytes, hereBytes: totals.hereBytes };
  }

  // ---- called by the host

  hear(message: FileMessage): void {
    this.#whenLoaded(() => {
      if (this.#isStopped) return;
      const copy = 'copy' in message ? message.copy
        : 'place' in message ? this.#copies.all.get(message.place) : undefined;
      if (copy !== undefined) this.#totals.onChanged(copy);
      this.#copies.hear(message);
      this.#peers?.hear(message);
      this.#machine.onHealth();
      switch (message.kind) {
        case 'progress': {
          const { place, progress } = message;
          const sentBytes = this.#progress.get(place)?.sentBytes ?? 0;
          if (this.#copies.all.has(place)) this.#progress.set(place, { sentBytes, ...progress });
          return;
        }
        case 'gone':
          this.#progress.delete(message.place);
          break;
        case 'hello':
          return this.#onHello(message.seat);
        case 'keep': {
          const byTab = this.#keeps.get(message.space) ?? new Map<number, readonly FileId[]>();
          this.#keeps.set(message.space, byTab.set(message.seat, message.ids));
          break;
        }
        case 'budget':
          this.#budget = this.#wishes.budget = message.bytes;
          this.#shrinkTo = undefined;
          break;
        case 'full':
          this.#shrinkTo = this.#cache.bytes - ROOM_CHUNKS * this.#rules.chunkBytes;
          this.#wake(0);
          break;
        default:
          // The other messages concern only the copies or the peers.
      }
      this.#shrinkTo = Math.min(this.#shrinkTo ?? Infinity, this.#budget);
      this.#wake();
    });
  }

  /** The store was deleted while it was open. */
  storeLost(): void {
    for (const { space, id, isUnsent } of this.#copies.all.values()) {
      if (isUnsent === true) this.#out.report(damaged(space, id));
    }
    // The marks outside of the store stay, because they tell the replica what was lost.
    this.#unsentIn.clear();
    this.#needed.clear();
    this.#copies.reset([]);
    this.#totals.reset();
    this.#load(RETRY_MS);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#uploads.plan([]);
    this.#downloads.plan([]);
    this.#server.stop();
    this.#peers?.stop();
    this.#out.store.close?.();
  }

  // ---- called by the state machine of the replica

  endTurn(news: readonly SpaceId[]): void {
    this.#server.endTurn();
    this.#peers?.endTurn();
    const isLeaderTab = this.#out.isLeaderTab();
    if (isLeaderTab !== this.#isLeaderTab) {
      this.#isLeaderTab = isLeaderTab;
      // A tab that has died may have written notes of which it told nobody.
      if (isLeaderTab) this.#load(0);
      else this.#plan();
    }
    if (isLeaderTab && this.#afterLoad === undefined && this.#copies.all.size > 0) {
      for (const open of this.#machine.spaces.values()) this.#cache.noteUpdates(open);
    }
    if (isLeaderTab) this.#moves.noteUpdates();
    if (news.length > 0 || this.#needed.size + this.#keeps.size > 0) this.#wake();
  }

  isNeeded(open: OpenSpace): boolean {
    if (!this.#isLeaderTab) return false;
    if (this.#afterLoad !== undefined || this.#needed.has(open.space)) return true;
    const isUndone = this.#cache.isUndone(open);
    if (isUndone) this.#wake();
    return isUndone;
  }

  isUploading(isMeant: (space: SpaceId) => boolean): boolean {
    if (this.#afterLoad !== undefined || this.#adding.some(isMeant)) return true;
    if (this.#moves.isUnderWay(isMeant)) return true;
    return [...this.#copies.all.values()].some((copy) =>
      isMeant(copy.space) && isWhole(copy) && this.#cache.mayBeUnsent(copy)
      && !HOPELESS.includes(this.#progress.get(copy.place)?.error?.code ?? '')
      && !this.#cache.waitsForUpdate(copy));
  }

  isMoving(space: SpaceId): boolean {
    return this.#moves.isUnderWay((one) => one === space);
  }

  onOpened(): void {
    this.#wake();
  }

  shrinkCache(): void {
    this.#tell({ kind: 'full' });
  }

  onRowsDropped(open: OpenSpace): void {
    this.#server.drop(open.space);
    this.#whenLoaded(() => {
      this.#cache.dropSpace(open);
      this.#moves.dropSpace(open.space);
    });
  }

  onClosed(space: SpaceId): void {
    this.#server.forget(space);
    this.#totals.onClosed(space);
    // Only the leader tab knows that no other tab has the space open.
    if (this.#isLeaderTab) this.#keeps.delete(space);
    this.#wishes.keeps.delete(space);
    this.#pins.delete(space);
    this.#asked.delete(space);
  }

  // ---- private methods

  *#add(draft: Copy, content: FileContent): Task<FileId> {
    const { bytesMax, chunkBytes } = this.#rules;
    const { size } = content;
    const { place } = draft;
    if (size > bytesMax) throw tooLarge(size, bytesMax);
    const sha256 = (bytes: Bytes): Task<Uint8Array> =>
      call((done) => this.#out.sha256(bytes, done));
    const put = (piece: Piece, bytes: Bytes): Task<void> =>
      this.#withRoomForOwn(() => this.#copies.put(place, piece, bytes));
    // The id is known only at the end. Until then the note tells whose chunks these are.
    yield* this.#withRoomForOwn(() => this.#copies.make(draft));
    const list = new Uint8Array(Math.ceil(size / chunkBytes) * HASH_BYTES);
    for (let chunk = 0, from = 0; from < size; chunk++, from += chunkBytes) {
      const to = Math.min(size, from + chunkBytes);
      const bytes = yield* call<Bytes>((done) => content.read(from, to, done));
      list.set(yield* sha256(bytes), chunk * HASH_BYTES);
      yield* put(chunk, bytes);
    }
    const id = fileIdOf(size, yield* sha256(list));
    yield* put('list', list);
    const copy = { ...draft, id, bytes: size, isUnsent: true, isFresh: true };
    yield* this.#withRoomForOwn(() => this.#copies.make(copy));
    return id;
  }

  #copy({ id, from: space }: Move, to: SpaceId, timeoutMs: number, done: Done<unknown>): void {
    this.add(to, {
      size: sizeOfFile(id),
      read: (from, _to, got) =>
        this.read({ space, id, piece: from / this.#rules.chunkBytes }, timeoutMs, got),
    }, done);
  }

  *#address(space: SpaceId, { isRemote, ...what }: WantedAddress): Task<FileAddress | undefined> {
    if (!isRemote && isWhole(this.#copies.of(space, what.id))) return undefined;
    if (this.#server.has(space, what.id)) return yield* this.#server.url('GET', space, what);
    if (!isRemote && this.#peers?.has(space) === true) return undefined;
    throw this.#absent(space, what.id);
  }

  #plan(): void {
    const { spaces } = this.#machine;
    const out = this.#out;
    const copies = this.#copies;
    if (!out.isLeaderTab()) {
      this.#uploads.plan([]);
      return this.#downloads.plan([]);
    }
    this.#wake(ROUND_MS);
    if (this.#afterLoad !== undefined) return;
    if (out.now() >= this.#roundMs) {
      this.#roundMs = out.now() + ROUND_MS;
      if (this.#isLoadFailed) return this.#load(RETRY_MS);
      this.#shrinkTo ??= this.#budget;
      this.#asked.clear();
      this.#reported.clear();
    }

    const bySpace = new Map<SpaceId, NamedCopy[]>();
    for (const copy of [...copies.all.values()]) {
      const { place, space, id, move } = copy;
      if (move && copies.moves.get(fileName(space, move.id))?.place === place) continue;
      const isWaste = id === undefined
        ? out.wallNow() - copy.usedAt > DAY_MS : copies.of(space, id) !== copy;
      if (isWaste) copies.remove(place);
      else if (id !== undefined) {
        if (!bySpace.has(space)) bySpace.set(space, []);
        bySpace.get(space)?.push({ ...copy, id });
      }
    }
    for (const open of spaces.values()) {
      const ofSpace = bySpace.get(open.space);
      if (ofSpace) this.#cache.judge(open, ofSpace);
    }

    const unsent = [...copies.all.values()].filter(isWhole).filter(({ isUnsent }) => isUnsent);
    this.#noteUnsent(new Set(unsent.map(({ space }) => space)));
    this.#keepOpen(new Set([...this.#unsentIn, ...this.#moves.spaces()]));
    if (this.#server.address !== undefined) this.#moves.plan();
    this.#uploads.plan(this.#cache.sendable(unsent));
    const wanting = new Set([...this.#keeps.keys(), ...this.#pins.keys()]);
    this.#downloads.plan([...wanting].flatMap((space) => [...this.#wanted(space)]
      .filter((id) => sizeOfFile(id) > (copies.of(space, id)?.bytes ?? 0))
      .map((id) => [space, id] as const)));

    const bytesMax = this.#shrinkTo;
    if (bytesMax === undefined || this.#isShrinking) return;
    this.#shrinkTo = undefined;
    this.#isShrinking = true;
    run(this.#cache.shrink(bytesMax), () => {
      this.#isShrinking = false;
      if (this.#shrinkTo !== undefined) this.#wake();
    });
  }

  #noteUnsent(spaces: Set<SpaceId>): void {
    const before = this.#unsentIn;
    this.#unsentIn = spaces;
    for (const space of new Set([...before, ...spaces])) {
      if (before.has(space) !== spaces.has(space)) this.#out.unsent(space, spaces.has(space));
    }
  }

  /** Spaces with unsent files stay open, like those with unsent updates. */
  #keepOpen(spaces: Set<SpaceId>): void {
    const before = this.#needed;
    this.#needed = spaces;
    for (const space of spaces) {
      if (this.#machine.spaces.has(space) || this.#asked.has(space)) continue;
      this.#asked.add(space);
      this.#out.want(space, (opened) => { if (!opened.ok) this.#out.report(opened.error); });
    }
    if (before.size > spaces.size) this.#machine.endTurnSoon();
  }

  /** A plan looks at all copies, so the more there are, the more changes share one. */
  #wake(delayMs = PLAN_MS + (this.#copies.all.size >> 4)): void {
    const atMs = this.#out.now() + delayMs;
    if (this.#isStopped || !this.#isLeaderTab || atMs >= (this.#timer?.atMs ?? Infinity)) return;
    this.#timer?.cancel();
    const cancel = this.#out.after(delayMs, () => {
      this.#timer = undefined;
      this.#plan();
    });
    this.#timer = { atMs, cancel };
  }

  #load(delayMs: number): void {
    if (this.#afterLoad !== undefined) return;
    const waiting: (() => void)[] = this.#afterLoad = [];
    const read = (): void => this.#out.store.notes((notes) => {
      this.#afterLoad = undefined;
      this.#isLoadFailed = !notes.ok;
      if (notes.ok) this.#copies.reset(notes.value);
      else this.#out.report(notes.error);
      this.#totals.reset();
      for (const task of waiting) task();
      this.#machine.onHealth();
      this.#wake(0);
    });
    if (delayMs === 0) read();
    // A store that was deleted on purpose ends the replica, and must not be created again.
    else this.#out.after(delayMs, () => { if (!this.#isStopped) read(); });
  }

  #whenLoaded(task: () => void): void {
    if (this.#afterLoad === undefined) task();
    else this.#afterLoad.push(task);
  }

  #tell(message: FileMessage): void {
    if (this.#isStopped) return;
    this.#out.post(message);
    this.hear(message);
  }

  /** The tab that had this number before has ended. */
  #onHello(tabNumber: number): void {
    for (const [space, byTab] of this.#keeps) {
      if (byTab.delete(tabNumber) && byTab.size === 0) this.#keeps.delete(space);
    }
    for (const [space, ids] of this.#wishes.keeps) this.keep(space, ids);
    const { budget: bytes } = this.#wishes;
    if (bytes !== undefined) this.#tell({ kind: 'budget', bytes });
    if (tabNumber !== this.#out.tabNumber) return;
    for (const { id, move, place, seat: of } of [...this.#copies.all.values()]) {
      if ((id ?? move) === undefined && of === tabNumber) this.#copies.remove(place);
    }
  }

  #kept(space: SpaceId): ReadonlySet<FileId> | undefined {
    const byTab = this.#keeps.get(space);
    return byTab && new Set([...byTab.values()].flat());
  }

  /** The files that are fetched in the background. */
  #wanted(space: SpaceId): ReadonlySet<FileId> {
    return new Set([...this.#kept(space) ?? [], ...this.#pins.get(space) ?? []]);
  }

  #newCopy(space: SpaceId): Copy {
    const { newId, tabNumber, wallNow } = this.#out;
    const csn = this.#machine.space(space)?.csn ?? 0;
    return { place: newId(), space, seat: tabNumber, bytes: 0, usedAt: wallNow(), csn };
  }

  #absent(space: SpaceId, id: FileId): OxbowError {
    if (this.#server.address === undefined) return unavailable('not connected');
    const state = stateOnServer(this.#machine.space(space), id);
    return new OxbowError('file-missing', `The file ${id} is ${state} on the server. Wait for stored().`);
  }

  #patiently<T>(timeoutMs: number, newTask: () => Task<T>, done: Done<T>): void {
    this.#whenLoaded(() =>
      run(this.#downloads.patiently(this.#machine.isOnline ? timeoutMs : 0, newTask), done));
  }

  *#withRoom(write: () => Task<void>): Task<void> {
    yield* call<void>((done) => this.#whenLoaded(() => done(OK)));
    this.#mustRun();
    const first = yield* attempt(write());
    if (first.ok) return;
    if (first.error.code !== 'store-full') throw first.error;
    this.shrinkCache();
    // A slow disk needs longer than one pause to delete the cache.
    do yield* this.#sleep(RETRY_MS); while (this.#copies.isDeleting);
    yield* write();
  }

  /** A file of the user's may also take the room of downloaded spaces. */
  *#withRoomForOwn(write: () => Task<void>): Task<void> {
    for (;;) {
      const written = yield* attempt(this.#withRoom(write));
      if (written.ok) return;
      const stored = this.#machine.extension('stored-spaces');
      if (written.error.code !== 'store-full' || !stored?.makeRoom) throw written.error;
      if (!(yield* call<boolean>((done) => stored.makeRoom?.(done)))) throw written.error;
    }
  }

  *#sleep(delayMs: number): Task<void> {
    yield* call<void>((done) => this.#out.after(delayMs, () => done(OK)));
    this.#mustRun();
  }

  #mustRun(): void {
    if (this.#isStopped) throw new OxbowError('replica-closed', 'This replica is closed.');
  }
}

const nowhere = (id: FileId): OxbowError => new OxbowError(
  'file-missing',
  `The file ${id} is neither on this device nor in an open space. Open its space, and copy it again.`,
);

const tooLarge = (size: number, bytesMax: number): OxbowError => new OxbowError(
  'file-too-large',
  `The file has ${size} bytes, of at most ${bytesMax}. Choose a smaller one, or raise files.bytesMax.`,
);
