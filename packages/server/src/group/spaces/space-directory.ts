/**
 * Keeps the open spaces in memory, and knows which clients use them. A space is read from disk when
 * a client opens it. If memory is needed, spaces that nobody uses are removed, the longest unused
 * one first. If all spaces are in use, the user with the most open spaces loses one. Otherwise one
 * user could open so many that nobody else can open any.
 *
 * Both the number of spaces and their memory are limited. How much memory a space takes is known
 * only after it is read. So only a small part of a space is read at first. If the space is larger
 * than that, memory is freed before the rest is read, or the space is refused.
 */
import { invariant, OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { MAP_SPACE } from '../../cluster/placement/map-space.js';
import { AppCode } from '../../space/running/app-code.js';
import { SpaceActor } from '../../space/actor.js';
import type { ActorConfig } from '../../space/actor.js';
import { SPACE_IMPORTING } from '../../space/store/import-mark.js';
import { ParkedWaits } from '../../space/shown/awaited-peers.js';
import type { LoadedSpace } from '../../space/store/loaded-rows.js';
import { SPACE_MOVED } from '../../clients/refused.js';
import type { GroupContext } from '../parts/config.js';
import { noteReleaseProblem } from '../parts/release-problems.js';
import { Shares } from '../../clients/shares.js';
import type { Sharer } from '../../clients/shares.js';
import { SpaceFigures } from './space-figures.js';

/**
 * The connection of a client that has opened spaces, or waits for them. The directory calls these
 * methods to tell the client what happens.
 */
export interface Guest {
  readonly user: Sharer;
  /** True: it may use a space that is being imported. */
  readonly isImporter?: boolean;
  spaceReady(actor: SpaceActor): void;
  /** Called when the space has new commits that can be sent. */
  spaceChanged?(space: SpaceId): void;
  /**
   * Called when the space cannot be opened or stay open. `isPassing` is true if the client should
   * try again soon.
   */
  spaceRefused(space: SpaceId, code: string, message: string, isPassing: boolean): void;
}

/**
 * The stages of a space in memory: it is being read from disk, it is suspended, or it is open.
 */
type Held =
  /**
   * `isOutdated` is true if commits were made while the space was read. It must then be read again.
   */
  | { readonly kind: 'loading'; readonly guests: Set<Guest>; isOutdated: boolean }
  /**
   * The space changes on disk without its actor: it is being erased, or another node may write it.
   * Clients that open it meanwhile must wait.
   */
  | { readonly kind: 'suspended'; readonly guests: Set<Guest> }
  | OpenSpace;

interface OpenSpace {
  readonly kind: 'open';
  readonly guests: Set<Guest>;
  readonly actor: SpaceActor;
  /**
   * The client whose user this space counts for, when the open spaces of each user are counted.
   * Undefined if no client has the space open.
   */
  countsFor: Guest | undefined;
  /** True while the space is being migrated. None of its guests has got it yet. */
  isPreparing: boolean;
  /** When a query last read the space, in `Turn.elapsedMs`. */
  queriedMs?: number;
}

/** Why an open space is not served now. Its clients try again. */
export interface Unserved {
  readonly code: string;
  readonly message: string;
}

export const UNDER_WAY = 'under-way';
/** Undefined: the space is ready. `UNDER_WAY`: its guests wait until the owner calls `admit`. */
export type Prepared = Unserved | typeof UNDER_WAY | undefined;

/** What the directory asks its group. */
export interface DirectoryOwner {
  /** Undefined if the cluster has one group, and therefore no map. */
  readonly mapApp: ActorConfig['app'] | undefined;
  /** True while a transaction over several groups holds the space. */
  isHeld(space: SpaceId): boolean;
  /** Called before a guest gets the space. */
  prepare(actor: SpaceActor): Prepared;
}

const MOVED = 'Another group has this space.';
const MIGRATING: Unserved = {
  code: 'migration-waits', message: 'The space is being migrated to the new version of the app.',
};
const NOBODY: ReadonlySet<Guest> = new Set();
const FULL = 'The server holds as many spaces as it can. Try again later.';
/**
 * A space is read without freeing memory first if it takes at most this part of the memory for
 * spaces.
 */
const SMALL_PART = 1 / 256;
/**
 * When a space is read again, it may be larger than before by this factor, for example after its
 * rows were converted to a new version of the app.
 */
const MEASURED_SLACK = 1.1;
/** A space that fails to load with one of these errors may well be whole. */
const NO_DAMAGE: ReadonlySet<string> = new Set(['store-closed', 'store-busy']);
/** One character outside Latin-1 makes V8 use two bytes for each character of a text. */
const KEPT_CHAR_BYTES = 2;
const WARNED_MAX = 1_000;
/** If a space takes more than this part of its allowed memory, the server logs a warning. */
export const FILLING = 0.8;

export class SpaceDirectory {
  readonly #node: GroupContext;
  readonly #actorConfig: ActorConfig;
  readonly #owner: DirectoryOwner;
  readonly #spaces = new Map<SpaceId, Held>();
  /**
   * The open spaces that no client uses, with the time when the last client left. The longest
   * unused one comes first.
   */
  readonly #idle = new Map<SpaceId, number>();
  readonly #parkedWaits = new ParkedWaits();
  /**
   * The memory that each space takes, as measured at the last tick. It includes memory that is
   * reserved for spaces that are being read.
   */
  readonly #memory = new SpaceFigures();
  readonly #keptChars = new SpaceFigures();
  readonly #fullness = new SpaceFigures();
  /** The next tick measures these spaces, and no others. */
  readonly #changed = new Set<SpaceId>();
  /**
   * The warnings that were already logged, so that clients cannot fill the log by repeating a
   * mistake.
   */
  readonly #warned = new Set<string>();
  /**
   * The open spaces of each user. A space that several users have open counts for only one of them.
   */
  readonly #shares = new Shares<SpaceId>();

  constructor(node: GroupContext, actorConfig: ActorConfig, owner: DirectoryOwner) {
    this.#node = node;
    this.#actorConfig = {
      ...actorConfig, cache: node.budgets.cache,
      changed: (space) => void this.#changed.add(space),
      commitUnreadable: (actor, csn) => this.#commitUnreadable(actor, csn),
    };
    this.#owner = owner;
    node.budgets.join(this);
  }

  get size(): number {
    return this.#spaces.size;
  }

  /** The memory that all spaces take together. */
  get bytes(): number {
    return this.#memory.sum;
  }

  get keptChars(): number {
    return this.#keptChars.sum;
  }

  get longestLogChars(): number {
    return this.#keptChars.most;
  }

  /** How full the fullest open space was at the last tick, from 0 to about 1. */
  get fullest(): number {
    return this.#fullness.most;
  }

  actor(space: SpaceId): SpaceActor | undefined {
    const held = this.#spaces.get(space);
    return held?.kind === 'open' ? held.actor : undefined;
  }

  get actors(): SpaceActor[] {
    return [...this.#spaces.values()].flatMap((held) => (held.kind === 'open' ? held.actor : []));
  }

  /** False if the space is not open, or waits for a migration that nothing else delays. */
  isServed(space: SpaceId): boolean {
    const actor = this.actor(space);
    return actor !== undefined && (!actor.needsMigration || this.#owner.isHeld(space));
  }

  guests(space: SpaceId): ReadonlySet<Guest> {
    return this.#spaces.get(space)?.guests ?? NOBODY;
  }

  /** Opens the space for a client. The client gets `spaceReady` or `spaceRefused`, now or later. */
  want(space: SpaceId, guest: Guest): void {
    const held = this.#spaces.get(space);
    if (held !== undefined) return this.#join(held, space, guest);
    // A held space stays in this group until it has its commit.
    if (this.#node.config.hasSpace?.(space) === false && !this.#owner.isHeld(space)) {
      return guest.spaceRefused(space, SPACE_MOVED, MOVED, true);
    }
    const { budgets, turn, config: { limits: { spacesMax } } } = this.#node;
    const isRoom = budgets.spaces < spacesMax;
    if (!isRoom && !this.#dropIdle() && !this.#takeFromLargestUser(guest)) {
      budgets.noteShort(this, turn.now);
      return guest.spaceRefused(space, 'server-busy', FULL, true);
    }
    this.#load(space, new Set([guest]));
  }

  /** Begins to read a closed space without a guest. Returns false if it is not closed. */
  preload(space: SpaceId): boolean {
    if (this.#spaces.has(space)) return false;
    this.#load(space, new Set());
    return true;
  }

  leave(space: SpaceId, guest: Guest): void {
    const held = this.#spaces.get(space);
    if (held === undefined || !held.guests.delete(guest) || held.kind !== 'open') return;
    if (held.countsFor === guest) this.#countForFirst(space, held);
    if (held.guests.size === 0) this.#rest(space);
    this.#maybeEndImport(space, held);
  }

  /** Searches are rare in a small team, and each would otherwise find the space on disk. */
  keepForQueries(space: SpaceId): void {
    const held = this.#spaces.get(space);
    if (held?.kind === 'open') held.queriedMs = this.#node.turn.elapsedMs;
  }

  /**
   * Prepares an open space, and gives it to the guests that wait for it. If that fails, sends all
   * guests away. `newcomers` have not got the space yet.
   */
  admit(space: SpaceId, newcomers: readonly Guest[] = []): void {
    const held = this.#spaces.get(space);
    if (held?.kind !== 'open') return;
    const { actor, guests, isPreparing: wasPreparing } = held;
    const prepared = this.#owner.prepare(actor);
    held.isPreparing = prepared === UNDER_WAY;
    if (prepared === undefined) {
      // A guest may let another one in, which `want` then tells.
      for (const guest of wasPreparing ? [...guests] : newcomers) {
        if (guests.has(guest)) guest.spaceReady(actor);
      }
    } else if (prepared !== UNDER_WAY) {
      this.#sendAway(space, [...guests], prepared);
    } else if (!wasPreparing) {
      // These got the space while a transaction held it. They must not write between two slices.
      const waiting = new Set(newcomers);
      this.#sendAway(space, [...guests].filter((guest) => !waiting.has(guest)), MIGRATING);
    }
  }

  #sendAway(space: SpaceId, guests: readonly Guest[], { code, message }: Unserved): void {
    for (const guest of guests) {
      this.leave(space, guest);
      guest.spaceRefused(space, code, message, true);
    }
  }

  /** Call this when an import has begun. Sends all others away, and they try again. */
  closeToOthers(space: SpaceId): void {
    const others = [...this.guests(space)].filter(({ isImporter }) => isImporter !== true);
    this.#sendAway(space, others, SPACE_IMPORTING);
  }

  /** The next guest reads the space from disk, without the commits of the import. */
  #maybeEndImport(space: SpaceId, { actor, guests }: OpenSpace): void {
    if (guests.size === 0 && actor.hasEndedImport && this.#canDrop(space)) this.#remove(space);
  }

  tick(): void {
    this.#dropLongIdle();
    this.#giveRoom();
    this.#measureChanged();
    this.#node.budgets.fitLogs();
    this.#dropIdleForCommits();
    if (!this.#makeRoom()) this.#closeLargest();
  }

  #measureChanged(): void {
    for (const space of this.#changed) {
      const held = this.#spaces.get(space);
      // A transaction may keep a space whose import has ended, and nothing tells when it lets go.
      if (held?.kind !== 'open' || !held.actor.hasEndedImport) this.#changed.delete(space);
      if (held?.kind !== 'open') continue;
      const { fullness, bytes, replicas } = held.actor;
      this.#memory.set(space, bytes);
      this.#measureLog(held.actor);
      this.#node.outputs.scaleCommits?.(space, held.actor.keptFactor);
      this.#fullness.set(space, fullness);
      if (fullness >= FILLING) this.#warnOnce('space-nearly-full', space, { bytes, replicas });
      this.#maybeEndImport(space, held);
    }
  }

  /** Drops half of the idle spaces if another group of this node had no room. */
  #giveRoom(): void {
    const { budgets, turn } = this.#node;
    if (!budgets.mustGiveRoom(this, turn.now)) return;
    for (let left = Math.ceil(this.#idle.size / 2); left > 0 && this.#dropIdle();) left -= 1;
  }

  #dropLongIdle(): void {
    const { turn, config: { limits: { idleMs, queriedIdleMs } } } = this.#node;
    for (const [space, sinceMs] of this.#idle) {
      if (turn.elapsedMs - sinceMs < idleMs) return;
      const held = this.#spaces.get(space);
      const queriedMs = held?.kind === 'open' ? held.queriedMs : undefined;
      if (turn.elapsedMs - (queriedMs ?? -Infinity) >= queriedIdleMs) this.#maybeDrop(space);
      else if (this.#idle.delete(space)) this.#rest(space);
    }
  }

  /** A snapshot goes when the commits after it do, so a shorter log frees both. */
  #measureLog({ space, keptChars, snapshots }: SpaceActor): void {
    this.#keptChars.set(space, keptChars + snapshots.begun.chars);
  }

  halveLogsAbove(chars: number): void {
    for (const space of this.#keptChars.above(chars)) {
      const actor = this.actor(space);
      invariant(actor !== undefined, 'only open spaces keep commits');
      actor.halveRecentLog();
      this.#measureLog(actor);
    }
  }

  /**
   * A bulk load fills the memory for rows and that for commits at once, which together would leave
   * the garbage collector too little. So unused spaces stay only while both fit into the first.
   */
  #dropIdleForCommits(): void {
    const { budgets, config: { limits: { spacesBytesMax } } } = this.#node;
    while (budgets.spacesBytes + KEPT_CHAR_BYTES * budgets.keptChars > spacesBytesMax) {
      if (!this.#dropIdle()) return;
    }
  }

  /**
   * Call this when the space was read from disk. Returns the object for the open space. The caller
   * must then call `open`. Returns undefined if the space cannot be
   * opened now.
   */
  loaded(space: SpaceId, stored: LoadedSpace | undefined): SpaceActor | undefined {
    const held = this.#spaces.get(space);
    if (held?.kind !== 'loading') return undefined;
    if (!held.isOutdated) return this.#hydrated(space, stored);
    this.#loadAgain(space, held.guests);
    return undefined;
  }

  open(actor: SpaceActor): void {
    const { space } = actor;
    const loading = this.#spaces.get(space);
    if (loading?.kind !== 'loading') return;
    const { guests } = loading;
    this.#memory.set(space, actor.bytes);
    if (!this.#makeRoom()) return this.#refuse(space, 'server-busy', FULL);
    const held: OpenSpace = { kind: 'open', guests, actor, countsFor: undefined, isPreparing: false };
    this.#spaces.set(space, held);
    this.#changed.add(space);
    // Between two ticks, a node can read more commits than it has memory for.
    this.#measureLog(actor);
    this.#node.budgets.fitLogs();
    this.#countForFirst(space, held);
    this.#node.tally.add('spaces_loaded');
    if (guests.size === 0) this.#rest(space);
    if (actor.isImporting) this.closeToOthers(space);
    this.admit(space, [...guests]);
  }

  /** Call this if the space was not read completely, because its rows take `bytes` of memory. */
  tooLarge(space: SpaceId, bytes: number): void {
    const held = this.#spaces.get(space);
    if (held?.kind !== 'loading') return;
    const { spaceBytesMax } = this.#node.config.limits;
    if (held.isOutdated) return this.#loadAgain(space, held.guests);
    if (bytes > spaceBytesMax) {
      this.#warnOnce('space-too-large', space, { bytes });
      return this.#refuse(space, 'space-too-large', tooLarge(space, bytes, spaceBytesMax), false);
    }
    this.#memory.set(space, bytes);
    if (!this.#makeRoom()) return this.#refuse(space, 'server-busy', FULL);
    this.#load(space, held.guests, Math.ceil(bytes * MEASURED_SLACK));
  }

  loadFailed(space: SpaceId, error: OxbowError): void {
    const held = this.#spaces.get(space);
    if (held?.kind !== 'loading') return;
    // While the space was read, its file may have been replaced or closed. Then the error means
    // nothing, and the space is read again.
    if (held.isOutdated || held.guests.size === 0) return this.#loadAgain(space, held.guests);
    const { outputs, budgets, turn } = this.#node;
    outputs.log('error', 'space-unreadable', { space, reason: error.message });
    if (!NO_DAMAGE.has(error.code)) budgets.damage.add({ kind: 'space', space }, turn.now);
    this.#refuse(space, 'space-unreadable', `The server cannot read '${space}' now. Its log says why.`);
  }

  #commitUnreadable({ space, chosenCsn }: SpaceActor, csn: number): void {
    const { outputs, budgets, turn } = this.#node;
    if (budgets.damage.add({ kind: 'commit', space }, turn.now)) {
      outputs.log('error', 'commit-unreadable', { space, csn });
    }
    if (csn < chosenCsn) outputs.dropCommits?.(space, chosenCsn - csn);
  }

  #refuse(space: SpaceId, code: string, message: string, isPassing = true): void {
    const held = this.#spaces.get(space);
    if (held?.kind === 'open') this.#countFor(undefined, space, held);
    this.#remove(space);
    for (const guest of held?.guests ?? NOBODY) guest.spaceRefused(space, code, message, isPassing);
  }

  /** The map of a partitioned cluster is a space, too, but with an app of its own. */
  #configOf(space: SpaceId): ActorConfig {
    const { mapApp } = this.#owner;
    if (space !== MAP_SPACE || mapApp === undefined) return this.#actorConfig;
    const { limits, changed } = this.#actorConfig;
    return { app: mapApp, limits, changed, code: new AppCode() };
  }

  #hydrated(space: SpaceId, stored: LoadedSpace | undefined): SpaceActor | undefined {
    try {
      const actor = new SpaceActor(space, this.#configOf(space), stored);
      actor.peers.waits = this.#parkedWaits.take(space);
      this.#node.budgets.damage.wasRead(space);
      if (stored?.unreadableCsn !== undefined) this.#commitUnreadable(actor, stored.unreadableCsn);
      return actor;
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      if (error.code === 'app-older') {
        noteReleaseProblem(this.#node, error.code, space);
        this.#refuse(space, error.code, error.message);
      } else this.loadFailed(space, error);
      return undefined;
    }
  }

  /**
   * Call this when another server has made commits in this space. Returns true if the space is open
   * here: its rows are then outdated. If the space is still being read, it will be read again.
   */
  isOutdated(space: SpaceId): boolean {
    const held = this.#spaces.get(space);
    if (held?.kind === 'loading') held.isOutdated = true;
    return held?.kind === 'open';
  }

  /**
   * Closes the space so that its data can be deleted, and tells its clients why. Clients that open
   * it again wait until `resume` is called. Returns false if the space is being read, so that it
   * cannot be erased now.
   */
  mayErase(space: SpaceId, code: string, message: string): boolean {
    const held = this.#spaces.get(space);
    if (held?.kind === 'loading' || held?.kind === 'suspended') return false;
    this.suspend(space, code, message);
    return true;
  }

  /** Closes a space that is not being read. It is not read until `resume` is called. */
  suspend(space: SpaceId, code: string, message: string): void {
    const held = this.#spaces.get(space);
    if (held?.kind === 'suspended') return;
    if (held?.kind === 'open') this.#countFor(undefined, space, held);
    this.#remove(space);
    this.#spaces.set(space, { kind: 'suspended', guests: new Set() });
    for (const guest of held?.guests ?? NOBODY) guest.spaceRefused(space, code, message, true);
  }

  /**
   * Closes the spaces that move to another group. Returns false if data of one of them is being
   * deleted here, because the space can move only after that.
   */
  closeForeign(): boolean {
    let isDone = true;
    for (const [space, held] of this.#spaces) {
      if (this.#node.config.hasSpace?.(space) !== false) continue;
      if (held.kind === 'suspended') isDone = false;
      else this.#refuse(space, SPACE_MOVED, MOVED);
    }
    return isDone;
  }

  resume(space: SpaceId): void {
    const held = this.#spaces.get(space);
    if (held?.kind === 'suspended') this.#loadAgain(space, held.guests);
  }

  /**
   * Removes all spaces from memory. Call this when another server has become the leader: updates
   * that were executed here may never be committed. All clients must have left before.
   */
  forget(): void {
    for (const [space, held] of this.#spaces) {
      if (held.kind === 'loading') held.isOutdated = true;
      else this.#remove(space);
    }
  }

  /** Call this when the server has ended. The node may still have other groups. */
  close(): void {
    this.forget();
    this.#node.budgets.leave(this);
  }

  /** Reads the space again, unless all clients that waited for it have left. */
  #loadAgain(space: SpaceId, guests: Set<Guest>): void {
    if (guests.size > 0) return this.#load(space, guests);
    this.#remove(space);
  }

  #join(held: Held, space: SpaceId, guest: Guest): void {
    held.guests.add(guest);
    if (held.kind !== 'open') return;
    this.#idle.delete(space);
    if (held.countsFor === undefined) this.#countFor(guest, space, held);
    if (held.actor.isImporting && guest.isImporter !== true) this.closeToOthers(space);
    else if (!held.isPreparing) this.admit(space, [guest]);
  }

  #load(space: SpaceId, guests: Set<Guest>, bytesMax = this.#smallBytes): void {
    this.#spaces.set(space, { kind: 'loading', guests, isOutdated: false });
    this.#node.outputs.loadSpace(space, bytesMax);
  }

  get #smallBytes(): number {
    return Math.floor(this.#node.config.limits.spacesBytesMax * SMALL_PART);
  }

  #warnOnce(event: string, space: SpaceId, size: Readonly<Record<string, number>>): void {
    const once = `${event} ${space}`;
    if (this.#warned.has(once)) return;
    if (this.#warned.size >= WARNED_MAX) this.#warned.clear();
    this.#warned.add(once);
    const { spaceBytesMax, spaceFullBytes } = this.#node.config.limits;
    this.#node.outputs.log('warn', event, { space, ...size, spaceFullBytes, spaceBytesMax });
  }

  #remove(space: SpaceId): void {
    const held = this.#spaces.get(space);
    if (held?.kind === 'open') {
      held.actor.closed();
      this.#parkedWaits.park(space, held.actor.peers);
    }
    this.#spaces.delete(space);
    this.#idle.delete(space);
    for (const figures of [this.#memory, this.#keptChars, this.#fullness]) figures.delete(space);
  }

  /**
   * Removes spaces of this group that nobody uses until the node has enough free memory. Returns
   * false if it still has not.
   */
  #makeRoom(): boolean {
    const { budgets, turn, config: { limits: { spacesBytesMax } } } = this.#node;
    while (budgets.spacesBytes > spacesBytesMax) {
      if (this.#dropIdle()) continue;
      budgets.noteShort(this, turn.now);
      return false;
    }
    return true;
  }

  /**
   * Closes the largest open space, because the open spaces have grown and take too much memory. The
   * others stay open.
   */
  #closeLargest(): void {
    if (!this.#node.budgets.isFullest(this)) return;
    const isFree = (space: SpaceId): boolean =>
      this.actor(space) !== undefined && this.#canDrop(space);
    const space = this.#memory.largest(isFree);
    if (space === undefined) return;
    this.#node.outputs.log('warn', 'space-closed', { space, message: FULL });
    this.#refuse(space, 'server-busy', FULL);
    this.#node.tally.add('spaces_dropped');
  }

  #rest(space: SpaceId): void {
    this.#idle.set(space, this.#node.turn.elapsedMs);
  }

  #dropIdle(): boolean {
    for (const space of this.#idle.keys()) if (this.#maybeDrop(space)) return true;
    return false;
  }

  /**
   * Closes a space of the user who has the most open, so that the user of `guest`, who has fewer,
   * can open one. If another user with few spaces also uses it, the space stays open and counts for
   * that user from now on. Returns false if no space can be closed.
   */
  #takeFromLargestUser({ user }: Guest): boolean {
    const canSpare = (guest: Guest): boolean => this.#shares.canSpare(guest.user, user);
    for (const space of this.#shares.ofMost) {
      const held = this.#spaces.get(space);
      if (held?.kind !== 'open' || held.countsFor === undefined || !canSpare(held.countsFor)) return false;
      if (!this.#canDrop(space)) continue;
      const withFew = [...held.guests].find((guest) => !canSpare(guest));
      if (withFew === undefined) {
        this.#refuse(space, 'server-busy', FULL);
        this.#node.tally.add('spaces_dropped');
        return true;
      }
      this.#countFor(withFew, space, held);
    }
    return false;
  }

  #countForFirst(space: SpaceId, held: OpenSpace): void {
    const [first] = held.guests;
    this.#countFor(first, space, held);
  }

  #countFor(guest: Guest | undefined, space: SpaceId, held: OpenSpace): void {
    if (held.countsFor !== undefined) this.#shares.delete(held.countsFor.user, space);
    held.countsFor = guest;
    if (guest !== undefined) this.#shares.add(guest.user, space);
  }

  /**
   * False if something of the space exists only in memory: commits that are not on disk yet, or an
   * update that has run and waits for other groups.
   */
  #canDrop(space: SpaceId): boolean {
    return (this.actor(space)?.entriesInFlight ?? 0) === 0 && !this.#owner.isHeld(space);
  }

  /** Removes the space from memory. Returns false if that is impossible now. */
  #maybeDrop(space: SpaceId): boolean {
    if (!this.#canDrop(space)) return false;
    this.#remove(space);
    this.#node.tally.add('spaces_dropped');
    return true;
  }
}

const megabytes = (bytes: number): string => `${Math.ceil(bytes / 1_000_000)} MB`;

const tooLarge = (space: SpaceId, bytes: number, bytesMax: number): string =>
  `'${space}' needs ${megabytes(bytes)} of the server's memory, and may take ${megabytes(bytesMax)}. ` +
  'Its operator can give the server more memory. What you write is kept here until then.';
