/**
 * Knows which connections the next tick must visit. Most connections are idle, and need a visit
 * only for their heartbeat. So they rest until then, or until something happens on them.
 */
export class TickList<Item> {
  readonly #tickMs: number;
  readonly #awake = new Set<Item>();
  /** The resting items, by the number of the tick at which they wake. */
  readonly #resting = new Map<number, Set<Item>>();
  readonly #wakesAt = new Map<Item, number>();

  constructor(tickMs: number) {
    this.#tickMs = tickMs;
  }

  /** Adds the item, or ends its rest. */
  wake(item: Item): void {
    this.#endRest(item);
    this.#awake.add(item);
  }

  wakeAll(): void {
    this.#wakeUpTo(Infinity);
  }

  /** The item may wake up to one tick before `untilMs`. */
  rest(item: Item, untilMs: number): void {
    if (!this.#awake.delete(item)) return;
    const tick = Math.floor(untilMs / this.#tickMs);
    this.#wakesAt.set(item, tick);
    this.#resting.set(tick, (this.#resting.get(tick) ?? new Set<Item>()).add(item));
  }

  delete(item: Item): void {
    this.#endRest(item);
    this.#awake.delete(item);
  }

  due(nowMs: number): Item[] {
    this.#wakeUpTo(Math.floor(nowMs / this.#tickMs));
    return [...this.#awake];
  }

  #wakeUpTo(last: number): void {
    for (const [tick, items] of this.#resting) {
      if (tick > last) continue;
      for (const item of items) this.wake(item);
      this.#resting.delete(tick);
    }
  }

  #endRest(item: Item): void {
    const tick = this.#wakesAt.get(item);
    if (tick === undefined) return;
    this.#wakesAt.delete(item);
    this.#resting.get(tick)?.delete(item);
  }
}
