/** Exponential backoff, counted in ticks. A wrong date cannot lengthen it. */
export class Pause {
  readonly #ticksMax: number;
  #ticks = 1;
  #left = 0;

  constructor(ticksMax: number) {
    this.#ticksMax = ticksMax;
  }

  /** Returns true if the pause is over. */
  tick(): boolean {
    this.#left = Math.max(0, this.#left - 1);
    return this.#left === 0;
  }

  failed(): void {
    this.#left = this.#ticks;
    this.#ticks = Math.min(2 * this.#ticks, this.#ticksMax);
  }

  end(): void {
    this.#ticks = 1;
    this.#left = 0;
  }
}
