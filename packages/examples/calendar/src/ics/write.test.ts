import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import type { Room } from '../shapes.js';
import { days, planBookings } from './plan.js';
import { readCalendar, type CalendarEvent } from './read.js';
import type { Exported } from './written-event.js';
import { uidOf } from './uid.js';
import { writeCalendar } from './write.js';

const window = { from: 0, to: Date.UTC(2100, 0, 1) };
const options = { window, localZone: 'Europe/Berlin' };
const booking: Exported = {
  id: 'b1',
  start: Date.UTC(2026, 4, 4, 8),
  end: Date.UTC(2026, 4, 4, 9),
  title: 'Plan; B, or \\ C',
  notes: 'first\nsecond: "quoted"',
  location: 'Blue',
  by: 'Ada',
  createdAt: Date.UTC(2026, 4, 1),
};

const team = { name: 'Team', writtenAt: Date.UTC(2026, 4, 3, 12) };

describe('exporting a file', () => {
  it('writes the time of the export, so that other calendars prefer the later file', () => {
    const text = writeCalendar(team, [booking]);
    expect(text).toContain('CREATED:20260501T000000Z\r\n');
    expect(text).toContain('DTSTAMP:20260503T120000Z\r\n');
  });

  it('writes when a booking was last changed, even if that was before its import', () => {
    const [createdAt, changedAt] = [booking.createdAt, Date.UTC(2026, 4, 2)];
    const changes = [{ changedAt, inFile: { changedAt: createdAt } }, { inFile: { changedAt } }];
    for (const each of changes)
      expect(writeCalendar(team, [{ ...booking, ...each }])).toContain('LAST-MODIFIED:20260502T000000Z\r\n');
    expect(writeCalendar(team, [booking])).toContain('LAST-MODIFIED:20260501T000000Z\r\n');
  });

  it('leaves out the time of booking if the file format cannot express it', () => {
    const text = writeCalendar(team, [{ ...booking, createdAt: 8.64e15 }]);
    expect(text).not.toContain('CREATED');
    expect(readCalendar(text, options).events).toHaveLength(1);
  });

  it('escapes text, ends lines with CRLF and folds them at 75 bytes', () => {
    const text = writeCalendar(team, [{ ...booking, notes: 'ä🥐'.repeat(60) }]);
    expect(text).toContain('SUMMARY:Plan\\; B\\, or \\\\ C\r\n');
    const bytes = new TextEncoder();
    for (const line of text.split('\r\n'))
      expect(bytes.encode(line).length).toBeLessThanOrEqual(75);
    expect(text.replaceAll('\r\n', '')).not.toContain('\n');
  });

  it('folds a long line of ASCII at 75 bytes, with the blank of the fold', () => {
    const lines = writeCalendar(team, [{ ...booking, notes: 'a'.repeat(300) }]).split('\r\n');
    expect(Math.max(...lines.map(({ length }) => length))).toBe(75);
  });

  it('escapes the name of the calendar', () => {
    expect(writeCalendar({ ...team, name: 'A, B; C\\D\r\nMETHOD:CANCEL' }, []))
      .toContain('X-WR-CALNAME:A\\, B\\; C\\\\D\\nMETHOD:CANCEL\r\n');
  });

  it.each([
    'a\nSTATUS:CANCELLED', 'a\rSTATUS:CANCELLED', 'a\r\nEND:VEVENT', 'a,b', 'a;b\\n', ' a ', 'a\0\u0085\u2028',
    '\uD83E', '🥐', '100%', '%u000A', 'series-s', 'x'.repeat(196),
  ])('keeps the id %j of a booking or a series, and adds no line for it', (id) => {
    const WEEK_MS = 7 * 86_400_000;
    const dates = [1, 2, 3].map((week) => ({
      ...booking, id: id + week + id.slice(-1), seriesId: id, title: week === 2 ? 'Other' : 'Usual',
      start: booking.start + week * WEEK_MS, end: booking.end + week * WEEK_MS,
    }));
    const bookings = [{ ...booking, id: `${id}-` }, ...dates];
    const text = writeCalendar(team, [...bookings, { ...booking, id: 'z', seriesId: 's' }]);
    expect(text.replaceAll('\r\n', '')).not.toMatch(/[\p{Cc}\p{Cs}\u2028]/u);
    const { events, problems } = readCalendar(new TextEncoder().encode(text), options);
    expect(problems).toEqual([]);
    const planned = planBookings(events, { rooms: [], fallbackRoom: 'blue', by: 'ada', localZone: 'UTC' });
    expect(new Map(planned.map(({ booking: one }) => [one.id, one.seriesId])))
      .toEqual(new Map([[`${id}-`, undefined], ...dates.map((one) => [one.id, id] as const), ['z', 's']]));
  });

  it('gives a booking and a series different uids, even if the id of the booking looks like a series', () => {
    const text = writeCalendar(team, [{ ...booking, id: 'series-s' }, { ...booking, id: 'z', seriesId: 's' }]);
    expect(readCalendar(text, options).events).toHaveLength(2);
  });

  it('says that a date of a series has no notes, so that it does not get those of the series', () => {
    const dates = [0, 1, 2].map((day) => ({
      ...booking, id: `d${day}`, seriesId: 's', notes: day === 1 ? '' : 'Agenda',
      start: booking.start + day * 86_400_000, end: booking.end + day * 86_400_000,
    }));
    const text = writeCalendar(team, dates);
    expect(text).toContain('DESCRIPTION:\r\n');
    for (const file of [text, text.replace('DESCRIPTION:\r\n', '')])
      expect(readCalendar(file, options).events.map(({ notes }) => notes).sort()).toEqual(['', 'Agenda', 'Agenda']);
  });

  it('gives a file that reads back unchanged, whatever the text', async () => {
    const instant = fc.integer({ min: 0, max: 4_000_000_000 }).map((seconds) => seconds * 1000);
    const text = fc.string({ unit: 'grapheme', maxLength: 120 });
    const any = fc.record({
      id: fc.uuid(),
      start: instant,
      minutes: fc.integer({ min: 1, max: 1440 }),
      title: text,
      notes: text,
    });
    await fc.assert(
      fc.property(fc.array(any, { maxLength: 4 }), (list) => {
        const bookings = list.map(({ minutes, ...b }) => ({
          ...booking,
          ...b,
          end: b.start + minutes * 60_000,
        }));
        const result = readCalendar(writeCalendar(team, bookings), options);
        // Blanks at the ends of a text are dropped on purpose, and control characters cannot be
        // written.
        const asRead = (t: string) =>
          t
            .replace(/\r\n?/g, '\n')
            .replace(/[\u0000-\u0008\u000b-\u001f\u007f]/g, '')
            .trim();
        expect(
          result.events.map(({ uid, start, end, title, notes }) => ({
            uid,
            start,
            end,
            title,
            notes,
          })),
        ).toEqual(
          bookings.map((b) => ({
            uid: uidOf(b.id),
            start: b.start,
            end: b.end,
            title: asRead(b.title),
            notes: asRead(b.notes),
          })),
        );
        if (bookings.length > 0) expect(result.problems).toEqual([]);
      }),
      { numRuns: runs(200) },
    );
  });
});

describe('turning events into bookings', () => {
  const rooms: Room[] = [
    { id: 'blue', name: 'Blue', colour: '#0000ff', capacity: 4 },
    { id: 'green', name: 'Green Room', colour: '#00ff00', capacity: 8 },
  ];
  const plan = { rooms, fallbackRoom: 'blue', by: 'Ada', localZone: 'Europe/Berlin' };
  const planned = (events: readonly CalendarEvent[], options: typeof plan) =>
    planBookings(events, options).map(({ booking }) => booking);
  const event = {
    line: 1,
    uid: 'u',
    title: 'T',
    notes: '',
    location: ' green room',
    isNote: false,
    series: undefined,
    original: undefined,
    changedAt: undefined,
    writtenAt: undefined,
    zone: undefined,
    start: booking.start,
    end: booking.end,
  };

  it('importing an exported file finds the existing bookings again', () => {
    const { events } = readCalendar(writeCalendar(team, [booking]), options);
    expect(planned(events, plan)[0]).toMatchObject({
      id: 'b1',
      room: 'blue',
      title: booking.title,
    });
  });

  it('if another calendar makes a booking repeat, the first date is the booking and the others are new', () => {
    const text = writeCalendar(team, [booking])
      .replace('END:VEVENT', 'RRULE:FREQ=WEEKLY;COUNT=3\r\nEND:VEVENT');
    const ids = planned(readCalendar(text, options).events, plan).map(({ id }) => id);
    expect(ids[0]).toBe('b1');
    expect(new Set(ids).size).toBe(3);
  });

  it('an event that the file contains twice is booked once', () => {
    expect(planned([event, event, { ...event, uid: 'v' }], plan)).toHaveLength(2);
  });

  it('a holiday or a birthday takes no room unless it names one', () => {
    const note = { ...event, isNote: true };
    expect(planned([{ ...note, location: '' }], plan)).toEqual([]);
    expect(planned([{ ...note, location: 'Green Room' }], plan)).toHaveLength(1);
  });

  it('a room is found even if the location says more than its name', () => {
    const roomOf = (location: string) => planned([{ ...event, location }], plan)[0]?.room;
    for (const place of ['Green Room; Microsoft Teams Meeting', 'https://meet.example/x, Green Room',
      'HQ-2-Green Room (8) [Screen]', 'Green Room\n1 Quay Street'])
      expect(roomOf(place), place).toBe('green');
    expect(roomOf('12 Green Room Road')).toBe('blue');
  });

  it('the same file always gives the same ids, and each occurrence has its own', () => {
    const next = event.start + 86_400_000;
    const series = [
      event,
      { ...event, start: next, end: event.end + 86_400_000, original: next },
    ].map((e) => ({ ...e, series: 'u' }));
    const first = planned(series, plan);
    expect(planned(series, plan)).toEqual(first);
    expect(new Set(first.map((b) => b.id)).size).toBe(2);
    expect(new Set(first.map((b) => b.seriesId)).size).toBe(1);
    expect(first[0]?.room).toBe('green');
  });

  it('a title that is too long is not cut in the middle of a character', () => {
    const [long] = planned([{ ...event, title: `a${'🥐'.repeat(150)}` }], plan);
    expect(long?.title).toBe(`a${'🥐'.repeat(99)}`);
  });

  it('an event that is too short or has seconds is booked at the nearest possible times', () => {
    const at = (time: string) => Date.parse(`2026-05-04T${time}Z`);
    const timesOf = (start: string, end: string) =>
      planned([{ ...event, start: at(start), end: at(end) }], plan).map((b) => [b.start, b.end]);
    expect(timesOf('08:00:00', '08:00:01')).toEqual([[at('08:00:00'), at('08:05:00')]]);
    expect(timesOf('08:00:00', '08:59:59')).toEqual([[at('08:00:00'), at('09:00:00')]]);
  });

  it('the parts of an event that begins just before midnight do not overlap', () => {
    const start = Date.parse('2026-05-04T21:58Z');
    const [first, second] = planned([{ ...event, start, end: start + 2 * 86_400_000 }], plan);
    expect(first).toMatchObject({ start, end: start + 5 * 60_000 });
    expect(second?.start).toBe(first?.end);
  });

  it('three days become three bookings that end at midnight, even when the clocks change', () => {
    const parts = days(Date.UTC(2026, 9, 23, 22), Date.UTC(2026, 9, 26, 23), 'Europe/Berlin');
    expect(parts.map(({ start, end }) => (end - start) / 3_600_000)).toEqual([24, 25, 24]);
    expect(
      days(Date.UTC(2026, 9, 24, 22), Date.UTC(2026, 9, 25, 23), 'Europe/Berlin'),
    ).toHaveLength(1);
  });
});

describe('the time zone in an exported file', () => {
  const HOUR = 3_600_000;
  const zones = ['Europe/Berlin', 'America/New_York', 'Asia/Kolkata', 'Pacific/Apia', 'Australia/Lord_Howe'];
  const at = (iso: string, zone: string, id = iso): Exported =>
    ({ ...booking, id, start: Date.parse(iso), end: Date.parse(iso) + HOUR, zone });

  it('gives the local time of the booking and the rules of its zone', () => {
    const text = writeCalendar(team, [at('2026-05-04T08:00Z', 'Europe/Berlin')]);
    expect(text).toContain('DTSTART;TZID=Europe/Berlin:20260504T100000\r\n');
    expect(text).toContain('BEGIN:VTIMEZONE\r\nTZID:Europe/Berlin\r\n');
    expect(text).toContain('DTSTART:20260329T020000\r\nTZOFFSETFROM:+0100\r\nTZOFFSETTO:+0200');
  });

  it('reads back as the same instants, before, during and after every clock change', () => {
    const bookings = zones.flatMap((zone) =>
      [
        '2026-01-15T12:00Z', '2026-03-08T06:30Z', '2026-03-08T07:30Z', '2026-03-29T00:30Z',
        '2026-03-29T01:30Z', '2026-07-01T03:30Z', '2026-10-25T00:30Z', '2026-10-25T01:30Z',
        '2026-11-01T05:30Z', '2026-11-01T06:30Z', '2011-12-30T09:30Z', '2011-12-30T10:30Z',
        '2026-04-04T14:45Z', '2026-04-04T15:15Z',
      ].map((iso) => at(iso, zone, `${zone} ${iso}`)),
    );
    const { events, problems } = readCalendar(writeCalendar(team, bookings), options);
    expect(problems).toEqual([]);
    expect(events.map(({ uid, start, end }) => ({ uid, start, end }))).toEqual(
      bookings.map(({ id, start, end }) => ({ uid: uidOf(id), start, end })),
    );
    const zonesRead = new Set(events.map((event) => event.zone));
    expect(zones.every((zone) => zonesRead.has(zone))).toBe(true);
  });

  it('has rules only for the years with bookings, not for the centuries between them', () => {
    const text = writeCalendar(team, [at('2026-05-04T08:00Z', 'Europe/Berlin'), at('2926-05-04T08:00Z', 'Europe/Berlin')]);
    expect(text.match(/BEGIN:DAYLIGHT/g)).toHaveLength(6);
  });

  it('is UTC for a local time that comes twice, because programs disagree which one is meant', () => {
    for (const hour of ['00', '01']) {
      const text = writeCalendar(team, [at(`2026-10-25T${hour}:30Z`, 'Europe/Berlin')]);
      expect(text).toContain(`DTSTART:20261025T${hour}3000Z`);
    }
  });

  it('is left out if this platform does not know it, and the instant stays the same', () => {
    const text = writeCalendar(team, [at('2026-05-04T08:00Z', 'Europe/Atlantis')]);
    expect(text).toContain('DTSTART:20260504T080000Z');
    expect(text).not.toContain('VTIMEZONE');
  });
});

it('a file that build a0870e5 exported gives the same bookings as in that build', () => {
  const fixture = (name: string): string =>
    readFileSync(new URL(`./fixtures/exported-by-a0870e5.${name}`, import.meta.url), 'utf8');
  const localZone = 'America/New_York';
  const year = { from: Date.UTC(2027, 0), to: Date.UTC(2028, 0) };
  const { events, problems } = readCalendar(fixture('ics'), { window: year, localZone });
  const rooms = [{ id: 'blue', name: 'Blue', colour: '#0000ff', capacity: 4 }];
  const plan = planBookings(events, { rooms, fallbackRoom: undefined, by: 'ada', localZone });
  const inOrder = (bookings: readonly { readonly id: string }[]) =>
    bookings.toSorted((a, b) => a.id.localeCompare(b.id));
  expect(problems).toEqual([]);
  // That build didn't store the rule, or where it has a date that was moved.
  const bookings = plan.map(({ booking, inFile: { original: _, every: __, ...inFile } }) => ({ ...booking, inFile }));
  expect(inOrder(bookings)).toEqual(inOrder(JSON.parse(fixture('json'))));
});
