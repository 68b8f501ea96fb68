/**
 * The common clock of a simulated cluster, as one server knows it. It is the real code, with a
 * simulated disk and with wall clocks that are wrong by hours or years.
 */
import type { CeilingFile } from '../../../../packages/server/src/drivers/disk/ceiling-file.js';
import { errorInTracking } from '../../../../packages/server/src/drivers/process/chrony.js';
import { silentLogger } from '../../../../packages/server/src/drivers/process/log.js';
import { sleepWatch } from '../../../../packages/server/src/drivers/process/sleep-watch.js';
import { ClusterTime } from '../../../../packages/server/src/engine/embedded/system/cluster-time.js';
import type { GroupLog } from '../../../../packages/server/src/engine/engine.js';
import type { Interval } from '../../../../packages/server/src/time/interval.js';
import { timeLimitsOf } from '../../../../packages/server/src/time/limits.js';
import type { TimestampChecks } from '../checks/timestamps.js';
import type { ServerSwarm } from '../swarm.js';
import type { Random } from '../world/random.js';
import type { Process } from '../world/world.js';
import { recordedLog } from './recorded-log.js';

const US = 1_000;
/** Timekeepers change the speed of their clocks by up to 100 ppm. */
const SLEWED_PPM = 300;
const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;

/** A line of `chronyc -c tracking` that says how far the clock is off. */
const tracking = (offS: string): string =>
  `A29FC801,10.0.0.1,3,1700000000.000000000,${offS},0.000000000,0.000000000,0.000,0.000,0.000,0.000000000,0.000000000,64.0,Normal`;
/** What `chronyc` may say. Most of it is wrong, because the wall clocks are. */
const SAYINGS = [
  tracking('0.000001000'), tracking('-0.250000000'), tracking('3600.000000000'), tracking('-'),
  tracking('NaN'), tracking('0.000000000').replaceAll('0.000000000', '-5.000000000'),
  '506 Cannot talk to daemon', '', '\0,,,,,,,,,,,,,Normal',
];

/** What a machine has of its clocks. It survives restarts of the server. */
export class MachineClock {
  /** How far the wall clock is ahead of the right time. */
  #wallErrorMs: number;
  #ceilingUs: number | undefined;
  readonly #process: Process;
  readonly #chrony: Random;
  readonly #random: Random;

  constructor(process: Process, random: Random) {
    this.#process = process;
    this.#random = random;
    this.#chrony = random.fork('chrony');
    this.#wallErrorMs = random.pick([0, 0, random.int(-50, 50), random.int(-HOUR_MS, HOUR_MS)]);
  }

  /** Somebody sets the wall clock, mostly to a wrong time. */
  jump(): void {
    const byMs = this.#random.pick([5, 500, HOUR_MS, YEAR_MS]);
    this.#wallErrorMs = this.#random.chance(0.3) ? 0 : this.#random.int(-byMs, byMs);
  }

  /** The server has a new disk. */
  wipe(): void {
    this.#ceilingUs = undefined;
  }

  /** Makes the clock for one start of the server. */
  start({ driftPpm, isStrict, doesChronyLie, askTimeEveryMs = 60 }: ServerSwarm): SimTime {
    const { clock, monotonic } = this.#process;
    const now = (): number => clock.now() + this.#wallErrorMs;
    const ceiling: CeilingFile = {
      read: () => this.#ceilingUs,
      save: (ceilingUs, done) => void clock.after(this.#random.int(1, 20), () => {
        this.#ceilingUs = ceilingUs;
        done();
      }),
    };
    let errorUs: number | undefined;
    const service = {
      start: () => undefined, stop: () => undefined,
      errorUs: () => {
        if (this.#chrony.chance(0.05)) errorUs = errorInTracking(this.#chrony.pick(SAYINGS));
        return errorUs;
      },
    };
    return new SimTime({
      ...(doesChronyLie ? { service } : {}),
      ceiling, isStrict, clock: { ...clock, now }, monotonicMs: monotonic, logger: silentLogger,
      hasSlept: sleepWatch(monotonic, now),
      limits: timeLimitsOf({
        // Samples count for a shorter time than in the product. So short runs show more.
        askEveryUs: askTimeEveryMs * US, sampleLifeUs: 400 * US, widthMaxUs: 100 * US, offUs: 10 * US,
        driftPpm: Math.max(1_000, driftPpm + SLEWED_PPM),
      }),
    });
  }
}

/** Remembers what the server said last about its clock, for the checks. */
export class SimTime extends ClusterTime {
  #interval: Interval | undefined;
  #isUnbound = false;

  /** True if the last timestamp came from a clock that the server knew. */
  get isKnown(): boolean {
    const { earliest, latest } = this.#interval ?? { earliest: 0, latest: Infinity };
    return latest - earliest <= this.limits.widthMaxUs;
  }

  /** True if the server said of the last commit that its timestamp might be in the wrong order. */
  get wasUnbound(): boolean {
    return this.#isUnbound;
  }

  override interval(now: number): Interval | undefined {
    this.#interval = super.interval(now);
    return this.#interval;
  }

  override noteWait(waitedUs: number, isUnbound: boolean): void {
    this.#isUnbound = isUnbound;
    super.noteWait(waitedUs, isUnbound);
  }
}

/** Wraps the log of a group, so that the checks see its timestamps. */
export function timedLog(
  log: GroupLog, group: number, time: SimTime | undefined, checks: TimestampChecks,
): GroupLog {
  if (time === undefined) return log;
  let isLeading = false;
  const told = (timestampUs: number | undefined): void => {
    if (!isLeading || timestampUs === undefined) return;
    if (time.wasUnbound) checks.areAllBound = false;
    else checks.told(group, timestampUs);
  };
  return recordedLog(log, {
    onChosen: (slot, payload, _tag, timestampUs) => {
      checks.chosen(group, slot, payload, timestampUs);
      told(timestampUs);
    },
    onLeadership: (leadership) => {
      isLeading = leadership.kind === 'leading';
      told(log.timestampUs);
    },
  }, (payload) => checks.proposed(group, payload, time.isKnown));
}
