/**
 * An update (one call of a mutation) can write to several *spaces*, parts of the data that are
 * otherwise synchronised independently. Until the server has committed the update, it waits in the
 * log of its *home*, the space in which it was made. The logs of the other open spaces have a
 * *part* of it, at the same place in the order. So a reader at any place in any of these logs sees
 * all of the update, or nothing.
 *
 * Logs are in the order of their updates' stamps (lamport-clock.ts).
 */
import { Tables } from '../../../model/index.js';
import type { AppDefinition, Written } from '../../../model/index.js';
import { invariant } from '../../../protocol/index.js';
import type { CommitEntry, SpaceId } from '../../../protocol/index.js';
import { hasLowerStamp, type LamportClock } from '../../../replica/log/lamport-clock.js';
import type { Layers, Rebased } from '../../../replica/log/layers.js';
import type { RecentEntry } from '../../../replica/log/recent-log.js';
import { LogEntry, merged, TentativeLog } from '../../../replica/log/log.js';
import type { RowChange } from '../../../replica/log/overlay.js';

/** One open space with its log. `find` returns the others. */
export interface Joint {
  readonly space: SpaceId;
  readonly log: JointLog;
  /** Undefined if that space is not open here. */
  readonly find: (space: SpaceId) => Neighbour | undefined;
  /** Must be called when a rebase has run an update of this log. */
  ranAgain(entry: LogEntry): void;
}

/** Another open space. */
export interface Neighbour {
  readonly joint: Joint;
  readonly layers: Layers;
  readonly csn: number;
  /** The date of that commit. */
  readonly at: number;
  /** Empty until a server has sent anything. */
  readonly history: string;
  /** Must see each update that is put into the log of that space. */
  readonly clock: LamportClock;
  /** True if a server has sent the rows of that space at least once. */
  readonly isLoaded: boolean;
  /** True if the server has said that the user may not read that space. */
  readonly isForbidden: boolean;
  /** The commit with this number, if it is still kept. */
  committed(csn: number): RecentEntry | undefined;
  /** The commit with this number, if it has come and will be applied later in this turn. */
  arriving(csn: number): CommitEntry | undefined;
  /** What the kept commits after this one have written. */
  writtenAfter(csn: number): readonly Written[];
  /** Must be called when a new update has changed these rows of that space. */
  wrote(changes: readonly RowChange[]): void;
  /**
   * Must be called when a batch of changes that began in another space has changed something in
   * that one.
   */
  rebased(rebased: Rebased): void;
}

/** If a space is not open here, an update finds no rows there. The server decides in the end. */
export const noRows = (app: AppDefinition): Tables => new Tables(app);

/**
 * An update that was made in another space and also writes to this one. This entry is never saved
 * or sent. `execution` has only what the update reads and writes in this space.
 */
export class PartEntry extends LogEntry {
  override readonly isPart = true;
  /** The update in the log of the space in which it was made. */
  readonly whole: LogEntry;
  override readonly home: SpaceId;
  /**
   * Set when the update is committed: the number of the commit that will bring its rows to this
   * space. Until then this entry stays as it is.
   */
  dueCsn: number | undefined;

  constructor(whole: LogEntry, home: SpaceId) {
    super(whole.update, false, whole.user);
    this.whole = whole;
    this.home = home;
  }
}

/** The space that has announced a commit, and the history in which that commit exists. */
export interface Announcement {
  readonly space: SpaceId;
  readonly history: string;
}

export class JointLog extends TentativeLog {
  /**
   * The entries whose commits another space has announced while this one had no history yet. See
   * `JointSpace.dropLostAnnouncements`.
   */
  readonly announced = new Map<LogEntry, Announcement>();
  readonly #space: SpaceId;
  readonly #onArrival: (entries: readonly LogEntry[]) => void;
  /**
   * In the order of their stamps. Parts and updates share one sequence of ranks. Removed parts stay
   * until `compact`, like removed updates.
   */
  #parts: PartEntry[] = [];
  readonly #partOf = new Map<LogEntry, PartEntry>();
  /** The parts of committed updates, by `dueCsn`. */
  readonly #due = new Map<number, PartEntry[]>();
  /** The last result of `all`. Undefined if it must be created again. */
  #all: LogEntry[] | undefined;

  /** `onArrival` is called when updates enter the log other than by `push`. */
  constructor(space: SpaceId, onArrival: (entries: readonly LogEntry[]) => void) {
    super();
    this.#space = space;
    this.#onArrival = onArrival;
  }

  get parts(): readonly PartEntry[] {
    return this.#hasRemovedParts ? this.#parts.filter(({ removed }) => !removed) : this.#parts;
  }

  /** Removed parts count until `compact`. */
  get hasParts(): boolean {
    return this.#parts.length > 0;
  }

  get #hasRemovedParts(): boolean {
    return this.#parts.length > this.#partOf.size;
  }

  /** The update is committed, and the commit with this number will bring its rows here. */
  setDue(part: PartEntry, csn: number): void {
    part.dueCsn = csn;
    this.#due.set(csn, [...this.dueAt(csn), part]);
  }

  /** There are two if the log of their home had the update under its first id and a new one. */
  dueAt(csn: number): readonly PartEntry[] {
    return this.#due.get(csn)?.filter(({ removed }) => !removed) ?? [];
  }

  /** The index of the entry in `all`, or -1. */
  placeOf(entry: LogEntry): number {
    const { all } = this;
    let [low, high] = [0, all.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((all[middle]?.rank ?? Infinity) < entry.rank) low = middle + 1;
      else high = middle;
    }
    return all[low] === entry ? low : all.indexOf(entry);
  }

  override get all(): readonly LogEntry[] {
    if (!this.hasParts) return this.entries;
    return (this.#all ??= merged(this.entries, this.#parts, this.isBelow));
  }

  partOf(whole: LogEntry): PartEntry | undefined {
    return this.#partOf.get(whole);
  }

  addPart(part: PartEntry): void {
    const top = this.all.at(-1);
    if (top !== undefined && !this.isBelow(top, part)) return this.addParts([part]);
    part.rank = top === undefined ? 0 : top.rank + 1;
    this.#partOf.set(part.whole, part);
    this.#parts.push(part);
    this.#all?.push(part);
  }

  addParts(parts: readonly PartEntry[]): void {
    for (const part of parts) this.#partOf.set(part.whole, part);
    this.#parts = [...this.#parts, ...parts].sort((a, b) => (this.isBelow(a, b) ? -1 : 1));
    this.#rankAll();
  }

  removePart(part: PartEntry): void {
    part.removed = true;
    this.#partOf.delete(part.whole);
    const { dueCsn = 0 } = part;
    if (this.dueAt(dueCsn).length === 0) this.#due.delete(dueCsn);
  }

  override push(entry: LogEntry): void {
    const top = this.hasParts ? this.all.at(-1) : undefined;
    invariant(top === undefined || this.isBelow(top, entry), 'an own update is above all parts');
    super.push(entry);
    if (top !== undefined) entry.rank = top.rank + 1;
    this.#all?.push(entry);
  }

  override insert(arrived: readonly LogEntry[]): void {
    if (arrived.length === 0) return;
    super.insert(arrived);
    this.#rankAll();
    this.#onArrival(arrived);
  }

  override compact(): void {
    const { size } = this;
    super.compact();
    if (size !== this.size || this.#hasRemovedParts) this.#all = undefined;
    if (this.#hasRemovedParts) this.#parts = [...this.parts];
  }

  #rankAll(): void {
    this.#all = undefined;
    this.all.forEach((entry, i) => { entry.rank = i; });
  }

  /**
   * True if `a` stands before `b`. An update of another space may have the same stamp as one of
   * this space. Then the names of the two spaces decide, so that all logs have the two updates in
   * the same order.
   */
  readonly isBelow = (a: LogEntry, b: LogEntry): boolean => {
    if (hasLowerStamp(a.update, b.update)) return true;
    if (hasLowerStamp(b.update, a.update)) return false;
    return this.homeOf(a) < this.homeOf(b);
  };

  /** The space in which the update was made. */
  homeOf(entry: LogEntry): SpaceId {
    return entry instanceof PartEntry ? entry.home : this.#space;
  }
}
