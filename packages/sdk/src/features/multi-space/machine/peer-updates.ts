/**
 * Finds the pending updates of peers that a new update must follow. The context of an update names
 * only those of its home, so it would not keep the order with a peer's update that was made in
 * another space and uses a space in common with it.
 *
 * A device may hold 100,000 updates of peers, so a write must not go through the logs. It looks
 * only at the last update of each peer that uses one of its spaces, at the rows it touches, and
 * at the last update of each peer that has written to a table that it searches.
 */
import type { Execution } from '../../../model/index.js';
import type { Predecessor, SpaceId } from '../../../protocol/index.js';
import type { Layers } from '../../../replica/log/layers.js';
import type { LogEntry } from '../../../replica/log/log.js';
import { PartEntry } from './joint-log.js';
import { laneOf, spacesOf, type Placed } from './placed.js';

export interface Followed {
  /** The last update of each lane whose rows the new update may have read or written. */
  readonly used: readonly Placed[];
  /** Later updates in its spaces, which no earlier update of this tab has followed there. */
  readonly seen: readonly Placed[];
}

/** The last update of a lane that uses some space. */
interface Head extends Placed {
  /** An own update in that space that follows it. Later ones follow that one in turn. */
  followedBy?: LogEntry;
}

type Touched = Pick<Execution, 'reads' | 'effects'>;

const NOBODY: Followed = { used: [], seen: [] };
/** A row with more pending versions than these counts as written by all peers in its space. */
const VERSIONS_MAX = 32;
const SPARE_ARRIVALS = 1_024;

export class PeerUpdates {
  readonly #pending: () => readonly Placed[];
  readonly #layersOf: (space: SpaceId) => Layers | undefined;
  /** By space, and then by `#laneOf`. Undefined: the logs must be read again. */
  #heads: Map<SpaceId, Map<string, Head>> | undefined;
  /** The last updates that have written to a table, by `tableIn` and then by `#laneOf`. */
  readonly #writers = new Map<string, Map<string, Placed>>();
  /** The lanes of updates that have got new ids. */
  readonly #lanes = new WeakMap<LogEntry, string>();
  /** The spaces of an update are known only after its first run, so it waits here until a write. */
  #arrived: Placed[] = [];
  /** Settled updates stay behind in `#heads`. After so many more arrivals, it is made anew. */
  #arrivalsLeft = 0;

  /** `pending` returns the updates of all open spaces that other devices have made. */
  constructor(pending: () => readonly Placed[], layersOf: (space: SpaceId) => Layers | undefined) {
    this.#pending = pending;
    this.#layersOf = layersOf;
  }

  /** Call it when a space was opened or closed. */
  forget(): void {
    this.#heads = undefined;
    this.#writers.clear();
    this.#arrived = [];
  }

  arrived(placed: Placed): void {
    if (this.#heads === undefined) return;
    this.#arrivalsLeft -= 1;
    if (this.#arrivalsLeft < 0) this.forget();
    else this.#arrived.push(placed);
  }

  /** Call it when an update of a peer has run again, because it may write to other tables now. */
  ranAgain(placed: Placed): void {
    if (this.#heads !== undefined) this.#noteWrites(placed);
  }

  /** `run`: the first run of the new update, which is in no log yet. */
  followedBy(made: Placed, run: Execution): Followed {
    if (this.#read().size === 0) return NOBODY;
    const used = new Map<string, Placed>();
    const seen = new Map<string, Placed>();
    for (const space of spacesOf(made, run)) {
      const isInContext = ({ home }: Placed): boolean => space === made.home && home === made.home;
      const heads = this.#pendingOf(() => this.#heads?.get(space))
        .filter((head) => !isInContext(head));
      if (heads.length === 0) continue;
      const touched = space === made.home ? run : run.parts?.get(space);
      const writers = touched === undefined ? [] : this.#writersIn(space, touched) ?? heads;
      for (const writer of writers) if (!isInContext(writer)) this.#keepLast(used, writer);
      for (const head of heads) {
        if (head.home !== made.home && !isFollowed(head)) this.#keepLast(seen, head);
      }
    }
    const isUsed = ({ entry }: Placed, lane: string): boolean => used.get(lane)?.entry === entry;
    return {
      used: [...used.values()],
      seen: [...seen].flatMap(([lane, head]) => (isUsed(head, lane) ? [] : head)),
    };
  }

  /** Call it when the new update is in its log. */
  add(made: Placed): void {
    const { entry } = made;
    for (const one of entry.update.order?.follows ?? []) {
      if (one.ofPeer === undefined) continue;
      for (const named of this.#layersOf(one.space)?.log.withFirstId(one) ?? []) {
        const lane = this.#laneOf({ home: one.space, entry: named });
        for (const space of spacesOf(made)) {
          const head = this.#heads?.get(space)?.get(lane);
          if (head?.entry === named && named.update.at === one.at) head.followedBy = entry;
        }
      }
    }
  }

  /** The pending update that a record names, whichever device has made it. */
  find(one: Predecessor): LogEntry | undefined {
    return this.#layersOf(one.space)?.log.withFirstId(one)
      .findLast(({ update }) => update.at === one.at);
  }

  /**
   * A lane is a series of updates of which the last one stands for the others. Among updates that
   * have got new ids, each run of consecutive first ids is a lane of its own, as in `Context.seen`,
   * because a copy of their device may have given the same numbers to other updates.
   */
  #laneOf({ home, entry }: Placed): string {
    const { id, formerly } = entry.update;
    const ofReplica = laneOf(home, id.replica);
    if (formerly === undefined) return ofReplica;
    let lane = this.#lanes.get(entry);
    for (let back = 1; lane === undefined; back++) {
      const before = this.#layersOf(home)?.log.get({ ...id, seq: id.seq - back });
      const isInRun = before?.firstId.replica === formerly.replica &&
        before.firstId.seq === formerly.seq - back;
      lane = isInRun ? this.#lanes.get(before) : `${ofReplica} ${id.seq - back}`;
    }
    this.#lanes.set(entry, lane);
    return lane;
  }

  #keepLast(all: Map<string, Placed>, placed: Placed): void {
    const lane = this.#laneOf(placed);
    if (placed.entry.firstId.seq > (all.get(lane)?.entry.firstId.seq ?? 0)) all.set(lane, placed);
  }

  /**
   * The updates of peers that have written any version of the touched rows, or to a table that was
   * searched. Returns undefined if only a search of the log could tell, or if the space is closed.
   */
  #writersIn(space: SpaceId, { reads, effects }: Touched): Placed[] | undefined {
    const rows = [...reads.keys]
      .flatMap(([table, keys]) => [...keys].map((key) => ({ table, key })));
    if (rows.length + effects.length + reads.ranges.length === 0) return [];
    const overlay = this.#layersOf(space)?.overlay;
    if (overlay === undefined) return undefined;
    const searched = new Set(reads.ranges.map(({ table }) => table));
    const writers = [...searched].flatMap((table) =>
      this.#pendingOf(() => this.#writers.get(tableIn(space, table))));
    for (const { table, key } of [...rows, ...effects]) {
      const row = overlay.written(table, key);
      let version = row?.below(Infinity);
      for (let count = 0; version !== undefined; count++) {
        if (count === VERSIONS_MAX) return undefined;
        const { entry } = version;
        const writer = entry instanceof PartEntry
          ? { home: entry.home, entry: entry.whole } : { home: space, entry };
        if (!writer.entry.isAwaited && !writer.entry.removed) writers.push(writer);
        version = row?.below(entry.rank);
      }
    }
    return writers;
  }

  /** The last pending update of each lane, out of a part of `#heads` or `#writers`. */
  #pendingOf<T extends Placed>(select: () => Map<string, T> | undefined): T[] {
    const lasts = select() ?? new Map<string, T>();
    for (const [lane, last] of lasts) {
      if (!last.entry.removed) continue;
      if (!this.#hasEarlier(last)) lasts.delete(lane);
      else {
        this.forget();
        this.#read();
        return [...select()?.values() ?? []];
      }
    }
    return [...lasts.values()];
  }

  /** True if the update was dropped from its log, which still has earlier ones of its lane. */
  #hasEarlier({ home, entry: { update: { id } } }: Placed): boolean {
    const log = this.#layersOf(home)?.log;
    const lastSeq = log?.lastSeq(id.replica);
    if (log === undefined || lastSeq === undefined) return false;
    return lastSeq - log.countOf(id.replica) + 1 < id.seq;
  }

  #read(): Map<SpaceId, Map<string, Head>> {
    if (this.#heads === undefined) {
      this.#arrived = [...this.#pending()];
      this.#arrivalsLeft = this.#arrived.length + SPARE_ARRIVALS;
    }
    const all = this.#heads ??= new Map<SpaceId, Map<string, Head>>();
    for (const placed of this.#arrived.splice(0)) {
      if (placed.entry.removed) continue;
      this.#noteWrites(placed);
      for (const space of spacesOf(placed)) {
        const heads = all.get(space) ?? new Map<string, Head>();
        all.set(space, heads.set(this.#laneOf(placed), { ...placed }));
      }
    }
    return all;
  }

  #noteWrites(placed: Placed): void {
    const { execution } = placed.entry;
    const runs = [[placed.home, execution] as const, ...execution.parts ?? []];
    for (const [space, { effects }] of runs) {
      for (const table of new Set(effects.map((effect) => effect.table))) {
        const writers = this.#writers.get(tableIn(space, table)) ?? new Map<string, Placed>();
        this.#writers.set(tableIn(space, table), writers);
        this.#keepLast(writers, placed);
      }
    }
  }
}

const tableIn = (space: SpaceId, table: string): string => `${space} ${table}`;

/** An update that has left its log without a commit no longer stands for those before it. */
const isFollowed = ({ followedBy }: Head): boolean =>
  followedBy !== undefined && (!followedBy.removed || followedBy.stage === 'committed');
