/**
 * Compares a calendar file with the bookings that an earlier import of the same file has made, and
 * says what is left to do.
 *
 * If the file has changed an event since then, the booking follows the change. If the file has
 * dropped a date of a series, its booking is cancelled. What somebody has changed in this calendar
 * stays, as long as the file still says the same as before, and what they have cancelled stays
 * cancelled. A file never changes a colleague's booking. The user is told of each booking that
 * stays although the file disagrees with it.
 */
import { dueOf, endOf, everyOf } from '../series.js';
import {
  isSameSlot, PRIVATE_TITLE, WordsInFile, type Booking, type BookInput, type EditInput,
  type Relocation, type Series, type SeriesEnd, type Slot,
} from '../shapes.js';
import {
  foundById, isBooking, matchesOf, startInFile, type Entry, type There,
} from './matching.js';
import { bySeries, type Planned } from './plan.js';
import type { Window } from './recurrence.js';

/** What an import would change in the calendar. */
export interface Todo {
  /** New bookings. */
  readonly fresh: readonly BookInput[];
  /**
   * In the order in which they must run: a booking leaves its place before another one takes that
   * place. If two bookings want to swap places, one of them cannot move and stays.
   */
  readonly moves: readonly Relocation[];
  readonly ends: readonly MovedEnd[];
  /** New titles and notes. */
  readonly edits: readonly EditInput[];
  /** The ids of the bookings to cancel. */
  readonly gone: readonly string[];
  /** How many events of the file are booked already, at the time and in the room that it says. */
  readonly known: number;
  readonly differing: readonly Difference[];
  /** The events of the file whose booking somebody has cancelled here, under the id that it had. */
  readonly cancelledHere: readonly BookInput[];
}

/** A series that the file has moved. `ids` are its moving dates. Without `end`, its end stays. */
interface MovedEnd {
  readonly ids: readonly string[];
  readonly series: Series;
  readonly end?: SeriesEnd;
}

/** A booking that stays as it is, although the file has it in another place or no longer at all. */
export interface Difference {
  readonly booking: Booking;
  /** Undefined if the file has cancelled or dropped the event. */
  readonly inFile: Slot | undefined;
}

/** What the file says besides the bookings that it contains. */
export interface FileFacts {
  /**
   * In this time, we know all dates on which the file's events repeat. So if we have booked one of
   * these events for another date in this time, that date has been removed from the file. Undefined
   * if a part of the file could not be read, because the missing date may be in that part.
   */
  readonly whole: Window | undefined;
  /** The events that the file marks as cancelled. */
  readonly calledOff: readonly Planned[];
}

export function todoOf(
  plan: readonly Planned[], there: There, { whole, calledOff }: FileFacts,
): Todo {
  const matches = matchesOf(plan, there, whole);
  const taken = new Set([...matches.values()].map(({ id }) => id));
  const unmet: Planned[] = [];
  const cancelledHere: BookInput[] = [];
  const moves: Relocation[] = [];
  const edits: EditInput[] = [];
  const elsewhere: Difference[] = [];
  for (const planned of plan) {
    const before = matches.get(planned);
    if (before === undefined) unmet.push(planned);
    else if (!isBooking(before)) cancelledHere.push({ ...planned.booking, id: before.id });
    else {
      const [move] = moveOf(planned, before);
      if (move !== undefined && hasMoved(planned, before)) moves.push(move);
      else if (move !== undefined) elsewhere.push({ booking: before, inFile: move });
      edits.push(...editOf(planned, before));
    }
  }
  const user = (plan[0] ?? calledOff[0])?.booking.by;
  const dropped = whole ? goneOf(plan, there.between(whole.from, whole.to), taken) : [];
  const off = [...new Map([...dropped, ...offOf(calledOff, there, taken)]
    .map((booking) => [booking.id, booking])).values()];
  const ofOthers = off.filter(({ by }) => by !== user)
    .map((booking) => ({ booking, inFile: undefined }));
  const changed = new Set([...moves, ...edits, ...elsewhere.map(({ booking }) => booking)]
    .map(({ id }) => id));
  const ends = endsOf(matches, new Set(moves.map(({ id }) => id)), there);
  return {
    fresh: numbered(unmet, ends, there), moves: inOrder(moves, there), ends, edits,
    gone: off.filter(({ by }) => by === user).map(({ id }) => id),
    known: plan.length - unmet.length - cancelledHere.length - changed.size,
    differing: [...elsewhere, ...ofOthers],
    cancelledHere,
  };
}

/**
 * The end of a series follows a new rule in the file, unless its last date stays where it is.
 * `moved` has the ids of the bookings that follow the file.
 */
function endsOf(
  matches: ReadonlyMap<Planned, Entry>, moved: ReadonlySet<string>, there: There,
): MovedEnd[] {
  return [...bySeries([...matches.keys()])].flatMap(([seriesId, dates]): MovedEnd[] => {
    const moving = dates.flatMap((planned) => {
      const entry = matches.get(planned);
      if (entry === undefined || !moved.has(entry.id)) return [];
      const isRetimed = dueOf(planned.booking) !== (entry.inFile?.original ?? startInFile(entry));
      return isRetimed || planned.inFile.original === undefined ? { id: entry.id, isRetimed } : [];
    });
    const ids = moving.map(({ id }) => id);
    const series = there.series(seriesId);
    const last = there.datesOf(seriesId).toSorted((a, b) => dueOf(a) - dueOf(b)).at(-1);
    if (series === undefined || last === undefined) return [];
    const planned = dates.find((date) => matches.get(date)?.id === last.id);
    const isStaying = planned === undefined || (isBooking(last) && !moved.has(last.id))
      || !moving.some(({ isRetimed }) => isRetimed);
    if (isStaying) return ids.length > 1 ? [{ ids, series }] : [];
    const every = everyOf(planned.booking);
    return [{ ids, series, end: { last: endOf(planned.booking), ...(every && { every }) } }];
  });
}

/**
 * Numbers the dates that lengthen their series. If another device imports a different version of
 * the file at the same time, their ids differ, and only the numbers show that they are the same.
 */
function numbered(plan: readonly Planned[], ends: readonly MovedEnd[], there: There): BookInput[] {
  const inTurn = new Map([...bySeries(plan)].map(([seriesId, planned]) => {
    const series = there.series(seriesId);
    const last = (ends.find((moved) => moved.series.id === seriesId)?.end ?? series)?.last ?? -1;
    let number = series?.count ?? 0;
    const dates = planned.map(({ booking }) => booking).sort((a, b) => dueOf(a) - dueOf(b))
      .map((date) => (dueOf(date) > last ? { ...date, number: ++number } : date));
    return [planned[0], dates];
  }));
  // A series keeps its place in the file, which decides between two events that want one room.
  return plan.flatMap((planned) =>
    (planned.booking.seriesId === undefined ? planned.booking : inTurn.get(planned) ?? []));
}

/**
 * When the booking was last changed, as far as we know. The file is followed only if its own change
 * is later.
 */
const changeOf = ({ inFile, changedAt, createdAt }: Booking): number =>
  inFile?.changedAt ?? changedAt ?? createdAt;

/**
 * The bookings that the file has dropped: it has their series, changed later than the booking, but
 * no longer their date. Another calendar can't have dropped the dates of an extension made here.
 *
 * A file that this calendar has exported lists all bookings of that moment. It does not say when a
 * missing one was cancelled, so the time of the export counts as the time of the change.
 */
function goneOf(
  plan: readonly Planned[], standing: readonly Booking[], taken: ReadonlySet<string>,
): Booking[] {
  const changes = new Map<string | undefined, number>();
  for (const { booking: { seriesId }, inFile, writtenAt } of plan) {
    const changedAt = writtenAt ?? inFile.changedAt ?? 0;
    changes.set(seriesId, Math.max(changedAt, changes.get(seriesId) ?? 0));
  }
  const foreign = new Set(plan.filter(({ writtenAt }) => writtenAt === undefined)
    .map(({ booking }) => booking.seriesId));
  const isAddedHere = ({ repeats, seriesId }: Booking): boolean =>
    repeats !== undefined && foreign.has(seriesId);
  return standing.filter((each) => each.seriesId !== undefined && !taken.has(each.id)
    && !isAddedHere(each) && (changes.get(each.seriesId) ?? 0) > changeOf(each));
}

/**
 * The bookings that the file marks as cancelled, unless the file is older than the one that was
 * imported before.
 */
function offOf(
  calledOff: readonly Planned[], there: There, taken: ReadonlySet<string>,
): Booking[] {
  return calledOff.flatMap((planned) => {
    const { changedAt } = planned.inFile;
    const standing = foundById(planned, there);
    if (standing === undefined || !isBooking(standing) || taken.has(standing.id)) return [];
    const isOlder = changedAt !== undefined && changedAt < (standing.inFile?.changedAt ?? 0);
    return isOlder ? [] : [standing];
  });
}

/**
 * A file changes only the user's own bookings, and only if the file is not older than the last one
 * that was imported. A file that this calendar has exported must not be older than the last change
 * made here, either.
 */
function isFollowed({ booking, inFile, writtenAt }: Planned, standing: Booking): boolean {
  const { changedAt } = inFile;
  const changedHere = writtenAt === undefined ? undefined : standing.changedAt;
  const isOlder = changedAt !== undefined
    && changedAt < (changedHere ?? standing.inFile?.changedAt ?? 0);
  return standing.by === booking.by && !isOlder;
}

/** True if the file now has the event at another time or in another room than before. */
function hasMoved(planned: Planned, standing: Booking): boolean {
  const { inFile: was } = standing;
  const { start, end, room = was?.room, changedAt = 0 } = planned.inFile;
  if (!isFollowed(planned, standing)) return false;
  // Earlier versions of this calendar did not store what the file said, so there is nothing to
  // compare with. Follow the file if it was changed later than the booking.
  if (was === undefined) return changedAt > changeOf(standing);
  return start !== was.start || end !== was.end || room !== was.room;
}

/** The new title and notes, if the file words them differently than before. */
function editOf(planned: Planned, standing: Booking): EditInput[] {
  const { booking, inFile } = planned;
  const { inFile: was } = standing;
  // Only its organiser makes a private booking public again, and never a file.
  if (standing.isPrivate) return [];
  // A file with one changed date may lack the mark that has made its series private.
  if (planned.ofFirst !== undefined && standing.title === PRIVATE_TITLE) return [];
  const isNew = (name: 'title' | 'notes'): boolean => {
    if (inFile[name] === undefined) return false;
    if (booking[name].trim() === standing[name].trim()) return false;
    // An earlier version did not store this text. As in `hasMoved`, the later change counts.
    if (was?.[name] === undefined) return (inFile.changedAt ?? 0) > changeOf(standing);
    return inFile[name] !== was[name];
  };
  if (!isFollowed(planned, standing) || !(isNew('title') || isNew('notes'))) return [];
  return [{
    id: standing.id,
    ...(isNew('title') ? { title: booking.title } : {}),
    ...(isNew('notes') ? { notes: booking.notes } : {}),
    ...(booking.isPrivate && { isPrivate: true }),
    // Store only what the file says about the title and the notes. Its time and room are stored by
    // `move`.
    inFile: WordsInFile.parse(inFile),
  }];
}

function moveOf({ booking: { start, end }, inFile }: Planned, standing: Booking): Relocation[] {
  const { room = standing.room } = inFile;
  const to = { id: standing.id, room, start, end, inFile };
  return isSameSlot(to, standing) ? [] : [to];
}

function inOrder(moves: readonly Relocation[], { between }: There): Relocation[] {
  const byId = new Map(moves.map((move) => [move.id, move]));
  const ordered: Relocation[] = [];
  const asked = new Set<Relocation>();
  const add = (move: Relocation): void => {
    if (asked.has(move)) return;
    asked.add(move);
    for (const { id, room } of between(move.start, move.end)) {
      const inTheWay = room === move.room ? byId.get(id) : undefined;
      if (inTheWay !== undefined) add(inTheWay);
    }
    ordered.push(move);
  };
  moves.forEach(add);
  return ordered;
}
