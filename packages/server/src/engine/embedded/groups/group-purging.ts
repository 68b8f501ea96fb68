/**
 * Removes deleted data of the partitions from this node's disk. All groups store their states in
 * one file, and share one log. So these files are rewritten for all groups together, when the state
 * of each group includes its deletions.
 */
import type { PurgeNote } from '../../../drivers/disk/purge-note.js';
import { Purging, type PurgingParts } from '../member/purging.js';
import type { GroupPurge } from '../member/replicated-group.js';

/**
 * When this node has left a group, the group's data is still in unused parts of the files. So is
 * the data of a copy that was not finished. And when the node has joined a group, the log may have
 * data that the group has deleted since. A node often joins or leaves many groups, one after the
 * other. So the files are rewritten only when nothing more has come for this long.
 */
const QUIET_MS = 10 * 60_000;

export interface GroupPurgingParts extends PurgingParts {
  /**
   * True while the system group removes deleted data from this disk. The data may be of a
   * partition, because the system group had all spaces before the cluster was divided.
   */
  readonly isSystemAtWork: () => boolean;
}

export class GroupPurging {
  readonly #parts: GroupPurgingParts;
  readonly #purging: Purging;
  /** Groups whose state does not include their last deletion yet, with its slot. */
  readonly #awaited = new Map<number, number>();
  /**
   * The number of the last deletion. `Purging` gets these numbers in place of slots, because each
   * group counts slots of its own.
   */
  #last = 0;
  /** Set while such data waits to be removed. */
  #cancelWait: (() => void) | undefined;
  /** True if the states contain such data, too, and not only the log. */
  #areStatesOld = false;
  /** Groups that are getting their state from another node. */
  readonly #replacing = new Set<number>();
  #isOver = false;
  /** What the note says. Undefined: not known. Writing it blocks the process. */
  #isNoted: boolean | undefined;

  constructor(parts: GroupPurgingParts) {
    const note: PurgeNote = {
      isDue: () => parts.note.isDue(),
      setDue: (isDue) =>
        this.#note(isDue || this.#cancelWait !== undefined || this.#replacing.size > 0),
    };
    this.#parts = parts;
    this.#purging = new Purging({ ...parts, note });
  }

  /** True if deleted data may still be on this disk. */
  get isDue(): boolean {
    return this.#purging.isDue || this.#parts.isSystemAtWork();
  }

  /** The part of one group. */
  of(group: number): GroupPurge {
    return {
      foreseen: (slot) => this.#foreseen(group, slot),
      applied: (slot) => this.#applied(group, slot),
      replacing: () => this.#beginReplacing(group),
      replaced: (_slot, wasEmpty) => this.#replaced(group, wasEmpty),
    };
  }

  /** Continues work that was interrupted by a restart. */
  begin(): void {
    this.#purging.begin();
  }

  /**
   * Call this when the group's log contains a deletion at `slot`, before the state includes it.
   * Errors: `data-unavailable`.
   */
  #foreseen(group: number, slot: number): void {
    this.#last += 1;
    this.#awaited.set(group, slot);
    this.#purging.foreseen(this.#last);
  }

  /** Call this when the group's state on this disk includes all log entries up to `slot`. */
  #applied(group: number, slot: number): void {
    const awaited = this.#awaited.get(group);
    if (awaited !== undefined && slot >= awaited) this.#settled(group);
  }

  /** Call this before a group gets its state from another node. Errors: `data-unavailable`. */
  #beginReplacing(group: number): void {
    this.#replacing.add(group);
    this.#note(true);
  }

  /**
   * Call this when the group has got its state from another node. The old state may contain data
   * that was deleted while this node was away. `wasEmpty`: there was no old state. But the log may
   * contain such data all the same, because the group had sent log entries before the state.
   * Errors: `data-unavailable`.
   */
  #replaced(group: number, wasEmpty: boolean): void {
    this.#replacing.delete(group);
    if (wasEmpty) return this.#wait();
    this.#foreseen(group, 0);
    this.#settled(group);
  }

  /**
   * Call this when the state of a group was deleted, or a part of one. Its data may still be in
   * unused parts of the files. Errors: `data-unavailable`.
   */
  abandoned(): void {
    this.#areStatesOld = true;
    this.#wait();
  }

  /**
   * Call this when this node has left a group, and has deleted its state. Errors:
   * `data-unavailable`.
   */
  left(group: number): void {
    this.#replacing.delete(group);
    this.abandoned();
    this.#settled(group);
  }

  #wait(): void {
    this.#cancelWait?.();
    // If the node stops, the note says at its next start that this is to be done.
    if (!this.#isOver) this.#cancelWait = this.#parts.clock.after(QUIET_MS, () => this.hurry());
    this.#note(true);
  }

  /** Waits no longer, and removes such data now. */
  hurry(): void {
    if (this.#cancelWait === undefined) return;
    this.#cancelWait();
    this.#cancelWait = undefined;
    if (this.#areStatesOld || this.#purging.isDue) {
      this.#areStatesOld = false;
      this.#replaced(0, false);
    } else {
      this.#last += 1;
      this.#purging.replaced(this.#last);
    }
  }

  stop(): void {
    this.#isOver = true;
    this.#cancelWait?.();
    this.#purging.stop();
  }

  #note(isDue: boolean): void {
    if (isDue === this.#isNoted) return;
    this.#parts.note.setDue(isDue);
    this.#isNoted = isDue;
  }

  #settled(group: number): void {
    this.#awaited.delete(group);
    if (this.#awaited.size === 0) this.#purging.applied(this.#last);
  }
}
