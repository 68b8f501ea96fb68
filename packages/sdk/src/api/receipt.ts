/**
 * The receipt that the app gets for an update. It wraps the receipt of the replica's state machine,
 * and adds promises.
 */
import type { UpdateId, Value } from '../protocol/index.js';
import type { FinalOutcome } from '../replica/outcomes/conflict.js';
import type { Stall } from '../replica/primitives/stall.js';
import type { Receipt as Held, Stage } from '../replica/log/receipt.js';
import type { Closing, Waiting } from '../host/closing.js';
import type { SpaceHealth } from './health.js';
import type { OnRefused } from './refusal-watch.js';

const STAGES: readonly Stage[] = ['local', 'saved', 'shared', 'committed'];

/** The parts of its space that a receipt needs. */
export interface ReceiptParts {
  readonly closing: Closing;
  undo(id: UpdateId): Receipt;
  /** The health of the space. */
  readonly health: Pick<SpaceHealth, 'stalled' | 'storage' | 'subscribe'>;
  readonly onRefused: OnRefused;
}

/**
 * One own update: which stage it has reached, and what it did.
 *
 * @example
 * const booking = { id: 'b1', room: 'blue', hour: 9, title: 'Planning', orElse: ['red'] };
 * const receipt = team.mutate.book(booking);
 * receipt.outcome; // { kind: 'applied' }: the outcome on this device so far
 * const outcome = await receipt.until('committed'); // final; a rejection is an outcome, no error
 */
export class Receipt {
  readonly #held: Held;
  readonly #parts: ReceiptParts;

  constructor(held: Held, parts: ReceiptParts) {
    this.#held = held;
    this.#parts = parts;
  }

  /**
   * The id of the update. It changes only if the update must be sent again under another replica
   * id.
   */
  get id(): UpdateId {
    return this.#held.id;
  }

  get name(): string {
    return this.#held.name;
  }

  /**
   * The arguments of the call. If an earlier version of the app made the call, they are in their
   * present form.
   */
  get args(): Value {
    return this.#held.args;
  }

  /** When the mutation was called, in ms since 1970. Mutations see it as `tx.now`. */
  get at(): number {
    return this.#held.at;
  }

  /**
   * When the server committed the update, in ms since 1970 with a fraction. `replica.read` with
   * this value as `at` shows the rows right after the commit. Undefined before the commit, and if
   * the replica was offline for so long that it got all rows instead of the commit.
   */
  get timestamp(): number | undefined {
    const { timestampUs } = this.#held;
    return timestampUs && timestampUs / 1_000;
  }

  /**
   * How far the update has come.
   *
   * - `local`: in memory on this device.
   * - `saved`: on the disk of this device.
   * - `shared`: another replica or the server has it.
   * - `committed`: the server has given it its final place in the order of all updates.
   *
   * While the store is replaced by memory, no update becomes `saved`.
   */
  get stage(): Stage {
    const { stage } = this.#held;
    const isInMemoryOnly = stage === 'saved' && this.#parts.health.storage.status === 'memory';
    return isInMemoryOnly ? 'local' : stage;
  }

  /**
   * What the update does in the tentative view. It may change until the stage is `committed`, and
   * never after that.
   */
  get outcome(): FinalOutcome {
    return this.#held.outcome;
  }

  /**
   * Why the update cannot reach the next stage at the moment: the value of `health.stalled` of its
   * space, with a documented code. For example, `forbidden` means that the server accepts nothing
   * from this user there. The update is kept, and is sent when the problem is solved. Undefined if
   * there is no problem, and after the commit. To follow this value, subscribe to the health of the
   * space.
   */
  get stalled(): Stall | undefined {
    return this.stage === 'committed' ? undefined : this.#parts.health.stalled;
  }

  /**
   * Resolves with the outcome as soon as the update has reached this stage or a later one. Offline,
   * `saved` can be reached, and the later stages wait. For a rejected update it resolves, too: the
   * outcome is `rejected`, with code and detail.
   *
   * Rejects with `replica-closed` if the replica is closed before that. Closing first saves
   * everything, so waiting for `saved` normally succeeds. Rejects with the reason of the signal
   * when that is aborted, which does not stop the update. Rejects with `too-many-replicas` if the
   * server accepts no updates of this replica; the update is kept.
   *
   * @example
   * await receipt.until('committed', { signal: AbortSignal.timeout(5_000) });
   */
  until(stage: Stage, { signal }: Waiting = {}): Promise<FinalOutcome> {
    const goal = STAGES.indexOf(stage);
    const hasCome = (): boolean => STAGES.indexOf(this.stage) >= goal;
    if (hasCome() && signal?.aborted !== true) return Promise.resolve(this.outcome);
    const { closing, health, onRefused } = this.#parts;
    return closing.race<FinalOutcome>((resolve, reject) => {
      const look = (): void => {
        if (hasCome()) resolve(this.outcome);
      };
      const stops = [this.#held.onChange(look)];
      // If the store works again after memory has replaced it, the update becomes `saved` without a
      // change of its own.
      if (stage === 'saved') stops.push(health.subscribe(look));
      if (goal > STAGES.indexOf('saved')) stops.push(onRefused(reject));
      return () => {
        for (const stop of stops) stop();
      };
    }, { signal, atEnd: () => (hasCome() ? { value: this.outcome } : undefined) });
  }

  /**
   * Undoes the update with the inverse that its mutation declares. The undo is an update like any
   * other: it is stored, works offline, and has an `undo` that does the first one again. A second
   * call returns the same receipt, unless the first undo was rejected; then it tries again. If the
   * update itself is rejected in the end, so is its undo.
   *
   * Errors: `undo-rejected`, `undo-unknown` (there is no inverse, or the update was settled long
   * ago), `app-outdated` (the rows have the form of a newer version of the app), `bad-inverse`, and
   * those of `mutate`.
   *
   * @example
   * const receipt = team.mutate.book(booking);
   * const undone = receipt.undo();
   * undone.undo(); // booked again
   */
  undo(): Receipt {
    return this.#parts.undo(this.id);
  }

  /**
   * Calls `fn` after the stage, the outcome or the id has changed, but never during `mutate`. The
   * returned function ends the subscription.
   */
  subscribe(fn: () => void): () => void {
    return this.#held.onChange(fn);
  }
}
