/**
 * Says where the dates and the end of a series go if the user moves one date together with others.
 * Most move by the same number of days. Monthly dates can't, because the day after the first
 * Tuesday may be the second Wednesday. They get the rule that the new day gives, and keep their
 * positions in the series, so the date after a cancelled one is still two steps on.
 */
import { dayAt, daysOf, isDayOf, shifted, weekOfMonth, type Shift } from '../../repeat.js';
import { dueOf, everyOf } from '../../series.js';
import type { Booking, Every, Series, SeriesEnd, Slot } from '../../shapes.js';

const DAY_MS = 86_400_000;

export interface MovingTogether extends Shift {
  /** The date that the user has changed. */
  readonly bookingId: string | undefined;
  /** In order, and including the changed date. */
  readonly dates: readonly Booking[];
  readonly series: Series | undefined;
}

export interface MovedTogether {
  slotOf(date: Booking): Slot;
  dueOf(date: Booking): number;
  endOf(series: Series): SeriesEnd;
}

const isMonthly = (every: Every | undefined): every is Every =>
  every === 'month' || every === 'nthWeekday' || every === 'lastWeekday';

/** Most months have no fifth Friday, so a series that moves to one takes the last Friday. */
function ruleOn(day: number, was: Every): Every {
  if (was === 'month') return was;
  const isFifth = weekOfMonth(new Date(day).getUTCDate()) === 5;
  const isStillLast = was === 'lastWeekday' && isDayOf(was, day, day);
  return isFifth || isStillLast ? 'lastWeekday' : 'nthWeekday';
}

const monthOf = (day: number): string => new Date(day).toISOString().slice(0, 7);

/** The days `taken` in order, with the rule's day for each month between them that has none. */
function positionsOf(taken: readonly number[], every: Every, first: number): number[] {
  const months = new Set(taken.map(monthOf));
  const last = Math.max(...taken);
  const vacant: number[] = [];
  for (let day = Math.min(...taken); day < last; day += DAY_MS)
    if (isDayOf(every, first, day) && !months.has(monthOf(day))) vacant.push(day);
  return [...new Set([...taken, ...vacant])].sort((a, b) => a - b);
}

/** The new rule of the monthly dates, and the new day for each day on which one of them is due. */
function monthlyMove({ bookingId, dates, series, ...shift }: MovingTogether) {
  const { was, to, zone } = shift;
  const monthly = dates.filter((date) => isMonthly(everyOf(date)));
  // An extension may have made a series monthly from a later date on.
  const lead = monthly.find(({ id }) => id === bookingId) ?? monthly[0];
  const old = [series?.every, lead && everyOf(lead)].find(isMonthly);
  if (!lead || !old || dayAt(was.start, zone) === dayAt(to.start, zone)) return undefined;

  const from = dayAt(dueOf(lead), zone);
  const onto = dayAt(shifted(lead, shift).start, zone);
  const every = ruleOn(onto, old);
  const ends = isMonthly(series?.every) ? [series.last] : [];
  const taken = [...monthly.map(dueOf), ...ends].map((due) => dayAt(due, zone));
  const positions = positionsOf(taken, old, from);
  const days = new Map<number, number>();
  const earlier = daysOf(every, onto, -1);
  for (const day of positions.toReversed()) if (day <= from) days.set(day, earlier.next().value);
  const later = daysOf(every, onto);
  for (const day of positions) if (day >= from) days.set(day, later.next().value);
  return { every, days };
}

export function movedTogether(moving: MovingTogether): MovedTogether {
  const { bookingId, was, to, zone } = moving;
  const monthly = monthlyMove(moving);
  const dayFor = (due: number, every: Every | undefined): number | undefined =>
    (isMonthly(every) ? monthly?.days.get(dayAt(due, zone)) : undefined);
  const dueAfter = (due: number, every: Every | undefined): number => {
    const slot = { room: was.room, start: due, end: due + was.end - was.start };
    return shifted(slot, moving, dayFor(due, every)).start;
  };
  return {
    slotOf: (date) =>
      (date.id === bookingId ? to : shifted(date, moving, dayFor(dueOf(date), everyOf(date)))),
    dueOf: (date) => dueAfter(dueOf(date), everyOf(date)),
    endOf({ last, every: old }) {
      const every = monthly && isMonthly(old) ? monthly.every : old;
      return { last: dueAfter(last, old), ...(every && { every }) };
    },
  };
}
