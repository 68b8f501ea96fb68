/**
 * Turns schedules into jobs. A row for each schedule says up to which time its runs are made, and
 * only the holder of the lock moves it. So any number of backends make one job for each run.
 * croner only computes the times. Its own timers would forget the runs that a process has missed.
 */
import { Cron } from 'croner';
import { errorMessage, OxbowError } from '../../../protocol/index.js';
import { isKind, type ScheduleRow } from '../rows/jobs.js';

/** When a recurring job runs. */
export interface Schedule {
  /** Five fields from the minute to the day of the week, or six with the second first. */
  readonly cron: string;
  /** An IANA name, such as `Europe/Berlin` or `UTC`. */
  readonly timeZone: string;
}

/** The arguments of a job that a schedule has made. Times are ms since 1970. */
export interface ScheduledRun {
  /** The time for which the run was planned. It is the latest one if several were missed. */
  readonly at: number;
  /** `at` of the run before. Null for the first run. */
  readonly since: number | null;
}

/** A row that is further ahead was written by a worker with a wrong date. */
const AHEAD_MS_MAX = 86_400_000;

export type Step = Omit<ScheduleRow, 'lastRunAt'> & { readonly isRun: boolean };

export class Timetable {
  readonly kind: string;
  readonly #rule: string;
  readonly #cron: Cron;
  /** The last answer of `#nextAfter`. Computing a time in a zone is slow. */
  #known: { readonly until: number; readonly next: number } | undefined;

  /** Errors: `bad-schedule`. */
  constructor(kind: string, { cron, timeZone }: Schedule) {
    this.kind = kind;
    this.#rule = `${cron} ${timeZone}`;
    try {
      if (!isKind(kind)) throw new Error('Its name must have 1 to 64 characters.');
      // Without a zone, each backend would use that of its machine.
      if (typeof timeZone !== 'string' || timeZone === '') throw new Error('It needs a `timeZone`.');
      // By default, '30 2,14 * * *' would skip a run in spring, and repeat one in autumn.
      this.#cron = new Cron(cron, { timezone: timeZone, fixedTimeRule: 'no-wildcard' });
      if (this.#cron.getOnce() !== null) throw new Error('For one date, use `enqueue` with `at`.');
      if (this.#nextAfter(0) === Infinity) throw new Error('No date fits its pattern.');
    } catch (cause) {
      throw new OxbowError('bad-schedule', `The schedule '${kind}' is wrong. ${errorMessage(cause)}`, { cause });
    }
  }

  /** What must be committed now, or else the time at which something must. */
  next(row: ScheduleRow | undefined, now: number): Step | number {
    const { kind } = this;
    const rule = this.#rule;
    if (row?.rule !== rule || row.until > now + AHEAD_MS_MAX) {
      return { kind, rule, until: now, isRun: false };
    }
    const first = this.#nextAfter(row.until);
    if (first > now) return first;
    const nextSecond = new Date(Math.floor(now / 1_000) * 1_000 + 1_000);
    const [latest] = this.#cron.previousRuns(1, nextSecond);
    return { kind, rule, until: Math.max(first, latest?.getTime() ?? first), isRun: true };
  }

  #nextAfter(until: number): number {
    if (this.#known?.until !== until) {
      this.#known = { until, next: this.#cron.nextRun(new Date(until))?.getTime() ?? Infinity };
    }
    return this.#known.next;
  }
}
