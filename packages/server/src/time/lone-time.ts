/**
 * The time of a server that runs alone. Nobody can outvote its wall clock, so it doubts that clock
 * when it jumps (steady-date.ts), and otherwise follows it.
 *
 * The time may still be ahead, mostly because the server was started under a wrong date. When the
 * wall clock is put right, the server cannot tell that from a clock that is wrongly set back. So
 * its time goes back only if the commits show that it had leapt over this date, or if an operator
 * says so. Otherwise it runs more slowly until the wall clock has caught up.
 */
import type { Interval } from './interval.js';
import type { TimeLimits } from './limits.js';
import { SteadyDate } from './steady-date.js';
import type { NodeTime } from './timed-log.js';

/** There was no commit between these two timestamps. The date may have jumped there. */
export interface Gap {
  readonly fromUs: number;
  readonly toUs: number;
}

export interface LoneTimeParts {
  readonly limits: TimeLimits;
  readonly wallUs: () => number;
  readonly monotonicUs: () => number;
  /** How long the machine has slept, in all. Only asked when the wall clock has jumped. */
  readonly asleepUs: () => number;
  /**
   * The latest gaps between the commits. Undefined: the time may always go back, because the server
   * keeps no past, or because of `--reset-time`.
   */
  readonly gaps: (() => readonly Gap[]) | undefined;
  /** Called when the time begins to differ from the wall clock, and with 0 when that ends. */
  readonly differs: (aheadUs: number) => void;
  readonly wentBack: (byUs: number) => void;
}

/** How fast the time runs while it is ahead of the date. */
const SLOWED = 0.9;

export class LoneTime implements NodeTime {
  readonly limits: TimeLimits;
  readonly #parts: LoneTimeParts;
  readonly #date: SteadyDate;
  readonly #startedAt: number;
  /** The last timestamp in the log when the server started. */
  #foundUs = 0;
  #timeUs = 0;
  /** When the time was last read. Undefined: the log is still being read. */
  #readAt: number | undefined;
  #wallOffsetUs: number;
  #asleepUs = 0;
  #aheadUs = 0;

  constructor(parts: LoneTimeParts) {
    this.limits = parts.limits;
    this.#parts = parts;
    this.#startedAt = parts.monotonicUs();
    const wallUs = parts.wallUs();
    this.#wallOffsetUs = wallUs - this.#startedAt;
    this.#date = new SteadyDate(parts.limits, wallUs, this.#startedAt);
  }

  now(): number {
    return this.#parts.monotonicUs();
  }

  interval(now: number): Interval {
    const wallUs = this.#parts.wallUs();
    const dateUs = this.#dateAt(wallUs, now);
    const slowedUs = this.#readAt === undefined
      ? this.#foundUs : this.#timeUs + SLOWED * (now - this.#readAt);
    const isToGoBack = slowedUs - dateUs > this.limits.wrongDateUs && this.#mayGoBackTo(dateUs);
    this.#timeUs = isToGoBack ? dateUs : Math.max(dateUs, slowedUs);
    this.#readAt = now;
    if (isToGoBack) this.#parts.wentBack(slowedUs - dateUs);
    this.#compareWith(wallUs);
    return { earliest: this.#timeUs, latest: this.#timeUs };
  }

  /** How far the time is ahead of the wall clock. 0: they agree, or the log is still being read. */
  aheadUs(): number {
    if (this.#readAt !== undefined) this.interval(this.now());
    return this.#aheadUs;
  }

  isDateAhead(): boolean {
    return this.aheadUs() > 0;
  }

  /** The time is never behind a timestamp, unless it has gone back. */
  isVoid(timestampUs: number, { latest }: Interval): boolean {
    return timestampUs - latest > this.limits.wrongDateUs;
  }

  isPatient(): boolean {
    return false;
  }

  noteTimestamp(timestampUs: number): void {
    if (this.#readAt === undefined) this.#foundUs = timestampUs;
  }

  noteWait(): void {
    // Commits of a single server do not wait.
  }

  #dateAt(wallUs: number, now: number): number {
    const { jumpUs, jumpDoubtedUs } = this.limits;
    const hasJumped = Math.abs(wallUs - now - this.#wallOffsetUs) > jumpUs;
    this.#wallOffsetUs = wallUs - now;
    if (hasJumped) this.#asleepUs = this.#parts.asleepUs();
    // A time service often corrects the date soon after a machine has started. Then the date of the
    // start deserves no more trust than the new one, if both come after the last commit.
    const isCorrected = hasJumped && now - this.#startedAt < jumpDoubtedUs &&
      this.#foundUs > 0 && this.#foundUs < wallUs && wallUs < this.#timeUs;
    const elapsed = now + this.#asleepUs;
    return isCorrected && this.#mayGoBackTo(wallUs)
      ? this.#date.follow(wallUs, elapsed) : this.#date.read(wallUs, elapsed);
  }

  #mayGoBackTo(dateUs: number): boolean {
    const { gaps } = this.#parts;
    return gaps?.().some(({ fromUs, toUs }) => fromUs < dateUs && dateUs < toUs) ?? true;
  }

  #compareWith(wallUs: number): void {
    const differenceUs = this.#timeUs - wallUs;
    // A smaller difference ends it than begins it, so that the log does not repeat itself.
    const allowedUs = this.#aheadUs === 0 ? this.limits.jumpUs : this.limits.jumpUs / 2;
    const aheadUs = Math.abs(differenceUs) > allowedUs ? differenceUs : 0;
    const isNews = Math.sign(aheadUs) !== Math.sign(this.#aheadUs);
    this.#aheadUs = aheadUs;
    if (isNews) this.#parts.differs(aheadUs);
  }
}
