/**
 * Calendar programs write some things in their own way. For each of them there is one file, and the
 * bookings that it must give. The expected values come from the standards or from what the big
 * calendars do, not from our code.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Booking } from '../shapes.js';
import { offsetAt } from '../zone.js';
import { thereOf } from '../testing/there.js';
import { importingOf } from './importing.js';
import { readCalendar, type CalendarEvent, type ReadResult } from './read.js';

const window = { from: Date.UTC(2026, 6, 1), to: Date.UTC(2029, 0, 1) };
const folder = new URL('./fixtures/cases/', import.meta.url);

/** Reads the bytes of the file, as the import dialog does. */
const read = (name: string, localZone = 'Europe/Berlin', zones = new Map<string, string>()): ReadResult =>
  readCalendar(readFileSync(new URL(`${name}.ics`, folder)), { window, localZone, zones });

/** Writes an event as `2027-01-12 09:00+01:00 to 10:00+01:00 "Title"`. */
function shown({ start, end, title }: CalendarEvent, zone = 'Europe/Berlin'): string {
  const [from, to] = [start, end].map((ms) => {
    const offset = offsetAt(ms, zone);
    const sign = offset < 0 ? '-' : '+';
    const [day = '', time = ''] = new Date(ms + offset).toISOString().split('T');
    return { day, time: `${time.slice(0, 5)}${sign}${new Date(Math.abs(offset)).toISOString().slice(11, 16)}` };
  });
  return `${from?.day} ${from?.time} to ${from?.day === to?.day ? '' : `${to?.day} `}${to?.time} "${title}"`;
}

const CASES: Readonly<Record<string, readonly string[]>> = {
  // Time zones
  'zone-gmt-defined-with-summer-time': ['2027-07-14 11:00+02:00 to 12:00+02:00 "10 in London"'],
  'zone-offset-without-sign': ['2027-01-12 09:00+01:00 to 10:00+01:00 "9 at the office"'],
  'zone-of-vcalendar-1': ['2027-01-12 15:00+01:00 to 16:00+01:00 "9 in New York"'],
  'zone-name-with-escaped-commas': ['2027-07-12 09:00+02:00 to 10:00+02:00 "9 in Vienna"'],
  'zone-name-with-a-colon': ['2027-01-14 05:30+01:00 to 06:30+01:00 "10 in India"'],
  'zone-with-blanks-at-line-ends': ['2027-07-12 09:00+02:00 to 10:00+02:00 "9 at the office"'],
  'zone-defined-for-one-year-only': [
    '2026-08-01 09:00+02:00 to 10:00+02:00 "Summer 2026 at 9"',
    '2027-12-01 09:00+01:00 to 10:00+01:00 "Winter 2027 at 9"',
  ],
  'zone-with-abolished-summer-time': [
    '2027-01-12 14:00+01:00 to 15:00+01:00 "10 in São Paulo"',
  ],
  'zone-start-differs-from-its-rule': [
    '2027-06-01 15:00+02:00 to 16:00+02:00 "9 at the office in June"',
  ],
  'zone-of-the-whole-calendar': [
    '2027-01-12 15:00+01:00 to 16:00+01:00 "9 in New York"',
    '2027-01-13 15:00+01:00 to 16:00+01:00 "14 UTC"',
  ],
  'zone-name-with-prefix': [
    '2027-01-12 15:00+01:00 to 16:00+01:00 "9 in New York"',
    '2027-01-12 15:00+01:00 to 16:00+01:00 "9 in Indianapolis"',
  ],
  'zone-name-as-outlook-displays-it': [
    '2027-01-12 15:00+01:00 to 16:00+01:00 "9 Eastern Time"',
  ],
  'zone-names-of-windows': [
    '2027-01-12 04:15+01:00 to 05:15+01:00 "Nepal Standard Time"',
    '2027-01-12 16:00+01:00 to 17:00+01:00 "Central Standard Time (Mexico)"',
    '2027-01-12 13:00+01:00 to 14:00+01:00 "Argentina Standard Time"',
    '2027-01-12 13:30+01:00 to 14:30+01:00 "Newfoundland Standard Time"',
    '2027-01-11 23:30+01:00 to 2027-01-12 00:30+01:00 "Cen. Australia Standard Time"',
    '2027-01-12 15:00+01:00 to 16:00+01:00 "SA Pacific Standard Time"',
    '2027-01-12 16:00+01:00 to 17:00+01:00 "Canada Central Standard Time"',
    '2027-01-12 06:30+01:00 to 07:30+01:00 "Iran Standard Time"',
    '2027-01-12 04:30+01:00 to 05:30+01:00 "Sri Lanka Standard Time"',
    '2027-01-11 23:00+01:00 to 2027-01-12 00:00+01:00 "Tasmania Standard Time"',
    '2027-01-12 16:00+01:00 to 17:00+01:00 "Central America Standard Time"',
    '2027-01-12 02:00+01:00 to 03:00+01:00 "Taipei Standard Time"',
    '2027-01-12 05:00+01:00 to 06:00+01:00 "West Asia Standard Time"',
    '2027-01-12 04:00+01:00 to 05:00+01:00 "Bangladesh Standard Time"',
  ],
  'zones-with-half-hours-and-date-line': [
    '2027-01-11 21:00+01:00 to 22:00+01:00 "9 in Apia"',
    '2027-01-12 04:30+01:00 to 05:30+01:00 "9 in Kolkata"',
  ],
  'zone-unknown': [],
  // Changed and cancelled dates
  'moved-date-without-title-and-place': [
    '2027-01-04 09:00+01:00 to 10:00+01:00 "Weekly"',
    '2027-01-11 14:00+01:00 to 15:00+01:00 "Weekly"',
    '2027-01-18 09:00+01:00 to 10:00+01:00 "Weekly"',
  ],
  'different-events-with-one-uid': ['2027-01-13 09:00+01:00 to 10:00+01:00 "Course C"'],
  'proposal-of-another-time': [],
  'two-files-joined': ['2027-01-13 09:00+01:00 to 10:00+01:00 "Takes place"'],
  'moved-date-with-copied-rrule': [
    '2027-01-04 10:00+01:00 to 11:00+01:00 "Weekly"',
    '2027-01-11 14:00+01:00 to 15:00+01:00 "Weekly (moved)"',
    '2027-01-18 10:00+01:00 to 11:00+01:00 "Weekly"',
  ],
  'change-of-all-later-dates': [
    '2027-01-04 10:00+01:00 to 11:00+01:00 "Weekly at 9 UTC"',
    '2027-01-11 15:00+01:00 to 16:00+01:00 "Weekly at 14 UTC"',
    '2027-01-18 15:00+01:00 to 16:00+01:00 "Weekly at 14 UTC"',
    '2027-01-25 15:00+01:00 to 16:00+01:00 "Weekly at 14 UTC"',
  ],
  'cancelled-date-without-time': [
    '2027-01-04 09:00+01:00 to 10:00+01:00 "Weekly"',
    '2027-01-18 09:00+01:00 to 10:00+01:00 "Weekly"',
  ],
  'cancelled-date-by-status': [
    '2027-01-04 10:00+01:00 to 11:00+01:00 "Weekly"',
    '2027-01-18 10:00+01:00 to 11:00+01:00 "Weekly"',
  ],
  'cancelled-date-in-utc-after-clock-change': [
    '2027-03-15 09:00+01:00 to 10:00+01:00 "Weekly"',
    '2027-03-22 09:00+01:00 to 10:00+01:00 "Weekly"',
    '2027-04-05 09:00+02:00 to 10:00+02:00 "Weekly"',
  ],
  'cancelled-whole-day-written-as-midnight': [
    '2027-02-16 00:00+01:00 to 2027-02-17 00:00+01:00 "Whole days"',
    '2027-02-17 00:00+01:00 to 2027-02-18 00:00+01:00 "Whole days"',
    '2027-02-19 00:00+01:00 to 2027-02-20 00:00+01:00 "Whole days"',
  ],
  'dates-excluded-by-rule': [
    '2027-01-08 10:00+01:00 to 11:00+01:00 "Workdays"',
    '2027-01-11 10:00+01:00 to 11:00+01:00 "Workdays"',
    '2027-01-12 10:00+01:00 to 11:00+01:00 "Workdays"',
  ],
  'cancellation-of-the-whole-file': [],
  'extra-date-with-its-own-length': [
    '2027-01-12 10:00+01:00 to 11:00+01:00 "One hour, then three"',
    '2027-01-13 10:00+01:00 to 13:00+01:00 "One hour, then three"',
  ],
  'old-version-after-new-one': [
    '2027-01-12 15:00+01:00 to 16:00+01:00 "New time"',
  ],
  'new-version-cancels-a-date': [
    '2027-01-04 10:00+01:00 to 11:00+01:00 "Weekly"',
    '2027-01-18 10:00+01:00 to 11:00+01:00 "Weekly"',
  ],
  // Recurrence rules
  'rules-with-empty-parts': [
    '2027-01-04 09:00+01:00 to 10:00+01:00 "Once"',
    '2027-01-05 09:00+01:00 to 10:00+01:00 "Twice"',
    '2027-01-12 09:00+01:00 to 10:00+01:00 "Twice"',
    '2027-01-06 09:00+01:00 to 10:00+01:00 "Until"',
    '2027-01-13 09:00+01:00 to 10:00+01:00 "Until"',
  ],
  'first-and-last-workday-of-the-week': [
    '2027-01-04 09:00+01:00 to 10:00+01:00 "First and last workday"',
    '2027-01-08 09:00+01:00 to 10:00+01:00 "First and last workday"',
    '2027-01-11 09:00+01:00 to 10:00+01:00 "First and last workday"',
    '2027-01-15 09:00+01:00 to 10:00+01:00 "First and last workday"',
    '2027-01-18 09:00+01:00 to 10:00+01:00 "First and last workday"',
    '2027-01-22 09:00+01:00 to 10:00+01:00 "First and last workday"',
  ],
  'last-day-of-the-month': [
    '2027-01-31 09:00+01:00 to 10:00+01:00 "Last day of the month"',
    '2027-02-28 09:00+01:00 to 10:00+01:00 "Last day of the month"',
    '2027-03-31 09:00+02:00 to 10:00+02:00 "Last day of the month"',
    '2027-04-30 09:00+02:00 to 10:00+02:00 "Last day of the month"',
    '2027-05-31 09:00+02:00 to 10:00+02:00 "Last day of the month"',
    '2027-06-30 09:00+02:00 to 10:00+02:00 "Last day of the month"',
  ],
  'last-day-of-the-month-counted-back': [
    '2027-01-31 09:00+01:00 to 10:00+01:00 "Last day of the month"',
    '2027-02-28 09:00+01:00 to 10:00+01:00 "Last day of the month"',
    '2027-03-31 09:00+02:00 to 10:00+02:00 "Last day of the month"',
    '2027-04-30 09:00+02:00 to 10:00+02:00 "Last day of the month"',
  ],
  'last-workday-of-the-month': [
    '2027-01-29 09:00+01:00 to 10:00+01:00 "Last workday of the month"',
    '2027-02-26 09:00+01:00 to 10:00+01:00 "Last workday of the month"',
    '2027-03-31 09:00+02:00 to 10:00+02:00 "Last workday of the month"',
    '2027-04-30 09:00+02:00 to 10:00+02:00 "Last workday of the month"',
    '2027-05-31 09:00+02:00 to 10:00+02:00 "Last workday of the month"',
    '2027-06-30 09:00+02:00 to 10:00+02:00 "Last workday of the month"',
  ],
  'last-of-three-hours-a-day': [
    '2027-01-04 17:00+01:00 to 18:00+01:00 "Last of three hours"',
    '2027-01-05 17:00+01:00 to 18:00+01:00 "Last of three hours"',
    '2027-01-06 17:00+01:00 to 18:00+01:00 "Last of three hours"',
    '2027-01-07 17:00+01:00 to 18:00+01:00 "Last of three hours"',
  ],
  'second-tuesday-of-the-month': [
    '2027-01-12 09:00+01:00 to 10:00+01:00 "Second Tuesday"',
    '2027-02-09 09:00+01:00 to 10:00+01:00 "Second Tuesday"',
    '2027-03-09 09:00+01:00 to 10:00+01:00 "Second Tuesday"',
    '2027-04-13 09:00+02:00 to 10:00+02:00 "Second Tuesday"',
  ],
  'first-and-last-monday-of-two-months': [
    '2027-01-04 09:00+01:00 to 10:00+01:00 "First and last Monday"',
    '2027-06-28 09:00+02:00 to 10:00+02:00 "First and last Monday"',
    '2028-01-03 09:00+01:00 to 10:00+01:00 "First and last Monday"',
    '2028-06-26 09:00+02:00 to 10:00+02:00 "First and last Monday"',
  ],
  'last-workday-of-the-year': [
    '2027-12-31 09:00+01:00 to 10:00+01:00 "Last workday of the year"',
    '2028-12-29 09:00+01:00 to 10:00+01:00 "Last workday of the year"',
  ],
  'monday-of-week-20': [
    '2027-05-17 09:00+02:00 to 10:00+02:00 "Monday of week 20"',
    '2028-05-15 09:00+02:00 to 10:00+02:00 "Monday of week 20"',
  ],
  'tenth-friday-of-the-year': [
    '2027-03-05 09:00+01:00 to 10:00+01:00 "Tenth Friday"',
    '2028-03-10 09:00+01:00 to 10:00+01:00 "Tenth Friday"',
  ],
  'first-thursday-of-each-quarter': [
    '2027-04-01 09:00+02:00 to 10:00+02:00 "First Thursday of the quarter"',
    '2027-07-01 09:00+02:00 to 10:00+02:00 "First Thursday of the quarter"',
    '2027-10-07 09:00+02:00 to 10:00+02:00 "First Thursday of the quarter"',
    '2028-01-06 09:00+01:00 to 10:00+01:00 "First Thursday of the quarter"',
  ],
  'fourth-thursday-of-november': [
    '2027-11-25 09:00+01:00 to 10:00+01:00 "Fourth Thursday of November"',
    '2028-11-23 09:00+01:00 to 10:00+01:00 "Fourth Thursday of November"',
  ],
  'every-second-week-starting-on-sunday': [
    '2027-01-05 09:00+01:00 to 10:00+01:00 "Every second week"',
    '2027-01-17 09:00+01:00 to 10:00+01:00 "Every second week"',
    '2027-01-19 09:00+01:00 to 10:00+01:00 "Every second week"',
    '2027-01-31 09:00+01:00 to 10:00+01:00 "Every second week"',
  ],
  'day-31-of-the-month': [
    '2027-01-31 09:00+01:00 to 10:00+01:00 "Day 31"',
    '2027-03-31 09:00+02:00 to 10:00+02:00 "Day 31"',
    '2027-05-31 09:00+02:00 to 10:00+02:00 "Day 31"',
    '2027-07-31 09:00+02:00 to 10:00+02:00 "Day 31"',
  ],
  'friday-the-13th': [
    '2027-08-13 09:00+02:00 to 10:00+02:00 "Friday the 13th"',
    '2028-10-13 09:00+02:00 to 10:00+02:00 "Friday the 13th"',
  ],
  'hour-that-the-clock-change-skips': [
    '2027-03-21 02:30+01:00 to 03:30+01:00 "Half past two"',
    '2027-03-28 03:30+02:00 to 04:30+02:00 "Half past two"',
    '2027-04-04 02:30+02:00 to 03:30+02:00 "Half past two"',
  ],
  // Dates, text and encodings
  'whole-days-marked-by-outlook': [
    '2027-01-12 00:00+01:00 to 2027-01-13 00:00+01:00 "Holiday"',
    '2027-12-22 00:00+01:00 to 2027-12-24 00:00+01:00 "Away"',
  ],
  'length-with-a-fraction': ['2027-01-12 10:00+01:00 to 11:30+01:00 "An hour and a half"'],
  'times-as-iso-8601-allows': [
    '2027-01-12 22:00+01:00 to 2027-01-13 00:00+01:00 "Until midnight"',
    '2027-01-13 09:00+01:00 to 10:00+01:00 "With offset"',
    '2027-01-14 09:00+01:00 to 10:00+01:00 "With milliseconds"',
  ],
  'whole-day-without-value-date': [
    '2027-01-12 00:00+01:00 to 2027-01-13 00:00+01:00 "Whole day"',
  ],
  'time-marked-as-date': [
    '2027-01-12 19:30+01:00 to 22:00+01:00 "Evening"',
  ],
  'event-without-end': [
    '2027-01-12 10:00+01:00 to 11:00+01:00 "Open end"',
  ],
  'quoted-printable-title': [
    '2027-01-12 10:00+01:00 to 11:00+01:00 "Büro & Küche"',
    '2027-01-13 10:00+01:00 to 11:00+01:00 "Büro und Küche aufräumen"',
  ],
  'notes-in-html': [
    '2027-01-12 10:00+01:00 to 11:00+01:00 "Notes in HTML"',
  ],
  'escaped-commas-and-line-breaks': [
    '2027-01-12 10:00+01:00 to 11:00+01:00 "A, B; C\\D "E""',
  ],
  'line-folded-inside-a-character': [
    '2027-01-12 10:00+01:00 to 11:00+01:00 "Wir räumen auf und möchten fertig werden"',
  ],
  'text-in-windows-1252': [
    '2027-01-12 10:00+01:00 to 11:00+01:00 "Büro für Größe"',
  ],
  'text-in-utf-16': [
    '2027-01-12 10:00+01:00 to 11:00+01:00 "Büro für Größe"',
  ],
};

it.each(Object.entries(CASES))('%s.ics gives the right bookings', (name, expected) => {
  const { events } = read(name);
  const inOrder = (list: readonly string[]): string[] => list.toSorted();
  expect(inOrder(events.map((event) => shown(event)))).toEqual(inOrder(expected));
});

it('problems are reported only for the files that have some', () => {
  const told = Object.keys(CASES).filter((name) => read(name).problems.length > 0);
  expect(told.sort()).toEqual([
    'different-events-with-one-uid', 'event-without-end', 'proposal-of-another-time',
    'text-in-windows-1252', 'zone-unknown',
  ]);
});

it('a moved date that names no room is in the room of its series', () => {
  expect(read('moved-date-without-title-and-place').events.map(({ location }) => location))
    .toEqual(['Kiln', 'Kiln', 'Kiln']);
});

it('different events with one uid are named if they are left out', () => {
  expect(read('different-events-with-one-uid').problems.map(({ reason }) => reason)).toEqual([
    '"Course A" is left out: the event in line 20 has the same UID',
    '"Course B" is left out: the event in line 20 has the same UID',
  ]);
});

it('days that are written from midnight to midnight count as whole days if they are marked', () => {
  expect(read('whole-days-marked-by-outlook').events.map(({ isNote }) => isNote)).toEqual([true, true]);
});

it('the user is told that a proposal of another time is an answer to an invitation', () => {
  expect(read('proposal-of-another-time')).toMatchObject({
    calledOff: [], problems: [{ reason: expect.stringContaining('it is an answer to an invitation') }],
  });
});

it('the user is told to unpack the ZIP file that Google exports', () => {
  const bytes = readFileSync(new URL('export-of-google.zip', folder));
  expect(readCalendar(bytes, { window, localZone: 'UTC' }).problems)
    .toEqual([{ line: 1, reason: 'This is a ZIP file. Unpack it and choose a calendar in it.' }]);
});

it('the user is asked for an unknown time zone, and the event is left out until the answer', () => {
  const { events, unknownZones, problems } = read('zone-unknown');
  expect(events).toEqual([]);
  expect(unknownZones).toMatchObject([
    { name: 'Team time', title: '9 in an unknown zone', wall: { year: 2027, month: 1, day: 12, hour: 9 } },
  ]);
  expect(problems.map(({ reason }) => reason)).toEqual([
    'This event is left out: the file does not say which time zone "Team time" is',
  ]);
  const answered = read('zone-unknown', 'Europe/Berlin', new Map([['Team time', 'Asia/Tokyo']]));
  expect(answered).toMatchObject({ unknownZones: [], problems: [] });
  expect(answered.events.map((event) => shown(event)))
    .toEqual(['2027-01-12 01:00+01:00 to 02:00+01:00 "9 in an unknown zone"']);
});

it('an event without an end is reported', () => {
  expect(read('event-without-end').problems).toMatchObject([
    { reason: 'This event has no end in the file, so it is booked for one hour', isChoice: true },
  ]);
});

it('the user is told if the encoding of the text was guessed', () => {
  expect(read('text-in-windows-1252').problems).toMatchObject([
    { reason: expect.stringMatching(/^Some letters may look wrong/), isChoice: true },
  ]);
});

it('notes become plain text, and keep addresses and line breaks', () => {
  const notesOf = (name: string): string | undefined => read(name).events[0]?.notes;
  expect(notesOf('notes-in-html')).toBe('Bring laptop & badge\n\nPlan: link (https://plan.example/1)');
  expect(notesOf('escaped-commas-and-line-breaks')).toBe('Line 1\nline 2\nline 3');
});

it('a cancelled whole day is the same day for every viewer', () => {
  const zone = 'America/New_York';
  const { events } = read('cancelled-whole-day-written-as-midnight', zone);
  expect(events.map((event) => shown(event, zone))).toEqual([
    '2027-02-16 00:00-05:00 to 2027-02-17 00:00-05:00 "Whole days"',
    '2027-02-17 00:00-05:00 to 2027-02-18 00:00-05:00 "Whole days"',
    '2027-02-19 00:00-05:00 to 2027-02-20 00:00-05:00 "Whole days"',
  ]);
});

it('the import offers to remove a booking if a later file cancels all its events', () => {
  const rooms = [{ id: 'kiln', name: 'Kiln', colour: '#aa0000', capacity: 4 }];
  const importing = (result: ReadResult, there: readonly Booking[]) => importingOf(result, {
    rooms, fallbackRoom: undefined, by: 'ada', localZone: 'Europe/Berlin', whole: undefined,
    there: thereOf(there),
  }).todo;
  const off = readFileSync(new URL('cancellation-of-the-whole-file.ics', folder), 'utf8');
  const before = readCalendar(off.replace('METHOD:CANCEL', 'METHOD:REQUEST'), { window, localZone: 'UTC' });
  const there = importing(before, []).fresh
    .map(({ orElse: _, ...booking }): Booking => ({ ...booking, createdAt: 0 }));
  expect(there).toHaveLength(1);
  expect(importing(read('cancellation-of-the-whole-file'), there))
    .toMatchObject({ fresh: [], gone: there.map(({ id }) => id) });
});

it('this test covers every file in the folder', () => {
  const covered = [...Object.keys(CASES).map((name) => `${name}.ics`), 'export-of-google.zip'];
  expect(readdirSync(folder).sort()).toEqual(covered.sort());
});
