/**
 * Finds free rooms and times near a wanted one. The booking form offers them as alternatives, and
 * as another try after a refusal. The search looks one week ahead, in steps of a quarter of an
 * hour.
 */
import { isSameSlot, newlyAsked, WISHES_MAX, type Booking, type Room, type Slot } from './shapes.js';
import { spanAt } from './zone.js';

export interface Wanted extends Slot {
  /** The id of a booking that moves. It does not block itself. */
  readonly self?: string | undefined;
  /**
   * The people of a meeting, beginning with its organiser. A time at which one of them is busy is
   * not free in any room.
   */
  readonly people?: readonly string[] | undefined;
}

const STEP_MS = 15 * 60_000;
const AHEAD_MS = 7 * 24 * 3_600_000;

/** The people who would take part in both meetings. */
export const sharedBy = (booking: Booking, { people }: Pick<Wanted, 'people'>): readonly string[] =>
  (booking.people ?? [booking.by]).filter((person) => people?.includes(person));

/** The booking that takes the room or one of the people at the wanted time, if there is one. */
export function inTheWay(bookings: readonly Booking[], wanted: Wanted): Booking | undefined {
  const { room, start, end, self, people = [] } = wanted;
  const was = bookings.find(({ id }) => id === self);
  const asked = newlyAsked({ by: people[0], start, end, people }, was);
  const takesSomebody = (other: Booking): boolean =>
    (other.people === undefined ? asked.includes(other.by) : sharedBy(other, wanted).length > 0);
  return bookings.find((other) => other.id !== self && other.start < end && start < other.end
    && (other.room === room || takesSomebody(other)));
}

export interface SearchOptions {
  readonly bookings: readonly Booking[];
  readonly rooms: readonly Room[];
  /** The earliest possible start. It is the present time, because nobody books the past. */
  readonly notBefore: number;
  /** True if people usually meet at this time. */
  readonly isWorkingTime: (slot: Slot) => boolean;
  /** The time zone that decides when a whole day begins. */
  readonly zone: string;
  readonly count: number;
}

/**
 * The next free times of the same length in the same room. They do not overlap each other. If the
 * wanted time still looks free, they begin after its end: they are needed only if somebody else
 * takes the wanted time first, and then everything that overlaps it is taken, too.
 */
export function laterSlots(wanted: Wanted, options: SearchOptions): Slot[] {
  const { bookings, isWorkingTime, notBefore, zone, count } = options;
  const isTaken = inTheWay(bookings, wanted) !== undefined;
  const found: Slot[] = [];
  const earliest = Math.ceil(notBefore / STEP_MS) * STEP_MS;
  let start = Math.max(isTaken ? wanted.start : wanted.end, earliest);
  for (const limit = start + AHEAD_MS; start < limit && found.length < count;) {
    const slot = { room: wanted.room, ...spanAt(start, wanted, zone) };
    const blocker = inTheWay(bookings, { ...wanted, ...slot });
    if (blocker !== undefined) {
      start = Math.max(start + STEP_MS, Math.ceil(blocker.end / STEP_MS) * STEP_MS);
    } else if (slot.start < start || !isWorkingTime(slot)) {
      start += STEP_MS;
    } else {
      found.push(slot);
      start = Math.max(slot.end, start + STEP_MS);
    }
  }
  return found;
}

/** The wanted time in each other room. The smallest room that has enough seats comes first. */
function inOtherRooms(wanted: Slot, rooms: readonly Room[]): Slot[] {
  const capacity = rooms.find((r) => r.id === wanted.room)?.capacity ?? 0;
  const misfit = (room: Room): number =>
    room.capacity >= capacity ? room.capacity - capacity : 10_000 + capacity - room.capacity;
  return rooms
    .filter((room) => room.id !== wanted.room)
    .sort((a, b) => misfit(a) - misfit(b) || (a.name < b.name ? -1 : 1))
    .map((room) => ({ room: room.id, start: wanted.start, end: wanted.end }));
}

/** Other rooms that are free at the wanted time, the best one first. */
export function otherRooms(wanted: Wanted, { bookings, rooms, count }: SearchOptions): Slot[] {
  return inOtherRooms(wanted, rooms)
    .filter((slot) => inTheWay(bookings, { ...wanted, ...slot }) === undefined)
    .slice(0, count);
}

/**
 * Adds "any free room" to the alternatives in `orElse`. Rooms that look taken are added, too,
 * because they may be free when the server decides, but they are left out first if the team has
 * more rooms than a booking can have alternatives. Rooms with too few seats always come last.
 */
export function withAnyRoom(
  wanted: Omit<Wanted, 'people'>, orElse: readonly Slot[],
  { bookings, rooms }: Pick<SearchOptions, 'bookings' | 'rooms'>,
): Slot[] {
  const taken = (slot: Slot): number =>
    (inTheWay(bookings, { ...slot, self: wanted.self }) === undefined ? 0 : 1);
  const seatsOf = ({ room }: Slot): number => rooms.find(({ id }) => id === room)?.capacity ?? 0;
  const smaller = (slot: Slot): number => (seatsOf(slot) < seatsOf(wanted) ? 1 : 0);
  const others = inOtherRooms(wanted, rooms)
    .filter((slot) => !orElse.some((listed) => isSameSlot(listed, slot)))
    .sort((a, b) => taken(a) - taken(b))
    .slice(0, Math.max(WISHES_MAX - orElse.length, 0))
    .sort((a, b) => smaller(a) - smaller(b));
  return [...orElse, ...others];
}

/** Other rooms at the wanted time, followed by the earliest free times in other rooms. */
export function elsewhere(wanted: Wanted, options: SearchOptions): Slot[] {
  const now = wanted.start >= options.notBefore ? otherRooms(wanted, options) : [];
  const later = options.rooms
    .filter((room) => room.id !== wanted.room)
    .flatMap((room) => laterSlots({ ...wanted, room: room.id }, options))
    .sort((a, b) => a.start - b.start);
  return [...now, ...later].slice(0, options.count);
}

/** Alternates between another room at the wanted time and a later time in the same room. */
export function suggestions(wanted: Wanted, options: SearchOptions): Slot[] {
  const rooms = wanted.start >= options.notBefore ? otherRooms(wanted, options) : [];
  const later = laterSlots(wanted, options);
  const mixed: Slot[] = [];
  for (let i = 0; i < options.count; i++) {
    const room = rooms[i];
    const time = later[i];
    if (room !== undefined) mixed.push(room);
    if (time !== undefined) mixed.push(time);
  }
  return mixed.slice(0, options.count);
}
