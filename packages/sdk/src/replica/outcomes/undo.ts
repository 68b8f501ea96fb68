/**
 * How updates of this user can be undone after the server has committed them. The rows that an
 * update replaced are known when its commit arrives, and not later. So the opposite call, its
 * inverse, is created and stored then. An undo is an ordinary update, because a log only grows. So
 * it may be refused, and can be undone itself.
 *
 * Only the newest inverses are stored. One step of an undo stack may have more updates than that,
 * so the inverses of the updates that a stack holds also stay in memory until it lets them go.
 */
import { updateKey } from '../../protocol/index.js';
import { undosMax } from '../../protocol/data/limits.js';
import type { Needs, OxbowError, UpdateId, Value } from '../../protocol/index.js';
import type { Receipt, UpdateReceipt } from '../log/receipt.js';
import type { ConflictRecord } from './conflict.js';

/**
 * How to undo one committed update: by the mutation `name` with `args`. The record is kept until
 * the server has committed the undo.
 */
export interface UndoRecord {
  /** The update to undo. */
  readonly id: UpdateId;
  /** Its first id and its time. Older versions did not store them. */
  readonly undone?: Needs['undone'];
  /** The number of its commit. */
  readonly csn: number;
  readonly name: string;
  /** The version of the mutation when the inverse was created. */
  readonly version: number;
  readonly args: Value;
  /** See `KnownInverse`. */
  readonly isPartial?: true | undefined;
  /** The conflict that the update becomes if its pending undo loses a value (stale-undos.ts). */
  readonly suspected?: ConflictRecord | undefined;
  /** Set if that conflict is of an earlier update: how many undos and redos have followed it. */
  readonly turns?: number | undefined;
}

/** A committed update that cannot be undone, or, without an `error`, that has nothing to undo. */
export interface NoInverse extends Pick<UndoRecord, 'id' | 'csn'> {
  readonly error: OxbowError | undefined;
}

export class Undos {
  /** Grows whenever held inverses are lost, so that the stacks check their steps again. */
  losses = 0;
  #held = new Map<string, UndoRecord | NoInverse>();
  /** In the order of the commits. */
  readonly #records = new Map<string, UndoRecord>();
  /** For the last updates that were undone in this run of the program: the undo's receipt. */
  readonly #done = new Map<string, Receipt>();

  constructor(stored: readonly UndoRecord[]) {
    for (const record of [...stored].sort((a, b) => a.csn - b.csn)) this.put(record);
  }

  get(id: UpdateId): UndoRecord | NoInverse | undefined {
    const key = updateKey(id);
    return this.#records.get(key) ?? this.#held.get(key);
  }

  /** Keeps the inverse of a pending update after its commit. The returned function ends that. */
  hold(receipt: UpdateReceipt): () => void {
    receipt.undoHolders += 1;
    return () => {
      if (--receipt.undoHolders === 0) this.#held.delete(updateKey(receipt.id));
    };
  }

  /** Call it when an update with this receipt is committed. */
  keepIfHeld(receipt: UpdateReceipt | undefined, found: UndoRecord | NoInverse): void {
    if (receipt?.undoHolders) this.#held.set(updateKey(found.id), found);
  }

  /** Takes over the held inverses from the object that the page has used until now. */
  takeOver(former: Undos, isSameHistory: boolean): void {
    this.#held = former.#held;
    if (!isSameHistory) this.#held.clear();
    this.losses = former.losses + 1;
  }

  /**
   * The receipt of the undo of this update. Undefined if it was not undone, or if the undo was
   * refused.
   */
  doneFor(id: UpdateId): Receipt | undefined {
    const by = this.#done.get(updateKey(id));
    return by?.stage === 'committed' && by.outcome.kind === 'rejected' ? undefined : by;
  }

  /** Returns the oldest record if it was dropped to make room. */
  put(record: UndoRecord): UndoRecord | undefined {
    this.#records.set(updateKey(record.id), record);
    if (this.#records.size <= undosMax) return undefined;
    const [oldest] = this.#records.values();
    if (oldest !== undefined) this.#records.delete(updateKey(oldest.id));
    return oldest;
  }

  get list(): readonly UndoRecord[] {
    return [...this.#records.values()];
  }

  /** An undo of this update was committed, perhaps that of another tab. */
  remove(id: UpdateId): void {
    const key = updateKey(id);
    this.#records.delete(key);
    const held = this.#held.get(key);
    if (held !== undefined) this.#held.set(key, { id, csn: held.csn, error: undefined });
  }

  /** Forgets these inverses, held or not. Returns those that were stored. */
  forget(isGone: (one: UndoRecord | NoInverse) => boolean): readonly UndoRecord[] {
    const [stored, { size }] = [this.list.filter(isGone), this.#held];
    for (const map of [this.#records, this.#held]) {
      for (const [key, one] of map) if (isGone(one)) map.delete(key);
    }
    if (this.#held.size < size) this.losses += 1;
    return stored;
  }

  /** Notes that `by` has undone the update. */
  done(id: UpdateId, by: Receipt): void {
    this.#done.set(updateKey(id), by);
    const [oldest = ''] = this.#done.keys();
    if (this.#done.size > undosMax) this.#done.delete(oldest);
  }

  /**
   * A server was restored from a backup. Forgets the undos that it has lost, so that the user can
   * repeat them.
   */
  rollBack(isGone: (id: UpdateId) => boolean): void {
    for (const [key, { stage, id }] of this.#done) {
      if (stage === 'committed' && isGone(id)) this.#done.delete(key);
    }
  }
}
