/**
 * Combines bookings, rooms and waiting changes into what the boards draw. A booking counts as
 * committed if this device shows it exactly as the server has last confirmed it.
 */
import { guestsOf, type Booking, type Person, type Room } from '../../shapes.js';

export type BookingStage = 'tentative' | 'committed';

export interface BoardBooking {
  readonly booking: Booking;
  readonly room: Room;
  readonly byName: string;
  readonly byColour?: string | undefined;
  /** The names of the people who are invited. */
  readonly guests: readonly string[];
  readonly mine: boolean;
  /** Set if the user may not move the booking. */
  readonly isFixed?: true;
  readonly stage: BookingStage;
  /**
   * The number of the alternative that the booking has for now, from 1. Undefined if it has the
   * first choice.
   */
  readonly wish: number | undefined;
}

export interface BoardInput {
  readonly tentative: readonly Booking[];
  readonly committed: readonly Booking[];
  readonly rooms: readonly Room[];
  readonly people: readonly Person[];
  readonly me: string;
  /** True if the user may also move the bookings of others. */
  readonly manages: boolean;
  /** For each booking id: the number of the alternative that a waiting change would get. */
  readonly wishes: ReadonlyMap<string, number>;
}

function same(a: Booking, b: Booking | undefined): boolean {
  return (
    a === b ||
    (b !== undefined &&
      a.room === b.room &&
      a.start === b.start &&
      a.end === b.end &&
      a.title === b.title &&
      a.notes === b.notes &&
      a.by === b.by &&
      a.people?.join() === b.people?.join() &&
      a.createdAt === b.createdAt &&
      a.zone === b.zone)
  );
}

export function boardBookings(input: BoardInput): BoardBooking[] {
  const committed = new Map(input.committed.map((b) => [b.id, b]));
  const rooms = new Map(input.rooms.map((r) => [r.id, r]));
  const people = new Map(input.people.map((p) => [p.id, p.name]));
  const colours = new Map(input.people.map((p) => [p.id, p.colour]));
  return input.tentative.flatMap((booking) => {
    const room = rooms.get(booking.room);
    if (room === undefined) return [];
    return [
      {
        booking,
        room,
        byName: people.get(booking.by) ?? booking.by,
        byColour: colours.get(booking.by),
        guests: guestsOf(booking).map((id) => people.get(id) ?? id),
        mine: booking.by === input.me,
        ...(booking.by !== input.me && !input.manages && { isFixed: true }),
        stage: same(booking, committed.get(booking.id)) ? 'committed' : 'tentative',
        wish: input.wishes.get(booking.id),
      },
    ];
  });
}

/** True if the card would look the same, so that it need not be drawn again. */
function isDrawnAlike(a: BoardBooking, b: BoardBooking): boolean {
  return (
    same(a.booking, b.booking) &&
    a.room.name === b.room.name &&
    a.room.colour === b.room.colour &&
    a.byName === b.byName &&
    a.byColour === b.byColour &&
    a.guests.join() === b.guests.join() &&
    a.mine === b.mine &&
    a.isFixed === b.isFixed &&
    a.stage === b.stage &&
    a.wish === b.wish
  );
}

export interface Redrawing {
  /** The ids of bookings. */
  readonly removed: readonly string[];
  readonly changed: readonly BoardBooking[];
  readonly added: readonly BoardBooking[];
}

/** The changes that turn the shown board into the wanted one. */
export function redrawing(
  shown: ReadonlyMap<string, BoardBooking>,
  wanted: readonly BoardBooking[],
): Redrawing {
  const ids = new Set(wanted.map(({ booking }) => booking.id));
  const changed: BoardBooking[] = [];
  const added: BoardBooking[] = [];
  for (const booking of wanted) {
    const before = shown.get(booking.booking.id);
    if (before === undefined) added.push(booking);
    else if (!isDrawnAlike(before, booking)) changed.push(booking);
  }
  return { removed: [...shown.keys()].filter((id) => !ids.has(id)), changed, added };
}
