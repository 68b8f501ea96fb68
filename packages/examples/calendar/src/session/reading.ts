/** Reads the rows of the calendar: bookings, rooms, people and notes for the user. */
import type { Conflict, ReadTx, Space } from '@oxbow/sdk';
import { textOf } from '@oxbow/sdk/text';
import { agendaIdOf } from '../agenda-id.js';
import type { There } from '../ics/matching.js';
import { distinctPeople, namerOf } from '../namesakes.js';
import { marksOf } from '../seen.js';
import { bookingsOfSeries, seriesOf } from '../series.js';
import type { calendar } from '../app.js';
import { LENGTH_MAX_MS, SERIES_MAX } from '../shapes.js';
import type {
  Booking, Cancelled, Engagement, HandOverNews, Moved, News, Person, Room,
} from '../shapes.js';
import { inTheWay } from '../slots.js';
import { isSameName } from '../starter.js';
import type { Clock } from '../time/clock.js';
import type { MissedDate, MovedBooking, Names } from './notices.js';

export type Calendar = typeof calendar;
export type Team = Space<Calendar>;
type Tx = ReadTx<Calendar>;

/**
 * Bookings that overlap the time from `from` up to `to`. No booking is longer than LENGTH_MAX_MS,
 * so we need not look further back than that.
 */
export const bookingsWithin = (tx: Tx, from: number, to: number): readonly Booking[] =>
  tx.booking
    .index('byStart')
    .between([from - LENGTH_MAX_MS], [to])
    .all()
    .filter((booking) => booking.end > from);

/** The meetings in a personal calendar that overlap the time from `from` up to `to`, in order. */
export const meetingsWithin = (tx: Tx, from: number, to: number): readonly Engagement[] =>
  tx.engagement
    .index('byStart')
    .between([from - LENGTH_MAX_MS], [to])
    .all()
    .filter(({ end }) => end > from);

/** The person's bookings without guests in that time, which no personal calendar lists. */
export const soloWithin = (tx: Tx, person: string, from: number, to: number): Engagement[] =>
  tx.booking
    .index('byPerson')
    .between([person, from - LENGTH_MAX_MS], [person, to])
    .all()
    .filter(({ end, people }) => end > from && people === undefined)
    .flatMap(({ id, start, end, by, title, room }) => {
      const place = tx.room.get(room)?.name;
      return place === undefined ? [] : { id, start, end, by, title, place };
    });

/**
 * Turns a meeting from a personal calendar into a booking, so that the search for free times can
 * treat both alike. The room stays empty, because the meeting may be in the room of another team.
 */
export const asBooking = (
  { place: _, ...meeting }: Engagement, people: readonly string[],
): Booking => ({ ...meeting, room: '', notes: '', createdAt: 0, people: [...people] });

/**
 * The bookings of the same series, whoever organises them, in order: from the given one on, or from
 * `now` on if that is earlier. Empty if the booking belongs to no series.
 */
export function seriesIn(tx: Tx, id: string, now: number): readonly Booking[] {
  const { seriesId, start } = tx.booking.get(id) ?? {};
  if (seriesId === undefined || start === undefined) return [];
  const dates = tx.booking.index('bySeries').get(seriesId);
  return dates.from([seriesId, Math.min(start, now)]).limit(SERIES_MAX).all();
}

/** Those of `seriesIn` that have the same organiser, and so can be changed together. */
export function changeableWith(tx: Tx, id: string, now: number): readonly Booking[] {
  const organiser = tx.booking.get(id)?.by;
  return seriesIn(tx, id, now).filter(({ by }) => by === organiser);
}

/** What an import compares its file with. */
export const thereIn = (team: Team): There => ({
  find: (id) => team.query((tx) => tx.booking.get(id) ?? tx.cancelledDate.get(id)),
  between: (from, to) => team.query((tx) => bookingsWithin(tx, from, to)),
  series: (id) => team.query((tx) => seriesOf(tx, id)),
  datesOf: (id) => team.query((tx) =>
    [...bookingsOfSeries(tx, id), ...tx.cancelledDate.index('bySeries').get(id).all()]),
});

/** The plain text of a booking's agenda, with a line for each paragraph. */
export const agendaOf = (tx: Tx, bookingId: string): string =>
  textOf(tx.agenda, agendaIdOf(bookingId)) ?? '';

const byName = (a: Room | Person, b: Room | Person): number => a.name.localeCompare(b.name);

export const allRooms = (tx: Tx): readonly Room[] => tx.room.all().toSorted(byName);
export const allPeople = (tx: Tx): readonly Person[] => distinctPeople(tx).sort(byName);

/**
 * If `me` is not among the people of this calendar, finds a name that differs from it only in
 * capital letters.
 */
export const knownAs = (tx: Tx, me: string): string | undefined =>
  tx.person.has(me) ? undefined : tx.person.all().find(({ id }) => isSameName(id, me))?.id;

/** Bookings of this person that others have cancelled, newest first. */
export const cancelledOf = (tx: Tx, person: string): readonly Cancelled[] =>
  tx.cancelled.index('byPerson').get(person).reverse().all();

/** Bookings of this person that others have moved, the latest move first. */
export const movedOf = (tx: Tx, person: string): readonly MovedBooking[] =>
  tx.moved.index('byPerson').get(person).reverse().all().flatMap((was) => {
    const booking = tx.booking.get(was.id);
    const near = bookingsWithin(tx, was.start, was.end);
    const blocker = inTheWay(near, { ...was, self: was.id });
    // Skip the note if the booking no longer exists. A server with an older version of the app may
    // have cancelled the booking and left the note.
    return booking === undefined ? [] : [{ was, booking, blocker }];
  });

/** The meetings in a personal calendar whose invitation the user has not read, in order. */
export const invitationsIn = (tx: Tx): readonly Engagement[] =>
  tx.engagement.index('byStart').all().filter(({ invitedBy }) => invitedBy !== undefined);

/** The unread news in a personal calendar, newest first. */
export const newsIn = (tx: Tx): readonly (News | HandOverNews)[] =>
  [...tx.news.all(), ...tx.handOver.all()].sort((a, b) => b.at - a.at);

/**
 * If the conflict is about a new series: the dates that could not be booked and are still not
 * booked. Undefined for other conflicts.
 */
export function missedOf(
  tx: Tx, conflict: Team['conflicts'][number],
): readonly MissedDate[] | undefined {
  const { outcome, effects } = conflict;
  const isShort = outcome.kind === 'merged' || outcome.kind === 'rejected';
  if (conflict.name !== 'bookSeries' || !isShort) return undefined;
  const { notes, bookings } = conflict.args;
  const code = outcome.kind === 'rejected' ? outcome.code : 'room-taken';
  const booked = new Set(effects.map(({ row }) => row?.['id']));
  return bookings.filter(({ id }) => !booked.has(id) && !tx.booking.has(id)).map((booking) => {
    const blocker = inTheWay(bookingsWithin(tx, booking.start, booking.end), booking);
    return { booking: { notes, ...booking }, code, blocker };
  });
}

export function namesOf(
  { team, own, me, decider }: { team: Team; own: Team; me: string; decider: Names['decider'] },
  clock: Clock,
): Names {
  return team.query((tx) => {
    return {
      me,
      decider,
      now: Date.now(),
      clock,
      rooms: tx.room.all(),
      personName: namerOf(tx),
      booking: (id: string) => team.query((now) => now.booking.get(id)),
      privateWords: (id: string) => own.query((now) => now.privateWords.get(id)),
      bookingIn: (slot) =>
        inTheWay(team.query((now) => bookingsWithin(now, slot.start, slot.end)), slot),
    };
  });
}

/**
 * Adds the people of the booking to the arguments of a mutation. The mutation also writes to their
 * personal calendars, and must name them in advance.
 */
export function withPeople<A extends { readonly id: string }>(
  team: Team, args: A,
): A & Pick<Booking, 'people'> {
  const people = team.query((tx) => tx.booking.get(args.id)?.people);
  return people === undefined ? args : { ...args, people: [...people] };
}

/**
 * Adds the argument `seen`. An earlier change of the user may yet be refused, so the marks cover
 * the confirmed bookings as well as those that the device shows.
 */
export function withSeen<A extends { readonly id: string } | { readonly ids: readonly string[] }>(
  { team, me }: { readonly team: Team; readonly me: string }, args: A,
): A & { seen: number[] } {
  const ids = 'ids' in args ? args.ids : [args.id];
  const bookings = (['tentative', 'committed'] as const)
    .flatMap((view) => team.query((tx) => ids.flatMap((id) => tx.booking.get(id) ?? []), { view }));
  return { ...args, seen: marksOf(bookings, me) };
}

export const noticeId = ({ id }: Conflict): string => `${id.replica}/${id.seq}`;
export const invitedId = ({ id }: Engagement): string => `invited ${id}`;
export const newsId = ({ id, at }: Pick<News, 'id' | 'at'>): string => `news ${id} ${at}`;
export const cancelledId = ({ id }: Pick<Cancelled, 'id'>): string => `cancelled ${id}`;
/**
 * The id contains the time of the move, so that another move of the same booking gives a new
 * notice.
 */
export const movedId = ({ id, movedAt }: Moved): string => `moved ${id} ${movedAt}`;
