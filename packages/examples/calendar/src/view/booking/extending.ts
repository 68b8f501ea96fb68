/**
 * Adds dates to the end of a series. Its dates may have come to differ, so the new ones copy the
 * date from which the user has started: its time, room, words and guests.
 */
import { newId } from '../../new-id.js';
import { datesOf, type Repeat } from '../../repeat.js';
import type { Outlook, Session } from '../../session/session.js';
import { bookable, guestsOf, PEOPLE_MAX, SERIES_MAX, type Booking } from '../../shapes.js';
import { plural } from '../../time/clock.js';
import { bookDates } from './save-form.js';

/** The start of the series' last date. */
export const endOfSeries = (session: Session, model: Booking): number =>
  (session.series(model.id, model.start).at(-1) ?? model).start;

/** A guest who has declined this one date is invited to the new ones, unless they were removed. */
export const guestsOfSeries = ({ team }: Session, model: Booking): string[] =>
  [...guestsOf(model), ...model.declined ?? []]
    .filter((guest) => team.query((tx) => tx.member.get(guest)?.role) !== 'removed')
    .slice(0, PEOPLE_MAX - 1);

/** `zone` is that of the series. Returns a sentence if there is a problem. */
export function extensionOf(
  session: Session, model: Booking, repeat: Repeat | undefined, zone: string,
): string | { readonly count: number; book(): Outlook } {
  if (repeat === undefined) return 'Choose how the series repeats.';
  const { by, title, notes, room, seriesId = model.id } = model;
  const after = endOfSeries(session, model);
  const dates = datesOf({ room, ...bookable(model) }, { ...repeat, after }, zone);
  if (dates.length === 0) return 'Choose an end that is after the last date of the series.';
  if (session.series(model.id, model.start).length + dates.length > SERIES_MAX)
    return `A series can have at most ${plural(SERIES_MAX, 'date')} ahead.`;

  const common = { by, title, zone, seriesId, repeats: repeat.every };
  const bookings = dates.map((slot) => ({ ...common, ...slot, id: newId() }));
  const guests = guestsOfSeries(session, model);
  return { count: dates.length, book: () => bookDates(session, { notes, bookings }, guests) };
}
