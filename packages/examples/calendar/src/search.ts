/**
 * Finds bookings by words in the title, the room, the person, the notes and the agenda. The order
 * of the words and their accents do not matter. Future bookings come first.
 */
import type { Booking, Person, Room } from './shapes.js';

export interface Found {
  readonly booking: Booking;
  readonly roomName: string;
  readonly byName: string;
}

export interface SearchIn {
  readonly bookings: readonly Booking[];
  /** The text of each agenda, by the id of its booking. */
  readonly agendas?: ReadonlyMap<string, string> | undefined;
  readonly rooms: readonly Room[];
  readonly people: readonly Person[];
  readonly now: number;
  readonly max: number;
}

export interface SearchResult {
  readonly found: readonly Found[];
  /** How many further bookings match. */
  readonly more: number;
}

const plain = (text: string): string =>
  text.normalize('NFD').replace(/\p{Diacritic}/gu, '').toLowerCase();

/**
 * Future bookings first, the next one at the top. Then past bookings, the latest one at the top.
 */
const byNearness = (now: number) => (a: Booking, b: Booking): number => {
  const [aPast, bPast] = [a.end <= now, b.end <= now];
  if (aPast !== bPast) return aPast ? 1 : -1;
  return aPast ? b.start - a.start : a.start - b.start;
};

export function searchBookings(query: string, where: SearchIn): SearchResult {
  const words = plain(query).split(/\s+/).filter((word) => word !== '');
  if (words.length === 0) return { found: [], more: 0 };
  const rooms = new Map(where.rooms.map((room) => [room.id, room.name]));
  // Leave out bookings whose room was removed, because no view can show them.
  const bookings = where.bookings.filter(({ room }) => rooms.has(room));
  const people = new Map(where.people.map((person) => [person.id, person.name]));
  const named = (booking: Booking): Found => ({
    booking,
    roomName: rooms.get(booking.room) ?? booking.room,
    byName: people.get(booking.by) ?? booking.by,
  });
  const plainNames = new Map<string, string>();
  const plainName = (name: string): string => {
    const known = plainNames.get(name) ?? plain(name);
    plainNames.set(name, known);
    return known;
  };
  const matching = bookings.filter((booking) => {
    const { roomName, byName } = named(booking);
    const names = `${plainName(roomName)}\n${plainName(byName)}`;
    const agenda = where.agendas?.get(booking.id) ?? '';
    const text = `${plain(`${booking.title}\n${booking.notes}\n${agenda}`)}\n${names}`;
    return words.every((word) => text.includes(word));
  });
  const found = matching.sort(byNearness(where.now)).slice(0, where.max).map(named);
  return { found, more: matching.length - found.length };
}
