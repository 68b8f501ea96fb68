/**
 * Turns the events of a calendar file into bookings: finds the room, gives each booking its id, and
 * splits long events into days. Each booking is a mutation of its own, so a taken room affects only
 * one booking and not the whole import.
 */
import {
  bookable, LENGTH_MAX_MS, LENGTH_MIN_MS, type BookInput, type InFile, type Room,
} from '../shapes.js';
import { matchOf, type Match } from './location.js';
import { nameOfEvent } from './private.js';
import type { CalendarEvent } from './read.js';
import { idOfUid, seriesOfUid } from './uid.js';
import { instantOf, wallAt, type Wall } from '../zone.js';

export interface PlanOptions {
  readonly rooms: readonly Room[];
  /**
   * The room for events whose location is not one of our rooms. If it is undefined, such events are
   * left out. Holidays and birthdays without a room are always left out.
   */
  readonly fallbackRoom: string | undefined;
  /** The user's answers for the locations that don't name one room for certain. */
  readonly chosenRooms?: ReadonlyMap<string, string>;
  readonly by: string;
  readonly localZone: string;
}

/**
 * Ids of bookings are hashes of the event, so that importing a file twice cannot book an event
 * twice. This is two hashes in the manner of FNV-1a, together 16 hexadecimal digits.
 */
function digest(text: string): string {
  let a = 0x811c9dc5;
  let b = 0x01000193;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    a = Math.imul(a ^ unit, 0x01000193);
    b = Math.imul(b ^ unit, 0x85ebca6b) + i;
  }
  return (a >>> 0).toString(16).padStart(8, '0') + (b >>> 0).toString(16).padStart(8, '0');
}

function nextMidnight(instant: number, localZone: string): number {
  const wall = wallAt(instant, localZone);
  const day = new Date(Date.UTC(wall.year, wall.month - 1, wall.day + 1));
  const midnight: Wall = {
    year: day.getUTCFullYear(),
    month: day.getUTCMonth() + 1,
    day: day.getUTCDate(),
    hour: 0,
    minute: 0,
    second: 0,
    isDate: true,
  };
  return instantOf(midnight, localZone);
}

const DAYS_MAX = 60;

/**
 * If an event is too long for one booking, splits it at each midnight. If the event begins only a
 * few minutes before midnight, the first part ends a little after midnight, because a booking has a
 * minimum length.
 */
export function days(
  start: number,
  end: number,
  localZone: string,
): { start: number; end: number }[] {
  if (end - start <= LENGTH_MAX_MS) return [{ start, end }];
  const parts: { start: number; end: number }[] = [];
  for (let from = start; from < end && parts.length < DAYS_MAX;) {
    const to = Math.min(end, Math.max(nextMidnight(from, localZone), from + LENGTH_MIN_MS));
    parts.push({ start: from, end: to });
    from = to;
  }
  return parts;
}

/** Shortens a text without splitting a surrogate pair: half an emoji is not a character. */
const cut = (text: string, unitsMax: number): string =>
  text.slice(0, unitsMax).replace(/[\uD800-\uDBFF]$/, '');

/** The room that a location names, or that the user has chosen for it. */
function placeOf(location: string, { rooms, chosenRooms }: PlanOptions): Match {
  const match = matchOf(location, rooms);
  if (match.kind !== 'unsure') return match;
  const room = match.rooms.find(({ id }) => id === chosenRooms?.get(location));
  return room === undefined ? match : { kind: 'sure', room };
}

/** True for a holiday or another event that needs no room and names none of our rooms. */
export const isLeftOut = ({ isNote, location }: CalendarEvent, rooms: readonly Room[]): boolean =>
  isNote && matchOf(location, rooms).kind === 'none';

/** A booking as the file describes it. The calendar may have it already. */
export interface Planned {
  readonly booking: BookInput;
  readonly inFile: InFile;
  /**
   * True until the user has said which room the location means. The event can update a booking that
   * exists, but must not be booked, because the room in `booking` is only a placeholder.
   */
  readonly isUnsure: boolean;
  /** The id that earlier versions of this calendar gave to the booking. It contained the time. */
  readonly formerId: string;
  /**
   * Set if the file changes one date of a series but does not contain the series. If this is the
   * first date, its booking has the id of the series, `id`. Whether it is the first date can be
   * seen from its original time, `original`.
   */
  readonly ofFirst: { readonly id: string; readonly original: number } | undefined;
  /** When the file was written. Only in files that this calendar has exported. */
  readonly writtenAt: number | undefined;
}

/**
 * The ids under which the calendar may have this event. They do not depend on its present time, so
 * an event that has moved in the file is still the same booking.
 */
function idsOf(event: CalendarEvent, start: number, part: number) {
  const { id, uid, original, isWithoutSeries } = event;
  const idOf = (...words: readonly unknown[]): string => `ics-${digest(words.join('\n'))}`;
  const named = nameOfEvent(event);
  const first = id ?? (original === undefined ? idOfUid(uid) : undefined);
  const own = part === 0 ? first : undefined;
  const repetition = original === undefined ? [] : [original];
  const day = part === 0 ? [] : [`+${part}`];
  const isAlone = isWithoutSeries === true && original !== undefined;
  return {
    id: own ?? idOf(named, ...repetition, ...day),
    formerId: idOf(named, start),
    ofFirst: isAlone ? { id: idOf(named, ...day), original } : undefined,
  };
}

/**
 * The bookings for these events. If the file contains an event twice, it is booked once. That
 * happens when the calendars of several people are merged into one file.
 */
export function planBookings(events: readonly CalendarEvent[], options: PlanOptions): Planned[] {
  const planned = events.flatMap((event) => {
    const parts = days(event.start, event.end, options.localZone);
    const place = placeOf(event.location, options);
    const named = place.kind === 'sure' ? place.room.id : undefined;
    const isUnsure = place.kind === 'unsure';
    const fallback = event.isNote ? undefined : options.fallbackRoom;
    const room = named ?? (isUnsure ? place.rooms[0]?.id : fallback);
    if (room === undefined) return [];
    const shared = event.series ?? (parts.length > 1 ? nameOfEvent(event) : undefined);
    return parts.map(({ start, end }, part): Planned => {
      const { id, ...otherIds } = idsOf(event, start, part);
      const { original = start, seriesEnd, every } = event;
      const inFile = {
        start,
        end,
        ...(parts.length === 1 && original !== start && original >= 0 && { original }),
        ...(parts.length === 1 && seriesEnd !== undefined && { seriesEnd }),
        ...(parts.length === 1 && every && { every }),
        ...(named === undefined ? {} : { room: named }),
        ...(event.changedAt === undefined ? {} : { changedAt: event.changedAt }),
        ...(event.unsaid?.includes('title') ? {} : { title: digest(event.title) }),
        ...(event.unsaid?.includes('notes') ? {} : { notes: digest(event.notes) }),
      };
      const booking = {
        id,
        room,
        ...bookable({ start, end }),
        title: cut(event.title, 200) || 'Untitled',
        notes: cut(event.notes, 4000),
        ...(event.isPrivate && { isPrivate: true }),
        by: options.by,
        ...(event.zone === undefined ? {} : { zone: event.zone }),
        ...(shared === undefined ? {} : { seriesId: seriesOfUid(shared) ?? `ics-${digest(shared)}` }),
        inFile,
      };
      return { booking, inFile, isUnsure, ...otherIds, writtenAt: event.writtenAt };
    });
  });
  return [...new Map(planned.map((each) => [each.booking.id, each])).values()];
}

/** The dates of each series in the plan, by the id of the series. */
export function bySeries(plan: readonly Planned[]): ReadonlyMap<string, readonly Planned[]> {
  const found = new Map<string, Planned[]>();
  for (const planned of plan) {
    const { seriesId } = planned.booking;
    if (seriesId !== undefined) found.set(seriesId, [...(found.get(seriesId) ?? []), planned]);
  }
  return found;
}
