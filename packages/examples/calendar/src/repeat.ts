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

/** The day that contains an instant. Days are given as midnight in UTC, in ms. */
export function dayAt(instant: number, zone: string): number {
  const shown = asIfUtc(wallAt(instant, zone));
  return shown - shown % DAY_MS;
}

/** True if a series that is counted from the day `first` takes place on `day`. */
export const isDayOf = (every: Every, first: number, day: number): boolean =>
  RULES[every](new Date(day), new Date(first));

/** The days of a series from the day `first` on, without end. `step` -1 goes back in time. */
export function* daysOf(every: Every, first: number, step: 1 | -1 = 1): Generator<number, never> {
  for (let day = first; ; day += step * DAY_MS) if (isDayOf(every, first, day)) yield day;
}

/**
 * How a booking repeats, as the user has typed it. Either `times` or `until` says when the series
 * ends, and the other one is empty.
 */
export interface Repeat {
  readonly every: Every;
  readonly times: string;
  /** The last possible day of the series, as YYYY-MM-DD. */
  readonly until: string;
  /** True when a series is extended: it goes on from its last date, which doesn't count. */
  readonly isExtension?: true;
}

/** The greatest number of dates: enough for every day of a year. */
export const DATES_MAX = 366;
const DAY_MS = 86_400_000;
const AHEAD_MS = 5 * DATES_MAX * DAY_MS;

/** The time of each date, in order. Empty while neither `times` nor `until` has a valid value. */
export function datesOf(slot: Slot, repeat: Repeat, zone: string): Slot[] {
  const { every, times, until, isExtension } = repeat;
  const count = Math.min(until === '' ? Number(times) : DATES_MAX, DATES_MAX);
  if (!(Number.isInteger(count) && count > 0)) return [];
  const first = asIfUtc(wallAt(slot.start, zone));
  const end = until === '' ? Infinity : Date.parse(until) + DAY_MS;
  const from = isExtension ? first + DAY_MS : first;
  const dates: Slot[] = [];
  for (let shown = from; shown < Math.min(end, from + AHEAD_MS); shown += DAY_MS) {
    if (dates.length === count) break;
    if (!isDayOf(every, first, shown)) continue;
    dates.push({ room: slot.room, ...spanAt(instantOf(wallOfUtc(shown), zone), slot, zone) });
  }
  return dates;
}

/** The same room and hours as `slot`, on the day that contains the instant `day`. */
export function onDayOf(day: number, slot: Slot, zone: string): Slot {
  const { hour, minute } = wallAt(slot.start, zone);
  const start = instantOf({ ...wallAt(day, zone), hour, minute, second: 0 }, zone);
  return { room: slot.room, ...spanAt(start, slot, zone) };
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
 * user has changed the hour, a date that was moved to another room stays there. `onDay` is the
 * date's new day, if it doesn't move by as many days as the changed one.
 */
export function shifted(date: Slot, { was, to, zone }: Shift, onDay?: number): Slot {
  const shown = (ms: number): number => asIfUtc(wallAt(ms, zone));
  const timeOf = (ms: number): number => shown(ms) % DAY_MS;
  const isSameTimes = timeOf(was.start) === timeOf(to.start) && timeOf(was.end) === timeOf(to.end);
  const times = isSameTimes ? date : to;
  const day = onDay ?? dayAt(date.start, zone) + dayAt(to.start, zone) - dayAt(was.start, zone);
  return {
    room: was.room === to.room ? date.room : to.room,
    ...spanAt(instantOf(wallOfUtc(day + timeOf(times.start)), zone), times, zone),
  };
}
