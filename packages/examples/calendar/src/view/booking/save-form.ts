/**
 * Saves the booking form: as a new booking, as a change of an existing one, or as another try after
 * a notice.
 */
import { outlookOfAll, type Outlook, type Session } from '../../session/session.js';
import type { Booking, BookInput, BookSeriesInput, Series, Slot } from '../../shapes.js';
import { Clock } from '../../time/clock.js';
import { spanAt } from '../../zone.js';
import {
  blockerOf, formOf, participants, zoneOf, type Asked, type Submission,
} from './form.js';
import { movedTogether, type MovedTogether } from './moving-together.js';
import {
  changedGuests, changedIn, isSameTimes, type Changed, type ChangedGuests, type OpenForm,
} from './open-form.js';

const DAY_MS = 86_400_000;

type Calendar = Pick<
  Session,
  | 'me' | 'book' | 'bookSeries' | 'beginMove' | 'move' | 'edit' | 'invite' | 'uninvite' | 'retry'
  | 'accept' | 'series' | 'seriesRow' | 'moveSeries'
>;

export interface Saving {
  readonly open: OpenForm;
  readonly submission: Submission;
  /** The id for a new booking. */
  readonly newId: string;
  /**
   * The dates of the series that the user wants to change, including this one. Empty if only this
   * one changes.
   */
  readonly together: readonly Booking[];
  readonly clock: Clock;
}

/** What decides where the dates go that change together. `series` is their series. */
type Moving = Omit<Saving, 'newId'> & { readonly series?: Series | undefined };

/** Returns the expected result, or undefined if the user has changed nothing. */
export function saveForm(calendar: Calendar, saving: Saving): Outlook | undefined {
  const { open, submission, clock } = saving;
  const { settles, again, bookingId } = open.draft;
  // A refused booking is booked again. If the booking exists by now, it has a `bookingId` and is
  // changed below.
  if (settles !== undefined && again === 'book' && bookingId === undefined) {
    const booking = newBooking(calendar, saving);
    // The notice may have disappeared while the form was open. Or it is about one date of a series,
    // and stays for the other dates. In both cases, make an ordinary booking.
    return calendar.retry(settles, booking) ?? calendar.book(booking);
  }
  const { isPrivate = false } = open.form;
  const changed = changedIn(open, clock);
  const made = { submission, isPrivate, changed, guests: changedGuests(open) };
  if (settles !== undefined && again === 'move' && bookingId !== undefined)
    return change(calendar, bookingId, { ...made, settles });
  if (settles !== undefined) calendar.accept(settles);
  if (submission.dates.length > 0)
    return bookDates(calendar, newSeries(calendar, saving), submission.invited);
  if (bookingId === undefined) return calendar.book(newBooking(calendar, saving));
  if (saving.together.length === 0) return change(calendar, bookingId, made);
  const { room, start, end } = open.draft.slot;
  const isTimeNew =
    changed.slot && (submission.slot.start !== start || submission.slot.end !== end);
  const ids = saving.together.map(({ id }) => id);
  const moveId = isTimeNew ? calendar.beginMove(ids) : undefined;
  const moving = { ...saving, series: calendar.seriesRow(saving.together[0]?.seriesId) };
  if (isTimeNew || submission.slot.room !== room) moveSeries(calendar, moving, isTimeNew);
  const outlooks = alike(moving).flatMap(({ id, due, ...place }) => {
    const together = moveId === undefined ? undefined : { moveId, due };
    const own = { ...made, submission: { ...submission, ...place }, together };
    return change(calendar, id, own) ?? [];
  });
  return outlookOfAll(outlooks);
}

function movedTo(to: Slot, { open: { draft }, together, series, clock }: Moving): MovedTogether {
  const { bookingId, slot: was } = draft;
  return movedTogether({ bookingId, dates: together, series, was, to, zone: zoneOf(draft, clock) });
}

/** The end of a series moves with its dates if the last booking is among them. */
function moveSeries(calendar: Calendar, moving: Moving, isTimeNew: boolean): void {
  const { together, series } = moving;
  const last = together.at(-1);
  if (last === undefined || series === undefined) return;
  const isEndMoving = isTimeNew && calendar.series(last.id, last.start).at(-1)?.id === last.id;
  const end = isEndMoving ? movedTo(meantSlot(moving), moving).endOf(series) : undefined;
  calendar.moveSeries(series, end, together.map(({ id }) => id));
}

interface Place extends Pick<Submission, 'slot' | 'orElse'> {
  readonly id: string;
  readonly due: number;
}

/**
 * Applies the change of one date to all dates that change together, and returns their new places.
 * The new day of one date may be the old day of the next one. So the dates are sorted in such a way
 * that each moves before another date needs its old place.
 */
function alike(moving: Moving): readonly Place[] {
  const { open: { draft }, submission: { orElse }, together } = moving;
  const slot = meantSlot(moving);
  const first = movedTo(slot, moving);
  const others = orElse.map((wish) => movedTo(wish, moving));
  const places = together.map((date) => ({
    id: date.id,
    due: first.dueOf(date),
    slot: first.slotOf(date),
    orElse: others.map((other) => other.slotOf(date)),
  }));
  return slot.start > draft.slot.start ? places.toReversed() : places;
}

/**
 * If the user has changed only the day, the booking keeps its hour in the time zone in which it was
 * made. The calendar may show another zone, whose clocks change between the old and the new day.
 * With that zone, all dates would move by an hour.
 */
function meantSlot({ open: { draft, form }, submission, clock }: Moving): Slot {
  const [was, zone] = [formOf(draft, clock).slot, zoneOf(draft, clock)];
  if (!isSameTimes(form.slot, was)) return submission.slot;
  const days = (Date.parse(form.slot.date) - Date.parse(was.date)) / DAY_MS;
  const start = new Clock(zone).addDays(draft.slot.start, days);
  return { room: submission.slot.room, ...spanAt(start, draft.slot, zone) };
}

/**
 * The booking that stands in the way. Undefined if at least a part of the change is possible. Dates
 * that move together do not block each other.
 */
export function blockerIn(
  saving: Moving & Pick<Asked, 'people'>,
  bookingsBetween: Session['bookingsBetween'],
): Booking | undefined {
  const { open: { draft }, submission, together, people } = saving;
  const asked = { ...submission, people };
  if (together.length === 0) return blockerOf(asked, draft.bookingId, bookingsBetween);
  const moving = new Set(together.map(({ id }) => id));
  const blockers = alike(saving).map(({ id, slot, orElse }) =>
    blockerOf({ ...asked, slot, orElse }, id, (from, to) =>
      bookingsBetween(from, to).filter((other) => other.id === id || !moving.has(other.id))));
  return blockers.includes(undefined) ? undefined : blockers[0];
}

interface Change {
  readonly submission: Submission;
  readonly isPrivate: boolean;
  readonly changed: Changed;
  readonly guests: ChangedGuests;
  /** Set if the date moves to another time together with its series. */
  readonly together?: { readonly moveId: string; readonly due: number } | undefined;
  /** Set if a refused move is tried again: the id of the notice about it. */
  readonly settles?: string;
}

/**
 * Saving one form can take several mutations. People who leave the meeting may be busy at the new
 * time, so they are removed before the booking moves. People who join must be free only at the new
 * time, so they are added last.
 */
function change(calendar: Calendar, id: string, made: Change): Outlook | undefined {
  const { submission, changed, together, settles, guests: { joining, leaving } } = made;
  const place = { id, ...placeOf(submission), ...together };
  const left = leaving.length === 0 ? undefined : calendar.uninvite(id, leaving);
  const again = settles === undefined ? undefined : calendar.retry(settles, place);
  const moved = changed.slot && settles === undefined ? calendar.move(place) : again;
  const words = changeWords(calendar, id, made);
  const joined = joining.length === 0 ? undefined : calendar.invite(id, joining);
  return [moved, words, joined].reduce(worse, left);
}

function changeWords(
  calendar: Calendar, id: string, { submission, isPrivate, changed }: Change,
): Outlook | undefined {
  if (!changed.title && !changed.notes && !changed.privacy) return undefined;
  const title = changed.title ? { title: submission.title } : {};
  const notes = changed.notes ? { notes: submission.notes } : {};
  // Another date of the series may be public, and must become private with these words.
  const privacy = isPrivate || changed.privacy ? { isPrivate } : {};
  return calendar.edit({ id, ...title, ...notes, ...privacy });
}

/** Returns the refusal if one of the two changes was refused. */
function worse(a: Outlook | undefined, b: Outlook | undefined): Outlook | undefined {
  if (b === undefined) return a;
  return a === undefined || (a.kind === 'applied' && b.kind === 'rejected') ? b : a;
}

function placeOf({ slot: { room, start, end }, orElse }: Submission) {
  return { room, start, end, orElse: [...orElse] };
}

const privacyOf = ({ form }: OpenForm) => (form.isPrivate ? { isPrivate: true } : {});

function newBooking({ me }: Calendar, { open, submission, newId, clock }: Saving): BookInput {
  const { title, notes, invited } = submission;
  const people = participants(me, invited);
  const common = { id: newId, by: me, zone: clock.zone, title, notes, ...(people && { people }) };
  return { ...common, ...privacyOf(open), ...placeOf(submission) };
}

/**
 * A series without guests is booked by one mutation. A meeting needs one for each date, because
 * somebody may be busy on one of the dates.
 */
export function bookDates(
  calendar: Calendar, series: BookSeriesInput, invited: readonly string[],
): Outlook {
  const people = participants(calendar.me, invited);
  if (people === undefined) return calendar.bookSeries(series);
  const { notes, bookings } = series;
  return outlookOfAll(bookings.map((date) => calendar.book({ ...date, notes, people })));
}

/** The first date gets the id `newId`. After saving, the page shows the booking with this id. */
function newSeries({ me }: Calendar, { open, submission, newId, clock }: Saving): BookSeriesInput {
  const { title, notes, dates } = submission;
  const repeats = open.form.repeat && { repeats: open.form.repeat.every };
  const common = { by: me, zone: clock.zone, title, seriesId: newId, ...repeats };
  const bookings = dates.map((slot, index) => {
    const number = index + 1;
    const id = number === 1 ? newId : `${newId}-${number}`;
    return { ...common, ...privacyOf(open), ...slot, id, number };
  });
  return { notes, bookings };
}
