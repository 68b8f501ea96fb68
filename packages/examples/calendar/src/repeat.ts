/**
 * Calculates the dates of a booking that repeats. They follow the local time, so nine o'clock stays
 * nine when the clocks change. A booking on the 31st skips the months that have no such day, and
 * so does one on the fifth Friday.
 */
import type { Every, Slot } from './shapes.js';
import { asIfUtc, instantOf, spanAt, wallAt, wallOfUtc } from './zone.js';

/** 1 for the first Monday or any other first weekday of a month, 2 for the second, and so on. */
export const weekOfMonth = (dayOfMonth: number): number => Math.ceil(dayOfMonth / 7);

/** Says whether a booking that begins on the day `first` also takes place on `day`. */
const RULES: Readonly<Record<Every, (day: Date, first: Date) => boolean>> = {
  day: () => true,
  weekday: (day) => day.getUTCDay() % 6 !== 0,
  week: (day, first) => day.getUTCDay() === first.getUTCDay(),
  fortnight: (day, first) => (day.getTime() - first.getTime()) % (14 * DAY_MS) === 0,
  month: (day, first) => day.getUTCDate() === first.getUTCDate(),
  nthWeekday: (day, first) =>
    RULES.week(day, first) && weekOfMonth(day.getUTCDate()) === weekOfMonth(first.getUTCDate()),
  lastWeekday: (day, first) =>
    RULES.week(day, first) && new Date(day.getTime() + 7 * DAY_MS).getUTCDate() <= 7,
};

/**
 * How a booking repeats, as the user has typed it. Either `times` or `until` says when the series
 * ends, and the other one is empty.
 */
export interface Repeat {
  readonly every: Every;
  readonly times: string;
  /** The last possible day of the series, as YYYY-MM-DD. */
  readonly until: string;
  /** When a series is extended: the start of its last date. Only later days count. */
  readonly after?: number;
}

/** The greatest number of dates: enough for every day of a year. */
export const DATES_MAX = 366;
const DAY_MS = 86_400_000;
const AHEAD_MS = 5 * DATES_MAX * DAY_MS;

/** The time of each date, in order. Empty while neither `times` nor `until` has a valid value. */
export function datesOf(slot: Slot, repeat: Repeat, zone: string): Slot[] {
  const { every, times, until, after } = repeat;
  const count = Math.min(until === '' ? Number(times) : DATES_MAX, DATES_MAX);
  if (!(Number.isInteger(count) && count > 0)) return [];
  const first = asIfUtc(wallAt(slot.start, zone));
  const end = until === '' ? Infinity : Date.parse(until) + DAY_MS;
  const dayOf = (shown: number): number => Math.floor(shown / DAY_MS);
  const skipped = after === undefined ? 0 : dayOf(asIfUtc(wallAt(after, zone))) - dayOf(first) + 1;
  const from = first + skipped * DAY_MS;
  const dates: Slot[] = [];
  for (let shown = from; shown < Math.min(end, from + AHEAD_MS); shown += DAY_MS) {
    if (dates.length === count) break;
    if (!RULES[every](new Date(shown), new Date(first))) continue;
    dates.push({ room: slot.room, ...spanAt(instantOf(wallOfUtc(shown), zone), slot, zone) });
  }
  return dates;
}

/** How one date of a series was changed. */
export interface Shift {
  readonly was: Slot;
  readonly to: Slot;
  /** The time zone in which the series was booked. */
  readonly zone: string;
}

/**
 * Applies the same change to another date of the series. Only what has changed is applied: if the
 * user has changed the hour, a date that was moved to another room stays there.
 */
export function shifted(date: Slot, { was, to, zone }: Shift): Slot {
  const shown = (ms: number): number => asIfUtc(wallAt(ms, zone));
  const timeOf = (ms: number): number => shown(ms) % DAY_MS;
  const midnight = (ms: number): number => shown(ms) - timeOf(ms);
  const isSameTimes = timeOf(was.start) === timeOf(to.start) && timeOf(was.end) === timeOf(to.end);
  const times = isSameTimes ? date : to;
  const day = midnight(date.start) + midnight(to.start) - midnight(was.start);
  return {
    room: was.room === to.room ? date.room : to.room,
    ...spanAt(instantOf(wallOfUtc(day + timeOf(times.start)), zone), times, zone),
  };
}
