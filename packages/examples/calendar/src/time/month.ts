/**
 * Lists the days of a month view. It always has six whole weeks, so that every month has the same
 * height. A day lasts until the next one begins, which may be 23, 24 or 25 hours. If the time zone
 * has skipped a day, it has no length.
 */
import { dateTextOf, type Clock } from './clock.js';
import { asIfUtc, instantOf, wallOfUtc } from '../zone.js';

const DAYS = 6 * 7;
const DAY_MS = 24 * 3_600_000;

/** `from` is included, `to` is not. Both are equal if the time zone has skipped the day. */
export interface Day {
  /** YYYY-MM-DD */
  readonly date: string;
  readonly from: number;
  readonly to: number;
}

/** `ms` can be any instant of the month. */
export function sixWeeks(ms: number, clock: Clock): readonly Day[] {
  const first = clock.wall(clock.weekStart(clock.monthStart(ms)));
  const midnight = asIfUtc({ ...first, hour: 0, minute: 0, second: 0 });
  const walls = Array.from({ length: DAYS + 1 }, (_, n) => wallOfUtc(midnight + n * DAY_MS));
  const starts = walls.map((wall) => instantOf(wall, clock.zone));
  return walls.slice(0, DAYS).map((wall, n) =>
    ({ date: dateTextOf(wall), from: starts[n] ?? 0, to: starts[n + 1] ?? 0 }));
}
