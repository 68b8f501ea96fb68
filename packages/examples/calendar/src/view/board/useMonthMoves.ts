/**
 * Moves bookings to another day of the month view, with the pointer or the keyboard. During a drag,
 * the booking is shown where it would be dropped.
 */
import { useLayoutEffect, useState, type KeyboardEvent } from 'react';
import type { Booking, Room, Slot } from '../../shapes.js';
import { daysOn } from './board-drag.js';
import { movedByKey } from './board-keys.js';
import type { BoardBooking } from './board.js';
import { bookingOf, focusBooking } from '../basics/focus.js';
import { useClock } from '../basics/useClock.js';
import { useDayDrag, type Dragged } from './useDayDrag.js';

const DAY_MS = 86_400_000;

export interface Movable {
  readonly bookings: readonly BoardBooking[];
  /** The visible rooms, in order. */
  readonly rooms: readonly Room[];
  /** The booking as it is now. Somebody else may have changed it since the drag began. */
  standing(bookingId: string): Booking | undefined;
  onMove(bookingId: string, slot: Slot): void;
  /**
   * True if the booking can move to this place, as far as this device knows. The booking does not
   * block itself.
   */
  isFree(slot: Slot, bookingId: string): boolean;
}

/** `day` is the chosen day, whose bookings are listed below the month in a narrow window. */
export function useMonthMoves(movable: Movable, day: string) {
  const { bookings, rooms, standing, isFree, onMove } = movable;
  const clock = useClock();
  const [movedId, setMovedId] = useState<string>();
  // When a booking moves to another day, its line is drawn there anew. Keep the focus on it.
  const focused = bookingOf(document.activeElement);
  useLayoutEffect(() => {
    if (focused !== undefined) focusBooking(focused);
  });
  const move = (id: string, slot: Slot): void => {
    setMovedId(id);
    onMove(id, slot);
  };
  const slotAt = ({ id, from, to }: Dragged): Slot | undefined => {
    const booking = standing(id);
    if (booking === undefined) return undefined;
    const dayAt = (ms: number): number => Date.parse(clock.dateInput(ms));
    const [first, last] = [dayAt(booking.start), dayAt(booking.end - 1)];
    // The day on which the user has taken hold of the booking. Somebody else may have moved the
    // booking since, so stay within its present days.
    const takenUp = Math.max(first, Math.min(Date.parse(from), last));
    return daysOn(booking, (Date.parse(to) - takenUp) / DAY_MS, clock);
  };
  const { dragged, onPointerDown } = useDayDrag(day, (dropped) => {
    const slot = slotAt(dropped);
    if (slot !== undefined) move(dropped.id, slot);
  });
  const onKeyDown = (event: KeyboardEvent<HTMLElement>): void => {
    const isOnBooking = event.target instanceof Element && bookingOf(event.target) !== undefined;
    // Alt with an arrow key means "back" or "forward" to the browser, and would leave the page.
    if (event.altKey && event.key.startsWith('Arrow') && isOnBooking) event.preventDefault();
    const moved = movedByKey(event, { view: 'month', rooms, bookings, clock, isFree });
    if (moved !== undefined) move(...moved);
  };
  const shown = bookings.find(({ booking }) => booking.id === dragged?.id);
  const held = dragged && shown && { ...shown, booking: { ...shown.booking, ...slotAt(dragged) } };
  return { movedId, held, heldOn: dragged?.to, onPointerDown, onKeyDown };
}
