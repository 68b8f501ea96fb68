/**
 * The spaces in which the leader may execute nothing now, each with the transaction that holds it.
 * A space can be held as the home of a transaction, and then its leader waits for votes. Or it is
 * held for the home in another group, and then its leader waits for the decision.
 */
import { invariant, type SpaceId } from '@oxbow/sdk/internal';

export class HeldSpaces {
  /** The key of the transaction (`keyOf`) that holds the space. */
  readonly #holders = new Map<SpaceId, string>();
  /** The spaces of a lender, which outlast this object. They count as held here, too. */
  readonly #lent: HeldSpaces | undefined;

  constructor(lent?: HeldSpaces) {
    this.#lent = lent;
  }

  holderOf(space: SpaceId): string | undefined {
    return this.#holders.get(space) ?? this.#lent?.holderOf(space);
  }

  has(space: SpaceId): boolean {
    return this.holderOf(space) !== undefined;
  }

  get all(): readonly SpaceId[] {
    return [...this.#holders.keys(), ...this.#lent?.all ?? []];
  }

  some(isMeant: (space: SpaceId) => boolean): boolean {
    return this.all.some(isMeant);
  }

  /** True if this transaction holds the space, or nobody does. */
  isFreeFor(space: SpaceId, transaction: string): boolean {
    const holder = this.holderOf(space);
    return holder === undefined || holder === transaction;
  }

  hold(space: SpaceId, transaction: string): void {
    invariant(this.isFreeFor(space, transaction), 'one transaction holds a space at a time');
    this.#holders.set(space, transaction);
  }

  /** Does nothing if another transaction holds the space. */
  free(space: SpaceId, transaction: string): void {
    if (this.#holders.get(space) === transaction) this.#holders.delete(space);
  }
}
