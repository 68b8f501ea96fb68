/**
 * Tells the people of a meeting what others have done to it. The news is a row in their personal
 * calendar, which the same commit writes, so it reaches all their devices however long those were
 * offline. A guest has at most one such row for each meeting, and it stays until they have read it.
 */
import type { Tx } from '@oxbow/sdk';
import { calendarOf } from './calendar-of.js';
import { guestsOf, isSameSlot, type Booking, type News, type Slot } from './shapes.js';
import type { tables } from './tables.js';

type Writing = Tx<typeof tables>;

const guestKey = (bookingId: string): string => JSON.stringify([bookingId]);
const declineKey = (bookingId: string, guest: string): string => JSON.stringify([bookingId, guest]);
const handOverKey = (bookingId: string): string => JSON.stringify({ bookingId });

const placeOf = (tx: Writing, { room, start, end }: Slot): News['slot'] =>
  ({ room, start, end, place: tx.room.get(room)?.name ?? '' });

function factsOf(tx: Writing, booking: Booking): Omit<News, 'id' | 'kind' | 'from'> {
  const { id: bookingId, title, seriesId } = booking;
  const series = seriesId === undefined ? {} : { seriesId };
  return { bookingId, title, ...series, slot: placeOf(tx, booking), by: tx.user, at: tx.now };
}

/** News replaces older news about the same booking, whoever has caused that. */
const LATEST_WINS = { overwrite: true };

/** After several moves, the news keeps the first place, because the guest knows that one. */
export function tellOfMove(tx: Writing, was: Booking, booking: Booking): void {
  if (isSameSlot(was, booking)) return;
  const id = guestKey(was.id);
  for (const guest of guestsOf(was)) {
    const { news } = tx.in(calendarOf(guest));
    const first = news.get(id)?.from;
    const from = first === undefined || isSameSlot(first, booking) ? placeOf(tx, was) : first;
    if (guest === tx.user) forgetNews(tx, was.id, guest);
    else news.put({ id, kind: 'moved', ...factsOf(tx, booking), from });
  }
}

/** Tells guests that the meeting no longer takes place, or not with them. */
export function tellOfEnd(
  tx: Writing, was: Booking, guests: readonly string[], kind: 'cancelled' | 'uninvited',
): void {
  for (const guest of guests) {
    const { news } = tx.in(calendarOf(guest));
    if (guest === tx.user) forgetNews(tx, was.id, guest);
    else news.put({ id: guestKey(was.id), kind, ...factsOf(tx, was) }, LATEST_WINS);
  }
}

export function tellOfDecline(tx: Writing, booking: Booking, guest: string): void {
  const id = declineKey(booking.id, guest);
  const { news } = tx.in(calendarOf(booking.by));
  news.put({ id, kind: 'declined', ...factsOf(tx, booking) }, LATEST_WINS);
}

/** Tells both organisers and the guests, except for the user who has handed the booking over. */
export function tellOfHandOver(tx: Writing, was: Booking, taker: string): void {
  const id = handOverKey(was.id);
  for (const person of new Set([was.by, taker, ...guestsOf(was)])) {
    const { handOver } = tx.in(calendarOf(person));
    if (person !== tx.user)
      handOver.put({ id, kind: 'handed', ...factsOf(tx, was), giver: was.by, taker }, LATEST_WINS);
    else if (handOver.has(id)) handOver.delete(id);
  }
}

/** Removes the organiser's news of a decline, because the guest takes part again. */
export function forgetDecline(tx: Writing, booking: Booking, guest: string): void {
  const { news } = tx.in(calendarOf(booking.by));
  const id = declineKey(booking.id, guest);
  if (news.has(id)) news.delete(id);
}

export function forgetNews(tx: Writing, bookingId: string, guest: string): void {
  const { news } = tx.in(calendarOf(guest));
  if (news.has(guestKey(bookingId))) news.delete(guestKey(bookingId));
}
