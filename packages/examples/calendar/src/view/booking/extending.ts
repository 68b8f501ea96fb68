/**
 * Adds dates to the end of a series, on the days that its rule gives. Its dates may have come to
 * differ, so the new ones copy the date from which the user has started: its hours, room, words and
 * guests. The exception is a guest who has declined the last date, and so may have left for good.
 */
import { newId } from '../../new-id.js';
import { datesOf, onDayOf, type Repeat } from '../../repeat.js';
import type { Outlook, Session } from '../../session/session.js';
import {
  bookable, guestsOf, PEOPLE_MAX, SERIES_MAX, type Booking, type Series, type Slot,
} from '../../shapes.js';
import { plural } from '../../time/clock.js';
import { bookDates } from './save-form.js';

export const lastBookingOf = (session: Session, model: Booking): Booking =>
  session.series(model.id, model.start).at(-1) ?? model;

/** Where the model would be as the last date of its series. The new dates go on from there. */
export const lastSlotOf = ({ last }: Series, model: Booking, zone: string): Slot =>
  onDayOf(last, { room: model.room, ...bookable(model) }, zone);

/** Everybody who was invited to this date and is still in the team. */
const askedTo = ({ team }: Session, model: Booking): string[] =>
  [...guestsOf(model), ...model.declined ?? []]
    .filter((guest) => team.query((tx) => tx.member.get(guest)?.role) !== 'removed');

/** The guests who have declined the last date, and are invited again only if the user says so. */
export function leaversOf(session: Session, model: Booking): string[] {
  const { declined = [] } = lastBookingOf(session, model);
  return askedTo(session, model).filter((guest) => declined.includes(guest));
}

/** The guests of the new dates. `returning` are the leavers whom the user invites again. */
export function guestsOfSeries(
  session: Session, model: Booking, returning: readonly string[],
): string[] {
  const leavers = leaversOf(session, model);
  return askedTo(session, model)
    .filter((guest) => !leavers.includes(guest) || returning.includes(guest))
    .slice(0, PEOPLE_MAX - 1);
}

interface Extension {
  readonly count: number;
  book(returning?: readonly string[]): Outlook;
}

/** `zone` is that of the series. Returns a sentence if there is a problem. */
export function extensionOf(
  session: Session, model: Booking, repeat: Repeat | undefined, zone: string,
): string | Extension {
  if (repeat === undefined) return 'Choose how the series repeats.';
  const { by, title, notes, isPrivate } = model;
  const series = session.seriesRow(model.seriesId);
  if (series === undefined) return 'This series is no longer in the calendar.';
  const dates = datesOf(lastSlotOf(series, model, zone), { ...repeat, isExtension: true }, zone);
  if (dates.length === 0) return 'Choose an end that is after the last date of the series.';
  if (session.series(model.id, model.start).length + dates.length > SERIES_MAX)
    return `A series can have at most ${plural(SERIES_MAX, 'date')} ahead.`;

  const privacy = isPrivate && { isPrivate };
  const common = { by, title, zone, seriesId: series.id, repeats: repeat.every, ...privacy };
  const { moveId } = series;
  const follows = { bookingId: lastBookingOf(session, model).id, ...(moveId && { moveId }) };
  const bookings = dates.map((slot, index) =>
    ({ ...common, ...slot, id: newId(), follows, number: series.count + index + 1 }));
  return {
    count: dates.length,
    book: (returning = []) =>
      bookDates(session, { notes, bookings }, guestsOfSeries(session, model, returning)),
  };
}
