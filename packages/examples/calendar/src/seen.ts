/**
 * Keeps a change from replacing what a colleague did while its author was offline. If the author
 * has undone the change, it would otherwise erase the colleague's work and bring back old values.
 *
 * So a change carries a mark for each part of the booking that somebody else had set, as far as its
 * author knew. If the server finds such a part without a mark, it refuses the change. A mark is a
 * hash, because cancelling a series would otherwise send the notes of every date.
 */
import type { Booking } from './shapes.js';

const VALUES = {
  room: ({ room }: Booking) => room,
  time: ({ start, end }: Booking) => `${start} ${end}`,
  title: ({ title }: Booking) => title,
  notes: ({ notes }: Booking) => notes,
};

export type Part = keyof typeof VALUES;
export const PARTS: readonly Part[] = ['room', 'time', 'title', 'notes'];

/** The arguments of a change. */
export interface Seeing {
  readonly seen?: readonly number[];
}

/** The parts that a move or an edit with these arguments replaces. */
export const partsIn = (args: object): readonly Part[] =>
  PARTS.filter((part) => (part === 'time' ? 'start' : part) in args);

const setByOthers = (booking: Booking, user: string | null, parts: readonly Part[]): Part[] =>
  parts.filter((part) => ![undefined, user].includes(booking.changedBy?.[part]));

/** FNV-1a, with 32 bits. */
function markOf(booking: Booking, part: Part): number {
  let hash = 0x811c9dc5;
  for (const char of `${booking.id} ${part} ${VALUES[part](booking)}`)
    hash = Math.imul(hash ^ (char.codePointAt(0) ?? 0), 0x01000193);
  return hash;
}

/** The argument `seen` of a change by this user. */
export const marksOf = (bookings: readonly Booking[], user: string): number[] => [...new Set(
  bookings.flatMap((one) => setByOthers(one, user, PARTS).map((part) => markOf(one, part))),
)];

/**
 * Who has set one of these parts without the user having seen it. Null if that person was not
 * signed in, and undefined if there is nobody, or if the change has no argument `seen`.
 */
export function unseenHand(
  booking: Booking, user: string | null, seen: Seeing['seen'], parts: readonly Part[],
): string | null | undefined {
  const part = seen && setByOthers(booking, user, parts)
    .find((one) => !seen.includes(markOf(booking, one)));
  return part && booking.changedBy?.[part];
}
