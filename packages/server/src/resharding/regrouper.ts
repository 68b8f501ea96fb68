/**
 * Regrouping makes a new group from slots of other groups, its *sources*, while clients write. This
 * one operation splits and merges groups, and gives partitions to a cluster whose spaces are all in
 * group 0. The nodes of the new group are members of all sources, so no data is sent.
 *
 * 1. **Intend.** The leader of group 0 writes the intention into the map
 *    (cluster/placement/intention.ts). It also begins each later step there (coordinator.ts).
 * 2. **Copy.** Each node copies the spaces out of its own states, and keeps the copy up to date
 *    (new-groups.ts).
 * 3. **Seal.** The leader of each source closes the spaces. When their transactions are settled and
 *    their last commits are proposed, it writes a *seal* into its own log.
 * 4. **Name.** When all seals are chosen, the map gives the slots to the new group. Routers make
 *    clients open the spaces again.
 * 5. **Begin.** Each node adds the last commits to its copy, and starts its member of the group.
 * 6. **Delete.** When the group has a leader, the intention leaves the map. Sources without slots
 *    end, and the others delete their old copies (old-copies.ts).
 *
 * A seal is a number that the map gives out, in ascending order. It says: this group serves only by
 * a map that has given out this number. Such a map either keeps the spaces closed, or gives them to
 * the new group, or has opened them again before it named that group. So a source never commits in
 * a space that another group has, however old the map of its next leader is. And a seal that has
 * come too late needs no entry that takes it back.
 *
 * The map and the states say how far the work has come, so it goes on after any crash. Clients load
 * nothing again: the commits keep their numbers, and all groups have the same history id.
 *
 * This file is the part of a node that knows its groups, and seals those that it leads.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { Progress } from '../cluster/placement/intention.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { NO_SHARE, WHOLE_RING, type Share } from '../cluster/placement/space-hash.js';
import { PartitionMap, type PartitionMapRows } from '../cluster/placement/partition-map.js';
import type { HostClock } from '../drivers/process/host-clock.js';
import type { Logger } from '../drivers/process/log.js';
import type { MapChange } from '../group/spaces/map-writer.js';
import type { MemberId } from '../paxos/data/ballot.js';
import type { GroupStore, SpaceEntries } from '../space/store/state-store.js';
import { ChosenMap } from './chosen-map.js';
import { NewGroups, type NewGroupsParts } from './new-groups.js';
import { OldCopies, type OldCopiesParts } from './old-copies.js';

export interface RegrouperParts extends
  Pick<NewGroupsParts, 'states' | 'found' | 'discarded'>,
  Pick<OldCopiesParts, 'isLed' | 'isLeading' | 'propose'> {
  readonly clock: Pick<HostClock, 'after' | 'soon'>;
  /** The time of day would not do: somebody may set it back. */
  readonly monotonicMs: () => number;
  readonly logger: Logger;
  /** See `GroupHost`. */
  readonly serverOf: (group: number) => {
    writeMap(change: MapChange): void;
    giveSpaces(done: () => void): void;
  } | undefined;
  /** Whether group 0 had spaces when this node started. */
  readonly isInUse: () => boolean;
  /** Tells the leader of group 0. The message may get lost. */
  readonly tell: (progress: readonly Progress[]) => void;
}

/** One group of this node, as a possible source. */
interface Source {
  readonly map: ChosenMap;
  /** The last seal that this node has written, and when. */
  asked?: { readonly seal: number; readonly atMs: number };
  /** True while the group's server closes the spaces. */
  isClosing: boolean;
}

const TICK_MS = 100;
/** How long to wait before a seal or a message is repeated. */
const REPEAT_MS = 1_000;

export class Regrouper {
  readonly #parts: RegrouperParts;
  readonly #sources = new Map<number, Source>();
  readonly #new: NewGroups;
  readonly #old: OldCopies;
  /** The map on this node's disk. */
  #saved: { readonly rows: PartitionMapRows; readonly map: PartitionMap } | undefined;
  /** The map with all chosen commits. Undefined: there is none, or it is being read. */
  #chosen: PartitionMap | undefined;
  #told = { text: '[]', atMs: 0 };
  #isStepDue = false;
  #isOver = false;
  #cancelTick: (() => void) | undefined;

  constructor(parts: RegrouperParts) {
    this.#parts = parts;
    this.#new = new NewGroups({ ...parts, changed: () => this.#stepSoon() });
    this.#old = new OldCopies(parts);
  }

  stop(): void {
    this.#isOver = true;
    this.#cancelTick?.();
    this.#new.stop();
    for (const { map } of this.#sources.values()) map.stop();
  }

  // The groups of this node.

  /** Call this for each group, before its log begins. */
  opened(group: number, store: Pick<GroupStore, 'load'>): void {
    const map = new ChosenMap(store, this.#parts.clock, () => {
      const rows = group === 0 ? map.rows?.map : undefined;
      if (group === 0) this.#chosen = rows && new PartitionMap(rows);
      this.#stepSoon();
    });
    this.#sources.set(group, { map, isClosing: false });
    map.load();
    this.#old.suspect(group);
    this.#stepSoon();
  }

  closed(group: number): void {
    this.#sources.get(group)?.map.stop();
    this.#sources.delete(group);
    this.#old.forget(group);
  }

  /** Call this with all commits of the group as soon as they are chosen. */
  chosen(group: number, batches: readonly SpaceEntries[]): void {
    this.#sources.get(group)?.map.chosen(batches);
  }

  /** Call this when they are on disk. Undefined: a snapshot has replaced the state. */
  saved(group: number, batches: readonly SpaceEntries[] | undefined): void {
    if (batches === undefined) this.#sources.get(group)?.map.load();
    if (batches === undefined || batches[0]?.erasure !== undefined) this.#new.erased(group);
    const hasSeal = batches?.some(({ space, entries }) => space === MAP_SPACE &&
      entries.some(({ effects }) => effects.some(({ table }) => table === 'seal')));
    if (hasSeal === false && batches?.[0]?.isMoved !== true) return;
    // The last write of a group may end after the node has left it.
    if (this.#sources.has(group)) this.#old.suspect(group);
    this.#new.hurry();
    this.#stepSoon();
  }

  /**
   * Whether the group may open the space. If there is no map yet, a cluster with spaces serves them
   * all, and a new cluster waits for its map.
   */
  hasSpace(group: number, space: SpaceId): boolean {
    if (space === MAP_SPACE) return true;
    const seal = this.#sealOf(group);
    if (seal === undefined) return false;
    // The first programs with partitions sealed group 0 with the row of the new group itself.
    const map = group === 0 ? this.#chosen : this.#saved?.map;
    if (map === undefined) return group === 0 && this.#parts.isInUse();
    return seal <= map.lastSeal && map.serverOf(space) === group;
  }

  /** The partitions of the spaces for which `hasSpace` is true. */
  shareOf(group: number): Share {
    const seal = this.#sealOf(group);
    const map = group === 0 ? this.#chosen : this.#saved?.map;
    if (seal === undefined || (map !== undefined && seal > map.lastSeal)) return NO_SHARE;
    return map?.shareOf(group) ?? (group === 0 && this.#parts.isInUse() ? WHOLE_RING : NO_SHARE);
  }

  /** Undefined: it is not known yet. */
  #sealOf(group: number): number | undefined {
    return this.#sources.get(group)?.map.rows?.seal;
  }

  // Following the map.

  /** Call this with each map that is on this node's disk. `self`: the node's id in group 0. */
  follow(rows: PartitionMapRows, map: PartitionMap, self: MemberId): void {
    this.#saved = { rows, map };
    this.#new.follow(rows, map, self);
    this.#old.follow(rows, map);
    this.#stepSoon();
  }

  /** See `NewGroups.waiting`. */
  get waiting(): ReadonlySet<number> {
    return this.#new.waiting;
  }

  /** True if this node has a space in two groups, or is about to have. */
  get hasOldCopies(): boolean {
    return this.#saved === undefined || this.#old.areLeft || this.waiting.size > 0;
  }

  hasOldCopiesIn(group: number): boolean {
    return this.#saved === undefined || this.#old.areLeftIn(group) || this.waiting.size > 0;
  }

  /** True if an unfinished copy may have data that its source has erased since. */
  get hasDeletedData(): boolean {
    return this.#new.hasDeletedData;
  }

  isFailing(group: number): boolean {
    return this.#new.isFailing(group);
  }

  #stepSoon(): void {
    if (this.#isStepDue || this.#saved === undefined) return;
    this.#isStepDue = true;
    this.#parts.clock.soon(() => {
      this.#isStepDue = false;
      this.#step();
    });
  }

  #step(): void {
    if (this.#isOver) return;
    const { intentions = [] } = this.#saved?.rows ?? {};
    for (const { step, sources } of intentions) {
      if (step === 'sealing') for (const group of sources) this.#maybeSeal(group);
    }
    this.#new.step();
    this.#old.step();
    this.#tell();
    const isAtWork = intentions.length > 0 || this.hasOldCopies || this.#new.isAtWork;
    this.#cancelTick?.();
    this.#cancelTick = isAtWork ? this.#parts.clock.after(TICK_MS, () => this.#step()) : undefined;
  }

  /** The seal that the map asks of this group. 0: none. */
  #wantedSeal(group: number): number {
    const { intentions = [] } = this.#saved?.rows ?? {};
    return Math.max(0, ...intentions.map(({ step, sources, seal }) =>
      (step === 'sealing' && sources.includes(group) ? seal : 0)));
  }

  #maybeSeal(group: number): void {
    const { isLeading, serverOf, monotonicMs, logger } = this.#parts;
    const [source, server] = [this.#sources.get(group), serverOf(group)];
    const wanted = this.#wantedSeal(group);
    if (source === undefined || server === undefined || source.isClosing) return;
    if ((this.#sealOf(group) ?? Infinity) >= wanted || !isLeading(group)) return;
    if (source.asked?.seal === wanted && monotonicMs() - source.asked.atMs < REPEAT_MS) return;
    source.isClosing = true;
    server.giveSpaces(() => {
      source.isClosing = false;
      // The map may have changed. The spaces that are closed now are those of its present seal.
      const seal = this.#wantedSeal(group);
      if (seal === 0) return;
      source.asked = { seal, atMs: monotonicMs() };
      logger.log('info', 'source-sealed', { group, seal });
      server.writeMap({ name: 'seal', args: { seal } });
    });
  }

  #tell(): void {
    const { monotonicMs, tell } = this.#parts;
    const progress = this.#new.own.map(({ intention: { group, sources }, ...own }): Progress => ({
      ...own, group,
      seal: Math.min(...sources.map((source) => this.#sealOf(source) ?? 0)),
      hasBegun: this.#sources.has(group),
    }));
    const text = JSON.stringify(progress);
    const isDue = text !== this.#told.text || monotonicMs() - this.#told.atMs >= REPEAT_MS / 2;
    if (progress.length === 0 || !isDue) return;
    this.#told = { text, atMs: monotonicMs() };
    tell(progress);
  }
}
