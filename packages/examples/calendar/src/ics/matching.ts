/**
 * Finds what an earlier import has made of each event of a file. Most events are found by their id.
 * But a date of a series is identified by its original time, so all dates look new once the file
 * has changed the hour or the day of their series. These are found by where the file had them.
 */
import type { Booking, CancelledDate, Series } from '../shapes.js';
import { bySeries, type Planned } from './plan.js';
import type { Window } from './recurrence.js';

export type Entry = Booking | CancelledDate;

export const isBooking = (entry: Entry): entry is Booking => 'by' in entry;

/** Looks up what is in the calendar now. */
export interface There {
  find(id: string): Entry | undefined;
  between(from: number, to: number): readonly Booking[];
  series(id: string): Series | undefined;
  /** All dates of a series, whoever organises them, including the cancelled ones. */
  datesOf(seriesId: string): readonly Entry[];
}

/** Where the last import had this date, even if somebody has moved it here since. */
export const startInFile = ({ inFile, start }: Entry): number => inFile?.start ?? start;

/**
 * Some files change one date of a series and do not contain the series. If that is the first date,
 * its booking has the id of the series. Returns that booking.
 */
function firstDate({ ofFirst }: Planned, { find }: There): Entry | undefined {
  const first = ofFirst && find(ofFirst.id);
  return first?.inFile?.start === ofFirst?.original ? first : undefined;
}

/** `ids` are those of all events in the file, none of which can be the former id of another. */
export function foundById(
  planned: Planned, there: There, ids: ReadonlySet<string> = new Set(),
): Entry | undefined {
  const { booking: { id }, formerId } = planned;
  return there.find(id) ?? firstDate(planned, there)
    ?? (ids.has(formerId) ? undefined : there.find(formerId));
}

const HALF_DAY_MS = 12 * 3_600_000;
const HALF_WEEK_MS = 7 * HALF_DAY_MS;

/**
 * The ways in which a date of the calendar can be the one that the file has at `start`, the surest
 * first. It can have changed its day only if we know that the file no longer has it on the old one.
 */
const likenesses = (whole: Window | undefined): ((entry: Entry, start: number) => boolean)[] => [
  (entry, start) => startInFile(entry) === start,
  (entry, start) => Math.abs(startInFile(entry) - start) < HALF_DAY_MS,
  (entry, start) => isBooking(entry) && entry.start === start,
  (entry, start) => whole !== undefined && startInFile(entry) >= whole.from
    && Math.abs(startInFile(entry) - start) < HALF_WEEK_MS,
];

/** In the time `whole`, the plan has all dates of its series. */
export function matchesOf(
  plan: readonly Planned[], there: There, whole: Window | undefined,
): ReadonlyMap<Planned, Entry> {
  const ids = new Set(plan.map(({ booking }) => booking.id));
  const matches = new Map<Planned, Entry>();
  for (const planned of plan) {
    const entry = foundById(planned, there, ids);
    if (entry !== undefined) matches.set(planned, entry);
  }

  const taken = new Set([...matches.values()].map(({ id }) => id));
  for (const [seriesId, dates] of bySeries(plan)) {
    const left = there.datesOf(seriesId).filter(({ id }) => !taken.has(id))
      .sort((a, b) => startInFile(a) - startInFile(b));
    for (const isLike of likenesses(whole)) {
      for (const planned of dates.filter((date) => !matches.has(date))) {
        const at = left.findIndex((entry) => isLike(entry, planned.inFile.start));
        if (at >= 0) for (const entry of left.splice(at, 1)) matches.set(planned, entry);
      }
    }
  }
  return matches;
}
