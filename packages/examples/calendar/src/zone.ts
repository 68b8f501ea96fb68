/**
 * Converts between instants and the local time of a zone. The platform (`Intl`) gives the local
 * time of an instant, so the page needs no tables. The other direction is missing there, and is
 * easily done wrong. A local time may stand for no instant, because the clocks went forward, or for
 * two, because they went back. A zone may even skip a whole day (Pacific/Apia, 30 December 2011).
 */

/**
 * A local time, as a clock and a calendar on the wall show it. Months count from 1. For a date
 * without a time, `isDate` is true and the time is zero.
 */
export interface Wall {
  readonly year: number;
  readonly month: number;
  readonly day: number;
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
  readonly isDate: boolean;
}

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/**
 * Reads a local time as if it were UTC, to calculate with it. `Date.UTC` would not do: it takes the
 * years 0 to 99 for 1900 to 1999.
 */
export function asIfUtc(w: Omit<Wall, 'isDate'>): number {
  const at = new Date(0);
  at.setUTCFullYear(w.year, w.month - 1, w.day);
  return at.setUTCHours(w.hour, w.minute, w.second);
}

export function wallOfUtc(ms: number): Wall {
  const at = new Date(ms);
  return {
    year: at.getUTCFullYear(),
    month: at.getUTCMonth() + 1,
    day: at.getUTCDate(),
    hour: at.getUTCHours(),
    minute: at.getUTCMinutes(),
    second: at.getUTCSeconds(),
    isDate: false,
  };
}

const formatters = new Map<string, Intl.DateTimeFormat>();

/** Throws `RangeError` if the platform does not know the zone. */
function formatterOf(zone: string): Intl.DateTimeFormat {
  const known = formatters.get(zone);
  if (known !== undefined) return known;
  const made = new Intl.DateTimeFormat('en-US', {
    timeZone: zone,
    calendar: 'gregory',
    numberingSystem: 'latn',
    hourCycle: 'h23',
    year: 'numeric',
    month: 'numeric',
    day: 'numeric',
    hour: 'numeric',
    minute: 'numeric',
    second: 'numeric',
  });
  formatters.set(zone, made);
  return made;
}

export function isZone(name: string): boolean {
  try {
    formatterOf(name);
    return true;
  } catch {
    // The platform throws if it does not know the zone. It has no other way to ask.
    return false;
  }
}

/** A zone may have several names: older programs call Asia/Kolkata Asia/Calcutta. */
export function isSameZone(a: string, b: string): boolean {
  if (a === b) return true;
  const canonical = (name: string): string => formatterOf(name).resolvedOptions().timeZone;
  return isZone(a) && isZone(b) && canonical(a) === canonical(b);
}

function measuredOffset(instant: number, zone: string): number {
  const second = Math.floor(instant / 1000) * 1000;
  const fields = new Map(formatterOf(zone).formatToParts(second).map((p) => [p.type, p.value]));
  const field = (type: Intl.DateTimeFormatPartTypes): number => Number(fields.get(type) ?? 0);
  const shown = asIfUtc({
    year: field('year'), month: field('month'), day: field('day'),
    hour: field('hour'), minute: field('minute'), second: field('second'),
  });
  return shown - second;
}

/**
 * Asking the platform is slow. Since 1973 all clock changes have taken place at a full quarter of
 * an hour in UTC, so we ask only once for each quarter of an hour.
 */
const QUARTER_MS = 15 * 60_000;
const QUARTERS_SINCE = Date.UTC(1973, 0, 1);
const KNOWN_MAX = 20_000;
const known = new Map<string, Map<number, number>>();

/** What the zone adds to UTC at an instant, in ms. */
export function offsetAt(instant: number, zone: string): number {
  if (instant < QUARTERS_SINCE) return measuredOffset(instant, zone);
  const quarter = Math.floor(instant / QUARTER_MS);
  let offsets = known.get(zone);
  if (offsets === undefined || offsets.size > KNOWN_MAX) known.set(zone, (offsets = new Map()));
  let offset = offsets.get(quarter);
  if (offset === undefined) offsets.set(quarter, (offset = measuredOffset(instant, zone)));
  return offset;
}

/** The local time in a zone at an instant. */
export const wallAt = (instant: number, zone: string): Wall =>
  wallOfUtc(instant + offsetAt(instant, zone));

/** Returns the offset of the local time from UTC at an instant, in ms. */
export type Offsets = (instant: number) => number;

function instantsBy(wall: Wall, offsetOf: Offsets): readonly number[] {
  const shown = asIfUtc(wall);
  const offsets = new Set([offsetOf(shown - DAY_MS), offsetOf(shown + DAY_MS)]);
  return [...offsets]
    .map((offset) => shown - offset)
    .filter((instant) => instant + offsetOf(instant) === shown)
    .sort((a, b) => a - b);
}

/**
 * All instants at which the clocks of the zone show this time, in order. There may be one, none or
 * two.
 */
export const instantsOf = (wall: Wall, zone: string): readonly number[] =>
  instantsBy(wall, (instant) => offsetAt(instant, zone));

/**
 * Gives one instant for every local time: the first one if there are two. If the clocks skip this
 * time, it is read with the offset from before the change, so it moves forward as far as the clocks
 * did (RFC 5545 §3.3.5).
 */
export function instantBy(wall: Wall, offsetOf: Offsets): number {
  const [first] = instantsBy(wall, offsetOf);
  if (first !== undefined) return first;
  const shown = asIfUtc(wall);
  return shown - offsetOf(shown - DAY_MS);
}

export const instantOf = (wall: Wall, zone: string): number =>
  instantBy(wall, (instant) => offsetAt(instant, zone));

export interface Span {
  readonly start: number;
  readonly end: number;
}

/** The whole day that contains this local time. It has 23, 24 or 25 hours. */
export function dayOf(wall: Wall, zone: string): Span {
  const midnight = asIfUtc({ ...wall, hour: 0, minute: 0, second: 0 });
  const at = (shown: number): number => instantOf(wallOfUtc(shown), zone);
  return { start: at(midnight), end: at(midnight + DAY_MS) };
}

export function fillsDay({ start, end }: Span, zone: string): boolean {
  const day = dayOf(wallAt(start, zone), zone);
  return day.start === start && day.end === end;
}

/**
 * A span that begins at `start` and is as long as `like`. If `like` is a whole day, the result is a
 * whole day, too, however many hours it has.
 */
export function spanAt(start: number, like: Span, zone: string): Span {
  if (fillsDay(like, zone)) return dayOf(wallAt(start, zone), zone);
  return { start, end: start + like.end - like.start };
}

/** A clock change. `before` and `after` are the offsets from UTC in ms. */
export interface Change {
  /** The first instant with the new offset. */
  readonly at: number;
  readonly before: number;
  readonly after: number;
}

/** All clock changes of the zone after `from` and up to `to`, in order. */
export function changesIn(zone: string, from: number, to: number): readonly Change[] {
  const found: Change[] = [];
  // Comparing the offsets twice a day finds every change: two changes that cancel each other have
  // always been weeks apart.
  for (let start = from; start < to; start += DAY_MS / 2) {
    const end = Math.min(start + DAY_MS / 2, to);
    const [before, after] = [offsetAt(start, zone), offsetAt(end, zone)];
    if (before === after) continue;
    let [low, high] = [start, end];
    while (high - low > 1000) {
      const middle = Math.floor((low + high) / 2000) * 1000;
      if (middle <= low) break;
      if (offsetAt(middle, zone) === before) low = middle;
      else high = middle;
    }
    found.push({ at: high, before, after });
  }
  return found;
}
