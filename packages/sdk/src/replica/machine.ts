/**
 * Decides what a replica sends, receives and writes to disk. This class is a state machine, without
 * I/O and without a clock: every input is a method that takes `now` (ms since the replica started,
 * never decreasing). What must be done comes out through `ReplicaOutputs`.
 *
 * An input only changes memory. Each turn ends with `endTurn`, which asks every part what is new,
 * tells the listeners, writes and sends.
 *
 * - An own update: `SpaceReplica.mutate` → `endTurn` tells the listeners and writes → `persisted` →
 *   `endTurn` sends.
 * - A commit: `frame` → `SpaceReplica.receiveCommits` → `endTurn` tells the listeners and writes.
 */
import type { AppDefinition } from '../model/index.js';
import {
  decodeMessage, invariant, isTabOf, OxbowError,
  type Ack, type BarrierMessage, type Message, type ReplicaId, type SpaceId,
  type SpaceMessage, type UpdateId, type Welcome,
} from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import * as limits from '../protocol/data/limits.js';
import { kindNamedIn, type FrameKind } from '../protocol/wire/frames.js';
import { SLICES } from '../protocol/wire/message.js';
import { seededRandom } from './primitives/seeded-random.js';
import type { LinkId, ReplicaOutputs, Token } from './primitives/outputs.js';
import {
  EXTENSION_ORDER, type Companion, type Extension, type ExtensionName, type NamedExtensions,
} from './extensions.js';
import { stallOf, type SpaceFacts } from './health.js';
import { Identity } from './identity/identity.js';
import type { Committer } from './identity/own-commits.js';
import { readSpace, type SpaceReading } from './disk/layout-reading.js';
import { newListeners } from './primitives/listeners.js';
import {
  SyncLink, type NewTogether, type SyncLinkConfig, type SyncLinkOwner,
} from './links/sync-link.js';
import type { IndexBuilds } from './disk/paged-table.js';
import type { Profile } from './disk/profile.js';
import type { Neighbours } from './log/layers.js';
import { isSliceKind, type SliceKind } from './links/link-slices.js';
import type { Reads } from './links/reads.js';
import { SessionPool } from './links/session-pool.js';
import type { LinkHealth, Session, SessionOwner, Way } from './links/session.js';
import { Saving } from './saving.js';
import { OpenSpace } from './space/open-space.js';
import type { SpaceReplica } from './space/space.js';
import { UnaskedSpaces } from './space/unasked-spaces.js';
import type { Stall } from './primitives/stall.js';
import type { StoredRecords } from './disk/store-keys.js';

export interface MachineConfig<A extends AppDefinition = AppDefinition> {
  readonly app: A;
  /** For development: check and report more. */
  readonly dev: boolean;
  /** The seed of the random part of the pauses between attempts to connect. */
  readonly seed: number;
  /** Makes a new replica id (UUID text). */
  readonly newId: () => string;
  readonly transports: readonly Way[];
  /** The replica id and the user, as they are on disk. Undefined at the first start. */
  readonly profile: Profile | undefined;
  /** The user as the app names them. It counts until a server has verified a user. */
  readonly user?: string | null | undefined;
  readonly out: ReplicaOutputs;
  /**
   * True while the app has the space open. Other spaces are closed when they have no work left.
   * Default: all spaces stay open.
   */
  readonly isAsked?: (space: SpaceId) => boolean;
  /** Called with each space that leaves the memory. */
  readonly onDropped?: ((open: OpenSpace<A>) => void) | undefined;
  /** Connects the open spaces (joint-spaces.ts). Needed if a mutation writes to several spaces. */
  readonly joinSpaces?: JoinSpaces | undefined;
  /** Connects the tabs of one browser, which share a store (tab-machine.ts). */
  readonly companion?: ((machine: ReplicaMachine<A>) => Companion) | undefined;
}

/**
 * Connects the open spaces, so that updates can write to several of them (joint-spaces.ts). Other
 * apps do not load that code.
 */
export interface JointSpaces {
  readonly newTogether: NewTogether;
  /** What a space that is being opened needs to reach the others. */
  neighboursOf(space: SpaceId): Neighbours;
  /** Must be called after a space was opened. */
  opened(space: SpaceId): void;
  closed(space: SpaceId): void;
  /** True if closing the space would hide a part of an own update that is not settled there. */
  isNeeded(space: SpaceId): boolean;
  /** Must be called before the listeners of a turn. `tabs` knows what another tab was refused. */
  endTurn(tabs: Companion | undefined): void;
  readonly order: AuthorOrder;
}

/** Sends each update only after its author's earlier updates in other spaces. */
export interface AuthorOrder {
  /** True while spaces with waiting updates are being opened. See `hold`. */
  readonly isHeld: boolean;
  /** When the links must be asked to send again. */
  readonly deadlineMs: number;
  /** Lets the links look again at updates that wait. `isNews`: some space has changed. */
  offerAgain(isNews: boolean): void;
  /** Why the updates of the space wait, if a server refuses a space for which they wait. */
  stallOf(home: SpaceId): Stall | undefined;
  /**
   * Sends none of these updates until the returned function is called. Use it while the updates of
   * several spaces are read one space after the other.
   */
  hold(what: 'all' | 'imported'): () => void;
  readonly overtaking: {
    /** The updates that were marked as overtaken since the space was opened. New after a change. */
    markedIn(home: SpaceId): readonly UpdateId[] | undefined;
    /** Marks these updates. The leader tab tells the other tabs to do the same. */
    mark(home: SpaceId, ids: readonly UpdateId[]): void;
  };
}

export type JoinSpaces = (machine: ReplicaMachine) => JointSpaces;

export class ReplicaMachine<A extends AppDefinition = AppDefinition>
implements SessionOwner, SyncLinkOwner {
  readonly app: A;
  readonly dev: boolean;
  readonly out: ReplicaOutputs;
  /** See `MachineConfig.isAsked`. */
  readonly isAsked: (space: SpaceId) => boolean;
  readonly identity: Identity;
  readonly saving: Saving;
  readonly sessions: SessionPool;
  /** The open spaces, also those that the app has closed and that still have work. */
  readonly spaces = new Map<SpaceId, OpenSpace<A>>();
  /** A closure inside `openSpace` would keep all stored records of the space in memory. */
  readonly #openStates = (): Committer[] =>
    Array.from(this.spaces.values(), ({ replica }) => replica.insides.state);
  /** The servers to which we are connected, or the tab that is connected to them. */
  readonly syncLinks = new Map<LinkId, SyncLink>();
  /** Undefined until the first question to the server (`readsOf`). */
  reads: Reads | undefined;
  readonly #unasked: UnaskedSpaces<A>;
  readonly #companion: Companion | undefined;
  readonly #extensionsByName: { [Name in ExtensionName]?: NamedExtensions[Name][] } = {};
  #extensions: readonly Extension[] = [];
  /** Undefined: no mutation of the app writes to several spaces. */
  readonly joint: JointSpaces | undefined;
  /** See `Page` in row-migrations.ts. */
  outdatedBy: object | undefined;
  readonly #healthListeners = newListeners();
  #isHealthNew = false;
  #lastNumber = 0;
  #nowMs = 0;
  #armedMs = Infinity;

  constructor(config: MachineConfig<A>) {
    const { app, out, seed, profile, newId, user, transports, isAsked = () => true } = config;
    const random = seededRandom(seed);
    const nextNumber = (): number => this.nextNumber();
    this.app = app;
    this.dev = config.dev;
    this.out = out;
    this.isAsked = isAsked;
    this.identity = new Identity({
      profile, app: app.name, newId, user,
      companions: () => this.extension('group')?.identityRecords(),
    });
    this.saving = new Saving({
      out, random, nextNumber, identity: this.identity, spaces: () => this.spaces.values(),
    });
    this.sessions = new SessionPool({ transports, app, out, random, nextNumber, owner: this });
    this.#unasked = new UnaskedSpaces({
      spaces: this.spaces,
      isAsked: (space) => isAsked(space) || this.#companion?.isWanted(space) === true,
      isNeeded: (open) => this.isNeeded(open),
      isSaved: (open) => this.saving.isSaved(open),
      mayCheckpoint: () => this.saving.mayCheckpoint,
      attach: (open) => this.attach(open),
      detach: (open) => this.#detach(open),
      drop: (open) => {
        this.dropSpace(open);
        config.onDropped?.(open);
      },
    });
    this.#companion = config.companion?.(this);
    if (this.#companion !== undefined) this.extend('tabs', this.#companion);
    this.joint = config.joinSpaces?.(this);
    this.sessions.ensure(this.identity.replica, 0);
    out.endTurnSoon();
  }

  /**
   * Ends a turn. Asks each part what is new since the last turn, and passes it on: to the app's
   * listeners, to the disk, to the servers. `isLast`: also writes what could wait.
   */
  endTurn(now: number, isLast = false): void {
    this.#nowMs = now;
    this.#reissue();
    this.joint?.endTurn(this.#companion);
    // The user waits for the listeners, so call them before the records for the disk are encoded.
    for (const open of this.spaces.values()) {
      if (open.noteProgress(now)) this.#isHealthNew = true;
      open.replica.notify();
      open.noteConflicts();
      const isNews = open.takeUnshared((isSo) => this.out.unsettled(open.space, isSo));
      if (isNews) this.#isHealthNew = true;
    }
    this.saving.endTurn(now, isLast);
    const news: SpaceId[] = [];
    for (const open of this.spaces.values()) {
      if (!open.takeNews()) continue;
      news.push(open.space);
      const way = this.#wayId(open);
      for (const peer of this.#linksOf(way)) peer.changed(open.space);
      this.sessions.wanted(way, now);
    }
    this.joint?.order.offerAgain(news.length > 0);
    for (const peer of this.syncLinks.values()) peer.pump(now);
    for (const extension of this.extensions) extension.endTurn?.(news);
    this.reads?.endTurn(now);
    this.#unasked.endTurn(now);
    if (this.#isHealthNew) {
      this.#isHealthNew = false;
      this.#healthListeners.call((error) => this.out.report(error));
    }
    this.#arm();
  }

  /** The replica id that new spaces write under. */
  get replica(): ReplicaId {
    return this.identity.replica;
  }

  /** The user that a server verified last, or else the one that the app named. */
  get user(): string | null {
    return this.identity.user;
  }

  /** False while the app has gone offline on purpose. */
  get isOnline(): boolean {
    return this.#companion?.isOnline ?? this.sessions.isOnline;
  }

  /**
   * The state of each connection. Usually there is one for each transport, and more if spaces write
   * under different replica ids.
   */
  get links(): readonly LinkHealth[] {
    return this.#companion?.links ?? this.sessions.health();
  }

  get isSaved(): boolean {
    return this.saving.isDone;
  }

  get saveError(): OxbowError | undefined {
    return this.saving.error;
  }

  get spaceIds(): readonly SpaceId[] {
    return [...this.spaces.keys()];
  }

  space(space: SpaceId): SpaceReplica<A> | undefined {
    return this.spaces.get(space)?.replica;
  }

  facts(space: SpaceId, now: number): SpaceFacts | undefined {
    const open = this.spaces.get(space);
    if (open === undefined) return undefined;
    const { replica, damage, forbidden } = open;
    const { csn, lost } = replica;
    // Without any transport nothing can arrive, so what is here is all there is.
    const isLoaded = replica.isLoaded || this.sessions.all.length === 0;
    const way = this.#wayId(open);
    const links = (this.#companion?.links ?? this.sessions.health(way)).map((link) =>
      (link.leaderless?.includes(space) === false ? { ...link, leaderless: undefined } : link));
    const peers = this.#linksOf(way);
    const behind = mostOf(peers.map((peer) => peer.aheadBy(space)));
    const { isOnline, saveError: saveStall } = this;
    // Another tab passes the rows on only when it has all of them, so it judges their progress.
    const isRelayed = !isLoaded && this.#companion?.isReported(space) === true;
    const idleMs = isRelayed ? 0 : now - open.movedMs;
    const isRefused = peers.length > 0
      ? peers.every((peer) => peer.refusesRows(space)) : forbidden !== undefined;
    const stalled = stallOf({
      links, lost, isOnline, saveStall, idleMs,
      forbidden: peers.length > 0 ? undefined : forbidden,
      isWaiting: replica.awaitedCount > 0 || (behind ?? 0) > 0 || (isOnline && !isLoaded),
      refusal: this.joint?.order.stallOf(space) ?? this.spaceRefusal(space),
      isOutrun: open.staging.isOutrun,
    });
    const { unsynced, unsaved } = replica.stages.unshared;
    return {
      links, csn, isLoaded, behind, arriving: open.staging.rows, unsynced, unsaved, stalled, damage,
      isDownloadStuck: !isLoaded && (isRefused || idleMs >= limits.stallMs),
      pending: replica.unsettledCount, oldestPendingAt: replica.oldestAt, right: open.right.value,
      recovery: replica.insides.state.recovery,
      isOutdated: replica.insides.state.migrations.isOutdated || undefined,
    };
  }

  /** Why no server accepts updates of this space. Undefined if at least one does. */
  spaceRefusal(space: SpaceId): Stall | undefined {
    const open = this.spaces.get(space);
    const peers = open === undefined ? [] : this.#linksOf(this.#wayId(open));
    const refusals = peers.map((peer) => peer.refusalOf(space));
    return refusals.includes(undefined) ? undefined : refusals[0];
  }

  /**
   * How many updates that were made here only this device has (`unsynced`), and how many of these
   * are not even on its disk (`unsaved`).
   */
  get unshared(): { readonly unsynced: number; readonly unsaved: number } {
    const all = { unsynced: 0, unsaved: 0 };
    for (const { replica: { stages: { unshared } } } of this.spaces.values()) {
      all.unsynced += unshared.unsynced;
      all.unsaved += unshared.unsaved;
    }
    return all;
  }

  /** True if the space is open, and is exchanged on that link. */
  isExchanged(space: SpaceId, peer: SyncLink): boolean {
    const open = this.spaces.get(space);
    return open !== undefined && peer.replica === this.#wayId(open);
  }

  /** Calls `fn` at the end of each turn in which `links` or `facts` may have changed. */
  onHealthChange(fn: () => void): () => void {
    return this.#healthListeners.add(fn);
  }

  // ---- extensions

  /** Adds an extension. Those that share a name are called in the order in which they came. */
  extend<Name extends ExtensionName>(name: Name, extension: NamedExtensions[Name]): void {
    const byName = this.#extensionsByName;
    byName[name] ??= [];
    byName[name].push(extension);
    // The list is replaced, because a loop over it may be running and must call nobody twice.
    this.#extensions = EXTENSION_ORDER.flatMap((one) => byName[one] ?? []);
  }

  extension<Name extends ExtensionName>(name: Name): NamedExtensions[Name] | undefined {
    return this.#extensionsByName[name]?.[0];
  }

  /** All extensions, in the order in which they are called. */
  get extensions(): readonly Extension[] {
    return this.#extensions;
  }

  // ---- called by the host

  /**
   * Opens a space with its records on disk, or with the rows that a tab has borrowed from there.
   * Errors: `store-newer`.
   */
  openSpace(
    space: SpaceId, stored: StoredRecords, now: number, borrowed?: SpaceReading,
  ): SpaceReplica<A> {
    const open = this.spaces.get(space);
    if (open !== undefined) return open.replica;
    const { app, dev } = this;
    const reading = borrowed ?? readSpace(space, stored, { app, replica: this.identity.replica });
    this.turn(now, () => {
      const opened = new OpenSpace({
        app, space, dev, reading, now, owner: this,
        replica: this.#replicaFor(reading), user: this.identity.user,
        place: this.#companion?.place, identity: this.identity,
        neighbours: this.joint?.neighboursOf(space),
      });
      opened.right.read(stored.meta);
      const { state } = opened.replica.insides;
      state.others = this.#openStates;
      state.migrations.tell(this);
      this.spaces.set(space, opened);
      this.joint?.opened(space);
      this.attach(opened);
      if (opened.damage !== undefined) this.out.report(opened.damage);
      for (const extension of this.extensions) extension.onOpened?.(space, stored);
      opened.trimLogAfterStart();
    });
    return this.#mustBeOpen(space).replica;
  }

  /** Keeps the space open for a while even if the app does not ask for it. */
  linger(space: SpaceId, now: number): void {
    this.turn(now, () => this.#unasked.linger(space, now));
  }

  /**
   * The app has closed the space in some tab. The commit that ends a right often causes that, and a
   * server says `access-ended` only about spaces on the link. So with `access` the space lingers.
   */
  closed(space: SpaceId, now: number): void {
    if (this.app.access && this.space(space)?.isLeaderTab === true) this.linger(space, now);
    else this.out.endTurnSoon();
  }

  /** Closes the space soon, unless the app asks for it or it has work left. */
  release(open: OpenSpace<A>, now: number): void {
    this.turn(now, () => this.#unasked.release(open));
  }

  /** True if the space has work left besides the updates that this replica must bring. */
  isNeeded(open: OpenSpace<A>): boolean {
    return this.extensions.some((extension) => extension.isNeeded?.(open))
      || this.joint?.isNeeded(open.space) === true;
  }

  /** See `OpenSpace.dropRows`. */
  dropRows(open: OpenSpace, forgotten?: () => void): void {
    open.dropRows(forgotten);
    for (const { slices } of this.sessions.all) slices.receiver.forget(open.space);
    for (const extension of this.extensions) extension.onRowsDropped?.(open, !!forgotten);
    this.onHealth();
  }

  goOnline(now: number): void {
    this.#isHealthNew = true;
    this.turn(now, () => this.sessions.goOnline(now));
  }

  goOffline(): void {
    this.sessions.goOffline();
    this.onHealth();
  }

  /**
   * Connects at once, because the network may be back. Does nothing if the app is offline on
   * purpose.
   */
  hurry(now: number): void {
    this.turn(now, () => this.sessions.hurry(now));
  }

  tokenFor(ask: Token, token: string | undefined, now: number): void {
    this.turn(now, () => {
      for (const session of this.sessions.withAside) session.tokenFor(ask, token, now);
    });
  }

  tokenFailed(ask: Token, error: OxbowError, now: number): void {
    this.turn(now, () => {
      for (const session of this.sessions.withAside) session.tokenFailed(ask, error, now);
    });
  }

  linkOpened(link: LinkId, now: number): void {
    this.turn(now, () => this.sessions.byLink(link)?.linkOpened(now));
  }

  linkClosed(link: LinkId, reason: string, now: number): void {
    this.turn(now, () => {
      if (this.extensions.some((extension) => extension.linkClosed?.(link, reason))) return;
      this.sessions.byLink(link)?.cut(reason, now);
    });
  }

  /** Never throws, whatever the text is. */
  frame(link: LinkId, text: string, now: number): void {
    this.turn(now, () => {
      let known: boolean | Message = this.#toFeature(link, text);
      for (const extension of this.extensions) known ||= extension.frame?.(link, text) ?? false;
      if (known === true) return;
      const session = this.sessions.byLink(link);
      const message = session && (known || this.decoded(session, text));
      if (session === undefined || message === undefined) return;
      if (!session.onMessage(message, now)) return;
      if (isBarrier(message)) return this.#onBarrier(session, link, message);
      // reason: `session` has already handled all messages that are not about spaces.
      this.toLink(this.syncLinks.get(link), message as SpaceMessage | Ack, text.length);
      // Acks only say that our frames have arrived, so nothing is new. If more data waits to be
      // sent, the peer asks for an end of turn.
      return message.kind !== 'ack';
    });
  }

  /** Returns true if the frame was handled as a slice, or by the extension for its kind. */
  #toFeature(link: LinkId, text: string): boolean {
    // reason: it is used only where a handler has this name.
    const kind = kindNamedIn(text) as FrameKind;
    try {
      if (isSliceKind(kind)) return this.#toSlices(link, kind, text);
      return this.extensions.some(({ frames }) =>
        frames && Object.hasOwn(frames, kind) && frames[kind]?.(link, text));
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      const session = this.sessions.byLink(link);
      session?.refuse(error, this.#nowMs);
      // The owner of any other link refuses the frame.
      return session !== undefined;
    }
  }

  #toSlices(link: LinkId, kind: SliceKind, text: string): boolean {
    const session = this.sessions.byLink(link);
    const peer = this.syncLinks.get(link);
    if (peer === undefined || !session?.has(SLICES)) return false;
    session.heard(this.#nowMs);
    const whole = peer.onSliceFrame(kind, text, this.#nowMs);
    if (whole !== undefined) this.frame(link, whole, this.#nowMs);
    return true;
  }

  /** Called when everything is saved and the store is about to close. May start one more write. */
  beforeClose(now: number): void {
    this.turn(now, () => this.saving.checkpointNow(now));
  }

  persisted(token: Token, now: number): void {
    this.#isHealthNew ||= this.saveError !== undefined;
    this.turn(now, () => this.saving.persisted(token, now));
  }

  /** `isLate`: the store has not answered for a long time, but still may. */
  persistFailed(token: Token, error: OxbowError, now: number, isLate?: boolean): void {
    this.#isHealthNew = true;
    this.turn(now, () => this.saving.persistFailed(token, error, now, isLate));
  }

  /** The store was replaced by an empty one: write everything in memory to it. */
  storeRenewed(now: number): void {
    this.#isHealthNew = true;
    this.turn(now, () => {
      this.identity.startOver();
      for (const open of this.spaces.values()) open.startOver();
      this.saving.startOver();
    });
  }

  /**
   * The user has left the page. Gives up the disk and the links. What is written from now on stays
   * in memory.
   */
  rest(): void {
    this.sessions.use(() => false);
    for (const open of this.spaces.values()) open.rest();
    this.onHealth();
  }

  tick(now: number): void {
    this.#armedMs = Infinity;
    this.turn(now, () => {
      this.saving.tick(now);
      const builds = this.#builds;
      if (builds?.[0]?.() === false) builds.shift();
      this.#unasked.tick(now);
      this.sessions.tick(now);
      for (const extension of this.extensions) extension.tick?.();
      this.reads?.endTurn(now);
      for (const peer of [...this.syncLinks.values()]) if (now >= peer.deadlineMs) peer.tick(now);
    });
  }

  // ---- called by the connections and spaces of this replica

  refusalOf(user: string | null): OxbowError | undefined {
    return this.identity.refusalOf(user);
  }

  onLive(session: Session, link: LinkId, welcome: Welcome): void {
    const now = this.#nowMs;
    const send = (frame: string): void => this.out.send(link, frame);
    let how: Partial<Pick<SyncLinkConfig, 'role' | 'encode' | 'send'>> | undefined;
    for (const extension of this.extensions) how ??= extension.onWelcome?.(session, link, welcome);
    const peer = new SyncLink({
      session, now, send, owner: this, ...how,
      keptSlices: session.has(SLICES) ? session.slices : undefined,
      newTogether: this.joint?.newTogether, Commits: this.#companion?.Commits,
    });
    this.syncLinks.set(link, peer);
    const isOtherUser = this.identity.verified(welcome.user);
    for (const open of this.spaces.values()) {
      if (isOtherUser) open.replica.setUser(welcome.user);
      if (this.#wayId(open) === session.replica && !open.isDetached) {
        open.linked(now);
        peer.join(open, now, open.isPaced);
      }
    }
  }

  onDown(link: LinkId): boolean | undefined {
    const isToHurry = this.syncLinks.get(link)?.end(this.#nowMs);
    this.syncLinks.delete(link);
    this.reads?.onDown(link);
    return isToHurry;
  }

  isWaiting(link: LinkId): boolean {
    return this.syncLinks.get(link)?.isWaiting === true || this.reads?.isWaiting(link) === true;
  }

  isFetching(link: LinkId): boolean | undefined {
    return this.syncLinks.get(link)?.isFetching;
  }

  transitMs(link: LinkId): number | undefined {
    return this.syncLinks.get(link)?.window.transitMs;
  }

  owedAck(link: LinkId): Ack | undefined {
    return this.syncLinks.get(link)?.window.owedAck();
  }

  onReplicaRefused(session: Session): void {
    const { replica } = session;
    const spaces = [...this.spaces.values()].filter((open) => open.replica.profile === replica);
    const hasUnsettled = spaces.some(({ isWaiting }) => isWaiting);
    if (!this.identity.mayReplace(replica, hasUnsettled, this.#nowMs)) return;
    for (const open of spaces) open.forceReissue();
    this.sessions.ensure(this.identity.after(replica), this.#nowMs);
    this.#dropUnusedSessions();
  }

  onSpaceReplicaRefused(space: SpaceId, code: string): void {
    const open = this.#mustBeOpen(space);
    // `replica-cloned` shows that the server knows this user as the author of the waiting updates.
    const isAnothers = code !== 'replica-cloned' && open.isWaiting;
    if (this.identity.mayReplace(open.replica.profile, isAnothers, this.#nowMs)) {
      open.replica.disown('cloned');
    }
  }

  onAccessEnded(open: OpenSpace, history = '', deletedAt?: number): void {
    open.replica.keepRecoverableCommits(history, deletedAt);
    this.dropRows(open);
  }

  onHealth(): void {
    this.#isHealthNew = true;
    this.out.endTurnSoon();
  }

  /**
   * `isPatient`: no listener waits. Then the turn may last until the present write to disk has
   * ended, so that several changes in quick succession share one end of turn.
   */
  endTurnSoon(isPatient = false): void {
    if (!isPatient || !this.saving.isWriting) this.out.endTurnSoon();
  }

  report(error: OxbowError): void {
    this.out.report(error);
  }

  // ---- also used by the code that connects several tabs

  /** Milliseconds since the replica started. */
  get now(): number {
    return this.#nowMs;
  }

  /** A new number for a link, a token request or a write. */
  nextNumber(): number {
    return ++this.#lastNumber;
  }

  /**
   * Runs an input, and asks for the end of the turn. Several inputs can share one. `task` returns
   * false if nothing can be new.
   */
  turn(now: number, task: () => unknown): void {
    this.#nowMs = now;
    const isNews = task() !== false;
    this.#arm();
    if (isNews) this.out.endTurnSoon();
  }

  /**
   * Decodes a message. If the text is not a valid one, refuses the connection and returns
   * undefined.
   */
  decoded(session: Pick<Session, 'refuse'>, text: string): Message | undefined {
    try {
      return decodeMessage(text);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      session.refuse(error, this.#nowMs);
      return undefined;
    }
  }

  /**
   * Handles a message about a space. If too much already waits for the disk, ends the connection
   * for a while instead.
   */
  toLink(peer: SyncLink | undefined, message: SpaceMessage | Ack, chars: number): void {
    const isToSave = message.kind === 'commits' || message.kind === 'updates';
    if (isToSave && !this.saving.mayTake(chars)) {
      peer?.session.rest('the disk has to catch up first', this.#nowMs);
    } else {
      peer?.onMessage(message, chars, this.#nowMs);
    }
  }

  attach(open: OpenSpace<A>): void {
    if (open.isDetached) return;
    const replica = this.#wayId(open);
    this.sessions.ensure(replica, this.#nowMs);
    for (const peer of this.#linksOf(replica)) peer.join(open, this.#nowMs);
  }

  /** Takes the space off all links and out of memory. Nothing of it may be unsaved. */
  dropSpace(open: OpenSpace<A>): void {
    const { space } = open;
    this.#detach(open);
    this.spaces.delete(space);
    this.joint?.closed(space);
    for (const extension of this.extensions) extension.onClosed?.(space, open);
    if (this.#wayId(open) !== this.identity.replica) this.#dropUnusedSessions();
  }

  // ---- private methods

  #detach({ space }: OpenSpace<A>): void {
    for (const peer of this.syncLinks.values()) peer.leave(space);
    for (const { leaderless } of this.sessions.all) leaderless.delete(space);
    this.onHealth();
  }

  /** The background work that waits in some space. Undefined if there is none. */
  get #builds(): IndexBuilds | undefined {
    for (const { replica } of this.spaces.values()) {
      const { builds } = replica.insides.state;
      if (builds.length > 0) return builds;
    }
    return undefined;
  }

  #linksOf(replica: ReplicaId): SyncLink[] {
    return [...this.syncLinks.values()].filter((peer) => peer.replica === replica);
  }

  #mustBeOpen(space: SpaceId): OpenSpace<A> {
    const open = this.spaces.get(space);
    invariant(open, explain('the space is open'));
    return open;
  }

  #onBarrier(session: Session, link: LinkId, message: BarrierMessage): void {
    if (message.kind === 'barrier') {
      const { space, id } = message;
      return session.send({ kind: 'barrier-failed', space, id, code: 'not-primary' });
    }
    this.reads?.onAnswer(link, message, this.#nowMs);
  }

  /**
   * Returns the replica id for a space that is being opened. If the stored space has updates that
   * were made under its stored id and are not committed yet, it keeps that id. Otherwise it takes
   * the present one.
   */
  #replicaFor({ stored }: SpaceReading): ReplicaId {
    if (stored === undefined) return this.identity.replica;
    const { head: { replica, lost }, updates } = stored;
    const hasOwn = updates.some(({ update }) => isTabOf(replica, update.id.replica));
    if (hasOwn) return replica;
    const isUsedUp = lost !== undefined && lost !== 'base-lost';
    return isUsedUp ? this.identity.after(replica) : this.identity.replica;
  }

  /** Gives a new replica id to spaces whose updates can no longer be sent under the old one. */
  #reissue(): void {
    const lost = [...this.spaces.values()]
      .filter((open) => open.needsReissue && this.#isOwnMatter(open) && this.#mayReissue(open));
    for (const open of lost) {
      if (open.resume()) continue;
      const old = open.replica.profile;
      this.#detach(open);
      open.reissue(this.identity.after(old));
      this.attach(open);
    }
    if (lost.length > 0) this.#dropUnusedSessions();
  }

  /**
   * True if waiting updates may get new ids now. For that we must know which of them were
   * committed: a committed update that gets a new id would be done twice. So first end the
   * connections, after which no more of our updates arrive at the server. Then wait until we have
   * everything that the server has.
   */
  #mayReissue(open: OpenSpace<A>): boolean {
    const { profile: replica, lost } = open.replica;
    if (open.isReissueForced || (!open.isWaiting && lost !== 'base-lost')) return true;
    const peers = this.#linksOf(replica);
    if (!open.takeLinkDoubt()) return peers.some((peer) => peer.hasAll(open.space));
    for (const { session } of peers) session.cut('the replica id is in doubt', this.#nowMs);
    return false;
  }

  /**
   * True if this tab decides about new ids. If another tab writes to the disk, that tab decides.
   */
  #isOwnMatter(open: OpenSpace<A>): boolean {
    if (open.replica.isLeaderTab) return true;
    this.#companion?.onLost(open.space);
    return false;
  }

  /**
   * The replica id under which this space is exchanged. It tells which connections the space uses.
   */
  #wayId({ replica: { isLeaderTab, profile } }: OpenSpace<A>): ReplicaId {
    return isLeaderTab ? profile : this.identity.replica;
  }

  #dropUnusedSessions(): void {
    const used = [...this.spaces.values()].map((open) => open.replica.profile);
    this.sessions.keepOnly(new Set([this.identity.replica, ...used]));
    // After a lost store, no space may have used the new id yet, but watches need a connection too.
    if (this.sessions.all.length === 0) this.sessions.ensure(this.identity.replica, this.#nowMs);
    this.onHealth();
  }

  /**
   * Asks the host to call `tick` at the next deadline. If the deadline later moves back, that call
   * comes once too early, which does no harm.
   */
  #arm(): void {
    let next = Math.min(
      this.saving.deadlineMs, this.sessions.deadlineMs, this.reads?.deadlineMs ?? Infinity,
      this.#unasked.deadlineMs, this.joint?.order.deadlineMs ?? Infinity,
      this.#builds ? this.#nowMs + 1 : Infinity,
    );
    for (const { deadlineMs = next } of this.extensions) next = Math.min(next, deadlineMs);
    for (const peer of this.syncLinks.values()) next = Math.min(next, peer.deadlineMs);
    if (next >= this.#armedMs) return;
    this.#armedMs = next;
    this.out.wakeAt(next);
  }
}

/** The highest count. Undefined if there is none. */
const mostOf = (told: readonly (number | undefined)[]): number | undefined =>
  told.filter((count) => count !== undefined).sort((a, b) => b - a)[0];

const isBarrier = (message: Message): message is BarrierMessage =>
  message.kind.startsWith('barrier');
