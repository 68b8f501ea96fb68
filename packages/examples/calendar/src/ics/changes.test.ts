/** Files in which a series comes with further events that change or cancel some of its dates. */
import { expect, it } from 'vitest';
import { readCalendar, type ReadResult } from './read.js';

const window = { from: Date.UTC(2027, 0), to: Date.UTC(2028, 0) };

/** Reads events that share one uid, in New York. Each event is given by its additional lines. */
function read(...events: readonly (readonly string[])[]): ReadResult {
  const lines = events.flatMap((more) =>
    ['BEGIN:VEVENT', 'UID:u', 'SUMMARY:Weekly', 'DURATION:PT1H', ...more, 'END:VEVENT']);
  const text = ['BEGIN:VCALENDAR', ...lines, 'END:VCALENDAR'].join('\n');
  return readCalendar(text, { window, localZone: 'America/New_York' });
}

const starts = ({ events }: ReadResult): string[] =>
  events.map(({ start }) => new Date(start).toISOString().slice(5, 16)).sort();

const reasons = ({ problems }: ReadResult): string[] => problems.map(({ reason }) => reason);

/** Mondays at nine in Berlin, before and after the clock change on 28 March. */
const BERLIN = ['DTSTART;TZID=Europe/Berlin:20270315T090000', 'RRULE:FREQ=WEEKLY;COUNT=4'];

it('an exception without a zone is in the zone of the series', () => {
  expect(starts(read([...BERLIN, 'EXDATE:20270322T090000'])))
    .toEqual(['03-15T08:00', '03-29T07:00', '04-05T07:00']);
});

it('an end without a zone is in the zone of the start', () => {
  const [event] = read(['DTSTART;TZID=Europe/Berlin:20270315T090000', 'DTEND:20270315T113000']).events;
  expect((event?.end ?? 0) - (event?.start ?? 0)).toBe(2.5 * 3_600_000);
});

it('a date is not booked at its old time if its change cannot be read', () => {
  for (const start of ['DTSTART:soon', 'DTSTART;TZID=Team time:20270322T140000']) {
    const result = read(BERLIN, ['RECURRENCE-ID;TZID=Europe/Berlin:20270322T090000', start]);
    expect(starts(result), start).toEqual(['03-15T08:00', '03-29T07:00', '04-05T07:00']);
    expect(reasons(result)).toHaveLength(1);
  }
});

it('a change of all later dates keeps their hour when the clocks change', () => {
  const later = ['RECURRENCE-ID;RANGE=THISANDFUTURE:20270322T080000Z', 'DTSTART;TZID=Europe/Berlin:20270323T140000'];
  const one = ['RECURRENCE-ID;TZID=Europe/Berlin:20270405T090000', 'DTSTART:20270407T100000Z'];
  expect(starts(read(BERLIN, later))).toEqual(['03-15T08:00', '03-23T13:00', '03-30T12:00', '04-06T12:00']);
  expect(starts(read(BERLIN, later, one))).toEqual(['03-15T08:00', '03-23T13:00', '03-30T12:00', '04-07T10:00']);
});

it('a file can cancel all later dates at once', () => {
  const result = read(BERLIN, [
    'RECURRENCE-ID;RANGE=THISANDFUTURE:20270329T070000Z', 'DTSTART:20270329T070000Z', 'STATUS:CANCELLED',
  ]);
  expect(starts(result)).toEqual(['03-15T08:00', '03-22T08:00']);
  expect(result.calledOff).toHaveLength(2);
});

it('a change in a series of whole days may name its day by midnight in the organiser’s zone', () => {
  const result = read(
    ['DTSTART;VALUE=DATE:20270301', 'DURATION:P1D', 'RRULE:FREQ=DAILY;COUNT=3'],
    ['RECURRENCE-ID:20270301T230000Z', 'DTSTART;VALUE=DATE:20270310', 'DURATION:P1D'],
  );
  expect(starts(result)).toEqual(['03-01T05:00', '03-03T05:00', '03-10T05:00']);
});

it('the newest version of an event wins, by its number, then by when it was written or changed', () => {
  const versions = [
    ['SEQUENCE:2', 'DTSTAMP:20260101T000000Z'],
    ['SEQUENCE:1', 'DTSTAMP:20260103T000000Z'],
    ['SEQUENCE:1', 'DTSTAMP:20260102T000000Z', 'LAST-MODIFIED:20260102T000000Z'],
    ['SEQUENCE:1', 'DTSTAMP:20260102T000000Z', 'LAST-MODIFIED:20260101T000000Z'],
  ];
  const at = (day: number, version: readonly string[]) => [`DTSTART:2027030${day + 1}T080000Z`, ...version];
  for (let newest = 0; newest < versions.length - 1; newest++) {
    const events = versions.map((version, day) => at(day, version)).slice(newest);
    for (const inFile of [events, events.toReversed()]) {
      const result = read(...inFile);
      expect(starts(result)).toEqual([`03-0${newest + 1}T08:00`]);
      expect(result.problems).toEqual([]);
    }
  }
});

it('two events with the same uid are reported if neither is newer', () => {
  const result = read(['DTSTART:20270301T080000Z'], ['DTSTART:20270302T080000Z']);
  expect(starts(result)).toEqual(['03-02T08:00']);
  expect(reasons(result)).toEqual(['"Weekly" is left out: the event in line 8 has the same UID']);
});

it('a change of all later dates is reported if the series is missing', () => {
  const result = read(['RECURRENCE-ID;RANGE=THISANDFUTURE:20270301T080000Z', 'DTSTART:20270301T100000Z']);
  expect(starts(result)).toEqual(['03-01T10:00']);
  expect(reasons(result)[0]).toMatch(/^This event also changes all later dates of a series/);
});

it('the user is asked for the zone of the whole calendar if it is unknown and needed', () => {
  const text = (start: string): string => [
    'BEGIN:VCALENDAR', 'X-WR-TIMEZONE:Team time', 'BEGIN:VEVENT', `DTSTART:${start}`, 'DURATION:PT1H',
    'END:VEVENT', 'END:VCALENDAR',
  ].join('\n');
  const askedFor = (start: string): string[] =>
    readCalendar(text(start), { window, localZone: 'UTC' }).unknownZones.map(({ name }) => name);
  expect(askedFor('20270301T080000')).toEqual(['Team time']);
  expect([...askedFor('20270301T080000Z'), ...askedFor('20270301')]).toEqual([]);
});

it('an event whose end cannot be read is left out', () => {
  const result = read(['DTSTART:20270301T080000Z', 'DTEND:later']);
  expect(starts(result)).toEqual([]);
  expect(reasons(result)).toEqual(['This event is left out: its end cannot be read: "later" is not a date']);
});
