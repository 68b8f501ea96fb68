/**
 * What the calendar knows about a series besides its bookings: how it repeats, where it ends, and
 * which dates were cancelled. The bookings can't tell that, because the last one may have been
 * moved or cancelled, and an extension or an import would then book a meeting that nobody wants.
 *
 * A cancelled date has a row of its own, so that cancelling a thousand dates doesn't write an ever
 * longer list a thousand times. A date that moves alone needs none, because its booking says
 * where the rule has it.
 */
import { reject, REMOVE, type ReadTx, type Tx } from '@oxbow/sdk';
import {
  CancelledDateRow, type Booking, type Every, type Lengthening, type MoveInput, type Series,
  type SeriesChange,
} from './shapes.js';
import type { tables } from './tables.js';

type Reading = Pick<ReadTx<typeof tables>, 'booking' | 'series'>;
type Writing = Tx<typeof tables>;
type SeriesDate =
  Pick<Booking, 'id' | 'seriesId' | 'start' | 'repeats' | 'due' | 'inFile' | 'moveId'>;

/**
 * The start that the rule gives to a date. For an imported date that is the file's rule, unless the
 * date has since moved together with its series.
 */
export const dueOf = ({ start, due, inFile, moveId }: Omit<SeriesDate, 'id'>): number =>
  due ?? (inFile === undefined || moveId !== undefined ? start : inFile.original ?? inFile.start);

/** The `due` of a date after a move. A date that the user moves alone keeps the one it had. */
export function dueAfter(was: Booking, { due, moveId, inFile }: MoveInput): number | typeof REMOVE {
  if (was.seriesId === undefined) return REMOVE;
  return due ?? (moveId === undefined && inFile === undefined ? dueOf(was) : REMOVE);
}

/** The rule by which a date was booked or imported. */
export const everyOf = ({ repeats, inFile }: Omit<SeriesDate, 'id'>): Every | undefined =>
  repeats ?? inFile?.every;

/** Where a series ends if this is its last booking. A file may have cancelled later dates. */
export const endOf = (date: Omit<SeriesDate, 'id'>): number => date.inFile?.seriesEnd ?? dueOf(date);

export const bookingsOfSeries = (tx: Reading, id: string): readonly Booking[] =>
  tx.booking.index('bySeries').get(id).all();

/**
 * Migrates a series that was booked before version 8 of the app, and so has only its bookings. A
 * `migrate` step can't add rows to another table, so the first change of the series stores this
 * row, before it touches any booking.
 */
function migrated(tx: Reading, id: string): Series | undefined {
  const last = bookingsOfSeries(tx, id).toSorted((a, b) => dueOf(a) - dueOf(b)).at(-1);
  if (last === undefined) return undefined;
  const { repeats: every, moveId } = last;
  const known = { ...(every && { every }), ...(moveId && { moveId }) };
  return { id, last: dueOf(last), lastId: last.id, count: 0, ...known };
}

export const seriesOf = (tx: Reading, id: string | undefined): Series | undefined =>
  (id === undefined ? undefined : tx.series.get(id) ?? migrated(tx, id));

/** Stores the row of the date's series if it has none yet, and returns it. */
export function keepSeries(tx: Writing, { seriesId }: SeriesDate): Series | undefined {
  const series = seriesOf(tx, seriesId);
  if (series !== undefined && !tx.series.has(series.id)) tx.series.put(series);
  return series;
}

/**
 * Returns the reason if a date is meant to lengthen its series, but the series is no longer as its
 * author saw it. The room can't tell, because it may well be free.
 */
export function refuseLengthening(tx: Reading, date: SeriesDate & Lengthening) {
  const { number, follows } = date;
  if (number === undefined) return undefined;
  const series = seriesOf(tx, date.seriesId);
  const isLastGone = follows !== undefined && !tx.booking.has(follows.bookingId);
  if (series !== undefined) {
    if (isLastGone && bookingsOfSeries(tx, series.id).length === 0) return reject('series-cancelled');
    if (follows !== undefined && follows.moveId !== series.moveId) return reject('series-moved');
    if (number <= series.count || dueOf(date) <= series.last) return reject('series-extended');
  }
  return isLastGone ? reject('series-shortened') : undefined;
}

/** Records a date that is about to be booked. One that was cancelled only returns to its series. */
export function addDate(tx: Writing, date: SeriesDate, number: number | undefined): void {
  if (tx.cancelledDate.has(date.id)) return tx.cancelledDate.delete(date.id);
  const was = keepSeries(tx, date);
  const last = endOf(date);
  if (date.seriesId === undefined || (was !== undefined && last <= was.last)) return;
  const every = everyOf(date);
  const count = number ?? (was?.count ?? 0) + 1;
  const known = { ...(every && { every }), ...(was?.moveId && { moveId: was.moveId }) };
  tx.series.put({ id: date.seriesId, last, lastId: date.id, count, ...known });
}

/** Keeps an import from booking a cancelled date again, or an imported booking of any kind. */
export function rememberCancelled(tx: Writing, was: Booking): void {
  if (was.seriesId !== undefined || was.inFile !== undefined)
    tx.cancelledDate.put(CancelledDateRow.parse(was), { overwrite: true });
}

/**
 * Changes the end of the series to which the bookings `ids` belong, unless it has grown since, or
 * somebody else has moved it. In both cases, its last dates don't follow this change either.
 */
export function changeSeries(
  tx: Writing, ids: readonly string[], change: SeriesChange | undefined,
): void {
  if (change === undefined) return;
  const { from, to, keepsEnd } = change;
  // The caller's right to change these bookings is also their right to change the series.
  if (!ids.some((id) => tx.booking.get(id)?.seriesId === from.id)) return;
  const series = seriesOf(tx, from.id);
  if (series !== undefined && keepsEnd) {
    const { moveId: _, ...end } = series;
    return tx.series.put({ ...end, ...(to?.moveId && { moveId: to.moveId }) });
  }
  if (series?.lastId !== from.lastId) return;
  if (series.last !== from.last && series.movedBy !== tx.user) return;
  if (to === undefined) tx.series.delete(from.id);
  else tx.series.put({ ...to, id: from.id });
}

/** The argument with which an undo takes back what an update has done to a series. */
export function seriesUndone(
  { before, after }: { readonly before: Reading; readonly after: Reading }, id: string | undefined,
): { series?: SeriesChange } {
  const from = seriesOf(after, id);
  const to = seriesOf(before, id);
  const keepsEnd = from?.last === to?.last && from?.every === to?.every;
  if (from === undefined || (keepsEnd && from.moveId === to?.moveId)) return {};
  return { series: { from, ...(to && { to }), ...(keepsEnd && { keepsEnd }) } };
}
