/**
 * Moves the focus between the bookings on the boards, and moves the bookings themselves, with the
 * keyboard.
 */
import type { KeyboardEvent } from 'react';
import type { Room, Slot } from '../../shapes.js';
import type { Clock } from '../../time/clock.js';
import { daysOn, wholeDayZone } from './board-drag.js';
import type { BoardBooking } from './board.js';
import { bookingOf } from '../basics/focus.js';
import type { BoardView } from '../basics/usePlace.js';

interface Shown {
  readonly view: BoardView;
  readonly rooms: readonly Room[];
  readonly bookings: readonly BoardBooking[];
  readonly clock: Clock;
  /** `id` is the booking that moves. It does not block itself. */
  isFree(slot: Slot, id: string): boolean;
}

const QUARTER_MS = 15 * 60_000;
/**
 * If the next time is taken, the booking skips it and moves on. It looks at most a week ahead, in
 * quarters of an hour.
 */
const STEPS_MAX = 7 * 24 * 4;
const STEPS: Readonly<Record<string, -1 | 1>> =
  { ArrowUp: -1, ArrowLeft: -1, ArrowDown: 1, ArrowRight: 1 };

/**
 * Alt with an arrow key moves the focused booking, and together with Shift its end. Returns the id
 * of the booking and its new place. Left and right go to the next day or room. In a month, up and
 * down go to another week. A move skips taken times, but the end stops at them. A whole day cannot
 * move by hours.
 */
export function movedByKey(
  event: KeyboardEvent<HTMLElement>,
  { view, rooms, bookings, clock, isFree }: Shown,
): [string, Slot] | undefined {
  if (!event.altKey || !(event.target instanceof HTMLElement)) return undefined;
  const focused = bookingOf(event.target);
  const booking = bookings.find((b) => b.booking.id === focused)?.booking;
  const step = STEPS[event.key];
  if (booking === undefined || step === undefined) return undefined;
  const { id, room, start, end } = booking;
  const isVertical = event.key === 'ArrowUp' || event.key === 'ArrowDown';
  const isUpright = isVertical && view !== 'month';
  if (isUpright && wholeDayZone(booking, clock) !== undefined) return undefined;
  const isLength = isUpright && event.shiftKey;
  const slotAfter = (steps: number): Slot | undefined => {
    const shift = steps * QUARTER_MS;
    if (isUpright) return { room, start: isLength ? start : start + shift, end: end + shift };
    if (view !== 'day') return daysOn(booking, isVertical ? steps * 7 : steps, clock);
    const next = rooms[rooms.findIndex((r) => r.id === room) + steps];
    return next && { room: next.id, start, end };
  };
  const stepsMax = isLength ? 1 : STEPS_MAX;
  for (let steps: number = step; Math.abs(steps) <= stepsMax; steps += step) {
    const slot = slotAfter(steps);
    if (slot === undefined || isFree(slot, id)) return slot && [id, slot];
  }
  return undefined;
}

/**
 * The id of the booking before or after the focused one, in order of time. If the board itself has
 * the focus, the first or the last booking.
 */
export function nextByKey(
  event: KeyboardEvent<HTMLElement>,
  bookings: readonly BoardBooking[],
): string | undefined {
  const step = STEPS[event.key];
  const isPlain = !event.altKey && !event.ctrlKey && !event.metaKey && !event.shiftKey;
  if (step === undefined || !isPlain || !(event.target instanceof HTMLElement)) return undefined;
  const id = bookingOf(event.target);
  const inOrder = bookings
    .map(({ booking }) => booking)
    .sort((a, b) => a.start - b.start || (a.room < b.room ? -1 : 1));
  if (event.target === event.currentTarget) return inOrder.at(Math.min(step, 0))?.id;
  const at = inOrder.findIndex((booking) => booking.id === id);
  return at < 0 ? undefined : inOrder[at + step]?.id;
}
