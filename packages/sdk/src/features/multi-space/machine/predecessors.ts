/**
 * Records in each new update which pending updates it follows: its *predecessors*.
 * Two updates that use a common space must take effect in the order in which they were made. Within
 * one home, their numbers say so. Between homes only this record does, because the common space may
 * be closed here, and the updates may reach the server in a file or with a peer.
 *
 * Of this device's updates, it names only the last one that has used each of its spaces. That one
 * names the one before it, so the record stays short. peer-updates.ts finds those of other devices.
 */
import type { Execution } from '../../../model/index.js';
import { OxbowError, profileOf } from '../../../protocol/index.js';
import type { Predecessor, ReplicaId, SpaceId } from '../../../protocol/index.js';
import { needsMax } from '../../../protocol/data/limits.js';
import type { LogEntry } from '../../../replica/log/log.js';
import type { PeerUpdates } from './peer-updates.js';
import { accessEndedBy, isOverSpaces, laneOf, spacesOf, type Placed } from './placed.js';

/** For one space: the updates that use it and that no other one follows there, by `laneOfEntry`. */
type Heads = Map<string, Placed>;

export class Predecessors {
  readonly waiting: () => readonly Placed[];
  readonly ofPeers: PeerUpdates;
  /** Grows whenever `waiting` must be read again. */
  revision = 0;
  /** Undefined: the logs have changed, and must be read again. */
  #heads: Map<SpaceId, Heads> | undefined;
  /** Settled updates leave their spaces behind in `#heads`. Above this size, it is made anew. */
  #sizeMax = 0;
  /** The predecessors of updates that were stored without this record. */
  #derived = new WeakMap<LogEntry, readonly Predecessor[]>();
  /** The tab for whose updates `#heads` is made. Undefined until it has written. */
  #tab: string | undefined;

  /** `waiting` returns the updates of all open spaces that this device must bring to the server. */
  constructor(waiting: () => readonly Placed[], ofPeers: PeerUpdates) {
    this.waiting = waiting;
    this.ofPeers = ofPeers;
  }

  /** Call it when a space was opened or closed. */
  spacesChanged(): void {
    this.#forget();
    this.ofPeers.forget();
  }

  /** Call it when updates have entered a log other than by a call in this tab. */
  arrived(home: SpaceId, entries: readonly LogEntry[]): void {
    if (entries.some(({ isAwaited }) => isAwaited)) this.#forget();
    for (const entry of entries) if (!entry.isAwaited) this.ofPeers.arrived({ home, entry });
  }

  #forget(): void {
    this.#heads = undefined;
    this.revision += 1;
  }

  /**
   * Writes the record into a new update. `run`: its first run. `needed`: updates of other spaces
   * without which it is rejected. Errors: `too-many-needed`.
   */
  record(made: Placed, run: Execution, needed: readonly Placed[]): void {
    const { entry } = made;
    const tab = tabOf(entry.update.id.replica);
    if (tab !== this.#tab) this.#forget();
    this.#tab = tab;
    // An update that has left its log without a commit no longer stands for those before it.
    const isGone = ({ entry: { removed, stage } }: Placed): boolean => removed && stage !== 'committed';
    for (const space of spacesOf(made, run)) {
      if ([...this.#heads?.get(space)?.values() ?? []].some(isGone)) this.#forget();
    }
    const heads = this.#headsOf(made, spacesOf(made, run), this.#read());
    if (entry.update.needs?.undoes !== undefined) {
      needed = needed.slice(Math.max(0, heads.length + needed.length - needsMax));
    }
    const isEnded = accessEndedBy(made);
    if (isEnded !== undefined) {
      // This keeps the order if a peer or a file brings the update. See also call-order.ts.
      const there = this.#headsOf(made, [...this.#read().keys()].filter(isEnded), this.#read());
      const room = Math.max(0, needsMax - heads.length - needed.length);
      heads.push(...there.filter((head) => !heads.includes(head)).slice(0, room));
    }
    const count = heads.length + needed.length;
    const { used, seen } = this.ofPeers.followedBy(made, run);
    if (count + used.length + seen.length === 0 && !isOverSpaces(entry)) return;
    if (count > needsMax) {
      throw new OxbowError('too-many-needed', `This follows ${count} updates of other spaces that are not committed yet. The limit is ${needsMax}. Sync first.`);
    }
    const { parsed } = entry;
    const policy = parsed?.kind === 'ready' ? parsed.definition.ifNeededIsRefused : undefined;
    if (needed.length > 0 && (policy === 'reject' || policy === 'review')) {
      entry.update = { ...entry.update, needs: { ...entry.update.needs, policy, seqs: {} } };
    }
    const isNotNeeded = (head: Placed): boolean => !needed.some((one) => one.entry === head.entry);
    const others = heads.filter(isNotNeeded);
    const required = [...others.map(nameOf), ...needed.map(asNeeded)];
    // Peers must not be able to make a write fail, so their updates get only the room that is left.
    const ofUsed = used.filter(isNotNeeded).map((one) => asOfPeer(one, 'used'));
    const ofSeen = seen.filter(isNotNeeded).map((one) => asOfPeer(one, 'seen'));
    const follows = [...required, ...ofUsed, ...ofSeen].slice(0, needsMax);
    const isIncomplete = required.length + ofUsed.length > needsMax;
    const order = isIncomplete ? { follows, isIncomplete } : { follows };
    entry.update = { ...entry.update, order };
  }

  /** Call it when the new update is in its log. */
  add(made: Placed): void {
    const all = this.#read();
    enter(all, made);
    this.#dropFollowed(all, made, this.of(made.entry));
    this.ofPeers.add(made);
    // `#heads` would keep large arguments in memory long after their commit.
    const { parsed } = made.entry;
    const isLarge = parsed?.kind === 'ready' && parsed.definition.argsToKeep !== undefined;
    if (isLarge || accessEndedBy(made) || all.size > this.#sizeMax) this.#forget();
  }

  of(entry: LogEntry): readonly Predecessor[] {
    const { order } = entry.update;
    if (order !== undefined) return order.follows;
    this.#read();
    return this.#derived.get(entry) ?? NONE;
  }

  #headsOf(made: Placed, spaces: readonly SpaceId[], all: ReadonlyMap<SpaceId, Heads>): Placed[] {
    const { replica } = made.entry.update.id;
    const found = new Map<string, Placed>();
    for (const space of spaces) {
      for (const [lane, head] of all.get(space) ?? []) {
        const { home, entry: { own, removed, stage, update: { id } } } = head;
        // In its own space, the context of the update names those of all tabs.
        const isImplied = home === made.home && (own || id.replica === replica);
        // Another tab may close before its update is saved.
        const mayGetLost = own && stage === 'local' && tabOf(id.replica) !== tabOf(replica);
        if (removed || isImplied || mayGetLost) continue;
        if (id.seq > (found.get(lane)?.entry.update.id.seq ?? 0)) found.set(lane, head);
      }
    }
    return [...found.values()];
  }

  #read(): Map<SpaceId, Heads> {
    if (this.#heads !== undefined) return this.#heads;
    const all = new Map<SpaceId, Heads>();
    const waiting = this.waiting();
    this.#heads = all;
    this.#derived = new WeakMap();
    if (waiting.some(({ entry }) => isOverSpaces(entry) && entry.update.order === undefined)) {
      this.#derive(waiting);
    }
    for (const placed of waiting) enter(all, placed);
    for (const placed of waiting) this.#dropFollowed(all, placed, this.of(placed.entry));
    this.#sizeMax = 2 * all.size + SPARE_SPACES;
    return all;
  }

  /**
   * Stores and files of version 0.2 have no such records. There the Lamport counters show the order
   * in all spaces that were open when an update was made.
   */
  #derive(waiting: readonly Placed[]): void {
    const all = new Map<SpaceId, Heads>();
    const unrecorded = waiting.filter(({ entry }) => entry.update.order === undefined)
      .sort((a, b) => a.entry.update.lamport - b.entry.update.lamport);
    for (const placed of unrecorded) {
      const heads = this.#headsOf(placed, spacesOf(placed), all);
      const follows = heads.slice(-needsMax).map(nameOf);
      this.#derived.set(placed.entry, follows);
      enter(all, placed);
      this.#dropFollowed(all, placed, follows);
    }
  }

  #dropFollowed(
    all: ReadonlyMap<SpaceId, Heads>, placed: Placed, follows: readonly Predecessor[],
  ): void {
    if (follows.length === 0) return;
    // This tab doesn't name an unsaved update of another one, which therefore stands for nothing.
    const { own, stage, update: { id } } = placed.entry;
    if (own && stage === 'local' && tabOf(id.replica) !== this.#tab) return;
    const spaces = spacesOf(placed);
    for (const one of follows) {
      const named = this.ofPeers.find(one);
      if (named === undefined) continue;
      const lane = laneOfEntry(one.space, named);
      for (const space of spaces) {
        const heads = all.get(space);
        const headSeq = heads?.get(lane)?.entry.update.id.seq ?? Infinity;
        if (headSeq <= named.update.id.seq) heads?.delete(lane);
      }
    }
  }
}

const NONE: readonly never[] = [];
const SPARE_SPACES = 1_024;

/** A tab has the same number in all spaces, even if the profile has different ids in them. */
const tabOf = (replica: ReplicaId): string => replica.slice(profileOf(replica).length);

/** An update keeps its first id and its time when it gets a new id. */
const nameOf = ({ home, entry: { firstId: { replica, seq }, update } }: Placed): Predecessor =>
  ({ space: home, replica, seq, at: update.at });

const asOfPeer = (placed: Placed, ofPeer: Predecessor['ofPeer']): Predecessor =>
  ({ ...nameOf(placed), ofPeer });

const asNeeded = (placed: Placed): Predecessor =>
  ({ ...(placed.entry.isAwaited ? nameOf(placed) : asOfPeer(placed, 'used')), isNeeded: true });

/**
 * A copy of a device may have given the same numbers to other updates. If both series are imported,
 * only their present ids say which of them are sent in order.
 */
const laneOfEntry = (home: SpaceId, { firstId, update }: LogEntry): string =>
  `${update.id.replica} ${laneOf(home, firstId.replica)}`;

function enter(all: Map<SpaceId, Heads>, placed: Placed): void {
  const lane = laneOfEntry(placed.home, placed.entry);
  for (const space of spacesOf(placed)) {
    const heads = all.get(space) ?? new Map<string, Placed>();
    all.set(space, heads.set(lane, placed));
  }
}
