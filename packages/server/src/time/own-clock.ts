/**
 * The clock that other nodes sample while this node is a timekeeper. It never goes back, and it
 * never jumps forward while others calculate with it.
 *
 * After a restart or a sleep, the node no longer knows the time. Then the clock is silent for a
 * while: nobody may read it, not even this node. During the silence the clock is set by the other
 * timekeepers, and earlier samples of it stop to count. The silence ends when the clock is also
 * above its ceiling (ceiling.ts). So the clock is never below a value that it showed earlier.
 *
 * If most timekeepers are silent, they tell each other their guesses, and all begin at the time
 * that a majority has reached. So one wrong date cannot set the cluster ahead. But none of them
 * begins below its log, because the clocks that had passed those commits may have left the cluster.
 */
import type { Ceiling } from './ceiling.js';
import { medianOf } from './civil-time.js';
import { middleOf, type Bounds, type Interval } from './interval.js';
import type { TimeLimits } from './limits.js';
import { SteadyClock } from './steady-clock.js';

/** What this node knows about the time without its own clock. */
export interface OtherClocks {
  readonly interval: Interval | undefined;
  /** The clock of each other timekeeper. Undefined: this one has not answered lately. */
  readonly timekeepers: readonly (Bounds | undefined)[];
  /** The guesses of those whose clocks are silent, too. */
  readonly guesses: readonly number[];
  /** The date of this machine (steady-date.ts). */
  readonly dateUs: number;
  /** The highest timestamp of a commit on this disk. 0: there is none. */
  readonly highestUs: number;
}

/**
 * The time to which a timekeeper sets its clock. If the others disagree, the middle would be a
 * third opinion, so this clock joins the one that is closer to its wall clock. But it never
 * joins one that is far behind the log, because the two would set the cluster's time back.
 */
export function timeIn(
  interval: Interval, { dateUs, highestUs }: Pick<OtherClocks, 'dateUs' | 'highestUs'>,
  { widthMaxUs, wrongDateUs }: TimeLimits,
): number {
  const { earliest, latest } = interval;
  const middle = middleOf(interval);
  if (latest - earliest <= widthMaxUs) return middle;
  if (highestUs - earliest > wrongDateUs) return latest;
  return dateUs < middle ? earliest : latest;
}

interface Silence {
  readonly endsAt: number;
  /** True if the clock was set by a majority of the timekeepers. */
  isSet: boolean;
}

export class OwnClock {
  readonly #limits: TimeLimits;
  readonly #ceiling: Ceiling;
  #clock: SteadyClock;
  #silence: Silence | undefined;

  constructor(limits: TimeLimits, ceiling: Ceiling, firstUs: number, now: number) {
    this.#limits = limits;
    this.#ceiling = ceiling;
    this.#clock = new SteadyClock(firstUs, now);
    // Without a ceiling, nobody has ever relied on this clock, so it can begin anywhere.
    if (ceiling.us !== undefined) this.beginAgain(now);
  }

  /** Returns undefined while the clock is silent. */
  read(now: number): number | undefined {
    return this.#silence === undefined ? this.#clock.read(now) : undefined;
  }

  beginAgain(now: number): void {
    this.#silence = { endsAt: now + this.#limits.silenceUs, isSet: false };
  }

  slew(ppm: number, now: number): void {
    this.#clock.slew(ppm, now);
  }

  /** Moves the clock forward. Only allowed if no other node has a sample of it. */
  jumpTo(us: number, now: number): void {
    if (us > this.#clock.read(now)) this.#clock = new SteadyClock(us, now);
  }

  /** The time at which this clock would begin if it were alone. */
  guess(dateUs: number, highestUs: number): number {
    return Math.max(dateUs, this.#ceiling.us ?? 0, highestUs + 1);
  }

  /** Call this regularly while the clock is silent. */
  tend(others: OtherClocks, now: number): void {
    const silence = this.#silence;
    if (silence === undefined) return;
    if (others.interval !== undefined) {
      this.#clock = new SteadyClock(timeIn(others.interval, others, this.#limits), now);
      silence.isSet = true;
    }
    if (now < silence.endsAt) return;
    const ceilingUs = this.#ceiling.us ?? 0;
    if (!silence.isSet || others.timekeepers.length === 0) {
      const agreedUs = this.#agreed(others, now - silence.endsAt, now);
      if (agreedUs === undefined) return;
      const leastUs = Math.max(agreedUs, others.highestUs + 1);
      if (ceilingUs > leastUs + this.#limits.wrongDateUs) {
        return this.#leaveWrongDate(others, now, leastUs);
      }
      this.#clock = new SteadyClock(Math.max(leastUs, ceilingUs), now);
    } else if (ceilingUs > this.#clock.read(now) + this.#limits.wrongDateUs) {
      return this.#leaveWrongDate(others, now);
    }
    if (this.#clock.read(now) >= ceilingUs) this.#silence = undefined;
  }

  /**
   * The time if no majority of the timekeepers runs, because most of them have restarted.
   * Undefined: wait for more of them. `waitedUs`: how long this clock has waited already.
   */
  #agreed(others: OtherClocks, waitedUs: number, now: number): number | undefined {
    const { othersUs, disputeUs, wrongDateUs } = this.#limits;
    const { timekeepers, guesses, dateUs } = others;
    const running = timekeepers.filter((bounds) => bounds !== undefined).map(({ high }) => high);
    const ownUs = this.guess(dateUs, others.highestUs);
    if (timekeepers.length === 0) return Math.max(ownUs, this.#clock.read(now));
    if (guesses.length < timekeepers.length && waitedUs < othersUs) return undefined;
    const said = [...running, ...guesses, ownUs].sort((a, b) => b - a);
    const majority = Math.floor((timekeepers.length + 1) / 2) + 1;
    const reachedUs = said[majority - 1];
    if (reachedUs === undefined) return undefined;
    const agrees = (us: number): boolean => Math.abs(us - reachedUs) <= wrongDateUs;
    const isAgreed = said.filter(agrees).length >= majority;
    const haveAllSpoken = said.length > timekeepers.length;
    if (!isAgreed && !haveAllSpoken && waitedUs < disputeUs) return undefined;
    // A clock that runs already is more exact than any guess.
    return medianOf(running.filter(agrees)) ?? reachedUs;
  }

  /**
   * The ceiling is years ahead, because this node once started with a wrong date. Without this, the
   * clock would be silent for years. Each timestamp that anybody was told about is below the clock
   * of some other timekeeper. So the highest of all their clocks is high enough for this one,
   * unless that timekeeper has been removed. For that case, the clock begins at `leastUs` or above.
   */
  #leaveWrongDate({ timekeepers }: OtherClocks, now: number, leastUs = 0): void {
    const known = timekeepers.filter((bounds) => bounds !== undefined).map(({ high }) => high);
    if (known.length < timekeepers.length || this.#ceiling.isSaving) return;
    const highestUs = Math.max(...known, leastUs);
    this.#clock = new SteadyClock(highestUs, now);
    this.#ceiling.lower(highestUs);
    this.#silence = undefined;
  }
}
