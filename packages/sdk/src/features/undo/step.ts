/**
 * One step of an undo stack, which knows whether all of its updates can be undone. A button asks
 * that after each frame of a drag, so each update is checked only when it is new or has changed.
 */
import type { Receipt } from '../../api/receipt.js';
import { OxbowError, type UpdateId } from '../../protocol/index.js';
import type { SpaceReplica } from '../../replica/space/space.js';

/** The space in which an update was made. */
export interface StepSpace {
  readonly id: string;
  readonly replica: Pick<SpaceReplica, 'checkUndo' | 'holdUndo' | 'mustHaveRoom'>;
}

export interface Recorded {
  readonly receipt: Receipt;
  readonly space: StepSpace;
  /** Stops following the receipt, and lets the space forget the inverse. */
  readonly release: () => void;
}

/** What the steps of one stack share. */
export interface StepOwner {
  /** How many updates they hold together. */
  count: number;
  changed(): void;
}

export class Step<L> {
  readonly label: L | undefined;
  /** In the order in which they were made. */
  updates: Recorded[] = [];
  readonly #owner: StepOwner;
  readonly #unchecked = new Set<Recorded>();
  /** The checked updates that have nothing to undo. */
  readonly #idle = new Set<Recorded>();
  readonly #errors = new Map<Recorded, OxbowError>();
  /** Set once the step has had to let go of its updates. */
  #lost: OxbowError | undefined;

  constructor(label: L | undefined, owner: StepOwner) {
    this.label = label;
    this.#owner = owner;
  }

  /** Why the step cannot be undone as a whole. */
  get error(): OxbowError | undefined {
    for (const update of this.#unchecked) {
      if (this.#errors.size > 0) break;
      this.#check(update);
    }
    const [first] = this.#errors.values();
    return this.#lost ?? first;
  }

  get isLost(): boolean {
    return this.#lost !== undefined;
  }

  get isRejected(): boolean {
    return !this.isLost && this.updates.every(({ receipt }) => isRejected(receipt));
  }

  get hasNothingToUndo(): boolean {
    return this.error === undefined && this.#idle.size === this.updates.length;
  }

  add(receipt: Receipt, space: StepSpace): void {
    if (this.isLost) return;
    let outcome = receipt.outcomeUnread;
    const letGo = space.replica.holdUndo(receipt.id);
    const stop = receipt.subscribe(() => {
      if (receipt.stage === 'committed') stop();
      else if (receipt.outcomeUnread === outcome) return;
      const isFlipped = (outcome.kind === 'rejected') !== isRejected(receipt);
      outcome = receipt.outcomeUnread;
      const isDifferent = !this.#unchecked.has(update) && this.#check(update);
      if (isFlipped || isDifferent) this.#owner.changed();
    });
    const release = (): void => {
      stop();
      letGo();
      this.#owner.count -= 1;
      for (const list of [this.#unchecked, this.#idle, this.#errors]) list.delete(update);
    };
    const update = { receipt, space, release };
    this.updates.push(update);
    this.#owner.count += 1;
    this.#unchecked.add(update);
  }

  /** Returns false if the step has no such update. Undos begin at the end, and so does this. */
  remove(space: string, { replica, seq }: UpdateId): boolean {
    const at = this.updates.findLastIndex(({ receipt: { id }, space: its }) =>
      id.seq === seq && id.replica === replica && its.id === space);
    if (at >= 0) this.updates.splice(at, 1)[0]?.release();
    return at >= 0;
  }

  /** Lets go of all updates. With a `reason`, the step can from now on only be refused. */
  release(reason?: string): void {
    for (const { release } of this.updates) release();
    this.updates = [];
    if (reason) this.#lost = new OxbowError('undo-unknown', `Cannot undo this step: ${reason}.`);
  }

  /** Forgets the results of all checks. */
  invalidate(): void {
    this.#errors.clear();
    for (const update of this.updates) this.#unchecked.add(update);
  }

  /** Errors: `too-many-pending`. */
  mustHaveRoom(): void {
    const counts = new Map<StepSpace['replica'], number>();
    for (const { space: { replica } } of this.updates) {
      counts.set(replica, (counts.get(replica) ?? 0) + 1);
    }
    for (const [replica, count] of counts) replica.mustHaveRoom(count);
  }

  /** Returns true if the result differs from the last one. */
  #check(update: Recorded): boolean {
    const { receipt, space } = update;
    const [wasIdle, hadError] = [this.#idle.delete(update), this.#errors.delete(update)];
    this.#unchecked.delete(update);
    try {
      if (isRejected(receipt) || !space.replica.checkUndo(receipt.id)) this.#idle.add(update);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      this.#errors.set(update, error);
    }
    return wasIdle !== this.#idle.has(update) || hadError !== this.#errors.has(update);
  }
}

const isRejected = (receipt: Receipt): boolean => receipt.outcomeUnread.kind === 'rejected';
