/**
 * Gives the commits of one group their timestamps, in microseconds since 1970. While this node
 * leads the group, it keeps two rules:
 *
 * 1. A timestamp is at least `latest`, and above all earlier ones in the log of the group.
 * 2. Nobody is told of a commit before `earliest` has passed its timestamp ("commit wait"). This
 *    also holds for commits of earlier leaders.
 *
 * So if anybody was told of commit A before commit B was submitted, in any group, A has the lower
 * timestamp. Corbett et al., "Spanner", 2012, §4.1.2; interval.ts shows why it holds without GPS.
 *
 * If the clocks cannot be read, or are far apart, commits go on without the wait. Then timestamps
 * of different groups may have the wrong order. `isUnbound` says so. An operator can choose that
 * commits wait instead (`CommonClock.isStrict`).
 */
import type { Interval } from './interval.js';
import type { TimeLimits } from './limits.js';

/** The common clock of the cluster, as this node knows it. `TimeMachine` implements it. */
export interface CommonClock {
  interval(now: number): Interval | undefined;
  isPatient(now: number): boolean;
  /**
   * True if commits must wait for as long as their timestamps could be in the wrong order. Then the
   * leader refuses new updates while `Timestamps.isUnbound` is true.
   */
  readonly isStrict?: boolean;
  /**
   * True if the timestamp comes from a wrong date, which this clock has left. Then new timestamps
   * are lower. Default: never.
   */
  isVoid?(timestampUs: number, present: Interval): boolean;
}

/**
 * Apps name moments in milliseconds: a date is a whole number, and a timestamp has a fraction. A
 * client asks for a date by the last microsecond of that millisecond. So no commit gets the first
 * or the last microsecond as its timestamp.
 */
export const isDate = (us: number): boolean => us % 1_000 === 0 || us % 1_000 === 999;

export class Timestamps {
  readonly #limits: TimeLimits;
  readonly #time: CommonClock;
  /** The highest timestamp in the log of the group. */
  #lastUs: number;
  #lastAt: number;
  /** The highest timestamp of a commit that somebody was told about too early. */
  #earlyUs = -Infinity;

  /** `lastUs` is the highest timestamp in the log. 0: there is none. */
  constructor(limits: TimeLimits, time: CommonClock, lastUs: number, now: number) {
    this.#limits = limits;
    this.#time = time;
    this.#lastUs = lastUs;
    this.#lastAt = now;
  }

  /**
   * Returns the timestamp for a new commit, which must have arrived before this call. Undefined:
   * the clocks are not known yet, so try again soon.
   *
   * `leastUs`: the timestamp must be at least this high. A transaction needs it, because its other
   * groups have promised to give it no lower one.
   */
  next(now: number, leastUs = 0): number | undefined {
    const interval = this.#interval(now);
    if (interval === undefined && this.#mustWait(now)) return undefined;
    // Without an interval, the timestamps go on as fast as the monotonic clock. The wall clock may
    // be years ahead, and then all later timestamps would have to be, too.
    const presentUs = interval?.latest ?? this.#lastUs + now - this.#lastAt;
    const floorUs = this.#isVoid(leastUs, interval) ? 0 : leastUs;
    this.#lastUs = Math.max(Math.ceil(presentUs), this.#lastUs + 1, floorUs);
    this.#lastAt = now;
    return this.#lastUs;
  }

  /**
   * Returns how long to wait before anybody may be told of a chosen commit. 0: tell everybody now.
   * Otherwise ask again after this time.
   */
  waitUs(timestampUs: number, now: number): number {
    const interval = this.#interval(now);
    if (interval === undefined && this.#mustWait(now)) return this.#limits.askEveryUs;
    if (this.#isVoid(timestampUs, interval)) return 0;
    if (interval !== undefined) {
      if (interval.earliest > timestampUs) return 0;
      const isToWait = this.#time.isStrict === true || !this.#isFarAhead(interval);
      if (isToWait) return Math.floor(timestampUs - interval.earliest) + 1;
    }
    this.#earlyUs = Math.max(this.#earlyUs, timestampUs);
    return 0;
  }

  /**
   * The lowest timestamp that follows all others in the log, and is at least `leastUs`. Use it if a
   * transaction needs a timestamp while the clocks are not known.
   */
  following(leastUs: number): number {
    this.#lastUs = Math.max(this.#lastUs + 1, leastUs);
    return this.#lastUs;
  }

  /**
   * True if all commits that are made from now on get a higher timestamp, also in other groups.
   * False while the clocks are unbound, because nobody knows.
   */
  hasPassed(timestampUs: number, now: number): boolean {
    const { earliest = 0 } = this.#interval(now) ?? {};
    if (earliest <= timestampUs) return false;
    // Without clocks, the next timestamps continue from the last one. So remember this one.
    if (timestampUs > this.#lastUs) {
      this.#lastUs = timestampUs;
      this.#lastAt = now;
    }
    return true;
  }

  /** Whether the timestamps of this group may be in the wrong order with those of other groups. */
  isUnbound(now: number): boolean {
    const interval = this.#interval(now);
    if ((interval?.earliest ?? 0) <= this.#earlyUs) return true;
    return interval === undefined ? !this.#time.isPatient(now) : this.#isFarAhead(interval);
  }

  /** See `CommonClock.isVoid`. */
  isVoid(timestampUs: number, now: number): boolean {
    return this.#isVoid(timestampUs, this.#interval(now));
  }

  #isVoid(timestampUs: number, interval: Interval | undefined): boolean {
    return interval !== undefined && this.#time.isVoid?.(timestampUs, interval) === true;
  }

  /** Whether commits wait while there is no interval. */
  #mustWait(now: number): boolean {
    return this.#time.isStrict === true || this.#time.isPatient(now);
  }

  /** Returns undefined if the interval is so wide that commits would have to wait too long. */
  #interval(now: number): Interval | undefined {
    const interval = this.#time.interval(now);
    if (interval === undefined) return undefined;
    if (interval.latest - interval.earliest > this.#limits.widthMaxUs) return undefined;
    if (this.#isVoid(this.#lastUs, interval)) {
      this.#lastUs = Math.floor(interval.earliest);
      this.#lastAt = now;
      this.#earlyUs = -Infinity;
    }
    return interval;
  }

  /** Whether the log has timestamps that will pass only after a long time. */
  #isFarAhead({ latest }: Interval): boolean {
    return this.#lastUs - latest > this.#limits.widthMaxUs;
  }
}
