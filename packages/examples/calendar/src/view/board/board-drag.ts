/**
 * Works out what a drag on the board means. The board calculates with dates in the browser's time
 * zone, which may skip an hour that exists in the shown zone. So we use only the distance of a
 * drag, and times as text.
 */
import type { Calendar } from '@event-calendar/core';
import type { Booking, Slot } from '../../shapes.js';
import type { BoardTime } from '../../time/board-time.js';
import type { Clock } from '../../time/clock.js';
import { dayOf, fillsDay, wallAt, type Span } from '../../zone.js';
import { zoneOf } from '../booking/form.js';

const DAY_MS = 86_400_000;

type Zoned = Pick<Clock, 'zone'>;

/** The distance of a drag in ms, measured in the local times that the board shows. */
export const distanceOf = (delta: Calendar.Duration): number =>
  delta.days * DAY_MS + delta.seconds * 1000;

const later = (text: string, ms: number): string =>
  new Date(Date.parse(`${text}Z`) + ms).toISOString().slice(0, 19);

/**
 * The time zone in which the booking is a whole day: the one in which it was booked, or else the
 * shown one. Undefined if it is not a whole day.
 */
export const wholeDayZone = (booking: Booking, here: Zoned): string | undefined =>
  [zoneOf(booking, here), here.zone].find((zone) => fillsDay(booking, zone));

/**
 * The time of the booking if it begins at `start`. It keeps its length. A whole day stays a whole
 * day, even if the clocks change in between.
 */
function spanFrom(start: number, booking: Booking, here: Zoned): Span {
  const zone = wholeDayZone(booking, here);
  if (zone === undefined) return { start, end: start + booking.end - booking.start };
  // If the two zones change their clocks on different days, `start` may miss midnight by an hour.
  // Noon is always on the right day.
  return dayOf(wallAt(start + DAY_MS / 2, zone), zone);
}

export function dropped(booking: Booking, time: BoardTime, ms: number, room: string): Slot {
  const start = time.fromBoard(later(time.toBoard(booking)[0], ms));
  return { room, ...spanFrom(start, booking, time) };
}

/** The booking moved by a number of days. It keeps its local time. */
export const daysOn = (booking: Booking, days: number, clock: Clock): Slot =>
  ({ room: booking.room, ...spanFrom(clock.addDays(booking.start, days), booking, clock) });

export function resized(booking: Booking, time: BoardTime, ms: number): Slot {
  const { room, start } = booking;
  return { room, start, end: time.fromBoard(later(time.toBoard(booking)[1], ms)) };
}

/**
 * False if the booking is too long for the form. The form has only one field for the day, so the
 * end is at most one day after the start.
 */
export const fitsADay = ({ start, end }: Omit<Slot, 'room'>, clock: Clock): boolean =>
  end <= clock.addDays(start, 1);
