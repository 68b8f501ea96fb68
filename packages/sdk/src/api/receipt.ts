/**
 * The receipt that the app gets for an update. It wraps the receipt of the replica's state machine,
 * and adds promises.
 */
import { sharedCopy } from '../model/values/working-copy.js';
import { OxbowError, type UpdateId, type Value } from '../protocol/index.js';
import { explain } from '../protocol/data/explain.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';
import type { FinalOutcome } from '../replica/outcomes/conflict.js';
import type { Stall } from '../replica/primitives/stall.js';
import type { Receipt as Held, Stage } from '../replica/log/receipt.js';
import type { Closing, Waiting } from '../host/closing.js';
import type { SpaceHealth } from './health.js';
import type { OnRefused } from './refusal-watch.js';
import { updateRejected } from './rejections.js';

const STAGES: readonly Stage[] = ['local', 'saved', 'shared', 'committed'];

/** The parts of its space that a receipt needs. */
export interface ReceiptParts {
  readonly closing: Closing;
  undo(id: UpdateId): Receipt;
  /** The health of the space. */
  readonly health: Pick<SpaceHealth, 'stalled' | 'storage' | 'subscribe'>;
  readonly onRefused: OnRefused;
  /** Called when the app is given the final rejection of this update. */
  onGiven(id: UpdateId): void;
}

/**
 * Tracks one of your updates: how far it has got, and what its outcome is. Every call to
 * `space.mutate` returns a receipt. See docs/build/conflicts.md.
 *
 * @example
 * ```ts
 * const receipt = team.mutate.book(booking);
 *
 * // The outcome on this device so far, such as { kind: 'applied' }.
 * console.log(receipt.outcome);
 *
 * // Throws if the server rejects the update.
 * await receipt.until('committed');
 * ```
 */
export class Receipt {
  readonly #held: Held;
  readonly #parts: ReceiptParts;

  constructor(held: Held, parts: ReceiptParts) {
    this.#held = held;
    this.#parts = parts;
  }

  /**
   * The ID of the update. It changes only if the update has to be sent again under another replica
   * ID.
   */
  get id(): UpdateId {
    return this.#held.id;
  }

  /** The name of the mutation. */
  get name(): string {
    return this.#held.name;
  }

  /**
   * The arguments of the call. If an earlier version of your app made the call, they have been
   * upgraded to the current format.
   */
  get args(): Value {
    return sharedCopy(this.#held.args);
  }

  /** When the mutation was called, in milliseconds since 1970. Mutations see this as `tx.now`. */
  get at(): number {
    return this.#held.at;
  }

  /**
   * When the server committed the update, in milliseconds since 1970, with a fraction. Pass it as
   * `at` to `replica.read` to see the rows just after the commit. It is undefined before the
   * commit, and also if the replica was offline for so long that it received a snapshot of the rows
   * instead of the commit.
   */
  get timestamp(): number | undefined {
    const { timestampUs } = this.#held;
    return timestampUs && timestampUs / 1_000;
  }

  /**
   * How far the update has got.
   *
   * - `local`: it is in memory on this device.
   * - `saved`: it is on this device's disk.
   * - `shared`: another replica or the server has saved it.
   * - `committed`: the server has given it its final place in the order of all updates.
   *
   * If the replica has fallen back to memory, updates don't reach `saved`.
   */
  get stage(): Stage {
    const { stage } = this.#held;
    const isInMemoryOnly = stage === 'saved' && this.#parts.health.storage.status === 'memory';
    return isInMemoryOnly ? 'local' : stage;
  }

  /**
   * The update's outcome as far as this device knows. It can change until the stage is `committed`,
   * and never changes after that.
   */
  get outcome(): FinalOutcome {
    const { id, stage, outcome } = this.#held;
    if (stage === 'committed' && outcome.kind === 'rejected') this.#parts.onGiven(id);
    return outcome;
  }

  /** The outcome, for a feature that doesn't pass it on to the app. @internal */
  get outcomeUnread(): FinalOutcome {
    return this.#held.outcome;
  }

  /**
   * Why the update cannot reach the next stage at the moment, or undefined if nothing is wrong or
   * it is already committed. For example, the code `forbidden` means that the server accepts
   * nothing from this user in this space. The update is kept, and is sent once the problem is
   * solved.
   *
   * This is the space's `health.stalled`, so subscribe to the space's health to follow it.
   */
  get stalled(): Stall | undefined {
    return this.stage === 'committed' ? undefined : this.#parts.health.stalled;
  }

  /**
   * Waits until the server has committed the update, and resolves to its outcome. If the server
   * rejects the update, the promise rejects with `update-rejected`, whose `outcome` has the code
   * and the detail. It can also reject in the same cases as for any other stage.
   *
   * @example
   * ```ts
   * await receipt.until('committed', { signal: AbortSignal.timeout(5_000) });
   * ```
   */
  until(
    stage: 'committed', waiting?: Waiting,
  ): Promise<Exclude<FinalOutcome, { readonly kind: 'rejected' }>>;
  /**
   * Waits until the update has reached this stage or a later one, and resolves to its outcome so
   * far. Offline, an update can get as far as `saved`. With `decided`, it waits for the final
   * outcome as with `committed`, but also resolves if that is a rejection.
   *
   * The promise rejects in these cases:
   *
   * - With `replica-closed` if the replica is closed first. Closing saves everything, so waiting
   *   for `saved` normally succeeds.
   * - With the signal's reason if you abort the signal. This doesn't stop the update.
   * - With `too-many-replicas` if the server accepts no updates from this replica. The update is
   *   kept.
   *
   * @example
   * ```ts
   * const outcome = await receipt.until('decided');
   * if (outcome.kind === 'rejected') console.log(outcome.code);
   * ```
   */
  until(stage: Stage | 'decided', waiting?: Waiting): Promise<FinalOutcome>;
  until(stage: Stage | 'decided', waiting: Waiting = {}): Promise<FinalOutcome> {
    mustKnowOptions('receipt.until', waiting, { signal: true });
    if (stage === 'decided') return this.#reach('committed', waiting);
    if (!STAGES.includes(stage)) {
      throw new OxbowError('bad-argument', explain("Pass 'local', 'saved', 'shared', 'committed' or 'decided' to receipt.until."));
    }
    const reached = this.#reach(stage, waiting);
    if (stage !== 'committed') return reached;
    return reached.then((outcome) => {
      if (outcome.kind === 'rejected') throw updateRejected({ name: this.name, outcome });
      return outcome;
    });
  }

  #reach(stage: Stage, { signal }: Waiting): Promise<FinalOutcome> {
    const goal = STAGES.indexOf(stage);
    const hasCome = (): boolean => STAGES.indexOf(this.stage) >= goal;
    // A program that waits for an earlier stage is not asking for the server's decision.
    const outcome = (): FinalOutcome => (stage === 'committed' ? this.outcome : this.#held.outcome);
    if (hasCome() && signal?.aborted !== true) return Promise.resolve(outcome());
    const { closing, health, onRefused } = this.#parts;
    return closing.race<FinalOutcome>((resolve, reject) => {
      const look = (): void => {
        if (hasCome()) resolve(outcome());
      };
      const stops = [this.#held.onChange(look)];
      // If the store works again after memory has replaced it, the update becomes `saved` without a
      // change of its own.
      if (stage === 'saved') stops.push(health.subscribe(look));
      if (goal > STAGES.indexOf('saved')) stops.push(onRefused(reject));
      return () => {
        for (const stop of stops) stop();
      };
    }, { signal, atEnd: () => (hasCome() ? { value: outcome() } : undefined) });
  }

  /**
   * Undoes the update, using its mutation's `inverse`. The undo is an update like any other: it is
   * stored, it works offline, and you can call `undo` on its receipt to redo the original. If the
   * original update ends up being rejected, so is its undo.
   *
   * Calling this again returns the same receipt, unless the first undo was rejected, in which case
   * it tries again.
   *
   * Errors: `undo-rejected`, `undo-unknown` (there is no inverse, or the update became final long
   * ago), `app-outdated` (the rows are in the format of a newer version of the app), `bad-inverse`,
   * and the errors of `mutate`.
   *
   * @example
   * ```ts
   * const receipt = team.mutate.book(booking);
   * const undone = receipt.undo();
   * undone.undo(); // The room is booked again.
   * ```
   */
  undo(): Receipt {
    return this.#parts.undo(this.id);
  }

  /**
   * Calls `fn` when the stage, the outcome or the ID changes, but never during `mutate`. Returns a
   * function that unsubscribes.
   */
  subscribe(fn: () => void): () => void {
    return this.#held.onChange(fn);
  }
}
