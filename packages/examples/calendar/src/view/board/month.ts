/**
 * Calculations for the month view: which bookings are on each day, how many of them fit, and to
 * which day a key leads.
 */
import type { Clock } from '../../time/clock.js';
import type { Day } from '../../time/month.js';
import type { BoardBooking } from './board.js';

/** The bookings of each day, in order. A booking that goes past midnight is on both days. */
export function byDay(
  days: readonly Day[], bookings: readonly BoardBooking[],
): readonly (readonly BoardBooking[])[] {
  const inOrder = bookings.toSorted((a, b) =>
    a.booking.start - b.booking.start || (a.room.id < b.room.id ? -1 : 1));
  return days.map(({ from, to }) =>
    inOrder.filter(({ booking }) => booking.start < to && from < booking.end));
}

/**
 * How many of `count` bookings are shown if `lines` lines fit into the day. If not all of them fit,
 * the last line says, for example, "+3 more".
 */
export const fitting = (count: number, lines: number): number =>
  count <= lines ? count : Math.max(lines - 1, 0);

/**
 * The first `count` bookings of a day. The booking `id` must be visible. If it is not among them,
 * it replaces the last one.
 */
export function inSight(
  bookings: readonly BoardBooking[], count: number, id: string | undefined,
): readonly BoardBooking[] {
  const wanted = bookings.slice(count).find(({ booking }) => booking.id === id);
  if (wanted === undefined || count === 0) return bookings.slice(0, count);
  return [...bookings.slice(0, count - 1), wanted];
}

/**
 * The time next to the title of a booking in the month view: its start, or its end if it began on
 * an earlier day. Empty if the booking fills the day.
 */
export function timeOnDay({ booking }: BoardBooking, { from, to }: Day, clock: Clock): string {
  const { start, end } = booking;
  if (start <= from && to <= end) return '';
  return start < from ? `– ${clock.timeText(end)}` : clock.timeText(start);
}

const STEPS: Readonly<Record<string, number>> =
  { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -7, ArrowDown: 7 };

type Key = Pick<KeyboardEvent, 'key' | 'altKey' | 'ctrlKey' | 'metaKey' | 'shiftKey'>;

/** The day to which a key leads from `date` (WAI-ARIA, grid pattern). Undefined for other keys. */
export function dayByKey(pressed: Key, date: number, clock: Clock): number | undefined {
  const { key, altKey, ctrlKey, metaKey, shiftKey } = pressed;
  if (altKey || metaKey || shiftKey) return undefined;
  if (ctrlKey) {
    if (key === 'Home') return clock.monthStart(date);
    return key === 'End' ? clock.addDays(clock.monthEnd(date), -1) : undefined;
  }
  switch (key) {
    case 'Home': return clock.weekStart(date);
    case 'End': return clock.addDays(clock.weekStart(date), 6);
    case 'PageUp': return clock.addMonth(date, -1);
    case 'PageDown': return clock.addMonth(date, 1);
    default: {
      const step = STEPS[key];
      return step === undefined ? undefined : clock.addDays(date, step);
    }
  }
}
