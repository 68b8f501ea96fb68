/**
 * A turn is one round of the server's work: it handles all messages that have arrived together.
 * This object knows the time of the present turn, and how many steps mutations may still take in
 * it.
 */
import type { NodeLimits } from './limits.js';
import type { Sharer } from './shares.js';
import { TurnBudget } from './turn-budget.js';

/**
 * The server's timer ticks at regular intervals. If more than this many ticks are missing, the
 * process itself was paused.
 */
const TICKS_MAX = 8;

export class Turn {
  readonly #stepsMax: number;
  readonly #pauseMsMax: number;
  #steps: TurnBudget;
  #now = 0;
  #elapsedMs = 0;

  constructor({ stepsPerTurnMax, tickMs }: NodeLimits) {
    this.#stepsMax = stepsPerTurnMax;
    this.#pauseMsMax = TICKS_MAX * tickMs;
    this.#steps = new TurnBudget(stepsPerTurnMax);
  }

  /** The time of day, in milliseconds since 1970. */
  get now(): number {
    return this.#now;
  }

  /**
   * The time for timeouts, in milliseconds. It never goes back. Long pauses of this process are
   * left out, because the server could not hear its clients then.
   */
  get elapsedMs(): number {
    return this.#elapsedMs;
  }

  pass(now: number): void {
    this.#elapsedMs += Math.min(Math.max(0, now - this.#now), this.#pauseMsMax);
    this.#now = now;
  }

  /** Returns true if the next update of this user must wait for a later turn. */
  isSpent(user: Sharer): boolean {
    return this.#steps.isSpent(user);
  }

  spend(user: Sharer, steps: number): void {
    this.#steps.spend(user, steps);
  }

  end(): void {
    this.#steps = new TurnBudget(this.#stepsMax);
  }
}
