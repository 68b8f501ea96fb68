/**
 * Writes the sentences in the form of an existing booking that say who made it, for when, and
 * whether the server has confirmed it.
 */
import type { Session } from '../../session/session.js';
import { guestsOf, type Booking } from '../../shapes.js';
import { Clock } from '../../time/clock.js';
import { placeOf } from '../../stores/shown-zone.js';
import { isSameZone, isZone } from '../../zone.js';
import { listed } from '../../session/notices.js';

/**
 * Such as " (9:00 – 10:00 in New York)", if the booking was made in another time zone than the
 * shown one.
 */
export function elsewhereText(booking: Booking, clock: Clock): string {
  const { zone } = booking;
  if (zone === undefined || !isZone(zone) || isSameZone(zone, clock.zone)) return '';
  const there = new Clock(zone);
  const isSameDay = there.dateInput(booking.start) === clock.dateInput(booking.start);
  const text = isSameDay ? there.rangeText(booking) : there.slotText(booking);
  return ` (${text} in ${placeOf(zone)})`;
}

export function provenanceOf(
  session: Session,
  bookingId: string | undefined,
  clock: Clock,
): string | undefined {
  const known = bookingId === undefined ? undefined : session.booking(bookingId);
  if (known === undefined) return undefined;
  const { booking, committed } = known;
  const people = session.people();
  const nameOf = (id: string): string =>
    (id === session.me ? 'you' : people.find((person) => person.id === id)?.name ?? id);
  const stage = committed ? 'Confirmed.' : `Waiting for the ${session.decider}.`;
  const when = `${clock.slotText(booking)}${elsewhereText(booking, clock)}`;
  const guests = guestsOf(booking).map(nameOf);
  const company = guests.length === 0 ? '' : `, with ${listed(guests)},`;
  return `Booked by ${nameOf(booking.by)}${company} for ${when}. ${stage}`;
}
