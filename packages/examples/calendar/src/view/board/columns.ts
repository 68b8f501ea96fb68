/**
 * Calculates the widths of the board's columns. In a week, the bookings of all rooms stand side by
 * side. A day with many bookings at once gets a wider column, and the board scrolls sideways.
 */
import type { Room, Slot } from '../../shapes.js';
import type { BoardTime } from '../../time/board-time.js';
import type { Clock } from '../../time/clock.js';
import { fillsDay } from '../../zone.js';
import type { BoardBooking } from './board.js';

type Span = Omit<Slot, 'room'>;

/**
 * The smallest width of a card that has others next to it. One word of the title fits into a line.
 */
const CARD_PX = 60;
/** If there is space to spare, such a card gets this share of the width of an ordinary day. */
const CARD_SHARE = 0.75;
/** Four rooms fit on a small phone. */
const PHONE_ROOM_PX = 64;

/** The greatest number of bookings that take place at the same time. */
export function mostAtOnce(slots: readonly Span[]): number {
  const changes = slots.flatMap(({ start, end }) => [[start, 1], [end, -1]] as const);
  let [now, most] = [0, 0];
  // If one booking ends when another begins, count the end first, because the two do not overlap.
  for (const [, by] of changes.sort(([a, by], [b, other]) => a - b || by - other)) {
    now += by;
    most = Math.max(most, now);
  }
  return most;
}

export interface Columns {
  readonly view: 'day' | 'week';
  readonly narrow: boolean;
  readonly rooms: readonly Room[];
  readonly bookings: readonly BoardBooking[];
  readonly time: BoardTime;
  readonly clock: Clock;
}

/**
 * The CSS value for the columns of the board: one for each room in the day view, one for each day
 * in the week view.
 */
export function columnsOf({ view, narrow, rooms, bookings, time, clock }: Columns): string {
  if (view === 'day') return `repeat(${rooms.length}, minmax(${narrow ? PHONE_ROOM_PX : 88}px, 1fr))`;
  const timed = bookings.map(({ booking }) => booking)
    .filter((each) => !fillsDay(each, clock.zone));
  const first = clock.weekStart(time.fromBoard(`${time.date}T00:00:00`));
  // Use a set, because a day that the time zone has skipped gives the same instant as the next one.
  const days = new Set([0, 1, 2, 3, 4, 5, 6].map((n) => clock.addDays(first, n)));
  return [...days].map((from) => {
    const to = clock.addDays(from, 1);
    const there = timed.filter(({ start, end }) => start < to && from < end)
      .map(({ start, end }) => ({ start: Math.max(start, from), end: Math.min(end, to) }));
    const cards = mostAtOnce(there);
    const least = Math.max(narrow ? 104 : 88, cards * CARD_PX);
    // At most 70 % of the window, so that a whole day can be seen at once.
    return `minmax(min(${least}px, 70vw), ${Math.max(1, cards * CARD_SHARE)}fr)`;
  }).join(' ');
}
