/**
 * When rows change, updates that have read them run again (rebase.ts). An update can write to
 * several spaces. Then the log of its *home*, the space in which it was made, has the whole update,
 * and the logs of the others have a *part* of it (joint-log.ts). The numbers give the order:
 *
 * ```
 * home/ann   1 book   3 invite ──────┐   5 book
 * home/bob            2 book     3 (part)   4 move
 * ```
 *
 * If something before a part changes, the whole update may have to run again, and with it later
 * updates in all its spaces. So `finish` goes through the logs of all these spaces together, in
 * that order. An update affects only later ones, so each runs at most once.
 */
import { OtherSpaces } from '../../../model/run/other-spaces.js';
import type { Execution, NamedSpaces, Reader } from '../../../model/index.js';
import { invariant, isForeign } from '../../../protocol/index.js';
import type { CommitEntry, Effect, PlaceOfUpdate, SpaceId } from '../../../protocol/index.js';
import { isLeft } from '../../../replica/log/entry-list.js';
import { hasLowerStamp } from '../../../replica/log/lamport-clock.js';
import { isCalm, isDue, isMet, lay, run } from '../../../replica/log/layers.js';
import type { Committed, Layers, Rebased } from '../../../replica/log/layers.js';
import { noRows, PartEntry, type Joint, type Neighbour } from './joint-log.js';
import type { LogEntry } from '../../../replica/log/log.js';
import { Rebase, touchesOf } from '../../../replica/log/rebase.js';
import type { Touches } from '../../../replica/log/touch.js';

/** How far the batch has come in the log of one space. */
interface Lane {
  readonly joint: Joint;
  readonly layers: Layers;
  /** The rows of this space that may look different to updates without a commit. */
  above: Touches;
  readonly changed: LogEntry[];
  /** The index of the next entry in `log.all`. */
  next: number;
  /** The last update that had written any rows when the batch began to go through this log. */
  lastWriter: LogEntry | undefined;
}

export class JointRebase extends Rebase {
  /** All rows that the batch has touched in its own space. */
  readonly #touches: Touches;
  /** The space in which the batch begins. */
  readonly #own: Lane;
  /** Other spaces that the batch has reached. */
  readonly #others = new Map<SpaceId, Lane>();
  /** Updates over several spaces that the batch has already looked at. */
  readonly #passed = new Set<LogEntry>();

  constructor(joint: Joint, layers: Layers) {
    const touches = touchesOf(layers);
    super(layers, touches);
    this.#touches = touches;
    this.#own = { joint, layers, above: touches, changed: [], next: 0, lastWriter: undefined };
  }

  override commit(
    effects: readonly Effect[], held: LogEntry | undefined, entry: CommitEntry,
  ): Committed {
    const part = entry.of && partOf(this.#own.joint, entry.csn, entry.of);
    const committed = super.commit(effects, held ?? part, entry);
    if (part !== undefined) {
      // What the update has written in its own space stays until its commit arrives there, too.
      part.whole.isDecided = true;
      this.#announce(part.whole, this.#find(part.home));
      this.dropPart(part);
      // The update may be in the log twice, under its first id and a new one. Remove both.
      for (const twin of this.#own.joint.log.dueAt(entry.csn)) this.dropPart(twin);
    }
    return committed;
  }

  /**
   * `parts`: if the update is committed, the numbers of its commits in other spaces. What it has
   * written to such a space stays until that commit has arrived there.
   */
  override remove(entry: LogEntry, parts?: CommitEntry['parts']): void {
    this.removeParts(entry, parts);
    super.remove(entry);
  }

  /** Removes what the update has written to other spaces. `parts`: as for `remove`. */
  removeParts(whole: LogEntry, parts?: CommitEntry['parts']): void {
    for (const space of whole.partsIn ?? []) {
      const neighbour = this.#find(space);
      const part = neighbour?.joint.log.partOf(whole);
      if (neighbour === undefined || part === undefined) continue;
      const csn = parts?.[space] ?? 0;
      // A space that has another history may never get this commit.
      const willArrive = csn > neighbour.csn && !isForeign(this.#history, neighbour.history);
      if (willArrive) {
        neighbour.joint.log.setDue(part, csn);
        this.#announce(part, neighbour);
      } else this.#removePart(this.#reach(space, part), part);
    }
  }

  get #history(): string {
    return this.#find(this.#own.joint.space)?.history ?? '';
  }

  /** `entry` now waits in the log of `neighbour` for a commit that this space has heard of. */
  #announce(entry: LogEntry, neighbour: Neighbour | undefined): void {
    if (neighbour?.history !== '') return;
    const { space } = this.#own.joint;
    neighbour.joint.log.announced.set(entry, { space, history: this.#history });
  }

  /** Removes what an update of another space has written to this one. */
  dropPart(part: PartEntry): void {
    this.#removePart(this.#own, part);
  }

  override finish(): Rebased {
    const { joint: { log }, layers, changed } = this.#own;
    const lowest = log.hasParts ? log.all.find(isLeft) : log.find(isLeft);
    const above = this.#touches.dropQuiet(lowest?.rank ?? Infinity);
    if (!log.hasParts && this.#others.size === 0 && isCalm(layers, above)) {
      end(this.#own);
      return { changed, beneath: this.#touches, above };
    }
    this.#own.above = above;
    this.#own.lastWriter = lastWriterIn(log);
    for (let lane = this.#lowest(); lane !== undefined; lane = this.#lowest()) {
      const entry = lane.joint.log.all[lane.next];
      lane.next += 1;
      if (entry === undefined || entry.removed) continue;
      if (entry instanceof PartEntry) this.#maybeReachHome(lane, entry);
      else this.#maybeRerun(lane, entry);
    }
    end(this.#own);
    for (const [space, lane] of this.#others) {
      end(lane);
      if (lane.above.isEmpty && lane.changed.length === 0) continue;
      this.#find(space)?.rebased({ changed: lane.changed, beneath: lane.above, above: lane.above });
    }
    return { changed, beneath: this.#touches, above };
  }

  /** The log whose next entry has the lowest stamp. Undefined: the batch is at the end of all. */
  #lowest(): Lane | undefined {
    let lowest = isAtEnd(this.#own) ? undefined : this.#own;
    if (this.#others.size === 0) return lowest;
    for (const lane of this.#others.values()) {
      if (!isAtEnd(lane) && (lowest === undefined || isBelow(lane, lowest))) lowest = lane;
    }
    return lowest;
  }

  /**
   * Does the same as the loop of `Rebase`, and also checks what the update has read in other
   * spaces.
   */
  #maybeRerun(lane: Lane, entry: LogEntry): void {
    if (entry.partsIn !== undefined) this.#passed.add(entry);
    if (entry.isDecided === true) return;
    const { layers, above, lastWriter } = lane;
    if (!isDue(layers, entry) && !isMet(entry, above) && !this.#isPartMet(entry)) return;
    layers.watch?.reruns(entry, above);
    const isTop = lastWriter === undefined || entry.rank > lastWriter.rank;
    const reader = isTop ? layers.overlay.top : layers.overlay.readerAt(entry.rank);
    const execution = run(layers, entry, reader, this.#othersAt(lane, entry));
    if (lay(layers, entry, above, execution)) lane.changed.push(entry);
    this.#layParts(entry, execution);
    lane.joint.ranAgain(entry);
  }

  #find(space: SpaceId): Neighbour | undefined {
    return this.#own.joint.find(space);
  }

  #laneOf(space: SpaceId): Lane | undefined {
    return space === this.#own.joint.space ? this.#own : this.#others.get(space);
  }

  /**
   * Includes the log of that space in this batch. The batch goes on there right after `entry` or at
   * `entry` itself, or at an earlier entry that it has not passed yet. Returns undefined if the
   * space is not open.
   */
  #reach(space: SpaceId, entry: LogEntry, from: 'after' | 'at' = 'after'): Lane | undefined {
    const known = this.#laneOf(space);
    const neighbour = this.#find(space);
    const joint = known?.joint ?? neighbour?.joint;
    if (joint === undefined) return undefined;
    const place = joint.log.placeOf(entry);
    invariant(place >= 0, 'a batch reaches another log at one of its entries');
    const next = from === 'at' ? place : place + 1;
    if (known !== undefined) {
      known.next = Math.min(known.next, next);
      return known;
    }
    if (neighbour === undefined) return undefined;
    const lane = laneOf(joint, neighbour.layers, next);
    this.#others.set(space, lane);
    return lane;
  }

  /**
   * An update of another space also reads or writes rows in this one. If it must run again, the log
   * of its own space is included in this batch.
   */
  #maybeReachHome({ above }: Lane, { whole, home, dueCsn, execution, rank }: PartEntry): void {
    if (dueCsn !== undefined || whole.removed || this.#passed.has(whole)) return;
    if (whole.stale || above.meets(execution.reads, rank)) this.#reach(home, whole, 'at');
  }

  #isPartMet(whole: LogEntry): boolean {
    if (whole.partsIn === undefined) return false;
    for (const space of whole.partsIn) {
      const lane = this.#laneOf(space);
      const part = lane?.joint.log.partOf(whole);
      if (lane === undefined || part === undefined) continue;
      if (lane.above.meets(part.execution.reads, part.rank)) return true;
    }
    return false;
  }

  /** The rows of other spaces, as the update may see them at its place in the order. */
  #othersAt({ joint, layers: { runner } }: Lane, whole: LogEntry): NamedSpaces {
    const { space: home } = joint;
    const rowsOf = (space: SpaceId): Reader => {
      const neighbour = joint.find(space);
      if (neighbour === undefined) return noRows(runner.app);
      const { joint: { log }, layers: { overlay } } = neighbour;
      let part = log.partOf(whole);
      if (part === undefined) {
        part = new PartEntry(whole, home);
        log.addPart(part);
        neighbour.clock.saw(whole.update.lamport);
        // The new entry has moved all later ones by one place.
        const lane = this.#laneOf(space);
        if (lane !== undefined) lane.next = log.placeOf(part) + 1;
      }
      return overlay.readerAt(part.rank);
    };
    return new OtherSpaces({ home, rowsOf });
  }

  #layParts(whole: LogEntry, { outcome, opaque, inserted, parts }: Execution): void {
    if (parts === undefined && whole.partsIn === undefined) return;
    const partsIn = new Set<SpaceId>();
    for (const [space, { effects, reads }] of parts ?? []) {
      const part = this.#find(space)?.joint.log.partOf(whole);
      const lane = part && this.#reach(space, part);
      if (part === undefined || lane === undefined) continue;
      partsIn.add(space);
      lay(lane.layers, part, lane.above, { outcome, opaque, effects, reads, inserted });
    }
    for (const space of whole.partsIn ?? []) {
      const part = partsIn.has(space) ? undefined : this.#find(space)?.joint.log.partOf(whole);
      if (part !== undefined) this.#removePart(this.#reach(space, part), part);
    }
    whole.partsIn = partsIn.size === 0 ? undefined : partsIn;
  }

  #removePart(lane: Lane | undefined, part: PartEntry): void {
    if (lane === undefined) return;
    const { joint: { log }, layers: { overlay }, above } = lane;
    for (const { table, key } of part.execution.effects) {
      above.touch(table, key);
      overlay.remove(table, key, part);
    }
    log.removePart(part);
  }
}

function laneOf(joint: Joint, layers: Layers, next: number): Lane {
  const lastWriter = lastWriterIn(joint.log);
  return { joint, layers, above: touchesOf(layers), changed: [], next, lastWriter };
}

const lastWriterIn = (log: Joint['log']): LogEntry | undefined =>
  log.all.findLast(({ execution }) => execution.effects.length > 0);

const isAtEnd = ({ joint: { log }, next }: Lane): boolean => next >= log.all.length;

/** Compares the stamps of the next entries, in the same way as each log does. */
function isBelow(a: Lane, b: Lane): boolean {
  const [entryA, entryB] = [a.joint.log.all[a.next], b.joint.log.all[b.next]];
  if (entryA === undefined || entryB === undefined) return entryA !== undefined;
  if (hasLowerStamp(entryA.update, entryB.update)) return true;
  if (hasLowerStamp(entryB.update, entryA.update)) return false;
  return a.joint.log.homeOf(entryA) < b.joint.log.homeOf(entryB);
}

function end({ joint: { log }, layers: { watch } }: Lane): void {
  log.compact();
  watch?.finished();
}

/**
 * This commit belongs to an update that was made in another space. Returns the entry of that update
 * in this log.
 */
function partOf({ log, find }: Joint, csn: number, of: PlaceOfUpdate): PartEntry | undefined {
  const whole = find(of.space)?.joint.log.get(of.id);
  return log.dueAt(csn).find(({ home }) => home === of.space) ?? (whole && log.partOf(whole));
}
