/**
 * Finds bookings by words in the title, the room, the people, the notes and the agenda. The order
 * of the words and their accents do not matter. Future bookings come first. A calendar can have
 * years of bookings, so the search goes in steps, and begins with those that it would list first.
 */
import { bookingPages } from '../booking-pages.js';
import { namerOf } from '../namesakes.js';
import { searchForm } from '../search-form.js';
import { withWords } from './private-words.js';
import { agendaOf, type Team } from './reading.js';
import { guestsOf, LENGTH_MAX_MS, type Booking, type PrivateWords, type Room } from '../shapes.js';

export interface Found {
  readonly booking: Booking;
  readonly room: Room;
  readonly byName: string;
}

export interface SearchOptions {
  readonly now: number;
  readonly max: number;
  /** The words of the user's private bookings, by the id of the booking. */
  readonly privateWords?: ReadonlyMap<string, PrivateWords>;
}

export interface SearchResult {
  readonly found: readonly Found[];
  /** How many further bookings match. */
  readonly more: number;
}

export const NOTHING_FOUND: SearchResult = { found: [], more: 0 };

/**
 * Future bookings first, the next one at the top. Then past bookings, the latest one at the top.
 */
const byNearness = (now: number) => (a: Booking, b: Booking): number => {
  const aPast = a.end <= now;
  const bPast = b.end <= now;
  if (aPast !== bPast) return aPast ? 1 : -1;
  return aPast ? b.start - a.start : a.start - b.start;
};

/** Yields what it has found so far after each step, and returns the whole result. */
export function* searchBookings(
  team: Pick<Team, 'query'>, query: string, { now, max, privateWords }: SearchOptions,
): Generator<SearchResult, SearchResult> {
  const words = searchForm(query).split(/\s+/).filter((word) => word !== '');
  if (words.length === 0) return NOTHING_FOUND;
  const rooms = new Map(team.query((tx) => tx.room.all()).map((room) => [room.id, room]));
  const nameOf = team.query(namerOf);

  function matches({ booking, room, byName }: Found): boolean {
    const people = [byName, ...guestsOf(booking).map(nameOf)];
    const text = searchForm([booking.title, booking.notes, room.name, ...people].join('\n'));
    const missing = words.filter((word) => !text.includes(word));
    if (missing.length === 0) return true;
    // Each agenda gets a query of its own, because a page of long ones has too many rows for one.
    const agenda = searchForm(team.query((tx) => agendaOf(tx, booking.id)));
    return missing.every((word) => agenda.includes(word));
  }

  const matched = new Set<string>();
  const nearer = byNearness(now);
  let result = NOTHING_FOUND;
  for (const page of bookingPages(team, now - LENGTH_MAX_MS)) {
    const added = page.flatMap((booking) => {
      // Leave out bookings whose room was removed, because no view can show them.
      const room = rooms.get(booking.room);
      if (room === undefined || matched.has(booking.id)) return [];
      const shown = withWords(booking, privateWords?.get(booking.id));
      return { booking: shown, room, byName: nameOf(booking.by) };
    }).filter(matches);
    for (const { booking } of added) matched.add(booking.id);
    const found = [...result.found, ...added]
      .sort((a, b) => nearer(a.booking, b.booking))
      .slice(0, max);
    result = { found, more: matched.size - found.length };
    yield result;
  }
  return result;
}
