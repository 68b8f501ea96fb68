/**
 * Parts of the booking form that several of its fields use: the choice of a room, and hints about
 * what is free.
 */
import type { Booking, Person, Room, Slot } from '../../shapes.js';
import { quoted } from '../../quote.js';
import { HOUR_MS, type Clock } from '../../time/clock.js';
import { sharedBy } from '../../slots.js';
import { availability } from './form.js';
import { busyText } from '../../session/notices.js';
import { useClock } from '../basics/useClock.js';

/** What the form knows about the rest of the calendar. */
export interface Known {
  readonly rooms: readonly Room[];
  readonly now: number;
  /**
   * All bookings in this time that this device knows, and the user's meetings in other calendars.
   */
  bookingsBetween(from: number, to: number): readonly Booking[];
  readonly me: string;
  /** Everybody who can be invited: all people except the one who made the booking. */
  readonly others: readonly Person[];
  /** Everybody who takes part, as the form has it now. Undefined if nobody is invited. */
  readonly people: readonly string[] | undefined;
  personName(id: string): string;
}

/**
 * True if the room no longer exists. A form may stay open for days, and somebody may remove the
 * room meanwhile.
 */
export const isRemoved = (room: string, { rooms }: Pick<Known, 'rooms'>): boolean =>
  !rooms.some(({ id }) => id === room);

/** Says which booking takes the room, or one of the people, at the wanted time. */
export function takenText(
  booking: Booking, { room, known }: { room: string; known: Known }, clock: Clock,
): string {
  const { title, by, end } = booking;
  const until = `until ${clock.timeText(end)}`;
  return booking.room === room
    ? `Taken: ${quoted(title)}, ${known.personName(by)}, ${until}`
    : `${busyText(sharedBy(booking, known), known)}: ${quoted(title)}, ${until}`;
}

export function Availability({
  slot,
  self,
  known,
}: {
  readonly slot: Slot | undefined;
  readonly self: string | undefined;
  readonly known: Known;
}) {
  const clock = useClock();
  const near = slot === undefined ? [] : known.bookingsBetween(slot.start, slot.end);
  const state = availability(slot && { ...slot, people: known.people }, near, self);
  if (slot === undefined || state === undefined || isRemoved(slot.room, known)) return null;
  const text =
    state.by === undefined
      ? 'Free, as far as this device knows'
      : takenText(state.by, { room: slot.room, known }, clock);
  return (
    <span className={state.free ? 'hint is-free' : 'hint is-taken'} data-testid="availability">
      {text}
    </span>
  );
}

/**
 * If the end is not after the start, it is on the next day. The form says so, because it may be a
 * mistake.
 */
export function Overnight({ slot }: { readonly slot: Slot | undefined }) {
  const clock = useClock();
  if (slot === undefined || clock.isOnOneDay(slot)) return null;
  const hours = Math.round(((slot.end - slot.start) / HOUR_MS) * 10) / 10;
  return (
    <span className="hint is-taken" data-testid="overnight">
      Until {clock.dayText(slot.end)}, {clock.timeText(slot.end)}: {hours} hours
    </span>
  );
}

export function RoomSelect({
  rooms,
  value,
  label,
  onChange,
}: {
  readonly rooms: readonly Room[];
  readonly value: string;
  readonly label: string;
  onChange(room: string): void;
}) {
  return (
    <select
      aria-label={label}
      value={value}
      onChange={(e) => onChange(e.target.value)}
      data-testid="field-room"
    >
      {isRemoved(value, { rooms }) && <option value={value}>This room has been removed</option>}
      {rooms.map((room) => (
        <option key={room.id} value={room.id}>{`${room.name} (${room.capacity})`}</option>
      ))}
    </select>
  );
}
