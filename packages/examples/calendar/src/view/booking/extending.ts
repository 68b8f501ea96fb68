/**
 * Adds dates to the end of a series. Its dates may have come to differ, so the new ones copy the
 * date from which the user has started: its time, room, words and guests. The exception is a guest
 * who has declined the last date, and so may have left the series for good.
 */
import { newId } from '../../new-id.js';
import { datesOf, type Repeat } from '../../repeat.js';
import type { Outlook, Session } from '../../session/session.js';
import { bookable, guestsOf, PEOPLE_MAX, SERIES_MAX, type Booking } from '../../shapes.js';
import { plural } from '../../time/clock.js';
import { bookDates } from './save-form.js';

const lastDateOf = (session: Session, model: Booking): Booking =>
  session.series(model.id, model.start).at(-1) ?? model;

/** The start of the series' last date. */
export const endOfSeries = (session: Session, model: Booking): number =>
  lastDateOf(session, model).start;

/** Everybody who was invited to this date and is still in the team. */
const askedTo = ({ team }: Session, model: Booking): string[] =>
  [...guestsOf(model), ...model.declined ?? []]
    .filter((guest) => team.query((tx) => tx.member.get(guest)?.role) !== 'removed');

/** The guests who have declined the last date, and are invited again only if the user says so. */
export function leaversOf(session: Session, model: Booking): string[] {
  const { declined = [] } = lastDateOf(session, model);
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
  const { by, title, notes, isPrivate, room, seriesId = model.id } = model;
  const after = endOfSeries(session, model);
  const dates = datesOf({ room, ...bookable(model) }, { ...repeat, after }, zone);
  if (dates.length === 0) return 'Choose an end that is after the last date of the series.';
  if (session.series(model.id, model.start).length + dates.length > SERIES_MAX)
    return `A series can have at most ${plural(SERIES_MAX, 'date')} ahead.`;

  const privacy = isPrivate && { isPrivate };
  const common = { by, title, zone, seriesId, repeats: repeat.every, ...privacy };
  const bookings = dates.map((slot) => ({ ...common, ...slot, id: newId() }));
  return {
    count: dates.length,
    book: (returning = []) =>
      bookDates(session, { notes, bookings }, guestsOfSeries(session, model, returning)),
  };
}
