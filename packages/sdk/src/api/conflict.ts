/**
 * An own update whose result differs from what the user asked for, and what the user can do about
 * it.
 */
import type { ArgsOf, MutationName } from '../model/index.js';
import type { UpdateId, Value } from '../protocol/index.js';
import type { ConflictRecord, FinalOutcome, Obstacle } from '../replica/outcomes/conflict.js';
import type { Receipt } from './receipt.js';

/** The functions of the space that a conflict needs. */
export interface ConflictDesk {
  accept(id: UpdateId): void;
  /** If `args` is undefined, the same arguments are used again. */
  retry(id: UpdateId, args: Value): Receipt;
}

/**
 * An own update that was rejected, merged, or applied with an alternative. It stays in
 * `space.conflicts`, also after a restart, until the app calls `accept`, `dismiss` or `retry`. In
 * that list, `name` decides the type of `args`.
 */
export class Conflict<N extends string = string, Args = Value> {
  readonly #record: ConflictRecord;
  readonly #desk: ConflictDesk;

  constructor(record: ConflictRecord, desk: ConflictDesk) {
    this.#record = record;
    this.#desk = desk;
  }

  get id(): UpdateId {
    return this.#record.id;
  }

  /** The name of the mutation. */
  get name(): N {
    // reason: a space gives each of its conflicts the type that its name has in the app.
    return this.#record.name as N;
  }

  /** The arguments that the user asked for, in the form that the mutation takes now. */
  get args(): Args {
    // reason: `mutate` has checked the arguments, and `name` decides their type.
    return this.#record.args as Args;
  }

  /** When the mutation was called, in ms since 1970. */
  get askedAt(): number {
    return this.#record.askedAt;
  }

  /**
   * What happened instead of `applied`. `rolled-back` means that the server was restored to an
   * earlier state after it had committed the update. `was` then contains the outcome of that
   * commit. Such an update is not sent again unless `retry` is called.
   */
  get outcome(): FinalOutcome {
    return this.#record.outcome;
  }

  /** The rows that the update wrote when it first ran on this device. */
  get attempt(): ConflictRecord['attempt'] {
    return this.#record.attempt;
  }

  /** The rows that the update wrote in the end. */
  get effects(): ConflictRecord['effects'] {
    return this.#record.effects;
  }

  /**
   * The updates that stood in the way, oldest first and at most 16. They come from other replicas
   * and were committed before this one, and the author had not seen them. They changed rows that
   * this update read or wanted to write.
   *
   * After a long absence, a replica gets only the present rows and not the updates that wrote them.
   * Then this list is empty. `outcome` has the reason of a rejection.
   */
  get obstacles(): readonly Obstacle[] {
    return this.#record.obstacles;
  }

  /** Earlier own updates that this one was built on and that were rejected themselves. */
  get refused(): readonly UpdateId[] {
    return this.#record.refused;
  }

  /**
   * True if the update was rejected only because of those in `refused`, and its mutation has
   * `ifNeededIsRefused: 'review'`. Ask the user whether to retry.
   */
  get needsReview(): boolean {
    const { outcome } = this.#record;
    return outcome.kind === 'rejected' && outcome.code === 'dependency-review';
  }

  /** The update's place in the final order. 0 if it has none or if the place is not known. */
  get csn(): number {
    return this.#record.csn;
  }

  /** When the outcome became final, in ms since 1970. */
  get at(): number {
    return this.#record.at;
  }

  /** Accepts the result and removes the conflict from the list. Errors: `replica-closed`. */
  accept(): void {
    this.#desk.accept(this.id);
  }

  /** Does the same as `accept`. The two names fit different buttons. */
  dismiss(): void {
    this.accept();
  }

  /**
   * Calls the mutation again, with other arguments or with the same ones, and removes the conflict
   * from the list. Errors: `conflict-unknown` if it is no longer in the list, and those of
   * `mutate`.
   */
  retry(args?: Args): Receipt {
    return this.#desk.retry(this.id, args);
  }
}

/**
 * The conflicts of an app: a union with one type for each mutation. `name` tells them apart. An old
 * store may contain a conflict of a mutation that the app no longer has.
 */
export type ConflictOf<A> = string extends MutationName<A>
  ? Conflict
  : { [N in MutationName<A>]: Conflict<N, ArgsOf<A, N>> }[MutationName<A>];
