/** What a user does to a series, through the code behind the form and the dialogs. */
import { expect } from 'vitest';
import type { Todo } from '../../../packages/examples/calendar/src/ics/again.js';
import { importingOf } from '../../../packages/examples/calendar/src/ics/importing.js';
import { readCalendar } from '../../../packages/examples/calendar/src/ics/read.js';
import { thereIn } from '../../../packages/examples/calendar/src/session/reading.js';
import type { Session } from '../../../packages/examples/calendar/src/session/session.js';
import type { Booking, Every } from '../../../packages/examples/calendar/src/shapes.js';
import { clock } from '../../../packages/examples/calendar/src/testing/team.js';
import { extensionOf } from '../../../packages/examples/calendar/src/view/booking/extending.js';
import { formOf, submissionOf, type BookingForm, type Draft } from '../../../packages/examples/calendar/src/view/booking/form.js';
import { saveForm } from '../../../packages/examples/calendar/src/view/booking/save-form.js';
import { carryOut } from '../../../packages/examples/calendar/src/view/dialogs/carry-out.js';
import { calendarFileOf } from '../../../packages/examples/calendar/src/view/exportAll.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const MONDAY = Date.UTC(2031, 4, 12);
const DAYS = ['Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat', 'Sun'];

/** A time within a week. Monday is day 0. */
export interface Place {
  readonly day: number;
  readonly hour: number;
}

export const TUESDAY: Place = { day: 1, hour: 9 };

export const startOf = (week: number, { day, hour }: Place): number =>
  MONDAY + (7 * week + day) * DAY_MS + hour * HOUR_MS;

const weekOf = (start: number): number => Math.floor((start - MONDAY) / (7 * DAY_MS));

function slotAt(start: number) {
  return { room: 'room-harbour', start, end: start + HOUR_MS };
}

/** The week, the day and the hour, such as `2 Tue 9`. */
export function textOf({ start }: { readonly start: number }): string {
  const date = new Date(start);
  return `${weekOf(start)} ${DAYS[(date.getUTCDay() + 6) % 7]} ${date.getUTCHours()}`;
}

export const bookingsOf = (person: Session): readonly Booking[] =>
  person.bookingsBetween(MONDAY, Date.UTC(2100, 0));

export const dateIn = (person: Session, week: number): Booking =>
  bookingsOf(person).find(({ start }) => weekOf(start) === week) ?? expect.unreachable(`Week ${week} has no date.`);

const asStep = (person: Session, act: () => unknown): void => void person.steps.group({ words: 'Done' }, act);

function save(person: Session, draft: Draft, typed: Partial<BookingForm>, together: readonly Booking[] = []): void {
  const form = { ...formOf(draft, clock), ...typed };
  const submission = submissionOf(form, clock);
  if (typeof submission === 'string') throw new Error(submission);
  asStep(person, () => saveForm(person, { open: { draft, form }, submission, newId: 'series', together, clock }));
}

export function bookTuesdays(person: Session, weeks: number, invited: readonly string[] = []): void {
  const draft = { title: 'Sync', notes: '', slot: slotAt(startOf(0, TUESDAY)), wishes: [] };
  save(person, draft, { repeat: { every: 'week', times: `${weeks}`, until: '' }, invited });
}

export function moveDate(person: Session, date: Booking, to: Partial<Pick<Booking, 'start' | 'room'>>, dates: 'one' | 'later'): void {
  const { id, title, notes, start, room } = date;
  const draft = { bookingId: id, title, notes, slot: { ...slotAt(start), room }, wishes: [] };
  const { slot } = formOf({ ...draft, slot: { ...slotAt(to.start ?? start), room: to.room ?? room } }, clock);
  save(person, draft, { slot }, dates === 'one' ? [] : person.changeableWith(id, start));
}

export const move = (person: Session, week: number, to: Place, dates: 'one' | 'later' = 'one'): void =>
  moveDate(person, dateIn(person, week), { start: startOf(week, to) }, dates);

export function bookMonthly(person: Session, every: Every, start: number, months: number): void {
  const draft = { title: 'Sync', notes: '', slot: slotAt(start), wishes: [] };
  save(person, draft, { repeat: { every, times: `${months}`, until: '' } });
}

export const cancelLater = (person: Session, { id, start }: Booking): void =>
  asStep(person, () => person.cancelSeries(person.changeableWith(id, start).map((date) => date.id)));

export const cancel = (person: Session, week: number): void =>
  asStep(person, () => person.cancel(dateIn(person, week).id));

/** Hands over the date of this week and the later ones. */
export function handOver(person: Session, week: number, to: string): void {
  const { id, start } = dateIn(person, week);
  for (const date of person.changeableWith(id, start)) person.handOver(date.id, to, false);
}

export function extend(person: Session, model: Booking, times: number, every: Every = 'week'): void {
  const extension = extensionOf(person, model, { every, times: `${times}`, until: '' }, 'UTC');
  if (typeof extension === 'string') throw new Error(extension);
  asStep(person, () => extension.book());
}

/** Extends a series by the rule that the dialog offers. */
export function extendByRule(person: Session, model: Booking, times: number): void {
  extend(person, model, times, person.seriesRow(model.seriesId)?.every ?? expect.unreachable('The series has no rule.'));
}

/** The starts that another calendar has if it lets the rule of an export go on `more` times. */
export function startsElsewhere(person: Session, more: number): number[] {
  const text = calendarFileOf(person).replace(/(?<=;COUNT=)\d+/, (count) => `${Number(count) + more}`);
  const { events, problems } = readCalendar(text, { window: { from: 0, to: Date.UTC(2100, 0) }, localZone: 'UTC' });
  expect(problems).toEqual([]);
  return events.map(({ start }) => start).sort((a, b) => a - b);
}

export const inFile = (ms: number): string => new Date(ms).toISOString().replace(/[-:]|\.000/g, '');

/** A file of another calendar. A higher `version` is newer. */
export const weeklyFile = (weeks: number, place: Place, version: number, ...more: readonly string[]): string => [
  'BEGIN:VEVENT', 'UID:sync', 'SUMMARY:Sync', 'LOCATION:Harbour', `DTSTART:${inFile(startOf(0, place))}`, 'DURATION:PT1H',
  `RRULE:FREQ=WEEKLY;COUNT=${weeks}`, `LAST-MODIFIED:${inFile(Date.UTC(2100, 0) + version * HOUR_MS)}`, ...more, 'END:VEVENT',
].join('\r\n');

export async function importFile(person: Session, text: string, { isRestoring = false } = {}): Promise<Todo> {
  const window = { from: MONDAY, to: MONDAY + 366 * DAY_MS };
  const { todo } = importingOf(readCalendar(text, { window, localZone: 'UTC' }), {
    rooms: person.rooms(), fallbackRoom: undefined, by: person.me, localZone: 'UTC', there: thereIn(person.team), whole: window, isRestoring,
  });
  const end = person.steps.begin({ words: 'Imported' });
  await carryOut(person, todo, { onProgress: () => undefined, isStopped: () => false });
  end();
  return todo;
}
