/** A series keeps its rule and its end, whatever happens to its dates. */
import { describe, expect, it } from 'vitest';
import { missedNotice, noticeOf } from '../../../packages/examples/calendar/src/session/notices.js';
import { missedOf, namesOf } from '../../../packages/examples/calendar/src/session/reading.js';
import type { Session } from '../../../packages/examples/calendar/src/session/session.js';
import { clock, settle, useTeams } from '../../../packages/examples/calendar/src/testing/team.js';
import { calendarFileOf } from '../../../packages/examples/calendar/src/view/exportAll.js';
import {
  bookingsOf, bookMonthly, bookTuesdays, cancel, cancelLater, dateIn, extend, extendByRule, handOver, importFile, inFile, move,
  moveDate, startOf, startsElsewhere, textOf, TUESDAY, weeklyFile, type Place,
} from './series-steps.js';

const newTeam = useTeams();
const MONDAY = { day: 0, hour: 9 };
const WEDNESDAY = { day: 2, hour: 9 };

async function datesOf(person: Session): Promise<string[]> {
  await settle(person);
  return bookingsOf(person).map(textOf);
}

const meetingsOf = async ({ own }: Session): Promise<string[]> =>
  (await own.read((tx) => tx.engagement.index('byStart').all())).map(textOf);

const tuesdays = (...weeks: readonly number[]): string[] => weeks.map((week) => `${week} Tue 9`);

/** The reasons in the user's notices, each once. */
function reasonsOf(person: Session): string[] {
  const names = namesOf(person, clock);
  const notices = person.team.conflicts.flatMap((conflict) =>
    person.team.query((tx) => missedOf(tx, conflict))?.map((date) => missedNotice(date, names)) ?? noticeOf(conflict, names));
  return [...new Set(notices.map(({ text }) => text))];
}

const MOVED = 'This series was moved in the meantime. Extend it again if you still want more dates.';
const CANCELLED = 'This series was cancelled in the meantime.';
const SHORTENED = 'The last date of this series is no longer booked. Extend it again if you still want more dates.';

describe.for(['with', 'without'])('the extension of three Tuesdays %s guests', (guests) => {
  async function withSeries() {
    const { ann, ben, open } = await newTeam();
    bookTuesdays(ann, 3, guests === 'with' ? [ben.me] : []);
    await settle(ann);
    async function expectDates(dates: readonly string[]): Promise<void> {
      expect(await datesOf(ann)).toEqual(dates);
      expect(await meetingsOf(ben)).toEqual(guests === 'with' ? dates : []);
    }
    return { ann, ben, open, expectDates };
  }

  it('doesn’t book a cancelled last date again', async () => {
    const { ann, expectDates } = await withSeries();
    cancel(ann, 2);
    extend(ann, dateIn(ann, 0), 2);
    await expectDates(tuesdays(0, 1, 3, 4));
  });

  it.for([0, 2])('adds the next Tuesdays after the last date has moved to Monday, also from week %i', async (week) => {
    const { ann, expectDates } = await withSeries();
    move(ann, 2, MONDAY);
    extend(ann, dateIn(ann, week), 2);
    await expectDates([...tuesdays(0, 1), '2 Mon 9', ...tuesdays(3, 4)]);
  });

  it('follows a move of all later dates, even if the last one was cancelled', async () => {
    const { ann, expectDates } = await withSeries();
    cancel(ann, 2);
    move(ann, 0, WEDNESDAY, 'later');
    extend(ann, dateIn(ann, 0), 1);
    await expectDates(['0 Wed 9', '1 Wed 9', '3 Wed 9']);
  });

  it('follows the first of two people who move the series at once', async () => {
    const { ann, ben, expectDates } = await withSeries();
    await settle(ben);
    ben.replica.goOffline();
    move(ben, 0, MONDAY, 'later');
    move(ann, 0, WEDNESDAY, 'later');
    await settle(ann, ben);
    extend(ann, dateIn(ann, 0), 1);
    await expectDates(['0 Wed 9', '1 Wed 9', '2 Wed 9', '3 Wed 9']);
  });

  it('starts where it did before if a move and an extension are undone', async () => {
    const { ann, expectDates } = await withSeries();
    move(ann, 0, WEDNESDAY, 'later');
    extend(ann, dateIn(ann, 0), 2);
    await settle(ann);
    ann.undo();
    ann.undo();
    extend(ann, dateIn(ann, 0), 1);
    await expectDates(tuesdays(0, 1, 2, 3));
    expect(ann.team.conflicts).toEqual([]);
  });

  it('goes on after an extension and a cancellation that were undone and redone', async () => {
    const { ann, expectDates } = await withSeries();
    extend(ann, dateIn(ann, 0), 2);
    cancel(ann, 4);
    for (const turn of [ann.undo, ann.undo, ann.redo, ann.redo]) {
      await settle(ann);
      expect(turn()).toMatchObject({ refused: undefined });
    }
    extend(ann, dateIn(ann, 0), 1);
    await expectDates(tuesdays(0, 1, 2, 3, 5));
  });

  it('is refused with a notice if another device has added that date, and cancelled it since', async () => {
    const { ann, open, expectDates } = await withSeries();
    const phone = await open('Ann');
    await settle(phone);
    phone.replica.goOffline();
    extend(phone, dateIn(phone, 0), 1);
    extend(ann, dateIn(ann, 0), 1);
    cancel(ann, 3);
    await settle(ann, phone);
    await expectDates(tuesdays(0, 1, 2));
    expect(phone.team.conflicts.map((conflict) => noticeOf(conflict, namesOf(phone, clock))))
      .toMatchObject([{ headline: '“Sync” was not booked', text: 'Another device has already added dates to this series.' }]);
  });

  async function extendedOffline(meanwhile: (ben: Session) => void) {
    const { ann, ben, expectDates } = await withSeries();
    await settle(ben);
    ann.replica.goOffline();
    extend(ann, dateIn(ann, 0), 2);
    extend(ann, dateIn(ann, 0), 1);
    meanwhile(ben);
    await settle(ben, ann);
    return { ann, expectDates };
  }

  it.for<[string, (ben: Session) => void, string[], string]>([
    ['moved it to an earlier day', (ben) => move(ben, 0, MONDAY, 'later'), ['0 Mon 9', '1 Mon 9', '2 Mon 9'], MOVED],
    ['changed its hour', (ben) => move(ben, 1, { day: 1, hour: 11 }, 'later'), ['0 Tue 9', '1 Tue 11', '2 Tue 11'], MOVED],
    ['put it off by a week', (ben) => move(ben, 0, { day: 8, hour: 9 }, 'later'), tuesdays(1, 2, 3), MOVED],
    ['changed its room', (ben) => moveDate(ben, dateIn(ben, 0), { room: 'room-kiln' }, 'later'), tuesdays(0, 1, 2), MOVED],
    ['cancelled all of it', (ben) => cancelLater(ben, dateIn(ben, 0)), [], CANCELLED],
    ['cancelled its later dates', (ben) => cancelLater(ben, dateIn(ben, 1)), tuesdays(0), SHORTENED],
  ])('is refused with the reason if it was made offline and somebody has %s', async ([, meanwhile, dates, reason]) => {
    const { ann, expectDates } = await extendedOffline(meanwhile);
    await expectDates(dates);
    expect(reasonsOf(ann)).toEqual([reason]);
  });

  it('is booked if it was made offline and somebody has changed only single dates', async () => {
    const { ann, expectDates } = await extendedOffline((ben) => {
      cancel(ben, 0);
      move(ben, 2, MONDAY);
    });
    await expectDates(['1 Tue 9', '2 Mon 9', ...tuesdays(3, 4, 5)]);
    expect(reasonsOf(ann)).toEqual([]);
  });

  it('is booked if it was made offline and somebody has moved the series and undone that', async () => {
    const { expectDates } = await extendedOffline((ben) => {
      move(ben, 0, MONDAY, 'later');
      ben.undo();
    });
    await expectDates(tuesdays(0, 1, 2, 3, 4, 5));
  });

  it('follows the new day if another device has changed only the room meanwhile', async () => {
    const { ann, open, expectDates } = await withSeries();
    const phone = await open('Ann');
    await settle(phone);
    phone.replica.goOffline();
    moveDate(phone, dateIn(phone, 0), { room: 'room-kiln' }, 'later');
    move(ann, 0, WEDNESDAY, 'later');
    await settle(ann, phone);
    extend(ann, dateIn(ann, 0), 1);
    await expectDates(['0 Wed 9', '1 Wed 9', '2 Wed 9', '3 Wed 9']);
  });
});

it('a second extension is not told that its room is taken by the dates of the first', async () => {
  const { ann, open } = await newTeam();
  bookTuesdays(ann, 3);
  const phone = await open('Ann');
  await settle(ann, phone);
  phone.replica.goOffline();
  extend(phone, dateIn(phone, 0), 2);
  extend(ann, dateIn(ann, 0), 1);
  await settle(ann, phone);
  const missed = phone.team.query((tx) => phone.team.conflicts.flatMap((conflict) => missedOf(tx, conflict) ?? []));
  const reason = 'Another device has already added dates to this series.';
  expect(missed.map((date) => missedNotice(date, namesOf(phone, clock)).text)).toEqual([reason, reason]);
});

describe('the export of a series', () => {
  const elsewhere = (person: Session): string[] => startsElsewhere(person, 2).map((start) => textOf({ start }));

  it.for(['booked', 'imported'])('that was %s has its own rule, and its moved and cancelled dates as exceptions', async (origin) => {
    const { ann, ben } = await newTeam();
    if (origin === 'booked') bookTuesdays(ann, 4);
    else await importFile(ann, weeklyFile(4, TUESDAY, 1));
    cancel(ann, 1);
    cancel(ann, 2);
    move(ann, 3, MONDAY);
    const text = calendarFileOf(ann);
    expect(text).toContain('RRULE:FREQ=WEEKLY;COUNT=4\r\n');
    expect(text.match(/^EXDATE/gm)).toHaveLength(2);
    expect(text).toMatch(new RegExp(`^RECURRENCE-ID.*:${inFile(startOf(3, TUESDAY)).slice(0, -1)}`, 'm'));
    expect(elsewhere(ann)).toEqual(['0 Tue 9', '3 Mon 9', ...tuesdays(4, 5)]);

    const { ann: stranger } = await newTeam();
    await importFile(stranger, text);
    extendByRule(stranger, dateIn(stranger, 0), 1);
    expect(await datesOf(stranger)).toEqual(['0 Tue 9', '3 Mon 9', '4 Tue 9']);
    await settle(ann, ben);
    expect(await importFile(ben, text)).toMatchObject({ known: 2, fresh: [], moves: [], gone: [] });
  });

  it('keeps its day and hour even if most dates were moved one by one', async () => {
    const { ann } = await newTeam();
    bookTuesdays(ann, 3);
    for (const week of [1, 2]) move(ann, week, { day: 0, hour: 14 });
    expect(elsewhere(ann)).toEqual(['0 Tue 9', '1 Mon 14', '2 Mon 14', ...tuesdays(3, 4)]);
  });

  it('goes on after a cancelled last date, on the day to which its later dates have moved', async () => {
    const { ann } = await newTeam();
    bookTuesdays(ann, 6);
    cancel(ann, 5);
    move(ann, 3, WEDNESDAY, 'later');
    expect(elsewhere(ann)).toEqual([...tuesdays(0, 1, 2), '3 Wed 9', '4 Wed 9', '6 Wed 9', '7 Wed 9']);
  });
});

describe('a monthly series that is moved', () => {
  const at = (day: string): number => Date.parse(`2031-${day}T09:00Z`);
  const dayOf = (start: number): string => new Date(start).toISOString().slice(5, 10);
  const daysOf = (person: Session): string => bookingsOf(person).map(({ start }) => dayOf(start)).join(' ');
  const dateOn = (person: Session, day: string) =>
    bookingsOf(person).find(({ start }) => start === at(day)) ?? expect.unreachable(`${day} has no date.`);
  const moveLater = (person: Session, from: string, to: string): void =>
    moveDate(person, dateOn(person, from), { start: at(to) }, 'later');

  it.for([
    ['the first Tuesday to the first Thursday', 'nthWeekday', '06-03', '06-05', '06-05 07-03 08-07 09-04 10-02 11-06'],
    ['the first Tuesday to the first Monday', 'nthWeekday', '06-03', '06-02', '06-02 07-07 08-04 09-01 10-06 11-03'],
    ['the first Tuesday to a fifth Friday', 'nthWeekday', '06-03', '05-30', '05-30 06-27 07-25 08-29 09-26 10-31'],
    ['the last Tuesday to the last Thursday', 'lastWeekday', '06-24', '06-26', '06-26 07-31 08-28 09-25 10-30 11-27'],
    ['the last Tuesday to the third Tuesday', 'lastWeekday', '06-24', '06-17', '06-17 07-15 08-19 09-16 10-21 11-18'],
    ['day 30 to day 2', 'month', '05-30', '06-02', '06-02 07-02 08-02 09-02 10-02 11-02'],
    ['day 31 to day 15', 'month', '05-31', '05-15', '05-15 06-15 07-15 08-15 09-15 10-15'],
    ['day 15 to day 31', 'month', '05-15', '05-31', '05-31 07-31 08-31 10-31 12-31 01-31'],
  ] as const)('from %s follows that rule, also in an extension and an export', async ([, every, from, to, days]) => {
    const { ann } = await newTeam();
    bookMonthly(ann, every, at(from), 4);
    moveLater(ann, from, to);
    expect(startsElsewhere(ann, 2).map(dayOf).join(' ')).toBe(days);
    extendByRule(ann, dateOn(ann, to), 2);
    await settle(ann);
    expect(daysOf(ann)).toBe(days);
  });

  it('keeps its cancelled months free, and takes along a date that was moved into another month', async () => {
    const { ann } = await newTeam();
    bookMonthly(ann, 'nthWeekday', at('06-03'), 5);
    moveDate(ann, dateOn(ann, '07-01'), { start: at('06-30') }, 'one');
    for (const day of ['08-05', '10-07']) ann.cancel(dateOn(ann, day).id);
    moveLater(ann, '06-03', '06-05');
    extendByRule(ann, dateOn(ann, '06-05'), 1);
    expect(daysOf(ann)).toBe('06-05 07-03 09-04 11-06');
  });

  it('has its old rule again after an undo', async () => {
    const { ann } = await newTeam();
    bookMonthly(ann, 'lastWeekday', at('05-27'), 2);
    moveLater(ann, '05-27', '05-14');
    await settle(ann);
    ann.undo();
    expect(startsElsewhere(ann, 1).map(dayOf).join(' ')).toBe('05-27 06-24 07-29');
    expect(calendarFileOf(ann)).not.toContain('RECURRENCE-ID');
  });

  it('follows the new rule if it was imported', async () => {
    const { ann } = await newTeam();
    await importFile(ann, weeklyFile(3, { day: 22, hour: 9 }, 1).replace('WEEKLY', 'MONTHLY;BYDAY=1TU'));
    moveLater(ann, '06-03', '06-05');
    extendByRule(ann, dateOn(ann, '06-05'), 1);
    expect(daysOf(ann)).toBe('06-05 07-03 08-07 09-04');
  });
});

describe('an imported series', () => {
  const FILE = weeklyFile(3, TUESDAY, 1);

  async function imported() {
    const { ann, ben } = await newTeam();
    await importFile(ann, FILE);
    await settle(ann, ben);
    return { ann, ben };
  }

  it.for([
    ['hour', { day: 1, hour: 11 }],
    ['day', WEDNESDAY],
  ] as const)('that was handed over is listed as differing from a file with another %s', async ([, place]) => {
    const { ann, ben } = await imported();
    handOver(ann, 0, ben.me);
    const { differing } = await importFile(ann, weeklyFile(3, place, 2));
    expect(await datesOf(ann)).toEqual(tuesdays(0, 1, 2));
    expect(differing.map(({ booking, inFile: slot }) => [booking.start, slot?.start]))
      .toEqual([0, 1, 2].map((week) => [startOf(week, TUESDAY), startOf(week, place)]));
  });

  it('doesn’t get a cancelled date back from the same file or a newer one, unless the user asks', async () => {
    const { ann } = await imported();
    cancel(ann, 1);
    const todo = await importFile(ann, FILE);
    expect(todo).toMatchObject({ fresh: [], known: 2, cancelledHere: [{ start: startOf(1, TUESDAY) }] });
    expect(await datesOf(ann)).toEqual(tuesdays(0, 2));

    const newer = weeklyFile(3, WEDNESDAY, 2);
    await importFile(ann, newer);
    expect(await datesOf(ann)).toEqual(['0 Wed 9', '2 Wed 9']);
    await importFile(ann, newer, { isRestoring: true });
    expect(await datesOf(ann)).toEqual(['0 Wed 9', '1 Wed 9', '2 Wed 9']);
    expect(await importFile(ann, newer)).toMatchObject({ known: 3, cancelledHere: [] });
  });

  it('remembers a cancellation that was undone and redone', async () => {
    const { ann } = await imported();
    cancel(ann, 1);
    ann.undo();
    ann.redo();
    await importFile(ann, FILE);
    expect(await datesOf(ann)).toEqual(tuesdays(0, 2));
  });

  it('gets a date back that only a file had dropped', async () => {
    const { ann } = await imported();
    await importFile(ann, weeklyFile(3, TUESDAY, 2, `EXDATE:${inFile(startOf(1, TUESDAY))}`));
    expect(await datesOf(ann)).toEqual(tuesdays(0, 2));
    await importFile(ann, weeklyFile(3, TUESDAY, 3));
    expect(await datesOf(ann)).toEqual(tuesdays(0, 1, 2));
  });

  it('leaves nothing behind if the import is undone, so it can be imported again', async () => {
    const { ann } = await imported();
    ann.undo();
    expect(await datesOf(ann)).toEqual([]);
    expect(ann.team.query((tx) => [...tx.series.all(), ...tx.cancelledDate.all()])).toEqual([]);
    await importFile(ann, FILE);
    expect(await datesOf(ann)).toEqual(tuesdays(0, 1, 2));
  });

  it('is extended by the file’s rule if the file has moved its last date, and keeps the extension', async () => {
    const { ann } = await newTeam();
    const moved = ['BEGIN:VEVENT', 'UID:sync', `RECURRENCE-ID:${inFile(startOf(2, TUESDAY))}`, `DTSTART:${inFile(startOf(2, MONDAY))}`, 'END:VEVENT'];
    const file = [FILE, ...moved].join('\r\n');
    await importFile(ann, file);
    extend(ann, dateIn(ann, 0), 1);
    await importFile(ann, file);
    expect(await datesOf(ann)).toEqual([...tuesdays(0, 1), '2 Mon 9', '3 Tue 9']);
  });

  const EXCLUDED = (place: Place, version: number) => weeklyFile(3, place, version, `EXDATE:${inFile(startOf(2, place))}`);
  const CALLED_OFF = ['BEGIN:VEVENT', 'UID:sync', `RECURRENCE-ID:${inFile(startOf(2, TUESDAY))}`, 'STATUS:CANCELLED', 'END:VEVENT'];

  it.for([
    ['excludes', [EXCLUDED(TUESDAY, 1)], tuesdays(0, 1, 3)],
    ['cancels', [[FILE, ...CALLED_OFF].join('\r\n')], tuesdays(0, 1, 3)],
    ['excludes on another day', [EXCLUDED(TUESDAY, 1), EXCLUDED(WEDNESDAY, 2)], ['0 Wed 9', '1 Wed 9', '3 Wed 9']],
    ['excludes, and later has again', [EXCLUDED(TUESDAY, 1), weeklyFile(3, TUESDAY, 2)], tuesdays(0, 1, 2, 3)],
  ] as const)('is extended after a last date that its file %s', async ([, files, dates]) => {
    const { ann } = await newTeam();
    for (const file of files) await importFile(ann, file);
    extend(ann, dateIn(ann, 0), 1);
    expect(await datesOf(ann)).toEqual(dates);
  });

  it('gets neither the extension nor the move of a device whose own import was refused', async () => {
    const { ann, open } = await newTeam();
    const phone = await open('Ann');
    await settle(phone);
    phone.replica.goOffline();
    await importFile(ann, FILE);
    await importFile(phone, weeklyFile(3, { day: 1, hour: 11 }, 2));
    extend(phone, dateIn(phone, 0), 1);
    move(phone, 0, WEDNESDAY, 'later');
    await settle(ann, phone);
    extend(ann, dateIn(ann, 0), 1);
    expect(await datesOf(ann)).toEqual(tuesdays(0, 1, 2, 3));
  });

  it.for([
    ['day', weeklyFile(3, MONDAY, 2)],
    ['room', weeklyFile(3, TUESDAY, 2).replace('Harbour', 'Kiln')],
  ] as const)('refuses an offline extension after a file has changed its %s', async ([, file]) => {
    const { ann, open } = await newTeam();
    await importFile(ann, FILE);
    const phone = await open('Ann');
    await settle(ann, phone);
    phone.replica.goOffline();
    extend(phone, dateIn(phone, 0), 1);
    await importFile(ann, file);
    await settle(ann, phone);
    expect(bookingsOf(ann)).toHaveLength(3);
    expect(reasonsOf(phone)).toEqual([MOVED]);
  });

  it('grows with a file that has another day and more dates', async () => {
    const { ann } = await imported();
    await importFile(ann, weeklyFile(4, MONDAY, 2));
    extend(ann, dateIn(ann, 0), 1);
    expect(await datesOf(ann)).toEqual([0, 1, 2, 3, 4].map((week) => `${week} Mon 9`));
  });
});

it('a series that is handed over from its middle is still one series, but changes by organiser', async () => {
  const { ann, ben, open } = await newTeam();
  const cleo = await open('Cleo');
  bookTuesdays(ann, 4, [cleo.me]);
  handOver(ann, 2, ben.me);
  await settle(ann, cleo);
  const { id, start } = dateIn(cleo, 0);
  expect(ann.changeableWith(id, start).map(textOf)).toEqual(tuesdays(0, 1));
  expect(cleo.series(id, start).map(textOf)).toEqual(tuesdays(0, 1, 2, 3));

  for (const date of cleo.series(id, start)) cleo.uninvite(date.id, [cleo.me]);
  await settle(cleo);
  expect(await meetingsOf(cleo)).toEqual([]);
});
