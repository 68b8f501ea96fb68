/**
 * Compares a calendar file with the bookings that an earlier import of the same file has made, and
 * says what is left to do.
 *
 * If the file has changed an event since then, the booking follows the change. If the file has
 * dropped a date of a series, its booking is cancelled. What somebody has changed in this calendar
 * stays, as long as the file still says the same as before. A file never changes a colleague's
 * booking. The user is told of each booking that stays although the file disagrees with it.
 */
import {
  isSameSlot, PRIVATE_TITLE, WordsInFile, type Booking, type BookInput, type EditInput,
  type Relocation, type Slot,
} from '../shapes.js';
import type { Planned } from './plan.js';
import type { Window } from './recurrence.js';

/** Looks up bookings that are in the calendar now. */
export interface There {
  find(id: string): Booking | undefined;
  between(from: number, to: number): readonly Booking[];
}

/** What an import would change in the calendar. */
export interface Todo {
  /** New bookings. */
  readonly fresh: readonly BookInput[];
  /**
   * In the order in which they must run: a booking leaves its place before another one takes that
   * place. If two bookings want to swap places, one of them cannot move and stays.
   */
  readonly moves: readonly Relocation[];
  /** New titles and notes. */
  readonly edits: readonly EditInput[];
  /** The ids of the bookings to cancel. */
  readonly gone: readonly string[];
  /** How many events of the file are booked already, at the time and in the room that it says. */
  readonly known: number;
  readonly differing: readonly Difference[];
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
  const known = knownOf(plan, there);
  const taken = new Set([...known.values()].map(({ id }) => id));
  const unmet: Planned[] = [];
  const moves: Relocation[] = [];
  const edits: EditInput[] = [];
  const elsewhere: Difference[] = [];
  for (const planned of plan) {
    const standing = known.get(planned);
    const before = standing ?? retimed(planned, there, taken);
    if (before === undefined) {
      unmet.push(planned);
      continue;
    }
    taken.add(before.id);
    const [move] = moveOf(planned, before);
    if (move !== undefined && hasMoved(planned, before)) moves.push(move);
    else if (move !== undefined) elsewhere.push({ booking: before, inFile: move });
    edits.push(...editOf(planned, before));
  }
  const user = (plan[0] ?? calledOff[0])?.booking.by;
  const isOwn = ({ by }: Booking): boolean => by === user;
  const dropped = whole ? goneOf(plan, there.between(whole.from, whole.to), taken) : [];
  const gone = dropped.filter(isOwn);
  const fresh: BookInput[] = [];
  for (const planned of unmet) {
    const at = gone.findIndex((each) => isOfWeek(planned.booking, each));
    if (at < 0) fresh.push(planned.booking);
    else for (const before of gone.splice(at, 1)) moves.push(...moveOf(planned, before));
  }
  const cancelled = offOf(calledOff, there, taken);
  const off = new Set([...gone, ...cancelled.filter(isOwn)].map(({ id }) => id));
  const ofOthers = new Map([...dropped, ...cancelled].filter((booking) => !isOwn(booking))
    .map((booking) => [booking.id, { booking, inFile: undefined }]));
  const changed = new Set([...moves, ...edits, ...elsewhere.map(({ booking }) => booking)]
    .map(({ id }) => id));
  return {
    fresh, moves: inOrder(moves, there), edits, gone: [...off],
    known: plan.length - fresh.length - changed.size,
    differing: [...elsewhere, ...ofOthers.values()],
  };
}

/**
 * Some files change one date of a series and do not contain the series. If that is the first date,
 * its booking has the id of the series. Returns that booking.
 */
function firstDate({ ofFirst }: Planned, { find }: There): Booking | undefined {
  const first = ofFirst && find(ofFirst.id);
  return first?.inFile?.start === ofFirst?.original ? first : undefined;
}

function knownOf(plan: readonly Planned[], there: There): ReadonlyMap<Planned, Booking> {
  const { find } = there;
  const ids = new Set(plan.map(({ booking }) => booking.id));
  const known = new Map<Planned, Booking>();
  for (const planned of plan) {
    const { booking: { id }, formerId } = planned;
    const standing = find(id) ?? firstDate(planned, there)
      ?? (ids.has(formerId) ? undefined : find(formerId));
    if (standing !== undefined) known.set(planned, standing);
  }
  return known;
}

const HALF_DAY_MS = 12 * 3_600_000;

/**
 * Finds the booking of an occurrence after the file has changed the hour of its whole series. An
 * occurrence is identified by its original time, so after such a change all of them look new.
 *
 * The right booking belongs to the same series, is less than half a day away, and is no longer in
 * the file at its old time. If a booking begins at exactly the new time, it is the right one, even
 * if somebody else has booked it.
 */
function retimed(
  { booking }: Planned, { between }: There, taken: ReadonlySet<string>,
): Booking | undefined {
  const { seriesId, by, start } = booking;
  if (seriesId === undefined) return undefined;
  const near = between(start - HALF_DAY_MS, start + HALF_DAY_MS)
    .filter((each) => each.seriesId === seriesId && !taken.has(each.id));
  return near.find((each) => each.start === start)
    ?? near.find((each) => each.by === by && Math.abs(each.start - start) < HALF_DAY_MS);
}

/**
 * When the booking was last changed, as far as we know. The file is followed only if its own change
 * is later.
 */
const changeOf = ({ inFile, changedAt, createdAt }: Booking): number =>
  inFile?.changedAt ?? changedAt ?? createdAt;

/**
 * The bookings that the file has dropped: it has their series, changed later than the booking, but
 * no longer their date.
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
  return standing.filter((each) => each.seriesId !== undefined && !taken.has(each.id)
    && (changes.get(each.seriesId) ?? 0) > changeOf(each));
}

/**
 * The bookings that the file marks as cancelled, unless the file is older than the one that was
 * imported before.
 */
function offOf(
  calledOff: readonly Planned[], there: There, taken: ReadonlySet<string>,
): Booking[] {
  return calledOff.flatMap((planned) => {
    const { booking, formerId, inFile: { changedAt } } = planned;
    const standing =
      there.find(booking.id) ?? firstDate(planned, there) ?? there.find(formerId);
    if (standing === undefined || taken.has(standing.id)) return [];
    const isOlder = changedAt !== undefined && changedAt < (standing.inFile?.changedAt ?? 0);
    return isOlder ? [] : [standing];
  });
}

const HALF_WEEK_MS = 7 * HALF_DAY_MS;

/**
 * If a series moves to another day of the week, each date stays within half a week of its old
 * place. True if `before` can be the old booking of this date.
 */
const isOfWeek = (booking: BookInput, before: Booking): boolean =>
  before.seriesId === booking.seriesId && Math.abs(before.start - booking.start) < HALF_WEEK_MS;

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
