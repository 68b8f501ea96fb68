/**
 * Exports the bookings of a series in the form that other calendars expect: one event that repeats,
 * without the cancelled dates, and a separate event for each date that differs (RFC 5545 §3.8.4.4).
 */
import ICAL from 'ical.js';
import { dayAt } from '../repeat.js';
import { SERIES_MAX } from '../shapes.js';
import { asIfUtc, fillsDay, instantsOf, wallAt, wallOfUtc, type Wall } from '../zone.js';
import { ruled } from './rule.js';
import { IDS, listOfIds, uidOf, uidOfSeries } from './uid.js';
import {
  addWall, eventOf, isNamed, lastChangeOf, timedEventOf, type Exported,
} from './written-event.js';

const DAY_MS = 86_400_000;

/**
 * Everything that can differ between two dates of a series, except the day, as one text for
 * comparing.
 */
function lookOf({ start, end, title, notes, location, by, zone }: Exported): string {
  const clocks = isNamed(zone) ? zone : 'UTC';
  const { hour, minute } = wallAt(start, clocks);
  const length = fillsDay({ start, end }, clocks) ? 'day' : end - start;
  return JSON.stringify([hour, minute, length, title, notes, location, by, zone]);
}

/**
 * The date from which the repeating event is written: most dates are like it. Of these we take the
 * one that was changed last, because the event has only one time of change for all of them.
 */
function usualOf(dates: readonly Exported[]): Exported {
  const counts = new Map<string, number>();
  const timesOf = (date: Exported): number => counts.get(lookOf(date)) ?? 0;
  for (const date of dates) counts.set(lookOf(date), timesOf(date) + 1);
  return dates.toSorted((a, b) => lastChangeOf(b) - lastChangeOf(a))
    .reduce((usual, date) => (timesOf(date) > timesOf(usual) ? date : usual));
}

const clocksOf = ({ zone }: Exported): string => (isNamed(zone) ? zone : 'UTC');

/** The local time of day at an instant, in the zone of a date. */
const timeOf = (instant: number, date: Exported): number =>
  asIfUtc(wallAt(instant, clocksOf(date))) % DAY_MS;

const ONE_DAY = new ICAL.Duration({ days: 1 });

/** In hours and minutes, not in days: some days have only 23 hours. */
function lengthOf({ start, end }: Exported): ICAL.Duration {
  const seconds = (end - start) / 1000;
  return new ICAL.Duration({ minutes: Math.floor(seconds / 60), seconds: seconds % 60 });
}

/**
 * The event repeats on the days and at the hour at which the series goes on. `dates` must be in
 * order, and `at` is the time at which the file is written.
 */
export function seriesOf(id: string, dates: readonly Exported[], at: number): ICAL.Component[] {
  const { every, last, count = 0 } = dates[0]?.series ?? {};
  const onTime =
    dates.filter((date) => timeOf(date.start, date) === timeOf(last ?? date.start, date));
  const usual = usualOf(onTime.length > 0 ? onTime : dates);
  const zone = isNamed(usual.zone) ? usual.zone : undefined;
  const clocks = clocksOf(usual);
  const isDate = zone !== undefined && fillsDay(usual, zone);
  const time = timeOf(isDate ? usual.start : last ?? usual.start, usual);
  const wallOn = (day: number): Wall => ({ ...wallOfUtc(day + time), isDate });
  // If the clocks skip a local time or show it twice, programs disagree which instant is meant.
  // Such a date gets an event of its own.
  const isUsual = (date: Exported, day: number): boolean => {
    const [start, again] = instantsOf(wallOn(day), clocks);
    return start === date.start && again === undefined && lookOf(date) === lookOf(usual);
  };
  const known =
    every && last !== undefined ? { every, count, lastDay: dayAt(last, clocks) } : undefined;
  const { rule, places } = ruled(dates, ({ start, due = start }) => dayAt(due, clocks), known);
  // An import stops after `SERIES_MAX` dates. A longer series is written as single events.
  if (places.length > SERIES_MAX)
    return dates.map((date) => timedEventOf(date, { uid: uidOf(date.id), at }));
  const written = { uid: uidOfSeries(id), at };
  const series = eventOf(usual, written);
  const changed: ICAL.Component[] = [];
  const ids: string[] = [];
  for (const [day, date] of places) {
    if (date === undefined) addWall(series, 'exdate', wallOn(day), zone);
    else if (isUsual(date, day)) ids.push(date.id);
    else {
      const event = timedEventOf(date, written);
      addWall(event, 'recurrence-id', wallOn(day), zone);
      event.addPropertyWithValue(IDS, listOfIds([date.id]));
      // Without this line, other calendars may show the notes of the series.
      if (date.notes === '' && usual.notes !== '') event.addPropertyWithValue('description', '');
      changed.push(event);
    }
  }
  addWall(series, 'dtstart', wallOn(places[0]?.[0] ?? 0), zone);
  series.addPropertyWithValue('duration', isDate ? ONE_DAY : lengthOf(usual));
  series.addPropertyWithValue('rrule', ICAL.Recur.fromString(rule));
  series.addPropertyWithValue(IDS, listOfIds(ids));
  return [series, ...changed];
}
