/**
 * Plans the faults of a run, and the work of its users. Both happen again and again until `end` is
 * called.
 */
import type { Random } from './random.js';
import type { World } from './world.js';

export class Turmoil {
  readonly #world: World;
  readonly #random: Random;
  #isOn = true;

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  end(): void {
    this.#isOn = false;
  }

  /** Runs the task again and again, with `meanMs` between two times on average. 0 means never. */
  every(meanMs: number, task: () => void): void {
    if (meanMs === 0) return;
    this.later(meanMs, () => {
      task();
      this.every(meanMs, task);
    });
  }

  /** Runs the task once, on average after `meanMs`. Does not run it if `end` was called before. */
  later(meanMs: number, task: () => void): void {
    this.at(this.#random.exponential(meanMs), task);
  }

  /** Runs the task once, after exactly `delayMs`. Does not run it if `end` was called before. */
  at(delayMs: number, task: () => void): void {
    this.#world.after(delayMs, () => {
      if (this.#isOn) task();
    });
  }
}
