/**
 * An update (one call of a mutation) can write to several *spaces*, parts of the data that are
 * otherwise synchronised independently. Until the server has committed the update, it waits in the
 * log of its *home*, the space in which it was made. The logs of the other open spaces have a
 * *part* of it, at the same place in the order. So a reader at any place in any of these logs sees
 * all of the update, or nothing.
 *
 * Logs are in the order of *stamps*. The stamp of an update is a Lamport counter and the id of the
 * replica that made it.
 */
import { Tables } from '../../model/index.js';
import type { AppDefinition } from '../../model/index.js';
import { invariant } from '../../protocol/index.js';
import type { SpaceId } from '../../protocol/index.js';
import type { Ground, Rebased } from './ground.js';
import type { KeptEntry } from './kept-log.js';
import { LogEntry, merged, TentativeLog } from './log.js';
import type { RowChange } from './overlay.js';

/** One open space with its log. `find` returns the others. */
export interface Joint {
  readonly space: SpaceId;
  readonly log: JointLog;
  /** Undefined if that space is not open here. */
  readonly find: (space: SpaceId) => Neighbour | undefined;
}

/** Another open space. */
export interface Neighbour {
  readonly joint: Joint;
  readonly ground: Ground;
  readonly csn: number;
  /** The highest Lamport counter that was ever seen in that space. */
  readonly lamport: number;
  /** True if a server has sent the rows of that space at least once. */
  readonly isLoaded: boolean;
  /** True if the server has said that the user may not read that space. */
  readonly isForbidden: boolean;
  /** The commit with this number, if it is still kept. */
  committed(csn: number): KeptEntry | undefined;
  /**
   * Must be called when an update with this Lamport counter was put into the log of that space. New
   * updates there get higher ones.
   */
  saw(lamport: number): void;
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
  /** The space in which the update was made. */
  readonly home: SpaceId;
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

export class JointLog extends TentativeLog {
  readonly #space: SpaceId;
  /** In the order of their stamps. Parts and updates share one sequence of ranks. */
  #parts: PartEntry[] = [];
  readonly #partOf = new Map<LogEntry, PartEntry>();
  /** The last result of `all`. Undefined if it must be created again. */
  #all: LogEntry[] | undefined;

  constructor(space: SpaceId) {
    super();
    this.#space = space;
  }

  get parts(): readonly PartEntry[] {
    return this.#parts;
  }

  override get all(): readonly LogEntry[] {
    if (this.#parts.length === 0) return this.entries;
    return (this.#all ??= merged(this.entries, this.#parts, this.isBelow));
  }

  partOf(whole: LogEntry): PartEntry | undefined {
    return this.#partOf.get(whole);
  }

  addPart(part: PartEntry): void {
    const top = this.all.at(-1);
    this.#partOf.set(part.whole, part);
    if (top === undefined || this.isBelow(top, part)) {
      part.rank = top === undefined ? 0 : top.rank + 1;
      this.#parts.push(part);
      this.#all?.push(part);
      return;
    }
    const at = this.#parts.findLastIndex((other) => this.isBelow(other, part)) + 1;
    this.#parts.splice(at, 0, part);
    this.#rankAll();
  }

  removePart(part: PartEntry): void {
    part.removed = true;
    this.#partOf.delete(part.whole);
    this.#parts = this.#parts.filter((other) => other !== part);
    this.#all = undefined;
  }

  override push(entry: LogEntry): void {
    const top = this.all.at(-1);
    invariant(top === undefined || this.isBelow(top, entry), 'an own update is above all parts');
    super.push(entry);
    if (top !== undefined) entry.rank = top.rank + 1;
    this.#all?.push(entry);
  }

  override insert(arrived: readonly LogEntry[]): void {
    if (arrived.length === 0) return;
    super.insert(arrived);
    this.#rankAll();
  }

  override compact(): void {
    super.compact();
    this.#all = undefined;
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
    const [x, y] = [a.update, b.update];
    if (x.lamport !== y.lamport) return x.lamport < y.lamport;
    if (x.id.replica !== y.id.replica) return x.id.replica < y.id.replica;
    return this.homeOf(a) < this.homeOf(b);
  };

  /** The space in which the update was made. */
  homeOf(entry: LogEntry): SpaceId {
    return entry instanceof PartEntry ? entry.home : this.#space;
  }
}
