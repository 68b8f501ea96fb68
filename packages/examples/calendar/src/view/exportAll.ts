/** Exports all bookings of a space as a file for other calendars. */
import { bookingPages } from '../booking-pages.js';
import { writeCalendar } from '../ics/write.js';
import type { Session } from '../session/session.js';
import { bookable } from '../shapes.js';
import { download } from './download.js';

export function exportAll(session: Session): void {
  const rooms = new Map(session.rooms().map((r) => [r.id, r.name]));
  const people = new Map(session.people().map((p) => [p.id, p.name]));
  const bookings = [...bookingPages(session.team)].flat().map((b) => ({
    ...b,
    ...bookable(b),
    location: rooms.get(b.room) ?? '',
    by: people.get(b.by) ?? b.by,
  }));
  const about = { name: session.space, writtenAt: Date.now() };
  download(`${session.space}.ics`, 'text/calendar', writeCalendar(about, bookings));
}
