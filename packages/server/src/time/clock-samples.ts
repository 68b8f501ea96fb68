/**
 * What a node knows about the clock of one timekeeper. The node asks for the clock and measures how
 * long the answer takes. When the answer arrives, the clock is between the value in it and this
 * value plus the whole time of the trip. Half of the trip would be a guess, because the two
 * directions may take different times. Cristian, "Probabilistic clock synchronization", 1989.
 *
 * The node widens each sample as it gets older, because the two clocks run at different speeds.
 * All samples are true, so the clock is where they overlap.
 */
import type { WallClock } from './civil-time.js';
import type { Bounds } from './interval.js';
import type { TimeLimits } from './limits.js';

interface Sample {
  /** When the question was sent, and when the answer arrived, on the monotonic clock. */
  readonly askedAt: number;
  readonly heardAt: number;
  /** The bounds of the timekeeper's clock at `heardAt`. */
  readonly bounds: Bounds;
}

export class ClockSamples {
  /** The timekeeper's wall clock, as it described it last. */
  wall: Omit<WallClock, 'id'> = { aheadUs: 0, errorUs: undefined };
  /** When the timekeeper said last that its clock is silent. */
  #silentAt = -Infinity;
  /** What it has guessed then. */
  #guessUs = 0;
  readonly #limits: TimeLimits;
  #samples: Sample[] = [];
  #ignoredUntil = -Infinity;

  constructor(limits: TimeLimits) {
    this.#limits = limits;
  }

  /** `clockUs` is the answer, a whole number. */
  add(askedAt: number, clockUs: number, now: number): void {
    if (now < this.#ignoredUntil) return;
    // The timekeeper has rounded its clock down.
    const high = clockUs + 1 + this.#longest(now - askedAt);
    const sample = { askedAt, heardAt: now, bounds: { low: clockUs, high } };
    this.#samples = [...this.#samples.slice(1 - this.#limits.samplesMax), sample];
    const bounds = this.bounds(now);
    if (bounds === undefined || bounds.low <= bounds.high) return;
    // The samples contradict each other: one of the two clocks runs too fast or too slowly.
    this.#samples = [];
    this.#ignoredUntil = now + this.#limits.sampleLifeUs;
  }

  /** The timekeeper has answered that its clock is silent. See `TimeAnswer.guessUs`. */
  addSilence(guessUs: number, now: number): void {
    this.#silentAt = now;
    this.#guessUs = guessUs;
  }

  /** The time that the timekeeper guesses. Undefined: it has not said lately that it is silent. */
  guess(now: number): number | undefined {
    const ageUs = now - this.#silentAt;
    return ageUs <= this.#limits.sampleLifeUs ? this.#guessUs + ageUs : undefined;
  }

  /** Returns undefined if there is no sample that still counts. */
  bounds(now: number): Bounds | undefined {
    let low = -Infinity;
    let high = Infinity;
    for (const { askedAt, heardAt, bounds } of this.#samples) {
      if (now - askedAt > this.#limits.sampleLifeUs) continue;
      low = Math.max(low, bounds.low + this.#shortest(now - heardAt));
      high = Math.min(high, bounds.high + this.#longest(now - heardAt));
    }
    return high === Infinity ? undefined : { low, high };
  }

  /** How far another clock moves at least, while ours moves by `us`. */
  #shortest(us: number): number {
    return Math.floor(us * (1 - this.#limits.driftPpm / 1_000_000));
  }

  /** How far another clock moves at most, while ours moves by `us`. */
  #longest(us: number): number {
    return Math.ceil(us * (1 + this.#limits.driftPpm / 1_000_000));
  }
}
