/**
 * Calculates what the import of a file would change, so that the dialog can show it before anything
 * is booked.
 */
import type { Room } from '../shapes.js';
import { todoOf, type Todo } from './again.js';
import { matchOf } from './location.js';
import type { There } from './matching.js';
import { planBookings, type PlanOptions } from './plan.js';
import type { CalendarEvent, ReadResult } from './read.js';
import type { Window } from './recurrence.js';

export interface ImportOptions extends PlanOptions {
  readonly there: There;
  /** In this time, we know all dates on which the file's events repeat (see `FileFacts`). */
  readonly whole: Window | undefined;
  /** True if the user wants the events back whose bookings were cancelled here. */
  readonly isRestoring?: boolean;
}

/** A location that doesn't name one room for certain. */
export interface RoomQuestion {
  readonly location: string;
  readonly rooms: readonly Room[];
}

export function roomQuestionsOf(
  events: readonly CalendarEvent[], rooms: readonly Room[],
): RoomQuestion[] {
  const locations = new Set(events.map(({ location }) => location));
  return [...locations].flatMap((location) => {
    const match = matchOf(location, rooms);
    return match.kind === 'unsure' ? { location, rooms: match.rooms } : [];
  });
}

export interface Importing {
  readonly todo: Todo;
  /** How many bookings the file has, including those that were imported before. */
  readonly count: number;
  /** How many bookings are left out until the user chooses a room for them. */
  readonly roomless: number;
}

export function importingOf(
  { events, calledOff }: Pick<ReadResult, 'events' | 'calledOff'>, options: ImportOptions,
): Importing {
  const { rooms, fallbackRoom, there, whole } = options;
  // An earlier import may have booked events in a room that the user chose at that time. Assume any
  // room here, so that we find these bookings again and update them.
  const placing = { ...options, fallbackRoom: fallbackRoom ?? rooms[0]?.id };
  const plan = planBookings(events, placing);
  const todo = todoOf(plan, there, { whole, calledOff: planBookings(calledOff, placing) });
  const unsure = new Set(plan.filter(({ isUnsure }) => isUnsure).map(({ inFile }) => inFile));
  const wanted = options.isRestoring ? [...todo.cancelledHere, ...todo.fresh] : todo.fresh;
  const fresh = wanted.filter(({ inFile }) =>
    inFile !== undefined && !unsure.has(inFile) && (fallbackRoom ?? inFile.room) !== undefined);
  const roomless = wanted.length - fresh.length;
  return { todo: { ...todo, fresh }, count: plan.length - roomless, roomless };
}
