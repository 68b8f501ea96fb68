/**
 * Counts how many items of a limited kind each user has, such as connections or open spaces. If no
 * item is free for somebody else, the user with the most must give one up. So one user cannot shut
 * out all others.
 */

/** The name of a user. All users without a name are counted as one. */
export type Sharer = string | null | undefined;

const NOTHING: ReadonlySet<never> = new Set();

export class Shares<Item> {
  readonly #itemsByUser = new Map<Sharer, Set<Item>>();
  /** For each number, the users who have exactly that many items. */
  readonly #usersByCount = new Map<number, Set<Sharer>>();
  readonly #few: number;
  #most = 0;

  /** A user with `few` items or fewer never has to give one up. */
  constructor(few = 16) {
    this.#few = few;
  }

  /** All items of the user who has the most. The oldest item comes first. */
  get ofMost(): ReadonlySet<Item> {
    const [user] = this.#usersByCount.get(this.#most) ?? [];
    return this.#itemsByUser.get(user) ?? NOTHING;
  }

  /**
   * Returns true if `user` may lose an item to `newcomer`: `user` would still have at least as many
   * as `newcomer`, and has more than a few.
   */
  canSpare(user: Sharer, newcomer: Sharer): boolean {
    return this.countOf(user) > Math.max(this.#few, this.countOf(newcomer) + 1);
  }

  add(user: Sharer, item: Item): void {
    const items = this.#itemsByUser.get(user) ?? new Set();
    this.#itemsByUser.set(user, items.add(item));
    this.#counted(user, items.size - 1, items.size);
  }

  delete(user: Sharer, item: Item): void {
    const items = this.#itemsByUser.get(user);
    if (items?.delete(item) !== true) return;
    if (items.size === 0) this.#itemsByUser.delete(user);
    this.#counted(user, items.size + 1, items.size);
  }

  countOf(user: Sharer): number {
    return this.#itemsByUser.get(user)?.size ?? 0;
  }

  #counted(user: Sharer, before: number, now: number): void {
    const left = this.#usersByCount.get(before);
    left?.delete(user);
    if (left?.size === 0) this.#usersByCount.delete(before);
    if (now > 0) this.#usersByCount.set(now, (this.#usersByCount.get(now) ?? new Set()).add(user));
    // A count changes only by one. So if nobody has `#most` items any more, the same user now has
    // the largest count.
    if (now > this.#most || !this.#usersByCount.has(this.#most)) this.#most = now;
  }
}
