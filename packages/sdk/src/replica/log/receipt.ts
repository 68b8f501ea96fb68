/**
 * When the app calls a mutation, it gets a receipt. The receipt tells how far this call (an
 * *update*) has come on its way to the server, and what it did.
 */
import type { Outcome, Update, UpdateId, Value } from '../../protocol/index.js';
import { newListeners } from '../primitives/listeners.js';
import type { Listeners } from '../primitives/listeners.js';

/**
 * How far an update has got.
 *
 * - `local`: it is only in this program's memory.
 * - `saved`: it is on this device's disk.
 * - `shared`: another replica or a server has saved it.
 * - `committed`: the server has given it its final place in the order.
 *
 * An update goes back to `local` only if it has to be sent again under a new ID.
 */
export type Stage = 'local' | 'saved' | 'shared' | 'committed';

/**
 * The outcome of an update. In addition to the kinds of {@link Outcome}, there are two rare ones:
 *
 * - `unknown`: the server decided while this replica was offline, and deleted its record of the
 *   decision before the replica could read it. Only the rows show the result.
 * - `rolled-back`: the update was applied, but the server was later restored to an older state.
 */
export type FinalOutcome =
  | Outcome
  | { readonly kind: 'unknown' }
  | { readonly kind: 'rolled-back'; readonly was: Exclude<Outcome, { readonly kind: 'rejected' }> };

export interface Receipt {
  /** The id of the update. It changes only if the update must be sent again under a new id. */
  readonly id: UpdateId;
  readonly name: string;
  /** A copy of the arguments, migrated to the present version of the app. */
  readonly args: Value;
  /** When the mutation was called: wall time, ms. */
  readonly at: number;
  readonly stage: Stage;
  /**
   * What the update did. This may change until the stage is `committed`. It stays the same object
   * as long as nothing changes.
   */
  readonly outcome: FinalOutcome;
  /** See `CommitEntry.timestampUs`. Undefined: the commit has not arrived here. */
  readonly timestampUs?: number | undefined;
  /**
   * Calls `fn` once per turn in which stage, outcome or id have changed. Returns a function that
   * ends this subscription.
   */
  onChange(fn: () => void): () => void;
  /**
   * The object that the app gets for this receipt. The host creates it once, and keeps it here so
   * that the app always gets the same one.
   */
  shown?: object | undefined;
}

/** The update that a receipt tells about. */
export interface Receipted extends Pick<Receipt, 'timestampUs'> {
  readonly update: Update;
  readonly stage: Stage;
  readonly outcome: FinalOutcome;
}

/**
 * The receipt of an update that had no final outcome when the program opened the space, or that was
 * made after that.
 */
export class UpdateReceipt implements Receipt {
  #entry: Receipted;
  #listeners: Listeners | undefined;
  readonly args: Value;
  shown: object | undefined;
  /** How many undo stacks hold the update (outcomes/undo.ts). */
  undoHolders = 0;

  constructor(entry: Receipted, args: Value) {
    this.#entry = entry;
    this.args = args;
  }

  get id(): UpdateId {
    return this.#entry.update.id;
  }

  get name(): string {
    return this.#entry.update.name;
  }

  get at(): number {
    return this.#entry.update.at;
  }

  get stage(): Stage {
    return this.#entry.stage;
  }

  get outcome(): FinalOutcome {
    return this.#entry.outcome;
  }

  get timestampUs(): number | undefined {
    return this.#entry.timestampUs;
  }

  get listeners(): Listeners | undefined {
    return this.#listeners;
  }

  onChange(fn: () => void): () => void {
    this.#listeners ??= newListeners();
    return this.#listeners.add(fn);
  }

  /**
   * Must be called when the update gets a new id. From then on, the receipt tells about `entry`,
   * which has the new id.
   */
  follow(entry: Receipted): void {
    this.#entry = entry;
  }
}

/**
 * The receipt of an update that already had its final outcome when the program opened the space. It
 * never changes.
 */
export function settledReceipt(facts: Omit<Receipt, 'stage' | 'onChange'>): Receipt {
  const { id, name, args, at, outcome, timestampUs } = facts;
  const onChange = () => () => undefined;
  return { id, name, args, at, stage: 'committed', outcome, timestampUs, onChange };
}
