/**
 * Lists the dates of a series within a limited time: those of its rules and the extra dates. The
 * exceptions are only marked, because the series may end with one.
 */
import { SERIES_MAX } from '../shapes.js';
import { wallOfUtc, type Wall } from '../zone.js';
import { instantOf, type Moment, type ParsedEvent } from './event.js';
import { datesOfRule, dayOfUtc, dayOfWall, type Rule, type Window } from './rrule.js';
import type { Length } from './times.js';
import { utc, type Zone } from './zones.js';

export type { Window };

export interface Span {
  readonly start: number;
  readonly end: number;
}

export interface Occurrence extends Moment {
  readonly start: number;
  readonly length: Length;
  /** True if EXDATE excludes this date. */
  readonly isExcepted?: boolean;
}

/** The day that an exception names, as midnight in UTC. */
const dayOf = ({ wall, zone }: Moment): number =>
  !wall.isDate && zone === utc ? dayOfUtc(wall) : dayOfWall(wall);

/**
 * The start of the date that RECURRENCE-ID names. In a series of whole days only the day counts,
 * because Exchange writes midnight in the organiser's zone. Some files give only the day even if
 * the date has a time.
 */
export function originalStart(replaces: Moment, first: Moment | undefined): number {
  if (first === undefined || !(replaces.wall.isDate || first.wall.isDate))
    return instantOf(replaces);
  const { year, month, day } = wallOfUtc(dayOf(replaces));
  return first.zone({ ...first.wall, year, month, day });
}

/**
 * Returns a function that says whether EXDATE excludes an occurrence. An EXDATE without a time
 * excludes everything that begins on that day.
 */
function exceptions(except: readonly Moment[]): (occurrence: Occurrence) => boolean {
  const instants = new Set(except.map(instantOf));
  const days = new Set(except.map(dayOf));
  const wholeDays = new Set(except.filter(({ wall }) => wall.isDate).map(dayOf));
  return ({ start, wall }) => wall.isDate
    ? days.has(dayOfWall(wall))
    : instants.has(start) || wholeDays.has(dayOfWall(wall));
}

/** All dates of the series, in order of time. Throws if a rule gives too many of them. */
export function occurrences(event: ParsedEvent, window: Window): Occurrence[] {
  const { start: first, length, rules, exceptRules, extra, except } = event;
  const found = new Map<number, Occurrence>();
  const add = (moment: Moment, ownLength: Length = length): void => {
    const { wall, zone } = moment;
    const start = instantOf(moment);
    if (start >= window.from && start < window.to)
      found.set(start, { wall, zone, start, length: ownLength });
  };
  const datesOf = (rule: Rule): Wall[] => datesOfRule(rule, first.wall, first.zone, window);
  // The start takes place even if it does not match the rule, and COUNT does not include it then.
  // RFC 5545 §3.8.5.3 leaves this open; we do what Google does.
  add(first);
  for (const rule of rules) for (const wall of datesOf(rule)) add({ wall, zone: first.zone });
  for (const date of extra) add(date, date.length);
  for (const rule of exceptRules) for (const wall of datesOf(rule)) found.delete(first.zone(wall));
  if (found.size > SERIES_MAX)
    throw new Error(`it repeats more than ${SERIES_MAX} times`);
  const isExcepted = exceptions(except);
  return [...found.values()]
    .map((occurrence) => ({ ...occurrence, isExcepted: isExcepted(occurrence) }))
    .sort((a, b) => a.start - b.start);
}

export function endOf(wall: Wall, zone: Zone, length: Length): number {
  if (length.days === 0) return zone(wall) + length.ms;
  const later = new Date(Date.UTC(wall.year, wall.month - 1, wall.day + length.days));
  const shifted: Wall = {
    ...wall,
    year: later.getUTCFullYear(),
    month: later.getUTCMonth() + 1,
    day: later.getUTCDate(),
  };
  return zone(shifted) + length.ms;
}

export const isSeries = (event: ParsedEvent): boolean =>
  event.rules.length + event.extra.length > 0;
