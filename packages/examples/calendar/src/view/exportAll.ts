/** Exports all bookings of a space as a file for other calendars. */
import { bookingPages } from '../booking-pages.js';
import { writeCalendar } from '../ics/write.js';
import { dueOf } from '../series.js';
import type { Session } from '../session/session.js';
import { bookable } from '../shapes.js';
import { download } from './download.js';

export function calendarFileOf(session: Session): string {
  const rooms = new Map(session.rooms().map((r) => [r.id, r.name]));
  const people = new Map(session.people().map((p) => [p.id, p.name]));
  const all = [...bookingPages(session.team)].flat();
  const seriesIds = new Set(all.map(({ seriesId }) => seriesId));
  const series = new Map([...seriesIds].map((id) => [id, session.seriesRow(id)]));
  const bookings = all.map((b) => ({
    ...b,
    ...bookable(b),
    series: series.get(b.seriesId),
    due: dueOf(b),
    location: rooms.get(b.room) ?? '',
    by: people.get(b.by) ?? b.by,
  }));
  return writeCalendar({ name: session.space, writtenAt: Date.now() }, bookings);
}

export const exportAll = (session: Session): void =>
  download(`${session.space}.ics`, 'text/calendar', calendarFileOf(session));
