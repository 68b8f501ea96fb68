/**
 * Shares the memory that presence takes on a node. If it is used up, users with less than an equal
 * share are still let in. Those with more give way when they repeat their entries, as clients do
 * every few seconds. So the memory can be exceeded for that long, and at most twice.
 */
import type { Sharer } from '../../clients/shares.js';

export class PresenceRoom {
  readonly #charsMax: number;
  readonly #byUser = new Map<Sharer, number>();
  #chars = 0;

  constructor(charsMax: number) {
    this.#charsMax = charsMax;
  }

  get chars(): number {
    return this.#chars;
  }

  mayGrow(user: Sharer, growth: number): boolean {
    const all = this.#chars + growth;
    if (all <= this.#charsMax) return true;
    const own = (this.#byUser.get(user) ?? 0) + growth;
    return all <= 2 * this.#charsMax && own <= this.#charsMax / (this.#byUser.size + 1);
  }

  add(user: Sharer, growth: number): void {
    const own = (this.#byUser.get(user) ?? 0) + growth;
    this.#chars += growth;
    if (own === 0) this.#byUser.delete(user);
    else this.#byUser.set(user, own);
  }
}
