/** Other forms of what the files in fixtures/cases show. The viewer is in Berlin. */
import { describe, expect, it } from 'vitest';
import { readCalendar, type ReadResult } from './read.js';

const options = { window: { from: Date.UTC(2027, 0), to: Date.UTC(2028, 0) }, localZone: 'Europe/Berlin' };

/** In these texts, a bar stands for a line end. */
const calendar = (...parts: string[]): string => `BEGIN:VCALENDAR|${parts.join('|')}|END:VCALENDAR`;
const event = (lines: string): string => `BEGIN:VEVENT|${lines}|END:VEVENT`;
const zone = (name: string, offset: string): string =>
  `BEGIN:VTIMEZONE|TZID:${name}|BEGIN:STANDARD|DTSTART:19700101T000000|TZOFFSETFROM:${offset}|TZOFFSETTO:${offset}|END:STANDARD|END:VTIMEZONE`;
const read = (text: string): ReadResult =>
  readCalendar(new TextEncoder().encode(text.replaceAll('|', '\r\n')), options);

/** Each event as "07-12T07:00 60": its start in UTC and its minutes. */
function times(text: string): string[] {
  const { events, problems } = read(text);
  expect(problems).toEqual([]);
  return events.map(({ start, end }) => `${new Date(start).toISOString().slice(5, 16)} ${(end - start) / 60_000}`).sort();
}

const JULY = 'DTSTART:20270712T090000|DURATION:PT1H';
const inZone = (name: string): string => event(JULY.replace(':', `;TZID=${name}:`));

describe('a time zone', () => {
  it.each([['0100', '08:00'], ['+01:00', '08:00'], ['+1', '08:00'], ['-0330 ', '12:30'], ['+053000', '03:30']])(
    'may have the offset "%s"', (offset, start) => {
      expect(times(calendar(zone('Office', offset), inZone('Office')))).toEqual([`07-12T${start} 60`]);
    });

  it.each(['+2500', 'one', '+0175', ''])('is asked for if its offset is "%s"', (offset) => {
    expect(read(calendar(zone('Office', offset), inZone('Office'))))
      .toMatchObject({ events: [], unknownZones: [{ name: 'Office' }] });
  });

  it.each([
    ['(UTC+03:00) North\\, South', '(UTC+03:00) North, South'], ['A\\, B\\; C', '"A, B; C"'], ['A\\, B', 'A\\, B'],
    ['"Office"', 'Office'], ['tzone://Custom', 'tzone://Custom;VALUE=DATE-TIME'], ['Etc/GMT+3', 'Etc/GMT+3'], ['CET', 'CET'],
  ])('that is defined as %s is found as %s', (defined, used) => {
    expect(times(calendar(zone(defined, '+0300'), inZone(used)))).toEqual(['07-12T06:00 60']);
  });

  it('keeps its name if the file defines it as the platform does', () => {
    expect(read(calendar(zone('UTC', '+0000'), inZone('UTC'))).events).toMatchObject([{ zone: 'UTC' }]);
  });

  it('of vCalendar 1.0 has summer time if a DAYLIGHT line says so', () => {
    const summers = [2027, 2028].map((year) => `DAYLIGHT:TRUE;-04;${year}0314T020000;${year}1107T060000Z;EST;EDT`);
    expect(times(calendar('TZ:-05:00', ...summers, event(JULY), event(JULY.replace('07', '12')))))
      .toEqual(['07-12T13:00 60', '12-12T14:00 60']);
  });

  it('of vCalendar 1.0 is asked for if it cannot be read', () => {
    expect(read(calendar('TZ:Eastern', event(JULY)))).toMatchObject({ events: [], unknownZones: [{ name: 'Eastern' }] });
  });
});

describe('two joined files', () => {
  it.each(['', '\uFEFF', '|\uFEFF', '\u001A', '|\u001A', ' '])('keep their own method and zone if %j is between them', (between) => {
    const first = calendar('METHOD:CANCEL', 'X-WR-TIMEZONE:Asia/Tokyo', event(`UID:a|${JULY}`));
    expect(times(`${first}${between}${calendar(event(`UID:b|${JULY}`))}|\u001A`)).toEqual(['07-12T07:00 60']);
  });

  it('keep their own definitions of a zone', () => {
    const files = ['+0100', '-0500'].map((offset) => calendar(zone('Custom', offset), inZone('Custom')));
    expect(times(files.join('|'))).toEqual(['07-12T08:00 60', '07-12T14:00 60']);
  });
});

it.each([
  ['DTSTART:2027-07-12T09:00:00.000+05:30|DTEND:2027-07-12 10:00+05:30', ['07-12T03:30 60']],
  ['DTSTART:20270712T090000-03|DURATION:P0Y0M0DT1H30M0S', ['07-12T12:00 90']],
  ['DTSTART:20270712T090000Z|DURATION:P0,5D', ['07-12T09:00 720']],
  ['DTSTART:20270712T090000Z|DURATION:P1H30M', ['07-12T09:00 90']],
  ['DTSTART:20270712T090000Z|DTEND:20270712T100000Z|DURATION:|EXDATE:|EXRULE:|RRULE:FREQ=;COUNT=', ['07-12T09:00 60']],
  ['DTSTART;TZID=Europe/Berlin:20270322T090000+0100|DURATION:PT1H|RRULE:FREQ=WEEKLY;COUNT=2', ['03-22T08:00 60', '03-29T07:00 60']],
  [`${JULY}|RRULE:FREQ=DAILY;COUNT=0;INTERVAL=;UNTIL=2027-07-13T09:00:00.000+02:00`, ['07-12T07:00 60', '07-13T07:00 60']],
  [`${JULY}|RRULE:FREQ=WEEKLY\\;COUNT=2\\;BYDAY=MO\\,WE,`, ['07-12T07:00 60', '07-14T07:00 60']],
  [`${JULY}|RRULE:FREQ=DAILY;COUNT=2|EXDATE;VALUE=DATE:20270713T000000`, ['07-12T07:00 60']],
])('the event %s has one meaning, and is read', (lines, expected) => {
  expect(times(calendar(event(lines)))).toEqual(expected);
});

it.each([
  'DTSTART:20270712T090000Z|DURATION:P30M', 'DTSTART:20270712T090000Z|DURATION:PT', 'DTSTART:20270712T090000Z|DURATION:PT1H30',
  'DTSTART:20270712T243000', 'DTSTART:20270712T090000+9900', `${JULY}|RRULE:FREQ=DAILY;COUNT=0`,
])('the event %s has no clear meaning, and is left out with a reason', (lines) => {
  expect(read(calendar(event(lines)))).toMatchObject({
    events: [], problems: [{ reason: expect.stringMatching(/^This event is left out: .* cannot be read/) }],
  });
});

describe('an event that Outlook marks as a whole day', () => {
  const marked = (lines: string): string => calendar(event(`X-MICROSOFT-CDO-ALLDAYEVENT:TRUE|${lines}`));

  it.each([
    'DTSTART:20270112T050000Z|DTEND:20270113T050000Z', 'DTSTART:20270111T150000Z|DTEND:20270112T150000Z',
    'DTSTART;TZID=Unknown:20270112T000000|DTEND;TZID=Unknown:20270112T235900', 'DTSTART;TZID=Asia/Tokyo:20270112T000000',
  ])('is the day of the viewer if it is written as %s', (lines) => {
    expect(times(marked(lines))).toEqual(['01-11T23:00 1440']);
  });

  it('loses the days that its series excludes', () => {
    expect(times(marked('DTSTART;TZID=Asia/Tokyo:20270112T000000|RRULE:FREQ=DAILY;COUNT=3|EXDATE;TZID=Asia/Tokyo:20270113T000000')))
      .toEqual(['01-11T23:00 1440', '01-13T23:00 1440']);
  });

  it('keeps its times if they contradict the mark', () => {
    expect(times(marked('DTSTART:20270112T000000Z|DTEND:20270112T020000Z'))).toEqual(['01-12T00:00 120']);
    expect(times(calendar(event('DTSTART;VALUE=DATE:20270112T220000|DTEND;VALUE=DATE:20270113T000000'))))
      .toEqual(['01-12T21:00 120']);
  });
});

describe('a changed date', () => {
  const SERIES = 'UID:u|SUMMARY:Weekly|LOCATION:Kiln|DESCRIPTION:Agenda|DTSTART:20270712T090000Z|DURATION:PT2H|RRULE:FREQ=WEEKLY;COUNT=2';
  const changed = (lines: string, series = SERIES): string => calendar(event(series), event(`UID:u|${lines}`));
  const MOVED = 'RECURRENCE-ID:20270719T090000Z|DTSTART:20270719T120000Z';

  it('takes its notes and its length from the series, but an empty room stays empty', () => {
    expect(times(changed(`${MOVED}|LOCATION:`))).toEqual(['07-12T09:00 120', '07-19T12:00 120']);
    expect(read(changed(`${MOVED}|LOCATION:`)).events[1]).toMatchObject({ title: 'Weekly', notes: 'Agenda', location: '' });
  });

  it('stays at its time if it has no start', () => {
    expect(times(changed('RECURRENCE-ID;VALUE=DATE:20270719|SUMMARY:Other'))).toEqual(['07-12T09:00 120', '07-19T09:00 120']);
    expect(times(changed('RECURRENCE-ID:20270719T090000Z|STATUS:CANCELLED'))).toEqual(['07-12T09:00 120']);
  });

  it('is cancelled with its series', () => {
    expect(times(changed(MOVED, `${SERIES}|STATUS:CANCELLED`))).toEqual([]);
  });

  it('that METHOD:ADD brings is not taken for the first date of its series', () => {
    expect(read(calendar('METHOD:ADD', event(`UID:u|${JULY}`))).events)
      .toMatchObject([{ original: Date.UTC(2027, 6, 12, 7) }]);
  });
});

it.each(['REPLY', 'counter', 'DECLINECOUNTER', 'REFRESH'])('a file with METHOD:%s books and cancels nothing', (method) => {
  expect(read(calendar(`METHOD:${method}`, event(JULY), event(`${JULY}|STATUS:CANCELLED`))))
    .toMatchObject({ events: [], calledOff: [], problems: [{ reason: expect.stringContaining('an answer') }, {}] });
});

it('a newer version with another title and time replaces the older one without a word', () => {
  const older = event(`UID:u|SUMMARY:Old|${JULY.replace('12T', '11T')}`);
  expect(times(calendar(older, event(`UID:u|SUMMARY:New|SEQUENCE:1|${JULY}`)))).toEqual(['07-12T07:00 60']);
});

it.each(['X-WORDS', 'BOOLEAN', 'INTEGER', '"Talk; part 1: Hall^nB"', 'text'])('a line with VALUE=%s is read as usual', (type) => {
  const texts = ['SUMMARY', 'DESCRIPTION', 'LOCATION'].map((name) => `${name};VALUE=${type};LANGUAGE=en:Tea\\, cake\\nHall B`);
  const start = `DTSTART;VALUE=${type};TZID=Europe/London:20270712T090000|DURATION:PT1H`;
  const text = 'Tea, cake\nHall B';
  expect(read(calendar(event([...texts, start].join('|'))))).toMatchObject({
    events: [{ title: text, notes: text, location: text, start: Date.UTC(2027, 6, 12, 8) }],
    problems: [],
  });
});
