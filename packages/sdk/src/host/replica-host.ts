/**
 * Runs a replica. It carries out what the replica's state machine (replica/machine.ts) asks for,
 * such as saving or sending, and returns the results to it. It decides nothing and uses no globals:
 * storage, links, time and random numbers are passed in. So the simulation can run this very file.
 */
import type { AppDefinition } from '../model/index.js';
import { MemoryStore } from '../drivers/storage/memory-store.js';
import { failed, succeeded } from '../drivers/storage/store-queue.js';
import {
  CONFLICTS_MARK, type Done, type Store, type StoreCondition,
} from '../drivers/storage/storage.js';
import { backoffMs } from '../protocol/data/backoff.js';
import type { OxbowError} from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import { invariant, isSpaceId, ROWS_FIRST, type SpaceId } from '../protocol/index.js';
import * as limits from '../protocol/data/limits.js';
import type { LinkId, PersistOp, ReplicaOutputs, Token } from '../replica/primitives/outputs.js';
import type { FilesExtension } from '../replica/extensions.js';
import type { SpaceFacts, UnfinishedSpace } from '../replica/health.js';
import { ReplicaMachine, type MachineConfig } from '../replica/machine.js';
import type { Profile } from '../replica/disk/profile.js';
import type { SpaceReplica } from '../replica/space/space.js';
import type { StoredRecords } from '../replica/disk/store-keys.js';
import { DISK_PAUSES } from '../replica/saving.js';
import type { HostConfig } from './host-config.js';
import { badSpace, evicted, FILES_MARK, tooManySpaces } from './host-errors.js';
import { HostLinks } from './host-links.js';
import { LastSaved } from './last-saved.js';
import { SteadyClock } from './steady-clock.js';
import { closeUnsaved, replicaClosed } from './closing.js';
import { patience, storeSilent } from './patience.js';
import { caught, orFail, readStoredProfile, type Result } from './stored-profile.js';
import { readSpacesWithUpdates, readStoredSpace, spacesWithWork } from './stored-space.js';

/** The store was empty although there had been data, or it was deleted while it was open. */
export interface Evicted {
  /** The spaces whose unsynced updates, files or conflicts were only there, and are lost. */
  readonly unsynced: readonly string[];
}

/**
 * Who has a space open: the `app` itself, or one `call` such as `transact`. Spaces of calls do not
 * count towards the limit of open spaces, and stay open for a while afterwards.
 */
export type Use = 'app' | 'call';

/** `asleep`: the user has left the page. If the page comes back, another host replaces this one. */
type Phase = 'new' | 'starting' | 'running' | 'asleep' | 'closing' | 'closed';

/** The errors of a read that may succeed when it is repeated. */
const PASSING = ['store-failed', 'store-busy', 'store-unavailable'];

export class ReplicaHost<A extends AppDefinition = AppDefinition> {
  readonly config: HostConfig<A>;
  readonly #steady: SteadyClock;
  readonly #links: HostLinks;
  readonly #lastSaved: LastSaved;
  /** The calls that wait for a space to open. */
  protected readonly waiting = new Map<SpaceId, Done<SpaceReplica<A>>[]>();
  /** Spaces that are not open yet although the store has unsettled updates of them. */
  #unopened = new Set<SpaceId>();
  /** The spaces that `openFirst` has asked for, and what waits for them. */
  readonly #first = new Set<SpaceId>();
  readonly #afterFirst: ((error?: OxbowError) => void)[] = [];
  #releaseSending: (() => void) | undefined;
  /** Set from a failed read of unsent updates until the next attempt has listed their spaces. */
  #cancelRetry: (() => void) | undefined;
  #failedTries = 0;
  /** Reads of spaces that wait for their turn, because the queue of a store is limited. */
  readonly #nextReads: (() => void)[] = [];
  #unansweredReads = 0;
  readonly #asked: Readonly<Record<Use, Set<SpaceId>>> = { app: new Set(), call: new Set() };
  readonly #outputs: ReplicaOutputs;
  protected phase: Phase = 'new';
  /** Each takeover of the disk brings a new object. Only the host may use or replace it. */
  store: Store | undefined;
  /**
   * The value of `Store.deletion` in the last store that was used. It shows whether the store was
   * deleted on purpose since.
   */
  deletion: Store['deletion'];
  #unfinished: readonly UnfinishedSpace[] | undefined;
  #machine: ReplicaMachine<A> | undefined;
  #condition: StoreCondition = {};
  #loss: OxbowError | undefined;
  /**
   * The requested store, if it failed and was replaced by memory. It stays open until the end: if
   * another page opened it, that page would use the same ids.
   */
  #left: Store | undefined;
  /**
   * Set if the user has left the page, and no other host can take over when the page returns.
   * Contains the reason.
   */
  #alone: OxbowError | undefined;
  #evicted: Evicted | undefined;
  #renewals = 0;
  /** The lost store while it is being created again. It may lack spaces that were salvaged. */
  #renewing: Store | undefined;
  /**
   * Reads that failed because the store was lost. They are repeated with the store that replaces
   * it.
   */
  readonly #afterLoss: (() => void)[] = [];
  /** What the logs held when the host fell asleep. Later updates exist only in this page. */
  heldAtSleep: WeakSet<object> | undefined;
  /** Whether the browser was asked not to delete the store. */
  #hasAskedToKeep = false;
  #isTurnAsked = false;
  #cancelTimer: (() => void) | undefined;
  #whenSaved: (() => void) | undefined;
  #cancelGiveUp: (() => void) | undefined;
  readonly #endTurn = (): void => {
    this.#isTurnAsked = false;
    if (this.phase === 'closed') return;
    this.machine.endTurn(this.#steady.now());
    this.#checkSaved();
  };

  constructor(config: HostConfig<A>) {
    this.config = config;
    this.#steady = new SteadyClock(config.clock);
    this.#lastSaved = new LastSaved(config.clock);
    this.#outputs = this.#newOutputs();
    this.#links = new HostLinks(config.transports, {
      opened: (id, via) => {
        this.machine.sessions.byLink(id)?.carriedBy(via);
        this.machine.linkOpened(id, this.now);
      },
      received: (id, frame) => this.machine.frame(id, frame, this.now),
      closed: (id, reason) => this.machine.linkClosed(id, reason, this.now),
    });
  }

  /**
   * The state machine with all spaces and links. Use it only after `start`. It tells the host by
   * itself what to do after a call.
   */
  get machine(): ReplicaMachine<A> {
    invariant(this.#machine, explain('the replica has started'));
    return this.#machine;
  }

  /**
   * Counts the own updates that only this replica has. Each space that is not open yet counts as
   * one.
   */
  get unshared(): ReplicaMachine['unshared'] {
    const { unsynced, unsaved } = this.machine.unshared;
    // If another tab has the store, that tab counts the spaces that are not open.
    const unopened = this.store === undefined ? 0 : this.#unopened.size;
    return { unsynced: unsynced + unopened, unsaved };
  }

  /** The store in use and its condition. If it is not the requested store, also the reason. */
  get storage(): {
    readonly kind: string;
    readonly condition: StoreCondition;
    readonly loss: { readonly code: string } | undefined;
    /** Set while writing fails. */
    readonly failing: { readonly code: string } | undefined;
    readonly evicted: Evicted | undefined;
  } {
    const kind = this.store?.kind ?? 'none';
    const failing = this.#machine?.saveError;
    return { kind, condition: this.#condition, loss: this.#loss, failing, evicted: this.#evicted };
  }

  /**
   * Asks the browser not to delete the store when disk space runs short. The answer is true if the
   * browser agrees.
   */
  keepStorage(done: Done<boolean>): void {
    this.beside((store, end) => this.#askToKeep(store, (kept) => {
      end();
      done(kept);
    }));
  }

  /**
   * Lends the store to `use` until `use` calls `end`. `use` gets undefined if the store cannot be
   * opened.
   */
  beside(use: (store: Store | undefined, end: () => void) => void): void {
    use(this.store, () => undefined);
  }

  #askToKeep(store: Store | undefined, done: Done<boolean>): void {
    this.#hasAskedToKeep = true;
    if (store?.keep === undefined) {
      return this.config.clock.soon(() => done(succeeded(this.#condition.persisted ?? false)));
    }
    store.keep((kept) => {
      this.#noteCondition(kept);
      done(kept.ok ? succeeded(kept.value.persisted ?? false) : kept);
    });
  }

  get isClosed(): boolean {
    return this.phase === 'closing' || this.phase === 'closed';
  }

  /**
   * Opens the store, finds the replica's identity or creates one, and goes online. Errors:
   * `store-in-use`, `store-newer`, `store-unavailable`, `store-damaged`.
   */
  start(done: Done<void>): void {
    invariant(this.phase === 'new', explain('a host starts once'));
    this.phase = 'starting';
    const { storage, signal, fallbackToMemory = !storage.isRequired, startsAnyway } = this.config;
    storage.open((opened) => {
      if (opened.ok) return this.useStore(opened.value, done);
      const isUnavailable = startsAnyway || opened.error.code === 'store-unavailable';
      if (!isUnavailable || !fallbackToMemory) {
        this.phase = 'closed';
        return done(opened);
      }
      this.goOnInMemory(opened.error, (store) => this.useStore(store, done));
    }, signal);
  }

  /**
   * Opens a space until `closeSpace` is called for the same `use`. Calls are not counted. The same
   * name gives the same object while the space is open. Errors: `bad-space`, `too-many-spaces`,
   * `replica-closed`, and those of reading the store.
   */
  open(space: string, done: Done<SpaceReplica<A>>, use: Use = 'app'): void {
    if (this.phase === 'asleep') return this.#putOff(done);
    if (!isSpaceId(space)) return this.later(done, badSpace(space));
    if (this.phase !== 'running') return this.later(done, replicaClosed());
    if (use === 'app' && !this.hasRoomFor(space)) return this.later(done, tooManySpaces());
    const wasAsked = this.#asked[use].has(space);
    this.#asked[use].add(space);
    const open = this.machine.spaces.get(space);
    // A space that is closing must return to its links, and named queries may move to it.
    if (open && (open.isDetached || (use === 'app' && !wasAsked))) this.machine.endTurnSoon();
    this.want(space, (opened) => {
      if (!opened.ok || !this.#isOpeningFirst) return done(opened);
      this.#afterFirst.push((error) => {
        // `exportUnsynced` must still be able to rescue what a failing store can read.
        if (!error || (use === 'call' && !this.isClosed)) return this.want(space, done);
        if (!wasAsked) this.closeSpace(space, use);
        done(failed(error));
      });
    });
  }

  /**
   * Ends this use of the space. The space stays in memory until it is saved, and its waiting
   * updates are committed (unasked-spaces.ts).
   */
  closeSpace(space: SpaceId, use: Use = 'app'): void {
    if (!this.#asked[use].delete(space) || this.phase !== 'running') return;
    if (use === 'call') this.machine.linger(space, this.now);
    else this.machine.closed(space, this.now);
  }

  /** True while the app or one of its calls has the space open. */
  isAsked(space: SpaceId): boolean {
    return this.#asked.app.has(space) || this.#asked.call.has(space);
  }

  /** False if another tab has the disk, or the user has left the page. */
  get isLeaderTab(): boolean {
    return this.store !== undefined;
  }

  /** Undefined unless the app has `files` (features/files/). */
  get files(): FilesExtension | undefined {
    return this.#machine?.extension('files');
  }

  /** See `Replica.unfinished`. The leader tab makes it (features/stored-spaces/unfinished.ts). */
  get unfinished(): readonly UnfinishedSpace[] | undefined {
    return this.#unfinished;
  }

  showUnfinished(spaces: readonly UnfinishedSpace[] | undefined): void {
    this.#unfinished = spaces;
    this.machine.onHealth();
  }

  /** With tabs: true if the space must stay open for another tab. */
  isAskedElsewhere?(space: SpaceId): boolean;

  /** With tabs: asks the leader tab to forget the space. The returned function ends the wait. */
  forgetElsewhere?(space: SpaceId, done: Done<void>): () => void;

  /** With tabs: tries once to make this tab the leader tab. `isLeaderTab` shows the success. */
  takeLead?(): void;

  /** With tabs: a channel to the others for a feature, and the number of this tab. */
  channel?(
    name: string, received: (message: unknown) => void,
  ): { readonly tabNumber: number; post(message: unknown): void };

  /** Brings the space into memory, without keeping it there. */
  want(space: SpaceId, done: Done<SpaceReplica<A>>): void {
    const open = this.opened(space);
    if (open !== undefined) return this.config.clock.soon(() => done(succeeded(open)));
    const waiting = this.waiting.get(space);
    if (waiting !== undefined) {
      waiting.push(done);
      return;
    }
    this.waiting.set(space, [done]);
    this.bring(space);
  }

  /** The space if it is ready for the app. */
  protected opened(space: SpaceId): SpaceReplica<A> | undefined {
    return this.machine.space(space);
  }

  /** False if the app would have too many spaces open with this one. `others`: in other tabs. */
  protected hasRoomFor(space: SpaceId, others: readonly SpaceId[] = []): boolean {
    const { app } = this.#asked;
    return app.has(space) || new Set([...app, ...others, space]).size <= limits.spacesOpenMax;
  }

  protected bring(space: SpaceId): void {
    this.readSpace(space, (read) => this.answer(
      space, this.phase === 'running' ? this.openRead(space, read) : failed(replicaClosed())));
  }

  protected answer(space: SpaceId, result: Result<SpaceReplica<A>>): void {
    if (this.phase === 'asleep') return;
    const waiting = this.waiting.get(space) ?? [];
    this.waiting.delete(space);
    if (result.ok) this.#unopened.delete(space);
    else for (const asked of Object.values(this.#asked)) asked.delete(space);
    // Nobody may want the space any more.
    if (this.phase === 'running' && !this.isAsked(space)) this.machine.endTurnSoon();
    for (const done of waiting) done(result);
    this.maybeEndFirst();
  }

  /**
   * The spaces that may have unsettled updates: all open spaces, and those with updates in the
   * store. If the store cannot be read, `done` gets only the open ones, and the error.
   */
  spacesWithUpdates(done: (spaces: readonly SpaceId[], error?: OxbowError) => void): void {
    this.beside((store, end) => {
      const open = this.machine.spaceIds;
      if (store === undefined) return this.config.clock.soon(() => done(open));
      readSpacesWithUpdates(store, this.inTime((read) => {
        end();
        if (read.ok) return done([...new Set([...open, ...read.value])]);
        this.config.onReport?.(read.error);
        done(open, read.error);
      }));
    });
  }

  /**
   * Opens the spaces that have waiting updates, so that these are sent even if the app never opens
   * the spaces again. Calls `counted` as soon as the getter `unshared` includes these spaces.
   */
  protected openUnsettled(counted?: () => void): void {
    const release = this.machine.joint?.order.hold('all');
    this.spacesWithUpdates((spaces, error) => {
      this.#cancelRetry?.();
      this.#cancelRetry = undefined;
      if (error !== undefined) this.#retryUnsettled(error);
      else this.#unopened = new Set(spaces.filter((space) => !this.machine.spaces.has(space)));
      if (this.machine.joint === undefined) this.#openNext([...this.#unopened]);
      else if (this.store !== undefined) this.openFirst([...this.#unopened]);
      release?.();
      counted?.();
    });
  }

  /**
   * If updates can write to several spaces, a new one must know all that wait, because it may have
   * to follow them. So the app gets no space, and no update is sent, until these spaces are open.
   */
  protected openFirst(spaces: readonly SpaceId[]): void {
    this.#releaseSending ??= this.machine.joint?.order.hold('all');
    if (this.#releaseSending === undefined) return;
    for (const space of this.phase === 'running' ? spaces : []) {
      this.#first.add(space);
      this.want(space, (opened) => this.#retryIfFailed(opened));
    }
    this.maybeEndFirst();
  }

  get #isOpeningFirst(): boolean {
    if (this.#releaseSending && this.#cancelRetry && this.store) return true;
    for (const space of this.#first) {
      if (this.waiting.has(space)) return true;
      this.#first.delete(space);
    }
    return false;
  }

  protected maybeEndFirst(): void {
    if (this.#isOpeningFirst) return;
    this.#releaseSending?.();
    this.#releaseSending = undefined;
    for (const task of this.#afterFirst.splice(0)) task();
  }

  #retryIfFailed(opened: Result<unknown>): void {
    if (opened.ok || this.phase !== 'running') return;
    // One report is enough for an attempt in which hundreds of reads fail.
    if (this.#cancelRetry === undefined) this.config.onReport?.(opened.error);
    this.#retryUnsettled(opened.error);
  }

  /** Updates that could not be read still exist, and newer ones must not overtake them. */
  #retryUnsettled(error: OxbowError): void {
    if (this.#cancelRetry || this.phase !== 'running' || !PASSING.includes(error.code)) return;
    this.#cancelRetry = this.config.clock.after(backoffMs(DISK_PAUSES, this.#failedTries++), () => {
      if (this.phase === 'running' && this.store !== undefined) this.openUnsettled();
      else this.#cancelRetry = undefined;
    });
    if (this.#failedTries < limits.unsentReadTries) return;
    for (const task of this.#afterFirst.splice(0)) task(error);
  }

  /**
   * Opens one space after the other, so that a space that the app opens need not wait for all of
   * them.
   */
  #openNext(spaces: SpaceId[]): void {
    const space = spaces.shift();
    // Another tab may have taken over the store.
    if (space === undefined || this.phase !== 'running' || this.store === undefined) return;
    this.want(space, (opened) => {
      this.#retryIfFailed(opened);
      this.#openNext(spaces);
    });
  }

  goOffline(): void {
    if (this.#hasMachine) this.machine.goOffline();
  }

  goOnline(): void {
    if (this.#hasMachine) this.machine.goOnline(this.#steady.now());
  }

  /**
   * True if the state machine can be told to connect or disconnect. This also matters after the
   * user has left the page (`asleep`): the host of the returning page asks this machine whether to
   * connect.
   */
  get #hasMachine(): boolean {
    return this.phase === 'running' || this.phase === 'asleep';
  }

  /** The present health of an open space. */
  facts(space: SpaceId): SpaceFacts | undefined {
    return this.machine.facts(space, this.#steady.now());
  }

  /**
   * Connects or checks the links at once, because the network may be back or the user looks at the
   * page again. Does nothing if the app has gone offline on purpose.
   */
  hurry(): void {
    if (this.phase === 'running') this.machine.hurry(this.#steady.now());
  }

  /** Also writes what could wait. The caller may be a listener, which runs inside a turn. */
  saveNow(): void {
    this.config.clock.soon(() => {
      if (this.phase === 'running') this.machine.endTurn(this.now, true);
    });
  }

  /**
   * The user leaves the page and may come back to it. Writes unsaved changes now and nothing later,
   * and releases the store and the links. Changes that the app makes after that stay in memory
   * until another host takes over (page-return.ts). `isOver`: the user has left already, so nothing
   * more may be written.
   */
  sleep(isOver = false): void {
    const { phase, store } = this;
    this.files?.stop();
    this.#lastSaved.noteNow();
    if (phase === 'running') {
      if (!isOver) this.machine.endTurn(this.now, true);
      this.phase = 'asleep';
      this.machine.rest();
      this.heldAtSleep = new WeakSet([...this.machine.spaces.values()]
        .flatMap(({ replica }) => replica.insides.state.layers.log.entries));
    } else if (phase === 'starting') {
      this.phase = 'closed';
    }
    if (phase !== 'closing') this.store = undefined;
    // Wait until the write has begun.
    this.config.clock.soon(() => {
      for (const left of [store, this.#left]) left?.leave?.();
    });
  }

  /** The store was deleted on purpose, so nothing from memory may be written or sent any more. */
  end(error: OxbowError): void {
    this.sleep(true);
    this.stayAsleep(error);
    this.config.onEnd?.();
  }

  /** True from when the user leaves the page until it is known that no host will replace this. */
  get awaitsReturn(): boolean {
    return this.phase === 'asleep' && this.#alone === undefined;
  }

  /** No other host can take over. Changes from now on are lost with the page. */
  stayAsleep(error: OxbowError): void {
    this.#loss = this.#alone = error;
    this.config.onReport?.(error);
    this.machine.onHealth();
  }

  /**
   * For calls while the user has left the page. `done` is not called, because the host that
   * replaces this one repeats the call. If no host will replace this one, the call fails.
   */
  #putOff<T>(done: Done<T>): void {
    if (this.#alone !== undefined) this.later(done, this.#alone);
  }

  /**
   * Ends the links, saves unsaved changes and closes the store. Errors: `close-unsaved`, which says
   * what was lost.
   */
  close(done: Done<void>): void {
    const isDeleted = this.#alone?.code === 'store-deleted';
    if (this.phase === 'asleep' && !isDeleted) return this.#putOff(done);
    if (this.phase !== 'running') {
      if (this.isClosed || isDeleted) this.config.clock.soon(() => done(succeeded(undefined)));
      else this.later(done, replicaClosed());
      return;
    }
    this.phase = 'closing';
    this.machine.goOffline();
    this.machine.endTurn(this.#steady.now(), true);
    const giveUp = (): void => this.finishClose(done, closeUnsaved(this.machine.saveError));
    this.#cancelGiveUp = this.config.clock.after(limits.closeTimeoutMs, giveUp);
    this.#whenSaved = () => this.finishClose(done, undefined);
    this.#checkSaved();
  }

  /**
   * Stops closing, because another tab has to save the changes. The callback of this close is never
   * called.
   */
  protected abandonClose(): void {
    this.#cancelGiveUp?.();
    this.#whenSaved = undefined;
    this.phase = 'running';
  }

  protected finishClose(done: Done<void>, error: OxbowError | undefined): void {
    this.abandonClose();
    // This writes the latest commits into the pages of stored rows, if there are many. The store
    // completes the write before it closes. Nothing is lost if the write fails.
    if (error === undefined) this.machine.beforeClose(this.#steady.now());
    this.phase = 'closed';
    this.#lastSaved.noteNow();
    this.#cancelTimer?.();
    this.#cancelRetry?.();
    for (const task of this.#afterFirst.splice(0)) task(replicaClosed());
    const closed = error === undefined
      ? this.inTime(done, limits.storeWriteTicks)
      : this.inTime<void>(() => done(failed(error)), 1);
    const close = (): void => this.mustStore().close(closed);
    if (this.#left === undefined) close();
    else this.#left.close(close);
  }

  protected readSpace(space: SpaceId, done: Done<StoredRecords>): void {
    const store = this.mustStore();
    const start = (): void => readStoredSpace(this.store ?? store, space, this.inTime((read) => {
      this.#unansweredReads--;
      this.#nextReads.shift()?.();
      const isLost = store === this.#renewing || (!read.ok && read.error.code === 'store-lost');
      // Another store will replace the lost one. The space is read from that store then.
      if (isLost && this.#loss === undefined && this.phase === 'running') {
        this.#afterLoss.push(() => this.readSpace(space, done));
      } else done(read);
    }));
    if (this.#unansweredReads++ < limits.spaceReadsMax) start();
    else this.#nextReads.push(start);
  }

  protected openRead(space: SpaceId, read: Result<StoredRecords>): Result<SpaceReplica<A>> {
    if (!read.ok) return read;
    return orFail(
      () => caught(() => this.machine.openSpace(space, read.value, this.#steady.now())),
      (error) => this.answer(space, failed(error)),
    );
  }

  protected useStore(store: Store, done: Done<void>): void {
    // The user has left the page in the meantime.
    if (this.phase === 'closed') return store.close(() => undefined);
    this.watch(store);
    readStoredProfile(store, this.config, this.inTime((profile) => {
      if (this.phase === 'closed') return;
      const fail = (error: OxbowError): void => {
        this.phase = 'closed';
        store.close(this.inTime(() => done(failed(error)), 1));
      };
      if (!profile.ok) return fail(profile.error);
      orFail(() => this.run(profile.value), fail);
      this.openUnsettled(() => done(succeeded(undefined)));
    }));
  }

  /**
   * Wraps a callback for the store. If the store does not answer in time, the callback gets
   * `store-failed`, and a later answer is ignored.
   */
  inTime<T>(done: Done<T>, ticks = limits.storeReadTicks): Done<T> {
    let isAnswered = false;
    const answer: Done<T> = (result) => {
      stop();
      if (isAnswered) return;
      isAnswered = true;
      done(result);
    };
    const stop = patience(this.config.clock, ticks, () => answer(failed(storeSilent())));
    return answer;
  }

  /** Uses this store from now on. */
  protected watch(store: Store): void {
    this.store = store;
    // A tab that has led from memory may get the real store at its next turn.
    if (store.kind !== 'memory') this.#loss = undefined;
    this.deletion = store.deletion;
    store.onLost = (error) => { if (this.store === store) this.#storeLost(error); };
    if (store.vanished !== undefined) this.#noteEvicted(store.vanished);
    const measure = (): void => {
      if (this.store === store) store.condition?.((condition) => this.#noteCondition(condition));
    };
    if (this.config.chores) this.config.chores.add(measure);
    else measure();
  }

  protected run(profile: Profile | undefined): void {
    const { app, dev, joinSpaces, entropy, transports, user, offline } = this.config;
    this.phase = 'running';
    this.#machine = new ReplicaMachine({
      app, dev, joinSpaces, user, profile, out: this.#outputs,
      isAsked: (space) => this.isAsked(space) || this.waiting.has(space),
      onDropped: this.config.onDropped,
      seed: entropy.seed(),
      newId: () => entropy.replicaId?.() ?? entropy.id(),
      transports: transports.map(({ name, token, addresses = [], preferFirst, features = [] }) => ({
        name, addresses, preferFirst, hasToken: token !== undefined,
        features: [...features, ROWS_FIRST],
      })),
      companion: this.companion(),
    });
    this.config.extend?.({ machine: this.#machine, now: () => this.now, owner: this });
    if (offline !== true) this.#machine.goOnline(this.#steady.now());
  }

  /**
   * Returns the state machine that connects several tabs. Undefined if the page does not use
   * `tabs()`.
   */
  protected companion(): MachineConfig<A>['companion'] {
    return undefined;
  }

  /** Milliseconds since the replica started. Never decreases. */
  get now(): number {
    return this.#steady.now();
  }

  /** The store was deleted or is damaged. If possible, creates it again from memory. */
  #storeLost(error: OxbowError): void {
    const store = this.store;
    const mayRenew = error.code === 'store-lost' && this.#renewals < limits.storeRenewalsMax;
    if (this.phase !== 'running' && this.phase !== 'closing') return;
    if (!mayRenew || store?.renew === undefined) return this.leaveStore(error);
    this.#renewals++;
    this.config.onReport?.(error);
    const { salvaged } = store;
    this.#renewing = store;
    store.renew((renewed) => {
      this.#renewing = undefined;
      if (this.store !== store) return;
      if (!renewed.ok && renewed.error.code === 'store-deleted') return this.end(renewed.error);
      for (const [space, records] of salvaged ? spacesWithWork(salvaged) : []) {
        const opened = this.openRead(space, succeeded(records));
        if (opened.ok) this.#unopened.delete(space);
        else this.config.onReport?.(opened.error);
      }
      if (!renewed.ok) return this.leaveStore(renewed.error);
      // Files have a database of their own, which damaged rows don't affect.
      const isHeld = (space: string): boolean =>
        (isSpaceId(space) ? this.machine.space(space) !== undefined : salvaged !== undefined);
      const gone = store.vanished?.filter((name) => !isHeld(name.replace(CONFLICTS_MARK, '')));
      if (gone !== undefined) this.#noteEvicted(gone);
      this.#goOnAnew();
    });
  }

  protected leaveStore(error: OxbowError): void {
    this.#loss = error;
    if (error.code === 'store-in-use') this.disown();
    if (this.config.fallbackToMemory === false || this.phase !== 'running') {
      return this.#readAgain();
    }
    this.goOnInMemory(error, (store) => {
      this.#left = this.store;
      this.store = store;
      this.#goOnAnew();
    });
  }

  /** Another page may write under our replica id now, so our unsent updates get new ids. */
  protected disown(): void {
    for (const space of this.machine.spaceIds) this.machine.space(space)?.disown('cloned');
  }

  /** The store in use is empty, so everything in memory is written to it. */
  #goOnAnew(): void {
    this.machine.storeRenewed(this.#steady.now());
    this.#readAgain();
  }

  #readAgain(): void {
    for (const read of this.#afterLoss.splice(0)) read();
  }

  #noteEvicted(unsynced: readonly string[]): void {
    const spaces = unsynced.map((name) => name.replace(FILES_MARK, '').replace(CONFLICTS_MARK, ''));
    this.#evicted = { unsynced: [...new Set(spaces)] };
    this.config.onReport?.(evicted(unsynced));
  }

  #noteCondition(condition: Result<StoreCondition>): void {
    if (!condition.ok) return;
    this.#condition = condition.value;
    this.#machine?.onHealth();
  }

  /**
   * Asks the browser not to delete the store, as soon as there is something to lose. It does not
   * ask at the start, because browsers expect the user to have done something first.
   */
  #maybeAskToKeep(): void {
    if (this.#hasAskedToKeep || this.store?.asksToBeKept !== true) return;
    if (this.machine.unshared.unsynced > 0) this.keepStorage(() => undefined);
  }

  protected goOnInMemory(loss: OxbowError, use: (store: Store) => void): void {
    this.#loss = loss;
    this.config.onReport?.(loss);
    queueMicrotask(() => use(new MemoryStore()));
  }

  #newOutputs(): ReplicaOutputs {
    return {
      askToken: (transport, ask) => this.#askToken(transport, ask),
      connect: (transport, link, address) => this.#links.connect(transport, link, address),
      send: (link, frame) => this.send(link, frame),
      cut: (link, reason, isSilent) => this.cut(link, reason, isSilent),
      persist: (ops, token) => this.persist(ops, token),
      wakeAt: (atMs) => this.#wakeAt(atMs),
      endTurnSoon: () => this.#endTurnSoon(),
      unsettled: (space, isSo) => this.store?.noteUnsettled?.(space, isSo),
      conflicted: (space, isSo) => this.store?.noteUnsettled?.(CONFLICTS_MARK + space, isSo),
      saved: (space, newest) => this.#lastSaved.add(this.store, space, newest),
      report: (error) => this.config.onReport?.(error),
    };
  }

  #askToken(transport: number, ask: Token): void {
    this.config.transports[transport]?.token?.((token, error) => {
      if (this.phase !== 'running') return;
      const now = this.#steady.now();
      if (error === undefined) this.machine.tokenFor(ask, token, now);
      else this.machine.tokenFailed(ask, error, now);
    });
  }

  protected send(link: LinkId, frame: string): void {
    this.#links.send(link, frame);
  }

  protected cut(id: LinkId, _reason: string, isSilent?: boolean): void {
    this.#links.cut(id, isSilent);
  }

  protected persist(ops: readonly PersistOp[], token: Token): void {
    const { store } = this;
    if (store === undefined) return;
    const stop = patience(this.config.clock, limits.storeWriteTicks, () => {
      if (this.phase === 'closed' || this.store !== store) return;
      this.machine.persistFailed(token, storeSilent(), this.#steady.now(), true);
    });
    store.write(ops, (written) => {
      stop();
      if (this.phase === 'closed' || !this.isStillOurs(store, written)) return;
      const now = this.#steady.now();
      if (written.ok) {
        this.machine.persisted(token, now);
        this.#maybeAskToKeep();
      } else {
        this.machine.persistFailed(token, written.error, now);
        this.mustStore().condition?.((condition) => this.#noteCondition(condition));
      }
      this.#checkSaved();
    });
  }

  /** True if the state machine must learn the result of this write. */
  isStillOurs(_store: Store, written: Result<void>): boolean {
    // An update that has reached the disk keeps its number, so the state machine must learn of it
    // even while the page is asleep.
    return this.phase !== 'asleep' || written.ok;
  }

  #endTurnSoon(): void {
    if (this.#isTurnAsked) return;
    this.#isTurnAsked = true;
    this.config.clock.soon(this.#endTurn);
  }

  #wakeAt(atMs: number): void {
    this.#cancelTimer?.();
    if (this.phase === 'closed') return;
    const delayMs = Math.max(0, atMs - this.#steady.now());
    this.#cancelTimer = this.config.clock.after(delayMs, () => {
      if (this.phase === 'closed') return;
      this.machine.tick(this.#steady.now());
    });
  }

  /** Continues closing as soon as everything is on disk. */
  #checkSaved(): void {
    if (this.#whenSaved !== undefined && this.machine.isSaved) this.#whenSaved();
  }

  protected mustStore(): Store {
    invariant(this.store, explain('a running host has a store'));
    return this.store;
  }

  protected later<T>(done: Done<T>, error: OxbowError): void {
    this.config.clock.soon(() => done(failed(error)));
  }
}
