import { expect, it } from 'vitest';
import { asIfUtc, instantOf, type Wall } from '../zone.js';
import { datesOfRule, ruleOf } from './rrule.js';

const rule = (text: string) => ruleOf(text, 1) ?? expect.fail('The rule is empty.');

/**
 * The examples of RFC 5545 §3.8.5.3: the first day, the rule, and the dates that it must give. All
 * are at nine in New York. A date without a year is in the same year as the date before it. A time
 * without a date is on the first day. Three dots mean that the series continues.
 */
const EXAMPLES: readonly (readonly [start: string, rule: string, dates: string])[] = [
  ['1997-09-02', 'FREQ=DAILY;COUNT=10',
    '09-02 09-03 09-04 09-05 09-06 09-07 09-08 09-09 09-10 09-11'],
  ['1997-09-02', 'FREQ=DAILY;UNTIL=19971224T000000Z',
    '09-02 09-03 09-04 09-05 09-06 09-07 09-08 09-09 ...'],
  ['1997-09-02', 'FREQ=DAILY;INTERVAL=2',
    '09-02 09-04 09-06 09-08 09-10 09-12 09-14 09-16 ...'],
  ['1997-09-02', 'FREQ=DAILY;INTERVAL=10;COUNT=5',
    '09-02 09-12 09-22 10-02 10-12'],
  ['1998-01-01', 'FREQ=YEARLY;UNTIL=20000131T140000Z;BYMONTH=1;BYDAY=SU,MO,TU,WE,TH,FR,SA',
    '01-01 01-02 01-03 01-04 01-05 01-06 01-07 01-08 ...'],
  ['1998-01-01', 'FREQ=DAILY;UNTIL=20000131T140000Z;BYMONTH=1',
    '01-01 01-02 01-03 01-04 01-05 01-06 01-07 01-08 ...'],
  ['1997-09-02', 'FREQ=WEEKLY;COUNT=10',
    '09-02 09-09 09-16 09-23 09-30 10-07 10-14 10-21 10-28 11-04'],
  ['1997-09-02', 'FREQ=WEEKLY;UNTIL=19971224T000000Z',
    '09-02 09-09 09-16 09-23 09-30 10-07 10-14 10-21 ...'],
  ['1997-09-02', 'FREQ=WEEKLY;INTERVAL=2;WKST=SU',
    '09-02 09-16 09-30 10-14 10-28 11-11 11-25 12-09 ...'],
  ['1997-09-02', 'FREQ=WEEKLY;UNTIL=19971007T000000Z;WKST=SU;BYDAY=TU,TH',
    '09-02 09-04 09-09 09-11 09-16 09-18 09-23 09-25 09-30 10-02'],
  ['1997-09-02', 'FREQ=WEEKLY;COUNT=10;WKST=SU;BYDAY=TU,TH',
    '09-02 09-04 09-09 09-11 09-16 09-18 09-23 09-25 09-30 10-02'],
  ['1997-09-01', 'FREQ=WEEKLY;INTERVAL=2;UNTIL=19971224T000000Z;WKST=SU;BYDAY=MO,WE,FR',
    '09-01 09-03 09-05 09-15 09-17 09-19 09-29 10-01 ...'],
  ['1997-09-02', 'FREQ=WEEKLY;INTERVAL=2;COUNT=8;WKST=SU;BYDAY=TU,TH',
    '09-02 09-04 09-16 09-18 09-30 10-02 10-14 10-16'],
  ['1997-09-05', 'FREQ=MONTHLY;COUNT=10;BYDAY=1FR',
    '09-05 10-03 11-07 12-05 1998-01-02 02-06 03-06 04-03 05-01 06-05'],
  ['1997-09-05', 'FREQ=MONTHLY;UNTIL=19971224T000000Z;BYDAY=1FR',
    '09-05 10-03 11-07 12-05'],
  ['1997-09-07', 'FREQ=MONTHLY;INTERVAL=2;COUNT=10;BYDAY=1SU,-1SU',
    '09-07 09-28 11-02 11-30 1998-01-04 01-25 03-01 03-29 05-03 05-31'],
  ['1997-09-22', 'FREQ=MONTHLY;COUNT=6;BYDAY=-2MO',
    '09-22 10-20 11-17 12-22 1998-01-19 02-16'],
  ['1997-09-28', 'FREQ=MONTHLY;BYMONTHDAY=-3',
    '09-28 10-29 11-28 12-29 1998-01-29 02-26 03-29 04-28 ...'],
  ['1997-09-02', 'FREQ=MONTHLY;COUNT=10;BYMONTHDAY=2,15',
    '09-02 09-15 10-02 10-15 11-02 11-15 12-02 12-15 1998-01-02 01-15'],
  ['1997-09-30', 'FREQ=MONTHLY;COUNT=10;BYMONTHDAY=1,-1',
    '09-30 10-01 10-31 11-01 11-30 12-01 12-31 1998-01-01 01-31 02-01'],
  ['1997-09-10', 'FREQ=MONTHLY;INTERVAL=18;COUNT=10;BYMONTHDAY=10,11,12,13,14,15',
    '09-10 09-11 09-12 09-13 09-14 09-15 1999-03-10 03-11 03-12 03-13'],
  ['1997-09-02', 'FREQ=MONTHLY;INTERVAL=2;BYDAY=TU',
    '09-02 09-09 09-16 09-23 09-30 11-04 11-11 11-18 ...'],
  ['1997-06-10', 'FREQ=YEARLY;COUNT=10;BYMONTH=6,7',
    '06-10 07-10 1998-06-10 07-10 1999-06-10 07-10 2000-06-10 07-10 2001-06-10 07-10'],
  ['1997-03-10', 'FREQ=YEARLY;INTERVAL=2;COUNT=10;BYMONTH=1,2,3',
    '03-10 1999-01-10 02-10 03-10 2001-01-10 02-10 03-10 2003-01-10 02-10 03-10'],
  ['1997-01-01', 'FREQ=YEARLY;INTERVAL=3;COUNT=10;BYYEARDAY=1,100,200',
    '01-01 04-10 07-19 2000-01-01 04-09 07-18 2003-01-01 04-10 07-19 2006-01-01'],
  ['1997-05-19', 'FREQ=YEARLY;BYDAY=20MO',
    '05-19 1998-05-18 1999-05-17 2000-05-15 2001-05-14 2002-05-20 2003-05-19 2004-05-17 ...'],
  ['1997-05-12', 'FREQ=YEARLY;BYWEEKNO=20;BYDAY=MO',
    '05-12 1998-05-11 1999-05-17 2000-05-15 2001-05-14 2002-05-13 2003-05-12 2004-05-10 ...'],
  ['1997-03-13', 'FREQ=YEARLY;BYMONTH=3;BYDAY=TH',
    '03-13 03-20 03-27 1998-03-05 03-12 03-19 03-26 1999-03-04 ...'],
  ['1997-06-05', 'FREQ=YEARLY;BYDAY=TH;BYMONTH=6,7,8',
    '06-05 06-12 06-19 06-26 07-03 07-10 07-17 07-24 ...'],
  ['1997-09-02', 'FREQ=MONTHLY;BYDAY=FR;BYMONTHDAY=13',
    '1998-02-13 03-13 11-13 1999-08-13 2000-10-13 2001-04-13 07-13 2002-09-13 ...'],
  ['1997-09-13', 'FREQ=MONTHLY;BYDAY=SA;BYMONTHDAY=7,8,9,10,11,12,13',
    '09-13 10-11 11-08 12-13 1998-01-10 02-07 03-07 04-11 ...'],
  ['1996-11-05', 'FREQ=YEARLY;INTERVAL=4;BYMONTH=11;BYDAY=TU;BYMONTHDAY=2,3,4,5,6,7,8',
    '11-05 2000-11-07 2004-11-02 2008-11-04 2012-11-06 2016-11-08 2020-11-03 2024-11-05 ...'],
  ['1997-09-04', 'FREQ=MONTHLY;COUNT=3;BYDAY=TU,WE,TH;BYSETPOS=3',
    '09-04 10-07 11-06'],
  ['1997-09-29', 'FREQ=MONTHLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-2',
    '09-29 10-30 11-27 12-30 1998-01-29 02-26 03-30 04-29 ...'],
  ['1997-09-02', 'FREQ=HOURLY;INTERVAL=3;UNTIL=19970902T210000Z',
    '09:00 12:00 15:00'],
  ['1997-09-02', 'FREQ=MINUTELY;INTERVAL=15;COUNT=6',
    '09:00 09:15 09:30 09:45 10:00 10:15'],
  ['1997-09-02', 'FREQ=MINUTELY;INTERVAL=90;COUNT=4',
    '09:00 10:30 12:00 13:30'],
  ['1997-09-02', 'FREQ=DAILY;BYHOUR=9,10,11,12,13,14,15,16;BYMINUTE=0,20,40',
    '09:00 09:20 09:40 10:00 10:20 10:40 11:00 11:20 ...'],
  ['1997-09-02', 'FREQ=MINUTELY;INTERVAL=20;BYHOUR=9,10,11,12,13,14,15,16',
    '09:00 09:20 09:40 10:00 10:20 10:40 11:00 11:20 ...'],
  ['1997-08-05', 'FREQ=WEEKLY;INTERVAL=2;COUNT=4;BYDAY=TU,SU;WKST=MO',
    '08-05 08-10 08-19 08-24'],
  ['1997-08-05', 'FREQ=WEEKLY;INTERVAL=2;COUNT=4;BYDAY=TU,SU;WKST=SU',
    '08-05 08-17 08-19 08-31'],
  ['2007-01-15', 'FREQ=MONTHLY;BYMONTHDAY=15,30;COUNT=5',
    '01-15 01-30 02-15 03-15 03-30'],
];

const DAY_MS = 86_400_000;
const newYork = (wall: Wall): number => instantOf(wall, 'America/New_York');
const shown = (wall: Wall): string => new Date(asIfUtc(wall)).toISOString().slice(0, 16);

function wallAtNine(date: string): Wall {
  const [year = 0, month = 0, day = 0] = date.split('-').map(Number);
  return { year, month, day, hour: 9, minute: 0, second: 0, isDate: false };
}

function spelledOut(start: string, dates: string): readonly string[] {
  let year = start.slice(0, 4);
  return dates.replace(' ...', '').split(' ').map((text) => {
    if (text.includes(':')) return `${start}T${text}`;
    if (text.length > 5) year = text.slice(0, 4);
    return `${year}-${text.slice(-5)}T09:00`;
  });
}

it.each(EXAMPLES)('RFC 5545, from %s: %s', (start, text, dates) => {
  const expected = spelledOut(start, dates);
  const from = newYork(wallAtNine(start));
  const last = Date.parse(`${expected.at(-1)}Z`);
  // Look further than the last date: there must be no other dates in between or after it.
  const to = dates.endsWith(' ...') ? last + DAY_MS / 4 + 1 : last + 20 * 365 * DAY_MS;
  const found = datesOfRule(rule(text), wallAtNine(start), newYork, { from, to }).map(shown);
  expect(found.slice(0, expected.length)).toEqual(expected);
  if (!dates.includes(':')) expect(found).toHaveLength(expected.length);
});

it('the last day of a series of whole days may be given as a time in UTC', () => {
  const lastDayOf = (until: string): string | undefined => {
    const first = { ...wallAtNine('2027-02-15'), hour: 0, isDate: true };
    const window = { from: Date.UTC(2027, 0), to: Date.UTC(2028, 0) };
    return datesOfRule(rule(`FREQ=DAILY;UNTIL=${until}`), first, newYork, window)
      .map(shown).at(-1)?.slice(0, 10);
  };
  // Midnight in Berlin, midnight in New York, the last second of the day, and the day itself.
  for (const until of ['20270217T230000Z', '20270218T050000Z', '20270218T235959Z', '20270218'])
    expect(lastDayOf(until), until).toBe('2027-02-18');
});
