/**
 * Draws bookings on the day and week view when they change, and keeps the keyboard focus on its
 * booking.
 */
import type { Calendar } from '@event-calendar/core';
import { useEffect, useRef } from 'react';
import type { BoardTime } from '../../time/board-time.js';
import { redrawing, type BoardBooking } from './board.js';
import { eventOf, markOf } from './card.js';
import { bookingOf, focusBooking } from '../basics/focus.js';

type Shown = Map<string, BoardBooking>;

/**
 * Draws only what has changed: a busy week has hundreds of cards, and drawing them all takes a
 * noticeable time. If more than half of them change, drawing all at once is faster.
 */
function draw(
  calendar: Calendar,
  shown: Shown,
  bookings: readonly BoardBooking[],
  time: BoardTime,
): void {
  const { removed, changed, added } = redrawing(shown, bookings);
  const changes = removed.length + changed.length + added.length;
  if (changes > bookings.length / 2) drawAll(calendar, bookings, time);
  else {
    removed.forEach((id) => calendar.removeEventById(id));
    changed.forEach((booking) => calendar.updateEvent(eventOf(booking, time)));
    added.forEach((booking) => calendar.addEvent(eventOf(booking, time)));
  }
  removed.forEach((id) => shown.delete(id));
  for (const booking of [...changed, ...added]) shown.set(booking.booking.id, booking);
}

function drawAll(calendar: Calendar, bookings: readonly BoardBooking[], time: BoardTime): void {
  const cards = bookings.map((booking) => eventOf(booking, time));
  calendar.setOption('events', [...cards, ...time.marks.map(markOf)]);
}

interface Drawn {
  readonly on: Calendar;
  readonly time: BoardTime;
  readonly shown: Shown;
}

export function useDrawing(
  calendar: { readonly current: Calendar | null },
  bookings: readonly BoardBooking[],
  time: BoardTime,
): void {
  const drawn = useRef<Drawn>(undefined);
  const awaited = useRef<string>(undefined);
  useEffect(() => {
    // Remember now which booking has the focus. If the user goes to another day, its card is gone
    // before the next frame.
    awaited.current = bookingOf(document.activeElement) ?? awaited.current;
    // Draw at most once per frame. The board applies changes only after the caller has returned,
    // and would lose a booking that is added at the same moment.
    const drawing = requestAnimationFrame(() => {
      const on = calendar.current;
      if (on === null) return;
      awaited.current = bookingOf(document.activeElement) ?? awaited.current;
      if (drawn.current?.on === on && drawn.current.time === time) {
        draw(on, drawn.current.shown, bookings, time);
      } else {
        // The board now shows another day or time zone, so every booking has another place. Draw
        // all of them.
        drawn.current = { on, time, shown: new Map(bookings.map((b) => [b.booking.id, b])) };
        drawAll(on, bookings, time);
      }
    });
    // Focus the new card in the same frame in which it was drawn. Otherwise a key press in between
    // would get lost.
    const focusing = requestAnimationFrame(() => {
      const focused = awaited.current;
      awaited.current = undefined;
      if (focused !== undefined) focusBooking(focused);
    });
    return () => {
      cancelAnimationFrame(drawing);
      cancelAnimationFrame(focusing);
    };
  }, [calendar, bookings, time]);
}
