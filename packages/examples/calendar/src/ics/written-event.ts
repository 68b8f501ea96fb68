/**
 * Writes a booking as an event (VEVENT) of a calendar file. Times are written in the zone in which
 * they were booked: a meeting at nine stays at nine if another calendar moves it by a month. When
 * the clocks go back, one hour comes twice, and programs disagree which one is meant, whatever the
 * RFC says. Such times are written in UTC. The library escapes and folds the text.
 */
import ICAL from 'ical.js';
import { TIME_MAX, type Series } from '../shapes.js';
import { fillsDay, instantsOf, isZone, wallAt, type Wall } from '../zone.js';

export interface Exported {
  readonly id: string;
  readonly start: number;
  readonly end: number;
  readonly title: string;
  readonly notes: string;
  readonly isPrivate?: boolean;
  /** The name of the room. */
  readonly location: string;
  /** The name of the person who made the booking. */
  readonly by: string;
  readonly createdAt: number;
  readonly changedAt?: number;
  readonly inFile?: { readonly changedAt?: number };
  /** The time zone in which the booking was made. */
  readonly zone?: string;
  readonly seriesId?: string;
  readonly series?: Series | undefined;
  /** The start that the rule of the series gives to this date. Default: `start`. */
  readonly due?: number;
  /** Set in a feed, where it rises with each change of the booking. */
  readonly sequence?: number;
  /** If set, the other calendar reminds its user this many minutes before the start. */
  readonly reminderMinutes?: number;
}

const instant = (ms: number): ICAL.Time => ICAL.Time.fromJSDate(new Date(ms), true);

/**
 * Removes control characters, which a text in a calendar file may not contain, escaped or not (RFC
 * 5545 §3.3.11).
 */
export const clean = (text: string): string =>
  text.replace(/\r\n?/g, '\n').replace(/[\u0000-\u0008\u000b-\u001f\u007f]/g, '');

export const isNamed = (zone: string | undefined): zone is string =>
  zone !== undefined && isZone(zone);

/** Adds a local time to the event. If `zone` is undefined, the time is in UTC. */
export function addWall(
  event: ICAL.Component, name: string, wall: Wall, zone: string | undefined,
): void {
  const { localTimezone, utcTimezone } = ICAL.Timezone;
  const time = new ICAL.Time(wall, zone === undefined ? utcTimezone : localTimezone);
  const property = event.addPropertyWithValue(name, time);
  // A date may not have a TZID (RFC 5545 §3.2.19), but the import needs to know in which zone the
  // day is a whole day. So we write the zone in a parameter of our own.
  if (zone !== undefined) property.setParameter(wall.isDate ? 'x-tzid' : 'tzid', zone);
}

type Times = Pick<Exported, 'start' | 'end' | 'zone'>;

export function addTime(event: ICAL.Component, name: 'dtstart' | 'dtend', times: Times): void {
  const ms = name === 'dtstart' ? times.start : times.end;
  const zone = isNamed(times.zone) ? times.zone : undefined;
  const wall = zone && { ...wallAt(ms, zone), isDate: fillsDay(times, zone) };
  if (zone && wall && (wall.isDate || instantsOf(wall, zone).length === 1))
    addWall(event, name, wall, zone);
  else event.addPropertyWithValue(name, instant(ms));
}

interface Written {
  readonly uid: string;
  /** When the file is written. */
  readonly at: number;
}

/**
 * When the booking was last changed. An import does not count as a change: what counts is the time
 * of change that the imported file had.
 */
export const lastChangeOf = (
  { changedAt, inFile, createdAt }: Pick<Exported, 'changedAt' | 'inFile' | 'createdAt'>,
): number => changedAt ?? inFile?.changedAt ?? createdAt;

/** The event without its start and end, which the caller adds. */
export function eventOf(booking: Exported, { uid, at }: Written): ICAL.Component {
  const event = new ICAL.Component('vevent');
  event.addPropertyWithValue('uid', uid);
  const moments = { created: booking.createdAt, 'last-modified': lastChangeOf(booking) };
  // These times come from the clocks of other devices, which may have shown any year.
  for (const [name, ms] of Object.entries(moments))
    if (ms <= TIME_MAX) event.addPropertyWithValue(name, instant(ms));
  // If two files contain the same event, other calendars take the one with the later DTSTAMP.
  event.addPropertyWithValue('dtstamp', instant(at));
  if (booking.sequence !== undefined) event.addPropertyWithValue('sequence', booking.sequence);
  event.addPropertyWithValue('summary', clean(booking.title));
  if (booking.isPrivate) event.addPropertyWithValue('class', 'PRIVATE');
  event.addPropertyWithValue('location', clean(booking.location));
  if (booking.notes !== '') event.addPropertyWithValue('description', clean(booking.notes));
  event.addPropertyWithValue('contact', clean(booking.by));
  if (booking.reminderMinutes !== undefined)
    event.addSubcomponent(alarmOf(booking.title, booking.reminderMinutes));
  return event;
}

function alarmOf(title: string, minutes: number): ICAL.Component {
  const alarm = new ICAL.Component('valarm');
  alarm.addPropertyWithValue('action', 'DISPLAY');
  alarm.addPropertyWithValue('description', clean(title));
  alarm.addPropertyWithValue('trigger', ICAL.Duration.fromSeconds(-60 * minutes));
  return alarm;
}

export function timedEventOf(booking: Exported, written: Written): ICAL.Component {
  const event = eventOf(booking, written);
  addTime(event, 'dtstart', booking);
  addTime(event, 'dtend', booking);
  return event;
}
