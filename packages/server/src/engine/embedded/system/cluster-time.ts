/**
 * Runs the clock that the nodes of a cluster have in common (time/machine.ts). It lets the machine
 * ask for the clocks of the timekeepers several times a second, and saves the ceiling of this
 * node's clock. The logs of all groups on this node take their timestamps from here.
 */
import type { CeilingFile } from '../../../drivers/disk/ceiling-file.js';
import type { HostClock } from '../../../drivers/process/host-clock.js';
import type { Logger } from '../../../drivers/process/log.js';
import { RecentSamples } from '../../../drivers/process/recent-samples.js';
import type { TimeService } from '../../../drivers/process/time-service.js';
import type { MemberId } from '../../../paxos/data/ballot.js';
import type { CivilFigures, TimeFigures } from '../../../time/figures.js';
import type { Interval } from '../../../time/interval.js';
import { timeLimits, type TimeLimits } from '../../../time/limits.js';
import { TimeMachine } from '../../../time/machine.js';
import type { TimekeeperList, TimeMessage } from '../../../time/message.js';
import type { NodeTime } from '../../../time/timed-log.js';
import { TimekeeperChange } from '../../../time/timekeeper-change.js';
import { clusterDateWrong, ownClockWrong, wentBack } from './wrong-date.js';

export interface ClusterTimeParts {
  readonly clock: HostClock;
  readonly monotonicMs: () => number;
  /** Returns true if the machine may have been asleep since the last call. */
  readonly hasSlept: () => boolean;
  /** See `sleepMeter`. Default: a sleep cannot be told from a jump of the wall clock. */
  readonly asleepMs?: () => number;
  readonly ceiling: CeilingFile;
  /** Default: nobody knows how exact the wall clock is. */
  readonly service?: Pick<TimeService, 'start' | 'errorUs' | 'stop'>;
  readonly logger: Logger;
  readonly limits?: TimeLimits;
  /** See `ClusterOptions.strictTime`. */
  readonly isStrict?: boolean;
  /** See `ServerOptions.resetTime`. */
  readonly isReset?: boolean;
}

const US = 1_000;
/** How long to wait before the ceiling is saved again, if that has failed. */
const RETRY_MS = 1_000;
/** Busy machines often answer late for a moment. Only longer troubles are logged. */
const LOGGED_AFTER_US = 5_000_000;
/** Operators see for this long that commits had no reliable timestamps. */
const UNBOUND_SHOWN_US = 10_000_000;

export class ClusterTime implements NodeTime {
  readonly limits: TimeLimits;
  readonly isStrict: boolean;
  readonly #parts: ClusterTimeParts;
  #send: (to: MemberId, message: TimeMessage) => void = () => undefined;
  #machine: TimeMachine | undefined;
  /** The highest timestamp in the logs of this node. 0: there is none. */
  #highestUs = 0;
  /** The last interval that was calculated, since one commit needs it several times. */
  #last: { readonly now: number; readonly interval: Interval | undefined } | undefined;
  readonly #waits = new RecentSamples();
  #unboundAt = -Infinity;
  /** Since when the clocks are unknown or differ too much. Undefined: they are in order. */
  #unboundSince: number | undefined;
  #isUnboundLogged = false;
  /** What the log has said last about the date. Undefined: it is right. */
  #dateLogged: 'date-wrong' | 'clock-offset' | undefined;
  #cancelTick = (): void => undefined;
  #isOver = false;

  constructor(parts: ClusterTimeParts) {
    this.#parts = parts;
    this.limits = parts.limits ?? timeLimits;
    this.isStrict = parts.isStrict === true;
  }

  /** Call this before `configured`. `send` may lose messages. */
  connect(send: (to: MemberId, message: TimeMessage) => void): void {
    this.#send = send;
  }

  /** Call this when the voters of group 0 are known, and when they have changed. */
  configured(self: MemberId, list: TimekeeperList): void {
    if (this.#isOver) return;
    if (this.#machine === undefined) this.#start(self);
    const now = this.now();
    this.#last = undefined;
    this.#machine?.configured(list, now);
  }

  message(from: MemberId, message: TimeMessage): void {
    // Notice a sleep first: the answer may belong to a question from before it.
    const now = this.now();
    this.#last = undefined;
    this.#machine?.message(from, message, now);
  }

  now(): number {
    const { clock, hasSlept, asleepMs, monotonicMs } = this.#parts;
    const now = monotonicMs() * US;
    if (hasSlept()) {
      this.#last = undefined;
      this.#machine?.slept(clock.now() * US, now, (asleepMs?.() ?? 0) * US);
    }
    return now;
  }

  interval(now: number): Interval | undefined {
    if (this.#last?.now !== now) this.#last = { now, interval: this.#machine?.interval(now) };
    return this.#last.interval;
  }

  isPatient(now: number): boolean {
    return this.#machine?.isPatient(now) === true;
  }

  isVoid(timestampUs: number, { latest }: Interval): boolean {
    return this.#parts.isReset === true && timestampUs - latest > this.limits.wrongDateUs;
  }

  isDateAhead(): boolean {
    return -(this.#machine?.civil(this.now())?.aheadUs ?? 0) > this.limits.wrongDateUs;
  }

  noteTimestamp(givenUs: number): void {
    const timestampUs = this.#afterReset(givenUs);
    this.#highestUs = Math.max(this.#highestUs, timestampUs);
    this.#machine?.noteTimestamp(timestampUs);
  }

  noteWait(waitedUs: number, isUnbound: boolean): void {
    this.#waits.add(waitedUs / US);
    if (isUnbound) this.#unboundAt = this.#parts.monotonicMs() * US;
  }

  /**
   * Call this when a voter should be added or removed. Returns a function that says whether the
   * clocks allow it by now. Without timestamps, nothing could get into the wrong order.
   */
  change(): () => boolean {
    const machine = this.#machine;
    if (machine === undefined) return () => true;
    const change = new TimekeeperChange(this.limits, machine, this.now());
    return () => this.#highestUs === 0 || change.state(this.now()) !== 'waiting';
  }

  figures(): TimeFigures {
    const now = this.now();
    const interval = this.interval(now);
    return {
      widthMs: interval && (interval.latest - interval.earliest) / US,
      waitP99Ms: this.#waits.spread().p99,
      isUnbound: this.#isUnbound(now),
      isStrict: this.isStrict,
      clocksOff: this.#machine?.clocksOff(now) ?? [],
      civil: this.#civil(now),
    };
  }

  #civil(now: number): CivilFigures | undefined {
    const civil = this.#machine?.civil(now);
    if (civil === undefined) return undefined;
    const { aheadUs, errorUs, source } = civil;
    const { earliest, latest } = this.interval(now) ?? { earliest: 0, latest: Infinity };
    const isKnown = errorUs !== undefined && latest !== Infinity;
    const boundMs = isKnown ? (Math.abs(aheadUs) + errorUs + latest - earliest) / US : undefined;
    return { aheadMs: -aheadUs / US, boundMs, source };
  }

  stop(): void {
    this.#isOver = true;
    this.#cancelTick();
    this.#parts.service?.stop();
  }

  /** After `--reset-time`, the wall clock replaces what the disk says about a date far ahead. */
  #afterReset(us: number): number {
    if (this.#parts.isReset !== true) return us;
    const wallUs = this.#parts.clock.now() * US;
    return us - wallUs > this.limits.wrongDateUs ? wallUs : us;
  }

  /** A cluster whose log has no timestamps yet cannot have wrong ones. */
  #isUnbound(now: number): boolean {
    return now - this.#unboundAt < UNBOUND_SHOWN_US || this.#areClocksUnknown(now);
  }

  #areClocksUnknown(now: number): boolean {
    if (this.#highestUs === 0 || this.#machine === undefined) return false;
    const { earliest = -Infinity, latest = Infinity } = this.interval(now) ?? {};
    return latest - earliest > this.limits.widthMaxUs && !this.#machine.isPatient(now);
  }

  #start(self: MemberId): void {
    const { ceiling, clock, logger, monotonicMs, service } = this.#parts;
    service?.start();
    const savedUs = ceiling.read();
    const ceilingUs = savedUs && this.#afterReset(savedUs);
    const backUs = (savedUs ?? 0) - (ceilingUs ?? 0);
    if (backUs > 0) logger.log('warn', 'time-reset', { message: wentBack(backUs / US) });
    const config = { self, limits: this.limits, ceilingUs, highestUs: this.#highestUs };
    this.#machine = new TimeMachine(config, {
      send: (to, message) => this.#send(to, message),
      saveCeiling: (ceilingUs) => this.#save(ceilingUs),
    }, clock.now() * US, monotonicMs() * US);
    this.#tickLater();
  }

  #tickLater(): void {
    this.#cancelTick = this.#parts.clock.after(this.limits.askEveryUs / US, () => {
      const now = this.now();
      this.#last = undefined;
      const { clock, service } = this.#parts;
      this.#machine?.tick(clock.now() * US, now, service?.errorUs());
      this.#logUnbound(now);
      this.#logDate(now);
      this.#tickLater();
    });
  }

  #logUnbound(now: number): void {
    this.#unboundSince = this.#areClocksUnknown(now) ? this.#unboundSince ?? now : undefined;
    const isUnbound = now - (this.#unboundSince ?? now) >= LOGGED_AFTER_US;
    if (isUnbound === this.#isUnboundLogged) return;
    this.#isUnboundLogged = isUnbound;
    const { logger } = this.#parts;
    const message = clockUnbound(this.isStrict);
    if (isUnbound) logger.log(this.isStrict ? 'error' : 'warn', 'clock-unbound', { message });
    else logger.log('info', 'clock-bound', {});
  }

  #logDate(now: number): void {
    const interval = this.interval(now);
    const civil = this.#machine?.civil(now);
    const { wrongDateUs, widthMaxUs } = this.limits;
    if (interval === undefined || civil === undefined) return;
    if (interval.latest - interval.earliest > widthMaxUs) return;
    const { clock, logger } = this.#parts;
    const ownAheadUs = clock.now() * US - interval.latest;
    let code: 'date-wrong' | 'clock-offset' | undefined;
    if (Math.abs(ownAheadUs) > wrongDateUs) {
      code = Math.abs(civil.aheadUs) > wrongDateUs ? 'date-wrong' : 'clock-offset';
    }
    if (code === this.#dateLogged) return;
    this.#dateLogged = code;
    if (code === undefined) return logger.log('info', 'date-right', {});
    const message = code === 'date-wrong'
      ? clusterDateWrong(-civil.aheadUs / US) : ownClockWrong(ownAheadUs / US);
    logger.log('warn', code, { message });
  }

  #save(ceilingUs: number): void {
    const { ceiling, clock, logger } = this.#parts;
    ceiling.save(ceilingUs, (error) => {
      if (this.#isOver) return;
      if (error === undefined) return this.#machine?.ceilingSaved(ceilingUs);
      logger.log('warn', error.code, { message: error.message });
      clock.after(RETRY_MS, () => this.#save(ceilingUs));
    });
  }
}

const CLOCK_UNBOUND = 'This node cannot read the clocks of a majority of the voters, or these clocks differ by more than 0.1 s. ' +
  'So it cannot tell the order of commits in different partitions. `oxbow cluster doctor` names wrong clocks.';
const STRICT = 'Until it can, it refuses updates, because of --strict-time. Clients keep them and send them again.';

/** Explains `clock-unbound` to operators. */
export const clockUnbound = (isStrict: boolean): string =>
  (isStrict ? `${CLOCK_UNBOUND} ${STRICT}` : CLOCK_UNBOUND);
