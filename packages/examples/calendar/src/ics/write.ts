/**
 * Writes bookings to an .ics file that other calendars can read, together with the rules of their
 * time zones (RFC 5545 §3.6.5).
 */
import ICAL from 'ical.js';
import { seriesOf } from './series.js';
import { uidOf } from './uid.js';
import { clean, isNamed, timedEventOf, type Exported } from './written-event.js';
import { zoneRules } from './zone-rules.js';

// A line has at most 75 bytes (RFC 5545 §3.1). The library does not count the blank of a fold.
ICAL.foldLength = 74;

/** About the file: the name of the calendar, and when the file is written. */
export interface About {
  readonly name: string;
  readonly writtenAt: number;
  /** Set for a feed: after how many minutes a subscriber should fetch it again. */
  readonly refreshMinutes?: number;
}

/**
 * The dates of a series belong together, and each other booking is alone. There is one exception.
 * If another calendar has made a single booking repeat, the new dates have its id as their
 * `seriesId`, and belong together with it.
 */
function bySeries(bookings: readonly Exported[]): ReadonlyMap<string, readonly Exported[]> {
  const found = new Map<string, Exported[]>();
  for (const booking of bookings) {
    const { seriesId: id = booking.id } = booking;
    found.set(id, [...(found.get(id) ?? []), booking]);
  }
  return found;
}

/**
 * One private date makes its whole series private for an import (private.ts). So the private dates
 * of an otherwise public series are written as events of their own.
 */
function eventsOf(id: string, dates: readonly Exported[], at: number): ICAL.Component[] {
  const alone = (date: Exported): ICAL.Component => timedEventOf(date, { uid: uidOf(date.id), at });
  if (dates.every(({ seriesId }) => seriesId === undefined)) return dates.map(alone);
  const open = dates.filter(({ isPrivate }) => !isPrivate);
  if (open.length === 0) return seriesOf(id, dates, at);
  return [...seriesOf(id, open, at), ...dates.filter(({ isPrivate }) => isPrivate).map(alone)];
}

/** `bookings` must be in order of time. */
export function writeCalendar(
  { name, writtenAt, refreshMinutes }: About,
  bookings: readonly Exported[],
): string {
  const root = new ICAL.Component('vcalendar');
  root.addPropertyWithValue('version', '2.0');
  root.addPropertyWithValue('prodid', '-//Oxbow//Calendar//EN');
  root.addPropertyWithValue('calscale', 'GREGORIAN');
  // The library escapes nothing in a property that it does not know.
  root.addPropertyWithValue('x-wr-calname', clean(name).replace(/[\\,;]/g, '\\$&').replaceAll('\n', '\\n'));
  if (refreshMinutes !== undefined) {
    // RFC 7986 §5.7 defines the first property, and Outlook reads the second.
    const interval = `PT${refreshMinutes}M`;
    root.addPropertyWithValue('refresh-interval', interval).setParameter('value', 'DURATION');
    root.addPropertyWithValue('x-published-ttl', interval);
  }
  for (const zone of new Set(bookings.map((b) => b.zone).filter(isNamed))) {
    const times = bookings.filter((b) => b.zone === zone).flatMap((b) => [b.start, b.end]);
    root.addSubcomponent(zoneRules(zone, times));
  }
  for (const [id, dates] of bySeries(bookings))
    for (const event of eventsOf(id, dates, writtenAt)) root.addSubcomponent(event);
  return `${root.toString()}\r\n`;
}
