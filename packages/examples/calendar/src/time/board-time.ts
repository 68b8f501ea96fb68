/**
 * Says which local time on the board stands for which instant. The board component draws local
 * times and knows nothing about time zones.
 *
 * A week shows what the clocks on the wall show, with 24 rows for every day. If the clocks go
 * forward, the missing hour is marked. If they go back, two hours share a row. A single day on
 * which the clocks change has 23 or 25 rows instead, one for each hour that passes.
 */
import { HOUR_MS, type Clock } from './clock.js';
import { changesIn, instantOf, offsetAt, wallOfUtc } from '../zone.js';

/** A coloured area behind an hour that the clocks skip on that day, or show twice. */
export interface Mark {
  readonly id: string;
  readonly kind: 'gap' | 'fold';
  /** In the format of the board: YYYY-MM-DDTHH:MM:SS. */
  readonly start: string;
  readonly end: string;
  readonly text: string;
}

/** The rows of the board, and the conversion between instants and its local times. */
export interface BoardTime {
  readonly zone: string;
  /** The day that the board should show, as YYYY-MM-DD. */
  readonly date: string;
  /** The number of hours in a day, and the label for each of them. */
  readonly hours: number;
  readonly labels: readonly string[];
  /** What the board must add to UTC to draw the line of the present time, such as "+05:30". */
  readonly offset: string;
  /** Weekdays that did not exist in this week, because the time zone skipped them. 0 is Sunday. */
  readonly missing: readonly number[];
  readonly marks: readonly Mark[];
  /** Gives both times as YYYY-MM-DDTHH:MM:SS. */
  toBoard(slot: { readonly start: number; readonly end: number }): [start: string, end: string];
  fromBoard(text: string): number;
}

const textOf = (fieldsMs: number): string => new Date(fieldsMs).toISOString().slice(0, 19);
const fieldsOf = (text: string): number => Date.parse(`${text.slice(0, 19)}Z`);

function offsetText(ms: number): string {
  const minutes = Math.abs(Math.round(ms / 60_000));
  const two = (n: number): string => String(n).padStart(2, '0');
  return `${ms < 0 ? '-' : '+'}${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`;
}

/** The labels of a day without a clock change: "01:00" or "1 AM". */
function wallLabels(): string[] {
  const format = new Intl.DateTimeFormat(undefined, { timeStyle: 'short', timeZone: 'UTC' });
  return Array.from({ length: 24 }, (_, hour) => format.format(hour * HOUR_MS));
}

function marksOf(clock: Clock, from: number, to: number): Mark[] {
  return changesIn(clock.zone, from, to).map(({ at, before, after }) => {
    const isGap = after > before;
    const [start, end] = [at + Math.min(before, after), at + Math.max(before, after)];
    const hours = `${hourText(start)} – ${hourText(end)}`;
    return {
      id: `clocks-${at}`,
      kind: isGap ? 'gap' : 'fold',
      start: textOf(start),
      end: textOf(end),
      text: isGap ? `No ${hours}: clocks go forward` : `${hours} comes twice: clocks go back`,
    };
  });
}

const hourText = (fieldsMs: number): string =>
  new Intl.DateTimeFormat(undefined, { timeStyle: 'short', timeZone: 'UTC' }).format(fieldsMs);

/** The weekdays that the time zone has skipped in the week that begins at `from`. */
function missingDays(clock: Clock, from: number): number[] {
  const first = fieldsOf(`${clock.dateInput(from)}T00:00:00`);
  const missing: number[] = [];
  for (let day = 0; day < 7; day++) {
    const midnight = first + day * 24 * HOUR_MS;
    const shown = clock.dateInput(instantOf(wallOfUtc(midnight), clock.zone));
    if (shown !== textOf(midnight).slice(0, 10)) missing.push((clock.firstWeekday + day) % 7);
  }
  return missing;
}

/**
 * For a week, or for a day on which the clocks do not change. The board shows the time between
 * `from` and `to`.
 */
function wallTime(clock: Clock, options: BoardTimeOptions): BoardTime {
  const { date, from, to, now } = options;
  return {
    zone: clock.zone,
    date: clock.dateInput(date),
    hours: 24,
    labels: wallLabels(),
    offset: offsetText(offsetAt(now, clock.zone)),
    missing: missingDays(clock, clock.weekStart(from)),
    marks: marksOf(clock, from, to).filter(({ start, end }) => fieldsOf(end) - fieldsOf(start)
      < 24 * HOUR_MS),
    toBoard({ start, end }) {
      const fields = start + offsetAt(start, clock.zone);
      const until = end + offsetAt(end, clock.zone);
      // When the clocks go back, a booking may end earlier on the clock than it begins, for example
      // from the first 2:45 to the second 2:15. Draw it with its real length.
      return [textOf(fields), textOf(until > fields ? until : fields + (end - start))];
    },
    fromBoard: (text) => instantOf(wallOfUtc(fieldsOf(text)), clock.zone),
  };
}

/** For a day on which the clocks change: one row for each hour that passes. */
function passingTime(clock: Clock, { from, to }: BoardTimeOptions): BoardTime {
  const date = clock.dateInput(from);
  // The first instant of the day belongs in the first row. That may be one o'clock, if the clocks
  // skip the hour after midnight.
  const offset = fieldsOf(`${date}T00:00:00`) - from;
  const hours = (to - from) / HOUR_MS;
  return {
    zone: clock.zone,
    date,
    hours,
    labels: Array.from({ length: Math.ceil(hours) }, (_, n) => clock.timeText(from + n * HOUR_MS)),
    offset: offsetText(offset),
    missing: [],
    marks: [],
    toBoard: ({ start, end }) => [textOf(start + offset), textOf(end + offset)],
    fromBoard: (text) => fieldsOf(text) - offset,
  };
}

export interface BoardTimeOptions {
  readonly view: 'day' | 'week';
  /** Any instant of the day or week that is shown. */
  readonly date: number;
  /** The time that is shown. `from` is included, `to` is not. */
  readonly from: number;
  readonly to: number;
  readonly now: number;
}

export function boardTime(clock: Clock, options: BoardTimeOptions): BoardTime {
  const { view, from, to } = options;
  const [change] = view === 'day' ? changesIn(clock.zone, from, to - 1) : [];
  // If the clocks change at midnight, there is no change within the day, but the day is longer or
  // shorter.
  const isPlain = change === undefined && to - from === 24 * HOUR_MS;
  return view === 'week' || isPlain ? wallTime(clock, options) : passingTime(clock, options);
}
