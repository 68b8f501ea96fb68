import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { SERIES_MAX } from '../shapes.js';
import { EVENTS_MAX, readCalendar, TEXT_MAX, type ReadResult } from './read.js';

const window = { from: Date.UTC(2026, 0, 1), to: Date.UTC(2027, 0, 1) };
const fixture = (name: string): string =>
  readFileSync(new URL(`./fixtures/${name}.ics`, import.meta.url), 'utf8');
const read = (text: string, localZone = 'Europe/Berlin'): ReadResult =>
  readCalendar(text, { window, localZone });
const starts = (result: ReadResult, title: string): string[] =>
  result.events
    .filter((e) => e.title.startsWith(title))
    .map((e) => new Date(e.start).toISOString());
const event = (...lines: string[]): string =>
  [
    'BEGIN:VCALENDAR',
    'BEGIN:VEVENT',
    'UID:x',
    'SUMMARY:x',
    ...lines,
    'END:VEVENT',
    'END:VCALENDAR',
  ].join('\n');

describe('a file from Google Calendar', () => {
  const result = read(fixture('google'));

  it('a series at nine in Berlin stays at nine when the clocks change, leaves out its exception and ends at UNTIL', () => {
    expect(starts(result, 'Stand-up, platform team')).toEqual([
      '2026-03-02T08:00:00.000Z',
      '2026-03-09T08:00:00.000Z',
      '2026-03-23T08:00:00.000Z',
      '2026-03-30T07:00:00.000Z',
      '2026-04-13T07:00:00.000Z',
      '2026-04-20T07:00:00.000Z',
      '2026-04-27T07:00:00.000Z',
    ]);
  });

  it('a moved occurrence appears once, at its new time', () => {
    expect(starts(result, 'Stand-up (moved)')).toEqual(['2026-03-16T13:00:00.000Z']);
    expect(result.events.find((e) => e.title === 'Stand-up (moved)')).toMatchObject({
      location: 'Green Room',
      series: '4k3stand@google.com',
    });
  });

  it('text is unescaped across folded lines', () => {
    expect(result.events[0]?.notes).toBe(
      'Notes:\n- what moved, what did not\n- who needs help; and with what',
    );
  });

  it('the whole day on which the clocks go forward has 23 hours', () => {
    const day = result.events.find((e) => e.title === 'Spring clean');
    expect([new Date(day?.start ?? 0).toISOString(), (day?.end ?? 0) - (day?.start ?? 0)]).toEqual([
      '2026-03-28T23:00:00.000Z',
      23 * 3_600_000,
    ]);
  });

  it('a cancelled event is left out without a report', () => {
    expect(result.events.some((e) => e.title === 'Called off')).toBe(false);
    expect(result.problems).toEqual([]);
  });
});

describe('a file from Outlook', () => {
  const result = read(fixture('outlook'));

  it('the second Tuesdays at nine in New York are right before and after the clock change', () => {
    expect(starts(result, 'Monthly review')).toEqual([
      '2026-03-10T13:00:00.000Z',
      '2026-04-14T13:00:00.000Z',
      '2026-05-12T13:00:00.000Z',
    ]);
  });

  it('the zone names of Windows are known', () => {
    expect(starts(result, 'No zone')).toEqual(['2026-03-10T14:00:00.000Z']);
    expect(result.problems).toEqual([]);
  });
});

describe('a file from Apple Calendar', () => {
  const result = read(fixture('apple'), 'America/New_York');

  it('a daily series keeps its local time over the autumn clock change, and includes its extra date', () => {
    expect(starts(result, 'Frühstück – Team Nord 🥐')).toEqual([
      '2026-10-30T13:00:00.000Z',
      '2026-10-31T13:00:00.000Z',
      '2026-11-01T14:00:00.000Z',
      '2026-11-02T14:00:00.000Z',
      '2026-11-05T14:00:00.000Z',
    ]);
  });

  it('times without a zone are in the zone of the calendar, or else in the reader’s own', () => {
    const noon = ['2026-11-03T17:00:00.000Z'];
    expect(starts(result, 'Lunch')).toEqual(noon);
    expect(starts(read(fixture('apple'), 'Asia/Kolkata'), 'Lunch')).toEqual(noon);
    const zoneless = read(fixture('apple').replace(/^X-WR-TIMEZONE.*\n/m, ''), 'Asia/Kolkata');
    expect(starts(zoneless, 'Lunch')).toEqual(['2026-11-03T06:30:00.000Z']);
    expect(result.problems).toEqual([]);
  });

  it('a whole day is a whole day for the reader, wherever the calendar comes from', () => {
    const kolkata = read(fixture('apple'), 'Asia/Kolkata');
    expect(starts(kolkata, 'Fair')).toEqual(['2026-10-22T18:30:00.000Z']);
  });
});

describe('a series with an extra date in another zone', () => {
  it('has the same length on that date as on the others', () => {
    const lines = [
      'BEGIN:VCALENDAR',
      'BEGIN:VEVENT',
      'UID:two-zones',
      'DTSTART;TZID=Europe/Berlin:20260310T090000',
      'DTEND;TZID=Europe/Berlin:20260310T100000',
      'RDATE:20260312T090000Z',
      'END:VEVENT',
      'END:VCALENDAR',
    ];
    const { events } = read(lines.join('\n'));
    expect(events.map(({ start, end }) => [new Date(start).toISOString(), end - start])).toEqual([
      ['2026-03-10T08:00:00.000Z', 3_600_000],
      ['2026-03-12T09:00:00.000Z', 3_600_000],
    ]);
  });
});

describe('a file with broken lines', () => {
  const result = read(fixture('broken'));

  it('events whose time is certain are imported', () => {
    expect(result.events.map((e) => e.uid)).toEqual(['good-1', 'good-2']);
  });

  it('each line that cannot be read is reported with its number and the reason', () => {
    const lines = fixture('broken').split('\n');
    expect(result.problems.map(({ line, reason }) => `${lines[line - 1] ?? ''} | ${reason}`))
      .toMatchInlineSnapshot(`
        [
          "BEGIN:VTIMEZONE | This time zone cannot be read: it has no rules",
          "this line has lost its name | This line cannot be read: it does not begin with a name and a colon",
          "ATTENDEE;CN="never closed:mailto:x@example.com | ATTENDEE cannot be read: invalid line (no matching double quote) ";CN="never closed:mailto:x@example.com"",
          "DTSTART:20261341T080000Z | This event is left out: its start cannot be read: "20261341T080000Z" is not a date",
          "BEGIN:VEVENT | This event is left out: it has no start",
          "RRULE:FREQ=FORTNIGHTLY | This event is left out: the rule by which it repeats cannot be read: "FREQ=FORTNIGHTLY" is not a valid rule",
          "BEGIN:VEVENT | This event is left out: it ends before it starts",
          "DTSTART;TZID=Middle-earth/Shire:20260604T080000 | This event is left out: the file does not say which time zone "Middle-earth/Shire" is",
          "BEGIN:VTODO | This task is left out: only events can be imported",
          "BEGIN:VEVENT | This event is incomplete: END:VEVENT is missing",
          "BEGIN:VEVENT | This event is incomplete: the file ends too early",
        ]
      `);
  });

  it('an event is left out if it has two starts and one of them cannot be read', () => {
    const result = read(event('DTSTART:20261341T080000Z', 'DTSTART:20260504T080000Z', 'DURATION:PT1H'));
    expect(result.events).toEqual([]);
    expect(result.problems.map(({ reason }) => reason)).toEqual([
      'This event is left out: its start cannot be read: "20261341T080000Z" is not a date',
    ]);
  });

  it('the report quotes a wrong date as it stands in the file', () => {
    const { problems } = read(event(
      'DTSTART:20261201T080000Z', 'DURATION:PT1H', 'RRULE:FREQ=DAILY;COUNT=2',
      'EXDATE;X-NOTE="a: b":20261201T080000Z,garbage',
    ));
    expect(problems).toEqual([
      { line: 8, reason: 'This event is left out: one of its exceptions cannot be read: "garbage" is not a date' },
    ]);
  });

  it('the file reads the same with every kind of line end', () => {
    const lf = fixture('broken');
    expect(read(lf.replaceAll('\n', '\r\n'))).toEqual(result);
    expect(read(lf.replaceAll('\n', '\r'))).toEqual(result);
  });
});

describe('series', () => {
  it('a rule without an end gives all dates in the window and no others', () => {
    const result = read(
      event('DTSTART:20200101T100000Z', 'DTEND:20200101T110000Z', 'RRULE:FREQ=DAILY'),
    );
    expect(result.events).toHaveLength(365);
    expect(result.problems).toEqual([]);
  });

  it('the first date takes place even if the rule does not include it, and COUNT does not count it then', () => {
    const saturday = event('DTSTART:20260509T100000Z', 'DURATION:PT1H', 'RRULE:FREQ=WEEKLY;BYDAY=MO;COUNT=2');
    expect(read(saturday).events.map((e) => new Date(e.start).getUTCDate())).toEqual([9, 11, 18]);
  });

  it('a series that repeats too often is left out and reported', () => {
    const reasons = (rule: string): readonly string[] => {
      const result = read(event('DTSTART:20260101T100000Z', 'DURATION:PT1S', `RRULE:FREQ=${rule}`));
      expect(result.events).toEqual([]);
      return result.problems.map(({ line, reason }) => `${line}: ${reason}`);
    };
    expect(reasons('SECONDLY'))
      .toEqual(['7: This series is left out: it repeats too often or too rarely']);
    expect(reasons('HOURLY'))
      .toEqual([`7: This series is left out: it repeats more than ${SERIES_MAX} times`]);
  });

  it('a series whose rule cannot be read is left out, because its dates would be guesses', () => {
    for (const rule of [
      'FREQ=WEEKLY;INTERVAL=0', 'FREQ=YEARLY;BYMONTH=13', 'FREQ=MONTHLY;BYMONTHDAY=0', 'COUNT=3',
      'FREQ=YEARLY;BYEASTER=0', 'W1 MO 20260601T100000', 'FREQ=DAILY;UNTIL=tomorrow',
      'RSCALE=HEBREW;FREQ=YEARLY', 'FREQ=WEEKLY;BYDAY=LU',
    ]) {
      const result = read(event('DTSTART:20260101T100000Z', 'DURATION:PT1H', `RRULE:${rule}`));
      expect(result.events, rule).toEqual([]);
      expect(result.problems[0]?.reason, rule).toMatch(/^This event is left out: the rule by which it repeats cannot be read/);
    }
  });

  it('a series whose rule never matches does not keep the reader busy for ever', () => {
    for (const rule of [
      'FREQ=YEARLY;BYMONTH=2;BYMONTHDAY=30',
      'FREQ=MONTHLY;BYMONTHDAY=31;BYMONTH=2,4,6',
      'FREQ=YEARLY;BYWEEKNO=53;BYMONTH=6',
      'FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30',
      'FREQ=YEARLY;BYYEARDAY=366;INTERVAL=100',
    ]) {
      const result = read(event('DTSTART:20260101T100000Z', 'DURATION:PT1H', `RRULE:${rule}`));
      expect(result.events.length, rule).toBeGreaterThanOrEqual(1);
    }
  });

  it('a series whose interval is longer than the window has only its first period', () => {
    const days = (rule: string): string[] =>
      read(event('DTSTART:20260105T100000Z', 'DURATION:PT1H', `RRULE:${rule}`))
        .events.map((e) => new Date(e.start).toISOString().slice(5, 10));
    for (const every of ['SECONDLY', 'HOURLY', 'DAILY', 'MONTHLY', 'YEARLY'])
      expect(days(`FREQ=${every};INTERVAL=999999999`), every).toEqual(['01-05']);
    expect(days('FREQ=WEEKLY;BYDAY=MO,FR;INTERVAL=999999')).toEqual(['01-05', '01-09']);
    expect(days('FREQ=DAILY;INTERVAL=999999999;BYMONTH=2;BYMONTHDAY=30')).toEqual(['01-05']);
    expect(days('FREQ=DAILY;INTERVAL=300')).toEqual(['01-05', '11-01']);
  });

  it('an exception without a time removes all occurrences of that day', () => {
    const result = read(
      event(
        'DTSTART:20260105T100000',
        'DURATION:PT1H',
        'RRULE:FREQ=DAILY;COUNT=3',
        'EXDATE;VALUE=DATE:20260106',
      ),
    );
    expect(result.events.map((e) => new Date(e.start).getUTCDate())).toEqual([5, 7]);
  });

  it('a change may name the date that it replaces without its time', () => {
    const series = event('DTSTART;TZID=Europe/Berlin:20260105T090000', 'DURATION:PT1H', 'RRULE:FREQ=DAILY;COUNT=3');
    const moved = event('RECURRENCE-ID;VALUE=DATE:20260106', 'DTSTART;TZID=Europe/Berlin:20260106T140000', 'DURATION:PT1H');
    const result = read(series.replace('END:VCALENDAR', moved.replace('BEGIN:VCALENDAR\n', '')));
    expect(starts(result, 'x')).toEqual([
      '2026-01-05T08:00:00.000Z', '2026-01-07T08:00:00.000Z', '2026-01-06T13:00:00.000Z',
    ]);
    expect(result.events.map(({ original }) => original)).toEqual(
      [undefined, Date.parse('2026-01-07T08:00Z'), Date.parse('2026-01-06T08:00Z')]);
  });

  it('a yearly event on 29 February takes place only in leap years', () => {
    const yearly = event('DTSTART:20240229T100000Z', 'DURATION:PT1H', 'RRULE:FREQ=YEARLY;COUNT=3');
    const { events } = readCalendar(yearly, { window: { from: 0, to: Date.UTC(2040, 0) }, localZone: 'UTC' });
    expect(events.map(({ start }) => new Date(start).toISOString().slice(0, 10)))
      .toEqual(['2024-02-29', '2028-02-29', '2032-02-29']);
  });

  it('a series on a day that some months lack skips those months, and COUNT does not include them', () => {
    const days = (rule: string): string[] => {
      const yearly = event('DTSTART:20240229T100000Z', 'DURATION:PT1H', `RRULE:FREQ=YEARLY;${rule}`);
      const { events } = readCalendar(yearly, { window: { from: 0, to: Date.UTC(2040, 0) }, localZone: 'UTC' });
      return events.map(({ start }) => new Date(start).toISOString().slice(2, 10));
    };
    expect(days('BYMONTH=2,3;COUNT=4')).toEqual(['24-02-29', '24-03-29', '25-03-29', '26-03-29']);
    expect(days('BYMONTH=2,3;BYMONTHDAY=-1;COUNT=3')).toEqual(['24-02-29', '24-03-31', '25-02-28']);
  });

  it('UNTIL without a time includes the whole day in the zone of the event', () => {
    const result = read(
      event(
        'DTSTART;TZID=Pacific/Apia:20260105T090000',
        'DURATION:PT1H',
        'RRULE:FREQ=DAILY;UNTIL=20260107',
      ),
    );
    expect(result.events).toHaveLength(3);
  });

  it('a local time that the clocks skip in spring is read with the offset from before the change', () => {
    const result = read(event('DTSTART;TZID=Europe/Berlin:20260329T023000', 'DURATION:PT1H'));
    expect(new Date(result.events[0]?.start ?? 0).toISOString()).toBe('2026-03-29T01:30:00.000Z');
  });

  it('a local time that comes twice in autumn means the first one', () => {
    const result = read(event('DTSTART;TZID=America/New_York:20261101T013000', 'DURATION:PT1H'));
    expect(new Date(result.events[0]?.start ?? 0).toISOString()).toBe('2026-11-01T05:30:00.000Z');
  });
});

describe('bad input', () => {
  it('an event from before 1970 is reported, because no booking can be that old', () => {
    const old = read(event('DTSTART:19600105T090000Z', 'DURATION:PT1H'));
    expect(old.events).toEqual([]);
    expect(old.problems).toEqual([
      { line: 2, reason: 'This event is left out: it is from before 1970' },
    ]);
  });

  it('a file that is not a calendar is reported and not imported', () => {
    expect(read('<html><body>Please sign in</body></html>')).toEqual({
      events: [],
      calledOff: [],
      unknownZones: [],
      problems: [{ line: 1, reason: 'This is not a calendar file, or it contains no events' }],
    });
  });

  it('the size of the text and the number of events are limited', () => {
    expect(read('x'.repeat(TEXT_MAX + 1)).problems).toHaveLength(1);
    const one = 'BEGIN:VEVENT\nDTSTART:20260101T000000Z\nDURATION:PT1H\nEND:VEVENT\n';
    const many = read(`BEGIN:VCALENDAR\n${one.repeat(EVENTS_MAX + 3)}END:VCALENDAR`);
    expect(many.events).toHaveLength(EVENTS_MAX);
    expect(many.problems).toHaveLength(1);
  });

  it('if there are too many events, the latest ones are kept', () => {
    const one = (day: string) =>
      `BEGIN:VEVENT\nSUMMARY:${day}\nDTSTART:${day}T000000Z\nDURATION:PT1H\nEND:VEVENT\n`;
    const { events, problems } =
      read(`BEGIN:VCALENDAR\n${one('20160101').repeat(EVENTS_MAX)}${one('20261224')}END:VCALENDAR`);
    expect(events.at(-1)?.title).toBe('20261224');
    expect(problems.map(({ reason }) => reason)).toEqual(['The file has more than 5000 events, so the oldest are left out']);
  });

  it('reading never throws, whatever is cut out of a real file or put into it', async () => {
    const texts = ['google', 'outlook', 'apple', 'broken'].map(fixture);
    const damage = fc.record({
      text: fc.constantFrom(...texts),
      at: fc.nat(4000),
      cut: fc.nat(60),
      put: fc.oneof(
        fc.string({ maxLength: 20 }),
        fc.constantFrom('\n', 'END:VEVENT\n', 'BEGIN:VEVENT\n', ';', ':', '"'),
      ),
    });
    await fc.assert(
      fc.property(damage, ({ text, at, cut, put }) => {
        const { events } = read(text.slice(0, at) + put + text.slice(at + cut));
        for (const { start, end } of events) expect(end).toBeGreaterThan(start);
      }),
      { numRuns: runs(400) },
    );
  });
});

describe('blanks where the standard forbids them', () => {
  it('are ignored between the parameters of a date', () => {
    for (const start of [
      'DTSTART; TZID=America/New_York:20260504T090000',
      'DTSTART ;TZID = America/New_York :20260504T090000',
      'DTSTART;\tTZID="America/New_York";  VALUE=DATE-TIME:20260504T090000',
    ]) {
      const result = read(event(start, 'DURATION:PT1H'));
      expect(starts(result, 'x'), start).toEqual(['2026-05-04T13:00:00.000Z']);
      expect(result.problems).toEqual([]);
      expect(result.events[0]?.zone).toBe('America/New_York');
    }
  });

  it('are kept in the value', () => {
    const result = read(event('DTSTART:20260504T090000Z', 'DURATION:PT1H', 'DESCRIPTION:a; b = c'));
    expect(result.events[0]?.notes).toBe('a; b = c');
  });
});

describe('an event that repeats and has a RECURRENCE-ID', () => {
  const weekly = (id: string) => event('DTSTART:20260302T090000Z', 'DURATION:PT1H', 'RRULE:FREQ=WEEKLY;COUNT=4', `RECURRENCE-ID:${id}`);

  it('is the series if that is its own start, and no other event is', () => {
    const result = read(weekly('20260302T090000Z'));
    expect(starts(result, 'x').map((start) => start.slice(5, 10))).toEqual(['03-02', '03-09', '03-16', '03-23']);
    expect(result.problems).toEqual([]);
  });

  it.each([
    ['it names another date', weekly('20260301T090000Z')],
    ['the series is in the file, too', `${weekly('20260302T090000Z')}\n${event('DTSTART:20260302T090000Z', 'DURATION:PT1H', 'RRULE:FREQ=DAILY;COUNT=1')}`],
  ])('has its rule listed as a problem if %s', (_, text) => {
    const result = read(text);
    expect(result.events).toHaveLength(1);
    expect(result.problems).toMatchObject([{ line: 2, reason: expect.stringContaining('repetition') }]);
  });
});
